#!/usr/bin/env python3
"""Runs three members of an etcd, kills them, and packs what they leave as a fixture for etcd_files_test.py.

  n1, n2          members that have all acknowledged writes; the store of n2 lacks the last ones
  n3              a deposed leader: its log is the longest, of an older term, and ends in writes that nobody else has
  end.db          a snapshot of n1
  revisions.json  what etcd answered at its end, for each revision
  status.json     its last revision
"""
import argparse
import contextlib
import http.client
import json
import os
import shutil
import sys
import tarfile
from pathlib import Path

from cluster import b64, wait_for
from members import EVERY_KEY, Member, Site, leader_of, started

FLAGS = ['--strict-reconfig-check=false', '--backend-batch-interval=1h']
COMPACTED = 20
LOST_WRITES = 60
RESERVE = 32768


def add_rejected_member(etcd: Member, url: str) -> None:
    assert 'already exists' in etcd.post('cluster/member/add', {'peerURLs': [url]})['message']


def fill(etcd: Member) -> None:
    for number in range(24):
        etcd.put(f'key{number % 5}', f'value{number}')
    etcd.call('kv/deleterange', key=b64('key3'))
    etcd.call('kv/compaction', revision=COMPACTED, physical=True)
    etcd.put('leased', lease=etcd.call('lease/grant', TTL=100_000)['ID'])
    etcd.call('auth/role/add', name='reader')
    etcd.call('auth/role/grant', name='reader', perm={'key': b64('key'), 'range_end': b64('kez')})
    etcd.call('auth/user/add', name='ann', password='pw')
    etcd.call('auth/user/grant', user='ann', role='reader')
    etcd.enable_users()
    add_rejected_member(etcd, etcd.peers[0].peer)


def depose(leader: Member, others: list[Member]) -> None:
    for member in others:
        member.kill()
    with contextlib.ExitStack() as calls:
        for number in range(LOST_WRITES):
            call = calls.enter_context(contextlib.closing(http.client.HTTPConnection(leader.client)))
            request = {'key': b64(f'lost{number}'), 'value': b64('never acknowledged')}
            call.request('POST', '/v3/kv/put', json.dumps(request), {'Authorization': leader.token})
        [wal] = (leader.data / 'member/wal').glob('*.wal')
        wait_for('the lost writes', lambda: wal.read_bytes().count(b'never acknowledged') == LOST_WRITES)
        leader.kill()


def keep_data(member: Member, copy: Path) -> None:
    """Without the zeroes that etcd reserves in its files."""
    shutil.copytree(member.data, copy, ignore=shutil.ignore_patterns('*.tmp'))
    for file in (copy / 'member/snap/db', *copy.glob('member/wal/*.wal')):
        used = len(file.read_bytes().rstrip(b'\0'))
        os.truncate(file, (used // RESERVE + 2) * RESERVE)


def crash(program: str, folder: Path) -> None:
    with Site() as site:
        members = site.members('etcd', 3, program, FLAGS)
        deposed = leader_of(started(members, '--snapshot-count=10', '--election-timeout=3000'))
        first, second = others = [member for member in members if member is not deposed]
        fill(deposed)
        depose(deposed, others)
        started(others)
        second.log_in()
        add_rejected_member(second, members[1].peer)
        second.call('kv/txn', success=[{'request_put': {'key': b64(key)}} for key in ('one', 'two')])
        last = int(second.put('last', 'word')['header']['revision'])
        first.log_in()
        answers = [first.call('kv/range', revision=revision, **EVERY_KEY) for revision in range(COMPACTED, last + 1)]
        first.verb('snapshot', 'save', folder / 'end.db')
        for member in others:
            member.kill()
        for name, member in (('n1', first), ('n2', second), ('n3', deposed)):
            keep_data(member, folder / name)
    (folder / 'revisions.json').write_text(''.join(json.dumps({'kvs': a['kvs'], 'count': a['count']}) + '\n' for a in answers))
    (folder / 'status.json').write_text(json.dumps([{'Status': {'header': {'revision': last}}}]) + '\n')


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('etcd', help='the program')
    parser.add_argument('archive', help='such as tests/fixtures/etcd-3.6.tar.xz')
    given = parser.parse_args()
    with Site() as site:
        crash(given.etcd, site.folder)
        with tarfile.open(given.archive, 'w:xz') as archive:
            for path in sorted(site.folder.iterdir()):
                archive.add(path, path.name)
    return 0


if __name__ == '__main__':
    sys.exit(main())
