# SPDX-License-Identifier: MIT
"""presenting.py - tests the lecture view, and the page when it is embedded in another."""
import os
from pathlib import Path

from browser import WORK, BrowserTest
from playground import PAGE
from slides import EMBEDDED

PROJECTORS = (1920, 1080), (1024, 768)


class Presenting(BrowserTest):
    def test_click_that_discards_events_warns_and_can_be_undone(self) -> None:
        for link, size in ('#fig8@18&embed', EMBEDDED), ('?lecture#fig8@10', (1024, 600)):
            self.open_frame(PAGE + link, size)
            before = self.browser.run('return linkHere()')
            self.browser.click('[data-server=S3]')
            self.assertIn('Press Undo', self.browser.run("return byId('problem').textContent"))
            self.assertTrue(self.browser.shows('#problem'), link)
            self.assertTrue(self.browser.shows('#undo'), link)
            self.browser.click('#undo')
            self.assertEqual(self.browser.run('return linkHere()'), before)

    def test_embedded_slide_leaves_the_focus_to_the_page_around_it(self) -> None:
        course = Path(os.path.abspath(WORK), 'course.html')
        course.write_text(f'<!doctype html><iframe src="{PAGE}#intro&amp;embed"></iframe><p style="height: 500vh">')
        self.browser.open(f'file://{course}')
        self.browser.ask('POST', '/frame', id=self.browser.element('iframe'))
        self.browser.until("document.getElementById('needs')?.hidden")
        self.browser.ask('POST', '/frame', id=None)
        self.assertEqual(self.browser.run('return document.activeElement.tagName'), 'BODY')
        self.browser.press(' ')
        self.browser.until('scrollY > 0')

    def test_copied_link_and_frame_do_not_open_the_lecture_view(self) -> None:
        self.browser.open(PAGE + '?lecture#fig8@10')
        link, frame = self.browser.run('return [urlHere(), frameHere()]')
        self.assertEqual(link, PAGE + '#fig8@10')
        self.assertIn(f'src="{link}&amp;embed"', frame)

    def test_caption_fits_below_the_logs_in_the_lecture_view(self) -> None:
        for size in PROJECTORS:
            self.open_frame(PAGE + '?lecture#fig8', size)
            seen = self.browser.run("""return (async () => {
                const seen = [];
                for (const name of topics.flatMap(({names}) => names)) {
                    openStory(name);
                    for (const at of new Set(told('say').map(([at]) => at))) {
                        await jump(at); // fitText() runs as a microtask
                        const [logs, words] = ['disks', 'words'].map((id) => byId(id).getBoundingClientRect());
                        seen.push([linkHere(), logs.bottom <= words.top + 1 && words.bottom <= innerHeight]);
                    }
                }
                return seen;
            })()""")
            self.assertGreater(len(seen), 100)
            self.assertEqual([link for link, fits in seen if not fits], [], size)
