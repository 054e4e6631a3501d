#!/usr/bin/env python3
"""No field of a request is dropped: request_fields_test.py [ETCD]

Each case must pass as it is. Then it runs again without one of its fields. A field counts as honoured if that makes
a case fail. Every request field in src/host/proto must be honoured, or be named in the tables below.
With ETCD, a program of release 3.5 or later, the same cases run against it."""
import contextlib
import itertools
import re
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cluster import QUORATE, ROOT, b64, free_port, run
from members import Json, Member, Site, started

PROGRAM = sys.argv[1] if len(sys.argv) > 1 else QUORATE
HASH = b64('$2a$04$abcdefghijklmnopqrstuusf96eeUQLgQWR72RBesvIE8CjOJNM9O')  # of "new"

WITHOUT_EFFECT = {
    'LeaderKey.name': 'the key says it all, in etcd too',
}
TESTED_ELSEWHERE = {
    'RangeRequest.serializable': 'src/products/etcd/api/requests_test.cc OnlyLinearizableReadsNeedOtherMembers',
    'MemberListRequest.linearizable': 'src/products/etcd/api/requests_test.cc OnlyLinearizableReadsNeedOtherMembers',
    'CompactionRequest.physical': 'src/products/etcd/api/requests_test.cc APhysicalCompactionHasRemovedTheRows',
    'WatchCreateRequest.progress_notify': 'src/products/etcd/api/watch_test.cc IdleWatchersThatAskAreToldOfProgress',
    'WatchCreateRequest.fragment': 'src/products/etcd/api/watch_test.cc FragmentsSplitBetweenEvents',
    'WatchRequest.progress_request': 'src/products/etcd/api/watch_test.cc ProgressByHandSpeaksForAllWatchers',
    'MemberAddRequest.isLearner': 'tests/e2e/learner_test.py a_learner_serves',
    'HealthCheckRequest.service': 'src/products/etcd/api/services_test.cc CheckTellsWhetherThereIsALeader',
    'SetProtocolRequest.keyspace': 'tests/e2e/change_protocol_test.py changes_under_load',
    'SetProtocolRequest.protocol': 'tests/e2e/change_protocol_test.py changes_under_load',
    'SubmitRequest.batch': 'tests/e2e/proxy_test.py lies_are_outvoted',
    'SubmitRequest.name': 'tests/e2e/proxy_test.py lies_are_outvoted',
    'SnapshotPartRequest.name': 'tests/e2e/proxy_test.py a_snapshot_is_agreed_under_load',
    'SnapshotPartRequest.part': 'tests/e2e/proxy_test.py a_snapshot_is_agreed_under_load',
    **dict.fromkeys(('PoolChangeRequest.create', 'PoolChangeRequest.amend', 'PoolChangeRequest.drop', 'PoolCreate.name',
                     'PoolCreate.model', 'PoolCreate.port', 'PoolCreate.protocol', 'PoolCreate.replicas', 'PoolCreate.settings',
                     'PoolAmend.name', 'PoolAmend.protocol'), 'tests/e2e/pool_test.py keyspaces_are_created_changed_and_dropped'),
    **dict.fromkeys(('PoolChangeRequest.drain', 'PoolChangeRequest.resume', 'PoolChangeRequest.remove'),
                    'tests/e2e/pool_test.py keyspaces_move_away_and_back'),
    **dict.fromkeys(('PoolAmend.pin', 'PoolAmend.replicas'), 'tests/e2e/pool_access_test.py etcds_flags_keep_their_members'),
    'PoolChangeRequest.token': 'tests/e2e/pool_access_test.py only_the_token_lets_a_node_in',
    'PoolSurveyRequest.keyspace': 'tests/e2e/pool_test.py a_dev_cluster_serves_a_new_keyspace',
    **dict.fromkeys(('BackupSaveRequest.without_quorum', 'BackupListRequest.without_quorum'),
                    'tests/e2e/backup_models_test.py a_node_that_lags_gives_every_write_and_one_that_is_alone_gives_none'),
    **dict.fromkeys(('BackupSaveRequest.keyspace', 'BackupRestoreRequest.keyspace', 'BackupRestoreRequest.size',
                     'BackupRestoreRequest.bump_revision', 'BackupUpload.id', 'BackupUpload.offset', 'BackupUpload.data'),
                    'tests/e2e/backup_models_test.py one_login_saves_a_pool_which_grows_back_from_one_node'),
    **dict.fromkeys(('PoolAmend.settings', 'PoolAmend.unset'),
                    'tests/e2e/settings_test.py a_password_and_tls_change_at_every_node_and_outlast_a_restart'),
    **dict.fromkeys(('PoolChangeRequest.policy', 'PoolSurveyRequest.with_policy', 'PoolPolicyChange.admits', 'PoolPolicyChange.allow',
                     'PoolPolicyChange.disallow', 'PoolPolicyChange.revoke', 'PoolPolicyChange.unrevoke'),
                    'tests/e2e/node_policy_test.py test_a_node_that_joined_enforces_the_policy_and_the_first_members_file'),
    'PoolCreate.open': 'tests/e2e/new_keyspace_login_test.py test_etcd_has_the_pools_root_and_logs_no_refused_write',
    'PoolSurveyRequest.for_backup': 'tests/e2e/pool_access_test.py a_whole_cluster_is_saved_and_restored',
    **dict.fromkeys(('ShardChangeRequest.split', 'ShardChangeRequest.merge', 'ShardSplit.keys'),
                    'tests/e2e/shards_test.py test_a_keyspace_is_sharded_in_place_under_its_clients'),
    **dict.fromkeys(('ShardChangeRequest.move', 'ShardMove.shard', 'ShardMove.from', 'ShardMove.to'),
                    'tests/e2e/shards_test.py test_a_bank_keeps_its_money_while_shards_split_and_nodes_are_killed'),
    **dict.fromkeys(('ShardHoldRequest.secret', 'ShardHoldRequest.txn', 'ShardHoldRequest.first', 'ShardHeld.keyspace',
                     'ShardHeld.revision', 'ShardConcludeRequest.secret', 'ShardConcludeRequest.commit',
                     'ShardConcludeRequest.succeeded', 'ShardConcludeRequest.others'),
                    'tests/e2e/shards_test.py test_a_transaction_across_keyspaces_under_the_permissions_of_each'),
}
NOT_AT_ETCD = {
    'AuthUserAddRequest.hashedPassword': 'etcd drops it, and the user gets the empty password',
    'MemberUpdateRequest.peerURLs': 'etcd panics without it',
}
SKIPPED = set(NOT_AT_ETCD if PROGRAM != QUORATE else ())

