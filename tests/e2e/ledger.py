"""Helpers of the tests of Ethereum's model: a wallet, clients of JSON-RPC, and nodes that can be killed and started.
The wallet uses the libraries that the build needs anyway."""
import ctypes
import http.client
import json
import socket
import struct
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Self

from cluster import QUORATE, free_port, stop, wait_for

NETTLE, SECP = ctypes.CDLL('libnettle.so'), ctypes.CDLL('libsecp256k1.so')
SECP.secp256k1_context_create.restype = ctypes.c_void_p
SIGNING = ctypes.c_void_p(SECP.secp256k1_context_create(1))
CHAIN, BASE_FEE, ETHER = 4711, 7, 10**18
STAKE = ETHER // 100  # of each first validator


def quorate(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, *map(str, words)], text=True, capture_output=True, timeout=300, check=False)


def keccak(text: bytes) -> bytes:
    padded = bytearray(text + b'\1' + bytes(135 - len(text) % 136))
    padded[-1] |= 0x80
    state = (ctypes.c_uint64 * 25)()
    for block in struct.iter_unpack('<17Q', padded):
        for lane, value in enumerate(block):
            state[lane] ^= value
        NETTLE.nettle_sha3_permute(state)
    return bytes(state)[:32]


def rlp(item: Any) -> bytes:
    if isinstance(item, int):
        return rlp(item.to_bytes(32).lstrip(b'\0'))
    base, payload = (0xc0, b''.join(map(rlp, item))) if isinstance(item, list) else (0x80, item)
    if base == 0x80 and len(payload) == 1 and payload[0] < 0x80:
        return bytes(payload)
    length = len(payload).to_bytes(8).lstrip(b'\0')
    return (bytes([base + len(payload)]) if len(payload) < 56 else bytes([base + 55 + len(length)]) + length) + payload


def raw(text: str) -> bytes:
    return bytes.fromhex(text.removeprefix('0x'))


def hash_of(transaction: str) -> str:
    return '0x' + keccak(raw(transaction)).hex()


class Wallet:
    def __init__(self, name: str) -> None:
        self.secret = keccak(name.encode())
        key, point = ctypes.create_string_buffer(64), ctypes.create_string_buffer(65)
        assert SECP.secp256k1_ec_pubkey_create(SIGNING, key, self.secret)
        SECP.secp256k1_ec_pubkey_serialize(SIGNING, point, ctypes.byref(ctypes.c_size_t(65)), key, 2)
        self.address = '0x' + keccak(point.raw[1:])[12:].hex()

    def sign(self, nonce: int, to: str, value: int = 0, data: str = '', gas: int = 200_000, fee: int = BASE_FEE,
             chain: int = CHAIN) -> str:
        """A transaction of type 2."""
        fields = [chain, nonce, fee - BASE_FEE, fee, gas, raw(to), value, raw(data), []]
        signature, compact, odd = ctypes.create_string_buffer(65), ctypes.create_string_buffer(64), ctypes.c_int()
        assert SECP.secp256k1_ecdsa_sign_recoverable(SIGNING, signature, keccak(b'\2' + rlp(fields)), self.secret, None, None)
        SECP.secp256k1_ecdsa_recoverable_signature_serialize_compact(SIGNING, compact, ctypes.byref(odd), signature)
        return '0x02' + rlp([*fields, odd.value, int.from_bytes(compact.raw[:32]), int.from_bytes(compact.raw[32:])]).hex()


def genesis_for(*addresses: str, contracts: dict[str, str] | None = None, gas_limit: int = 30_000_000) -> dict[str, Any]:
    return {'config': {'chainId': CHAIN, 'cancunTime': 0}, 'gasLimit': hex(gas_limit), 'baseFeePerGas': hex(BASE_FEE),
            'alloc': {**{address: {'balance': str(ETHER)} for address in addresses},
                      **{address: {'balance': '0', 'code': code} for address, code in (contracts or {}).items()}}}


