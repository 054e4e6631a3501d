#!/usr/bin/env python3
"""A node that starts from an old image of its disk stops, whatever its model and kind of keyspace, and no write is lost.
With a word, only the tests whose names hold it."""
import contextlib
import functools
import os
import re
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from cluster import run, stop, wait_for
from consul_cluster import Agent
from ensemble import znode
from ledger import Chain, Network, Wallet, genesis_for, request
from pool import PATIENT, Node, Pool
from resp import Client

LONG = 120  # seconds
ALICE = Wallet('alice')


@dataclass
class Store:
    """A cluster, and a client of its model. Both calls may be repeated, and return whether they succeeded."""
    nodes: list[Node]
    write: Callable[[Node, int], object]
    holds: Callable[[Node, int], object]

    def fill(self, node: Node, numbers: range) -> None:
        for number in numbers:
            wait_for(f'write {number} at {node.name}', lambda: self.write(node, number), LONG)  # noqa: B023

    def expect(self, node: Node, numbers: range) -> None:
        for number in numbers:
            wait_for(f'key {number} at {node.name}', lambda: self.holds(node, number), LONG)  # noqa: B023


@contextlib.contextmanager
def running(nodes: list[Node]) -> Iterator[None]:
    try:
        for node in nodes:
            node.start()
        yield
    except BaseException:
        for node in nodes:
            print(f'--- {node.name}', *node.log().splitlines()[-15:], sep='\n')
        raise
    finally:
        stop(*(node.process for node in nodes))


def take_image(node: Node) -> None:
    """Of a node that runs, as a snapshot of its volume would be."""
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    try:
        shutil.copytree(node.data, node.data + '.image')
    finally:
        node.process.send_signal(signal.SIGCONT)


def swap_with_image(node: Node) -> None:
    for old, new in (('', '.swap'), ('.image', ''), ('.swap', '.image')):
        os.rename(node.data + old, node.data + new)


def last_words(node: Node) -> str:
    """Of a node that is started, and refuses to go on."""
    assert node.start().process.wait(LONG) == 1
    return node.log().splitlines()[-1]


def an_old_image_stops(store: Store) -> None:
    *witnesses, absent, victim = store.nodes
    store.fill(victim, range(2))
    take_image(victim)
    absent.kill()  # so every quorum needs the victim, and one peer knows nothing of what follows
    store.fill(victim, range(2, 5))
    victim.kill()
    swap_with_image(victim)
    stop(*(node.process for node in witnesses))  # they must remember, and any leader is gone
    for node in (*witnesses, absent):
        node.start()
    store.expect(absent, range(5))
    assert 'is an old copy' in last_words(victim)
    assert 'outdated records why' in last_words(victim)
    store.fill(absent, range(5, 6))
    swap_with_image(victim)  # its latest data raises no alarm, although it was killed
    store.expect(victim.start(), range(6))
    assert not any('old copy' in node.log() for node in (*witnesses, absent))


def etcd_store(nodes: list[Node], port: int) -> Store:
    return Store(nodes, lambda node, n: node.at(port).put(f'{"az"[n % 2]}{n}', 'v'),
                 lambda node, n: node.at(port).get(f'{"az"[n % 2]}{n}') == 'v')


def redis_store(nodes: list[Node], port: int) -> Store:
    return Store(nodes, lambda node, n: Client(port, node.host)('set', n, 'v'),
                 lambda node, n: Client(port, node.host)('get', n) == 'v')


def consul_store(nodes: list[Node], port: int) -> Store:
    return Store(nodes, lambda node, n: Agent(port, node.host).call('PUT', f'kv/{n}', 'v').status == 200,
                 lambda node, n: Agent(port, node.host).call('GET', f'kv/{n}?consistent').status == 200)


def zookeeper_store(nodes: list[Node], port: int) -> Store:
    def holds(node: Node, number: int) -> bool:
        return znode(f'{node.host}:{port}', 'get', f'/{number}')[0] == 0
    return Store(nodes, lambda node, n: znode(f'{node.host}:{port}', 'create', f'/{n}', 'v')[0] == 0 or holds(node, n), holds)


def from_a_file(model: str, protocol: str, count: int, store: Callable[[list[Node], int], Store]) -> Callable[[], None]:
    def test() -> None:
        with tempfile.TemporaryDirectory() as folder:
            files = Pool(folder, count, keyspace=f'model = "{model}"\nprotocol = "{protocol}"\n{PATIENT}')
            nodes = list(files.nodes.values())
            with running(nodes):
                an_old_image_stops(store(nodes, files.port))
    test.__name__ = f'{model}_under_{protocol}'
    return test


