# SPDX-License-Identifier: MIT
"""paper.py - tests the web UI of a cluster that runs the paper's Raft (raftd --lab --paper)."""
from lab import LabTest


class Paper(LabTest):
    def isolate_leader(self):
        """Here the old leader does not step down."""
        old = self.leader()
        self.toggle('Isolate', 'cut.length', [old], 3)
        self.leader(excluding=old)

    def test_goals_can_be_completed(self):
        self.play()

    def test_texts_and_playground_copy_have_no_checkquorum(self):
        self.open()
        self.assertIn('These servers run the paper’s Raft', self.browser.run('return document.body.innerText'))
        for reached in False, True:
            text = self.browser.run("""lab.done[labGoals[0][0]] = arguments[0];
                renderLab();
                return byId('live').innerText""", reached)
            self.assertNotRegex(text, 'try again|tenth of a second|CheckQuorum')
        self.assertNotRegex(self.copy_to_playground(), 'check_quorum|CheckQuorum')

    def test_servers_are_named_only_if_their_modes_differ(self):
        """The state of node3 is made up."""
        self.open()
        describe = """Object.assign(lab.servers.find(({name}) => name === 'node3'), {paper: undefined, term: arguments[0]});
            return describeMode(lab.servers)"""
        self.assertRegex(self.browser.run(describe, 2), 'only on node[12] and node[12]. .*PreVote')
        self.assertIn('These servers run the paper’s Raft', self.browser.run(describe))  # it has never answered
