"""Helpers of the tests of Redis's model: a plain client, nodes from files, and Debian's redis-server."""
import os
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from cluster import QUORATE, Cluster, free_port, stop, wait_for

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
os.environ.pop('REDISCLI_AUTH', None)

Line = Sequence[object]


class Refused(ValueError):
    """An error as a reply."""


class Client:
    def __init__(self, port: int, host: str = '127.0.0.1') -> None:
        self.socket = socket.create_connection((host, port), timeout=60)
        self.file = self.socket.makefile('rb')

    def send(self, *lines: Line) -> None:
        words = [[word if isinstance(word, bytes) else str(word).encode() for word in line] for line in lines]
        self.socket.sendall(b''.join(b'*%d\r\n' % len(line) + b''.join(b'$%d\r\n%s\r\n' % (len(w), w) for w in line)
                                     for line in words))

    def typed(self) -> tuple[str, Any]:
        """The next reply: the character of its type, and its text, number or elements."""
        line = self.file.readline().decode('latin-1')
        if not line.endswith('\r\n'):
            raise ConnectionError('closed')
        kind, text = line[0], line[1:-2]
        if kind in '+-,#(':
            return kind, text
        if kind == ':':
            return kind, int(text)
        if kind == '_' or text == '-1':
            return kind, None
        if kind in '$=':
            return kind, self.file.read(int(text) + 2)[:-2].decode('latin-1')
        return kind, [self.typed() for _ in range(int(text) * (2 if kind == '%' else 1))]

    def reply(self) -> Any:
        def plain(kind: str, value: Any) -> Any:
            if kind == '-':
                raise Refused(value)
            return [plain(*each) for each in value] if isinstance(value, list) else value
        return plain(*self.typed())

    def __call__(self, *words: object) -> Any:
        self.send(words)
        return self.reply()

    def refusal(self, *words: object) -> str:
        self.send(words)
        kind, text = self.typed()
        assert kind == '-', (words, text)
        return str(text)

    def info(self) -> dict[str, str]:
        return dict(line.split(':', 1) for line in self('INFO').splitlines() if ':' in line)


class Node:
    """`with Node(folder, name) as node`: a process whose one keyspace has Redis's model. By default it is alone."""

    def __init__(self, folder: str, name: str, keyspace: str = '', node: str = '') -> None:
        self.port, self.peer = free_port(), free_port()
        self.config, self.log = Path(folder, name + '.toml'), Path(folder, name + '.log')
        node = node or f'id = 1\npeers = "1=127.0.0.1:{self.peer}"'
        self.config.write_text(f'[node]\ndata = "{folder}/{name}"\n{node.replace("PEER", str(self.peer))}\n[[keyspace]]\n'
                               f'name = "default"\nmodel = "redis"\nlisten = "127.0.0.1:{self.port}"\n{keyspace}\n')

    def __enter__(self) -> 'Node':
        with self.log.open('wb') as log:
            self.process = subprocess.Popen([QUORATE, 'serve', '--config', self.config], stdout=log, stderr=log)
        try:
            wait_for('it to serve', lambda: self.process.poll() is not None or 'ready to serve' in self.log.read_text(), 60)
            assert self.process.poll() is None, self.log.read_text()
        except AssertionError:
            stop(self.process)
            raise
        return self

    def __exit__(self, *_: object) -> None:
        stop(self.process)
        assert self.process.returncode == 0, self.log.read_text()


@contextmanager
def dev_cluster(*arguments: str) -> Iterator[tuple[Cluster, list[int]]]:
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(folder + '/data', '--model', 'redis', *arguments)
        try:
            yield cluster, [int(each.rpartition(':')[2]) for each in cluster.endpoints()]
        finally:
            cluster.end()


@contextmanager
def real_redis(folder: str, *settings: str) -> Iterator[int]:
    """Its port. Debian's redis-server is a link to a program of redis-tools, which starts no service."""
    port = free_port()
    process = subprocess.Popen(['redis-server', '--bind', '127.0.0.1', '--port', str(port), '--dir', folder, '--save', '',
                                *settings], executable=shutil.which('redis-check-rdb'), stdout=subprocess.DEVNULL)
    try:
        wait_for('redis-server', lambda: Client(port)('PING'))
        yield port
    finally:
        stop(process)


def tool(*words: object, given: bytes = b'', code: int = 0) -> str:
    done = subprocess.run([str(word) for word in words], input=given, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=150)
    assert done.returncode == code, done
    return done.stdout.decode()
