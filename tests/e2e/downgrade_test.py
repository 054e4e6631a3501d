#!/usr/bin/env python3
"""`quorate downgrade`. The rolling downgrade needs an earlier release's binary, so tests/upgrade runs it."""
import sys
import tempfile

from cluster import QUORATE, free_port, run, stop, wait_for
from dashboard import alone, verb
from members import Member, Site, Writer, started


def a_downgrade_holds_new_features_back() -> None:
    with Site() as site:
        [member] = started(site.members('n'))
        assert 'no inflight' in member.verb('downgrade', 'cancel', fails=True)
        assert 'version format' in member.verb('downgrade', 'enable', 'old', fails=True)
        assert 'invalid downgrade target' in member.verb('downgrade', 'enable', '3.40', fails=True)
        assert member.verb('downgrade', 'validate', '3.4.0') == 'Downgrade validate success, cluster version 3.5\n'
        assert 'invalid downgrade target' in member.verb('downgrade', 'enable', '0.3', fails=True)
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
        member.verb('role', 'add', 'not-held-back')
        [other] = started(site.members('other'), '--protocol=zab')
        assert 'the protocol zab' in other.verb('downgrade', 'validate', '3.4', fails=True)


def release_0_2_can_not_take_a_keyspace_by_gossip() -> None:
    second = f'[[keyspace]]\nname = "carts"\nmodel = "redis"\nprotocol = "gossip"\nlisten = "127.0.0.1:{free_port()}"\n'
    with tempfile.TemporaryDirectory() as folder, alone(folder, 'etcd', second) as endpoint:
        told = verb(endpoint, 'downgrade', 'validate', '0.2')
        assert told.returncode != 0 and "keyspace 'carts'" in told.stderr, told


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
    sys.exit(run([a_downgrade_holds_new_features_back, release_0_2_can_not_take_a_keyspace_by_gossip]))
