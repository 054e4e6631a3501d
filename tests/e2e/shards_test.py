#!/usr/bin/env python3
"""Shards on real processes: made in place, split, merged and moved while they serve and while nodes die."""
import base64
import contextlib
import http.client
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from typing import Any

from cluster import QUORATE, Cluster, Gateway, b64, run, wait_for
from members import AWAY, EVERY_KEY, Json, Site, execute, started
from pool import PATIENT, Pool, Writer

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')


def folder(name: str) -> str:
    return os.path.join(TEMPORARY, name)


def shards(pool: Pool, endpoints: str = '') -> list[Json]:
    done = pool.verb('shard', 'list', '--json', endpoints=endpoints)
    if done.returncode != 0:
        raise ValueError(done.stderr)
    return list(json.loads(done.stdout).get('shards', []))


def at_rest(pool: Pool) -> list[Json]:
    """The shards, if none is moving."""
    listed = shards(pool)
    return [] if any(name.endswith(')') for each in listed for name in each['replicas']) else listed


def stream(endpoint: str, path: str, *requests: Json) -> Iterator[Json]:
    connection = http.client.HTTPConnection(endpoint, timeout=60)
    connection.request('POST', path, ''.join(map(json.dumps, requests)))
    return (json.loads(line)['result'] for line in connection.getresponse())


def streamed(endpoint: str) -> list[bytes]:
    """The messages of a RangeStream of all keys."""
    rest = subprocess.run(['curl', '-s', '--http2-prior-knowledge', '-H', 'content-type: application/grpc', '--data-binary', '@-',
                           f'http://{endpoint}/etcdserverpb.KV/RangeStream'], input=b'\0\0\0\0\6\x0a\1\0\x12\1\0',
                          capture_output=True, check=True).stdout
    parts = []
    while rest:
        end = 5 + int.from_bytes(rest[1:5], 'big')
        parts.append(rest[5:end])
        rest = rest[end:]
    return parts


def txn(text: str, *flags: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, 'txn', '--command-timeout=30s', *flags], input=text, capture_output=True, text=True, timeout=150)


def test_a_keyspace_is_sharded_in_place_under_its_clients() -> None:
    with Pool(folder('place')) as pool:
        at = pool['n2'].at(pool.port)
        assert 'no shards' in pool.do('shard', 'list')
        lease = at.call('/v3/lease/grant', {'TTL': 600})['ID']
        for key in ('a', 'z'):
            at.call('/v3/kv/put', {'key': b64(key), 'lease': lease})
        wait_for('n3 to have both', lambda: pool['n3'].at(pool.port).get('z') is not None)  # a watch does not wait for that
        watch = stream(f'{pool["n3"].host}:{pool.port}', '/v3/watch', {'create_request': EVERY_KEY})
        begun = int(next(watch)['header']['revision'])
        with Writer(pool, pool.port) as writer:
            for words in (('split', 'm', 'w/3'), ('split', 'w/15', 'w/6'), ('merge', 'w/3')):
                pool.do('shard', *words)
                goal = len(writer.acknowledged) + 10
                wait_for('more writes', lambda goal=goal: len(writer.acknowledged) >= goal)
        assert [base64.b64decode(each.get('begin', '')) for each in shards(pool)] == [b'', b'm', b'w/15', b'w/6']
        assert [each['name'] for each in pool.survey()['keyspaces']] == ['default']
        assert len(at.call('/v3/kv/range', {**EVERY_KEY, 'revision': begun})['kvs']) == 3, 'the past came along'
        assert at.call('/v3/lease/timetolive', {'ID': lease, 'keys': True})['keys'] == [b64('a'), b64('z')]
        at.call('/v3/lease/revoke', {'ID': lease})
        events: list[Json] = []
        while not events or events[-1].get('type') != 'DELETE':
            events += next(watch).get('events', [])
        revisions = [int(each['kv']['mod_revision']) for each in events]
        assert revisions[:-1] == sorted(set(revisions)) and revisions[-1] == revisions[-2], 'a lease ends at one revision'
        assert {each['kv']['key'] for each in events} == {b64(key) for key in at.keys('w/') | {'a', 'z'}}
        assert len({each.at(pool.port).call('/v3/maintenance/hashkv', {'revision': begun})['hash'] for each in pool.running()}) == 1
        for words, why in ((('merge', 'q'), 'no shard begins'), (('merge', ''), 'shard end'), (('split', ''), 'empty key'), (('move', '99', '--from=n1', '--to=n2'), 'no such shard')):
            assert why in pool.refused('shard', *words)
        assert 'trust their nodes' in pool.refused('keyspace', 'set', 'default', '--protocol', 'pbft').replace('trusts its', 'trust their')
        for node in pool.running():
            wait_for('replaced shards to be erased', lambda node=node: len(node.seats()) == 5, 60)  # with the directory
        with Writer(pool, pool.port) as writer:
            wait_for('a write', lambda: writer.acknowledged)
            assert 'no shards' in pool.do('shard', 'end')
        at = pool['n2'].at(pool.port)
        last = int(at.call('/v3/kv/put', {'key': b64('last')})['header']['revision'])
        while revisions[-1] < last:
            revisions += [int(each['kv']['mod_revision']) for each in next(watch).get('events', [])]
        assert len(set(revisions)) == len(revisions) - 1, 'the watcher has stayed'
        assert len(at.call('/v3/kv/range', {**EVERY_KEY, 'revision': begun})['kvs']) == 3, 'the past came back'
        assert int(at.call('/v3/kv/range', {**EVERY_KEY, 'count_only': True})['count']) == len(at.keys('w/')) + 2
        wait_for('the shards to be erased', lambda: len(pool['n1'].seats()) == 1, 60)


