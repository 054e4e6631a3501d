"""Helpers of the dashboard's tests: its calls, `quorate doctor`, and a node by itself with any model."""
import base64
import http.client
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from cluster import QUORATE, free_port, stop, wait_for

# Markup, a way out of an attribute and of a script, a terminal's escape, and a turn of the writing direction.
HOSTILE = '<img src=x onerror=alert(1)>"\'><script>alert(2)<\\script>\x1b[31m\u202e'


def encoded(data: str | bytes) -> str:
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def text(data: str) -> str:
    return base64.b64decode(data).decode(errors='replace')


class Dashboard:
    def __init__(self, endpoint: str, name: str = '', secret: str = '') -> None:
        self.endpoint = endpoint
        self.login = {'Authorization': 'Bearer ' + encoded(f'{name}\n{secret}')} if name + secret else {}

    def fetch(self, method: str, path: str, body: str | None = None,
              headers: dict[str, str] | None = None) -> tuple[int, bytes, http.client.HTTPMessage]:
        connection = http.client.HTTPConnection(self.endpoint, timeout=40)
        try:
            connection.request(method, path, body, {**self.login, **(headers or {})})
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers
        finally:
            connection.close()

    def status(self, call: str, **fields: object) -> int:
        return self.fetch('POST', '/ui/api/' + call, json.dumps(fields))[0]

    def __call__(self, call: str, **fields: object) -> Any:
        status, body, _ = self.fetch('POST', '/ui/api/' + call, json.dumps(fields))
        if status != 200:
            raise ValueError(f'{call}: {status} {body!r}')
        return json.loads(body)

    def keys(self, shelf: str, folder: str = '', search: str = '') -> list[str]:
        """Of all pages."""
        found: list[str] = []
        following = ''
        while True:
            page = self('list', shelf=shelf, folder=encoded(folder), search=search, **{'from': following})
            found += [text(row['key']) for row in page['rows']]
            following = page['next']
            if not following:
                return found

    def item(self, shelf: str, key: str) -> Any:
        return self('item', shelf=shelf, key=encoded(key))

    def values(self, shelf: str, key: str) -> list[str]:
        return [text(each['value']) for each in self.item(shelf, key)['versions']]

    def edit(self, shelf: str, key: str, value: str | None, stamp: str = '') -> int:
        return self.status('edit', shelf=shelf, key=encoded(key), stamp=stamp, value=encoded(value or ''),
                           delete=value is None)

    def finds(self, kind: str, says: str = '') -> Any:
        """Another finding of that kind may come first, and pass."""
        return wait_for(f'the finding {kind} {says}', lambda: next(
            (each for each in self('overview')['findings'] if each['kind'] == kind and says in each['says']), None), 60, 0.3)

    def tells(self, says: str) -> None:
        wait_for(f'the event "{says}"', lambda: any(says in each['event']['says'] for each in self('overview')['events']),
                 60, 0.3)


def verb(endpoints: str, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, '--endpoints', endpoints, '--command-timeout', '20s', *words], capture_output=True,
                          text=True, timeout=120, stdin=subprocess.DEVNULL)


def do(endpoints: str, *words: str) -> str:
    done = verb(endpoints, *words)
    assert done.returncode == 0, (words, done.stdout, done.stderr)
    return done.stdout


@contextmanager
def alone(folder: str, model: str, keyspace: str = '', node: str = '', **variables: str) -> Iterator[str]:
    """The endpoint of a node that serves."""
    endpoint, data = f'127.0.0.1:{free_port()}', os.path.join(folder, f'{model}-{free_port()}')
    with open(data + '.toml', 'w', encoding='utf-8') as file:
        file.write(f'[node]\nid = 1\ndata = "{data}"\npeers = ["1=127.0.0.1:{free_port()}"]\n{node}\n'
                   f'[[keyspace]]\nname = "default"\nmodel = "{model}"\nlisten = "{endpoint}"\n{keyspace}')

    def log() -> str:
        with open(data + '.log', encoding='utf-8', errors='replace') as file:
            return file.read()

    with open(data + '.log', 'wb') as out:
        process = subprocess.Popen([QUORATE, 'serve', '--config', data + '.toml'], stdout=out, stderr=out,
                                   stdin=subprocess.DEVNULL, env={**os.environ, **variables})
    try:
        wait_for('the node', lambda: process.poll() is not None or 'ready to serve' in log(), 60)
        assert process.poll() is None, log()
        yield endpoint
    finally:
        stop(process)
    assert process.returncode == 0, log()
