#!/usr/bin/env python3
"""In a pool with users, a new keyspace of each model refuses strangers, and what it refuses does not fill its log."""
import json
import os
import shutil
import socket
import struct
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import ensemble
import ledger
import resp
from cluster import free_port, run, stop, wait_for
from consul_cluster import Agent
from pool import PATIENT, Pool

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
ROOT = ('--user', 'root:pw')
AUTH, NO_AUTH, NOT_LOGGED_IN = 100, -102, -124  # of ZooKeeper's protocol


@contextmanager
def pool_with_users(name: str, founders: int = 1) -> Iterator[Pool]:
    with Pool(os.path.join(TEMPORARY, name), founders=founders, keyspace=PATIENT + 'bcrypt_cost = 4\n') as pool:
        pool.do('user', 'add', 'root:pw')
        pool.do('auth', 'enable')
        yield pool


def create(pool: Pool, name: str, *flags: str) -> tuple[int, str]:
    """The port and the password of the new keyspace."""
    port = free_port()
    created = json.loads(pool.do('keyspace', 'create', name, '--port', str(port), '--json', *ROOT, *flags))
    wait_for('its port', lambda: socket.create_connection(('127.0.0.1', port)).close() is None)
    return port, created.get('password', '')


def applied(pool: Pool, name: str) -> int:
    listed = json.loads(pool.do('keyspace', 'list', '--json', *ROOT))['keyspaces']
    return next(int(each['applied']) for each in listed if each['name'] == name)


def logged(pool: Pool, text: bytes) -> bool:
    return any(text in file.read_bytes() for file in Path(pool['n1'].data, 'log').iterdir())


def test_etcd_has_the_pools_root_and_logs_no_refused_write() -> None:
    with pool_with_users('etcd', founders=2) as pool:
        at = f"127.0.0.1:{create(pool, 'orders', '--replicas', '1', '--set', 'bcrypt_cost=4')[0]}"
        for words in (('put', 'a', 'b'), ('get', 'a'), ('user', 'add', 'root:mine'), ('auth', 'disable')):
            assert 'user name is empty' in pool.refused(*words, endpoints=at)
        for words in (('put', 'a', 'b'), ('user', 'add', 'joe:pw'), ('role', 'add', 'r'), ('user', 'grant-role', 'joe', 'r'),
                      ('role', 'grant-permission', 'r', 'write', 'own')):
            pool.do(*words, *ROOT, endpoints=at)
        pool.do('keyspace', 'set', 'orders', '--replicas', '2', *ROOT)
        stop(*(node.process for node in pool.nodes.values()))
        for node in pool.nodes.values():
            node.start()
        for host in ('127.0.0.1', '127.0.0.2'):
            there = at.replace('127.0.0.1', host)
            wait_for('the keyspace', lambda there=there: pool.verb('get', 'a', *ROOT, endpoints=there).stdout == 'a\nb\n', 60)
            assert 'user name is empty' in pool.refused('get', 'a', endpoints=there)
        pool.do('put', 'own', 'PERMITTED', '--user', 'joe:pw', endpoints=at)
        for words in (('put', 'a', 'REFUSED'), ('del', 'REFUSED')):
            assert 'permission denied' in pool.refused(*words, '--user', 'joe:pw', endpoints=at)
        assert logged(pool, b'PERMITTED') and not logged(pool, b'REFUSED')
        pool.do('put', 'a', 'b', endpoints=f"127.0.0.1:{create(pool, 'public', '--open')[0]}")


def test_redis_wants_its_password() -> None:
    with pool_with_users('redis') as pool:
        for protocol in ('raft', 'gossip'):
            port, password = create(pool, protocol, '--model', 'redis', '--protocol', protocol)
            client = resp.Client(port)
            client.send(['SET', 'k', 'REFUSED'], ['AUTH', 'guess'], ['AUTH', password])
            assert [client.typed()[1].split()[0] for _ in range(3)] == ['NOAUTH', 'WRONGPASS', 'OK']
            wait_for('a write', lambda client=client: client('SET', 'k', 'PERMITTED') == 'OK')
            assert password in pool.do('keyspace', 'show', protocol, *ROOT)
        assert logged(pool, b'PERMITTED') and not logged(pool, b'REFUSED')
        assert create(pool, 'own', '--model', 'redis', '--set', 'redis.password=mine')[1] == ''