PROTOS = re.sub(r'//.*', '', ''.join(file.read_text() for file in Path(ROOT, 'src/host/proto').glob('*.proto')))
TYPES = {name: {field: kind.split('.')[-1] for kind, field in re.findall(r'([\w.>]+)[ \t]+(\w+)\s*=\s*\d+\s*[;[]', body)}
         for name, body in re.findall(r'^message (\w+) \{(\}|.*?^\})', PROTOS, re.MULTILINE | re.DOTALL)}
METHODS = re.findall(r'rpc (\w+)\((?:stream )?(\w+)\)', PROTOS)  # two services may share a name
REQUEST_OF = dict(METHODS)
REQUEST_AT = {path: REQUEST_OF[method] for path, method in re.findall(
    r'\{"/v3/([^"]+)", "/[\w.]+/(\w+)"\}', Path(ROOT, 'src/products/etcd/api/gateway.cc').read_text())}


def request_fields() -> set[str]:
    seen, waiting = set(), {request for _, request in METHODS}
    while waiting:
        seen.add(message := waiting.pop())
        waiting |= (set(TYPES[message].values()) & TYPES.keys()) - seen
    return {f'{message}.{field}' for message in seen for field in TYPES[message]}


class Trial:
    """One run of a case. Its requests lose the field `without`."""
    numbers = itertools.count(1000)

    def __init__(self, node: Member, without: str = '') -> None:
        self.node, self.without, self.number = node, without, next(self.numbers)
        self.sent: set[str] = set()
        self.name = f'n{self.number}'
        self.a, self.b, self.c, self.end = (b64(f'{self.name}/{last}') for last in 'abcz')

    def thinned(self, message: str, value: Any) -> Any:
        if isinstance(value, list):
            return [self.thinned(message, each) for each in value]
        if not isinstance(value, dict):
            return value
        self.sent |= {f'{message}.{field}' for field in value}
        return {field: self.thinned(TYPES[message][field], inner) for field, inner in value.items()
                if f'{message}.{field}' != self.without}

    def ask(self, path: str, **request: Any) -> Json:
        return self.node.post(path, self.thinned(REQUEST_AT[path], request))

    def __call__(self, path: str, **request: Any) -> Json:
        answer = self.ask(path, **request)
        assert 'code' not in answer and 'error' not in answer, (path, answer)
        return dict(answer.get('result', answer))

    def fill(self) -> list[int]:
        """Creates b, c and a, then changes b. Returns the four revisions."""
        return [int(self.node.call('kv/put', key=key, value=b64(value))['header']['revision'])
                for key, value in ((self.b, '0'), (self.c, '1'), (self.a, '3'), (self.b, '2'))]

    def record(self, key: str) -> Json:
        return dict(self.node.call('kv/range', key=key).get('kvs', [{}])[0])

    def lease(self) -> str:
        return str(self.node.call('lease/grant', TTL=600)['ID'])


