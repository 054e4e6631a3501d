#!/usr/bin/env python3
"""A pool on real processes: keyspaces that are created and dropped, nodes that join, drain, die and are replaced."""
import http.client
import json
import os
import shutil
import socket
import sys
import tempfile
import threading

from cluster import Cluster, Gateway, b64, free_port, run, stop, wait_for
from pool import PATIENT, REMOVED, Node, Pool, Writer, read

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
from kazoo.client import KazooClient  # noqa: E402

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')


def folder(name: str) -> str:
    return os.path.join(TEMPORARY, name)


def test_a_dev_cluster_serves_a_new_keyspace_at_its_port() -> None:
    cluster = Cluster(folder('dev'))
    try:
        pool = Pool(folder('unused'), founders=0)
        port, first = free_port(), cluster.endpoints()[0]
        assert 'no pool yet' in pool.do('nodes', endpoints=first)
        told = pool.do('keyspace', 'create', 'orders', '--port', str(port), endpoints=first)
        addresses = ','.join(f'http://127.0.0.{n}:{port}' for n in (1, 2, 3))
        assert f'endpoints {addresses}' in told, told
        assert f'endpoints {addresses}' in pool.do('keyspace', 'show', 'orders', endpoints=first)
        assert ','.join('http://' + each for each in cluster.endpoints()) in pool.do('keyspace', 'show', 'default', endpoints=first)
        Gateway(f'127.0.0.1:{port}').put('k', 'orders')
        assert Gateway(f'127.0.0.3:{port}').get('k') == 'orders' and Gateway(first).get('k') is None
    finally:
        cluster.end()


def test_keyspaces_are_created_changed_and_dropped() -> None:
    with Pool(folder('life')) as pool:
        port = pool.create('a', '--protocol', 'multi_paxos', '--set', 'quota=1MiB')
        pool['n1'].at(port).put('k', 'first life')
        for flags, why in ((('a', '--port', str(free_port())), "a keyspace 'a' already"),
                           (('b', '--port', str(port)), f"keyspace 'a' has port {port}"),
                           (('b', '--port', str(pool.peer)), 'in use'),
                           (('b/c', '--port', '1'), 'letters, digits'),
                           (('b', '--port', str(free_port()), '--replicas', '4'), '4 replicas need as many nodes'),
                           (('b', '--port', '1', '--protocol', 'pbft'), 'trusts its nodes'),
                           (('b', '--port', '1', '--model', 'nosuch'), 'keyspace.model'),
                           (('b', '--port', '1', '--set', 'qouta=1'), 'qouta'),
                           (('b', '--port', '1', '--set', 'quota'), 'KEY=VALUE')):
            assert why in (told := pool.refused('keyspace', 'create', *flags)), told
        assert 'under zab now' in pool.do('keyspace', 'set', 'a', '--protocol', 'zab')
        assert 'the pool chooses' in pool.refused('member', 'remove', 'n2', endpoints=f'127.0.0.1:{port}')
        assert 'does not run the pool' in pool.refused('keyspace', 'drop', 'default', '--yes', endpoints=f'127.0.0.1:{port}')
        assert 'database space exceeded' in pool.refused('put', 'large', 'x' * 100_000, endpoints=fill(pool['n1'], port))
        pool.do('put', 'other', 'keyspaces go on')
        assert '--yes' in pool.refused('keyspace', 'drop', 'a')
        assert 'stays' in pool.refused('keyspace', 'drop', 'default', '--yes')
        pool.do('keyspace', 'drop', 'a', '--yes')
        for node in pool.running():
            wait_for('the state to be erased', lambda node=node: len(node.seats()) == 1)  # the directory's
        pool.do('keyspace', 'create', 'a', '--port', str(port), '--replicas', '1')
        for node in pool.running():
            assert wait_for('the second life', lambda node=node: [node.at(port).get('k')]) == [None]


def fill(node: Node, port: int) -> str:
    for n in range(10):
        node.at(port).put(f'large{n}', 'x' * 100_000)
    return f'{node.host}:{port}'


def test_a_node_without_a_replica_serves_watches_leases_and_sessions() -> None:
    with Pool(folder('relay')) as pool:
        etcd, zoo = pool.create('e', '--replicas', '1'), pool.create('z', '--replicas', '1', '--model', 'zookeeper')
        places = pool.places()
        bare = next(node for node in pool.running() if node.name not in places['e'])
        watch = http.client.HTTPConnection(bare.host, etcd, timeout=30)
        watch.request('POST', '/v3/watch', json.dumps({'create_request': {'key': b64('k')}}))
        events = watch.getresponse()
        assert json.loads(events.readline())['result']['created']
        lease = bare.at(etcd).call('/v3/lease/grant', {'TTL': 2})['ID']
        bare.at(etcd).call('/v3/kv/put', {'key': b64('k'), 'value': b64('x' * 1_000_000), 'lease': lease})
        assert len(json.loads(events.readline())['result']['events'][0]['kv']['value']) > 1_000_000
        assert json.loads(events.readline())['result']['events'][0]['type'] == 'DELETE'  # no sleep while a lease runs

        bare = next(node for node in pool.running() if node.name not in places['z'])
        near, far = (KazooClient(f'{node.host}:{zoo}') for node in (bare, pool[places['z'][0]]))
        for client in (near, far):
            client.start(30)
        near.create('/mine', b'near', ephemeral=True)
        gone = threading.Event()
        assert far.get('/mine', watch=lambda _: gone.set())[0] == b'near'
        near.stop()
        assert gone.wait(30)
        far.stop()


