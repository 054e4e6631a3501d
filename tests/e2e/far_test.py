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

from cluster import QUORATE, Cluster, Gateway, b64, free_port, run, serving, wait_for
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

        def measured() -> Any:
            chart = place(first)
            return all(None not in member['round_trips_ms'] for member in chart['members']) and chart
        chart = wait_for('all round trips', measured)
        assert [member['region'] for member in chart['members']] == ['tokyo', 'sao-paulo', 'frankfurt'], chart
        trips = chart['members'][0]['round_trips_ms']
        assert trips[1] >= 267 and trips[2] >= 243, trips
        assert chart['adaptive'] and chart['timeout_ms'] > 243, chart
        assert 'Writes are fastest under' in verb('place', '--endpoints', first).stdout
    finally:
        cluster.end()


def each_level_of_reads() -> None:
    with Sites(os.path.join(FOLDER, 'levels'), ['', '', ''], 'reads = "stale=1h"') as sites:
        first, _, last = sites.endpoints
        revision = put(first, 'k', 'one')
        for level in ('linearizable', 'lease', 'stale=0', f'revision={revision}', 'local', ''):
            assert wait_for(level, lambda at=level: read_at(last, at, 'k')) == 'one', level
        assert verb('get', 'k', '--read', ' Stale = 200ms', '--endpoints', last).stdout == 'k\none\n'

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
        wait_for('the full member to lead', lambda: roles(third)[1] == 'leader')
        assert verb('get', 'key/1', '--endpoints', third, '--command-timeout', '1s').returncode != 0
        sites.start(0)
        assert len(wait_for('a read', lambda: Gateway(first).keys('key/'))) == 51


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
    assert 'no region is called "mars"' in verb('dev', '--regions', 'ohio,mars').stdout
    assert 'each of the 3 nodes' in verb('dev', '--nodes', '3', '--regions', 'ohio,ohio').stdout
    assert 'no region is called "mars"' in verb('place', '--regions', 'mars').stdout


def a_place_is_planned_without_a_cluster() -> None:
    planned = json.loads(verb('place', '--json', '--regions', 'virginia,ohio,oregon,ireland,tokyo').stdout)
    assert planned['quorum'] == 3 and planned['members'][0]['commits_ms'] == [0, 10.5, 70.5, 72.5, 152.4], planned


def main() -> int:
    tests = [regions_delay_the_links_and_time_outs_follow, each_level_of_reads, the_lead_goes_where_it_is_pinned,
             a_witness_brings_its_tail_to_a_member_that_is_behind, mistakes_are_named,
             a_place_is_planned_without_a_cluster]
    try:
        return int(run([test for test in tests if all(word in test.__name__ for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
