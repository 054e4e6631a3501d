#!/usr/bin/env python3
"""Debian's ZooKeeper is filled at random and killed; `quorate import zookeeper` takes its data over, and every node is as it
was, to the last number. Who had a session goes on with it. `quorate export zookeeper` leads back."""
import os
import random
import shutil
import signal
import socket
import subprocess
import sys

from cluster import QUORATE, free_port, run, stop, wait_for
from ensemble import OURS, THEIRS, Ensemble, Session, create, request, znode
from zookeeper_side_by_side_test import (CLOSE, CREATE, EXISTS, GET, GET_ACL, JAR, LIST, TEMPORARY, WORLD, Client, Reader, Server,
                                         acl, draw_request, flag, long, number, text, told)

CHANGES = 1500


class Known:
    """Of a server whose numbers are told as they are."""

    def __init__(self):
        self.sessions = []
        self.first = 1


def picture(port):
    """What every node holds."""
    client = Client(port, Known())
    nodes = {}
    rest = ['/']
    while rest:
        path = rest.pop()
        nodes[path] = [client.ask(kind, text(path) + flag(False))[1:] for kind in (GET, EXISTS)]
        nodes[path].append(client.ask(GET_ACL, text(path))[1:])
        _, error, children = client.ask(LIST, text(path) + flag(False))
        nodes[path].append((error, children))
        rest += [path.rstrip('/') + '/' + child.decode() for child in children or []]
    told(client, CLOSE, b'')
    return nodes


def begin(folder, command):
    with open(folder + '.log', 'ab') as log:
        return subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL)


def shake_hands(port, session, password):
    """The session that the server gives, its password, and the connection."""
    connection = socket.create_connection(('127.0.0.1', port), timeout=30)
    connection.sendall(Client.framed(number(0) + long(0) + number(600000) + long(session) + number(len(password)) + password +
                                     flag(False)))
    size = int.from_bytes(connection.recv(4, socket.MSG_WAITALL), 'big')
    reply = Reader(connection.recv(size, socket.MSG_WAITALL))
    reply.take(8)
    return reply.long(), reply.text(), connection


def the_data_of_a_server_that_was_killed_is_taken_over():
    port = free_port()
    folder = os.path.join(TEMPORARY, 'zk')
    os.makedirs(folder)
    with open(folder + '.cfg', 'w', encoding='utf-8') as file:
        file.write(f'tickTime=2000\ndataDir={folder}\nclientPort={port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n'
                   'maxClientCnxns=0\nmaxSessionTimeout=600000\n')
    server = begin(folder, ['java', '-Xmx256m', '-Dzookeeper.extendedTypesEnabled=true', '-Dzookeeper.snapCount=400', '-cp', JAR,
                            '-XX:TieredStopAtLevel=1', '-Dzookeeper.forceSync=no', '-Dznode.container.checkIntervalMs=86400000',
                            'org.apache.zookeeper.server.ZooKeeperServerMain', folder + '.cfg'])
    try:
        wait_for(f'port {port}', lambda: Client(port, Server()), 60)
        session, password, connection = shake_hands(port, 0, bytes(16))
        connection.sendall(Client.framed(number(1) + number(CREATE) + text('/mine') + text('x') + acl(WORLD) + number(1)))
        assert connection.recv(4, socket.MSG_WAITALL)
        draw = random.Random(1)
        draw.once = True
        client = Client(port, Server())
        for _ in range(CHANGES):
            told(client, *draw_request(draw))
        before = picture(port)
        assert '/mine' in before
        server.send_signal(signal.SIGKILL)
        server.wait()

        taken = subprocess.run([QUORATE, 'import', 'zookeeper', folder, '--config', folder + '.cfg'], capture_output=True,
                               text=True, timeout=60, check=False)
        assert taken.returncode == 0, taken.stderr
        assert f'Took {len(before)} nodes and ' in taken.stdout, taken.stdout
        server = begin(folder, [QUORATE, 'serve', '--config', folder + '.cfg'])
        wait_for(f'port {port}', lambda: Client(port, Server()), 60)
        after = picture(port)
        assert before.keys() == after.keys(), before.keys() ^ after.keys()
        for path, was in before.items():
            assert was == after[path], f'{path}:\n  was {was}\n  is  {after[path]}'

        again, _, connection = shake_hands(port, session, password)
        assert again == session, 'the session was not resumed'
        connection.sendall(Client.framed(number(1) + number(CLOSE)))
        wait_for('the end of its node', lambda: '/mine' not in picture(port), 10)
    finally:
        stop(server)