def test_a_node_joins_takes_its_share_and_keyspaces_move_away_and_back() -> None:
    with Pool(folder('moves'), zones='abc') as pool:
        ports = {name: pool.create(name, '--protocol', name) for name in ('raft', 'multi_paxos', 'zab', 'paxos')}
        pool['n1'].at(ports['raft']).put('large', 'x' * 1_000_000)
        with Writer(pool, ports['raft']), Writer(pool, ports['zab']), Writer(pool, pool.port):
            assert 'add a node first' in pool.refused('node', 'drain', 'n3')
            pool.join('m', '--zone', 'c')
            wait_for('its share', lambda: sum('m' in at for at in pool.places().values()) >= 2, 90)
            assert 'holds no replica' in pool.do('node', 'drain', 'n3')
            assert all(at == ['m', 'n1', 'n2'] for at in pool.places().values()), pool.places()
            wait_for('n3 to be empty', lambda: not os.listdir(os.path.join(pool['n3'].data, 'state')))
            stop(pool['n3'].process)
            assert read(pool['n3'].start(), pool.port, 'first') == 'put'
            assert os.listdir(os.path.join(pool['n3'].data, 'state')) == []
            pool.do('node', 'resume', 'n3')
            pool.do('node', 'remove', 'm')
            assert pool['m'].process.wait(60) == REMOVED
            assert all(at == ['n1', 'n2', 'n3'] for at in pool.places().values()), pool.places()
        assert pool['m'].start().process.wait(60) == REMOVED
        for node in pool.running():
            node.kill()
        for name in ('n2', 'n3'):
            pool[name].start()
        assert len(read(pool['n3'], ports['raft'], 'large')) == 1_000_000
        assert read(pool['n3'], pool.port, 'first') == 'put'


def test_replicas_of_a_dead_node_are_built_again_and_a_lost_disk_is_replaced() -> None:
    with Pool(folder('dead'), node='rebuild_after = "2s"') as pool:
        port = pool.create('a')
        pool.join('spare', '--rebuild-after', '2s')
        with Writer(pool, port):
            pool['n1'].kill()
            wait_for('the news', lambda: pool.states()['n1'] == 'dead', 90)
            wait_for('new replicas', lambda: all(at == ['n2', 'n3', 'spare'] for at in pool.places().values()), 90)
            assert read(pool['n1'].start(), pool.port, 'first') == 'put'
            wait_for('its old state to go', lambda: not os.path.exists(os.path.join(pool['n1'].data, 'state', 'default')))

            old = pool['spare']
            before = {node['id'] for node in pool.survey()['nodes']}
            old.kill()
            shutil.rmtree(os.path.join(old.data, 'log'))
            assert old.start().process.wait(60) == 1 and f'empty {old.data}, and from now on' in old.log()
            shutil.rmtree(old.data)
            pool.join('spare', '--rebuild-after', '2s', host=old.host)
            wait_for('the old node to be forgotten',
                     lambda: len(now := {node['id'] for node in pool.survey()['nodes']}) == 4 and now != before, 90)


def test_idle_keyspaces_sleep_and_serve_without_the_directory() -> None:
    with Pool(folder('sleep'), keyspace=PATIENT) as pool:
        alone, shared = pool.create('alone', '--replicas', '1'), pool.create('shared')
        pool['n1'].at(shared).put('k', 'v')

        def asleep() -> dict[str, bool]:
            return {each['name']: each.get('asleep', False) for each in pool.survey()['keyspaces']}
        wait_for('sleep', lambda: asleep() == {'default': False, 'alone': True, 'shared': True}, 60)
        assert [node.at(shared).get('k') for node in pool.running()] == ['v'] * 3

        home = pool[pool.places()['alone'][0]]
        home.at(alone).put('k', 'alone')
        for node in pool.running():
            node.kill()
        assert read(home.start(), alone, 'k') == 'alone'
        # After the crash, the keyspace whose login guards the pool needs its quorum once.
        assert 'has not caught up with a quorum' in pool.refused('nodes')
        other = next(node for node in pool.nodes.values() if node is not home).start()
        assert read(home, pool.port, 'first') == 'put'
        other.kill()
        wait_for('a survey without a quorum', lambda: sorted(pool.states().values()) == ['alive', 'dead', 'dead'], 120)


def test_a_replica_whose_state_is_lost_stops_alone_and_is_built_again() -> None:
    with Pool(folder('lost')) as pool:
        port = pool.create('a', '--set', 'flush_after_entries=100')
        gateway = pool['n1'].at(port)
        for n in range(250):
            gateway.put('k', str(n))
        victim = pool['n2']
        seat = os.path.join(victim.data, 'state', victim.seats()[-1])
        wait_for('a flush', lambda: os.listdir(seat))
        stop(victim.process)
        for name in os.listdir(seat):
            with open(os.path.join(seat, name), 'r+b') as file:
                file.seek(40)
                file.write(b'damage')
        assert read(victim.start(), pool.port, 'first') == 'put'
        assert read(victim, port, 'k') == '249'
        wait_for('another seat', lambda: not os.path.exists(seat) and pool.places()['a'] == ['n1', 'n2', 'n3'], 90)
        assert wait_for('its data', lambda: victim.at(port).get('k', serializable=True)) == '249'


def test_a_port_that_is_taken_at_one_node_is_opened_later() -> None:
    with Pool(folder('taken')) as pool, socket.socket() as squatter:
        port = free_port()
        squatter.bind(('127.0.0.3', port))
        squatter.listen()
        pool.do('keyspace', 'create', 'a', '--port', str(port), endpoints=f'127.0.0.1:{pool.port}')
        pool['n1'].at(port).put('k', 'v')
        wait_for('a warning', lambda: 'It is tried again' in pool['n3'].log())
        squatter.close()
        assert read(pool['n3'], port, 'k') == 'v'


if __name__ == '__main__':
    try:
        sys.exit(run([test for name, test in list(globals().items())
                      if name.startswith('test_') and all(word in name for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
