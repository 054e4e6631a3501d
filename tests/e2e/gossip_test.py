#!/usr/bin/env python3
"""A keyspace by gossip, as Redis's clients and its operators meet it."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

from certificates import Folder
from cluster import QUORATE, ROOT, alive, free_port, run, wait_for
from pool import PATIENT, REMOVED, Pool
from resp import Client, Node, Refused, dev_cluster, tool
from switchboard import Switchboard

import redis  # isort: skip

GOSSIP = 'protocol = "gossip"\n' + PATIENT
MARK = b'a mark in the log'


@contextmanager
def running(nodes: list[Node]) -> Iterator[None]:
    with ExitStack() as stack:
        for node in nodes:
            stack.enter_context(node)
        yield


def founders(folder: str, count: int, options: str = '', links: Switchboard | None = None) -> list[Node]:
    os.makedirs(folder, exist_ok=True)
    ports = [free_port() for _ in range(count)]
    peers = ', '.join(f'"{n}=127.0.0.1:{links.stand_before(n, port) if links else port}"' for n, port in enumerate(ports, 1))
    nodes = [Node(folder, f'n{n}', GOSSIP + options, f'id = {n}\npeers = [{peers}]\nlisten = "127.0.0.1:{port}"')
             for n, port in enumerate(ports, 1)]
    for node, port in zip(nodes, ports, strict=True):
        node.peer = port
    return nodes


def figures(nodes: list[Node], name: str) -> list[int]:
    return [int(Client(node.port).info()[name]) for node in nodes]


def fill(port: int, keys: int) -> None:
    assert Client(port)('mset', *(word for i in range(keys) for word in (f'key:{i}', i))) == 'OK'


def clients_work_and_one_node_of_three_takes_writes() -> None:
    with dev_cluster('--protocol', 'gossip') as (cluster, ports):
        rates = tool('redis-benchmark', '-p', ports[0], '-n', 200, '-c', 5, '-P', 4, '-r', 50, '--csv', '-t',
                     'ping,set,get,incr,sadd,hset,mset')
        assert len(rates.splitlines()) == 9 and 'WARN' not in rates, rates
        fill(ports[1], 300)
        assert len(set(tool('redis-cli', '-p', ports[2], '--scan', '--pattern', 'key:[1-9]*').split())) == 299
        library = redis.Redis(port=ports[1], db=3, decode_responses=True)
        assert library.pipeline(False).set('n', 1, ex=3600).incrbyfloat('n', 0.1).sadd('s', *range(500)).execute() == [True, 1.1, 500]
        assert len(set(library.sscan_iter('s', count=200))) == 500 and library.dbsize() == 2
        client = Client(ports[0])
        for line in (('set', 'k', 'v', 'nx'), ('multi',), ('watch', 'k'), ('append', 'k', 'v')):
            assert 'protocol raft' in client.refusal(*line)
        client.send(['multi'], ['set', 'half', 1], ['exec'])
        assert [client.typed()[0] for _ in range(3)] == ['-'] * 3 and client('exists', 'half') == 0
        for line in (('multi',), ('set', 'half', 1), ('exec',)):  # each in a packet of its own
            assert 'protocol raft' in client.refusal(*line)
        assert client('exists', 'half') == 0
        assert client('quorate', 'quorum') == [3, 2, 2] and 'from 1 to N' in client.refusal('quorate', 'quorum', 4, 1)
        for node in cluster.nodes[1:]:
            os.kill(node['pid'], signal.SIGKILL)
        wait_for('their end', lambda: not any(alive(node['pid']) for node in cluster.nodes[1:]))
        assert [client('incr', 'alone'), client('get', 'alone')] == [1, '1']
        assert client('quorate', 'quorum', 2, 2) == 'OK' and client.refusal('incr', 'alone').startswith('CLUSTERDOWN')
        assert [client('quorate', 'quorum', 1, 1), client('incr', 'alone'), client('get', 'alone')] == ['OK', 2, '2']


@contextmanager
def counting(connect: Callable[[], Client]) -> Iterator[None]:
    """Raises a counter until the block ends. Then each increment that was acknowledged must be in it, once."""
    acknowledged, unknown, over = 0, 0, False

    def count() -> None:
        nonlocal acknowledged, unknown
        while not over:
            try:
                connect()('incr', 'count')
                acknowledged += 1
            except (OSError, Refused):
                unknown += 1
            os.sched_yield()
    with ThreadPoolExecutor(1) as thread:
        counter = thread.submit(count)
        try:
            yield
        finally:
            over = True
        counter.result()
    wait_for('all increments', lambda: 0 < acknowledged <= int(connect()('get', 'count')) <= acknowledged + unknown)


def a_member_joins_and_another_leaves_while_it_serves() -> None:
    with tempfile.TemporaryDirectory() as folder:
        nodes = founders(folder, 3, '[keyspace.options]\nn = 2')
        new = Node(folder, 'n4', GOSSIP + '[keyspace.options]\nn = 2',
                   f'name = "n4"\njoin = true\nlisten = "127.0.0.1:PEER"\npeers = "1=127.0.0.1:{nodes[0].peer}"')
        with running(nodes[:2]), ExitStack() as stack:
            stack.callback(nodes[2].__enter__().process.kill)
            client, counter = Client(nodes[0].port), Client(nodes[1].port)
            wait_for('its admission', lambda: client('quorate', 'learner', f'127.0.0.1:{new.peer}'))
            fill(nodes[0].port, 300)
            with new, counting(lambda: counter):
                wait_for('its share', lambda: f'{new.peer} learner owning' in client('quorate', 'members'), 60)
                wait_for('a removal', lambda: client('quorate', 'remove', f'127.0.0.1:{nodes[2].peer}'))
                assert nodes[2].process.wait(90) == 3
                wait_for('two copies', lambda: sum(figures([*nodes[:2], new], 'rows')) == 2 * 301, 60)
                assert Client(new.port)('mget', *(f'key:{i}' for i in range(300))) == [str(i) for i in range(300)]


def a_lost_state_comes_back_and_a_backup_is_restored() -> None:
    with tempfile.TemporaryDirectory() as folder:
        nodes = founders(folder, 3, 'flush_after_entries = 100')
        metrics = free_port()
        nodes[2].config.write_text(nodes[2].config.read_text() + f'listen_metrics = "127.0.0.1:{metrics}"\n')
        with running(nodes[:2]):
            with nodes[2]:
                client = Client(nodes[2].port)
                for i in range(150):
                    assert client('hincrby', f'h{i % 50}', 'n', 1) == i // 50 + 1
                wait_for('a flush, behind which the log is cut', lambda: b'quorate_state_flush_duration_seconds_count 0' not in
                         urllib.request.urlopen(f'http://127.0.0.1:{metrics}/metrics').read(), 60)
                assert client('del', 'h0') == 1
                large = {f'field:{i}': 'v' * 100 for i in range(200)}  # it is stored in parts
                assert client('hset', 'h2', *(word for pair in large.items() for word in pair)) == 200
            shutil.rmtree(Path(folder, 'n3/state/default.data'))
            with nodes[2]:
                assert Client(nodes[2].port)('hincrby', 'h1', 'n', 1) == 4 and 'REPAIR' in nodes[2].log.read_text()
                wait_for('its data', lambda: figures(nodes, 'whole') == [1] * 3, 60)
                wait_for('no tombstone', lambda: figures(nodes, 'rows') == [49] * 3, 90)
                tool(QUORATE, 'snapshot', 'save', folder + '/backup', '--model', 'redis', '--command-timeout', '60s',
                     '--endpoints', f'127.0.0.1:{nodes[0].port}')
        assert '"totalKey":49' in tool(QUORATE, 'snapshot', 'status', folder + '/backup', '--json')
        restored = founders(folder + '/new', 2, '[keyspace.options]\nn = 1')
        for node in restored:
            tool(QUORATE, 'snapshot', 'restore', folder + '/backup', '--config', node.config)
        with running(restored):
            client = Client(restored[0].port)
            client('hincrby', 'h1', 'n', 1)  # its reply is wrong if the only owner is slow
            assert client('hget', 'h1', 'n') == '5'
            wait_for('one copy', lambda: sum(figures(restored, 'rows')) == 49, 60)
            library = redis.Redis(port=restored[1].port, decode_responses=True)
            library.hincrby('h2', 'n')
            assert library.hgetall('h2') == {**large, 'n': '4'}
        fails = ('sh', '-c', '! "$0" "$@"', QUORATE)
        assert 'fits the protocol gossip' in tool(*fails, 'snapshot', 'restore', folder + '/backup', '--config', Node(folder, 'r').config)
        assert 'at most n' in tool(*fails, 'serve', '--config', Node(folder, 'w', GOSSIP + 'options.w = 4').config)
        nodes[0].config.write_text(nodes[0].config.read_text().replace('"gossip"', '"raft"'))
        assert 'neither can become the other' in tool(*fails, 'serve', '--config', nodes[0].config)


def has_keys(port: int, keys: int) -> bool:
    return bool(Client(port)('mget', *(f'key:{i}' for i in range(keys))) == [str(i) for i in range(keys)])


def a_password_and_tls_guard_every_node() -> None:
    with tempfile.TemporaryDirectory() as folder:
        files = Folder(folder)
        files.authority('ca')
        files.certificate('node', 'ca')
        Path(folder, 'password').write_text('secret\n')
        nodes = founders(folder, 2, f'[keyspace.redis]\npassword_file = "{folder}/password"\n'
                                    f'[keyspace.tls]\ncertificate = "{folder}/node.pem"\nkey = "{folder}/node.key"\n')
        first, second = (('redis-cli', '-p', node.port, '--tls', '--cacert', files.file('ca.pem'), '--no-auth-warning') for node in nodes)
        with running(nodes):
            for line in ('get k', 'set k v', 'quorate quorum 1 1', 'quorate members', 'quorate snapshot'):
                assert 'NOAUTH' in tool(*first, *line.split()), line
            assert 'WRONGPASS' in tool(*second, 'auth', 'other')
            tool('redis-cli', '-p', nodes[0].port, 'ping', code=1)
            wait_for('a write', lambda: tool(*first, '-a', 'secret', 'set', 'k', 'v') == 'OK\n')
            assert tool(*second, '-a', 'secret', '-3', 'get', 'k') == 'v\n'


def n_changes_for_the_keyspace_and_for_a_connection() -> None:
    with tempfile.TemporaryDirectory() as folder:
        nodes = founders(folder, 3, 'options.n = 1')
        for before, n in ((1, 1), (1, 3), (3, 2)):
            for node in nodes:
                node.config.write_text(node.config.read_text().replace(f'options.n = {before}', f'options.n = {n}'))
            with running(nodes):
                if n == 1:
                    fill(nodes[0].port, 60)
                wait_for(f'{n} copies', lambda: sum(figures(nodes, 'rows')) == 60 * n and not any(figures(nodes, 'ring_moving')), 90)
                client = Client(nodes[1].port)
                assert client('quorate', 'quorum') == [n, n // 2 + 1, n // 2 + 1] and has_keys(nodes[2].port, 60)
                if n == 2:
                    assert [client('quorate', 'quorum', 2, 1, 2), client('quorate', 'quorum')] == ['OK', [2, 1, 2]]
                    assert 'options.n' in client.refusal('quorate', 'quorum', 3, 1, 1) and client('quorate', 'quorum') == [2, 1, 2]
                    assert 'from 1 to N, which is 1' in client.refusal('quorate', 'quorum', 1, 1, 2)
                    assert [client('quorate', 'quorum', 1, 1, 1), client('quorate', 'quorum')] == ['OK', [1, 1, 1]]
                    assert client('mset', *(word for i in range(30) for word in (f'once:{i}', i))) == 'OK'
                    wait_for('repair to make the other copy', lambda: sum(figures(nodes, 'rows')) == 2 * 90, 60)
                    assert [client('reset'), client('quorate', 'quorum')] == ['RESET', [2, 2, 2]]


def a_dead_member_is_removed() -> None:
    with tempfile.TemporaryDirectory() as folder:
        *others, dead = founders(folder, 3, 'options.n = 2')
        with running(others):
            with dead:
                fill(dead.port, 60)
                wait_for('two copies', lambda: sum(figures([*others, dead], 'rows')) == 120, 60)
            client = Client(others[0].port)
            wait_for('the charter in its log', lambda: min(figures(others, 'applied')) > 1)
            assert client('set', 'brief', 'v') == 'OK' and client('del', 'brief') == 1
            wait_for('a removal', lambda: client('quorate', 'remove', f'127.0.0.1:{dead.peer}'))
            wait_for('its end as a member', lambda: f':{dead.peer} ' not in client('quorate', 'members'), 90, 0.3)
            wait_for('all keys at both, and no tombstone', lambda: figures(others, 'rows') == [60, 60], 90, 0.3)
            assert has_keys(others[1].port, 60) and ends(dead)[0] == REMOVED


def ends(node: Node) -> tuple[int, str]:
    """Starts a node that must stop by itself. Gives its exit status and its log."""
    done = subprocess.run([QUORATE, 'serve', '--config', node.config], capture_output=True, text=True, timeout=90)
    return done.returncode, done.stdout + done.stderr


def damage(segment: Path) -> None:
    """Spoils a batch that holds no record (docs/design/formats.md). A node that may have lost a vote does not start."""
    content = segment.read_bytes()
    batch = next(each for each in content.split(b'WABT')[1:] if MARK in each and each[41] & 1)
    segment.write_bytes(content.replace(batch, batch.replace(MARK, MARK.upper())))


def a_damaged_log_is_mended_and_an_old_copy_stops() -> None:
    with tempfile.TemporaryDirectory() as folder:
        *others, third = nodes = founders(folder, 3)
        data = Path(folder, 'n3')
        with running(others):
            with third:
                client = Client(third.port)
                wait_for('a term on its disk', lambda: int(client.info()['applied']) > 1)
                assert client('quorate', 'quorum', 3, 3) == 'OK'
                for count in range(1, 21):
                    assert [client('set', 'doomed', MARK), client('incr', 'count')] == ['OK', count]
                third.process.kill()  # an orderly end would flush the state, and the log would not be needed
                third.process.wait()
                shutil.copytree(data, folder + '/old')
                damage(max(data.glob('log/wal-*')))
                third.__enter__()
                assert 'REPAIR' in third.log.read_text()
                client = Client(third.port)
                assert [client('incr', 'count'), client('get', 'doomed')] == [21, MARK.decode()]
                wait_for('its data', lambda: figures(nodes, 'whole') == [1] * 3 and figures(nodes, 'rows') == [2] * 3, 60)
                assert client('del', 'doomed') == 1
                wait_for('no tombstone', lambda: figures(nodes, 'rows') == [1] * 3, 90, 0.3)
            shutil.rmtree(data)
            os.rename(folder + '/old', data)
            status, log = ends(third)
            assert status != 0 and 'is an old copy' in log, log
            assert Client(others[0].port)('mget', 'doomed', 'count') == [None, '21'] and figures(others, 'rows') == [1, 1]


def a_pool_counts_its_requests_and_saves_it() -> None:
    with tempfile.TemporaryDirectory() as folder:
        with Pool(folder + '/old') as pool:
            port = pool.create('carts', '--model', 'redis', '--protocol', 'gossip', '--set', 'options.n=2')
            wait_for('a write', lambda: Client(port)('set', 'first', 'v'))
            fill(port, 60)
            client = Client(port, pool['n2'].host)

            def n2_has_most() -> bool:
                client.send(*[('get', 'first')] * 100)
                replies = [client.reply() for _ in range(100)]  # a slow owner may get the write late
                rates = {node['name']: int(node.get('requests_a_second', 0)) for node in json.loads(pool.do('nodes', '--json'))['nodes']}
                return replies == ['v'] * 100 and rates['n2'] > 10 + 2 * max(rates['n1'], rates['n3'])
            wait_for('the load of n2', n2_has_most, 60)
            members = sorted(line.split()[1] for line in Client(port)('quorate', 'members').splitlines())
            assert members == [f'{node.host}:{pool.peer}' for node in pool.running()], members
            assert '2 keyspaces saved' in pool.do('snapshot', 'save', '--all', folder + '/backup')
        new = Pool(folder + '/new')
        for node in new.nodes.values():
            tool(QUORATE, 'snapshot', 'restore', folder + '/backup', '--config', node.data + '.toml')
        with new:
            wait_for('its keys', lambda: has_keys(port, 60), 60)
            assert Client(port)('quorate', 'quorum') == [2, 2, 2]


def a_pool_places_and_moves_it() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        port = pool.create('carts', '--model', 'redis', '--protocol', 'gossip', '--replicas', '2', '--set', 'options.n=1')
        first = pool.places()['carts'][0]
        wait_for('a write', lambda: Client(port, pool[first].host)('mset', *(word for i in range(100) for word in (i, i))))
        pool.join('n4')
        pool.do('node', 'drain', first)
        assert first not in pool.places()['carts']
        wait_for('its seat to go', lambda: not any(name.endswith('.data') for name in pool[first].seats()))
        for node in pool.running():
            wait_for(f'all keys at {node.name}', lambda: Client(port, node.host)('dbsize') == 100)


def a_ring_in_a_pool_has_more_members_than_a_log_may() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, 11) as pool:
        assert '1 to 9 replicas' in pool.refused('keyspace', 'create', 'log', '--port', str(free_port()), '--replicas', '10')
        port = pool.create('carts', '--model', 'redis', '--protocol', 'gossip', '--replicas', '10')
        wait_for('a write', lambda: Client(port)('mset', *(word for i in range(200) for word in (f'key:{i}', i))), 60)
        pool.do('keyspace', 'set', 'carts', '--replicas', '11')

        def is_spread() -> bool:
            infos = [Client(port, node.host).info() for node in pool.running()]
            rows = [int(info['rows']) for info in infos]
            return all(info['ring_members'] == '11' and info['ring_moving'] == '0' for info in infos) and min(rows) > 0 and sum(rows) == 600
        wait_for('a share at each node', is_spread, 120, 0.5)
        assert has_keys(port, 200)


def both_sides_of_cap_are_shown() -> None:
    shown = tool(Path(ROOT, 'examples/cap/run'))
    assert 'raft kept 2 of 2 acknowledged writes' in shown and 'gossip kept 4 of 4 acknowledged writes' in shown, shown


if __name__ == '__main__':
    tests = [clients_work_and_one_node_of_three_takes_writes, a_member_joins_and_another_leaves_while_it_serves,
             a_lost_state_comes_back_and_a_backup_is_restored, a_password_and_tls_guard_every_node,
             n_changes_for_the_keyspace_and_for_a_connection, a_dead_member_is_removed,
             a_damaged_log_is_mended_and_an_old_copy_stops, a_pool_counts_its_requests_and_saves_it,
             a_pool_places_and_moves_it, a_ring_in_a_pool_has_more_members_than_a_log_may, both_sides_of_cap_are_shown]
    sys.exit(run([test for test in tests if all(word in test.__name__ for word in sys.argv[1:])]))
