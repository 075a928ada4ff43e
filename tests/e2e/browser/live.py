# SPDX-License-Identifier: MIT
"""live.py - tests the web UI that a running cluster serves at `GET /`, while servers are
killed."""
import json
import os
import signal
import subprocess
import tempfile
import urllib.request
from pathlib import Path

from browser import WORK, BrowserTest, wait_for

NAMES = 'node1', 'node2', 'node3'
HTTP = dict(zip(NAMES, os.environ['HTTP'].split()))
PIDS = dict(zip(NAMES, map(int, os.environ['PIDS'].split())))
TOKEN = 'secret' * 4


def leader_at(server, former=None):
    """Asks `server` for the leader's name. Returns None if no server but `former` is the leader."""
    with urllib.request.urlopen(f'http://{HTTP[server]}/cluster', timeout=30) as response:
        return next((member['name'] for member in json.load(response)['members']
                     if member['role'] == 'leader' and member['name'] != former), None)


def members():
    with urllib.request.urlopen(f'http://{HTTP["node1"]}/cluster', timeout=30) as response:
        return json.load(response)['members']


def curl(*arguments):
    """Returns true if the request succeeds."""
    return subprocess.call(['curl', '-fsL', '-o', os.devnull, *arguments]) == 0


def set_members(wanted, server='node1'):
    """Changes the membership. The request is repeated, because an election can make it fail."""
    body = json.dumps({'members': wanted})
    wait_for('the change', lambda: curl('-XPUT', '-d', body, f'http://{HTTP[server]}/cluster'), 120)


def remove_follower(test, open_page):
    """Calls open_page() with a follower's name, removes it until the test ends, and returns that name."""
    before = members()
    name = 'node2' if leader_at('node1') == 'node3' else 'node3'
    open_page(name)
    test.addCleanup(set_members, before)
    set_members([member for member in before if member['name'] != name])
    return name


