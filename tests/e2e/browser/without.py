# SPDX-License-Identifier: MIT
"""without.py - tests disabling a rule in the web UI, which must then find a run that
shows why the rule is needed."""
from pathlib import Path

from browser import Student
from playground import PAGE

# For each rule, words from the caption at the first pause and at the second, as
# (without the rule, with the rule).
PAUSES = {
    'RV_2': [('votes again', 'S3 refuses'), ('both leaders', 'only leader')],
    'CND_2': [('makes itself leader', 'remains a candidate'), ('two leaders', 'only leader')],
    'PS_1': [('replies before', 'holds back'), ('two leaders', 'only leader')],
    'UP_1': [('S3 lacks x=1', 'S2 refuses'), ('is lost', 'copies x=1')],
    'LDR_4': [('yet S1 commits', 'does not commit'), ('is lost', 'never committed')],
    'CM_1': [('so S1 commits', 'does not commit'), ('is lost', 'never committed')],
    'AE_1': [('S2 accepts', 'rejects'), ('is lost', 'still has x=2')],
    'AE_2': [('anyway', 'rejects'), ('now differs', 'same entries')],
    'AE_3': [('keeps y=9', 'deletes y=9'), ('now differs', 'all three')],
    'MB_6': [('straight to C_new', 'stays in C_old,new'), ('has split', 'cannot disagree')],
    'IS_6': [('discards', 'keeps y=2'), ('is lost', 'still has y=2')],
    'CL_4': [('at once', 'read waits'), ('stale read', 'rejects the read')],
    'CL_5': [('answers x=1', 'read waits'), ('stale read', 'with x=2')],
    'FLW_2': [('no follower becomes', 'asks for votes'), ('still no leader', 'S1 wins')],
    'ALL_2': [('stay in term 0', 'move to term 1'), ('No leader is ever', 'follow S1')],
    'LDR_3': [('does not send', 'sends it'), ('never catch up', 'S1 commits')],
    'AE_5': [('ignore that', 'commit it too'), ('applied none', 'applied all')],
    'RV_1': [('wastes', 'rejects'), ('Nothing breaks', 'no vote was wasted')],
}
MAX_STEPS = 6

# Plays a lesson with the page's own buttons, and returns what is on display at each pause.
PLAY_LESSON = """
    const click = (selector) => document.querySelector(selector).click();
    const until = async (holds) => {
        while (!holds()) await new Promise((done) => { setTimeout(done); });
    };
    const seen = () => ({caption: byId('now').textContent, isRed: byId('now').matches('.problem'),
        earlier: byId('lesson-steps').querySelectorAll('li').length, error: whole.error,
        hasRule: document.querySelector('#switch [role]').getAttribute('aria-checked')});
    return (async () => {
        const before = played, pauses = [];
        click('#without');
        click(`#rule [data-without="${arguments[0]}"]`);
        await until(() => played !== before);
        const introduction = [...byId('lesson-introduction').children].map((p) => p.textContent);
        for (const isLast of [false, true]) {
            await until(() => !time.isRunning);
            const without = seen();
            click('[data-lesson=compare]');
            const withRule = seen();
            click('[data-lesson=compare]');
            pauses.push([without, withRule, seen()]);
            if (!isLast) click('[data-lesson=play]');
        }
        return [introduction, pauses, isAtEnd()];
    })()"""

SEED = 8
MAX_SCENARIOS = 2000  # how many the search may try for each rule, from this seed
# For each rule that has a search, what the rule does at the first event that it changes.
EFFECTS = {
    'RV_2': 'rejects? S..s RequestVote', 'CND_2': '2 of 3 votes', 'UP_1': 'rejects? S..s RequestVote: S..s log is empty',
    'LDR_4': 'no longer happens: S. commits',
    'CM_1': 'does not count entry . as committed yet: a majority has it, but it is from term ., not the current term .',
    'PS_1': 'no longer happens: S. leads term', 'AE_1': 'reject S..s AppendEntries: it is from term ., and term . has already begun',
    'AE_2': 'rejects S..s AppendEntries: the preceding entry', 'AE_3': 'deletes entry .: at index ., the leader.s log has a different'}


