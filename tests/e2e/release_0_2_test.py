#!/usr/bin/env python3
"""A data directory that release 0.2 left, with the process killed: users, znodes, generations and the node's key are
taken up whole. A snapshot that it saved is restored.

The node lived twice. In each life it wrote five keys to each etcd keyspace and three sequential znodes. The keyspace
`users` went from Raft to Multi-Paxos in the first life, and to ZAB in the second."""
import contextlib
import json
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

from cluster import QUORATE, ROOT, Gateway, free_port, run, stop, wait_for
from members import Site, execute, started

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
from kazoo.client import KazooClient  # noqa: E402
from kazoo.exceptions import NoAuthError  # noqa: E402

FIXTURES = Path(ROOT, 'tests', 'fixtures')
KEYSPACES = {'users': ('etcd', 'raft'), 'tree': ('zookeeper', 'zab'), 'pbft': ('etcd', 'pbft'),
             'hotstuff': ('etcd', 'hotstuff')}
NODE_KEY = '736987ac5600ff1d0ec5edd46b2bb879063a530e1c0a3f9857e7686743e1787a'


def written(keyspace: str) -> list[str]:
    return [text for life in range(2) for i in range(5) for text in (f'k{life}/{i}', f'{keyspace} {life} {i}')]


@contextlib.contextmanager
def serving(folder: Path) -> Iterator[dict[str, str]]:
    """The address of each keyspace."""
    addresses = {name: f'127.0.0.1:{free_port()}' for name in KEYSPACES}
    config = f'[node]\nid = 1\ndata = "{folder}/n1"\nlog_segment = "1MiB"\n'
    for name, (model, protocol) in KEYSPACES.items():
        config += f'[[keyspace]]\nname = "{name}"\nmodel = "{model}"\nprotocol = "{protocol}"\nlisten = "{addresses[name]}"\n'
    (folder / 'n1.toml').write_text(config, encoding='utf-8')
    with Site() as site:
        node = site.spawn(QUORATE, 'serve', '--config', folder / 'n1.toml', '--log-level=error')
        for name in ('pbft', 'hotstuff'):
            wait_for(f'a put at {name}', lambda name=name: Gateway(addresses[name]).put('more', name))
        wait_for('a leader of users', lambda: Gateway(addresses['users']).status().get('leader'))
        yield addresses
        stop(node)


def expect_users(address: str) -> None:
    def verb(user: str, *words: str, fails: bool = False) -> str:
        return execute(QUORATE, *words, '--endpoints', address, '--user', user, fails=fails)

    assert verb('root:pw', 'get', 'k', '--prefix').splitlines() == written('users')
    assert verb('root:pw', 'get', 'last', '--print-value-only') == 'in the third generation\n'
    assert verb('reader:pw2', 'get', 'k0/', '--prefix').splitlines() == written('users')[:10]
    assert 'permission denied' in verb('reader:pw2', 'get', 'k1/0', fails=True)
    assert 'authentication failed' in verb('root:pw2', 'get', 'k0/0', fails=True)


def expect_tree(address: str) -> None:
    client = KazooClient(address)
    client.start(30)
    try:
        data, stat = client.get('/life0')
        assert (data, stat.czxid, stat.mzxid, stat.version, stat.cversion) == (b'changed', 0x100000002, 0x10000001a, 1, 3)
        for life in range(2):
            assert [client.get(f'/life{life}/n-{i:010}')[0] for i in range(3)] == [b'%d %d' % (life, i) for i in range(3)]
        with contextlib.suppress(NoAuthError):
            raise AssertionError(f'anybody reads {client.get("/closed")}')
        client.add_auth('digest', 'joe:pw')
        assert client.get('/closed')[0] == b'secret'
    finally:
        client.stop()
        client.close()


def its_data_is_taken_up() -> None:
    with TemporaryDirectory() as folder, tarfile.open(FIXTURES / 'release-0.2.tar.xz') as archive:
        archive.extractall(folder)
        for _ in range(2):
            with serving(Path(folder)) as addresses:
                expect_users(addresses['users'])
                expect_tree(addresses['tree'])
                for name in ('pbft', 'hotstuff'):
                    assert execute(QUORATE, 'get', 'k', '--prefix', '--endpoints', addresses[name]).splitlines() == written(name)
                listed = json.loads(execute(QUORATE, 'keyspace', 'list', '--json', '--endpoints', addresses['users'], '--user', 'root:pw'))
                [users] = [each for each in listed['keyspaces'] if each['name'] == 'users']
                assert [past['protocol'] for past in users['past']] + [users['protocol']] == ['raft', 'multi_paxos', 'zab']
        assert execute(QUORATE, 'key', Path(folder, 'n1')).strip() == NODE_KEY


def its_snapshot_is_restored() -> None:
    with Site() as site:
        [member] = site.members('restored')
        execute(QUORATE, 'snapshot', 'restore', FIXTURES / 'release-0.2.snapshot', *member.identity())
        started([member])
        expect_users(member.client)


if __name__ == '__main__':
    sys.exit(run([its_data_is_taken_up, its_snapshot_is_restored]))
