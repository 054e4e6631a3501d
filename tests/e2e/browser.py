"""Drives Debian's Chromium by its ChromeDriver (https://www.w3.org/TR/webdriver2): no other package is needed."""
import base64
import json
import os
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

from cluster import free_port

CHROMIUM = shutil.which('chromium')
DRIVER = shutil.which('chromedriver')
there = bool(CHROMIUM and DRIVER)

# Without these it looks for servers elsewhere.
ALONE = ['--headless=new', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
         '--disable-component-update', '--disable-sync']


class Browser:
    """One window. `with Browser(1280, 800) as browser:`"""

    def __init__(self, width, height, *flags):
        self.width, self.height, self.flags = width, height, list(flags)
        self.profile = tempfile.mkdtemp(prefix='browser-')
        port = free_port()
        self.driver = subprocess.Popen([DRIVER, f'--port={port}'], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.address = f'http://127.0.0.1:{port}'
        self.session = ''

    def __enter__(self):
        try:
            self.begin()
        except BaseException:
            self.__exit__()
            raise
        return self

    def begin(self):
        for _ in range(300):
            try:
                self.call('GET', '/status')
                break
            except urllib.error.URLError:
                time.sleep(0.1)
        arguments = ALONE + self.flags + [f'--user-data-dir={self.profile}'] + (['--no-sandbox'] if os.geteuid() == 0 else [])
        wanted = {'goog:loggingPrefs': {'browser': 'ALL'}, 'goog:chromeOptions': {'binary': CHROMIUM, 'args': arguments}}
        self.session = '/session/' + self.call('POST', '/session', {'capabilities': {'alwaysMatch': wanted}})['sessionId']
        self.command('Emulation.setDeviceMetricsOverride',
                     {'width': self.width, 'height': self.height, 'deviceScaleFactor': 1, 'mobile': False})

    def __exit__(self, *_):
        if self.session:
            self.call('DELETE', self.session)
        self.driver.terminate()
        self.driver.wait()
        shutil.rmtree(self.profile, ignore_errors=True)

    def call(self, method, path, body=None):
        request = urllib.request.Request(self.address + path, method=method, headers={'Content-Type': 'application/json'},
                                         data=None if body is None else json.dumps(body).encode())
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return json.load(answer)['value']
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)['value']['message'].splitlines()[0]) from error

    def command(self, name, parameters):
        return self.call('POST', self.session + '/goog/cdp/execute', {'cmd': name, 'params': parameters})

    def open(self, file):
        self.visit('file://' + os.path.abspath(file))

    def visit(self, url: str) -> None:
        self.call('POST', self.session + '/url', {'url': url})

    def run(self, script, *arguments):
        return self.call('POST', self.session + '/execute/sync', {'script': script, 'args': list(arguments)})

    def press(self, key):
        """As WebDriver writes keys: a character, or one of its private code points."""
        actions = [{'type': kind, 'value': key} for kind in ('keyDown', 'keyUp')]
        self.call('POST', self.session + '/actions', {'actions': [{'type': 'key', 'id': 'keys', 'actions': actions}]})

    def complaints(self):
        """What the page wrote on its console since the last call: an error of a script, say."""
        said = [each['message'] for each in self.call('POST', self.session + '/se/log', {'type': 'browser'})]
        return [message for message in said if not message.startswith('chrome://')]  # those are of the browser's own start page

    def picture(self, file):
        with open(file, 'wb') as out:
            out.write(base64.b64decode(self.command('Page.captureScreenshot', {'format': 'png'})['data']))
