#!/usr/bin/env python3
"""Transactions across keyspaces on real processes, by the library and by `quorate txn`."""
import subprocess
import sys
import tempfile

from bank import Bank
from cluster import QUORATE, Cluster, b64, run, wait_for
from members import execute
from pool import Pool


def txn(text: str, *flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, 'txn', '--command-timeout=30s', *flags], input=text, capture_output=True, text=True, timeout=150)


def everywhere(pool: Pool, port: int) -> str:
    return ','.join(f'{each.host}:{port}' for each in pool.running())


def test_a_bank_of_keyspaces_with_and_without_shards_outlives_a_node() -> None:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder, Pool(folder) as pool:
        port = pool.create('eu', '--protocol', 'zab', '--set', 'bcrypt_cost=4')
        eu = everywhere(pool, port)
        for words in (('user', 'add', 'root:secret'), ('user', 'grant-role', 'root', 'root'), ('role', 'add', 'teller'),
                      ('role', 'grant-permission', 'teller', 'readwrite', 'bank/', '--prefix'), ('user', 'add', 'ann:secret'),
                      ('user', 'grant-role', 'ann', 'teller'), ('auth', 'enable')):
            pool.do(*words, endpoints=eu)
        with Bank(1, {'default': everywhere(pool, pool.port), 'eu': f'ann:secret@{eu}'}) as bank:
            bank.await_more()
            wait_for('the first shards', lambda: pool.verb('shard', 'split', 'bank/4').returncode == 0, 90)
            bank.await_more()
            pool['n1'].kill()
            bank.await_more()
            assert 'FAILED' not in (said := bank.judge()), said
        assert 'no shards' in pool.do('shard', 'list', '--user=root:secret', endpoints=everywhere(pool, port))


def test_the_bank_finds_a_write_that_is_none_of_its_own() -> None:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder, Pool(folder, founders=1, keyspace='') as pool:
        pool.do('put', 'bank/3', '99999999 5')
        with Bank(1, {'default': everywhere(pool, pool.port)}) as bank:
            assert 'FAILED the bank has 5' in (said := bank.judge()) and 'a value that nobody wrote' in said, said


def test_a_keyspace_without_shards_stays_as_it_is() -> None:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder, Pool(folder, founders=1, keyspace='') as pool:
        ports = {name: pool.create(name) for name in ('eu', 'us')}
        at = {name: everywhere(pool, port) for name, port in ports.items()}
        here = f'--endpoints={everywhere(pool, pool.port)}'
        both = '\n@eu put k v\n@us put k v\n\n\n'
        for flag, why in ((f'--at=eu={at["us"]}', 'keyspace eu: its endpoints are those of keyspace us'),
                          (f'--at=us={at["eu"]}', 'keyspace us: quorate: keyspaces are held in the order')):
            assert why in (done := txn(both, here, flag)).stderr, done
        assert 'keyspace eu: etcdserver: requested lease not found' in txn('\n@eu put k v --lease=7\n@us put k v\n\n\n', here).stderr
        assert (done := txn(both, here)).stdout.split() == ['SUCCESS', 'OK', 'OK'], done
        for port in ports.values():
            [record] = pool['n1'].at(port).call('/v3/kv/range', {'key': b64('k')})['kvs']
            assert (record['mod_revision'], record['version']) == ('2', '1'), 'revisions have no gap'
        assert len(pool['n1'].seats()) == 3, 'the two keyspaces and the directory'


def hold(endpoint: str, first: bytes = b'') -> None:
    """Calls Hold for a put of k, and never Conclude."""
    def field(number: int, value: bytes) -> bytes:
        return bytes([number << 3 | 2, len(value)]) + value
    request = field(1, b's' * 16) + field(2, field(2, field(2, field(1, b'k')))) + (first and field(3, field(1, first) + b'\x10\x01'))
    answer = subprocess.run(['curl', '-s', '--http2-prior-knowledge', '-H', 'content-type: application/grpc', '--data-binary', '@-',
                             f'http://{endpoint}/quoratepb.Shards/Hold'], input=len(request).to_bytes(5, 'big') + request,
                            capture_output=True, check=True).stdout
    assert answer, 'the part is refused'


def test_while_the_first_keyspace_is_away_only_keys_wait() -> None:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder, Pool(folder) as pool:
        pool.create('audit', '--replicas', '1')
        [away] = wait_for('its place', lambda: [name for name in pool.places()['audit'] if name in pool.nodes])
        at = next(f'{each.host}:{pool.port}' for each in pool.running() if each.name != away)
        assert (done := txn('\n@audit put k v\n@default put k v\n\n\n', f'--endpoints={at}')).returncode == 0, done
        pool[away].kill()
        wait_for('a leader', lambda: pool.verb('put', 'k', 'w', endpoints=at).returncode == 0, 60)
        hold(at, first=b'audit')
        assert 'no answer in time' in execute(QUORATE, f'--endpoints={at}', '--command-timeout=1s', 'get', 'k', fails=True)
        assert pool.do('get', 'k', '--consistency=s', endpoints=at).split() == ['k', 'w']
        pool.do('user', 'list', endpoints=at)
        wait_for('the drop', lambda: 'audit' not in pool.places() or pool.verb('keyspace', 'drop', 'audit', '--yes', endpoints=at).returncode == 0, 90)
        wait_for('the abort', lambda: pool.verb('get', 'k', endpoints=at).stdout.split() == ['k', 'w'], 60)


def test_a_keyspace_whose_nodes_may_lie_is_refused() -> None:
    with tempfile.TemporaryDirectory(prefix='quorate-e2e-') as folder:
        cluster = Cluster(folder, '--nodes', '4', '--protocol', 'pbft')
        try:
            done = txn('\n@default put k v\n\n\n', f'--at=default={cluster.endpoints()[0]}')
            assert 'trust their nodes, so their keyspace can not run pbft' in done.stderr, done
        finally:
            cluster.end()


if __name__ == '__main__':
    sys.exit(run([test for name, test in list(globals().items()) if name.startswith('test_') and ''.join(sys.argv[1:2]) in name]))
