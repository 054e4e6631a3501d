#!/usr/bin/env python3
"""The dashboard in Chromium. With PICTURES=DIR it also leaves screenshots there."""
import functools
import json
import os
import shutil
import sys
import tempfile
from typing import Any

import browser
from cluster import Cluster, Gateway, run, wait_for
from dashboard import HOSTILE, Dashboard, alone, do, encoded
from pool import Pool

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
TAB, ENTER, LEFT, RIGHT, DOWN = '\ue004', '\ue007', '\ue012', '\ue014', '\ue015'
SPELT = HOSTILE.replace('\x1b', '\\x1b').replace('\u202e', '\\u202e')
FRAME = "document.querySelector('iframe')?.contentDocument"

# Makes a hundred nodes of the real node's answer, with WORDS in all that another node may tell. One more process for
# each takes minutes: `dashboard_page_test.py processes` does that.
CROWD = '''
const real = fetch;
window.fetch = async (url, how) => {
  const answer = await real(url, how);
  if (url !== 'api/overview') return answer;
  const all = await answer.json(), [node] = all.nodes, [keyspace] = all.keyspaces;
  all.nodes = Array.from({ length: 100 }, (_, i) => ({ ...node, id: (i + 1).toString(16), name: `n${i + 1}${WORDS}`,
    zone: 'abc'[i % 3] + WORDS, duty: WORDS, version: node.version + WORDS, reach: i === 41 ? 'down' : 'answers',
    round_trips: i === 41 ? [] : Array.from({ length: 100 }, (_, j) => j === 41 ? -1 : i === j ? 0 : 0.5 * 4 ** Math.abs((i / 34 | 0) - (j / 34 | 0))) }));
  all.keyspaces = Array.from({ length: 200 }, (_, i) => ({ ...keyspace,
    whole: { ...keyspace.whole, keyspace: i ? `k${i}${WORDS}` : 'default', model: 'etcd' + WORDS, protocol: 'raft' + WORDS,
             facts: [{ name: 'keys' + WORDS, value: '7' + WORDS }], shards: i ? [] : [{ keyspace: 'k1' + WORDS, from: btoa('<b>') }] },
    members: [0, 1, 2].map((j) => ({ ...keyspace.members[0], node: all.nodes[(i + j) % 100].id, url: 'javascript:alert(3)//' })) }));
  all.keyspace_count = 3000;
  all.verdict = { level: 'warning', kind: 'node_down', says: `n42 is down.${WORDS}`, next: `Start it.${WORDS}`, more: 0 };
  all.findings = [all.verdict, all.verdict];
  all.events.push({ event: { at: all.at, level: 'warning', kind: 'link', keyspace: WORDS, says: 'n42 is out of reach' + WORDS }, seen_by: ['1'] });
  return new Response(JSON.stringify(all));
};'''


class Page(browser.Browser):
    def until(self, condition: str) -> Any:
        def look() -> Any:
            try:
                return self.run('return ' + condition)
            except AssertionError as error:  # the driver refuses a script while the page moves to another node
                raise ValueError(error) from error
        return wait_for(condition, look, 60, 0.25)

    def says(self, words: str, where: str = 'main') -> None:
        self.until(f'document.querySelector({json.dumps(where)})?.textContent.includes({json.dumps(words)})')

    def type(self, keys: str) -> None:
        for key in keys:
            self.press(key)

    def choose(self, label: str) -> None:
        """By the keyboard alone."""
        self.says(label, 'body')
        for _ in range(60):
            if self.run("return document.activeElement.matches('a, button') && "
                        'document.activeElement.textContent.startsWith(arguments[0])', label):
                return self.press(ENTER)
            self.press(TAB)
        raise AssertionError(f'Tab does not reach {label}')

    def is_sound(self, name: str) -> None:
        """Nothing has become markup, and nothing sticks out, wide or narrow."""
        assert self.run("return document.querySelectorAll('main :is(img, script), a[href^=java]').length") == 0
        for width in (400, 1280):
            self.command('Emulation.setDeviceMetricsOverride',
                         {'width': width, 'height': 800, 'deviceScaleFactor': 1, 'mobile': False})
            self.until('document.documentElement.scrollWidth <= innerWidth')
            for scheme in ('dark', 'light') if 'PICTURES' in os.environ else ():
                self.command('Emulation.setEmulatedMedia', {'features': [{'name': 'prefers-color-scheme', 'value': scheme}]})
                self.picture(os.path.join(os.environ['PICTURES'], f'{name}-{width}-{scheme}.png'))
        assert (said := [each for each in self.complaints() if 'Failed to load resource' not in each]) == [], said


def the_first_minute(page: Page) -> None:
    cluster = Cluster(os.path.join(TEMPORARY, 'dev'))
    try:
        one, two, _ = cluster.endpoints()
        page.visit(f'http://{one}/ui')
        page.says('leads', '.map')
        page.type('2')
        page.choose('Record an election')
        page.until(f"{FRAME}?.querySelector('.time')?.textContent")
        assert page.run(f"return {FRAME}.querySelector('#legend').textContent.includes('Vote')")

        def step(key: str) -> str:
            page.press(key)
            return str(page.run(f"return {FRAME}.querySelector('.time').textContent"))
        first = step(RIGHT)
        wait_for('a later moment', lambda: step(RIGHT) != first)  # several may lie in one microsecond
        assert step(LEFT) == first
        page.is_sound('messages')

        page.visit(f'http://{one}/ui/#health')
        page.choose('Kill n1')
        page.until(f"location.host === '{two}'")
        page.says('one failure away from no quorum: n1 is down')
        page.choose('Kill n3')
        page.says('has no quorum: n1 and n3 are down', 'h1')
        page.says('n3 is out of reach', '.events')
        page.is_sound('no-quorum')
        page.choose('Start n1')
        page.says('one failure away from no quorum: n3 is down')
    finally:
        cluster.end()
    page.says('does not answer', '#trouble')
    page.visit('about:blank')
    page.complaints()