def take_over(servers: Ensemble, n: int, *sources: int, status: int = 0) -> str:
    done = subprocess.run([QUORATE, 'import', 'zookeeper', *map(servers.data, sources), '--config', servers.data(n) + '.cfg'],
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == status, done.stderr
    return done.stderr + done.stdout


def an_ensemble_with_a_lagging_server_is_taken_over_and_given_back() -> None:
    theirs = (THEIRS[0], '-XX:TieredStopAtLevel=1', *THEIRS[1:])  # starts sooner
    settings = 'maxSessionTimeout=600000\nsnapCount=100\npreAllocSize=64\nreconfigEnabled=true'
    with Ensemble(os.path.join(TEMPORARY, 'three'), settings, theirs) as servers:
        sessions = {n: Session(port).opened() for n, port in servers.ports.items()}
        for n, session in sessions.items():
            session.ask(create(f'/of-{n}', ephemeral=True), *(create(f'/early-{n}-{i}') for i in range(50)))
        lagging = servers.leader()
        servers.kill(lagging)
        ahead = servers.leader()
        servers.ready()
        writer = Session(servers.ports[ahead]).opened()
        writer.ask(*(create(f'/late-{i}', b'of the second epoch') for i in range(150)))
        before = picture(servers.ports[ahead])
        servers.kill(*servers.processes)

        for n in servers.ports:
            assert 'no majority' not in take_over(servers, n, lagging, ahead)
        servers.program = OURS
        servers.start(*servers.ports)
        servers.ready()
        for port in servers.ports.values():
            after = picture(port)
            assert {path for path in before | after if before.get(path) != after.get(path)} <= {'/zookeeper/config'}
        wait_for('the list of servers', lambda: servers.lines[3] in znode(servers.hosts(), 'config')[1])
        servers.replace_leader()
        for n, session in sessions.items():
            session.zxid = writer.zxid  # no answer may have a lower one
            resumed = Session(servers.ports[n % 3 + 1], session).opened()
            assert resumed.id == session.id, 'the session was not resumed'
            resumed.ask(create(f'/new-{n}'), request(CLOSE))
            assert 'does not exist' in znode(servers.hosts(), 'stat', f'/of-{n}')[1]

        servers.add(4)
        assert 'are of the same server' in take_over(servers, 4, lagging, lagging, status=6)
        assert '\nWarning: here are the data of 1 of 3 servers' in '\n' + take_over(servers, 4, lagging)
        del servers.ports[4]
        go_back(servers, theirs)


def go_back(servers: Ensemble, theirs: tuple[str, ...]) -> None:
    """The servers run Quorate. One lags; then all stop, and ZooKeeper goes on with the tree and a session."""
    back = os.path.join(servers.folder, 'back')

    def export(*sources: int) -> str:
        done = subprocess.run([QUORATE, 'export', 'zookeeper', *map(servers.data, sources), '--to', back], text=True,
                              timeout=60, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert (done.returncode == 0) == os.path.exists(back + '/version-2'), done.stdout
        return done.stdout

    assert 'Stop all servers first' in export(1, 2)
    servers.kill(1)
    servers.leader()
    servers.ready()
    session = Session(servers.ports[2]).opened()
    session.ask(create('/stays', ephemeral=True), *(create(f'/last-{i}') for i in range(50)))
    before = picture(servers.ports[2])
    servers.kill(2, 3)
    assert 'of different ensembles' in export(1, 4)
    assert '1 of 3 servers, which is no majority' in export(1)
    shutil.rmtree(back)
    said = export(1, 3)
    assert 'Warning' not in said and f'from {servers.data(3)} ' in said and servers.lines[3] in said, said

    for n in servers.ports:
        shutil.rmtree(servers.data(n) + '/version-2')
        shutil.copytree(back + '/version-2', servers.data(n) + '/version-2')
    servers.program = theirs
    servers.start(*servers.ports)
    servers.ready()
    for port in servers.ports.values():
        after = picture(port)
        assert {path for path in before | after if before.get(path) != after.get(path)} <= {'/zookeeper/config'}
    resumed = Session(servers.ports[1], session).opened()
    assert resumed.id == session.id, 'the session was not resumed'
    resumed.ask(create('/back'), request(CLOSE))
    assert '/stays' not in picture(servers.ports[1])


def main():
    missing = [tool for tool in ('java', JAR) if not (shutil.which(tool) or os.path.exists(tool))]
    if missing:
        print(f'{" and ".join(missing)} not here (apt install zookeeper): nothing was taken over')
        return 0
    try:
        return run([the_data_of_a_server_that_was_killed_is_taken_over,
                    an_ensemble_with_a_lagging_server_is_taken_over_and_given_back])
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
