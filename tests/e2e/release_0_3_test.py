#!/usr/bin/env python3
"""The data that release 0.3 left is taken up whole, and its backups are restored.

The fixture holds a pool of two nodes with one keyspace of each model and kind, a chain with one validator, and a backup
of each model. The nodes ran twice and wrote in each run. They were stopped cleanly after the first run
and killed after the second, so some writes are in their states and some only in their logs.

`QUORATE=PATH release_0_3_test.py --write` makes the fixture with the server of release 0.3."""
import contextlib
import json
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from cluster import QUORATE, ROOT, Gateway, free_port, run, stop, wait_for
from consul_cluster import Agent
from ledger import ETHER, STAKE, Rpc, Wallet, genesis_for
from resp import Client

FIXTURE = Path(ROOT, 'tests', 'fixtures', 'release-0.3.tar.xz')
# The pool stores its addresses, so they are fixed. No other test uses these.
FOUNDER, JOINED, VALIDATOR, PEER = '127.0.33.1', '127.0.33.2', '127.0.33.3', 24300
PORTS = {'default': 24301, 'sharded': 24302, 'proven': 24303, 'catalog': 24304, 'cache': 24305, 'ring': 24306,
         'coins': 24307, 'chain': 24308}
CREATED = {
    'sharded': [],
    'proven': ['--set', 'verifiable=true'],
    'catalog': ['--model', 'consul', '--set', 'consul.listen_dns=127.0.0.1:24309'],
    'cache': ['--model', 'redis'],
    'ring': ['--model', 'redis', '--protocol', 'gossip', '--set', 'options.n=2'],
    'coins': ['--model', 'ethereum', '--set', 'ethereum.genesis=genesis.json', '--set', 'ethereum.admin_token=secret'],
}
PATIENT = 'heartbeat = "100ms"\nelection_timeout = "1s"\n'
ALICE, SIGNER, PAYEE = Wallet('alice'), Wallet('validator'), f'0x{0xc4:040x}'
RUNS, LONG = 2, 120


def verb(folder: Path, *words: object, keyspace: str = 'default') -> str:
    done = subprocess.run([QUORATE, '--endpoints', f'{FOUNDER}:{PORTS[keyspace]}', '--command-timeout', '20s', *map(str, words)],
                          cwd=folder, capture_output=True, text=True, timeout=300, check=False)
    if done.returncode != 0:
        raise ValueError(f'{words}: {done.stdout}{done.stderr}')
    return done.stdout


def serve(folder: Path, name: str, *arguments: str) -> 'subprocess.Popen[bytes]':
    with (folder / f'{name}.log').open('ab') as log:
        return subprocess.Popen([QUORATE, 'serve', *arguments], cwd=folder, stdout=log, stderr=log, stdin=subprocess.DEVNULL)


@contextlib.contextmanager
def running(folder: Path) -> Iterator[list['subprocess.Popen[bytes]']]:
    nodes = [serve(folder, name, '--config', f'{name}.toml') for name in ('n1', 'validator')]
    try:
        token = folder / 'token'
        if not token.exists():
            token.write_text(wait_for('a token', lambda: verb(folder, 'node', 'token').strip(), LONG))
        nodes.append(serve(folder, 'n2', '--join', f'{FOUNDER}:{PEER}', '--data', 'n2', '--name', 'n2', '--host', JOINED,
                           '--peer-port', str(PEER), '--token', token.read_text()))
        wait_for('n2', lambda: Gateway(f'{JOINED}:{PORTS["default"]}').put('joined', 'yes'), LONG)
        yield nodes
    except BaseException:
        print(*(f'--- {log.name}\n{log.read_text()[-3000:]}' for log in folder.glob('*.log')), sep='\n')
        raise
    finally:
        stop(*nodes)


def write(keyspace: str, host: str, port: int, number: int) -> None:
    if keyspace in ('coins', 'chain'):
        assert Rpc(port, host).send(ALICE.sign(number, PAYEE, 10))['status'] == '0x1'
    elif keyspace in ('cache', 'ring'):
        client = Client(port, host)
        client('SET', f'text{number}', keyspace)
        client('SET', f'expiring{number}', 'v', 'EX', 3_000_000_000)
        client('HSET', 'hash', f'field{number}', number)
        client('SADD', 'set', number)
    elif keyspace == 'catalog':
        Agent(port, host).put(f'kv/key{number}', keyspace)
        Agent(port, host).put('catalog/register', {'Node': f'external{number}', 'Address': '192.0.2.1', 'Service': {'Service': 'web'}})
    else:
        for half in 'az':
            Gateway(f'{host}:{port}').put(f'{half}{number}', keyspace)


def expect(keyspace: str, host: str, port: int, writes: int) -> bool:
    numbers = range(writes)
    if keyspace in ('coins', 'chain'):
        return Rpc(port, host).number('eth_getBalance', PAYEE, 'latest') == 10 * writes
    if keyspace in ('cache', 'ring'):
        client = Client(port, host)
        return (sorted(client('SMEMBERS', 'set')) == [str(n) for n in numbers] and client('HLEN', 'hash') == writes and
                all(client('GET', f'text{n}') == keyspace and client('TTL', f'expiring{n}') > 0 for n in numbers))
    if keyspace == 'catalog':
        agent = Agent(port, host)
        return (len(agent.get('catalog/service/web')) == writes and
                all(agent.call('GET', f'kv/key{n}?raw').text == keyspace for n in numbers))
    return all(Gateway(f'{host}:{port}').get(f'{half}{n}') == keyspace for half in 'az' for n in numbers)


