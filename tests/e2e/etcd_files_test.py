#!/usr/bin/env python3
"""etcd's files: snapshots go both ways, and its members' data are taken over, with every revision as it was.

What etcd left is in tests/fixtures/etcd-3.4.tar.xz: the data of three members that were killed, the third one earlier
than the others; a snapshot; and what etcd answered at its end, for each revision. Where etcd itself is installed, it
is asked again about what it gets back.

etcd_crash.py made the fixtures of etcd 3.5.37, 3.6.18 and 3.7.4. For 3.4 it runs in this test."""
import http.client
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from cluster import QUORATE, ROOT, Gateway, b64, free_port, run, stop, wait_for
from etcd_crash import crash
from members import DEBIAN_ETCD, Json, Site, started

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
FIXTURE = os.path.join(TEMPORARY, 'etcd')
ROOT_USER = ['--user', 'root:secret']
PATIENCE = ['--dial-timeout', '60s', '--command-timeout', '60s']


def call(program, *arguments, fails=False):
    """What it prints; with `fails`, what it complains of."""
    done = subprocess.run([program, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=300,
                          env={**os.environ, 'ETCDCTL_API': '3'})
    assert (done.returncode != 0) == fails, f'{program} {arguments}: {done.returncode}\n{done.stdout}{done.stderr}'
    return done.stderr if fails else done.stdout


def quorate(*arguments, fails=False):
    return call(QUORATE, *arguments, fails=fails)


def etcdctl(*arguments, fails=False):
    return call('etcdctl', *arguments, fails=fails)


def fixture(*names):
    return os.path.join(FIXTURE, *names)


def told(name, folder=FIXTURE):
    with open(os.path.join(folder, name), encoding='utf-8') as file:
        return [json.loads(line) for line in file]


def as_gateway(value):
    """As JSON has it where numbers of 64 bits are texts."""
    if isinstance(value, dict):
        return {name: as_gateway(each) for name, each in value.items()}
    if isinstance(value, list):
        return [as_gateway(each) for each in value]
    return str(value) if isinstance(value, int) else value


class Member:
    """A cluster of one, by the flags of etcd, which both servers take: `with Member(...)` begins when it serves."""

    def __init__(self, tag, program=QUORATE):
        self.client, self.peer = f'127.0.0.1:{free_port()}', f'http://127.0.0.1:{free_port()}'
        self.data, self.log, self.program = os.path.join(TEMPORARY, tag), os.path.join(TEMPORARY, tag + '.log'), program
        self.who = ['--name', tag, '--data-dir', self.data, '--initial-cluster', f'{tag}={self.peer}',
                    '--initial-advertise-peer-urls', self.peer]

    def __enter__(self):
        url = f'http://{self.client}'
        listen = ['--listen-client-urls', url, '--advertise-client-urls', url, '--listen-peer-urls', self.peer]
        with open(self.log, 'wb') as log:
            self.process = subprocess.Popen([self.program, *self.who, *([] if '--config' in self.who else listen)],
                                            stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        wait_for('a leader', lambda: int(Gateway(self.client).status().get('leader', 0)))
        return self

    def __exit__(self, *_):
        stop(self.process)

    def ask(self, *arguments, user=ROOT_USER, fails=False):
        return etcdctl('--endpoints', self.client, *PATIENCE, *user, *arguments, fails=fails)

    def post(self, path, request, token=''):
        connection = http.client.HTTPConnection(self.client, timeout=60)
        connection.request('POST', path, json.dumps(request), {'Authorization': token} if token else {})
        return json.loads(connection.getresponse().read())

    def history(self, revisions):
        """What there was at each of them, without who answers."""
        token = self.post('/v3/auth/authenticate', {'name': 'root', 'password': 'secret'})['token']
        answers = [self.post('/v3/kv/range', {'key': 'AA==', 'range_end': 'AA==', 'revision': r}, token)
                   for r in revisions]
        return [{name: value for name, value in answer.items() if name != 'header'} for answer in answers]

    def hash(self):
        return json.loads(self.ask('endpoint', 'hashkv', '-w', 'json'))[0]['HashKV']['hash']


def check(member, folder=FIXTURE):
    """It has what etcd had at its end."""
    revisions = as_gateway(told('revisions.json', folder))
    last = told('status.json', folder)[0][0]['Status']['header']['revision']
    first = last + 1 - len(revisions)
    assert member.history(range(first, last + 1)) == revisions
    assert 'compacted' in member.ask('get', 'a', '--rev', str(first - 1), fails=True)
    assert len(json.loads(member.ask('lease', 'list', '-w', 'json'))['leases']) == 1
    ann = ['--user', 'ann:pw']
    assert member.ask('get', 'key1', '--print-value-only', user=ann) != ''
    assert 'permission denied' in member.ask('get', 'one', user=ann, fails=True)
    assert f'"revision":{last + 1},' in member.ask('put', 'new', 'life', '-w', 'json')


def what_etcd_saved_is_restored():
    ours = json.loads(quorate('snapshot', 'status', fixture('end.db'), '--json'))
    assert {**ours, **json.loads(etcdctl('snapshot', 'status', fixture('end.db'), '-w', 'json'))} == ours
    member = Member('saved')
    quorate('snapshot', 'restore', fixture('end.db'), *member.who)
    with member:
        check(member)


def etcd_takes_what_is_saved_here():
    member = Member('ours')
    quorate('snapshot', 'restore', fixture('end.db'), *member.who)
    back = os.path.join(TEMPORARY, 'back.db')
    with member:
        member.ask('snapshot', 'save', back)
    ours = json.loads(quorate('snapshot', 'status', back, '--json'))
    assert {**ours, **json.loads(etcdctl('snapshot', 'status', back, '-w', 'json'))} == ours
    etcd = Member('etcds', 'etcd')
    etcdctl('snapshot', 'restore', back, *etcd.who)
    again = Member('again')
    quorate('import', 'etcd', etcd.data, *again.who)
    with again:
        check(again)
    if shutil.which('etcd'):
        with etcd:
            assert etcd.hash() == told('hashkv.json')[0][0]['HashKV']['hash']
            check(etcd)


def revisions_may_be_passed():
    member = Member('passed')
    flags = [fixture('end.db'), *member.who, '--bump-revision', '1000000']
    assert '--mark-compacted' in quorate('snapshot', 'restore', *flags, fails=True)
    quorate('snapshot', 'restore', *flags, '--mark-compacted')
    last = told('status.json')[0][0]['Status']['header']['revision']
    with member:
        assert member.ask('get', 'last', '--print-value-only') == 'word\n'
        assert 'compacted' in member.ask('get', 'last', '--rev', str(last), fails=True)
        assert f'"revision":{last + 1000001},' in member.ask('put', 'new', 'life', '-w', 'json')


def a_copy_of_the_store_has_no_checksum():
    store = fixture('n1', 'member', 'snap', 'db')
    quorate('snapshot', 'status', store)
    member = Member('copied')
    assert '--skip-hash-check' in quorate('snapshot', 'restore', store, *member.who, fails=True)
    quorate('snapshot', 'restore', store, *member.who, '--skip-hash-check')


def the_members_data_are_taken_over():
    state = os.path.join(TEMPORARY, 'state.db')
    taken = json.loads(quorate('import', 'etcd', fixture('n3'), fixture('n2'), '--to', state, '--json'))
    assert (taken['members'], taken['found']) == (3, 2) and taken['from'].endswith('n2'), taken
    store = json.loads(quorate('snapshot', 'status', fixture('n2', 'member', 'snap', 'db'), '--json'))
    assert store['revision'] < taken['revision'], 'the log tells more than the store'
    member = Member('taken')
    quorate('snapshot', 'restore', state, *member.who)
    with member:
        check(member)
    assert not os.path.exists(state + '.scratch')


def a_minority_is_told():
    late = subprocess.run([QUORATE, 'import', 'etcd', fixture('n3'), '--to', os.path.join(TEMPORARY, 'late.db'), '--json'],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, timeout=300, check=True)
    assert 'may be missing' in late.stderr, late.stderr
    last = told('status.json')[0][0]['Status']['header']['revision']
    assert json.loads(late.stdout)['revision'] < last
    assert 'the same member' in quorate('import', 'etcd', fixture('n1'), fixture('n1'), '--to', 'x', fails=True)
    assert 'no data directory' in quorate('import', 'etcd', TEMPORARY, '--to', 'x', fails=True)


def commands_told_by(*words: str) -> list[str]:
    """What a server that finds etcd's data says to run."""
    complaint = quorate(*words, fails=True)
    assert 'holds data of etcd' in complaint, complaint
    return re.findall('`(.*?)`', complaint)


def in_shell(command: str, folder: str | Path) -> None:
    subprocess.run(command.replace('quorate', shlex.quote(os.path.abspath(QUORATE)), 1), shell=True, cwd=folder,
                   check=True, timeout=300, stdout=subprocess.DEVNULL)


def started_on_etcds_directory_it_tells_the_way():
    member = Member('swapped')
    shutil.copytree(fixture('n1'), member.data)
    [command] = commands_told_by(*member.who)
    in_shell(command, TEMPORARY)
    with member:
        check(member)
    assert os.path.exists(os.path.join(member.data, 'member', 'snap', 'db')), 'the way back'


def the_way_keeps_the_logs_directory_and_the_protocol() -> None:
    for by_file in (False, True):
        member = Member(f'apart-{by_file}')
        wal, config = member.data + ' log', Path(member.data + '.toml')
        shutil.copytree(fixture('n1'), member.data)
        shutil.move(os.path.join(member.data, 'member', 'wal'), wal)
        member.who += ['--wal-dir', wal, '--protocol', 'multi_paxos']
        if by_file:
            config.write_text(f'[node]\nid = 1\ndata = "{member.data}"\nlog = "{wal}"\npeers = ["1={member.peer}"]\n'
                              f'[[keyspace]]\nname = "k"\nprotocol = "multi_paxos"\nlisten = "{member.client}"\n')
            member.who = ['serve', '--config', str(config)]
        [command] = commands_told_by(*member.who)
        in_shell(command, TEMPORARY)
        with member:
            check(member)
            assert 'multi_paxos' in quorate('keyspace', 'list', '--endpoints', member.client, *ROOT_USER)


def the_way_suits_peers_with_tls() -> None:
    member = Member('secure')
    shutil.copytree(fixture('n1'), member.data)
    [command] = commands_told_by(*(word.replace('http:', 'https:') for word in member.who), '--peer-auto-tls')
    in_shell(command, TEMPORARY)


def the_way_of_a_cluster_starts_all_from_one_state() -> None:
    with Site() as site:
        members = site.members('n', 3)
        for member, name in zip(members, ('n3', 'n1', 'n2'), strict=True):
            for copy in (member.data, site.folder / f'copy-of-{member.data.name}'):
                shutil.copytree(fixture(name), copy)
        ways = [commands_told_by(*member.identity()) for member in members]
        in_shell(ways[0][0], site.folder)  # on the host that is behind
        for _, restore in ways:
            in_shell(restore, site.folder)
        for member in started(members):
            member.log_in()
            assert member.records() == as_gateway(told('revisions.json'))[-1]['kvs']


def a_running_etcd_is_noticed() -> None:
    with Site() as site:
        [etcd] = started(site.members('etcd', 1, DEBIAN_ETCD))
        words = ['import', 'etcd', etcd.data, '--to', site.folder / 'state.db']
        assert 'Stop etcd' in quorate(*words, fails=True)
        etcd.kill()
        quorate(*words)


def rejected_members_do_not_count() -> None:
    """Both where etcd's store shows the outcome, and where only its log has the change."""
    with Site() as site:
        [etcd] = started(site.members('etcd', 1, DEBIAN_ETCD, ['--strict-reconfig-check=false']))
        early, spare = site.folder / 'early.db', f'http://127.0.0.1:{free_port()}'
        etcd.verb('snapshot', 'save', early)
        learner = etcd.call('cluster/member/add', peerURLs=[spare], isLearner=True)['member']['ID']
        time.sleep(1)  # an id is a hash of the URLs and the second
        for url in (etcd.peer, spare):
            assert 'Peer URLs already exists' in etcd.post('cluster/member/add', {'peerURLs': [url]})['message']
        etcd.call('cluster/member/remove', ID=learner)
        etcd.call('cluster/member/add', peerURLs=[f'http://127.0.0.1:{free_port()}'])
        stop(etcd.process)
        for name in ('store.db', 'log.db'):
            taken = json.loads(quorate('import', 'etcd', etcd.data, '--to', site.folder / name, '--json'))
            assert (taken['members'], taken['found']) == (2, 1), taken
            shutil.copy(early, etcd.data / 'member/snap/db')


def rights_are_judged_as_the_release_did() -> None:
    """Debian's etcd checks less than Quorate. All that it acknowledged is imported, and nothing that it refused."""
    with Site() as site:
        [etcd], [ours] = started(site.members('etcd', 1, DEBIAN_ETCD)), site.members('ours')
        version, early = etcd.call('maintenance/status')['version'], site.folder / 'early.db'
        etcd.enable_users()
        etcd.call('auth/role/add', name='r')
        etcd.call('auth/role/grant', name='r', perm={'permType': 'WRITE', 'key': b64('own')})
        etcd.call('auth/user/add', name='ann', password='pw')
        etcd.call('auth/user/grant', user='ann', role='r')
        for lease in (1, 2):
            etcd.call('lease/grant', ID=lease, TTL=600)
        etcd.put('foreign', lease=1)
        etcd.verb('snapshot', 'save', early)
        etcd.log_in('ann', 'pw')
        own, foreign = {'key': b64('own')}, {'request_put': {'key': b64('foreign')}}
        etcd.call('kv/txn', success=[{'request_put': {**own, 'prev_kv': True}}])
        etcd.call('kv/txn', success=[{'request_put': {**own, 'lease': 1}}])
        assert 'denied' in etcd.post('lease/revoke', {'ID': 1})['message']
        assert 'denied' in etcd.post('kv/txn', {'success': [foreign]})['message']
        etcd.call('kv/txn', success=[{'request_txn': {'success': [foreign]}}])
        assert 'code' not in etcd.post('lease/revoke', {'ID': 2}, '')
        etcd.log_in()
        records = etcd.records()

        def take_over(*flags: str, fails: bool = False) -> str:
            stop(etcd.process)
            shutil.copy(early, etcd.data / 'member/snap/db')
            return str(quorate('import', 'etcd', etcd.data, *flags, fails=fails))

        to_file = ['--to', str(site.folder / 'state.db'), '--json']
        complaint = take_over(*to_file, fails=True)
        assert "by the user 'ann'" in complaint and '--etcd-version' in complaint, complaint
        assert 'three numbers' in take_over(*to_file, '--etcd-version=3.4', fails=True)
        for release, revision in (('3.4.41', 5), ('3.4.42', 4), ('3.6.10', 4), ('3.6.11', 2), ('3.7.0', 2)):
            assert json.loads(take_over(*to_file, '--etcd-version', release))['revision'] == revision, release
        take_over('--etcd-version', version, *ours.identity())
        started([ours, etcd])[0].log_in()
        assert ours.records() == records and ours.call('lease/leases')['leases'] == [{'ID': '1'}]
        etcd.log_in()
        etcd.call('auth/role/grant', name='r', perm={'permType': 'WRITE', 'range_end': 'AA=='})
        assert "the role 'r' an empty key" in take_over(*to_file, '--etcd-version', version, fails=True)


def a_password_that_costs_too_much_is_told() -> None:
    store = Path(fixture('end.db')).read_bytes()
    for cost, warned in ((b'16', []), (b'17', ['ann'])):
        file = Path(TEMPORARY, 'costly.db')
        file.write_bytes(re.sub(rb'(?<=ann\x12<\$2a\$)\d\d', cost, store))
        done = subprocess.run([QUORATE, 'snapshot', 'restore', file, '--skip-hash-check', *Member(cost.decode()).who],
                              capture_output=True, text=True, timeout=300, check=True)
        assert re.findall("Warning: the user '(.*?)' can not log in", done.stderr) == warned, done.stderr


def after_a_crash_of(version: str) -> Callable[[], None]:
    def test() -> None:
        folder = Path(TEMPORARY, version)
        folder.mkdir()
        if version == '3.4':
            crash(DEBIAN_ETCD, folder)
        else:
            with tarfile.open(Path(ROOT, 'tests', 'fixtures', f'etcd-{version}.tar.xz')) as archive:
                archive.extractall(folder)

        def taken(*names: str) -> Json:
            file = folder / ('-'.join(names) + '.db')
            return dict(json.loads(quorate('import', 'etcd', *(folder / name for name in names), '--to', file, '--json')))

        elected = taken('n3', 'n2')
        assert (elected['from'], elected['members'], elected['found']) == (str(folder / 'n2'), 3, 2), elected
        assert taken('n3')['revision'] > elected['revision'], 'the deposed leader has the longer log'
        store = json.loads(quorate('snapshot', 'status', folder / 'n2/member/snap/db', '--json'))
        assert store['revision'] < elected['revision'], 'the log tells more than the store'
        taken('n1', 'n2', 'n3')
        for file in ('end.db', 'n3-n2.db', 'n1-n2-n3.db'):
            member = Member(f'{version}-{file}')
            quorate('snapshot', 'restore', folder / file, *member.who)
            with member:
                check(member, folder)
    test.__name__ = f'after_a_crash_of_{version}'
    return test


def main():
    try:
        with tarfile.open(os.path.join(ROOT, 'tests', 'fixtures', 'etcd-3.4.tar.xz')) as archive:
            archive.extractall(FIXTURE)
        return run([what_etcd_saved_is_restored, etcd_takes_what_is_saved_here, revisions_may_be_passed,
                    a_copy_of_the_store_has_no_checksum, the_members_data_are_taken_over, a_minority_is_told,
                    started_on_etcds_directory_it_tells_the_way, a_running_etcd_is_noticed, rejected_members_do_not_count,
                    rights_are_judged_as_the_release_did, the_way_keeps_the_logs_directory_and_the_protocol,
                    the_way_suits_peers_with_tls, the_way_of_a_cluster_starts_all_from_one_state,
                    a_password_that_costs_too_much_is_told, *map(after_a_crash_of, ('3.4', '3.5', '3.6', '3.7'))])
    finally:
        if not os.environ.get('KEEP'):
            shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
