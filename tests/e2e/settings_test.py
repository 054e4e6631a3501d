#!/usr/bin/env python3
"""Settings that are checked, changed and reloaded, and keyspaces that are out of room or fail, for every model."""
import http.client
import json
import os
import shutil
import signal
import ssl
import struct
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from certificates import Folder
from cluster import QUORATE, Gateway, free_port, run, wait_for
from ensemble import Session, create, request, sized
from ledger import Rpc, Wallet, genesis_for
from pool import PATIENT, Node, Pool
from resp import Client, Refused

LARGE = 'x' * 100_000
QUOTA_EXCEEDED = -125  # ZooKeeper's code


def consul(port: int, method: str, path: str, body: str = '', host: str = '127.0.0.1') -> tuple[int, str]:
    connection = http.client.HTTPConnection(host, port, timeout=30)
    connection.request(method, '/v1/' + path, body)
    answer = connection.getresponse()
    return answer.status, answer.read().decode()


def zookeeper(port: int, frame: bytes) -> int:
    session = Session(port).opened()
    session.socket.sendall(frame)
    return int(struct.unpack_from('>12xi', session.frame())[0])


def put(model: str, port: int, key: str) -> bool:
    """False if it is refused for lack of room. Other failures raise."""
    if model == 'consul':
        status, text = consul(port, 'PUT', 'kv/' + key, LARGE)
        assert status == 200 or 'new data is refused' in text, text
        return status == 200
    if model == 'zookeeper':
        error = zookeeper(port, create('/' + key, LARGE.encode()))
        assert error in (0, QUOTA_EXCEEDED), error
        return error == 0
    try:
        Client(port)('SET', key, LARGE) if model == 'redis' else Gateway(f'127.0.0.1:{port}', 30).put(key, LARGE)
    except ValueError as error:
        assert 'OOM' in str(error) or 'space exceeded' in str(error), error
        return False
    return True


def delete(model: str, port: int, key: str) -> None:
    if model == 'consul':
        assert consul(port, 'DELETE', 'kv/' + key)[0] == 200
    elif model == 'zookeeper':
        assert zookeeper(port, request(2, sized(b'/' + key.encode()) + struct.pack('>i', -1))) == 0
    elif model == 'redis':
        assert Client(port)('DEL', key) == 1
    else:
        subprocess.run([QUORATE, '--endpoints', f'127.0.0.1:{port}', 'del', key], check=True, capture_output=True)


def until(what: str, condition: Callable[[], object]) -> None:
    wait_for(what, condition, 90)


def table(name: str, model: str, port: int, more: str = '') -> str:
    return f'[[keyspace]]\nname = "{name}"\nmodel = "{model}"\nlisten = "HOST:{port}"\n{more}\n'


def hang_up(node: Node, words: str = 'SIGHUP: reloaded') -> None:
    before = node.log().count(words)
    node.process.send_signal(signal.SIGHUP)
    until(words, lambda: node.log().count(words) > before)


def every_model_keeps_a_quota_that_can_be_raised() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, founders=1) as pool:
        for model in ('etcd', 'zookeeper', 'consul', 'redis'):
            port = pool.create(model, '--model', model, '--set', 'quota=1MiB')
            assert 9 <= sum(put(model, port, f'k{n}') for n in range(14)) <= 11, model
            delete(model, port, 'k0')
            assert model == 'etcd' or put(model, port, 'in-its-place'), model  # etcd's history keeps the bytes
            assert not put(model, port, 'too-much'), model
            pool.do('keyspace', 'set', model, '--set', 'quota=8MiB')
            until(f'{model} to take more', lambda: put(model, port, 'more'))  # noqa: B023

        wallet, genesis = Wallet('payer'), Path(folder, 'genesis.json')
        genesis.write_text(json.dumps(genesis_for(wallet.address)))
        ledger = Rpc(pool.create('ledger', '--model', 'ethereum', '--set', f'ethereum.genesis={genesis}', '--set', 'quota=1MiB'))
        until('the genesis', lambda: ledger.call('eth_blockNumber'))

        def payment(nonce: int) -> str:
            return wallet.sign(nonce, wallet.address, data='0x' + os.urandom(100_000).hex(), gas=2_000_000)
        refused = next(n for n in range(30) if 'error' in ledger.ask('eth_sendRawTransaction', payment(n)))
        assert refused > 0 and 'quota' in ledger.refusal('eth_sendRawTransaction', payment(refused))
        pool.do('keyspace', 'set', 'ledger', '--set', 'quota=')
        ledger.send(payment(refused))


