#!/usr/bin/env python3
"""Keyspaces under PBFT and HotStuff, as real processes. Clients ask honest nodes here.

A treacherous member is `QUORATE_TRAITORS=1 quorate-traitor ...`: see tests/traitor/traitor.cc.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from cluster import QUORATE, Gateway, b64, free_port, run, serving, stop, wait_for
from load import contended_lock, progress, watched_writers

TRAITOR = os.path.join(os.path.dirname(os.path.realpath(QUORATE)), 'quorate-traitor')


class Node:
    def __init__(self, folder: str, number: int) -> None:
        self.id, self.peer, self.client = number, f'127.0.0.1:{free_port()}', f'127.0.0.1:{free_port()}'
        self.data = os.path.join(folder, f'n{number}')
        self.process: subprocess.Popen[bytes] | None = None

    def start(self, members: list['Node'], protocol: str, *, lies: bool = False, join: bool = False,
              settings: str = '') -> None:
        peers = ', '.join(f'"{m.id}={m.peer}"' for m in members)
        with open(self.data + '.toml', 'w', encoding='utf-8') as file:
            file.write(f'[node]\nid = {self.id}\ndata = "{self.data}"\npeers = [{peers}]\njoin = {str(join).lower()}\n'
                       f'[[keyspace]]\nname = "default"\nprotocol = "{protocol}"\nlisten = "{self.client}"\n{settings}')
        with open(self.data + '.log', 'ab') as log:
            self.process = subprocess.Popen([TRAITOR if lies else QUORATE, 'serve', '--config', self.data + '.toml'],
                                            stdout=log, stderr=log, env={**os.environ, 'QUORATE_TRAITORS': str(self.id)})

    def kill(self) -> None:
        assert self.process
        self.process.kill()
        self.process.wait()

    def log(self) -> str:
        with contextlib.suppress(FileNotFoundError), open(self.data + '.log', encoding='utf-8') as file:
            return file.read()
        return ''

    def put(self, key: str, value: str) -> None:
        wait_for(f'a put at node {self.id}', lambda: Gateway(self.client, 10).put(key, value), 60)

    def get(self, key: str) -> str:
        return str(wait_for(f'{key} at node {self.id}', lambda: Gateway(self.client, 10).get(key), 60))

    def ask(self, *words: str) -> str:
        return subprocess.run([QUORATE, *words, '--endpoints', self.client, '--command-timeout', '20s'], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False).stdout

    def members(self) -> set[int]:
        listed = Gateway(self.client).call('/v3/cluster/member/list', {'linearizable': True})
        return {int(member['ID']) for member in listed['members']}


@contextlib.contextmanager
def machines(count: int) -> Iterator[list[Node]]:
    folder = tempfile.mkdtemp(prefix='quorate-e2e-')
    nodes = [Node(folder, number + 1) for number in range(count)]
    try:
        yield nodes
    except Exception:
        for node in nodes:
            print(f'--- node {node.id}\n{node.log()[-2500:]}')
        raise
    finally:
        stop(*(node.process for node in nodes))
        shutil.rmtree(folder)


def vote(voters: list[Node], *words: str) -> str:
    """The first vote is not enough. What the second member answers."""
    wait_for('the first vote', lambda: 'needs f + 1 votes' in voters[0].ask(*words), 60)
    return voters[1].ask(*words)


def bears_a_traitor(protocol: str) -> None:
    with machines(4) as nodes:
        for node in nodes:
            node.start(nodes, protocol, lies=node.id == 1)
        for number in range(20):
            nodes[1 + number % 3].put(f'k{number}', 'truth')
        assert [node.get('k19') for node in nodes[1:]] == ['truth'] * 3
        wait_for('the traitor to lie', lambda: Gateway(nodes[0].client).get('k0', serializable=True) == 'false')

        def leased() -> float:
            begun, gateway = time.monotonic(), Gateway(nodes[1].client, 10)
            lease = gateway.call('/v3/lease/grant', {'TTL': 2})['ID']
            gateway.call('/v3/kv/put', {'key': b64('leased'), 'value': b64('v'), 'lease': lease})
            return begun
        granted = wait_for('a lease', leased, 60)
        wait_for('the lease to end', lambda: Gateway(nodes[2].client).get('leased') is None, 90)
        assert time.monotonic() - granted >= 2, 'the lease ended early'

        for node in nodes[1:]:
            node.kill()
        for node in nodes[1:]:
            node.start(nodes, protocol)
        nodes[3].put('after', 'truth')
        assert [nodes[2].get(f'k{number}') for number in range(20)] == ['truth'] * 20


def pbft_bears_a_traitor() -> None:
    bears_a_traitor('pbft')


def hotstuff_bears_a_traitor() -> None:
    bears_a_traitor('hotstuff')


def a_member_is_replaced_by_two_votes() -> None:
    with machines(5) as nodes:
        *first, new = nodes
        for node in first:
            node.start(first, 'pbft')
        for node in first:
            node.put(f'large{node.id}', 'v' * 500_000)
        told = vote(nodes[1:], 'member', 'add', 'n5', '--peer-urls', 'http://' + new.peer)
        (new.id,) = wait_for(f'a fifth member ({told})', lambda: nodes[1].members() - {1, 2, 3, 4})
        new.start(nodes, 'pbft', join=True)
        assert new.get('large2') == 'v' * 500_000
        told = vote(nodes[3:], 'member', 'remove', '1')
        wait_for(f'node 1 to leave ({told})', lambda: 'the cluster has removed this member' in nodes[0].log())
        nodes[1].kill()
        new.kill()
        new.start(nodes, 'pbft', join=True)
        new.put('needed', 'now')
        assert nodes[2].get('needed') == 'now'


def the_protocol_changes_to_them_and_back() -> None:
    with machines(4) as nodes:
        for node in nodes:
            node.start(nodes, 'raft')
        serving(*(node.client for node in nodes))
        change = ('keyspace', 'set', 'default', '--protocol')
        with contended_lock(nodes[0]), watched_writers(nodes) as writers:
            wait_for('pbft', lambda: 'under pbft' in nodes[0].ask(*change, 'pbft'))
            for node in nodes:
                node.put('pbft', 'v')
            progress(writers)
            nodes[3].kill()
            vote(nodes, *change, 'hotstuff')
            nodes[2].put('hotstuff', 'v')
            nodes[3].start(nodes, 'raft')
            assert nodes[3].get('hotstuff') == 'v'
            progress(writers)
            vote(nodes, *change, 'raft')
            wait_for('the third change', lambda: 'raft from here on, generation 3' in nodes[3].log())
            nodes[3].put('raft', 'v')
        assert [nodes[0].get(key) for key in ('pbft', 'hotstuff', 'raft')] == ['v'] * 3


def a_node_with_another_key_is_kept_out() -> None:
    with machines(4) as nodes:
        listed = ''.join(f'{node.id} ' + subprocess.check_output([QUORATE, 'key', node.data], text=True) for node in nodes)
        shutil.rmtree(nodes[3].data)
        for node in nodes[:3]:
            with open(os.path.join(node.data, 'member.keys'), 'w', encoding='utf-8') as file:
                file.write(listed)
        for node in nodes:
            node.start(nodes, 'pbft')
        nodes[0].put('secret', 'v')
        wait_for('the refusal', lambda: all('node 4 shows the key' in node.log() for node in nodes[:3]))
        assert not any('peer 4: connected' in node.log() for node in nodes[:3])


if __name__ == '__main__':
    sys.exit(run([pbft_bears_a_traitor, hotstuff_bears_a_traitor, a_member_is_replaced_by_two_votes,
                  the_protocol_changes_to_them_and_back, a_node_with_another_key_is_kept_out]))