def hostile_keys_behind_a_login(page: Page) -> None:
    with alone(TEMPORARY, 'etcd', 'bcrypt_cost = 4', 'dashboard = "write"') as endpoint:
        for value in ('same\nold ' + HOSTILE, 'same\nnew ' + HOSTILE):
            Gateway(endpoint, 30).put(f'{HOSTILE}/{HOSTILE}', value)
        for line in ('user add root:pw', 'user grant-role root root', 'auth enable'):
            do(endpoint, *line.split())
        page.visit(f'http://{endpoint}/ui/#data')
        page.says('Log in to default')
        page.type(f'root{TAB}px{ENTER}')
        page.says('That login is refused')
        page.type(f'\ue003w{ENTER}')
        page.says(SPELT, '.rows')
        page.type(f'/new{DOWN}')
        page.says(f'{SPELT}/{SPELT}', '.rows')
        page.choose(f'{SPELT}/{SPELT}')
        page.says('old ' + SPELT, 'del')
        page.says('new ' + SPELT, 'ins')
        page.is_sound('data')
        page.choose('Edit')
        page.type(f'!{TAB}{ENTER}')
        page.says('!', 'ins')
        page.says('put in revision 4', '.live')
        assert page.run('return localStorage.length + sessionStorage.length + document.cookie.length') == 0
        page.choose('Log out')
        page.until("!document.body.textContent.includes('onerror')")
        page.visit('about:blank')


def hostile_services(page: Page) -> None:
    with alone(TEMPORARY, 'consul') as endpoint:
        service = {'ID': HOSTILE, 'Service': HOSTILE, 'Tags': [HOSTILE], 'Address': HOSTILE, 'Meta': {'m': HOSTILE}}
        check = {'Name': HOSTILE, 'CheckID': 'c', 'ServiceID': HOSTILE, 'Status': 'critical', 'Output': 'said ' + HOSTILE}
        status, why, _ = Dashboard(endpoint).fetch('PUT', '/v1/catalog/register', json.dumps(
            {'Node': HOSTILE, 'Address': HOSTILE, 'Service': service, 'Check': check}))
        assert status == 200, why
        page.visit(f'http://{endpoint}/ui/#data:services::{encoded(HOSTILE)}')
        page.says('critical: said ' + SPELT, '.detail')
        page.says('0 of 1 passing', '.rows')
        page.says('read-only')
        page.is_sound('services')
        page.visit('about:blank')


def a_hundred_nodes(page: Page) -> None:
    with alone(TEMPORARY, 'etcd') as endpoint:
        for name, words in (('crowd', ''), ('hostile-crowd', HOSTILE)):
            script = page.command('Page.addScriptToEvaluateOnNewDocument',
                                  {'source': f'{{ const WORDS = {json.dumps(words)}; {CROWD} }}'})
            page.visit(f'http://{endpoint}/ui/')
            page.says('n42 is down.' + (SPELT if words else ''), 'h1')
            page.says('n42', '.nodes tbody tr')
            assert page.run("return document.querySelectorAll('.map .node').length") == 100
            page.is_sound(name)
            page.choose('Show all 100')
            page.until("document.querySelectorAll('.nodes tbody tr').length === 100")
            page.command('Page.removeScriptToEvaluateOnNewDocument', script)
            page.visit('about:blank')


def a_hundred_processes(page: Page) -> None:
    """It runs only when it is named, and needs a release build and two cores; NODES=N takes fewer. The page comes
    through the relay of a node without a replica."""
    count = int(os.environ.get('NODES', 100))
    with Pool(os.path.join(TEMPORARY, 'pool')) as pool:
        token = pool.do('node', 'token').strip()
        for number in range(4, count + 1):
            node = pool.newcomer(f'n{number}', '--token', token, '--cores', '1', '--zone', 'abc'[number % 3])
            pool.nodes[node.name] = node.start()
            if number % 10 == 0:
                wait_for(node.name, lambda: all('clients' in each.log() for each in list(pool.nodes.values())[-10:]), 120, 1)
        wait_for('all nodes', lambda: [each['reach'] for each in Dashboard(f'127.0.0.1:{pool.port}')('overview')['nodes']]
                 == count * ['answers'], 300, 2)
        pool['n7'].kill()
        page.visit(f'http://{pool[f"n{count}"].host}:{pool.port}/ui/')
        page.says('n7 is down', '.verdict')
        page.says('n7 is out of reach', '.events')
        assert page.run("return document.querySelectorAll('.map .node').length") == count
        page.run("document.querySelector('.below').scrollIntoView()")
        page.is_sound('hundred')
        page.visit('about:blank')


def main() -> int:
    with Page(1280, 800) as page:
        def bound(test: Any) -> Any:
            return functools.wraps(test)(lambda: test(page))
        tests = [the_first_minute, hostile_keys_behind_a_login, hostile_services, a_hundred_nodes]
        tests += [a_hundred_processes] if 'processes' in sys.argv else []
        return int(run([bound(each) for each in tests if all(word in each.__name__ for word in sys.argv[1:])]))


if __name__ == '__main__':
    if not browser.there:
        print('NOT RUN: no browser looked at the dashboard. Chromium and its driver are not here: '
              'tools/install-dependencies --checks\n0 passed, 0 failed')
        sys.exit(0)
    try:
        sys.exit(main())
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
