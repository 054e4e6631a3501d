"""kazoo's recipes, with one client at each server. Each recipe loses the leader while clients hold or wait for something."""
import logging
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cluster import run, wait_for
from kazoo.client import KazooClient

logging.getLogger('kazoo').setLevel(logging.CRITICAL)
RETRY = {'max_tries': -1, 'max_delay': 0.2}
CLIENTS = [KazooClient(host, timeout=40, connection_retry=RETRY, command_retry=RETRY) for host in sys.argv[1].split(',')]
POOL = ThreadPoolExecutor(8)


def kill_leader() -> None:
    sessions = [client.client_id for client in CLIENTS]
    input('kill the leader\n')
    for client in CLIENTS:
        client.retry(client.sync, '/')
    assert [client.client_id for client in CLIENTS] == sessions, 'a new session instead of the old one'


def a_lock_has_one_holder() -> None:
    inside, enough = threading.Lock(), threading.Event()

    def work(client: KazooClient) -> None:
        rounds_afterwards = 0
        while rounds_afterwards < 5:
            with client.Lock('/lock'):
                assert inside.acquire(blocking=False), 'two holders'
                time.sleep(0.005)
                inside.release()
            rounds_afterwards += enough.is_set()

    workers = POOL.map(work, CLIENTS, timeout=120)
    wait_for('a holder', inside.locked)
    kill_leader()
    enough.set()
    list(workers)


def an_election_keeps_its_winner_and_its_order() -> None:
    winners, resign = [], threading.Event()

    def lead(name: str) -> None:
        winners.append(name)
        resign.wait(120)

    running = [POOL.submit(client.Election('/election', str(i)).run, lead, str(i)) for i, client in enumerate(CLIENTS)]
    contenders = CLIENTS[0].Election('/election').contenders
    wait_for('all contenders', lambda: winners and len(contenders()) == 3)
    order = contenders()
    kill_leader()
    assert winners == order[:1], winners
    resign.set()
    for each in running:
        each.result(60)
    assert winners == order, (winners, order)


def a_queue_gives_each_item_once() -> None:
    queues = [client.LockingQueue('/queue') for client in CLIENTS]
    items = [b'%d' % i for i in range(9)]
    queues[0].put_all(items)
    taken = []
    for turn in range(3):
        taken += [queue.get(60) for queue in queues]
        if turn == 1:
            kill_leader()
        assert all(queue.consume() for queue in queues)
    assert taken == items, taken


def a_barrier_holds_until_it_is_removed() -> None:
    def wait(client: KazooClient) -> None:
        client.sync('/')
        while client.retry(client.exists, '/barrier'):  # kazoo forgets its watches when it loses the connection
            client.retry(client.Barrier('/barrier').wait, 1)

    CLIENTS[0].Barrier('/barrier').create()
    waiting = [POOL.submit(client.retry, wait, client) for client in CLIENTS]
    barriers = [client.DoubleBarrier('/double', 3) for client in CLIENTS]
    list(POOL.map(lambda barrier: barrier.enter(), barriers, timeout=60))
    kill_leader()
    assert not any(each.done() for each in waiting) and all(barrier.participating for barrier in barriers)
    assert CLIENTS[1].Barrier('/barrier').remove()
    for each in waiting:
        each.result(60)
    list(POOL.map(lambda barrier: barrier.leave(), barriers, timeout=60))


def a_partitioner_gives_each_part_one_owner() -> None:
    parts = list(range(12))
    owners = [client.SetPartitioner('/parts', parts, identifier=str(i), time_boundary=0.5) for i, client in enumerate(CLIENTS)]

    def divided() -> bool:
        for owner in owners:
            assert not owner.failed
            if owner.release:
                owner.release_set()
        return all(owner.acquired for owner in owners) and sorted(part for owner in owners for part in owner) == parts

    wait_for('three owners', divided, 60)
    kill_leader()
    wait_for('three owners again', divided, 60)
    owners.pop().finish()
    wait_for('two owners', divided, 60)


if __name__ == '__main__':
    for one in CLIENTS:
        one.start(60)
    status = run([a_lock_has_one_holder, an_election_keeps_its_winner_and_its_order, a_queue_gives_each_item_once,
                  a_barrier_holds_until_it_is_removed, a_partitioner_gives_each_part_one_owner])
    for one in CLIENTS:
        one.stop()
    sys.exit(status)
