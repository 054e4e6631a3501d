#!/usr/bin/env python3
"""ZooKeeper takes snapshots under a random load, and is killed in the middle of it. Some of its files are then lost or
damaged. The import must give the tree that ZooKeeper gives from the same files, or refuse as ZooKeeper does. ZooKeeper
must also start from an export with the same tree and sessions.

SEEDS sets the number of histories. ZOOKEEPER_CLASSPATH and ZOOKEEPER_RELEASE name another release than Debian's."""
import base64
import glob
import hashlib
import os
import random
import shutil
import struct
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from cluster import QUORATE, free_port, run, wait_for
from ensemble import CLOSE, CREATE, GET, JAR, OURS, SET, Session, create, request, sized, word

CLASSPATH = os.environ.get('ZOOKEEPER_CLASSPATH', JAR)
OLD = os.environ.get('ZOOKEEPER_RELEASE', '').startswith('3.4.')  # it has no containers, and no first snapshot
THEIRS = ('java', '-Xmx256m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Dznode.container.checkIntervalMs=86400000',
          '-Dzookeeper.jmx.log4j.disable=true', '-cp', CLASSPATH, 'org.apache.zookeeper.server.ZooKeeperServerMain')
DELETE, GET_ACL, SET_ACL, LIST, MULTI, CREATE2, CONTAINER, TTL, AUTH = 2, 6, 7, 8, 14, 15, 19, 21, 100
Tree = dict[str, tuple[bytes, bytes]]


def digest(login: str) -> str:
    return login.split(':')[0] + ':' + base64.b64encode(hashlib.sha1(login.encode()).digest()).decode()


def numbers(*values: int) -> bytes:
    return struct.pack(f'>{len(values)}i', *values)


class Server:
    """The files of one server, which either program may run."""

    def __init__(self, folder: str, log_apart: bool) -> None:
        self.folder, self.log_apart, self.port = folder, log_apart, free_port()
        self.data, self.config = folder + '/data', folder + '/zoo.cfg'
        self.log = folder + '/log' if log_apart else self.data
        os.makedirs(folder)
        self.configure(f'dataDir={self.data}', f'dataLogDir={self.log}', f'clientPort={self.port}', 'tickTime=2000',
                       'clientPortAddress=127.0.0.1', 'maxClientCnxns=0', 'maxSessionTimeout=3600000', 'snapCount=300',
                       'preAllocSize=256', 'forceSync=no', 'admin.enableServer=false', 'extendedTypesEnabled=true',
                       'DigestAuthenticationProvider.superDigest=' + digest('super:secret'))

    def configure(self, *lines: str) -> None:
        with open(self.config, 'a', encoding='utf-8') as file:
            print(*lines, sep='\n', file=file)

    def copy(self) -> 'Server':
        other = Server(tempfile.mkdtemp(dir=os.path.dirname(self.folder)) + '/copy', self.log_apart)
        for mine, its in {self.data: other.data, self.log: other.log}.items():
            shutil.copytree(mine, its)
        return other

    def files(self, kind: str) -> list[str]:
        found = glob.glob(f'{self.folder}/*/version-2/{kind}.*')
        return sorted(found, key=lambda path: int(os.path.basename(path).split('.')[1], 16))

    @contextmanager
    def running(self, program: tuple[str, ...]) -> Iterator[bool]:
        """Tells whether the program serves. It is killed afterwards."""
        with open(self.folder + '/output', 'ab') as output:
            process = subprocess.Popen([*program, self.config], stdout=output, stderr=output, stdin=subprocess.DEVNULL)
        try:
            wait_for('the server to serve or to end', lambda: process.poll() is not None or 'Mode' in word(self.port, 'srvr'), 120)
            yield process.poll() is None
        finally:
            process.kill()
            process.wait()

    def session(self) -> Session:
        session = Session(self.port).opened()
        session.socket.sendall(sized(numbers(-4, AUTH, 0) + sized(b'digest') + sized(b'super:secret')))
        session.frame()
        return session

    def tree(self) -> Tree:
        """Each node's data, stat and access list, as they come over the wire."""
        session, tree, level = self.session(), {}, ['/']
        while level:
            paths, level = level[:100], level[100:]
            for path in paths:
                name = sized(path.encode())
                session.socket.sendall(request(GET, name + b'\0') + request(GET_ACL, name) + request(LIST, name + b'\0'))
            for path in paths:
                tree[path] = (session.frame()[12:], session.frame()[12:])
                children = session.frame()[20:]
                while children:
                    end = 4 + int.from_bytes(children[:4], 'big')
                    level.append(path.rstrip('/') + '/' + children[4:end].decode())
                    children = children[end:]
        session.ask(request(CLOSE))
        session.disconnect()
        return {path: node for path, node in tree.items() if not (OLD and path.startswith('/zookeeper'))}

    def tree_under(self, program: tuple[str, ...]) -> Tree | None:
        with self.running(program) as serves:
            return self.tree() if serves else None

    def take_over(self, *options: str) -> tuple[bool, str]:
        return quorate('import', 'zookeeper', self.data, '--config', self.config, *options)


