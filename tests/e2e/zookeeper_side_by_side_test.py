#!/usr/bin/env python3
"""Debian's ZooKeeper and ours are asked the same, at random, and must say the same: errors, paths, stats, children,
events. What may differ is left out: the time of day, the first zxid, ids of sessions, and the order of lists."""
import base64
import hashlib
import os
import random
import shutil
import socket
import struct
import subprocess
import sys
import tempfile

from cluster import QUORATE, free_port, run, stop, wait_for

JAR = '/usr/share/java/zookeeper.jar'
SEEDS = int(os.environ.get('SEEDS', '40'))
REQUESTS = int(os.environ.get('REQUESTS', '150'))
TEMPORARY = tempfile.mkdtemp(prefix='quorate-side-by-side-')

CREATE, DELETE, EXISTS, GET, SET, GET_ACL, SET_ACL, LIST, SYNC, LIST2, CHECK, MULTI, CREATE2 = 1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 15
CHECK_WATCHES, REMOVE_WATCHES, CONTAINER, TTL, MULTI_READ = 17, 18, 19, 21, 22
SET_WATCHES, EPHEMERALS, COUNT, SET_WATCHES2, ADD_WATCH, CLOSE, ERROR = 101, 103, 104, 105, 106, -11, -1
WORLD = [(31, 'world', 'anyone')]
AUTH, SUPER = 100, 'super:secret'
SUPER_DIGEST = ('DigestAuthenticationProvider.superDigest=super:' +
                base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode())


def number(value):
    return struct.pack('>i', value)


def long(value):
    return struct.pack('>q', value)


def text(value):
    return number(-1) if value is None else number(len(value.encode())) + value.encode()


def flag(value):
    return b'\1' if value else b'\0'


def acl(entries):
    return number(len(entries)) + b''.join(number(p) + text(scheme) + text(who) for p, scheme, who in entries)


class Reader:
    def __init__(self, data):
        self.data = data

    def take(self, size):
        taken, self.data = self.data[:size], self.data[size:]
        assert len(taken) == size, 'an answer that ends too early'
        return taken

    def number(self):
        return struct.unpack('>i', self.take(4))[0]

    def long(self):
        return struct.unpack('>q', self.take(8))[0]

    def text(self):
        size = self.number()
        return None if size < 0 else self.take(size)

    def texts(self):
        return sorted(self.text() for _ in range(self.number()))


class Client:
    """A session; what it is answered is told in a way that two servers have in common."""

    def __init__(self, port, server):
        self.server = server
        self.socket = socket.create_connection(('127.0.0.1', port), timeout=30)
        self.socket.sendall(self.framed(number(0) + long(0) + number(20000) + long(0) + number(16) + bytes(16) + flag(False)))
        reply = Reader(self.frame())
        reply.take(8)
        server.sessions.append(reply.long())
        self.xid = 0
        self.events = []

    @staticmethod
    def framed(data):
        return number(len(data)) + data

    def frame(self):
        return self.exactly(struct.unpack('>i', self.exactly(4))[0])

    def exactly(self, size):
        data = b''
        while len(data) < size:
            part = self.socket.recv(size - len(data))
            if not part:
                raise ConnectionError('the connection was closed')
            data += part
        return data

    def ask(self, kind, body):
        self.xid += 1
        self.socket.sendall(self.framed(number(self.xid) + number(kind) + body))
        while True:
            reply = Reader(self.frame())
            xid, zxid, error = reply.number(), reply.long(), reply.number()
            if xid == -1:
                self.events.append((reply.number(), reply.number(), reply.text()))
                continue
            assert xid == self.xid, (xid, self.xid)
            self.server.first = self.server.first or zxid
            answer = self.record(kind, reply) if error == 0 else None
            assert not reply.data, f'{reply.data!r} behind the answer to {kind}'
            return zxid - self.server.first, error, answer

    def zxid(self, zxid):
        return zxid - self.server.first if zxid > 0 else zxid

    def stat(self, reply):
        created, modified, _, _ = (reply.long() for _ in range(4))
        versions = [reply.number() for _ in range(3)]
        owner, length, children, by_child = reply.long(), reply.number(), reply.number(), reply.long()
        if owner in self.server.sessions:
            owner = self.server.sessions.index(owner) + 1
        return self.zxid(created), self.zxid(modified), versions, owner, length, children, self.zxid(by_child)

    def record(self, kind, reply):
        if kind in (EXISTS, SET, SET_ACL):
            return self.stat(reply)
        if kind in (CREATE, SYNC):
            return reply.text()
        if kind in (CREATE2, CONTAINER, TTL, GET):
            return reply.text(), self.stat(reply)
        if kind in (LIST, EPHEMERALS):
            return reply.texts()
        if kind == LIST2:
            return reply.texts(), self.stat(reply)
        if kind == GET_ACL:
            return [(reply.number(), reply.text(), reply.text()) for _ in range(reply.number())], self.stat(reply)
        if kind in (COUNT, ADD_WATCH, ERROR):
            return reply.number()
        if kind in (MULTI, MULTI_READ):
            parts = []
            while True:
                part, done, error = reply.number(), reply.take(1), reply.number()
                if done != b'\0':
                    return parts
                parts.append((part, error, self.record(part, reply)))
        return None


