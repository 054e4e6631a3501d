#!/usr/bin/env python3
"""Sends the same random requests to etcd and to Quorate, and compares every answer.

Odd seeds add users and roles. After each sequence the test compares what watchers see. Then it moves the state
through etcd's files: a snapshot each way, and an import of the data directory of the killed etcd.
"""
import argparse
import json
import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from cluster import QUORATE, run
from etcd_differences import avoided, refused_alike
from etcd_requests import ROLES, USERS, Requests
from members import DEBIAN_ETCD, EVERY_KEY, Json, Member, Site, execute, started

QUICK_ELECTION = ['--heartbeat-interval=10', '--election-timeout=100']
UNORDERED = ('keys', 'leases', 'perm')


def comparable(value: Any, name: str = '') -> Any:
    """Leaves out who answered, and when."""
    if isinstance(value, list):
        items = [comparable(each) for each in value]
        return sorted(items, key=lambda each: json.dumps(each, sort_keys=True)) if name in UNORDERED else items
    if not isinstance(value, dict):
        return value
    if 'code' in value:
        return {'code': value['code'], 'message': value['message']}
    left_out = {'cluster_id', 'member_id', 'raft_term'} | ({'TTL'} if 'grantedTTL' in value else set())
    return {field: comparable(each, field) for field, each in value.items() if field not in left_out}


class Sequence:
    def __init__(self, site: Site, program: str, seed: int) -> None:
        self.site, self.requests = site, Requests(seed)
        self.etcd, self.ours = started(site.members('etcd', 1, program, QUICK_ELECTION) + site.members('ours'))
        self.version = self.etcd.call('maintenance/status')['version']
        self.minor = int(self.version.split('.')[1])
        self.tokens: dict[tuple[Member, str], str] = {}
        self.compacted = 1
        self.first_store = site.folder / 'first.db'
        self.etcd.verb('snapshot', 'save', self.first_store)

    def ask(self, member: Member, user: str, path: str, request: Json) -> Json:
        if (member, user) not in self.tokens:
            member.log_in(user)
            self.tokens[member, user] = member.token
        answer: Json = comparable(member.post(path, request, self.tokens[member, user]))
        return answer

    def both(self, user: str, path: str, request: Json) -> None:
        theirs, ours = (self.ask(member, user, path, request) for member in (self.etcd, self.ours))
        if refused_alike(theirs, ours):
            return
        assert theirs == ours, f'{user} {path} {json.dumps(request)}\n  etcd    {theirs}\n  quorate {ours}'
        if 'code' in ours:
            return
        self.requests.revision = int(ours.get('header', {}).get('revision', self.requests.revision))
        if path == 'kv/compaction':
            self.compacted = request['revision']
        if path in ('auth/enable', 'auth/disable', 'auth/user/add', 'auth/user/delete', 'auth/user/changepw'):
            self.tokens.clear()

    def send(self, count: int, with_users: bool) -> None:
        if with_users:
            self.both('root', 'auth/user/add', {'name': 'root', 'password': 'secret'})
            self.both('root', 'auth/user/grant', {'user': 'root', 'role': 'root'})
        choice = self.requests.random
        while count > 0:
            managing = with_users and choice.random() < 0.25
            path, request = self.requests.of_users() if managing else self.requests.of_keys()
            by_root = not with_users or choice.random() < (0.85 if managing else 0.3)
            user = 'root' if by_root else choice.choice([*USERS * 4, 'nobody'])
            if not avoided(self.minor, user, path, request):
                self.both(user, path, request)
                count -= 1
        self.both('root', 'kv/put', {'key': 'eg=='})

    def events(self, member: Member) -> list[Json]:
        events: list[Json] = []
        request = {'create_request': {**EVERY_KEY, 'start_revision': self.compacted + 1, 'prev_kv': True}}
        for answer in member.stream('watch', request):
            events += answer['result'].get('events', [])
            if events and int(events[-1]['kv']['mod_revision']) == self.requests.revision:
                return events
        raise AssertionError('the watch ended early')

    def state(self, member: Member) -> Json:
        member.log_in()
        assert member.revision() == self.requests.revision, f'{member.data.name} is at another revision'
        reads: list[tuple[str, Json]] = [('kv/range', {**EVERY_KEY, 'revision': self.compacted + n}) for n in (-1, 0)]
        reads += [('kv/range', EVERY_KEY), ('lease/leases', {})]
        reads += [('auth/user/get', {'name': name}) for name in USERS]
        reads += [('auth/role/get', {'role': name}) for name in ROLES]
        return {'users in force': bool(member.token), 'events': self.events(member),
                **{str(read): comparable(member.post(*read)) for read in reads}}

    def expect(self, member: Member, state: Json) -> None:
        for name, found in self.state(member).items():
            assert found == state[name], f'{member.data.name}: {name}\n  {state[name]}\n  {found}'

    def move_through_files(self) -> None:
        state = self.state(self.etcd)
        self.expect(self.ours, state)
        theirs, ours = self.site.folder / 'theirs.db', self.site.folder / 'ours.db'
        self.etcd.verb('snapshot', 'save', theirs)
        self.ours.verb('snapshot', 'save', ours)
        self.etcd.kill()
        tool = 'etcdctl' if self.minor < 5 else Path(self.etcd.program).with_name('etcdutl')
        execute(tool, 'snapshot', 'status', ours)
        [back] = self.site.members('back', 1, self.etcd.program, QUICK_ELECTION)
        restored, imported, replayed = (self.site.members(name)[0] for name in ('restored', 'imported', 'replayed'))
        execute(tool, 'snapshot', 'restore', ours, *back.identity())
        execute(QUORATE, 'snapshot', 'restore', theirs, *restored.identity())
        take_over = [QUORATE, 'import', 'etcd', str(self.etcd.data), '--etcd-version', self.version]
        execute(*take_over, *imported.identity())
        shutil.copy(self.first_store, self.etcd.data / 'member/snap/db')  # now everything comes from etcd's log
        execute(*take_over, *replayed.identity())
        for member in started([back, restored, imported, replayed]):
            self.expect(member, state)


