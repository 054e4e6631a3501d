"""Helpers of the tests of a pool: founders from files, nodes that join, and the verbs that run them."""
import http.client
import json
import os
import subprocess
import threading
from typing import Any

from cluster import QUORATE, Gateway, free_port, stop, wait_for

REMOVED = 3  # the exit status
PATIENT = 'heartbeat = "100ms"\nelection_timeout = "1s"\n'  # on a machine that may stand still


class Node:
    """A process. Each has a loopback address of its own, so that a keyspace has one port at all of them."""

    def __init__(self, folder: str, name: str, host: str) -> None:
        self.name, self.host, self.data = name, host, os.path.join(folder, name)
        self.arguments: list[str] = []
        self.process: subprocess.Popen[bytes]

    def start(self) -> 'Node':
        with open(self.data + '.log', 'ab') as log:
            self.process = subprocess.Popen([QUORATE, 'serve', *self.arguments], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)
        return self

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def log(self) -> str:
        with open(self.data + '.log', encoding='utf-8', errors='replace') as file:
            return file.read()

    def at(self, port: int) -> Gateway:
        return Gateway(f'{self.host}:{port}', 10)

    def seats(self) -> list[str]:
        return sorted(name for name in os.listdir(os.path.join(self.data, 'state')) if name.startswith('@'))


class Pool:
    """`with Pool(folder) as pool`: founders with the keyspace `default`. All nodes must end in order."""

    def __init__(self, folder: str, founders: int = 3, node: str = '', keyspace: str = PATIENT,
                 client: tuple[str, ...] = (), zones: str = '') -> None:
        os.makedirs(folder, exist_ok=True)
        self.folder, self.client = folder, client
        self.port, self.peer = free_port(), free_port()
        self.nodes: dict[str, Node] = {}
        peers = ', '.join(f'"{n}=127.0.0.{n}:{self.peer}"' for n in range(1, founders + 1))
        for n in range(1, founders + 1):
            each = self.nodes[f'n{n}'] = Node(folder, f'n{n}', f'127.0.0.{n}')
            zone = f'zone = "{zones[n - 1]}"\n' if zones else ''
            with open(each.data + '.toml', 'w', encoding='utf-8') as file:
                file.write(f'[node]\nid = {n}\ndata = "{each.data}"\npeers = [{peers}]\n{zone}{node}\n'
                           f'[[keyspace]]\nname = "default"\nlisten = "{each.host}:{self.port}"\n'
                           + keyspace.replace('HOST', each.host))
            each.arguments = ['--config', each.data + '.toml']

    def __enter__(self) -> 'Pool':
        for each in self.nodes.values():
            each.start()
        try:
            wait_for('a first put', lambda: self.verb('put', 'first', 'put').returncode == 0, 60)
        except AssertionError as error:
            self.__exit__(AssertionError, error, None)
            raise
        return self

    def __exit__(self, kind: Any, *_: Any) -> None:
        running = [each for each in self.nodes.values() if each.process.poll() is None]
        stop(*(each.process for each in running))
        for each in self.nodes.values():
            if kind is not None or (each in running and each.process.returncode != 0):
                print(f'--- {each.name} ({each.process.returncode})', *each.log().splitlines()[-25:], sep='\n')
        assert kind is not None or all(each.process.returncode == 0 for each in running)

    def __getitem__(self, name: str) -> Node:
        return self.nodes[name]

    def running(self) -> list[Node]:
        return [each for each in self.nodes.values() if each.process.poll() is None]

    def verb(self, *words: str, endpoints: str = '') -> subprocess.CompletedProcess[str]:
        endpoints = endpoints or ','.join(f'{each.host}:{self.port}' for each in self.running())
        return subprocess.run([QUORATE, '--endpoints', endpoints, '--command-timeout', '20s', *self.client, *words],
                              capture_output=True, text=True, timeout=150, stdin=subprocess.DEVNULL)

    def do(self, *words: str, endpoints: str = '') -> str:
        done = self.verb(*words, endpoints=endpoints)
        assert done.returncode == 0, f'{words}: {done.stdout}{done.stderr}'
        return done.stdout

    def refused(self, *words: str, endpoints: str = '') -> str:
        done = self.verb(*words, endpoints=endpoints)
        assert done.returncode != 0, f'{words}: {done.stdout}'
        return done.stderr

    def survey(self) -> dict[str, Any]:
        done = self.verb('keyspace', 'list', '--json')
        if done.returncode != 0:
            raise ValueError(done.stderr)
        return dict(json.loads(done.stdout))

    def places(self) -> dict[str, list[str]]:
        """The nodes of each keyspace. One that is on its way has its stage behind its name."""
        survey = self.survey()
        names = {node['id']: node.get('name', '') for node in survey['nodes']}
        return {each['name']: sorted(names.get(replica['node'], '?') + replica['stage'].replace('voting', '')
                                     for replica in each.get('replicas', []))
                for each in [*survey['keyspaces'], survey['directory']]}

    def states(self) -> dict[str, str]:
        return {node.get('name', ''): node['state'] for node in self.survey()['nodes']}

    def create(self, name: str, *flags: str) -> int:
        port = free_port()
        self.do('keyspace', 'create', name, '--port', str(port), *flags)
        return port

    def newcomer(self, name: str, *flags: str, host: str = '') -> Node:
        node = Node(self.folder, name, host or f'127.0.1.{len(self.nodes) + 1}')
        node.arguments = ['--join', f'127.0.0.1:{self.peer},127.0.0.2:{self.peer}', '--data', node.data, '--name', name,
                          '--host', node.host, '--peer-port', str(self.peer), *flags]
        return node

    def join(self, name: str, *flags: str, host: str = '', token: bool = True) -> Node:
        secret = ('--token', self.do('node', 'token').strip()) if token else ()
        node = self.nodes[name] = self.newcomer(name, *secret, *flags, host=host).start()
        wait_for(f'{name} to answer', lambda: self.verb('get', 'first', endpoints=f'{node.host}:{self.port}').returncode == 0, 60)
        return node


class Writer(threading.Thread):
    """Puts keys at all nodes in turn, until the block ends. Then each that was acknowledged must be there."""

    def __init__(self, pool: Pool, port: int) -> None:
        super().__init__()
        self.pool, self.port, self.done = pool, port, threading.Event()
        self.acknowledged: set[str] = set()

    def run(self) -> None:
        for n in range(1_000_000):
            if self.done.wait(0.02):
                return
            nodes = self.pool.running()
            try:
                nodes[n % len(nodes)].at(self.port).put(f'w/{n}', 'v')
                self.acknowledged.add(f'w/{n}')
            except (OSError, http.client.HTTPException, ValueError):
                pass

    def __enter__(self) -> 'Writer':
        self.start()
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self.done.set()
        self.join()
        if kind is None:
            there = wait_for('the keys', lambda: self.pool.running()[-1].at(self.port).keys('w/'))
            assert self.acknowledged and self.acknowledged <= there, self.acknowledged - there


def read(node: Node, port: int, key: str) -> str:
    """Tries again, as a client does whose connection ends because a replica moves."""
    return str(wait_for(f'{key} at {node.name}', lambda: node.at(port).get(key)))