class Server:
    def __init__(self):
        self.sessions = []
        self.first = 0


def draw_path(draw):
    if draw.random() < 0.04:
        return draw.choice(['/', '', 'a', '/a/', '//a', '/a//b', '/a/../b', '/a\0b', '/zookeeper', '/zookeeper/quota', '/\x01',
                            '/\ue000', '/zookeeper/config', '/none/a'])
    return ''.join(f'/{draw.randrange(3)}' for _ in range(draw.randint(1, 3)))


def draw_acl(draw):
    return draw.choice([WORLD] * 12 + [[], [(1, 'world', 'anyone')], [(31, 'auth', '')], [(31, 'digest', 'a:b')],
                                       [(31, 'digest', 'a')], [(31, 'ip', '127.0.0.1')], [(31, 'ip', '127.0.0.0/8')],
                                       [(31, 'ip', 'here')], [(31, 'world', 'me')], WORLD + WORLD, [(15, 'none', 'x')]])


def draw_change(draw):
    path, version = text(draw_path(draw)), number(draw.choice([-1, -1, -1, 0, 1, 2]))
    data = text(draw.choice([None, '', 'x', 'yy']))
    kind = draw.choice([CREATE, CREATE2, CREATE2, CREATE2, CONTAINER, TTL, SET, SET, DELETE, DELETE, CHECK])
    if kind in (CREATE, CREATE2):
        return kind, path + data + acl(draw_acl(draw)) + number(draw.choice([0, 0, 0, 1, 2, 3, 5, 7, -1]))
    if kind == CONTAINER:
        return kind, path + data + acl(draw_acl(draw)) + number(4)
    if kind == TTL:
        return kind, path + data + acl(draw_acl(draw)) + number(draw.choice([5, 6, 0])) + long(draw.choice([0, 10**9, 1 << 40]))
    return kind, path + (data if kind == SET else b'') + version


def in_parts(parts):
    return b''.join(number(kind) + flag(False) + number(-1) + body for kind, body in parts) + number(-1) + flag(True) + number(-1)


def draw_request(draw):
    path, watch = text(draw_path(draw)), flag(draw.once and draw.random() < 0.4)
    choice = draw.random()
    if choice < 0.5:
        kind, body = draw_change(draw)
        return (SET, text('/') + text('x') + number(-1)) if kind == CHECK else (kind, body)  # never asked alone
    if choice < 0.6:
        return MULTI, in_parts([draw_change(draw) for _ in range(draw.randint(0, 4))])
    if choice < 0.8:
        return draw.choice([EXISTS, GET, LIST, LIST2]), path + watch
    kind = draw.choice([GET_ACL, SET_ACL, SYNC, COUNT, EPHEMERALS, ADD_WATCH, REMOVE_WATCHES, MULTI_READ])
    if (kind, path) in ((COUNT, text('')), (EPHEMERALS, text('/\x01'))):  # see docs/guide/from-zookeeper.md
        return kind, text('/')
    if kind == SET_ACL:
        return kind, path + acl(draw_acl(draw)) + number(draw.choice([-1, -1, 0, 1]))
    if kind == ADD_WATCH and draw.once:
        return EXISTS, path + flag(True)
    if kind == ADD_WATCH:
        return kind, path + number(draw.recursive)
    if kind == REMOVE_WATCHES:
        return kind, path + number(draw.randint(1, 3) if draw.once else 3)
    if kind == MULTI_READ:
        return kind, in_parts([(draw.choice([GET, LIST]), text(draw_path(draw)) + flag(False)) for _ in range(3)])
    return kind, path