class Without(Student):
    def setUp(self):
        super().setUp()
        self.browser.open(PAGE + '#')
        self.browser.run('time.speed = 1000')

    def text(self, id):
        return self.browser.run('return byId(arguments[0]).textContent', id)

    def offered(self, place):
        return self.browser.run("""return [...byId(arguments[0]).querySelectorAll('[data-without]')]
            .map((button) => button.dataset.without)""", place)

    def test_every_lesson(self):
        """Each offered rule is introduced, pauses twice, and can be compared at both pauses."""
        self.browser.run('chooseRule()')
        self.assertEqual(self.offered('rule'), list(PAUSES))
        self.assertCountEqual(self.offered('figure'), PAUSES)
        self.assertEqual(len(list(Path('tests/scenarios').glob('without-*.raft'))), len(PAUSES))
        for tag, expected in PAUSES.items():
            with self.subTest(tag):
                (purpose, replacement), pauses, is_at_end = self.browser.run(PLAY_LESSON, tag)
                self.assertRegex(purpose, r'^(Safety|Liveness|Redundant): .*\.\s*$')
                self.assertRegex(replacement, r'^Without it, .*\.$')
                self.assertTrue(is_at_end)
                labels = ['Decisive event', 'Outcome' if purpose.startswith('Redundant') else 'Damage']
                for (without, with_rule, again), words, label in zip(pauses, expected, labels):
                    self.assertRegex(without['caption'], f'^{label}: .*{words[0]}')
                    self.assertRegex(with_rule['caption'], f'^With the rule: .*{words[1]}')
                    self.assertEqual([(seen['hasRule'], seen['isRed'], seen['error']) for seen in (without, with_rule)],
                                     [('false', label == 'Damage', None), ('true', False, None)])
                    self.assertEqual(with_rule['earlier'], without['earlier'])
                    self.assertLess(without['earlier'], MAX_STEPS)
                    self.assertEqual(again, without)

    def test_damage_is_visible(self):
        """The picture marks a lost entry or a stale read, and marks nothing with the rule in place."""
        marked = """return [...document.querySelectorAll('#logs .lost small, .client.stale text + text')]
            .map((part) => part.textContent)"""
        for name, damage in (('ldr4', 'x=1'), ('ae1', 'x=2'), ('cm1', 'x=1'), ('is6', 'y=2'), ('up1', 'x=1'),
                             ('cl4', 'read x=1 ✗ stale'), ('cl5', 'read x=1 ✗ stale')):
            with self.subTest(name):
                self.browser.run('openStory(arguments[0]); jump(LAST)', f'without-{name}')
                self.assertEqual(self.browser.run(marked), [damage])
                self.assertEqual('Restarting' in self.text('lost'), 'stale' not in damage)
                self.browser.run('compareLesson()')
                self.assertEqual((self.browser.run(marked), self.text('lost')), ([], ''))

    def test_by_keyboard(self):
        """A lesson needs no mouse. The user can branch off before the damage, but not after it."""
        browser = self.browser
        while browser.run('return document.activeElement.id') != 'without':
            browser.press('Tab')
        for key in 'Enter', 'Tab', 'Enter':  # the second rule
            browser.press(key)
        browser.until("lessonHere()?.tag === 'CND_2' && !time.isRunning")
        self.assertRegex(self.text('now'), '^Decisive event: ')
        browser.press('r')
        self.assertRegex(self.text('now'), '^With the rule: ')
        browser.press('r')
        browser.press('Right')
        self.assertRegex(self.text('now'), '^Damage: ')
        self.assertIn('Election Safety, which requires that at most', self.text('lesson-buttons'))
        browser.press('p')
        self.assertIn('A safety property has been violated', self.text('problem'))
        self.assertEqual(browser.run('return nameHere()'), 'without-cnd2')
        browser.press('Left')
        browser.press('p')
        self.assertRegex(browser.run('return story'), r'\nput S1 x=\d+\n$')
        self.assertIsNone(browser.run('return whole.error'))

    def test_link_to_the_comparison(self):
        browser = self.browser
        browser.open(PAGE + '#without-ae3')
        browser.run('jump(LAST)')
        browser.click('#switch [role]')
        caption, link = self.text('now'), browser.run('return linkHere()')
        self.assertRegex(link, r'^#with-ae3@\d+$')
        browser.open(PAGE + link)
        self.assertEqual(self.text('now'), caption)

    def test_on_a_phone(self):
        """The feature has its own button on the first screen."""
        browser = self.browser
        browser.ask('POST', '/goog/cdp/execute', cmd='Emulation.setDeviceMetricsOverride',
                    params={'width': 390, 'height': 844, 'deviceScaleFactor': 1, 'mobile': True})
        self.addCleanup(browser.ask, 'POST', '/goog/cdp/execute', cmd='Emulation.clearDeviceMetricsOverride', params={})
        browser.tap('#without')
        browser.tap('#rule [data-without=RV_2]')
        browser.until("lessonHere()?.tag === 'RV_2' && !time.isRunning")
        self.assertEqual(browser.run('return document.documentElement.scrollWidth'), 390)

    def test_search(self):
        """The search finds a violation. With the rule back, the view shows what the rule does."""
        browser = self.browser
        self.assertEqual(browser.run('return SEARCHABLE'), list(EFFECTS))
        self.assertEqual(browser.run('return [1, 2].map(countScenarios)'), ['1 random scenario', '2 random scenarios'])
        for tag, effect in EFFECTS.items():
            browser.run('goWithout(...arguments)', tag, SEED)
            browser.until("TRIAL.exec(played)?.[3] === arguments[0] && story.includes('found this violation after trying')", tag, seconds=120)
            self.assertLessEqual(browser.run('return Number(/after trying (\\d+)/.exec(story)[1])'), MAX_SCENARIOS)
            browser.until("document.querySelector('#now.problem') && !time.isRunning")
            self.assertIn('Fig3:', browser.run('return whole.error'))
            browser.click('#switch [role]')
            now, error, event = browser.run("return [byId('now').textContent, whole.error, view.position]")
            self.assertRegex(now, effect)
            self.assertIsNone(error)
            # Removing the rule again shows the same event, without that sentence.
            browser.click('#switch [role]')
            self.assertEqual(browser.run('return view.position'), event)
            self.assertNotIn(now, browser.run('return view.says.map(([, text]) => text)'))

    def test_search_from_a_running_lesson(self):
        """Playback stops at once, although on a slow machine the search takes long to start."""
        browser = self.browser
        browser.run("""time.speed = 0.001;
            const {of} = Simulator;
            Simulator.of = (module) => new Promise((done) => { setTimeout(() => done(of(module)), 500); });
            return openLesson('CND_2')""")
        browser.click('[data-search=CND_2]')
        browser.until("story.includes('found this violation after trying')", seconds=120)