def ranges(t: Trial) -> None:
    first, second, third, _ = t.fill()

    def read(**more: Any) -> list[Json]:
        return list(t('kv/range', key=t.a, range_end=t.end, **more).get('kvs', []))

    for more, keys in (({}, [t.a, t.b, t.c]), ({'limit': 1}, [t.a]), ({'revision': first}, [t.b]),
                       ({'sort_order': 'DESCEND', 'sort_target': 'VALUE'}, [t.a, t.b, t.c]),
                       ({'count_only': True}, []), ({'min_mod_revision': third}, [t.a, t.b]),
                       ({'max_mod_revision': second}, [t.c]), ({'min_create_revision': third}, [t.a]),
                       ({'max_create_revision': first}, [t.b])):
        assert [kv['key'] for kv in read(**more)] == keys, more
    assert 'value' not in read(keys_only=True)[0]


def writes(t: Trial) -> None:
    t.fill()
    lease = t.lease()
    assert t('kv/put', key=t.a, value=b64('x'), lease=lease, prev_kv=True)['prev_kv']['value'] == b64('3')
    t('kv/put', key=t.a, ignore_value=True, ignore_lease=True)
    assert (t.record(t.a)['value'], t.record(t.a)['lease']) == (b64('x'), lease)
    assert len(t('kv/deleterange', key=t.b, range_end=t.end, prev_kv=True)['prev_kvs']) == 2


def transactions(t: Trial) -> None:
    created, _, _, changed = t.fill()
    lease = t.lease()
    t.node.call('kv/put', key=t.c, lease=lease)
    for compare in ({'key': t.b, 'version': 2}, {'key': t.b, 'target': 'CREATE', 'create_revision': created},
                    {'key': t.b, 'target': 'MOD', 'mod_revision': changed}, {'key': t.b, 'result': 'GREATER'},
                    {'key': t.b, 'target': 'VALUE', 'value': b64('2')}, {'key': t.c, 'target': 'LEASE', 'lease': lease}):
        assert t('kv/txn', compare=[compare]).get('succeeded'), compare
    nested = {'success': [{'request_put': {'key': t.end}}, {'request_delete_range': {'key': t.c}}]}
    answer = t('kv/txn', compare=[{'key': t.a, 'range_end': t.end, 'version': 1}],
               failure=[{'request_range': {'key': t.a}}, {'request_txn': nested}])
    assert answer['responses'][0]['response_range']['count'] == '1'
    assert t.record(t.end) and not t.record(t.c)


