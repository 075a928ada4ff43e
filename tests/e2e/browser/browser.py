# SPDX-License-Identifier: MIT
"""browser.py - drives a headless Chromium through the WebDriver protocol.

It uses Debian's chromium and chromedriver, and stops both when the tests end. A test class derives
from BrowserTest, loads a page with self.browser.open(), acts with click() or press(), and inspects
the page with JavaScript through run() or until(). Elements are named by CSS selectors, such as
`[data-server="S1"]`."""
import atexit
import http.client
import json
import os
import signal
import subprocess
import time
import unittest
from pathlib import Path

FLAGS = ['--headless=new', '--disable-gpu', '--disable-quic', '--no-first-run',
         '--disable-background-networking', '--disable-component-update',
         '--disable-sync', '--window-size=1280,800',
         '--force-prefers-reduced-motion']  # the simulation then starts paused
# Chromium without its user interface needs much less CPU time. This program is used if it is
# installed, except for the tests with LAB=1, so that the whole browser is tested too.
HEADLESS_SHELL = '/usr/lib/chromium/chromium-headless-shell'
# Imitates Chrome 103 to 114, which cannot compile or instantiate a WebAssembly module of more than
# 4 KB synchronously.
OLD_CHROME_LIMITS = """['Module', 'Instance'].forEach((name) => {
    WebAssembly[name] = function () { throw new RangeError(`WebAssembly.${name} is for 4 KB`); };
});"""
ELEMENT = 'element-6066-11e4-a52e-4f735466cecf'  # WebDriver's key for an element reference
KEYS = {'Enter': '\ue007', 'Shift': '\ue008', 'Left': '\ue012',
        'Right': '\ue014', 'Tab': '\ue004', 'Delete': '\ue017',
        'Escape': '\ue00c', 'End': '\ue010', 'Home': '\ue011'}
LAPTOP, PHONE, SIDEWAYS = (1366, 680), (390, 664), (844, 340)  # what a browser's toolbars leave of the screen
WORK = os.environ['WORK']  # a temporary directory, which browser.sh removes


def wait_for(what, check, seconds=30):
    """Polls `check` until it returns a true value, and returns that value."""
    end = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < end, f'timed out waiting for {what}'
        time.sleep(0.01)
    return result