class Live(BrowserTest):
    ignored_error = 'Failed to load resource'  # requests to a killed server fail

    def wait_for_roles(self, **roles):
        """Waits until the page shows these members in these roles."""
        for server, role in roles.items():
            self.browser.until("""(document.querySelector(`[data-member=${arguments[0]}]`)
                || document).textContent?.includes(arguments[1])""", server, role)

    def commands(self):
        return self.browser.until("""document.querySelector('#live-commands code') &&
            [...document.querySelectorAll('#live-commands code')].map((command) => command.textContent)""")

    def requested_hosts(self):
        """Returns the hosts that the page has contacted since the last call, and asserts that it
        sent only GET requests."""
        sent = [json.loads(entry['message'])['message'] for entry in
                self.browser.ask('POST', '/se/log', type='performance')]
        sent = [event['params']['request'] for event in sent
                if event['method'] == 'Network.requestWillBeSent']
        self.assertLessEqual({request['method'] for request in sent}, {'GET'})
        return {request['url'].split('/')[2] for request in sent
                if request['url'].startswith('http')}

    def test_commands_to_write_and_read_need_only_the_port_of_the_page(self) -> None:
        leader = leader_at('node1')
        follower = next(name for name in NAMES if name != leader)
        self.browser.open(f'http://{HTTP[follower]}/')
        self.wait_for_roles(**{leader: 'leader'})
        *_, write, read = self.commands()
        for command, expected in (write, 'true'), (read, '1'):
            self.assertIn(HTTP[follower], command)
            response = subprocess.check_output(command + ' -sS --max-redirs 0', shell=True, text=True, timeout=60)
            self.assertEqual(response.strip(), expected)

    def set_token(self, token):
        self.secrets.write_text(f'admin ops {token}\n')
        self.secrets.chmod(0o600)

    def open_with_token(self, link=''):
        """Starts a server that needs TOKEN, opens its page with that in the URL, and returns the process."""
        http, raft = os.environ['SPARE_ADDRESSES'].split()
        self.secrets = Path(WORK, 'secrets')
        self.set_token(TOKEN)
        server = subprocess.Popen([os.environ['RAFTD'], '-haddr', http, '-raddr', raft,
                                   '--secrets', self.secrets, tempfile.mkdtemp(dir=WORK)], stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        wait_for('the server', lambda: curl(f'http://{http}/readyz'))
        self.browser.open(f'http://ops:{TOKEN}@{http}/{link}')
        self.browser.until("byId('needs')?.hidden")
        return server

    def test_playground_opens_with_a_token_in_the_url_and_keeps_it_out_of_links(self) -> None:
        self.open_with_token('#fig8&live')
        self.browser.click('#to-play')
        self.browser.until("byId('play').checkVisibility() && story === scenarios.get('fig8')")
        self.assertNotIn(TOKEN, self.browser.run("""return [document.URL, urlHere(), story, JSON.stringify(sessionStorage),
            ...[...document.links].map(({href}) => href)].join()"""))

    def watch_for_leaving(self, *credentials: str) -> None:
        """Makes the page set `hasLeft` instead of moving to another server. Requests with these
        credentials modes no longer time out, so a slow machine does not look like a dead server."""
        self.browser.run("""const real = fetch;
            findAnother = () => {}; // a request in flight can still time out
            fetch = (url, options) => {
                findAnother = () => { window.hasLeft = true; };
                return real(url, [...arguments].includes(options.credentials) ? {...options, signal: null} : options);
            };""", *credentials)

    def test_one_failed_request_does_not_count_as_a_revoked_token(self) -> None:
        self.open_with_token()
        self.assertEqual(self.browser.run("""return (async () => {
            const lockedOut = [];
            ask = findAnother = () => {};
            for (const error of [new TypeError(), new DOMException('', 'AbortError')]) {
                const errors = [error];
                read = async (path, credentials) => {
                    if (credentials === 'omit') throw new Error('', {cause: 401});
                    if (credentials && errors.length > 0) throw errors.pop();
                    return {};
                };
                await checkHost();
                lockedOut.push(live.isLockedOut);
            }
            return lockedOut;
        })()"""), [False, False])

    def test_page_says_that_its_token_is_revoked_and_stays(self) -> None:
        server = self.open_with_token()
        self.commands()
        self.watch_for_leaving('omit')
        self.set_token('another' * 4)
        server.send_signal(signal.SIGHUP)
        self.browser.until("window.hasLeft || byId('live-problem').textContent.includes('does not accept your token')")
        self.assertIsNone(self.browser.run('return window.hasLeft'))

    def test_failed_polls_do_not_move_the_page_while_its_server_responds(self) -> None:
        """GET /cluster fails three times, as when it is forwarded to a frozen leader."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.commands()
        self.watch_for_leaving('omit', 'same-origin')
        self.browser.run("""const real = read;
            window.failures = 0;
            read = (path, how) => (path === '/cluster' && failures++ < 3 ? Promise.reject(new Error()) : real(path, how));""")
        self.browser.until("failures > 3 && byId('live-problem').textContent === ''")
        self.assertIsNone(self.browser.run('return window.hasLeft'))

    def test_commands_have_a_place_for_the_token_but_do_not_show_it(self) -> None:
        server = self.open_with_token()
        shut_down, write, read = self.commands()
        self.assertNotIn(TOKEN, self.browser.run('return document.body.innerText'))
        responses = [subprocess.check_output(command.replace('TOKEN', TOKEN) + ' -fsS', shell=True, text=True, timeout=60)
                     for command in (write, read, shut_down)]
        self.assertEqual([response.strip() for response in responses[:2]], ['true', '1'])
        self.assertEqual(server.wait(60), 0)

    def test_commands_name_no_process_of_another_cluster(self) -> None:
        """These servers have the names that `make cluster` uses, but it has not started them."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.assertEqual([command.split()[0] for command in self.commands()], ['curl'] * 3)

    def test_follower_that_was_removed_is_gone_from_its_own_page(self) -> None:
        removed = remove_follower(self, lambda name: self.browser.open(f'http://{HTTP[name]}/'))
        self.assertIn(f'has removed {removed}.', self.browser.until("byId('live-removed').textContent"))
        listed = self.browser.run("return [...document.querySelectorAll('[data-member]')].map((row) => row.dataset.member)")
        self.assertEqual(set(listed), set(NAMES) - {removed})
        self.wait_for_roles(**{name: 'unknown' for name in listed})  # one of them leads

    def stopped_by_commands(self) -> list[str]:
        """Returns the addresses of the servers that the page suggests stopping."""
        return [command.split('/')[2] for command in self.commands() if command.endswith('/kill')]

    def test_commands_stop_another_server_only_once_it_is_chosen(self) -> None:
        removed = remove_follower(self, lambda name: self.browser.open(f'http://{HTTP[name]}/'))
        self.browser.until("byId('live-removed').textContent")
        self.assertEqual(self.stopped_by_commands(), [HTTP[removed]])
        self.browser.click('#live-ring [data-server=node1]')
        self.assertEqual(self.stopped_by_commands(), [HTTP['node1']])

    def test_commands_stop_no_server_behind_a_forwarded_port(self) -> None:
        """The response is made up, so that no member has the page's address."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.commands()
        commands = self.browser.run("""
            live.cluster.members.forEach((member, i) => { member.http = `10.0.0.${i + 1}:8081`; });
            renderLive('');
            return byId('live-commands').textContent""")
        self.assertIn('/v1/kv/hi', commands)
        self.assertNotIn('/kill', commands)

    def test_failed_polls_blame_no_server(self) -> None:
        """GET /cluster keeps failing, as when it is forwarded to a frozen leader."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.commands()
        self.watch_for_leaving('omit', 'same-origin')
        self.browser.run("""const real = read;
            read = (path, how) => (path === '/cluster' ? Promise.reject(new Error()) : real(path, how));""")
        problem = self.browser.until("byId('live-problem').textContent")
        self.assertIn('has not arrived', problem)
        for server in *NAMES, *HTTP.values():
            self.assertNotIn(server, problem)

    def test_member_that_has_not_replied_to_the_leader_is_not_shown_as_its_follower(self) -> None:
        """The response is made up. It is that of a new leader whose predecessor hangs, but is still connected."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.commands()
        self.assertEqual(self.browser.run("""
            live.cluster = {term: '7', leader: 'b', members: [['a', 'follower', '0'], ['b', 'leader', '9'], ['c', 'follower', '9'], ['d', 'learner', '0']]
                .map(([id, role, match]) => ({id, name: id, role, match, up: true}))};
            renderLive('');
            return [...document.querySelectorAll('[data-member]')].map(({cells}) => `${cells[1].textContent} ${cells[2].textContent}`)"""),
                         ['unknown –', 'leader 7', 'follower 7', 'learner 7'])

    def test_members_that_the_browser_cannot_reach_are_not_blamed(self) -> None:
        """Every request fails, as when the server behind the only forwarded port dies."""
        self.browser.open(f'http://{HTTP["node1"]}/')
        self.commands()
        self.browser.run('fetch = () => Promise.reject(new TypeError())')
        self.browser.until("byId('live-problem').textContent.includes('they may still be running')")

    def test_page_follows_the_cluster_while_servers_are_killed(self):
        leader = leader_at('node1')
        first, last = (name for name in NAMES if name != leader)
        for server in leader, first:
            self.browser.ask('POST', '/url', url='about:blank')  # ends the last page's requests
            self.requested_hosts()
            self.browser.open(f'http://{HTTP[server]}/')
            self.wait_for_roles(**{leader: 'leader', first: 'follower', last: 'follower'})
            self.assertEqual(self.requested_hosts(), {HTTP[server]})

        os.kill(PIDS[leader], signal.SIGKILL)
        next_leader = wait_for('the next leader', lambda: leader_at(first, leader))
        self.wait_for_roles(**{next_leader: 'leader'})
        self.wait_for_roles(**{leader: 'unreachable'})
        self.browser.until("byId('live-why').textContent.includes(arguments[0])", f'{leader} is unreachable')
        self.assertEqual(self.requested_hosts(), {HTTP[first]})
        self.browser.until("document.querySelector('#live-commands').textContent.match(arguments[0])",
                           f'Restart {leader}.*CLUSTER_DIR.*make cluster-up')

        # When its own server dies, the page moves to the last one and keeps the playground's
        # scenario.
        self.browser.click('#to-play')
        self.browser.click('[data-server=S2]')
        self.browser.click('#to-live')
        os.kill(PIDS[first], signal.SIGKILL)
        self.browser.until('location.host === arguments[0]', HTTP[last])
        self.wait_for_roles(**{first: 'unreachable', leader: 'unreachable', last: 'follower'})
        self.assertLessEqual(self.requested_hosts(), set(HTTP.values()))
        self.browser.click('#to-play')
        self.assertTrue(self.browser.run('return story').endswith('crash S2\n'))