def write_everywhere(number: int) -> None:
    for keyspace, port in PORTS.items():
        host = VALIDATOR if keyspace == 'chain' else FOUNDER
        wait_for(f'a write to {keyspace}', lambda k=keyspace, h=host, p=port: write(k, h, p, number) is None, LONG)


def expect_everywhere(writes: int) -> None:
    for keyspace, port in PORTS.items():
        for host in [VALIDATOR] if keyspace == 'chain' else [FOUNDER, JOINED]:
            wait_for(f'the data of {keyspace} at {host}', lambda k=keyspace, h=host, p=port: expect(k, h, p, writes), LONG)


def make_fixture(folder: Path) -> None:
    genesis = genesis_for(ALICE.address, SIGNER.address)
    terms = {'blockMilliseconds': 500, 'minimumStake': str(STAKE), 'validators': {SIGNER.address: str(ETHER // 2)}}
    files = {
        'genesis.json': json.dumps(genesis),
        'chain.json': json.dumps({**genesis, 'config': {**genesis['config'], 'quorate': terms}}),
        'validator.key': SIGNER.secret.hex(),
        'n1.toml': f'[node]\nid = 1\ndata = "n1"\npeers = ["1={FOUNDER}:{PEER}"]\nlog_segment = "1MiB"\n'
                   f'[[keyspace]]\nname = "default"\nlisten = "{FOUNDER}:{PORTS["default"]}"\n{PATIENT}',
        'validator.toml': f'[node]\nid = 1\ndata = "validator"\npeers = ["1={VALIDATOR}:{PEER}"]\nlog_segment = "1MiB"\n'
                          f'[[keyspace]]\nname = "default"\nmodel = "ethereum"\nprotocol = "pos"\nlisten = "{VALIDATOR}:{PORTS["chain"]}"\n'
                          '[keyspace.ethereum]\ngenesis = "chain.json"\nkey_file = "validator.key"\n'}
    for name, text in files.items():
        (folder / name).write_text(text)
    with running(folder):
        for keyspace, flags in CREATED.items():
            verb(folder, 'keyspace', 'create', keyspace, '--port', PORTS[keyspace], '--replicas', 2, *flags)
        write_everywhere(0)
        verb(folder, 'shard', 'split', 'm', keyspace='sharded')
        verb(folder, 'put', 'receipted', 'v', '--receipt', 'receipt', keyspace='proven')
        (folder / 'log.keys').write_text(Agent(PORTS['proven'], FOUNDER).call('GET', '/log/keys').text)
    with running(folder) as nodes:
        write_everywhere(1)
        expect_everywhere(RUNS)
        for keyspace, model in dict(sharded='etcd', catalog='consul', cache='redis', ring='redis', coins='ethereum').items():
            login = ['--token', 'secret'] if keyspace == 'coins' else []
            verb(folder, 'snapshot', 'save', f'{keyspace}.db', '--model', model, *login, keyspace=keyspace)
        for node in nodes:
            node.kill()
            node.wait()
    with tarfile.open(FIXTURE, 'w:xz') as archive:
        for path in sorted(folder.iterdir()):
            if path.suffix != '.log':
                archive.add(path, path.name, filter=lambda entry: None if '/LOG' in entry.name or '/spare-' in entry.name else entry)


@contextlib.contextmanager
def unpacked() -> Iterator[Path]:
    with TemporaryDirectory() as folder, tarfile.open(FIXTURE) as archive:
        archive.extractall(folder)
        yield Path(folder)


def its_data_is_taken_up() -> None:
    with unpacked() as folder, running(folder):
        expect_everywhere(RUNS)
        write_everywhere(RUNS)
        expect_everywhere(RUNS + 1)
        assert len(json.loads(verb(folder, 'shard', 'list', '--json', keyspace='sharded'))['shards']) == 2
        verb(folder, 'verify', 'receipt', '--keys', 'log.keys')
        wait_for('a new receipt', lambda: verb(folder, 'put', 'more', 'v', '--receipt', 'next', keyspace='proven'), LONG)
        verb(folder, 'verify', 'next', '--keys', 'log.keys')


def its_backups_are_restored() -> None:
    settings = {'sharded': '', 'catalog': f'model = "consul"\n[keyspace.consul]\nlisten_dns = "127.0.0.1:{free_port()}"',
                'cache': 'model = "redis"', 'ring': 'model = "redis"\nprotocol = "gossip"\n[keyspace.options]\nn = 1',
                'coins': 'model = "ethereum"\n[keyspace.ethereum]\ngenesis = "genesis.json"'}
    with unpacked() as folder:
        for keyspace, more in settings.items():
            port, config = free_port(), f'{keyspace}.toml'
            (folder / config).write_text(f'[node]\nid = 1\ndata = "restored-{keyspace}"\npeers = ["1=127.0.0.1:{free_port()}"]\n'
                                         f'[[keyspace]]\nname = "default"\nlisten = "127.0.0.1:{port}"\n{more}\n')
            verb(folder, 'snapshot', 'status', f'{keyspace}.db')
            verb(folder, 'snapshot', 'restore', f'{keyspace}.db', '--config', config)
            node = serve(folder, keyspace, '--config', config)
            try:
                wait_for(f'the data of {keyspace}', lambda k=keyspace, p=port: expect(k, '127.0.0.1', p, RUNS), LONG)
            finally:
                stop(node)


if __name__ == '__main__':
    if sys.argv[1:] == ['--write']:
        with TemporaryDirectory() as scratch:
            sys.exit(make_fixture(Path(scratch)))
    sys.exit(run([its_data_is_taken_up, its_backups_are_restored]))
