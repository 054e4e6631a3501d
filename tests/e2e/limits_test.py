#!/usr/bin/env python3
"""What etcd serves is served in bounded memory. A limit that remains has a setting, and a line in the log."""
import hashlib
import http.client
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from cluster import QUORATE, Gateway, Server, b64, run, wait_for

FOLDER = tempfile.mkdtemp(prefix='limits-')
MIB = 1 << 20
KEYS, VALUE = 107, 'x' * 1_400_000
RANGE = {'key': b64('s/'), 'range_end': b64('s0')}


def small_node(tag: str) -> Server:
    """A node with 256 MiB, of which 32 are for answers."""
    node = Server(FOLDER, tag, start=False)
    file = os.path.join(FOLDER, tag + '.toml')
    with open(file, 'w', encoding='ascii') as config:
        config.write(f'[node]\nid = 1\ndata = "{node.data}"\nmemory = "256MiB"\n'
                     f'[[keyspace]]\nname = "main"\nlisten = "127.0.0.1:{node.client}"\n')
    node.command = [QUORATE, 'serve', '--config', file]
    node.begin()
    return node


def memory(node: Server) -> int:
    if 'QUORATE_SANITIZED' in os.environ:  # it keeps what is freed
        return 0
    with open(f'/proc/{node.process.pid}/statm', encoding='ascii') as file:
        return int(file.read().split()[1]) * resource.getpagesize()


def post(node: Server, path: str, body: str) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection('127.0.0.1', node.client, timeout=120)
    connection.request('POST', path, body)
    return connection.getresponse()


def etcdctl(node: Server, *words: str) -> bytes:
    return subprocess.run(['etcdctl', '--dial-timeout=30s', '--command-timeout=120s', f'--endpoints=127.0.0.1:{node.client}',
                           *words], capture_output=True, check=True, timeout=150).stdout


def lists_larger_than_the_memory_for_answers() -> None:
    """Four lists of 150 MB at once, and then a deletion that returns as much."""
    with small_node('lists') as node:
        gateway = Gateway(f'127.0.0.1:{node.client}', timeout=60)
        keys = [f's/{100 + i}' for i in range(KEYS)]
        for key in keys:
            gateway.put(key, VALUE)
        expected = hashlib.sha256(''.join(f'{key}\n{VALUE}\n' for key in keys).encode()).digest()

        def by_grpc() -> bool:
            return hashlib.sha256(etcdctl(node, 'get', 's/', '--prefix', '--limit=10000')).digest() == expected

        def by_json() -> bool:
            records = json.load(post(node, '/v3/kv/range', json.dumps(RANGE)))['kvs']
            return [kv['key'] for kv in records] == [b64(key) for key in keys] and records[-1]['value'] == b64(VALUE)

        before = memory(node)
        seen = []
        with ThreadPoolExecutor(4) as pool:
            lists = [pool.submit(way) for way in (by_grpc, by_json, by_grpc, by_json)]
            wait_for('the lists', lambda: seen.append(memory(node)) or all(one.done() for one in lists), 150)
        assert all(one.result() for one in lists)
        assert max(seen) - before < 100 * MIB, f'{(max(seen) - before) >> 20} MiB more'

        count, _, records = etcdctl(node, 'del', 's/', '--prefix', '--prev-kv').partition(b'\n')
        assert int(count) == KEYS and hashlib.sha256(records).digest() == expected
        assert not gateway.keys('s/')


def a_burst_of_keep_alives() -> None:
    with Server(FOLDER, 'burst') as node:
        node.gateway().call('/v3/lease/grant', {'ID': 1, 'TTL': 600})
        answers = post(node, '/v3/lease/keepalive', '{"ID":"1"}' * 50_000).read()
        assert answers.count(b'"TTL":"600"') == 50_000, answers[-300:]


def a_limit_that_strikes_names_its_setting() -> None:
    with Server(FOLDER, 'told', '--limits', 'watchers_per_stream=2', '--max-txn-ops', '1') as node:
        watch = post(node, '/v3/watch', json.dumps({'create_request': {'key': b64('k')}}) * 5)
        refused = [b'too many watchers' in watch.readline() for _ in range(5)]
        assert refused == [False, False, True, True, True], refused
        assert post(node, '/v3/kv/txn', json.dumps({'success': [{'requestRange': RANGE}] * 2})).status == 400
        wait_for('the log', lambda: '--max-txn-ops)' in node.log())
        lines = re.findall(r'client 127\.0\.0\.1:\d+: .*; the setting is ([\w.]+)', node.log())
        assert lines == ['keyspace.limits.watchers_per_stream', 'keyspace.max_txn_ops'], node.log()


if __name__ == '__main__':
    try:
        sys.exit(run([lists_larger_than_the_memory_for_answers, a_burst_of_keep_alives,
                      a_limit_that_strikes_names_its_setting]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
