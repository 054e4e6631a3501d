#!/usr/bin/env python3
"""Keyspaces on several reactors: under load, while everything else that a node does reaches across them."""
import contextlib
import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import urllib.request
from collections.abc import Callable, Iterator

from certificates import Folder
from cluster import QUORATE, free_port, run, wait_for
from pool import PATIENT, Node, Pool, Writer, read

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
from kazoo.client import KazooClient  # noqa: E402

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')


def table(name: str, port: int, more: str = '', scheme: str = '') -> str:
    return f'[[keyspace]]\nname = "{name}"\nlisten = "{scheme}HOST:{port}"\n{PATIENT}{more}'


def metrics(node: Node, port: int) -> str:
    with urllib.request.urlopen(f'http://{node.host}:{port}/metrics', timeout=30) as page:
        return str(page.read().decode())


def reactors(node: Node, port: int) -> int:
    return int(re.findall(r'^quorate_reactors (\d+)', metrics(node, port), re.MULTILINE)[0])


@contextlib.contextmanager
def again_and_again(step: Callable[[], object]) -> Iterator[None]:
    """Until the block ends. A step may fail while nodes come and go, and some must succeed."""
    over, succeeded = threading.Event(), threading.Event()

    def repeat() -> None:
        while not over.wait(0.02):
            with contextlib.suppress(OSError, subprocess.CalledProcessError):
                step()
                succeeded.set()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
        assert succeeded.wait(60)
    finally:
        over.set()
        thread.join()


def load(node: Node, port: int) -> contextlib.AbstractContextManager[None]:
    words = [QUORATE, 'bench', '--endpoints', f'{node.host}:{port}', '--mix', 'put=1,get=1', '--streams', '16', '--rate',
             '400', '--duration', '1s', '--warm-up', '0s']
    return again_and_again(lambda: subprocess.run(words, capture_output=True, check=True, timeout=120))


def test_keyspaces_of_the_file_serve_on_a_reactor_each() -> None:
    second, third, zoo = free_port(), free_port(), free_port()
    tables = PATIENT + table('second', second) + table('third', third) + table('zoo', zoo, 'model = "zookeeper"\n')
    with Pool(os.path.join(TEMPORARY, 'file'), node='cores = 4', keyspace=tables) as pool:
        n1, n2 = pool['n1'], pool['n2']
        assert reactors(n1, second) == 4
        with (Writer(pool, second), Writer(pool, third), load(n1, pool.port), load(n1, second), load(n2, third),
              again_and_again(lambda: metrics(n1, second)), again_and_again(lambda: metrics(n1, third))):
            pool.do('keyspace', 'set', 'third', '--protocol', 'zab', endpoints=f'{n1.host}:{second}')
            assert re.search(r'third\b.*\bzab', pool.do('keyspace', 'list', endpoints=f'{n1.host}:{second}'))
            client = KazooClient(f'{n1.host}:{zoo}', timeout=30)
            client.start(60)
            client.create('/kept', b'on a side')
            pool['n3'].kill()
            wait_for('a put without n3', lambda: n2.at(second).put('k', 'without n3'))
            pool['n3'].start()
            assert read(pool['n3'], second, 'k') == 'without n3'
            assert client.retry(client.get, '/kept')[0] == b'on a side'
            client.stop()


def test_replicas_come_and_go_on_busy_reactors() -> None:
    with Pool(os.path.join(TEMPORARY, 'pool'), node='cores = 3') as pool:
        n1 = pool['n1']
        assert reactors(n1, pool.port) == 1
        ports = [pool.create(f'k{n}', '--replicas', '2') for n in range(4)]
        with Writer(pool, ports[0]), Writer(pool, ports[1]), load(n1, ports[2]), load(pool['n2'], ports[3]):
            pool.join('m', '--cores', '2')
            pool.do('node', 'drain', 'n3')
            pool.create('short')
            pool.do('keyspace', 'drop', 'short', '--yes')
            for port in ports:  # n3 relays its clients to whichever reactor has the keyspace
                wait_for('a large put', lambda port=port: pool['n3'].at(port).put('large', 'x' * 1_000_000))  # type: ignore[misc]
                assert read(pool['n3'], port, 'large') == 'x' * 1_000_000
        assert (reactors(n1, pool.port), reactors(pool['m'], pool.port)) == (3, 2)


def test_a_side_reactor_serves_while_tls_clients_come_in_crowds() -> None:
    os.makedirs(folder := os.path.join(TEMPORARY, 'certificates'))
    files = Folder(folder)
    files.authority('node')
    secure, plain = free_port(), free_port()
    tls = f'[keyspace.tls]\ncertificate = "{files.file("node.pem")}"\nkey = "{files.file("node.key")}"\n'
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE

    def crowd() -> None:
        """Some leave in the middle of their handshake."""
        for stays in (True, False) * 4:
            with context.wrap_socket(socket.create_connection(('127.0.0.1', secure), 30), do_handshake_on_connect=stays) as client:
                if stays:
                    client.sendall(b'GET /version HTTP/1.1\r\nhost: localhost\r\n\r\n')
                    assert client.recv(100).startswith(b'HTTP/1.1 200')
                else:
                    client.setblocking(False)
                    with contextlib.suppress(ssl.SSLWantReadError):
                        client.do_handshake()

    tables = table('secure', secure, tls, 'https://') + table('plain', plain)
    with (Pool(os.path.join(TEMPORARY, 'tls'), founders=1, node='cores = 2', keyspace=tables) as pool,
          load(pool['n1'], plain), again_and_again(crowd), again_and_again(crowd)):
        for _ in range(5):
            os.utime(files.file('node.pem'))  # it is read again, while handshakes use the former one
            crowd()


if __name__ == '__main__':
    try:
        sys.exit(run([test for name, test in list(globals().items())
                      if name.startswith('test_') and all(word in name for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
