"""Helpers of the tests of recovery: clusters of any model that lose nodes, and one client for every model."""
import hashlib
import http.client
import json
import re
import shlex
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from cluster import QUORATE, Gateway, free_port, wait_for
from ledger import STAKE, Rpc, Wallet, genesis_for
from pool import PATIENT, Node
from resp import Client

AWAY = (OSError, http.client.HTTPException, ValueError)
LONG = 120
PAYER = Wallet('payer')


def quorate(*words: object, given: str = '', fails: bool = False) -> str:
    done = subprocess.run([QUORATE, *map(str, words)], input=given, capture_output=True, text=True, timeout=300, check=False)
    if (done.returncode != 0) != fails:
        raise ValueError(f'{words}: status {done.returncode}\n{done.stdout}{done.stderr}')
    return done.stdout + done.stderr


def advised(text: str, beginning: str, **values: str) -> list[str]:
    """The words after `quorate` of the command in a text that begins so, with its placeholders filled in."""
    found = re.search(rf'(?:`|^)quorate ({re.escape(beginning)}[^`#\n]*)', text, re.MULTILINE)
    assert found, f'no `quorate {beginning}` in: {text}'
    return [values.get(word, word) for word in shlex.split(found[1])]


def contents(directory: str | Path) -> dict[Path, tuple[int, str]]:
    return {path: (path.stat().st_mtime_ns, hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else '')
            for path in (Path(directory), *Path(directory).rglob('*'))}


class Store:
    """Writes numbered items at one address, and tells which of them are there. Each raises one of AWAY without an answer."""

    def __init__(self, model: str, host: str, port: int) -> None:
        self.model, self.host, self.port, self.address = model, host, port, f'{host}:{port}'

    def write(self, number: int) -> None:
        key = f'{"amz"[number % 3]}{number}'  # one in each shard
        if self.model == 'etcd':
            Gateway(self.address).put(key, 'v')
        elif self.model == 'zookeeper':
            self.znode('create', '/' + key, 'v')
        elif self.model == 'consul':
            self.consul('PUT', key)
        elif self.model == 'redis':
            Client(self.port, self.host)('set', key, 'v')
        else:
            self.pay(number)

    def missing(self, numbers: Iterable[int]) -> set[int]:
        if self.model == 'ethereum':
            rpc = Rpc(self.port, self.host)
            return {number for number in numbers if rpc.number('eth_getBalance', self.payee(number), 'latest') == 0}
        if self.model == 'etcd':
            keys = [key for shard in 'amz' for key in Gateway(self.address).keys(shard)]
        elif self.model == 'zookeeper':
            keys = [self.znode('ls', '/')]
        elif self.model == 'consul':
            keys = [self.consul('GET', '?keys')]
        else:
            keys = Client(self.port, self.host)('keys', '*')
        return set(numbers) - {int(digits) for digits in re.findall(r'\b[amz](\d+)\b', ' '.join(keys))}

    def check(self, numbers: Iterable[int]) -> None:
        [missing] = wait_for(f'{self.address} to answer', lambda: [self.missing(numbers)], LONG)
        assert not missing, f'{self.address} lacks the acknowledged writes {sorted(missing)}'

    def znode(self, *words: str) -> str:
        return quorate('znode', *words, '--endpoints', self.address)

    def consul(self, method: str, path: str) -> str:
        connection = http.client.HTTPConnection(self.address, timeout=10)
        connection.request(method, '/v1/kv/' + path, 'v' if method == 'PUT' else None)
        response = connection.getresponse()
        if response.status != 200:
            raise ValueError(f'{method} {path}: {response.status}')
        return response.read().decode()

    @staticmethod
    def payee(number: int) -> str:
        return f'0x{0x10000 + number:040x}'

    def pay(self, number: int) -> None:
        rpc = Rpc(self.port, self.host)
        nonce = rpc.number('eth_getTransactionCount', PAYER.address, 'latest')
        sent = rpc.call('eth_sendRawTransaction', PAYER.sign(nonce, self.payee(number), 1))
        for _ in range(300):
            if rpc.call('eth_getTransactionReceipt', sent):
                return
            threading.Event().wait(0.02)
        raise ValueError('no receipt yet')


class Load(threading.Thread):
    """Writes until its `with` ends. Numbers begin at `first`."""

    def __init__(self, store: Store, first: int) -> None:
        super().__init__()
        self.store, self.number, self.ended = store, first, threading.Event()
        self.acknowledged: list[int] = []

    def run(self) -> None:
        while not self.ended.wait(0.005):
            self.number += 1
            try:
                self.store.write(self.number)
                self.acknowledged.append(self.number)
            except AWAY:
                self.ended.wait(0.05)

    def more(self) -> list[int]:
        """Waits for further writes, and gives all that were acknowledged so far."""
        goal = len(self.acknowledged) + (1 if self.store.model == 'ethereum' else 6)
        wait_for(f'writes at {self.store.address}', lambda: len(self.acknowledged) >= goal, LONG)
        return list(self.acknowledged)

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        self.join()