def quorate(*words: str) -> tuple[bool, str]:
    done = subprocess.run([QUORATE, *words], text=True, timeout=120, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode == 0, done.stdout


def draw_change(draw: random.Random, alone: bool) -> tuple[int, bytes]:
    path = sized(''.join(f'/{draw.randrange(4)}' for _ in range(draw.randint(1, 3))).encode())
    data = draw.choice([numbers(-1), sized(b''), sized(draw.randbytes(20))])
    scheme, who = draw.choice([('world', 'anyone'), ('ip', '10.0.0.0/8'), ('digest', digest(f'u{draw.randrange(9999)}:'))])
    acl = numbers(1, 31) + sized(scheme.encode()) + sized(who.encode())
    kinds = [CREATE, CREATE, DELETE, DELETE, DELETE, SET] + [SET_ACL] * alone + [CREATE2, CONTAINER, TTL] * (alone and not OLD)
    kind = draw.choice(kinds)
    flags = numbers(draw.choice([0] * 30 + [1, 1, 2, 3]))
    return kind, path + {DELETE: numbers(-1), SET: data + numbers(-1), SET_ACL: acl + numbers(-1),
                         CONTAINER: data + acl + numbers(4),
                         TTL: data + acl + struct.pack('>iq', 5, 10**9)}.get(kind, data + acl + flags)


def draw_request(draw: random.Random) -> bytes:
    if draw.random() < 0.9:
        return request(*draw_change(draw, True))
    parts = [draw_change(draw, False) for _ in range(2)]
    return request(MULTI, b''.join(struct.pack('>i?i', kind, False, -1) + body for kind, body in parts) +
                   struct.pack('>i?i', -1, True, -1))


def load(server: Server, draw: random.Random, rounds: int) -> list[Session]:
    """Gives the sessions that are still open. Each has 100 answers outstanding."""
    sessions = [server.session() for _ in range(3)]
    for turn in range(rounds + 1):
        if turn == rounds // 2:
            sessions[0].ask(request(CLOSE))
            sessions[0].disconnect()
            sessions[0] = server.session()
        for session in sessions:
            session.socket.sendall(b''.join(draw_request(draw) for _ in range(100)))
        for session in sessions * (100 if turn < rounds else 0):
            session.frame()
    return sessions


def differing(one: Tree | None, other: Tree | None) -> set[str]:
    assert one and other, 'a server did not start'
    return {path for path in one | other if one.get(path) != other.get(path)}


def lose_nothing(_: Server) -> None:
    pass


def drop_a_log_without_a_transaction(server: Server) -> None:
    """The kill may come just after a log was begun. Harm to the one before it would then be harm to the last."""
    with open(last := server.files('log')[-1], 'rb') as file:
        content = file.read()
    size = int.from_bytes(content[24:28], 'big')
    if size == 0 or content[28 + size:29 + size] != b'B':
        os.remove(last)


def tear_the_last_files(server: Server) -> None:
    snapshot = server.files('snapshot')[-1]
    os.truncate(snapshot, os.path.getsize(snapshot) // 2)
    with open(server.files('log')[-2], 'rb') as file:
        beginning = file.read(40)
    last = server.files('log')[-1]
    with open(last, 'r+b') as file:
        content, at = file.read(), 16
        while (size := int.from_bytes(content[at + 8:at + 12], 'big')) and content[at + 12 + size:at + 13 + size] == b'B':
            at += 13 + size
        file.seek(0)
        file.write(beginning[:16] + content[16:at] + beginning[16:] + bytes(len(content)))


def lose_all_snapshots(server: Server) -> None:
    for path in server.files('snapshot'):
        os.remove(path)
    if OLD:
        server.configure('snapshot.trust.empty=true')


def damage_a_record(server: Server) -> None:
    for path in server.files('snapshot')[1:]:
        os.remove(path)
    with open(server.files('log')[-2], 'r+b') as file:
        file.seek(16 + 12 + 20)  # the time of the first transaction
        file.write(b'\x7f')


def put_a_log_among_the_snapshots(server: Server) -> None:
    shutil.move(server.files('log')[0], server.data + '/version-2')


def compare(history: Server, harm: Callable[[Server], None], replayed: Tree | None) -> None:
    theirs, ours = history.copy(), history.copy()
    harm(theirs)
    harm(ours)
    expected = theirs.tree_under(THEIRS)
    # A snapshot that was taken under load may lack an access list, and ZooKeeper then does not start (ZOOKEEPER-4846).
    if expected is None and harm in (lose_nothing, tear_the_last_files):
        print(f'        {harm.__name__}: ZooKeeper fails on a snapshot of its own; the whole log decides')
        expected = replayed
        assert expected is not None
    taken, said = ours.take_over()
    assert taken == (expected is not None), f'{harm.__name__}: ZooKeeper {"starts" if expected else "refuses"}; {said}'
    if not taken:
        assert not os.path.exists(ours.data + '/identity')
        return
    tree = ours.tree_under(OURS)
    # ZooKeeper has known faults in replaying over a snapshot that was taken under load. The whole log decides then.
    wrong = differing(tree, expected) & differing(tree, replayed)
    assert not wrong, f'{harm.__name__}: {[(path, (tree or {}).get(path), (expected or {}).get(path)) for path in wrong][:3]}'
    if corrected := differing(tree, expected):
        print(f'        {harm.__name__}: ZooKeeper contradicts its own log at {sorted(corrected)[:5]}')


def a_missing_log_is_named(history: Server) -> None:
    """ZooKeeper itself starts here, and has lost transactions."""
    server = history.copy()
    for path in [*server.files('snapshot')[1:], server.files('log')[-2]]:
        os.remove(path)
    ends_empty = server.copy()
    os.truncate(ends_empty.files('log')[-1], 16)  # its header
    for each in (server, ends_empty):
        taken, said = each.take_over()
        assert not taken and 'are missing' in said, said
    taken, said = server.take_over('--incomplete')
    assert taken and 'are missing' in said and server.tree_under(OURS), said


def there_and_back(server: Server, draw: random.Random) -> None:
    taken, said = server.take_over('--dry-run')
    assert taken and 'Would take' in said and not os.path.exists(server.data + '/identity'), said
    assert server.take_over()[0]
    with server.running(OURS):
        sessions = load(server, draw, 2)
        for session in sessions * 100:
            session.zxid = int.from_bytes(session.frame()[4:12], 'big')
        server.session().ask(*(create(f'/large-{n}', draw.randbytes(700_000)) for n in range(3)))  # written in pieces
        before = server.tree()
        backup = server.folder + '/tree.db'
        assert quorate('znode', 'snapshot', backup, '--user', 'super:secret', '--endpoints', f'127.0.0.1:{server.port}')[0]
    export = ('export', 'zookeeper', server.data, '--to', server.data, *(('--log-dir', server.log) * server.log_apart))
    assert 'Move it away' in quorate(*export)[1]
    for directory in {server.data, server.log}:
        shutil.rmtree(directory + '/version-2')
    done, said = quorate(*export)
    assert done, said
    with server.running(THEIRS) as serves:
        assert serves and not differing(before, server.tree())
        for session in sessions:
            assert Session(server.port, session).opened().id == session.id, 'the session was not resumed'
    restored = Server(server.folder + '-restored', False)
    done, said = quorate('export', 'zookeeper', backup, '--to', restored.data)
    assert done and not differing(before, restored.tree_under(THEIRS)), said


def history_of(seed: int) -> Callable[[], None]:
    def test() -> None:
        draw = random.Random(seed)
        with tempfile.TemporaryDirectory() as folder:
            history = Server(folder + '/history', log_apart=seed % 2 == 0)
            stranger = Server(folder + '/stranger', False)
            if seed % 3 != 0:
                history.configure('snapshot.compression.method=' + ('gz', 'snappy')[seed % 3 - 1])
            with history.running(THEIRS) as serves:
                assert serves, 'ZooKeeper did not start'
                assert 'Stop it first' in history.take_over()[1]
                sessions = load(history, draw, draw.randint(10, 20))
                assert 'Stop ZooKeeper first' in quorate('import', 'zookeeper', history.data, '--log-dir', history.log,
                                                         '--config', stranger.config)[1]
                sessions[0].socket.sendall(b''.join(draw_request(draw) for _ in range(500)))
                for _ in range(draw.randrange(500)):
                    sessions[0].frame()
            with stranger.running(THEIRS):
                load(stranger, draw, 2)
            assert 'of different ensembles' in quorate('import', 'zookeeper', history.data, stranger.data, '--log-dir', history.log,
                                                       '--log-dir', stranger.log, '--config', stranger.config)[1]
            drop_a_log_without_a_transaction(history)
            from_the_start = history.copy()
            for path in from_the_start.files('snapshot'):
                if not os.path.basename(path).startswith('snapshot.0'):
                    os.remove(path)
            replayed = from_the_start.tree_under(THEIRS)
            for harm in (lose_nothing, tear_the_last_files, lose_all_snapshots, damage_a_record):
                compare(history, harm, replayed)
            if history.log_apart:
                compare(history, put_a_log_among_the_snapshots, replayed)
            a_missing_log_is_named(history)
            there_and_back(history, draw)

    test.__name__ = f'history {seed}'
    return test


if __name__ == '__main__':
    if not shutil.which('java') or not os.path.exists(JAR):
        print('ZooKeeper is not here (apt install zookeeper): nothing was compared')
        sys.exit(0)
    sys.exit(run([history_of(seed) for seed in range(int(os.environ.get('SEEDS', '1')))]))
