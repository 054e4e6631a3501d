"""Helpers of the tests of Consul's model: a client of its HTTP API, and nodes that can be killed and started."""
import http.client
import json
import ssl
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import pool
from certificates import Folder
from cluster import QUORATE, free_port, stop, wait_for

HOST = '127.0.1.1'  # of a client agent
TLS = '[keyspace.tls]\ncertificate = "server.pem"\nkey = "server.key"\n'


@dataclass
class Answer:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode(errors='replace')

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def index(self) -> int:
        return int(self.headers['X-Consul-Index'])


class Agent:
    """Whoever answers Consul's API on a port of this machine."""

    def __init__(self, port: int, host: str = '127.0.0.1') -> None:
        self.port, self.host = port, host
        self.token = ''
        self.tls: ssl.SSLContext | None = None

    def send(self, method: str, path: str, body: Any = None, token: str | None = None,
             headers: dict[str, str] | None = None) -> http.client.HTTPConnection:
        """A path without a leading slash is below /v1/. Text and bytes are sent as they are, all else as JSON."""
        connection = (http.client.HTTPSConnection(self.host, self.port, timeout=120, context=self.tls) if self.tls
                      else http.client.HTTPConnection(self.host, self.port, timeout=120))
        if not isinstance(body, bytes) and body is not None:
            body = (body if isinstance(body, str) else json.dumps(body)).encode()
        connection.request(method, path if path.startswith('/') else '/v1/' + path, body,
                           {'X-Consul-Token': self.token if token is None else token, **(headers or {})})
        return connection

    def call(self, method: str, path: str, body: Any = None, token: str | None = None,
             headers: dict[str, str] | None = None) -> Answer:
        return answer_of(self.send(method, path, body, token, headers))

    def ok(self, method: str, path: str, body: Any = None, token: str | None = None) -> Any:
        answer = self.call(method, path, body, token)
        if answer.status != 200:
            raise ValueError(f'{method} {path}: {answer.status} {answer.text}')
        return answer.json if answer.body else None

    def get(self, path: str, token: str | None = None) -> Any:
        return self.ok('GET', path, None, token)

    def put(self, path: str, body: Any = None, token: str | None = None) -> Any:
        return self.ok('PUT', path, body, token)


def answer_of(connection: http.client.HTTPConnection) -> Answer:
    try:
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())
    finally:
        connection.close()


class Node(Agent):
    def __init__(self, folder: Path, number: int) -> None:
        super().__init__(free_port())
        self.name = f'n{number}'
        self.peer, self.dns = free_port(), free_port()
        self.config, self.log = folder / f'{self.name}.toml', folder / f'{self.name}.log'
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with self.log.open('ab') as log:
            self.process = subprocess.Popen([QUORATE, 'serve', '--config', self.config], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, cwd=self.config.parent)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def serves(self) -> bool:
        assert self.running(), self.log.read_text()
        return bool(self.get(f'health/node/{self.name}'))

    def kill(self) -> None:
        assert self.process is not None
        self.process.kill()
        self.process.wait()

    def metrics(self) -> list[str]:
        return self.call('GET', 'agent/metrics?format=prometheus').text.splitlines()

    def metric(self, name: str) -> float:
        return float(next(line for line in self.metrics() if line.startswith(name + ' ')).split()[1])


class Agents:
    """A cluster. `more` follows the settings of [keyspace.consul]. `with` ends its nodes and removes their data."""

    def __init__(self, count: int = 1, more: str = '', protocol: str = 'raft') -> None:
        self.temporary = tempfile.TemporaryDirectory()
        self.folder = Path(self.temporary.name)
        self.nodes = [Node(self.folder, number + 1) for number in range(count)]
        peers = json.dumps([f'{number + 1}=127.0.0.1:{node.peer}' for number, node in enumerate(self.nodes)])
        for number, node in enumerate(self.nodes):
            node.config.write_text(
                f'[node]\nid = {number + 1}\ndata = "{self.folder / node.name}"\npeers = {peers}\n'
                f'[[keyspace]]\nname = "default"\nmodel = "consul"\nprotocol = "{protocol}"\n'
                f'listen = "127.0.0.1:{node.port}"\nheartbeat = "100ms"\nelection_timeout = "1s"\n'
                f'[keyspace.consul]\nlisten_dns = "127.0.0.1:{node.dns}"\n{more}\n')

    def start(self, token: str = '') -> list[Node]:
        for node in self.nodes:
            node.token = token
            if not node.running():
                node.start()
        for node in self.nodes:
            wait_for(f'{node.name} to serve', node.serves, 120)
        return self.nodes

    def certify(self) -> Path:
        """Makes the files that TLS names. Returns that of their authority."""
        folder, authority = Folder(str(self.folder)), self.folder / 'root.pem'
        folder.authority('root')
        folder.certificate('server', 'root', f'IP:127.0.0.1,IP:{HOST}')
        for node in self.nodes:
            node.tls = ssl.create_default_context(cafile=authority)
        return authority

    def leader(self) -> Node:
        def find() -> Node | None:
            running = [node for node in self.nodes if node.running()]
            address = running[0].get('status/leader')
            return next((node for node in running if address == f'127.0.0.1:{node.peer}'), None)
        leader: Node = wait_for('a leader', find, 120)
        return leader

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        with self.temporary:
            stop(*(node.process for node in self.nodes))


def verb(at: Agent, *words: str | Path) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([QUORATE, '--endpoints', f'{at.host}:{at.port}', '--command-timeout', '60s', *words],
                          capture_output=True, text=True, timeout=150, check=False)


@contextmanager
def joined(agents: Agents, *flags: str, login: tuple[str | Path, ...] = ()) -> Iterator[tuple[Agent, pool.Node]]:
    """The client agent c1, and its process. It has the ports of the first server."""
    first = agents.nodes[0]
    token = wait_for('a token', lambda: verb(first, *login, 'node', 'token').stdout.strip(), 120)
    node = pool.Node(str(agents.folder), 'c1', HOST)
    node.arguments = ['--join', f'127.0.0.1:{first.peer}', '--data', node.data, '--name', 'c1', '--host', HOST,
                      '--peer-port', str(free_port()), '--token', token, *flags]
    client = Agent(first.port, HOST)
    client.tls, client.token = first.tls, first.token
    node.start()
    try:
        wait_for('the agent', lambda: 'is a client agent' in node.log(), 120)
        yield client, node
    except Exception:
        print(node.log()[-3000:])
        raise
    finally:
        stop(node.process)
    assert node.process.returncode in (0, pool.REMOVED), node.log()
