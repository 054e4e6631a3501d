#!/usr/bin/env python3
"""`quorate downgrade`. The rolling downgrade needs an earlier release's binary, so tests/upgrade runs it."""
import subprocess
import sys
import tempfile

from cluster import QUORATE, free_port, run, stop, wait_for
from dashboard import alone, verb
from members import Member, Site, Writer, started
from pool import Pool


def a_downgrade_holds_new_features_back() -> None:
    with Site() as site:
        [member] = started(site.members('n'))
        assert 'no inflight' in member.verb('downgrade', 'cancel', fails=True)
        assert 'version format' in member.verb('downgrade', 'enable', 'old', fails=True)
        assert 'invalid downgrade target' in member.verb('downgrade', 'enable', '3.40', fails=True)
        assert member.verb('downgrade', 'validate', '3.4.0') == 'Downgrade validate success, cluster version 3.5\n'
        assert 'invalid downgrade target' in member.verb('downgrade', 'enable', '0.4', fails=True)
        member.verb('downgrade', 'enable', '0.1')
        member.kill()
        started([member])
        assert member.call('maintenance/status')['downgradeInfo'] == {'enabled': True, 'targetVersion': '3.4.0'}
        assert len(member.call('cluster/member/list')['members']) == 1
        assert 'in progress' in member.verb('downgrade', 'enable', '3.4', fails=True)
        assert 'downgrade cancel' in member.verb('role', 'add', 'r', fails=True)
        assert 'downgrade cancel' in member.verb('keyspace', 'set', 'default', '--protocol', 'paxos', fails=True)
        member.verb('downgrade', 'cancel')
        member.verb('keyspace', 'set', 'default', '--protocol', 'paxos')
        assert 'a change of protocol' in member.verb('downgrade', 'enable', '3.4', fails=True)
        member.verb('role', 'add', 'r')
        assert 'release 0.1 can not take' in member.verb('downgrade', 'validate', '0.1', fails=True)
        assert 'users or roles' in member.verb('downgrade', 'validate', '3.4', fails=True)
        member.verb('downgrade', 'validate', '0.2.0')
        member.verb('downgrade', 'enable', '0.2')
        member.verb('downgrade', 'enable', '0.3')
        member.verb('role', 'add', 'not-held-back')
        [other] = started(site.members('other'), '--protocol=zab')
        assert 'the protocol zab' in other.verb('downgrade', 'validate', '3.4', fails=True)


def release_0_2_can_not_take_a_keyspace_by_gossip() -> None:
    carts = f'127.0.0.1:{free_port()}'
    second = f'[[keyspace]]\nname = "carts"\nmodel = "redis"\nprotocol = "gossip"\nlisten = "{carts}"\n'
    with tempfile.TemporaryDirectory() as folder, alone(folder, 'etcd', second) as endpoint:
        told = verb(endpoint, 'downgrade', 'validate', '0.2')
        assert told.returncode != 0 and "keyspace 'carts'" in told.stderr, told
        assert 'the protocol gossip' in verb(carts, 'downgrade', 'validate', '0.2').stderr
        assert verb(carts, 'downgrade', 'validate', '0.3').returncode == 0
        assert 'the target must be' in verb(carts, 'downgrade', 'validate', '0.30').stderr


def every_model_of_every_node_counts() -> None:
    with tempfile.TemporaryDirectory() as folder:
        pool = Pool(folder)
        with open(pool['n3'].data + '.toml', 'a', encoding='utf-8') as file:
            file.write(f'[[keyspace]]\nname = "carts"\nmodel = "redis"\nlisten = "127.0.0.3:{free_port()}"\n')
        with pool:
            for release in ('0.1', '0.2'):
                wait_for('the refusal', lambda: "the model redis in keyspace 'carts'" in
                         pool.verb('downgrade', 'validate', release, endpoints=f'127.0.0.1:{pool.port}').stderr)  # noqa: B023
            port = pool.create('orders', '--protocol', 'zab')
            pool.create('sessions', '--model', 'redis', '--protocol', 'gossip')
            wait_for('a split', lambda: pool.verb('shard', 'split', 'm', endpoints=f'127.0.0.1:{port}').returncode == 0)
            assert all(each in pool.refused('downgrade', 'validate', '0.2') for each in ('a pool', 'shards', 'gossip'))
            pool.do('downgrade', 'validate', '0.3')
            pool.create('locked', '--model', 'redis', '--set', 'redis.password=secret')
            assert "redis.password in keyspace 'locked'" in pool.refused('downgrade', 'validate', '0.3')
            pool.do('keyspace', 'drop', 'locked', '--yes')
            pool.do('downgrade', 'validate', '0.3')
            wait_for('a new setting', lambda: pool.verb('keyspace', 'set', 'orders', '--set', 'bcrypt_cost=5').returncode == 0)
            assert 'release 0.3 can not take' in pool.refused('downgrade', 'validate', '0.3')


def only_root_founds_a_pool_by_a_transaction() -> None:
    port = free_port()
    second = f'bcrypt_cost = 4\n[[keyspace]]\nname = "open"\nlisten = "127.0.0.1:{port}"\n'
    with tempfile.TemporaryDirectory() as folder, Pool(folder, 1, keyspace=second) as pool:
        def transaction(keyspace: str, at: int, *login: str) -> 'subprocess.CompletedProcess[str]':
            return subprocess.run([QUORATE, '--endpoints', f'127.0.0.1:{at}', *login, 'txn', '--at', f'{keyspace}=127.0.0.1:{at}'],
                                  input=f'\n@{keyspace} put k 1\n\n\n', capture_output=True, text=True, timeout=60, check=False)

        for words in ('user add root:pw', 'user grant-role root root', 'role add r', 'role grant-permission r readwrite k',
                      'user add ann:pw', 'user grant-role ann r', 'auth enable'):
            pool.do(*words.split())
        assert 'only root may found' in transaction('default', pool.port, '--user=ann:pw').stderr
        assert 'only root may found' in transaction('open', port).stderr
        pool.do('downgrade', 'validate', '0.2', '--user=root:pw')
        pool.do('node', 'token', '--user=root:pw')
        assert transaction('default', pool.port, '--user=ann:pw').returncode == 0


def replace(member: Member, program: str, writer: Writer) -> None:
    if member is member.peers[0]:
        member.kill()
    stop(member.process)
    member.program = program
    started([member])
    wait_for('a leased key', lambda: member.put('brief', lease=member.call('lease/grant', TTL=1)['ID']))
    writer.await_more()


def members_go_back_and_forth_under_load(old: str, release: str, protocols: list[str]) -> None:
    for protocol in protocols:
        with Site() as site:
            members = started(site.members('n', 3, flags=['--protocol', protocol, '--snapshot-count=100']))
            members[0].verb('downgrade', 'enable', release)
            for turn, program in enumerate((old, QUORATE)):
                for member in members:
                    with Writer(members, f'{turn}/{member.data.name}/') as writer:
                        replace(member, program, writer)
                    assert not writer.missing_at(member)
                    expect_one_state(members)
            if release == '0.1':
                members[0].verb('downgrade', 'cancel')
            members[0].enable_users()


def expect_one_state(members: list[Member]) -> None:
    wait_for('equal digests', lambda: len({each.call('maintenance/hash')['hash'] for each in members}) == 1)
    assert 'alarms' not in members[0].call('maintenance/alarm')


if __name__ == '__main__':
    sys.exit(run([a_downgrade_holds_new_features_back, release_0_2_can_not_take_a_keyspace_by_gossip,
                  every_model_of_every_node_counts, only_root_founds_a_pool_by_a_transaction]))