class Bank:
    """Transfers by compare and swap, and audits, at any node that answers."""
    ACCOUNTS = [f'bank/{n}' for n in range(8)]

    def __init__(self, pool: Pool) -> None:
        self.pool, self.done, self.transfers, self.wrong = pool, threading.Event(), 0, list[Any]()
        self.threads = [threading.Thread(target=self.work) for _ in range(3)]

    def audit(self, at: Gateway) -> dict[str, Json]:
        records = at.call('/v3/kv/range', {'key': b64('bank/'), 'range_end': b64('bank0')}).get('kvs', [])
        if sum(int(base64.b64decode(each['value'])) for each in records) != 0:
            self.wrong.append(records)
        return {each['key']: each for each in records}

    def work(self) -> None:
        while not self.done.wait(0.01):
            with contextlib.suppress(*AWAY), contextlib.closing(random.choice(self.pool.running()).at(self.pool.port)) as at:
                records, request = self.audit(at), dict[str, list[Json]](compare=[], success=[])
                for account, amount in zip(random.sample(self.ACCOUNTS, 2), (-7, 7)):
                    was = records.get(b64(account), {'value': b64('0'), 'mod_revision': 0})
                    request['compare'].append({'key': b64(account), 'target': 'MOD', 'mod_revision': was['mod_revision']})
                    request['success'].append({'request_put': {'key': b64(account), 'value': b64(str(int(base64.b64decode(was['value'])) + amount))}})
                self.transfers += at.call('/v3/kv/txn', request).get('succeeded', False)

    def await_more(self) -> None:
        goal = self.transfers + 8
        wait_for('more transfers', lambda: self.transfers >= goal, 90)

    def __enter__(self) -> 'Bank':
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join()
        assert not self.wrong, self.wrong[0]


def test_a_bank_keeps_its_money_while_shards_split_and_nodes_are_killed() -> None:
    with Pool(folder('bank'), keyspace='heartbeat = "50ms"\nelection_timeout = "400ms"\n') as pool, Bank(pool) as bank:
        pool.do('shard', 'split', 'bank/4')
        for name, key in (('n1', 'bank/2'), ('n2', 'bank/6'), ('n3', 'bank/1')):
            splitting = threading.Thread(target=pool.verb, args=('shard', 'split', key))
            splitting.start()
            bank.await_more()
            pool[name].kill()
            bank.await_more()
            pool[name].start()
            splitting.join()
            wait_for('the split', lambda key=key: pool.verb('shard', 'split', key).returncode == 0, 90)
        pool.join('n4')

        def move() -> str:
            """The pool moves shards too, and one that moves is refused."""
            first = shards(pool)[0]
            source, target = first['replicas'][0], min(set(pool.nodes) - set(first['replicas']))
            if (done := pool.verb('shard', 'move', str(first['id']), '--from', source, '--to', target)).returncode != 0:
                raise ValueError(done.stderr)
            assert f'-{first["id"]}: this node has a replica now' in pool[target].log()
            return wait_for('the replica to leave', lambda: f'-{first["id"]}: its replica leaves' in pool[source].log()) and target
        wait_for('a move', move, 60)
        bank.await_more()
        assert len(wait_for('an audit at the newcomer', lambda: bank.audit(pool['n4'].at(pool.port)))) > 2


