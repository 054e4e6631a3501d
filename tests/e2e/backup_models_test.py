#!/usr/bin/env python3
"""Backups of every model and kind of keyspace, with writes that are read back. With a word, only the tests whose names hold it."""
import json
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

from cluster import QUORATE, Gateway, free_port, run, stop, wait_for
from ledger import Chain, Network, Rpc, Wallet, genesis_for, quorate
from pool import PATIENT, Pool
from resp import Client

T = TypeVar('T')
ALICE, BOB = Wallet('alice'), Wallet('bob')
GENESIS = genesis_for(ALICE.address)
LONG = 120  # seconds


def side_by_side(action: Callable[[T], Any], items: Iterable[T]) -> None:
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(action, items))


def status_of(file: Path) -> dict[str, Any]:
    done = quorate('snapshot', 'status', file, '--json')
    assert done.returncode == 0, done.stderr
    return dict(json.loads(done.stdout))


@dataclass
class Keyspace:
    """Holds one number, which only goes up by one. A ledger holds it as Bob's balance."""
    name: str
    model: str
    protocol: str = 'raft'
    settings: tuple[str, ...] = ()
    port: int = 0

    def create(self, pool: Pool) -> None:
        self.port = pool.create(self.name, '--model', self.model, '--protocol', self.protocol, *self.flags())

    def flags(self) -> list[str]:
        return [word for setting in self.settings for word in ('--set', setting)]

    def write(self, host: str, number: int) -> None:
        if self.model == 'ethereum':
            Rpc(self.port, host).send(ALICE.sign(number - 1, BOB.address, value=1))
            return
        def znode(verb: str) -> bool:
            return quorate('znode', verb, '/n', str(number), '--endpoints', f'{host}:{self.port}').returncode == 0
        wait_for(f'a write to {self.name}', {
            'etcd': lambda: Gateway(f'{host}:{self.port}').put('n', str(number)),
            'redis': lambda: Client(self.port, host)('set', 'n', number),
            'consul': lambda: Rpc(self.port, host).http('PUT', '/v1/kv/n', str(number))[0] == 200,
            'zookeeper': lambda: znode('set') or znode('create'),
        }[self.model], LONG)

    def expect(self, host: str, number: int) -> None:
        read: Callable[[], Any] = {
            'etcd': lambda: Gateway(f'{host}:{self.port}').get('n'),
            'redis': lambda: Client(self.port, host)('get', 'n'),
            'consul': lambda: Rpc(self.port, host).http('GET', '/v1/kv/n?raw')[1],
            'zookeeper': lambda: quorate('znode', 'get', '/n', '--endpoints', f'{host}:{self.port}').stdout,
            'ethereum': lambda: Rpc(self.port, host).number('eth_getBalance', BOB.address, 'latest'),
        }[self.model]
        wait_for(f'{number} in {self.name} at {host}', lambda: int(read() or 0) == number, LONG)

    def save(self, pool: Pool, host: str, file: Path, *flags: str) -> subprocess.CompletedProcess[str]:
        token = ('--token', 'secret') if self.model == 'ethereum' else ()
        return pool.verb('snapshot', 'save', str(file), *token, *flags, endpoints=f'{host}:{self.port}')

    def refusal_of_own_route(self, host: str) -> str:
        """What the model's own clients are told when they ask for a backup that can not be given."""
        if self.model == 'redis':
            return Client(self.port, host).refusal('quorate', 'snapshot')
        method, path = ('POST', '/v3/maintenance/snapshot') if self.model == 'etcd' else ('GET', '/v1/snapshot')
        status, body = Rpc(self.port, host).http(method, path, '{}' if method == 'POST' else None, {'Authorization': 'Bearer secret'} if self.model == 'ethereum' else {})
        assert status != 200 or body.startswith(b'{"error"'), (self.name, body[:200])
        return body.decode()


def one_of_each(pool: Pool) -> list[Keyspace]:
    genesis = Path(pool.folder, 'genesis.json')
    genesis.write_text(json.dumps(GENESIS))
    keyspaces = [Keyspace('plain', 'etcd', 'zab'), Keyspace('sharded', 'etcd'), Keyspace('tree', 'zookeeper', 'multi_paxos', ('zookeeper.skip_acl=true',)),
                 Keyspace('services', 'consul'), Keyspace('cache', 'redis'), Keyspace('ring', 'redis', 'gossip'),
                 Keyspace('ledger', 'ethereum', settings=(f'ethereum.genesis={genesis}', 'ethereum.admin_token=secret'))]
    for each in keyspaces:
        each.create(pool)
    side_by_side(lambda each: each.write('127.0.0.2', 1), keyspaces)
    pool.do('shard', 'split', 'm', endpoints=f'127.0.0.2:{keyspaces[1].port}')
    return keyspaces