def a_password_and_tls_change_at_every_node_and_outlast_a_restart() -> None:
    port = free_port()
    with tempfile.TemporaryDirectory() as folder, Pool(folder, keyspace=PATIENT + table('filed', 'redis', port, PATIENT)) as pool:
        password, files = Path(folder, 'password'), Folder(folder)
        password.write_text('secret\n')
        ring = pool.create('ring', '--model', 'redis', '--protocol', 'gossip', '--replicas', '2')

        def asks_for_password(at: int, node: Node) -> bool:
            try:
                return not Client(at, node.host)('PING')
            except Refused as error:
                return 'NOAUTH' in str(error)
        for name, at in (('filed', port), ('ring', ring)):
            assert 'can not be read' in pool.refused('keyspace', 'set', name, '--set', f'redis.password_file={password}.typo')
            pool.do('keyspace', 'set', name, '--set', f'redis.password_file={password}')
            assert all(asks_for_password(at, node) for node in pool.running()), name
        pool['n2'].kill()
        pool['n2'].start()
        until('n2 to listen', lambda: Client(port, pool['n2'].host))
        assert asks_for_password(port, pool['n2'])
        pool.do('keyspace', 'set', 'filed', '--unset', 'redis.password_file')
        assert Client(port)('PING') == 'PONG'

        files.authority('ca')
        files.certificate('node', 'ca', names='IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3')
        tls = ('--set', 'tls.certificate=' + files.file('node.pem'), '--set', 'tls.key=' + files.file('node.key'))
        orders = pool.create('orders', '--replicas', '1')
        pool.do('keyspace', 'set', 'orders', *tls)
        assert 'https://127.0.0.3' in pool.do('keyspace', 'show', 'orders')
        for node in pool.running():
            secure = http.client.HTTPSConnection(node.host, orders, context=ssl.create_default_context(cafile=files.file('ca.pem')))
            secure.request('GET', '/version')
            assert secure.getresponse().status == 200

        pool.do('keyspace', 'set', 'default', '--set', 'max_request_bytes=2KiB')
        assert 'too large' in pool.refused('put', 'k', 'v' * 5000)
        assert 'can change while' in pool.refused('keyspace', 'set', 'default', '--set', 'heartbeat=50ms')


def what_can_not_work_is_refused_when_it_is_asked_for() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, founders=1) as pool:
        orders = pool.create('orders')
        for flags, words in ((('--model', 'redis', '--protocol', 'gossip', '--set', 'verifiable=true'), 'verifiable'),
                             (('--model', 'redis', '--set', 'redis.password_file=typo'), 'can not be read'),
                             (('--model', 'consul', '--set', 'consul.services=typo'), 'typo'),
                             (('--model', 'zookeeper', '--set', 'bcrypt_cost=5'), 'no effect'),
                             (('--set', 'auth_token=jwt,sign-method=HS256,priv-key=typo'), 'typo'),
                             (('--set', 'leader=nowhere'), 'no node has')):
            assert words in pool.refused('keyspace', 'create', 'wrong', '--port', str(free_port()), *flags), flags

        def serve(more: str, *flags: str) -> tuple[int, str]:
            other = Path(folder, 'other.toml')
            other.write_text(Path(pool['n1'].data + '.toml').read_text() + more.replace('HOST', '127.0.0.1'))
            done = subprocess.run([QUORATE, 'serve', '--config', other, *flags], capture_output=True, text=True, timeout=90)
            return done.returncode, done.stderr
        assert serve('audit_period = "1h30m"\n', '--check')[0] == 0  # beside the running node
        status, words = serve(table('r', 'redis', 1, 'redis.password_file = "typo"'), '--check')
        assert status == 2 and 'other.toml:15: ' in words and 'can not be read' in words, words
        pool['n1'].kill()
        status, words = serve(table('extra', 'etcd', orders))
        assert status == 1 and 'other.toml:14: ' in words and "keyspace 'orders'" in words, words