def test_a_shard_without_a_quorum_stops_only_what_touches_it() -> None:
    with Pool(folder('quorum'), keyspace='heartbeat = "50ms"\nelection_timeout = "400ms"\nshard_replicas = 1\n') as pool:
        pool.do('shard', 'split', 'h', 'p')
        listed = wait_for('a shard at each node', lambda: (now := at_rest(pool)) and len({each['replicas'][0] for each in now}) == 3 and now, 60)
        lost = listed[2]['replicas'][0]
        key = next(key for key, each in zip('ai', listed) if each['replicas'] != [lost])
        pool[lost].kill()
        wait_for('a write elsewhere', lambda: pool.verb('put', key, 'v').returncode == 0, 60)
        assert 'shard 3 (keys from "p" on) does not answer' in pool.refused('put', 'z', 'v')
        assert 'shard 3 ' in txn(f'\nput {key} both\nput z both\n\n\n', '--endpoints', f'{pool.running()[0].host}:{pool.port}').stderr
        assert pool.do('get', key).split() == [key, 'v']
        stuck = pool.refused('shard', 'move', '3', '--from', lost, '--to', pool.running()[0].name, '--wait=1')
        assert 'shard 3 is still moving after 1 s' in stuck and 'no leader' in stuck, stuck
        pool[lost].start()
        wait_for('the shard', lambda: pool.verb('put', 'z', 'v').returncode == 0, 60)
        wait_for('the move', lambda: at_rest(pool), 60)


def test_each_node_serves_clients_and_takes_its_share_of_bytes_and_leaders() -> None:
    def members() -> dict[str, Json]:
        return {each.get('name', ''): each for each in pool['n1'].at(pool.port).call('/v3/cluster/member/list', {})['members']}

    def is_even() -> bool:
        listed = at_rest(pool)
        heavy = [sum(name in each['replicas'] for each in listed if int(each.get('bytes', 0)) > 500_000) for name in pool.nodes]
        leads = [sum(each.get('leader') == name for each in listed) for name in pool.nodes]
        return sum(heavy) == 9 and max(heavy) - min(heavy) <= 1 and sum(leads) == 8 and 1 <= min(leads) and max(leads) <= 3

    with Pool(folder('even')) as pool:
        pool.do('shard', 'split', *'bcdefgh')
        for key in 'abc':
            pool['n1'].at(pool.port).put(key, 'x' * 900_000)
        newcomer = pool.join('n4')
        wait_for('a gateway', lambda: newcomer.at(pool.port).status()['header']['member_id'] == members().get('n4', {}).get('ID'), 60)
        assert members()['n4']['isLearner'] and pool.places()['default'] == ['n1', 'n2', 'n3']
        wait_for('a write there', lambda: newcomer.at(pool.port).put('z', 'v'))
        wait_for('even shares', is_even, 90)
        pool['n3'].kill()
        pool.do('node', 'remove', 'n3')
        wait_for('the gateway to get a vote', lambda: pool.places()['default'] == ['n1', 'n2', 'n4'], 60)
        assert wait_for('a read', lambda: newcomer.at(pool.port).get('z')) == 'v'


def test_the_full_disk_of_a_node_with_nothing_but_shards_raises_the_alarm() -> None:
    os.makedirs(disk := folder('disk/n2'))
    if subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=256m', 'tmpfs', disk], stderr=subprocess.DEVNULL).returncode:
        print('skipped: a file system can not be mounted here')
        return
    try:
        with Pool(folder('disk'), founders=1) as pool:
            pool.join('n2')
            pool.do('keyspace', 'set', 'default', '--pinned')  # so it gets no gateway
            pool.do('shard', 'split', 'm')
            with open(os.path.join(disk, 'ballast'), 'wb') as ballast:
                os.posix_fallocate(ballast.fileno(), 0, shutil.disk_usage(disk).free - (20 << 20))
            wait_for('the alarm', lambda: 'space exceeded' in pool.verb('put', 'k', 'v').stderr, 60)
            os.remove(ballast.name)
            wait_for('room', lambda: pool.do('alarm', 'disarm') is not None and pool.verb('put', 'k', 'v').returncode == 0, 60)
    finally:
        subprocess.run(['umount', disk])