def test_consul_has_its_first_token_and_logs_no_refused_write() -> None:
    with pool_with_users('consul') as pool:
        port, token = create(pool, 'mesh', '--model', 'consul')
        agent = Agent(port)
        assert agent.call('PUT', 'acl/bootstrap').status == 403
        wait_for('the token', lambda: agent.put('kv/a', 'PERMITTED', token))
        wait_for('the agent', lambda: agent.get('catalog/nodes', token))
        node = agent.get('agent/self', token)['Config']['NodeName']
        before = applied(pool, 'mesh')
        for method, path, body in (('PUT', 'kv/a', 'REFUSED'), ('DELETE', 'kv/?recurse', None), ('PUT', 'acl/bootstrap', None),
                                   ('PUT', 'agent/service/register', {'Name': 'REFUSED'}),
                                   ('PUT', 'agent/check/register', {'Name': 'REFUSED', 'TTL': '10s'}),
                                   ('PUT', 'catalog/register', {'Node': 'REFUSED', 'Address': '127.0.0.9'}),
                                   ('PUT', 'catalog/deregister', {'Node': node}), ('PUT', 'session/create', {'Name': 'REFUSED'}),
                                   ('POST', 'query', {'Name': 'REFUSED', 'Service': {'Service': 'web'}}),
                                   ('PUT', 'acl/policy', {'Name': 'REFUSED'}), ('PUT', 'acl/token', {'Description': 'REFUSED'})):
            for wrong in ('', 'guess'):
                assert agent.call(method, path, body, wrong).status == 403, (path, wrong)
        assert agent.call('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': 'REFUSED', 'Value': ''}}]).status == 409
        assert applied(pool, 'mesh') == before and logged(pool, b'PERMITTED') and not logged(pool, b'REFUSED')


def test_zookeeper_wants_its_digest_and_logs_no_refused_value() -> None:
    def errors(login: str, *requests: bytes) -> list[int]:
        session = ensemble.Session(port).opened()
        proof = ensemble.request(AUTH, bytes(4) + ensemble.sized(b'digest') + ensemble.sized(login.encode()))
        session.socket.sendall(proof + b''.join(requests))
        return [struct.unpack_from('>12xi', session.frame())[0] for _ in range(len(requests) + 1)][1:]

    with pool_with_users('zookeeper') as pool:
        port, password = create(pool, 'zoo', '--model', 'zookeeper')
        assert wait_for('a session', lambda: errors('root:guess', ensemble.create('/a'))) == [NOT_LOGGED_IN]
        assert 'whitelist' in ensemble.word(port, 'dump')
        readable = struct.pack('>ii', 1, 1) + ensemble.sized(b'world') + ensemble.sized(b'anyone')
        read_only = ensemble.request(ensemble.CREATE, ensemble.sized(b'/fixed') + ensemble.sized(b'') + readable + bytes(4))
        # Each request is judged after those before it, although all are sent at once.
        assert errors('root:' + password, read_only, ensemble.set_data('/fixed', b'REFUSED' * 1000), ensemble.create('/a'),
                      ensemble.set_data('/a', b'PERMITTED' * 1000), ensemble.get_data('/a')) == [0, NO_AUTH, 0, 0, 0]
        assert logged(pool, b'PERMITTED') and not logged(pool, b'REFUSED')


def test_a_ledger_wants_its_token() -> None:
    with pool_with_users('ledger') as pool:
        port, token = create(pool, 'books', '--model', 'ethereum', '--set', 'ethereum.development=true')
        rpc, asked = ledger.Rpc(port), json.dumps(ledger.request('eth_blockNumber'))
        kind = {'Content-Type': 'application/json'}
        wait_for('a block', lambda: b'"result"' in rpc.http('POST', '/', asked, {**kind, 'Authorization': 'Bearer ' + token})[1])
        for wrong in ({}, {'Authorization': 'Bearer guess'}, {'Authorization': 'Bearer '}):
            assert rpc.http('POST', '/', asked, {**kind, **wrong})[0] == 401
        assert rpc.http('GET', '/v1/snapshot')[0] == 401


if __name__ == '__main__':
    try:
        sys.exit(run([test for name, test in list(globals().items())
                      if name.startswith('test_') and all(word in name for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