def request(method: str, *params: Any, number: int = 1) -> dict[str, Any]:
    return {'jsonrpc': '2.0', 'id': number, 'method': method, 'params': params}


class Rpc:
    """Whoever answers JSON-RPC on a port of this machine."""

    def __init__(self, port: int, host: str = '127.0.0.1') -> None:
        self.host, self.port = host, port
        self.url = f'http://{host}:{port}'
        self.headers: dict[str, str] = {}

    def http(self, method: str, path: str, body: str | None = None, headers: dict[str, str] | None = None) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection(self.host, self.port, timeout=300)
        try:
            connection.request(method, path, body, {**self.headers, **(headers or {})})
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()

    def post(self, message: Any) -> Any:
        return json.loads(self.http('POST', '/', json.dumps(message))[1])

    def ask(self, method: str, *params: Any) -> Any:
        """On a slow machine a node of a chain may fall behind at any time. That is waited out."""
        end = time.monotonic() + 120
        while 'catching up' in (answer := self.post(request(method, *params))).get('error', {}).get('message', '') and time.monotonic() < end:
            time.sleep(0.05)
        return answer

    def call(self, method: str, *params: Any) -> Any:
        answer = self.ask(method, *params)
        if 'error' in answer:
            raise ValueError(f'{method}: {answer["error"]}')
        return answer['result']

    def refusal(self, method: str, *params: Any) -> str:
        return str(self.ask(method, *params)['error']['message'])

    def number(self, method: str, *params: Any) -> int:
        return int(self.call(method, *params), 16)

    def send(self, transaction: str) -> Any:
        """Gives the receipt. It is sent again while too few members answer."""
        sent = wait_for('the transaction to be taken', lambda: self.call('eth_sendRawTransaction', transaction), 120)
        return wait_for('its receipt', lambda: self.call('eth_getTransactionReceipt', sent), 120)


class WebSocket:
    def __init__(self, port: int, more: str = '') -> None:
        self.socket = socket.create_connection(('127.0.0.1', port), timeout=120)
        self.socket.sendall(f'GET / HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n{more}'
                            'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n\r\n'.encode())
        self.file = self.socket.makefile('rb')
        self.status = int(self.file.readline().split()[1])
        while self.file.readline().strip():
            pass

    def send(self, message: Any) -> None:
        self.send_text(json.dumps(message, indent=1))

    def send_text(self, text: str) -> None:
        form, kind = ('>BBH4x', 0xfe) if len(text) < 1 << 16 else ('>BBQ4x', 0xff)  # a mask of zeroes
        self.socket.sendall(struct.pack(form, 0x81, kind, len(text)) + text.encode())

    def receive(self) -> Any:
        size = self.file.read(2)[1]
        if size >= 126:
            size = int.from_bytes(self.file.read(2 if size == 126 else 8))
        return json.loads(self.file.read(size))

    def call(self, method: str, *params: Any) -> Any:
        self.send(request(method, *params))
        return self.receive()['result']


class Node(Rpc):
    def __init__(self, folder: Path, number: int) -> None:
        super().__init__(free_port())
        self.id, self.name, self.peer = number, f'n{number}', free_port()
        self.config, self.log = folder / f'{self.name}.toml', folder / f'{self.name}.log'
        self.process: subprocess.Popen[bytes] | None = None

    def configure(self, node: str, protocol: str, settings: str) -> None:
        self.config.write_text(
            f'[node]\ndata = "{self.config.parent / self.name}"\n{node}\n[[keyspace]]\nname = "default"\nmodel = "ethereum"\n'
            f'protocol = "{protocol}"\nlisten = "127.0.0.1:{self.port}"\nheartbeat = "100ms"\nelection_timeout = "1s"\n'
            f'[keyspace.ethereum]\n{settings}\n')

    def start(self) -> None:
        with self.log.open('ab') as log:
            self.process = subprocess.Popen([QUORATE, 'serve', '--config', self.config], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL, cwd=self.config.parent)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def serves(self) -> bool:
        assert self.running(), self.log.read_text()
        return bool(self.call('eth_blockNumber'))

    def chain(self) -> Any:
        return self.call('quorate_status')['chain']

    def kill(self) -> None:
        assert self.process is not None
        self.process.kill()
        self.process.wait()