def test_shards_split_by_themselves_and_share_a_quota_and_a_snapshot() -> None:
    with Pool(folder('auto'), founders=1, keyspace=PATIENT + 'shards = "auto"\nshard_size = "300KiB"\nquota = "2MiB"\n') as pool, Site() as site:
        at = pool['n1'].at(pool.port)
        assert 'no pool yet' in pool.do('nodes')
        for n in range(80):
            at.put(f'k{n:02}', 'x' * 10_000)
        wait_for('splits', lambda: len(listed := shards(pool)) >= 3 and all(int(each.get('bytes', 0)) <= 300 << 10 for each in listed), 60)
        assert int(at.status()['dbSize']) > 800_000
        parts = streamed(f'127.0.0.1:{pool.port}')
        assert len(parts) > 2 and sum(part.count(b'x' * 10_000) for part in parts) == 80 and parts[-1].endswith(bytes([4 << 3, 81]))
        wait_for('a snapshot', lambda: pool.verb('snapshot', 'save', str(site.folder / 'all.db')).returncode == 0)
        [restored] = site.members('restored')
        execute(QUORATE, 'snapshot', 'restore', site.folder / 'all.db', *restored.identity())
        assert started([restored])[0].records() == at.call('/v3/kv/range', EVERY_KEY)['kvs']
        wait_for('the quota', lambda: 'space exceeded' in pool.verb('put', 'k00', 'x' * 100_000).stderr, 60)
        pool.do('del', 'k', '--prefix')
        pool.do('compaction', '--physical', str(int(pool['n1'].at(pool.port).call('/v3/kv/deleterange', {'key': b64('first')})['header']['revision'])))
        wait_for('room', lambda: pool.do('alarm', 'disarm') is not None and pool.verb('put', 'k', 'v').returncode == 0)


def test_a_transaction_across_keyspaces_under_the_permissions_of_each() -> None:
    with Pool(folder('across')) as pool:
        at = {name: f'127.0.0.1:{pool.create(name, "--protocol", protocol, "--set", "bcrypt_cost=4")}' for name, protocol in (('eu', 'zab'), ('us', 'multi_paxos'))}
        pool.do('put', 'order', 'new', endpoints=at['eu'])
        move = '@eu value("order") = "new"\r\n\r\n@eu del order\r\n@us put order moved\r\n\r\n@us get order\r\n\r\n'
        here = f'--endpoints=127.0.0.2:{pool.port}'
        pool.do('shard', 'split', 'm', endpoints=at['us'])
        for words in (('user', 'add', 'root:secret'), ('user', 'grant-role', 'root', 'root'), ('user', 'add', 'ann:secret'), ('auth', 'enable')):
            pool.do(*words, endpoints=at['us'])
        assert 'keyspace us: etcdserver: user name is empty' in txn(move, here).stderr
        assert 'keyspace us: etcdserver: permission denied' in txn(move, here, '--as=us=ann:secret').stderr
        assert 'permission denied' in pool.refused('shard', 'split', 'x', '--user=ann:secret', endpoints=at['us'])
        root = '--as=us=root:secret'
        assert 'lease not found' in txn('\n@eu del order\n@us put order v --lease=7\n\n\n', here, root).stderr
        assert 'each line' in txn('\n@eu del order\nput order v\n\n\n', here).stderr
        assert 'no keyspace "asia"' in txn('\n@eu del order\n@asia put order v\n\n\n', here).stderr
        assert (done := txn(move, here, root)).stdout.split() == ['SUCCESS', '1', 'OK'], done
        assert txn(move, here, root, f'--at=eu={at["eu"]}').stdout.split() == ['FAILURE', 'order', 'moved']
        assert pool.do('get', 'order', endpoints=at['eu']) == ''
        for name in at:
            pool.do('keyspace', 'drop', name, '--yes')
        wait_for('their shards to go with them', lambda: len(pool['n1'].seats()) == 1, 60)


def test_a_dev_cluster_has_the_shards_that_were_asked_for() -> None:
    cluster = Cluster(folder('dev'), '--nodes', '4', '--shards', '4')
    try:
        pool, first = Pool(folder('unused'), founders=0), cluster.endpoints()[0]
        wait_for('four shards', lambda: [len(each['replicas']) for each in shards(pool, first)] == [3] * 4, 90)
        assert 'REPLICAS' in pool.do('shard', 'list', '-w', 'table', endpoints=first)
        wait_for('a lock', lambda: pool.verb('lock', 'name', 'true', endpoints=first).returncode == 0)
    finally:
        cluster.end()


def test_settings_that_make_no_sense_are_refused() -> None:
    for lines, why in (('shards = 0', 'must be "auto", or a number'), ('shards = "many"', 'must be "auto"'),
                       ('shards = 2\nmodel = "redis"', 'whose model is "etcd"'), ('shards = 2\nverifiable = true', 'one log')):
        pool = Pool(folder('wrong'), founders=1, keyspace=lines)
        assert why in execute(QUORATE, 'serve', *pool['n1'].arguments, fails=True)


if __name__ == '__main__':
    tests: list[Callable[[], None]] = [test for name, test in list(globals().items()) if name.startswith('test_') and ''.join(sys.argv[1:2]) in name]
    status = run(tests)
    shutil.rmtree(TEMPORARY, ignore_errors=True)
    sys.exit(status)
