"""Helpers of the proxy's tests: a running `quorate proxy`, and a relay that makes a node lie to it."""
import contextlib
import http.client
import json
import os
import socket
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

from cluster import QUORATE, free_port, stop, wait_for


class Liar:
    """Stands in front of a node's client port. It turns "truth" into "fraud" in both directions."""

    def __init__(self, node: str) -> None:
        self.port = int(node.rsplit(':', 1)[1])
        self.listener = socket.create_server(('127.0.0.1', free_port()))
        self.endpoint = f'127.0.0.1:{self.listener.getsockname()[1]}'
        self.answering = threading.Event()  # while it is cleared, requests arrive and answers wait
        self.answering.set()
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        while True:
            client, _ = self.listener.accept()
            try:
                node = socket.create_connection(('127.0.0.1', self.port))
            except OSError:
                client.close()
                continue
            for way in ((client, node, False), (node, client, True)):
                threading.Thread(target=self.copy, args=way, daemon=True).start()

    def copy(self, source: socket.socket, target: socket.socket, answers: bool) -> None:
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                if answers:
                    self.answering.wait()
                target.sendall(data.replace(b'truth', b'fraud'))
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class Port:
    """An address that speaks etcd's API."""

    def __init__(self, endpoint: str) -> None:
        self.endpoint = endpoint
        self.etcdctl = ['etcdctl', '--endpoints', endpoint, '--command-timeout', '60s', '--dial-timeout', '60s']

    def ctl(self, *words: str, fails: bool = False, text: str = '') -> str:
        return output_of([*self.etcdctl, *words], fails=fails, text=text)

    def value(self, key: str, *flags: str) -> str:
        return self.ctl('get', key, '--print-value-only', *flags)

    def send(self, path: str, *requests: dict[str, Any]) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.endpoint, timeout=60)
        connection.request('POST' if requests else 'GET', path, ''.join(map(json.dumps, requests)))
        return connection

    def text(self, path: str, *requests: dict[str, Any]) -> str:
        with contextlib.closing(self.send(path, *requests)) as connection:
            return connection.getresponse().read().decode()

    def call(self, path: str, **request: object) -> dict[str, Any]:
        return dict(json.loads(self.text('/v3/' + path, request)))

    def stream(self, path: str, *requests: dict[str, Any]) -> Iterator[dict[str, Any]]:
        with contextlib.closing(self.send('/v3/' + path, *requests)) as connection:
            for line in connection.getresponse():
                message = json.loads(line)
                assert 'result' in message, message
                yield message['result']

    def metric(self, name: str) -> int:
        return next(int(line.split()[1]) for line in self.text('/metrics').splitlines() if line.startswith(name))


def output_of(command: list[str], fails: bool = False, text: str = '') -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=120, check=False)
    assert (done.returncode != 0) == fails, (command, done.stdout, done.stderr)
    return (done.stderr if fails else done.stdout).strip()


def proxy_command(endpoints: list[str], *words: str) -> list[str]:
    return [QUORATE, 'proxy', '--endpoints', ','.join(endpoints), '--command-timeout', '50s', *words]


@contextlib.contextmanager
def proxy_for(endpoints: list[str], *flags: str) -> Iterator[Port]:
    port = Port(f'127.0.0.1:{free_port()}')
    with open(os.devnull, 'wb') as nowhere:
        process = subprocess.Popen(proxy_command(endpoints, '--listen', port.endpoint, *flags), stdout=nowhere)
    try:
        wait_for('the proxy to be healthy', lambda: '"true"' in port.text('/health'), 60)
        yield port
    finally:
        stop(process)
    assert process.returncode == 0, process.returncode
