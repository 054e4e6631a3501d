"""Clients that stay connected while a cluster changes: writers, a watch, and two contenders for a lock."""
import contextlib
import http.client
import json
import select
import threading
import time
from collections.abc import Iterator, Sequence
from typing import Protocol

from cluster import Gateway, b64, wait_for


class Node(Protocol):
    client: str


class Writer(threading.Thread):
    """Puts each key once. What fails is not repeated: it may have happened, or not."""

    def __init__(self, node, number):
        super().__init__()
        self.node, self.number, self.done, self.over, self.pause = node, number, [], False, 0

    def run(self):
        gateway, count, last = None, 0, time.monotonic()
        while not self.over:
            count += 1
            key = f'w{self.number}/{count}'
            try:
                gateway = gateway or Gateway(self.node.client, 10)
                gateway.put(key, 'x')
                self.done.append(key)
                self.pause, last = max(self.pause, time.monotonic() - last), time.monotonic()
            except (OSError, ValueError, http.client.HTTPException):
                gateway = None
                time.sleep(0.02)


def versions(node):
    answer = Gateway(node.client, 30).call('/v3/kv/range', {'key': b64('w'), 'range_end': b64('x')})
    return {kv['key']: kv['version'] for kv in answer.get('kvs', [])}


def each_write_once(nodes: Sequence[Node], writers: list[Writer]) -> int:
    """Ends the writers, and checks every node. Returns the number of acknowledged writes."""
    for writer in writers:
        writer.over = True
    for writer in writers:
        writer.join()
    done = {b64(key) for writer in writers for key in writer.done}
    assert len(done) > 100, len(done)
    for node in nodes:
        found = versions(node)
        assert not done - found.keys(), f'lost at {node.client}: {sorted(done - found.keys())[:5]}'
        assert set(found.values()) == {'1'}, 'done twice'
    return len(done)


def progress(writers: list[Writer]) -> None:
    goals = {writer: len(writer.done) + 20 for writer in writers}
    wait_for('writes through each node', lambda: all(len(writer.done) >= goal for writer, goal in goals.items()), 60)


@contextlib.contextmanager
def watched_writers(nodes: Sequence[Node]) -> Iterator[list[Writer]]:
    """Two writers at each node. One stream of the first node must show each of their writes once, in order."""
    watch = Gateway(nodes[0].client, 60).connection
    watch.request('POST', '/v3/watch', json.dumps({'create_request': {'key': b64('w'), 'range_end': b64('x')}}))
    results = (json.loads(line)['result'] for line in watch.getresponse())
    assert next(results)['created']
    seen: list[dict[str, str]] = []

    def follow() -> None:
        with contextlib.suppress(OSError, http.client.HTTPException, KeyError):  # the node stops in the end
            for result in results:
                seen.extend(event['kv'] for event in result.get('events', []))

    threading.Thread(target=follow, daemon=True).start()
    writers = [Writer(node, number) for number, node in enumerate([*nodes, *nodes])]
    try:
        for writer in writers:
            writer.start()
        progress(writers)
        yield writers
        progress(writers)
        each_write_once(nodes, writers)
    finally:
        for writer in writers:
            writer.over = True
    wait_for('the watch to show every write', lambda: versions(nodes[0]).keys() == {kv['key'] for kv in seen})
    revisions = [int(kv['mod_revision']) for kv in seen]
    assert revisions == sorted(set(revisions)), 'the watch repeated or reordered events'


@contextlib.contextmanager
def contended_lock(node: Node) -> Iterator[None]:
    """One client holds a lock. Another waits in one call, and must get the lock only when the first gives it up."""
    holder, waiter = Gateway(node.client, 60), Gateway(node.client, 60).connection
    first, second = ({'name': b64('lock'), 'lease': holder.call('/v3/lease/grant', {'TTL': 600})['ID']} for _ in range(2))
    key = holder.call('/v3/lock/lock', first)['key']
    waiter.request('POST', '/v3/lock/lock', json.dumps(second))
    wait_for('the second contender', lambda: len(holder.keys('lock/')) == 2)
    yield
    assert not select.select([waiter.sock], [], [], 0)[0], f'the wait ended early: {waiter.getresponse().read()!r}'
    Gateway(node.client, 60).call('/v3/lock/unlock', {'key': key})
    assert json.load(waiter.getresponse())['key'] != key