def a_node_that_lags_gives_every_write_and_one_that_is_alone_gives_none() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        keyspaces = one_of_each(pool)
        pool['n1'].process.send_signal(signal.SIGSTOP)
        try:
            side_by_side(lambda each: each.write('127.0.0.2', 2), keyspaces)
        finally:
            pool['n1'].process.send_signal(signal.SIGCONT)
        side_by_side(lambda each: wait_for(f'a backup of {each.name}', lambda: each.save(
            pool, '127.0.0.1', Path(folder, each.name + '.db')).returncode == 0, LONG), keyspaces)

        copies = []
        for each in keyspaces:
            file = Path(folder, each.name + '.db')
            status = status_of(file)
            assert [status[field] for field in ('keyspace', 'model', 'protocol', 'may_be_behind')] == [each.name, each.model, each.protocol, False]
            assert status['cluster_id'] == int(pool['n2'].at(pool.port).status()['header']['cluster_id'])
            assert status['time'] in pool.do('snapshot', 'status', str(file)) and (status['position'] > 0 or each.protocol == 'gossip')
            restore = ('snapshot', 'restore', str(file), '--into-pool', *each.flags(), '--port', str(port := free_port()))
            assert 'already' in pool.refused(*restore)
            pool.do(*restore, '--as', each.name + '-copy')
            copies.append(Keyspace(each.name + '-copy', each.model, port=port))
        assert all(pool.places()[each.name] == ['n1', 'n2', 'n3'] for each in copies)
        side_by_side(lambda each: (each.expect('127.0.0.3', 2), each.write('127.0.0.3', 3), each.expect('127.0.0.1', 3)), copies)
        side_by_side(lambda each: each.expect('127.0.0.1', 2), keyspaces)
        assert not any(Path(pool['n1'].data, 'restores').iterdir())

        # A member of the ring that does not answer may be the only one that has some write.
        pool['n3'].kill()
        failure = pool.refused('snapshot', 'save', '--all', folder + '/all', '--login', 'ledger=secret', '--login', 'ledger-copy=secret')
        assert 'these are not: ring, ring-copy' in failure and status_of(Path(folder, 'all/ledger.db'))['totalKey'] == 2, failure

        def alone(each: Keyspace) -> None:
            file = Path(folder, each.name + '.late')
            refused = each.save(pool, '127.0.0.1', file)
            assert refused.returncode != 0 and '--without-quorum' in refused.stderr and not file.exists(), (each.name, refused)
            assert each.model == 'zookeeper' or each.refusal_of_own_route('127.0.0.1')
            if each.name != 'sharded':  # its keys are not in the state of one replica
                saved = each.save(pool, '127.0.0.1', file, '--without-quorum')
                assert saved.returncode == 0 and 'may be behind' in saved.stderr, (each.name, saved)
                assert status_of(file)['may_be_behind'] and status_of(file)['totalKey'] >= status_of(Path(folder, each.name + '.db'))['totalKey']
        pool['n2'].kill()
        side_by_side(alone, keyspaces)
        assert '--without-quorum' in pool.refused('snapshot', 'save', '--all', folder + '/unconfirmed')
        pool.refused('snapshot', 'save', '--all', folder + '/behind', '--without-quorum')  # for the shards and the ledgers
        assert status_of(Path(folder, 'behind/cache-copy.db'))['may_be_behind']


def one_login_saves_a_pool_which_grows_back_from_one_node() -> None:
    with tempfile.TemporaryDirectory() as folder:
        with Pool(folder + '/old') as old:
            keyspaces = one_of_each(old)
            far = old.create('far', '--replicas', '1', '--set', 'quota=30MiB')
            [holder] = old.places()['far']
            large = {f'k{i}': str(i) * 300_000 for i in range(8)}  # many pieces, on the links and in the upload
            for key, value in large.items():
                wait_for('a write', lambda key=key, value=value: old[holder].at(far).put(key, value))  # type: ignore[misc]
            asked = next(f'{node.host}:{old.port}' for node in old.running() if node.name != holder)

            failure = old.refused('snapshot', 'save', '--all', folder + '/part', endpoints=asked)
            assert '--login ledger=' in failure and '8 of 9 keyspaces' in failure, failure
            restore = ('snapshot', 'restore', folder + '/part', '--into-pool', '--keyspace', 'far', '--as', 'near', '--port', str(near := free_port()))
            old.do(*restore, '--bump-revision', '1000', '--mark-compacted')
            assert '30MiB' in old.do('keyspace', 'show', 'near')
            [only] = old.places()['near']
            old[only].kill()
            old[only].start()
            assert wait_for('the data after a crash', lambda: old[only].at(near).get('k7'), LONG) == large['k7']
            assert int(old[only].at(near).put('k', 'v')['header']['revision']) > 1000

            old.do('user', 'add', 'root:pw')
            old.do('auth', 'enable')
            old.refused('snapshot', 'save', '--all', folder + '/none', endpoints=asked)
            assert not any(Path(folder, 'none').iterdir())
            def saves() -> bool:
                shutil.rmtree(folder + '/all', ignore_errors=True)
                return '10 keyspaces saved' in old.verb('snapshot', 'save', '--all', folder + '/all', '--user', 'root:pw', endpoints=asked).stdout
            wait_for('a backup of all keyspaces', saves, LONG)

        new = Pool(folder + '/new', founders=1, client=('--user', 'root:pw'))
        config = new['n1'].data + '.toml'
        assert '--incomplete' in quorate('snapshot', 'restore', folder + '/part', '--config', config).stderr
        assert 'Restored 8 keyspaces' in quorate('snapshot', 'restore', folder + '/part', '--config', config, '--incomplete').stdout
        shutil.rmtree(new['n1'].data)
        assert 'Restored 10 keyspaces' in quorate('snapshot', 'restore', folder + '/all', '--config', config).stdout
        with new:
            side_by_side(lambda each: each.expect('127.0.0.1', 1), keyspaces)
            assert {key: wait_for(key, lambda key=key: new['n1'].at(far).get(key)) for key in large} == large  # type: ignore[misc]
            last = [new.join(name) for name in ('a', 'b')][-1]
            wanted = ['default', *(each.name for each in keyspaces)]
            wait_for('three replicas of each', lambda: all(new.places()[name] == ['a', 'b', 'n1'] for name in wanted), LONG)
            side_by_side(lambda each: (each.write(last.host, 2), each.expect('127.0.0.1', 2)), keyspaces)