def history(t: Trial) -> None:
    first, second, _, last = t.fill()
    t('kv/compaction', revision=second)
    assert 'compacted' in t.node.post('kv/range', {'key': t.a, 'revision': first})['message']
    assert 'future' in t.ask('maintenance/hashkv', revision=last + 1000)['message']


def watches(t: Trial) -> None:
    """No run waits for what a missing field withholds: a later change, or a refused watch, comes instead."""
    first, _, third, _ = t.fill()
    refused = {'create_request': {'key': t.b, 'range_end': t.a}}

    @contextlib.contextmanager
    def watching(*requests: Json) -> Iterator[Iterator[Json]]:
        told = t.node.stream('watch', [*t.thinned('WatchRequest', list(requests)), refused])
        with contextlib.closing(told):
            yield (each['result'] for each in told)

    with watching({'create_request': {'key': t.a, 'watch_id': 7}}, {'cancel_request': {'watch_id': 7}}) as told:
        assert all(next(told).get('watch_id') == '7' for _ in range(2))
    create = {'key': b64(f'{t.name}/aa'), 'range_end': t.end, 'start_revision': third, 'prev_kv': True}
    with watching({'create_request': create}) as told:
        assert 'canceled' not in next(told)
        t.node.call('kv/put', key=create['key'])
        event = next(each for each in told if 'events' in each)['events'][0]
        assert (event['kv']['key'], event['prev_kv']['value']) == (t.b, b64('0'))
    t.node.call('kv/deleterange', key=t.a)
    with watching({'create_request': {'key': t.a, 'start_revision': first, 'filters': ['NOPUT']}}) as told:
        assert next(each for each in told if 'events' in each)['events'][0].get('type') == 'DELETE'


def leases(t: Trial) -> None:
    granted = t('lease/grant', ID=t.number, TTL=500)
    assert (granted['ID'], granted['TTL']) == (str(t.number), '500')
    t.node.call('kv/put', key=t.a, lease=t.number)
    assert t('lease/keepalive', ID=t.number)['TTL'] == '500'
    assert t('lease/timetolive', ID=t.number, keys=True)['keys'] == [t.a]
    t('lease/revoke', ID=t.number)
    assert not t.record(t.a)


def locks_and_elections(t: Trial) -> None:
    t.node.call('kv/deleterange', key=b64('/'), range_end=b64('0'))  # the queue of earlier runs without a name
    lease, other = t.lease(), t.lease()
    held = t('lock/lock', name=t.a, lease=lease)['key']
    assert held == b64(f'{t.name}/a/{int(lease):x}')
    t('lock/unlock', key=held)
    assert not t.record(held)
    leader = t('election/campaign', name=t.b, lease=lease, value=b64('me'))['leader']
    assert leader['key'] == b64(f'{t.name}/b/{int(lease):x}')
    assert t('election/leader', name=t.b)['kv']['value'] == b64('me')
    t('election/proclaim', leader={**leader, 'lease': other}, value=b64('news'))
    assert (t.record(leader['key'])['value'], t.record(leader['key'])['lease']) == (b64('news'), other)
    t('election/proclaim', leader={'key': leader['key'], 'rev': leader['rev']})
    assert 'lease' in t.record(leader['key']), 'a leader must not lose its lease'
    t('election/resign', leader=leader)
    assert not t.record(leader['key'])


def members(t: Trial) -> None:
    def listed() -> list[Json]:
        return [each for each in t.node.call('cluster/member/list')['members'] if 'name' not in each]

    urls, others = ([f'http://127.0.0.1:{free_port()}'] for _ in range(2))
    assert 'invalid' in t.node.post('cluster/member/add', {'peerURLs': [urls[0] + '/a:1'], 'isLearner': True})['message']
    try:
        # A voter that never starts would stop the node. tests/e2e/learner_test.py has isLearner.
        added = t.node.call('cluster/member/add', isLearner=True, **t.thinned('MemberAddRequest', {'peerURLs': urls}))['member']
        assert added['isLearner'] and added['peerURLs'] == urls
        assert 'in sync' in t.ask('cluster/member/promote', ID=added['ID'])['message']
        t('cluster/member/update', ID=added['ID'], peerURLs=others)
        assert listed()[0]['peerURLs'] == others
        t('cluster/member/remove', ID=added['ID'])
        assert not listed()
    finally:
        for each in listed():
            t.node.call('cluster/member/remove', ID=each['ID'])


