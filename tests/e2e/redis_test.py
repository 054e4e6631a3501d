#!/usr/bin/env python3
"""A keyspace with Redis's model, as its clients and its operators meet it."""
import os
import signal
import sys
import tempfile
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from certificates import Folder
from cluster import QUORATE, alive, free_port, run, wait_for
from pool import PATIENT, Pool
from resp import Client, Node, dev_cluster, tool

import redis  # isort: skip


def debians_clients_work() -> None:
    with tempfile.TemporaryDirectory() as folder, Node(folder, 'n1') as node:
        cli = ('redis-cli', '-p', node.port)
        assert 'errors: 0, replies: 3000' in tool(*cli, '--pipe', given=b''.join(b'SET key:%d v\r\n' % i for i in range(3000)))
        assert len(set(tool(*cli, '--scan', '--pattern', 'key:1*').split())) == 1111
        assert tool(*cli, '-3', '-n', 2, given=b'hset h a 1\nhgetall h\n').split() == ['1', 'a', '1']
        assert '3000 strings' in tool(*cli, '--bigkeys')
        rates = tool('redis-benchmark', '-p', node.port, '-n', 300, '-c', 5, '-P', 4, '-r', 100, '--csv', '-t',
                     'ping,set,get,incr,sadd,hset,spop,mset')
        assert len(rates.splitlines()) == 10 and 'WARN' not in rates, rates
        client = redis.Redis(port=node.port, db=3, client_name='test', decode_responses=True)
        assert client.pipeline().set('n', 1, ex=3600).incrbyfloat('n', 0.1).sadd('s', *range(9000)).execute() == [True, 1.1, 9000]
        assert len(client.smembers('s')) == len(set(client.sscan_iter('s', count=500))) == 9000
        assert client.info()['db3'] == {'keys': 2, 'expires': 1, 'avg_ttl': 0} and client.client_list()[-1]['name'] == 'test'
        assert client.command()['mset']['step_count'] == 2 and client.config_get('*only') == {'appendonly': 'yes'}
        raw = Client(node.port)
        assert raw('set', 'lock', 'me', 'nx', 'px', 50) == 'OK'
        wait_for('the lock to expire', lambda: raw('set', 'lock', 'you', 'nx'))
        assert [raw('delex', 'lock', 'ifeq', who) for who in ('me', 'you')] == [0, 1]
        assert 'max_request_bytes' in raw.refusal('set', 'big', b'v' * 2_000_000) and raw('set', 'big', b'v' * 1_000_000)
        assert [len(each) for each in redis.Redis(port=node.port).pipeline(False).get('big').get('big').execute()] == [10**6] * 2


def count_up(ports: list[int], times: int) -> int:
    """Raises `count` by WATCH and MULTI until that has succeeded so often. Gives how often the outcome was unknown."""
    unknown = 0

    def once() -> bool:
        nonlocal unknown
        ports.append(ports.pop(0))
        client = Client(ports[0])
        client('watch', 'count')
        client.send(['multi'], ['set', 'count', int(client('get', 'count') or 0) + 1], ['exec'])
        unknown += 1
        done = [client.reply() for _ in range(3)][-1] is not None
        unknown -= 1
        return done
    for _ in range(times):
        wait_for('an increment', once, 90, 0.002)
    return unknown


def no_increment_is_lost_with_the_leader() -> None:
    with dev_cluster() as (cluster, ports), ThreadPoolExecutor(3) as threads:
        assert f'redis-cli -p {ports[0]} set greeting hello' in cluster.output()
        counters = [threads.submit(count_up, ports[i:] + ports[:i], 20) for i in range(3)]
        wait_for('some increments', lambda: int(Client(ports[0])('get', 'count') or 0) > 5, every=0.005)
        leader = wait_for('a leader', lambda: int(Client(ports[0]).info()['leader']))
        os.kill(cluster.nodes[leader - 1]['pid'], signal.SIGKILL)
        unknown = sum(each.result() for each in counters)
        last, other = (each for each in cluster.nodes if each['id'] != leader)
        client = Client(ports[last['id'] - 1])
        assert 60 <= int(wait_for('the count', lambda: client('get', 'count'))) <= 60 + unknown
        os.kill(other['pid'], signal.SIGKILL)
        wait_for('its end', lambda: not alive(other['pid']))
        assert client.refusal('get', 'count').startswith('CLUSTERDOWN')
        wait_for('it to say that it is cut off', lambda: client.info()['role'] != 'master')
        assert client.refusal('ping').startswith('CLUSTERDOWN')


def keys_expire_where_members_may_lie() -> None:
    with dev_cluster('--protocol', 'pbft') as (_, ports):
        wait_for('a write', lambda: Client(ports[0])('mset', 'stays', 1, 'goes', 2))
        wait_for('a time to live', lambda: Client(ports[1])('pexpire', 'goes', 100) is not None)
        wait_for('its end', lambda: Client(ports[2])('keys', '*') == ['stays'])