def sighup_reloads_and_never_kills() -> None:
    cache, mesh = free_port(), free_port()
    with tempfile.TemporaryDirectory() as folder:
        password, service = Path(folder, 'password'), Path(folder, 'web.json')
        password.write_text('old\n')
        service.write_text('{"service": {"name": "web"}}')
        more = (table('cache', 'redis', cache, f'redis.password_file = "{password}"')
                + table('mesh', 'consul', mesh, f'consul.services = "{service}"'))
        with Pool(folder, founders=1, keyspace=more) as pool:
            node, file = pool['n1'], Path(pool['n1'].data + '.toml')
            until('web', lambda: '"web"' in consul(mesh, 'GET', 'catalog/services')[1])
            untouched = Gateway(f'127.0.0.1:{pool.port}', 30)
            untouched.put('before', 'v')
            password.write_text('newer\n')
            service.write_text('{"service": {"name": "shop"}}')
            file.write_text(file.read_text() + 'consul.kv_max_value_size = "1KiB"\nconsul.datacenter = "two"\n')
            hang_up(node)
            until('the new password', lambda: Client(cache)('AUTH', 'newer'))
            until('shop alone', lambda: set(json.loads(consul(mesh, 'GET', 'catalog/services')[1])) == {'consul', 'shop'})
            assert consul(mesh, 'PUT', 'kv/k', 'v' * 2000)[0] == 413
            assert 'need a restart: consul.datacenter' in node.log()
            untouched.put('after', 'v')  # on the same connection

            service.write_text('{"service": ')
            hang_up(node, 'nothing is reloaded')
            assert '"shop"' in consul(mesh, 'GET', 'catalog/services')[1]


def a_ring_that_fails_stops_alone() -> None:
    port = free_port()
    ring = table('ring', 'redis', port, 'protocol = "gossip"\nflush_after_entries = 100')
    with tempfile.TemporaryDirectory() as folder, Pool(folder, founders=1, keyspace=ring) as pool:
        until('the ring', lambda: Client(port)('SET', 'k', 'v'))
        state = Path(pool['n1'].data, 'state', 'ring.data')
        shutil.rmtree(state, ignore_errors=True)
        state.write_text('no directory, so no flush works')
        until('the ring to stop', lambda: 'a keyspace stops' in pool['n1'].log() or Client(port)('INCR', 'n') < 0)
        pool.do('put', 'the-other', 'goes-on')


def the_full_disk_of_a_follower_stops_new_data_and_no_node() -> None:
    ports = {model: free_port() for model in ('zookeeper', 'consul', 'redis')}
    with tempfile.TemporaryDirectory() as folder:
        disk = Path(folder, 'n2')
        disk.mkdir()
        if subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=160m', 'tmpfs', disk], capture_output=True).returncode != 0:
            return print('no file system can be mounted here: a full disk is not tested')
        tables = ''.join(table(model, model, port, PATIENT) for model, port in ports.items())
        try:
            with Pool(folder, founders=2, node='log_segment = "1MiB"', keyspace=PATIENT + tables) as pool:
                for model, port in ports.items():
                    until(f'{model} to serve', lambda: 'keyspace ' + model + ': ready' in pool['n1'].log())  # noqa: B023
                    assert put(model, port, 'first')
                (disk / 'filler').write_bytes(bytes(shutil.disk_usage(disk).free - (14 << 20)))
                until('n1 to hear of it', lambda: consul(ports['consul'], 'PUT', 'kv/small', 'v')[0] != 200)
                for model, port in ports.items():
                    assert not put(model, port, 'second'), model
                    delete(model, port, 'first')
                (disk / 'filler').unlink()
                for model, port in ports.items():
                    until(f'{model} to take data', lambda: put(model, port, 'third'))  # noqa: B023
        finally:
            subprocess.run(['umount', disk], check=True)


if __name__ == '__main__':
    sys.exit(run([every_model_keeps_a_quota_that_can_be_raised, a_password_and_tls_change_at_every_node_and_outlast_a_restart,
                  what_can_not_work_is_refused_when_it_is_asked_for, sighup_reloads_and_never_kills,
                  a_ring_that_fails_stops_alone, the_full_disk_of_a_follower_stops_new_data_and_no_node]))