class Browser:
    def __init__(self):
        options = {'args': FLAGS, 'prefs': {'download.default_directory': os.path.abspath(WORK)}}
        if os.geteuid() == 0:
            options['args'] = FLAGS + ['--no-sandbox']  # Chromium's sandbox does not work as root
        if os.path.exists(HEADLESS_SHELL) and not os.environ.get('LAB'):
            options['binary'] = HEADLESS_SHELL
        self.driver = subprocess.Popen(
            ['chromedriver', '--port=0'], stdout=subprocess.PIPE, text=True)
        self.pid = None
        atexit.register(self.end)
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that atexit runs
        port = next(line.split()[-1] for line in self.driver.stdout
                    if 'started successfully' in line).rstrip('.')
        self.http = http.client.HTTPConnection('127.0.0.1', port, timeout=60)
        self.session = ''
        created = self.ask('POST', '', capabilities={'alwaysMatch': {
            'goog:chromeOptions': options,
            'goog:loggingPrefs': {'browser': 'ALL', 'performance': 'ALL'}}})
        self.session = '/' + created['sessionId']
        self.pid = created['capabilities']['goog:processID']
        self.ask('POST', '/goog/cdp/execute', cmd='Page.addScriptToEvaluateOnNewDocument',
                 params={'source': OLD_CHROME_LIMITS})

    def end(self):
        try:
            self.ask('DELETE', '')  # closes Chromium
        except (AssertionError, OSError, http.client.HTTPException):
            if self.pid:
                os.kill(self.pid, signal.SIGKILL)
        self.driver.kill()
        self.driver.wait()

    def ask(self, method, path, **values):
        """Sends one WebDriver command, and returns its value."""
        self.http.request(method, '/session' + self.session + path,
                          json.dumps(values) if method == 'POST' else None)
        value = json.load(self.http.getresponse())['value']
        if isinstance(value, dict) and 'error' in value:
            raise AssertionError(f'{path} {values}: {value["message"]}')
        return value

    def open(self, url, shows='parts'):
        # forces a reload if only the fragment differs
        self.ask('POST', '/url', url='about:blank')  # or
        self.ask('POST', '/url', url=url)
        self.until('!document.getElementById(arguments[0])?.hidden', shows)

    def run(self, script, *values):
        return self.ask('POST', '/execute/sync', script=script, args=values)

    def until(self, script, *values, seconds=30):
        """Waits until a JavaScript expression is true. A ReferenceError counts as false, because
        the page may still be loading."""
        script = f"""{script}; }} catch (error) {{
            if (!(error instanceof ReferenceError)) throw error;"""
        return wait_for(script, lambda: self.run(f'try {{ return {script} }}', *values),
                        seconds)

    def act(self, device, *actions, **kind):
        self.ask('POST', '/actions', actions=[
            {'type': device, 'id': device + str(kind), 'actions': actions, **kind}])

    def press(self, key):
        key = KEYS.get(key, key)
        self.act('key', {'type': 'keyDown', 'value': key},
                 {'type': 'keyUp', 'value': key})

    def element(self, selector):
        """Waits until the page has drawn an element, and returns a reference to it."""
        self.until('document.querySelector(arguments[0]) !== null', selector)
        return self.ask('POST', '/element', using='css selector', value=selector)

    def shows(self, selector: str) -> bool:
        """Returns true if an element is in the window, and nothing covers its top or its bottom."""
        return self.run("""const part = document.querySelector(arguments[0]), {x, width, top, bottom} = part.getBoundingClientRect();
            return [top + 2, bottom - 2].every((y) => part.contains(document.elementFromPoint(x + width / 2, y)))""", selector)

    def click(self, selector, **kind):
        self.element(selector)  # only to wait, because a redraw may soon replace the element
        self.run("""document.querySelector(arguments[0])?.scrollIntoView({block: 'center'})""", selector)
        self.act('pointer', {'type': 'pointerMove', 'x': 0, 'y': 0,
                             'origin': self.element(selector)},
                 {'type': 'pointerDown', 'button': 0},
                 {'type': 'pointerUp', 'button': 0}, **kind)

    def tap(self, selector):
        self.click(selector, parameters={'pointerType': 'touch'})

    def shift_click(self, selector):
        self.act('key', {'type': 'keyDown', 'value': KEYS['Shift']})
        self.click(selector)
        self.act('key', {'type': 'keyUp', 'value': KEYS['Shift']})

    def type(self, selector, text):
        self.ask('POST', f'/element/{self.element(selector)[ELEMENT]}/value',
                 text=text)


class BrowserTest(unittest.TestCase):
    """The base class of all tests. They share one browser, and fail on any console error."""
    browser = None
    ignored_error = '\n'  # console errors that contain this text are ignored

    def setUp(self):
        if BrowserTest.browser is None and os.environ.get('BROWSER') == 'firefox':
            from firefox import Firefox
            BrowserTest.browser = Firefox()
        BrowserTest.browser = BrowserTest.browser or Browser()

    def open_frame(self, url, size):
        """Opens the page in a frame of exactly this size, which every browser can do."""
        course = Path(WORK, 'frame.html')
        course.write_text(f'<!doctype html><iframe src="{url}" width={size[0]} height={size[1]}></iframe>')
        self.browser.open('file://' + os.path.abspath(course))
        self.browser.ask('POST', '/frame', id=self.browser.element('iframe'))
        self.addCleanup(self.browser.ask, 'POST', '/frame', id=None)
        self.browser.until("document.getElementById('needs')?.hidden")

    def tearDown(self):
        errors = [entry['message'] for entry in
                  self.browser.ask('POST', '/se/log', type='browser')
                  if entry['level'] == 'SEVERE' and self.ignored_error not in entry['message']]
        self.assertEqual(errors, [])