def a_member_is_added_and_the_protocol_changes() -> None:
    with tempfile.TemporaryDirectory() as folder, Node(folder, 'n1', PATIENT) as first:
        client = Client(first.port)
        client('sadd', 's', *range(500))
        new = Node(folder, 'n2', PATIENT, f'name = "n2"\njoin = true\nlisten = "127.0.0.1:PEER"\npeers = "1=127.0.0.1:{first.peer}"')
        address = f'127.0.0.1:{new.peer}'
        wait_for('its admission', lambda: client('quorate', 'learner', address))
        with new:
            wait_for('its vote', lambda: client('quorate', 'voter', address))
            assert sorted(line.split()[2] for line in client('quorate', 'members').splitlines()) == ['leader', 'voter']
            assert 'nonsense' in client.refusal('quorate', 'protocol', 'nonsense')
            wait_for('another protocol', lambda: client('quorate', 'protocol', 'zab'))
            wait_for('the data there', lambda: Client(new.port)('scard', 's') == 500)
            wait_for('the protocol there', lambda: Client(new.port).info()['protocol'] == 'zab')
            assert 'no server has' in client.refusal('quorate', 'remove', '127.0.0.1:1')


def a_password_tls_a_quota_metrics_and_a_backup() -> None:
    with tempfile.TemporaryDirectory() as folder:
        files, metrics = Folder(folder), free_port()
        files.authority('ca')
        files.certificate('node', 'ca')
        Path(folder, 'password').write_bytes(b'\xef\xbb\xbfse:cret\r\n')
        settings = (f'quota = "1MiB"\nlisten_metrics = "127.0.0.1:{metrics}"\n[keyspace.redis]\npassword_file = "{folder}/password"\n'
                    f'[keyspace.tls]\ncertificate = "{folder}/node.pem"\nkey = "{folder}/node.key"\n')
        with Node(folder, 'n1', settings) as node:
            cli = ('redis-cli', '-p', node.port, '--tls', '--cacert', files.file('ca.pem'), '--no-auth-warning')
            assert 'NOAUTH' in tool(*cli, 'get', 'k')
            lines = b'set brief v ex 1000\nsetrange big 1100000 v\nset more v\n'
            assert tool(*cli, '-a', 'se:cret', given=lines).split()[:3] == ['OK', '1100001', 'OOM']
            with urllib.request.urlopen(f'http://127.0.0.1:{metrics}/metrics') as page:
                text = page.read().decode()
            assert 'quorate_redis_keys 2\n' in text and 'etcd_server_has_leader 1\n' in text, text
            save = (QUORATE, 'snapshot', 'save', folder + '/backup', '--model', 'redis', '--command-timeout', '60s',
                    '--endpoints', f'127.0.0.1:{node.port}', '--cacert', files.file('ca.pem'))
            assert '--user default:PASSWORD' in tool(*save, code=1)
            assert 'refuses the login' in tool(*save, '--user', 'default:no', code=1) and not os.path.exists(folder + '/backup')
            tool(*save, '--user', 'default:se:cret')
        assert '"totalKey":2' in tool(QUORATE, 'snapshot', 'status', folder + '/backup', '--json')
        restored = Node(folder, 'n2')
        tool(QUORATE, 'snapshot', 'restore', folder + '/backup', '--config', restored.config)
        for count in (1, 2):  # the second start finds what the first has written
            with restored:
                client = Client(restored.port)
                assert client('strlen', 'big') == 1100001 and 0 < client('ttl', 'brief') <= 1000 and client('incr', 'n') == count
        for wrong, words in (('[keyspace.redis]\nrequirepass = "x"', 'password_file'), ('gateway = true', 'is not for'),
                             (f'[keyspace.redis]\npassword_file = "{folder}/none"', 'can not be read')):
            done = tool('sh', '-c', '! "$0" serve --config "$1"', QUORATE, Node(folder, 'n3', wrong).config)
            assert words in done, done


def a_pool_relays_moves_and_saves_it() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        port = pool.create('carts', '--model', 'redis', '--replicas', '1', '--set', 'redis.maxclients=77')
        for node in pool.running():
            wait_for(f'a write at {node.name}', lambda: Client(port, node.host)('sadd', 'nodes', node.name, *range(200)) is not None)
        [holder] = pool.places()['carts']
        client = Client(port, pool[holder].host)
        assert client('config', 'get', 'max[cm]*[sy]')[:4] == ['maxclients', '77', 'maxmemory', str(2 << 30)]
        assert 'quorate keyspace set' in client.refusal('quorate', 'protocol', 'zab')
        pool.do('keyspace', 'set', 'carts', '--replicas', '3')
        wait_for('three replicas', lambda: pool.places()['carts'] == ['n1', 'n2', 'n3'], 90)
        for node in pool.running():
            wait_for(f'the set at {node.name}', lambda: Client(port, node.host)('scard', 'nodes') == 203)
        wait_for('a write', lambda: client('set', 'brief', 'v', 'px', 2500))  # longer than it takes to fall asleep
        wait_for('its end', lambda: client.info()['db0'].startswith('keys=1,'))
        pool.do('snapshot', 'save', '--all', folder + '/backup')
        assert '"totalKey":1' in pool.do('snapshot', 'status', folder + '/backup/carts.db', '--json')


if __name__ == '__main__':
    tests = [debians_clients_work, no_increment_is_lost_with_the_leader, keys_expire_where_members_may_lie,
             a_member_is_added_and_the_protocol_changes, a_password_tls_a_quota_metrics_and_a_backup,
             a_pool_relays_moves_and_saves_it]
    sys.exit(run([test for test in tests if all(word in test.__name__ for word in sys.argv[1:])]))