def told(client, kind, body):
    try:
        return client.ask(kind, body)
    except ConnectionError as end:
        return f'nothing: {type(end).__name__}'


def same_answers_to_the_same_requests():
    ports = [free_port(), free_port()]
    processes = []
    for name, port in zip(('theirs', 'ours'), ports):
        folder = os.path.join(TEMPORARY, name)
        os.makedirs(folder)
        with open(folder + '.cfg', 'w', encoding='utf-8') as file:
            file.write(f'tickTime=2000\ndataDir={folder}\nclientPort={port}\nclientPortAddress=127.0.0.1\n'
                       f'admin.enableServer=false\nmaxClientCnxns=0\n{SUPER_DIGEST}\n')
        command = [QUORATE, 'serve', '--config', folder + '.cfg']
        if name == 'theirs':
            command = ['java', '-Xmx256m', '-Dzookeeper.extendedTypesEnabled=true', '-Dzookeeper.forceSync=no', '-cp', JAR,
                       '-XX:TieredStopAtLevel=1', '-Dznode.container.checkIntervalMs=86400000',
                       'org.apache.zookeeper.server.ZooKeeperServerMain', folder + '.cfg']
        with open(folder + '.log', 'wb') as log:
            processes.append(subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL))
    try:
        for port in ports:
            client = wait_for(f'port {port}', lambda port=port: Client(port, Server()), 60)
            client.ask(CLOSE, b'')  # the end of a session has a zxid, too
        for seed in range(SEEDS):
            compare(seed, ports)
    finally:
        stop(*processes)


def compare(seed, ports):
    draw = random.Random(seed)
    draw.once = seed % 2 == 0  # only since 3.9 one path can be watched once and for good, each for itself
    draw.recursive = seed % 4 == 1  # likewise for the two kinds of persistent watches
    servers = [Server(), Server()]
    clients = [[Client(port, server) for port, server in zip(ports, servers)] for _ in range(2)]
    for step in range(REQUESTS):
        kind, body = draw_request(draw)
        pair = draw.choice(clients)
        theirs, ours = (told(client, kind, body) for client in pair)
        assert theirs == ours, f'seed {seed}, request {step}, {kind} {body}:\n  theirs {theirs}\n  ours   {ours}'
        if isinstance(theirs, str):
            break
    for pair in clients:  # theirs may come while another client is answered
        theirs, ours = (told(client, SYNC, text('/')) and sorted(client.events) for client in pair)
        assert theirs == ours, f'seed {seed}: events\n  theirs {theirs}\n  ours   {ours}'
    clean = [[Client(port, server) for port, server in zip(ports, servers)]]
    for pair in clients + clean:
        for client in pair:
            if client not in clean[0]:
                told(client, CLOSE, b'')
    for client in clean[0]:
        # Without this, one access list on the root would make all later sequences end in NoAuth.
        client.ask(AUTH, number(0) + text('digest') + text(SUPER))
        assert client.ask(SET_ACL, text('/') + acl(WORLD) + number(-1))[1] == 0
        remove_all(client, '/')
        told(client, CLOSE, b'')


def remove_all(client, path):
    _, error, children = client.ask(LIST, text(path) + flag(False))
    for child in children if error == 0 else []:
        remove_all(client, path.rstrip('/') + '/' + child.decode())
    if path not in ('/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'):
        client.ask(DELETE, text(path) + number(-1))


def main():
    missing = [tool for tool in ('java', JAR) if not (shutil.which(tool) or os.path.exists(tool))]
    if missing:
        print(f'{" and ".join(missing)} not here (apt install zookeeper): nothing was compared')
        return 0
    try:
        return run([same_answers_to_the_same_requests])
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