def maintenance(t: Trial) -> None:
    t('maintenance/transfer-leadership', targetID=t.node.call('maintenance/status')['leader'])
    assert 'format' not in t.ask('maintenance/downgrade', action='CANCEL').get('message', '')  # it needs no version
    assert 'invalid downgrade target' in t.ask('maintenance/downgrade', version='1.0.0')['message']
    try:
        t('maintenance/alarm', action='ACTIVATE', memberID=7, alarm='NOSPACE')
        assert t.node.call('maintenance/alarm')['alarms'] == [{'memberID': '7', 'alarm': 'NOSPACE'}]
    finally:
        for alarm in t.node.call('maintenance/alarm').get('alarms', []):
            t.node.call('maintenance/alarm', action='DEACTIVATE', **alarm)


def roles(t: Trial) -> None:
    t.node.call('auth/user/add', name=t.name, password='p')
    t('auth/role/add', name=t.name)
    permission = {'permType': 'WRITE', 'key': t.a, 'range_end': t.b}
    t('auth/role/grant', name=t.name, perm=permission)
    assert t('auth/role/get', role=t.name)['perm'] == [permission]
    t('auth/role/revoke', role=t.name, key=t.a, range_end=t.b)
    t('auth/user/grant', user=t.name, role=t.name)
    assert t('auth/user/get', name=t.name)['roles'] == [t.name]
    t('auth/user/revoke', name=t.name, role=t.name)
    t('auth/role/delete', role=t.name)
    t('auth/user/delete', name=t.name)


def passwords(t: Trial) -> None:
    def fitting(name: str) -> list[str]:
        return [each for each in ('', 'old', 'new') if 'token' in t.ask('auth/authenticate', name=name, password=each)]

    t('auth/user/add', name=t.name, password='old')
    assert fitting(t.name) == ['old']
    for change, fit in (({'password': 'new'}, ['new']), ({}, []), ({'hashedPassword': HASH}, ['new']),
                        ({'password': 'old', 'hashedPassword': HASH}, ['old'])):
        t('auth/user/changepw', name=t.name, **change)
        assert fitting(t.name) == fit, change
    t('auth/user/add', name=t.name + 'n', options={'no_password': True})
    assert fitting(t.name + 'n') == []
    if PROGRAM == QUORATE:
        t('auth/user/add', name=t.name + 'h', hashedPassword=HASH)
        assert fitting(t.name + 'h') == ['new']


def honoured_in(case: Callable[[Trial], None], node: Member, known: set[str]) -> set[str]:
    case(whole := Trial(node))
    honoured = set()
    for field in sorted(whole.sent - known - SKIPPED):
        try:
            case(Trial(node, field))
        except (AssertionError, LookupError, ValueError):
            honoured.add(field)
    case(Trial(node))  # those runs failed for the field, not for what an earlier run left behind
    return honoured


def every_field_is_accounted_for() -> None:
    for field, place in TESTED_ELSEWHERE.items():
        file, test = place.split()
        assert test in Path(ROOT, file).read_text(), f'{field}: {place} is gone'
    honoured: set[str] = set()
    with Site() as site:
        [node] = started(site.members('node', program=PROGRAM))
        for case in (ranges, writes, transactions, history, watches, leases, locks_and_elections, members, maintenance):
            honoured |= honoured_in(case, node, honoured)
        node.enable_users()
        for case in (roles, passwords):
            honoured |= honoured_in(case, node, honoured)
    excused = {*WITHOUT_EFFECT, *TESTED_ELSEWHERE, *SKIPPED}
    assert honoured | excused == request_fields(), sorted((honoured | excused) ^ request_fields())
    assert not honoured & excused, sorted(honoured & excused)
    print(f'{len(honoured)} fields are honoured here, {len(excused)} are named in the tables')


if __name__ == '__main__':
    sys.exit(run([every_field_is_accounted_for]))