def a_ledger_is_restored(protocol: str) -> None:
    def balance(node: Rpc) -> int:
        return int(wait_for('a balance', lambda: node.call('eth_getBalance', BOB.address, 'latest'), LONG), 16)

    settings = 'admin_token = "secret"'
    with Network(GENESIS, 4, protocol, settings) if protocol == 'pbft' else Chain(GENESIS, 4, protocol, settings) as network:
        first, *others = network.start()
        file = network.folder / 'backup'
        save = ('snapshot', 'save', file, '--token', 'secret', '--endpoints', first.url, '--command-timeout', '60s')
        assert first.process is not None
        first.process.send_signal(signal.SIGSTOP)
        try:
            others[0].send(ALICE.sign(0, BOB.address, value=5))
        finally:
            first.process.send_signal(signal.SIGCONT)
        wait_for('a backup from the node that lags', lambda: quorate(*save).returncode == 0, LONG)
        status = status_of(file)
        assert (status['protocol'], status['totalKey'], status['may_be_behind']) == (protocol, 1, False), status
        assert first.http('GET', '/v1/snapshot')[0] == 403

        stop(*(node.process for node in others))
        assert '--without-quorum' in quorate(*save).stderr and status_of(file) == status
        assert 'may be behind' in quorate(*save[:2], network.folder / 'late', *save[3:], '--without-quorum').stderr
        stop(first.process)
        for node in network.nodes:
            shutil.rmtree(network.folder / node.name)
            done = quorate('snapshot', 'restore', file, '--config', node.config)
            assert done.returncode == 0, done.stderr
        network.start()
        assert balance(others[2]) == 5
        others[2].send(ALICE.sign(1, BOB.address, value=2))
        wait_for('the new transfer', lambda: balance(first) == 7, LONG)


def ledgers_on_chains_and_under_a_byzantine_protocol_are_restored() -> None:
    side_by_side(a_ledger_is_restored, ('pbft', 'pow', 'pos', 'dpos'))


def a_file_that_is_damaged_or_does_not_fit_is_refused() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, founders=1, keyspace=PATIENT) as pool:
        cache = Keyspace('cache', 'redis')
        cache.create(pool)
        cache.write('127.0.0.1', 1)
        file, damaged = Path(folder, 'cache.db'), Path(folder, 'damaged.db')
        assert 'serves the model redis' in cache.save(pool, '127.0.0.1', file, '--model', 'consul').stderr
        assert cache.save(pool, '127.0.0.1', file).returncode == 0
        into_pool = ('--into-pool', '--as', 'copy', '--port', str(free_port()))
        for old, new in ((b'model=redis', b'model=other'), (b'position=', b'position=x'), (b'keyspace=cache', b'keyspace=other')):
            damaged.write_bytes(file.read_bytes().replace(old, new))
            assert 'damaged' in pool.refused('snapshot', 'status', str(damaged))
            assert 'damaged' in pool.refused('snapshot', 'restore', str(damaged), *into_pool)
        assert 'fits the protocol gossip' in pool.refused('snapshot', 'restore', str(file), *into_pool, '--protocol', 'gossip')
        assert 'replicas need' in pool.refused('snapshot', 'restore', str(file), *into_pool, '--replicas', '2')
        assert 'has the model redis' in subprocess.run([QUORATE, 'snapshot', 'restore', file, '--data-dir', folder + '/etcd'],
                                                       capture_output=True, text=True, check=False).stderr
        assert 'copy' not in pool.places()


if __name__ == '__main__':
    tests = [a_node_that_lags_gives_every_write_and_one_that_is_alone_gives_none, one_login_saves_a_pool_which_grows_back_from_one_node,
             ledgers_on_chains_and_under_a_byzantine_protocol_are_restored, a_file_that_is_damaged_or_does_not_fit_is_refused]
    sys.exit(run([test for test in tests if len(sys.argv) < 2 or sys.argv[1] in test.__name__]))
