# SPDX-License-Identifier: MIT
"""story.py - steps through the page that `make story` writes in the folder of lab 0."""
import subprocess
from pathlib import Path

from browser import LAPTOP, PHONE, WORK, BrowserTest

LAB = Path(WORK, 'lab0').resolve()
SOLUTION = 'raft/figure2/figure2.c'
PRINTED = '</pre></script><img src=x> &lt; ' + 'w' * 300


def write_story(code: str, page: str) -> None:
    (LAB / SOLUTION).write_text('#include <stdio.h>\n' + code)
    subprocess.run(['make', '-s', '-C', LAB, 'B=build', 'OPTIMIZE=-O0', 'SANITIZE=', 'story'],
                   check=True, stdout=subprocess.DEVNULL)
    (LAB / 'build/story.html').rename(LAB / page)


class Story(BrowserTest):
    """The student's follower deletes entries without a conflict, and its leader prints markup."""

    @classmethod
    def setUpClass(cls):
        subprocess.run(['sh', 'cmd/raftlab/lab.sh', '0', LAB], check=True, stdout=subprocess.DEVNULL)
        code = Path(SOLUTION).read_text()
        write_story(code.replace('\n    s->role = FOLLOWER;', ''), 'difference.html')
        code = code.replace(' && s->log[index].term != entry.term', '')
        code = code.replace('s->role = LEADER;', f's->role = LEADER; puts("{PRINTED}");')
        write_story(code, 'harm.html')

    def open_story(self, size, page='harm.html'):
        frame = LAB / 'frame.html'
        frame.write_text(f'<iframe src="{page}" width={size[0]} height={size[1]}></iframe>')
        self.browser.open(frame.as_uri())
        self.browser.ask('POST', '/frame', id=self.browser.element('iframe'))
        self.addCleanup(self.browser.ask, 'POST', '/frame', id=None)
        self.browser.until("document.querySelector('.server') !== null")

    def texts(self, selector):
        return self.browser.run(
            'return [...document.querySelectorAll(arguments[0])].map((node) => node.textContent)',
            selector)

    def test_page_opens_at_the_failure_and_steps_through_every_event(self):
        self.open_story(LAPTOP)
        rows = self.texts('.row')
        self.assertIn('Your Raft is unsafe', self.texts('h1')[0])
        self.assertEqual(self.texts('[aria-current=true]'), rows[-1:])
        self.assertEqual(len(self.texts('.arrow')), sum('on_message() from' in row for row in rows))

        self.browser.click('.row')
        self.assertIn('role=candidate', self.texts('.active .field'))
        for row in rows:
            self.assertEqual(self.texts('[aria-current=true]'), [row])
            self.browser.press('Right')
        self.browser.click('#back')
        self.assertEqual(self.texts('[aria-current=true]'), rows[-2:-1])
        self.browser.click('#next')
        self.assertEqual(self.texts('[aria-current=true]'), rows[-1:])

    def test_header_leads_to_the_marked_mistake(self) -> None:
        self.open_story(LAPTOP)
        self.browser.click('#cause button')
        self.assertIn('AE_3', self.texts('[aria-current=true] .mistake')[0])
        self.assertIn('append_entries() sets last_index 2→1', self.texts('[aria-current=true]')[0])
        self.assertIn('last_index=1', self.texts('.changed'))

    def test_harmless_difference_from_the_core_is_outlined(self) -> None:
        self.open_story(LAPTOP, 'difference.html')
        self.assertEqual(self.texts('.wrong'), ['role=candidate'])
        self.assertEqual(self.texts('.mistake'), [])

    def test_printed_markup_stays_text(self):
        self.open_story(LAPTOP)
        self.assertEqual(set(self.texts('.printed')), {PRINTED})
        self.assertEqual(self.texts('img'), [])

    def test_no_row_is_cut_off(self):
        for size in LAPTOP, PHONE:
            self.open_story(size)
            self.assertEqual(self.browser.run("""
                return [...document.querySelectorAll('html, main, aside, .row')]
                    .filter((node) => node.scrollWidth > node.clientWidth).length"""), 0)
