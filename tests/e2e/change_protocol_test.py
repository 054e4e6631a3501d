#!/usr/bin/env python3
"""The protocol of a keyspace: changed while clients write, kept by the data, and agreed on by the members."""
import os
import shutil
import subprocess
import sys
import tempfile
import threading

from cluster import QUORATE, Gateway, b64, free_port, run, serving, stop, wait_for
from load import contended_lock, progress, watched_writers

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')


class Node:
    def __init__(self, folder, number):
        self.number, self.peer, self.client, self.process = number, free_port(), f'127.0.0.1:{free_port()}', None
        self.path = os.path.join(TEMPORARY, folder, f'n{number}')
        os.makedirs(os.path.dirname(self.path), exist_ok=True)

    def start(self, members, protocol='raft', keyspace='default', program=QUORATE, more=''):
        peers = ', '.join(f'"{m.number}=127.0.0.1:{m.peer}"' for m in members)
        with open(self.path + '.toml', 'w', encoding='utf-8') as file:
            file.write(f'[node]\nid = {self.number}\ndata = "{self.path}"\npeers = [{peers}]\n[[keyspace]]\n'
                       f'name = "{keyspace}"\nprotocol = "{protocol}"\nlisten = "{self.client}"\n{more}')
        with open(self.path + '.log', 'wb') as log:
            self.process = subprocess.Popen([program, 'serve', '--config', self.path + '.toml'], stdout=log, stderr=log,
                                            stdin=subprocess.DEVNULL)

    def log(self):
        with open(self.path + '.log', encoding='utf-8') as file:
            return file.read()

    def kill(self):
        self.process.kill()
        self.process.wait()


def keyspace(node, *words):
    return subprocess.run([QUORATE, 'keyspace', *words, '--endpoints', node.client, '--command-timeout', '30s'],
                          capture_output=True, text=True, timeout=60, check=False)


def change(node, protocol):
    """As an operator does it: what ended in doubt is asked for once more."""
    def done():
        answer = keyspace(node, 'set', 'default', '--protocol', protocol)
        named = f'is under {protocol} now' in answer.stdout
        assert named or answer.returncode != 0, f'asked for {protocol}: {answer.stdout}'
        return named or print(answer.stderr, end='')
    wait_for(f'{protocol} to carry the keyspace', done, 60)


def changes_under_load():
    nodes = [Node('load', number) for number in (1, 2, 3)]
    try:
        for node in nodes:
            node.start(nodes)
        serving(*(node.client for node in nodes))
        first = Gateway(nodes[0].client, 10)
        lease = first.call('/v3/lease/grant', {'TTL': 600})['ID']
        first.call('/v3/kv/put', {'key': b64('leased'), 'value': b64('x'), 'lease': lease})
        with contended_lock(nodes[0]), watched_writers(nodes) as writers:
            for node, protocol in ((nodes[0], 'multi_paxos'), (nodes[1], 'raft')):
                change(node, protocol)
                progress(writers)
            print('the longest pause of a writer, ms:', round(1000 * max(w.pause for w in writers)))
            nodes[2].kill()  # it misses two changes, and more
            for protocol in ('paxos', 'raft', 'multi_paxos'):
                change(nodes[0], protocol)
            nodes[2].start(nodes)
            serving(nodes[2].client)
            killer = threading.Timer(0.01, nodes[1].kill)  # in the midst of one
            killer.start()
            change(nodes[0], 'raft')
            killer.join()
            nodes[1].start(nodes)
            serving(*(node.client for node in nodes))
        for node in nodes:
            assert 'protocol raft, generation 6' in keyspace(node, 'show', 'default').stdout
            assert Gateway(node.client, 10).get('leased') == 'x'
    finally:
        stop(*(node.process for node in nodes))


def refused(node, members, *words, **how):
    node.start(members, **how)
    assert node.process.wait(30) != 0
    for word in words:
        assert word in node.log(), node.log()


