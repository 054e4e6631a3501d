#!/usr/bin/env python3
"""docs/guide/far-apart.md on real processes: delays, placement, levels of reads, and a witness."""
import base64
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from typing import Any

from cluster import QUORATE, Cluster, Gateway, b64, free_port, run, serving, stop, wait_for
from pool import Pool, read
from sites import Sites

FOLDER = tempfile.mkdtemp(prefix='quorate-far-')


def verb(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([QUORATE, *words], text=True, timeout=60, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          cwd=FOLDER, check=False)


def place(endpoint: str) -> Any:
    done = verb('place', '--json', '--endpoints', endpoint)
    if done.returncode != 0:
        raise ValueError(done.stdout)
    return json.loads(done.stdout)


def roles(endpoint: str) -> list[str]:
    return [member['role'] for member in place(endpoint)['members']]


def read_at(endpoint: str, level: str, key: str, header: str = 'Quorate-Read') -> str | None:
    connection = http.client.HTTPConnection(endpoint, timeout=20)
    connection.request('POST', '/v3/kv/range', json.dumps({'key': b64(key)}), {header: level} if level else {})
    answer = json.loads(connection.getresponse().read())
    connection.close()
    if 'header' not in answer:
        raise ValueError(answer['message'])
    return base64.b64decode(answer['kvs'][0]['value']).decode() if 'kvs' in answer else None


def put(endpoint: str, key: str, value: str) -> int:
    return int(wait_for('a put', lambda: Gateway(endpoint).put(key, value))['header']['revision'])


def regions_delay_the_links_and_time_outs_follow() -> None:
    cluster = Cluster(os.path.join(FOLDER, 'regions'), '--regions', 'Tokyo, sao-paulo,frankfurt')
    try:
        first, second, _ = cluster.endpoints()
        put(first, 'k', 'v')
        assert wait_for('a read', lambda: Gateway(second).get('k')) == 'v'

        def measured() -> Any:  # the time-out follows a round trip at the next sounding
            chart = place(first)
            known = all(None not in member['round_trips_ms'] for member in chart['members'])
            return known and chart['timeout_ms'] > 243 and chart
        chart = wait_for('all round trips', measured)
        assert [member['region'] for member in chart['members']] == ['tokyo', 'sao-paulo', 'frankfurt'], chart
        trips = chart['members'][0]['round_trips_ms']
        assert trips[1] >= 267 and trips[2] >= 243, trips
        assert chart['adaptive'], chart
        wait_for('advice', lambda: 'Writes are fastest under' in verb('place', '--endpoints', first).stdout)
    finally:
        cluster.end()


def each_level_of_reads() -> None:
    with Sites(os.path.join(FOLDER, 'levels'), ['', '', ''], 'reads = "stale=1h"') as sites:
        first, _, last = sites.endpoints
        revision = put(first, 'k', 'one')
        for level in ('linearizable', 'lease', 'stale=0', f'revision={revision}', 'local', ''):
            assert wait_for(level, lambda at=level: read_at(last, at, 'k')) == 'one', level
        wait_for('a flag', lambda: verb('get', 'k', '--read', ' Stale = 200ms', '--endpoints', last).stdout == 'k\none\n')

        seen: list[str | None] = []
        early = threading.Thread(target=lambda: seen.append(
            wait_for('a later revision', lambda: read_at(last, f'revision={revision + 50}', 'later'))))
        early.start()
        while put(first, 'later', 'v') < revision + 50:
            revision_now = Gateway(first).status()['header']['revision']
            assert not seen or int(revision_now) >= revision + 50, 'it was answered too early'
        early.join()
        assert seen and seen[0] is not None

        for i in (0, 1):
            sites.processes[i].send_signal(signal.SIGSTOP)
        try:
            for level in ('local', 'stale=1h', f'revision={revision}', ''):
                assert read_at(last, level, 'k', 'Grpc-Metadata-Quorate-Read') == 'one', level
            assert verb('get', 'k', '--read', 'local', '--endpoints', last).stdout == 'k\none\n'
            wait_for('its promise to end', lambda: 'leader' not in Gateway(last).status())
            for level in ('linearizable', 'lease', 'stale=1ms'):
                done = verb('get', 'k', '--read', level, '--endpoints', last, '--command-timeout', '1s')
                assert done.returncode == 1, done
        finally:
            for i in (0, 1):
                sites.processes[i].send_signal(signal.SIGCONT)
        try:
            raise AssertionError(read_at(last, 'soon', 'k'))
        except ValueError as error:
            assert 'quorate-read: a level of reads is' in str(error), error


def the_lead_goes_where_it_is_pinned() -> None:
    nodes = ['region = "east"\npriority = 9', 'region = "east"', 'region = "west"']
    with Sites(os.path.join(FOLDER, 'pinned'), nodes, 'leader = "west"\nprotocol = "auto"') as sites:
        wait_for('the west to lead', lambda: roles(sites.endpoints[0])[2] == 'leader', 120)
        wait_for('a reason', lambda: 'no change would pay' in place(sites.endpoints[2])['choice'], 120)
        sites.kill(2)
        wait_for('the higher priority to lead', lambda: roles(sites.endpoints[1])[0] == 'leader', 120)


def a_witness_brings_its_tail_to_a_member_that_is_behind() -> None:
    with Sites(os.path.join(FOLDER, 'witness'), ['', '', 'witness = true']) as sites:
        first, second, third = sites.endpoints
        serving(first, second)
        wait_for('the witness to be known', lambda: roles(first)[2] == 'witness')
        sites.kill(1)
        for i in range(50):
            put(first, f'key/{i}', 'v')
        sites.kill(0)
        sites.start(1)
        put(second, 'key/last', 'v')
        assert len(wait_for('a read', lambda: Gateway(second).keys('key/'))) == 51
        wait_for('the full member to lead', lambda: roles(second)[1] == 'leader')
        assert verb('get', 'key/1', '--endpoints', third, '--command-timeout', '1s').returncode != 0
        sites.start(0)
        assert len(wait_for('a read', lambda: Gateway(first).keys('key/'))) == 51


def a_pool_over_regions_needs_no_setting() -> None:
    cluster = Cluster(os.path.join(FOLDER, 'far-pool'), '--regions', 'tokyo,sao-paulo,frankfurt')
    try:
        first = cluster.endpoints()[0]
        port = free_port()

        def survey() -> Any:
            return json.loads(verb('keyspace', 'list', '--json', '--endpoints', first).stdout)
        wait_for('a keyspace', lambda: verb('keyspace', 'create', 'far', '--port', str(port), '--endpoints', first) and
                 'far' in [each['name'] for each in survey().get('keyspaces', [])], 120)
        put(f'127.0.0.1:{port}', 'k', 'v')

        def at_rest() -> bool:
            pool = survey()
            groups = [pool['directory'], *(each for each in pool['keyspaces'] if each['name'] == 'far')]
            return all(each.get('asleep') for each in groups) and all(
                node['state'] == 'alive' and node.get('awake') == 1 for node in pool['nodes'])
        wait_for('all but the keyspace of the files to sleep', at_rest, 120, 0.5)
        assert wait_for('a read', lambda: Gateway(f'127.0.0.2:{port}').get('k')) == 'v'
    finally:
        cluster.end()


def a_pool_has_two_sites_and_a_witness() -> None:
    pool = Pool(os.path.join(FOLDER, 'witness-pool'), zones='abc')
    pool['n3'].arguments.append('--witness')
    with pool:
        at = f'127.0.0.1:{pool.port}'
        port = free_port()
        pool.do('keyspace', 'create', 'orders', '--port', str(port), endpoints=at)
        pool.do('keyspace', 'create', 'proven', '--port', str(free_port()), '--set', 'verifiable=true', endpoints=at)
        places = wait_for('a survey', pool.places)
        assert places['orders'] == ['n1', 'n2', 'n3'] and places['proven'] == ['n1', 'n2'], places
        assert 'has a witness' in pool.refused('keyspace', 'set', 'orders', '--protocol', 'paxos', endpoints=at)
        put(f'127.0.0.3:{port}', 'early', 'v')  # relayed

        # Another witness takes its place.
        token = pool.do('node', 'token', endpoints=at).strip()
        pool.nodes['w'] = pool.newcomer('w', '--token', token, '--zone', 'c', '--witness').start()
        wait_for('the new witness', lambda: pool.states().get('w') == 'alive', 60)
        pool.do('node', 'drain', 'n3', endpoints=at)
        wait_for('the move', lambda: pool.places()['orders'] == ['n1', 'n2', 'w'])
        for name in ('n1', 'n2'):  # a state that the new witness was sent is behind neither of them
            assert read(pool[name], port, 'early') == 'v'

        pool['n2'].kill()
        for i in range(20):
            put(f'127.0.0.1:{port}', f'key/{i}', 'v')
        pool['n1'].kill()
        pool['n2'].start()
        assert read(pool['n2'], port, 'key/19') == 'v' and read(pool['w'], port, 'early') == 'v'


def an_ensemble_has_a_witness_and_a_preferred_leader() -> None:
    ports = [free_port() for _ in range(3)]
    servers = ''.join(f'server.{i + 1}=127.0.0.1:{free_port()}:{free_port()}\n' for i in range(3))
    processes = []
    try:
        for i, keys in enumerate(['quorate.region=east', 'quorate.priority = 5 ', 'quorate.witness=TRUE']):
            data = os.path.join(FOLDER, f'zk{i}')
            os.mkdir(data)
            with open(data + '/myid', 'w', encoding='utf-8') as file:
                file.write(f'{i + 1}\n')
            with open(data + '.cfg', 'w', encoding='utf-8') as file:
                file.write(f'dataDir={data}\nclientPort={free_port()}\nclientPortAddress=127.0.0.1\n'
                           f'admin.serverAddress=127.0.0.1\nadmin.serverPort={ports[i]}\n{servers}{keys}\r\n')
            with open(data + '.log', 'wb') as log:
                processes.append(subprocess.Popen([QUORATE, 'serve', '--config', data + '.cfg'],
                                                  stdin=subprocess.DEVNULL, stdout=log, stderr=log))
        first = f'127.0.0.1:{ports[0]}'
        wanted = {('server.1', 'voter', 'east'), ('server.2', 'leader', ''), ('server.3', 'witness', '')}
        wait_for('the roles', lambda: wanted == {(each['name'], each['role'], each['region'])
                                                 for each in place(first)['members']}, 120)
    finally:
        stop(*processes)


def place_asks_the_port_of_consul() -> None:
    with Sites(os.path.join(FOLDER, 'consul'), ['region = "east"'], 'model = "consul"') as sites:
        assert wait_for('the page', lambda: place(sites.endpoints[0]))['members'][0]['region'] == 'east'


def mistakes_are_named() -> None:
    def refused(node: str, keyspace: str) -> str:
        with open(os.path.join(FOLDER, 'wrong.toml'), 'w', encoding='utf-8') as file:
            file.write(f'[node]\nid = 1\ndata = "wrong"\n{node}\n'
                       f'[[keyspace]]\nname = "k"\nlisten = "127.0.0.1:{free_port()}"\n{keyspace}\n')
        done = verb('serve', '--config', 'wrong.toml')
        assert done.returncode != 0, done
        return done.stdout
    assert 'node.region: must be at most 64 letters' in refused('region = "São Paulo"', '')
    assert 'must be ID=TIME' in refused('delays = ["2"]', '')
    assert 'never keeps the lead' in refused('witness = true\npriority = 1', '')
    assert 'a witness can not run pbft' in refused('witness = true', 'protocol = "pbft"')
    assert 'stale needs a time' in refused('', 'reads = "stale"')
    assert 'only a request can name a revision' in refused('', 'reads = "revision=3"')
    assert '--region: must be at most' in verb('serve', '--name', 'n', '--region', 'São Paulo').stdout
    assert 'never keeps the lead' in verb('serve', '--name', 'n', '--witness', '--priority', '1').stdout
    assert 'a witness has no state' in verb('serve', '--name', 'n', '--witness', '--force-new-cluster').stdout
    assert 'no region is called "mars"' in verb('dev', '--regions', 'ohio,mars').stdout
    assert 'each of the 3 nodes' in verb('dev', '--nodes', '3', '--regions', 'ohio,ohio').stdout
    assert 'no region is called "mars"' in verb('place', '--regions', 'mars').stdout


def a_place_is_planned_without_a_cluster() -> None:
    planned = json.loads(verb('place', '--json', '--regions', 'virginia,ohio,oregon,ireland,tokyo').stdout)
    assert planned['quorum'] == 3 and planned['members'][0]['commits_ms'] == [0, 10.5, 70.5, 72.5, 152.4], planned


def main() -> int:
    tests = [regions_delay_the_links_and_time_outs_follow, each_level_of_reads, the_lead_goes_where_it_is_pinned,
             a_witness_brings_its_tail_to_a_member_that_is_behind, a_pool_over_regions_needs_no_setting,
             a_pool_has_two_sites_and_a_witness, an_ensemble_has_a_witness_and_a_preferred_leader,
             place_asks_the_port_of_consul, mistakes_are_named,
             a_place_is_planned_without_a_cluster]
    try:
        return int(run([test for test in tests if all(word in test.__name__ for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