@dataclass(frozen=True)
class Kind:
    model: str
    protocol: str
    nodes: int = 2  # Of two, each has every acknowledged write, and neither is a majority.
    survivors: int = 1
    shards: bool = False

    @property
    def is_chain(self) -> bool:
        return self.protocol in ('pow', 'pos', 'dpos')

    def __str__(self) -> str:
        return f'{self.model}_{self.protocol}' + '_shards' * self.shards


class Site:
    """A folder with the nodes of one kind of keyspace, each at a loopback address of its own. `with` ends them all."""

    def __init__(self, kind: Kind, settings: str = '') -> None:
        self.kind, self.settings = kind, settings
        self.temporary = tempfile.TemporaryDirectory(prefix='quorate-recovery-')
        self.folder = Path(self.temporary.name)
        self.port, self.peer = free_port(), free_port()
        self.started: list[Node] = []
        genesis = genesis_for(PAYER.address)
        if kind.is_chain:
            validators = {Wallet(str(number)).address: str(STAKE) for number in range(1, kind.nodes + 1)}
            terms = {'depth': 2} if kind.protocol == 'pow' else {'minimumStake': str(STAKE), 'validators': validators}
            genesis['config']['quorate'] = {'blockMilliseconds': 100, **terms}
            genesis['difficulty'] = 100
        (self.folder / 'genesis.json').write_text(json.dumps(genesis))
        self.nodes = [self.node(f'n{number}', number, range(1, kind.nodes + 1)) for number in range(1, kind.nodes + 1)]

    def node(self, name: str, number: int, peers: Iterable[int], join: bool = False) -> Node:
        node = Node(str(self.folder), name, f'127.0.0.{number}')
        listed = json.dumps([f'{each}=127.0.0.{each}:{self.peer}' for each in peers])
        who = f'name = "{name}"\nlisten = "{node.host}:{self.peer}"' if join and not self.kind.is_chain else f'id = {number}'
        text = (f'[node]\n{who}\njoin = {json.dumps(join)}\ndata = "{node.data}"\npeers = {listed}\n'
                f'[[keyspace]]\nname = "default"\nmodel = "{self.kind.model}"\nprotocol = "{self.kind.protocol}"\n'
                f'listen = "{node.host}:{self.port}"\n{PATIENT}{self.settings}\n')
        if self.kind.model == 'ethereum':
            text += f'[keyspace.ethereum]\ngenesis = "{self.folder}/genesis.json"\n'
        if self.kind.protocol == 'pow' and number == 1:
            text += f'miner = "{PAYER.address}"\nhash_rate = 1000\n'
        elif self.kind.is_chain and self.kind.protocol != 'pow' and not join:
            Path(node.data + '.key').write_text(Wallet(str(number)).secret.hex())
            text += f'key_file = "{node.data}.key"\n'
        Path(node.data + '.toml').write_text(text)
        node.arguments = ['--config', node.data + '.toml']
        return node

    def joiner(self, name: str, number: int, advice: str, token: str) -> Node:
        """A node that is started by the `quorate serve --join` of a text."""
        node = Node(str(self.folder), name, f'127.0.0.{number}')
        node.arguments = [*advised(advice, 'serve --join', DIR=node.data, TOKEN=token)[1:],
                          '--name', name, '--host', node.host, '--peer-port', str(self.peer)]
        return node

    def start(self, *nodes: Node) -> None:
        self.started += [node.start() for node in nodes]

    def store(self, node: Node, port: int = 0, model: str = '') -> Store:
        return Store(model or self.kind.model, node.host, port or self.port)

    def ask(self, node: Node, *words: str) -> str:
        """Repeats a verb until the cluster takes it."""
        at = ('--endpoints', f'{node.host}:{self.port}', '--command-timeout', '30s')
        return str(wait_for(' '.join(words), lambda: [quorate(*words, *at)], LONG, every=0.2)[0])

    def lose(self, *nodes: Node) -> None:
        for node in nodes:
            node.kill()
            shutil.rmtree(node.data)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        with self.temporary:
            for node in dict.fromkeys(self.started):
                node.kill()
                if failure:
                    print(f'--- {node.name}', *node.log().splitlines()[-15:], sep='\n')