def the_data_keeps_its_protocol_and_its_name():
    node = Node('alone', 1)
    try:
        node.start([node])
        serving(node.client)
        Gateway(node.client).put('k', 'v')
        stop(node.process)
        refused(node, [node], 'its data is of the protocol "raft", the configuration says "paxos"', protocol='paxos')
        refused(node, [node], "holds the keyspace 'default', and the configuration has 'defualt' instead",
                keyspace='defualt')
        refused(node, [node], 'its data is of the model "etcd", the configuration says "zookeeper"',
                more='model = "zookeeper"\n')
        node.start([node])
        serving(node.client)
        change(node, 'paxos')
        assert 'there is no protocol "paxoz"; there are: ' in keyspace(node, 'set', 'default', '--protocol',
                                                                       'paxoz').stderr
        stop(node.process)
        node.start([node])  # the file says raft still
        serving(node.client)
        assert Gateway(node.client).get('k') == 'v'
        assert 'default, paxos, 1, 1' in keyspace(node, 'list').stdout
    finally:
        stop(node.process)


def members_that_do_not_agree_do_not_connect():
    nodes = [Node('apart', number) for number in (1, 2, 3)]
    try:
        nodes[0].start(nodes)
        nodes[1].start(nodes, protocol='paxos')
        nodes[2].start(nodes, keyspace='defualt')
        wait_for('both to be refused', lambda: "is of the protocol raft at node 1, and of paxos at node 2" in
                 nodes[0].log() and "node 1 has the keyspace 'default', and node 3 has 'defualt' instead" in nodes[0].log())
        stop(nodes[2].process)
        shutil.rmtree(nodes[2].path)
        nodes[2].start(nodes, more='model = "zookeeper"\n')
        wait_for('the model to be refused', lambda: 'the model etcd at node 1, and zookeeper at node 3' in nodes[0].log())
        assert 'at node 2: configure the same for all, and empty the data directory' in nodes[0].log()
        stop(nodes[1].process)
        shutil.rmtree(nodes[1].path)
        nodes[1].start(nodes, more=f'[[keyspace]]\nname = "locks"\nlisten = "127.0.0.1:{free_port()}"\n')
        serving(nodes[0].client, nodes[1].client)  # a keyspace may be added member by member
        wait_for('the lone keyspace to be told', lambda: 'keyspace locks: node 1 does not have it' in nodes[1].log())
    finally:
        stop(*(node.process for node in nodes))


def two_of_four_take_writes_with_a_flexible_quorum() -> None:
    nodes = [Node('flexible', number) for number in (1, 2, 3, 4)]
    # Two nodes can not elect a leader, so a busy machine must not depose the first one.
    options = 'election_timeout = "5s"\n[keyspace.options]\naccept_quorum = 2\n'
    try:
        refused(nodes[0], nodes, 'the protocol raft has no option "accept_quorum"', more=options)
        for node in nodes:
            node.start(nodes, 'multi_paxos', more=options)
        serving(*(node.client for node in nodes))
        leader = nodes[int(Gateway(nodes[0].client).status()['leader']) - 1]
        for node in [node for node in nodes if node is not leader][:2]:
            node.kill()
        wait_for('a write', lambda: Gateway(leader.client).put('k', 'v'))
        assert Gateway(leader.client, 30).get('k') == 'v'
    finally:
        stop(*(node.process for node in nodes))


def a_change_that_costs_tolerance_is_warned_of() -> None:
    nodes = [Node('tolerance', number) for number in (1, 2, 3)]
    try:
        for node in nodes:
            node.start(nodes)
        serving(*(node.client for node in nodes))

        def warning_of(protocol: str) -> str:
            done = wait_for('the change', lambda: (lambda done: done.returncode == 0 and done)(
                keyspace(nodes[0], 'set', 'default', '--protocol', protocol)), 90)
            return str(done.stderr)
        assert warning_of('zab') == ''
        assert 'Warning: with 3 voters a Byzantine protocol bears no fault' in warning_of('pbft')
        wait_for('the warning in every log', lambda: all('bears no fault' in node.log() for node in nodes))
    finally:
        stop(*(node.process for node in nodes))


if __name__ == '__main__':
    try:
        sys.exit(run([the_data_keeps_its_protocol_and_its_name, members_that_do_not_agree_do_not_connect,
                      changes_under_load, two_of_four_take_writes_with_a_flexible_quorum,
                      a_change_that_costs_tolerance_is_warned_of]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