def quirks_of_etcds_data_are_imported() -> None:
    """With Debian's etcd, which takes compactions and leases from anybody."""
    with Site() as site:
        [etcd], [ours] = started(site.members('etcd', 1, DEBIAN_ETCD, QUICK_ELECTION)), site.members('ours')
        etcd.enable_users()
        etcd.call('auth/role/add', name='red')
        for end in ('Yg==', 'Yw==', 'Yw=='):
            etcd.call('auth/role/grant', name='red', perm={'key': 'YQ==', 'range_end': end})
        assert len(etcd.call('auth/role/get', role='red')['perm']) == 3
        etcd.verb('snapshot', 'save', site.folder / 'early.db')

        def take_over(*flags: str | Path, fails: bool = False) -> str:
            etcd.kill()
            shutil.copy(site.folder / 'early.db', etcd.data / 'member/snap/db')
            return execute(QUORATE, 'import', 'etcd', etcd.data, *flags, fails=fails)

        etcd.put('leased', lease=etcd.post('lease/grant', {'TTL': 600}, '')['ID'])
        etcd.post('kv/compaction', {'revision': 2}, '')
        take_over(*ours.identity())
        started([ours, etcd])[0].log_in()
        assert len(ours.records()) == 1
        assert 'compacted' in ours.post('kv/range', {**EVERY_KEY, 'revision': 1})['message']
        ours.call('auth/role/revoke', role='red', key='YQ==', range_end='Yw==')
        assert len(ours.call('auth/role/get', role='red')['perm']) == 1
        ours.verb('role', 'grant-permission', 'red', 'read', '', '--prefix')
        assert 'invalid auth' in ours.verb('role', 'grant-permission', 'red', 'read', 'b', 'a', fails=True)
        etcd.log_in()
        etcd.call('kv/txn', success=[{'request_delete_range': EVERY_KEY}, {'request_put': {'key': 'YQ=='}}])
        etcd.put('later')  # a single etcd may answer before it has logged; now the transaction is in the log
        assert 'take a snapshot' in take_over('--to', site.folder / 'refused.db', fails=True)


def case(program: str, seed: int, count: int) -> Callable[[], None]:
    def test() -> None:
        with Site() as site:
            sequence = Sequence(site, program, seed)
            sequence.send(count, with_users=seed % 2 == 1)
            sequence.move_through_files()
    test.__name__ = f'seed_{seed}'
    return test


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--etcd', default=DEBIAN_ETCD, help='the program; from 3.5 on, etcdutl must be beside it')
    parser.add_argument('--seeds', type=int, nargs='+', default=[1, 2])
    parser.add_argument('--requests', type=int, default=800, help='for each seed')
    given = parser.parse_args()
    return int(run([*(case(given.etcd, seed, given.requests) for seed in given.seeds),
                    quirks_of_etcds_data_are_imported]))


if __name__ == '__main__':
    sys.exit(main())