def ledger_store(network: Network) -> Store:
    """Write number N is Alice's transaction with that nonce."""
    clients = {each.name: each for each in network.nodes}
    nodes = [Node(str(network.folder), each.name, '127.0.0.1') for each in network.nodes]
    for node in nodes:
        file = clients[node.name].config
        file.write_text(re.sub(r'(genesis|key_file) = "', rf'\1 = "{network.folder}/', file.read_text()))
        node.arguments = ['--config', str(file)]

    def holds(node: Node, number: int) -> bool:
        answer = clients[node.name].post(request('eth_getTransactionCount', ALICE.address, 'latest'))
        return int(answer.get('result', '0x0'), 16) > number

    def write(node: Node, number: int) -> bool:
        clients[node.name].post(request('eth_sendRawTransaction', ALICE.sign(number, ALICE.address, 1)))
        return holds(node, number)
    return Store(nodes, write, holds)


def ethereum_under_hotstuff() -> None:
    with Network(genesis_for(ALICE.address), 4, 'hotstuff') as network, running((store := ledger_store(network)).nodes):
        an_old_image_stops(store)


def ethereum_on_a_chain() -> None:
    with Chain(genesis_for(ALICE.address), 4, 'pos', blockMilliseconds=60) as network, running((store := ledger_store(network)).nodes):
        an_old_image_stops(store)


def shards_in_a_pool() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        port = pool.create('orders')
        wait_for('a split', lambda: pool.verb('shard', 'split', 'm', endpoints=f'127.0.0.1:{port}').returncode == 0, LONG)
        an_old_image_stops(etcd_store(pool.running(), port))


def images_of_all_nodes_start_once_the_marks_are_deleted() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        store = etcd_store(pool.running(), pool.port)
        for number, node in enumerate(store.nodes):
            store.fill(node, range(3 * number, 3 * number + 3))
            take_image(node)
        stop(*(node.process for node in store.nodes))
        for node in store.nodes:
            swap_with_image(node)
            os.remove(node.data + '/log/peer-marks')
            node.start()
        store.fill(store.nodes[0], range(10, 11))
        store.expect(store.nodes[0], range(3))


def an_empty_directory_is_noticed_when_the_others_return() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        witness, absent, victim = pool.running()
        absent.kill()
        etcd_store([], pool.port).fill(victim, range(2))
        stop(witness.process, victim.process)
        shutil.rmtree(victim.data)
        victim.start()
        wait_for('its start', lambda: victim.log().count(', start 1') == 2, LONG)
        witness.start()
        assert victim.process.wait(LONG) == 1 and 'has already been bootstrapped' in victim.log()
        witness.kill()  # it may still be starting


def validators_without_their_records_sign_nothing_twice() -> None:
    """Two of four lose their disks while the others are down. Together they could begin a chain of their own."""
    with Chain(genesis_for(ALICE.address), 4, 'pos', blockMilliseconds=60) as network:
        first, second, *emptied = network.start()
        first.send(ALICE.sign(0, ALICE.address, 1))
        wait_for('some votes', lambda: first.chain()['height'] > 12, LONG)
        stop(*(node.process for node in network.nodes))
        for node in emptied:
            shutil.rmtree(network.folder / node.name)
            node.log.write_text('')
            node.start()
        for node in emptied:
            wait_for('the other', node.serves, LONG)
        time.sleep(1.5)  # 25 slots, of which about half are theirs
        assert [node.chain()['height'] for node in emptied] == [0, 0]
        network.start()
        assert second.send(ALICE.sign(1, ALICE.address, 1))['status'] == '0x1'  # which is final only with their votes
        assert not any('equivocated' in node.log.read_text() for node in network.nodes)


def run_side_by_side(tests: list[Callable[[], None]]) -> int:
    """These tests mostly wait for elections."""
    def begun(test: Callable[[], None]) -> Callable[[], None]:
        future = threads.submit(test)
        return functools.wraps(test)(lambda: future.result())

    threads = ThreadPoolExecutor(3)
    try:
        return int(run([begun(test) for test in tests if ''.join(sys.argv[1:]) in test.__name__]))
    finally:
        threads.shutdown(cancel_futures=True)


TESTS = [from_a_file('etcd', 'raft', 3, etcd_store), from_a_file('zookeeper', 'zab', 3, zookeeper_store),
         from_a_file('consul', 'multi_paxos', 3, consul_store), from_a_file('redis', 'paxos', 3, redis_store),
         from_a_file('redis', 'gossip', 3, redis_store), from_a_file('etcd', 'pbft', 4, etcd_store),
         ethereum_under_hotstuff, ethereum_on_a_chain, shards_in_a_pool, images_of_all_nodes_start_once_the_marks_are_deleted,
         an_empty_directory_is_noticed_when_the_others_return, validators_without_their_records_sign_nothing_twice]

if __name__ == '__main__':
    sys.exit(run_side_by_side(TESTS))