class Network:
    """Nodes with one genesis. `with` ends them and removes their data."""

    def __init__(self, genesis: Any, count: int = 1, protocol: str = 'raft', settings: str = '', below: Path | None = None) -> None:
        self.temporary = tempfile.TemporaryDirectory(dir=below)
        self.folder = Path(self.temporary.name)
        (self.folder / 'genesis.json').write_text(json.dumps(genesis))
        self.nodes = [Node(self.folder, number + 1) for number in range(count)]
        peers = json.dumps([f'{number + 1}=127.0.0.1:{node.peer}' for number, node in enumerate(self.nodes)])
        for number, node in enumerate(self.nodes):
            node.configure(f'id = {number + 1}\npeers = {peers}', protocol, f'genesis = "genesis.json"\n{settings}')

    def start(self) -> list[Node]:
        for node in self.nodes:
            if not node.running():
                node.start()
        for node in self.nodes:
            wait_for(f'{node.name} to serve', node.serves, 120)
        return self.nodes

    def leader(self) -> Node:
        asked = next(node for node in self.nodes if node.running())
        return self.nodes[int(wait_for('a leader', lambda: asked.call('quorate_status')['log']['leader'], 120)) - 1]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        with self.temporary:
            stop(*(node.process for node in self.nodes))


class Chain(Network):
    """Each node has a funded account, and mines for it or has its key. The first `validators` of them have a stake."""

    def __init__(self, genesis: Any, count: int, protocol: str, settings: str = '', below: Path | None = None,
                 validators: int | None = None, **terms: Any) -> None:
        super().__init__({}, count, protocol, below=below)
        self.protocol, self.settings, self.founders = protocol, settings, count
        addresses = [self.wallet(node).address for node in self.nodes]
        stakes = {'minimumStake': str(STAKE), 'validators': dict.fromkeys(addresses[:validators], str(STAKE))}
        terms = {'blockMilliseconds': 200, **({'depth': 10} if protocol == 'pow' else stakes), **terms}
        self.hash_rate = 100_000 // terms['blockMilliseconds']
        (self.folder / 'genesis.json').write_text(json.dumps({
            **genesis, 'config': {**genesis['config'], 'quorate': terms}, 'difficulty': 100 * count,
            'alloc': {**genesis_for(*addresses)['alloc'], **genesis['alloc']}}))
        self.configure()

    def wallet(self, node: Node) -> Wallet:
        return Wallet(node.name)

    def key_file(self, node: Node) -> Path:
        return self.folder / f'{node.name}.key'

    def configure(self) -> None:
        peers = json.dumps([f'{node.id}=127.0.0.1:{node.peer}' for node in self.nodes])
        for node in self.nodes:
            wallet = self.wallet(node)
            self.key_file(node).write_text(wallet.secret.hex())
            own = f'miner = "{wallet.address}"\nhash_rate = {self.hash_rate}' if self.protocol == 'pow' else f'key_file = "{node.name}.key"'
            node.configure(f'id = {node.id}\npeers = {peers}\njoin = {json.dumps(node.id > self.founders)}', self.protocol,
                           f'genesis = "genesis.json"\n{own}\n{self.settings}')

    def add(self, instead_of: Node | None = None) -> Node:
        """The others know it from their next start on."""
        new = Node(self.folder, self.nodes[-1].id + 1)
        self.nodes = [*(node for node in self.nodes if node is not instead_of), new]
        self.configure()
        if instead_of:
            self.key_file(new).write_text(self.wallet(instead_of).secret.hex())
        return new
