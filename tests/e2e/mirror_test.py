#!/usr/bin/env python3
"""`quorate mirror etcd` against a real etcd: mirror_test.py [ETCD]"""
import json
import signal
import subprocess
import sys

from cluster import QUORATE, b64, run, wait_for
from members import DEBIAN_ETCD, Member, Site, Writer, endpoints_of, execute, leader_of, started

ETCD = sys.argv[1] if len(sys.argv) > 1 else DEBIAN_ETCD


def start_etcd(site: Site, count: int = 1) -> list[Member]:
    return started(site.members('etcd', count, ETCD, ['--heartbeat-interval=50', '--election-timeout=500']))


class Mirror:
    def __init__(self, site: Site, etcd: list[Member], ours: list[Member], *flags: str) -> None:
        self.process = site.spawn(QUORATE, 'mirror', 'etcd', endpoints_of(etcd), '--endpoints', endpoints_of(ours),
                                  '--json', '--command-timeout=20s', *flags, stdout=subprocess.PIPE,
                                  stderr=subprocess.PIPE)
        assert self.process.stdout
        assert any(json.loads(line)['event'] == 'following' for line in self.process.stdout), self.end(0)

    def end(self, status: int) -> str:
        text = ''.join(self.process.communicate(timeout=120))
        assert self.process.returncode == status, text
        return text

    def cut_over(self) -> None:
        self.process.send_signal(signal.SIGUSR1)
        assert '"done"' in self.end(0)


def leader_first(members: list[Member]) -> list[Member]:
    leader = leader_of(members)
    return sorted(members, key=lambda member: member is not leader)


def no_write_is_lost_though_leaders_and_the_mirror_are_killed() -> None:
    with Site() as site:
        etcd, ours = leader_first(start_etcd(site, 3)), leader_first(started(site.members('ours', 3)))
        with Writer(etcd, 'a') as first, Writer(etcd, 'b') as second:
            mirror = Mirror(site, etcd, ours)
            for leader in (ours[0], etcd[0]):
                first.await_more()
                leader.kill()
            first.await_more()
            goal = wait_for('a revision', etcd[1].revision)
            wait_for('the mirror', lambda: mirror.end(0) if mirror.process.poll() else ours[1].revision() >= goal, 90)
            mirror.process.kill()
            first.await_more()
            Mirror(site, etcd, ours).cut_over()
        assert not first.missing_at(ours[1]) and not second.missing_at(ours[1])
        assert ours[1].records() == etcd[1].records()
        assert 'corrupt' in etcd[1].post('kv/deleterange', {'key': b64('a1')})['message']


def write_large_revisions(member: Member) -> None:
    """A lease with scattered keys ends, and a range is deleted. Each is more than one flat transaction holds."""
    member.call('lease/grant', ID=9, TTL=600)
    for part in range(6):
        member.call('kv/txn', success=[{'request_put': {'key': b64(f'many/{part}/{n:02}'), 'lease': 9 * (n % 2)}}
                                       for n in range(100)])
    member.call('lease/revoke', ID=9)
    member.call('kv/deleterange', key=b64('many/1'), range_end=b64('many0'))


def from_a_snapshot_with_users_and_leases_and_back() -> None:
    users = ('--user=root:secret', '--etcd-user=root:secret')
    with Site() as site:
        [etcd], [ours] = start_etcd(site), site.members('ours')
        etcd.enable_users()
        etcd.call('lease/grant', ID=7, TTL=600)
        etcd.put('leased', lease=7)
        etcd.call('kv/compaction', revision=2, physical=True)
        etcd.verb('snapshot', 'save', site.folder / 'seed.db')
        execute(QUORATE, 'snapshot', 'restore', site.folder / 'seed.db', *ours.identity())
        started([ours])[0].log_in()
        for source, target, flags in ((etcd, ours, users), (ours, etcd, (*users, '--back'))):
            mirror = Mirror(site, [etcd], [ours], *flags)
            first = source.revision()
            write_large_revisions(source)
            source.call('lease/grant', TTL=600)
            with Writer([source], source.data.name) as writer:
                writer.await_more()
                mirror.cut_over()
            assert not writer.missing_at(target)
            for revision in (0, *range(first, first + 12)):
                assert source.records(revision) == target.records(revision)
            assert sorted(source.verb('lease', 'list').split()) == sorted(target.verb('lease', 'list').split())
        assert 'revisions included' in ours.verb('mirror', 'etcd', etcd.client, '--check', *users)
        etcd.put('served again')


def a_lease_ends_at_the_target_only_with_the_source() -> None:
    with Site() as site:
        [etcd], [ours] = start_etcd(site), started(site.members('ours'))
        mirror = Mirror(site, [etcd], [ours])
        etcd.call('lease/grant', ID=1, TTL=6)
        etcd.put('held', lease=1)
        etcd.call('lease/grant', ID=2, TTL=8)
        etcd.put('dropped', lease=2)
        wait_for('an expiry', lambda: etcd.call('lease/keepalive', ID=1) and ours.revision() > 3, every=0.2)
        assert [record['key'] for record in ours.records()] == [b64('held')]
        mirror.cut_over()


def differences_are_told_and_stop_the_cut_over() -> None:
    with Site() as site:
        [etcd], [ours] = start_etcd(site), started(site.members('ours'))
        for key in 'cbac':
            etcd.put(key)
        etcd.call('kv/compaction', revision=5)
        etcd.call('auth/role/add', name='readers')
        ours.put('a', 'other')
        ours.put('z')
        command = ('mirror', 'etcd', etcd.client)
        told = ours.verb(*command, '--check', fails=True)
        for line in ('"a": the values differ', '"b": only in etcd', '"z": only in Quorate', '"readers": only in etcd'):
            assert line in told, told
        assert '--overwrite' in ours.verb(*command, fails=True)
        assert 'the same cluster' in ours.verb('mirror', 'etcd', ours.client, '--cut-over', fails=True)
        assert 'no cut-over' in ours.verb(*command, '--overwrite', '--cut-over', fails=True)
        mirror = Mirror(site, [etcd], [ours], '--overwrite')
        ours.put('stray')
        etcd.put('d')
        assert 'Another client wrote' in mirror.end(1)
        assert 'new numbers' in ours.verb(*command, '--overwrite', '--ignore-users', '--cut-over')
        by_age = sorted(ours.records(), key=lambda record: int(record['create_revision']))
        assert [record['key'] for record in by_age] == [b64(key) for key in 'cbad']


if __name__ == '__main__':
    sys.exit(run([no_write_is_lost_though_leaders_and_the_mirror_are_killed,
                  from_a_snapshot_with_users_and_leases_and_back, a_lease_ends_at_the_target_only_with_the_source,
                  differences_are_told_and_stop_the_cut_over]))
