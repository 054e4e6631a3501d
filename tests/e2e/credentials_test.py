#!/usr/bin/env python3
"""The ways to bring a token, the claims of a JWT, and the other headers of a call: credentials_test.py [ETCD]

With ETCD, a program of release 3.5.32 or later, the same cases run against it."""
import base64
import contextlib
import hmac
import http.client
import json
import socket
import subprocess
import sys
import time

from cluster import QUORATE, b64, run, wait_for
from members import Json, Member, Site, started
from proxied import Port

PROGRAM = sys.argv[1] if len(sys.argv) > 1 else QUORATE
RENEWALS = 'etcd_debugging_lease_renewed_total'
READ = {'key': b64('k')}


def status_of(node: Member, headers: dict[str, str], path: str = 'kv/range', request: Json = READ) -> int:
    with contextlib.closing(http.client.HTTPConnection(node.client, timeout=60)) as connection:
        connection.request('POST', '/v3/' + path, json.dumps(request), headers)
        return connection.getresponse().status


def over_websocket(node: Member, header: str) -> str:
    """The answer to the handshake, and the first one to a watch."""
    host, port = node.client.split(':')
    with socket.create_connection((host, int(port)), timeout=60) as connection, connection.makefile('rb') as told:
        connection.sendall(f'GET /v3/watch HTTP/1.1\r\nHost: {node.client}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
                           f'Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {b64("sixteen letters.")}\r\n{header}\r\n\r\n'.encode())
        head = b''.join(iter(told.readline, b'\r\n'))
        request = json.dumps({'create_request': READ}).encode()
        connection.sendall(bytes([0x81, 0x80 | len(request), 0, 0, 0, 0]) + request)
        size = told.read(2)[1]
        return (head + told.read(size if size < 126 else int.from_bytes(told.read(2)))).decode().lower()


def a_token_comes_in_many_ways() -> None:
    with Site() as site:
        [node] = started(site.members('node', program=PROGRAM))
        node.enable_users()
        for name in ('Authorization', 'Grpc-Metadata-Token', 'Grpc-Metadata-Authorization'):
            for scheme in ('', 'Bearer '):
                assert status_of(node, {name: scheme + node.token}) == 200, (name, scheme)
                assert status_of(node, {name: scheme + 'wrong'}) == 401, (name, scheme)
        assert status_of(node, {'Authorization': 'Basic YTpi', 'Grpc-Metadata-Token': node.token}) == 200
        assert status_of(node, {'Cookie': f'token={node.token}'}) == 400, 'a cookie counts for WebSockets only'
        for header in ('Sec-WebSocket-Protocol: Bearer, {}', 'Cookie: a=b; token={}; c=d'):
            told = over_websocket(node, header.format(node.token))
            assert '"created":true' in told and 'canceled' not in told, told
            assert ('sec-websocket-protocol: bearer\r\n' in told) == ('Bearer' in header), told
            assert 'invalid auth token' in over_websocket(node, header.format('wrong'))


def signed(claims: Json, **more_head: object) -> str:
    def encoded(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).rstrip(b'=').decode()
    text = '.'.join(encoded(json.dumps(part).encode()) for part in ({'alg': 'HS256', **more_head}, claims))
    return f'{text}.{encoded(hmac.digest(b"shared", text.encode(), "sha256"))}'


def every_claim_counts() -> None:
    with Site() as site:
        (secret := site.folder / 'secret').write_text('shared')
        [node] = started(site.members('node', program=PROGRAM), f'--auth-token=jwt,sign-method=HS256,priv-key={secret},tll=1h')
        assert 'tll' in node.log()
        node.enable_users()
        revision, now = int(node.call('auth/status')['authRevision']), int(time.time())
        good = {'username': 'root', 'revision': revision}
        for claims, expected in (
                ({}, 200), ({'exp': now + 3600.5}, 200), ({'exp': 10 ** 17}, 200), ({'exp': now - 1}, 401),
                ({'nbf': now - 1, 'iat': now - 1}, 200), ({'nbf': now + 3600}, 401),
                ({'exp': 'never'}, 401), ({'nbf': 'now'}, 401), ({'revision': '9'}, 401),
                ({'revision': revision - 1}, 400), ({'username': 'nobody'}, 403), ({'username': 1}, 401),
                ({'iss': 'x', 'aud': 'y', 'sub': 'z', 'jti': '1'}, 200)):
            assert status_of(node, {'Authorization': 'Bearer ' + signed({**good, **claims})}) == expected, claims
        assert status_of(node, {'Authorization': signed(good, alg='HS512')}) == 401
        if node.call('maintenance/status')['version'].startswith('3.5.'):  # later ones pass over it
            assert status_of(node, {'Authorization': signed({**good, 'iat': now + 3600})}) == 401
        if PROGRAM == QUORATE:  # etcd passes over it
            assert status_of(node, {'Authorization': signed(good, crit=['x'], x=1)}) == 401


def a_lock_outlives_its_token() -> None:
    with Site() as site:
        (secret := site.folder / 'secret').write_text('shared')
        [node] = started(site.members('node', program=PROGRAM), f'--auth-token=jwt,sign-method=HS256,priv-key={secret}')
        node.enable_users()
        for words in ('user add ann:pw', 'role add r', 'role grant-permission r readwrite l --prefix', 'user grant-role ann r'):
            node.verb(*words.split())
        holder = site.spawn(QUORATE, 'lock', 'l', '--ttl=15', '--user=ann:pw', '--endpoints', node.client, stdout=subprocess.PIPE)
        assert holder.stdout and holder.stdout.readline().startswith('l/')
        node.call('auth/role/add', name='new')  # ends every JWT
        before = Port(node.client).metric(RENEWALS)
        wait_for('a renewal', lambda: Port(node.client).metric(RENEWALS) > before, 60, 0.5)


def a_deadline_ends_a_wait() -> None:
    with Site() as site:
        [node] = started(site.members('node', program=PROGRAM))
        first, second = ({'name': b64('l'), 'lease': node.call('lease/grant', TTL=600)['ID']} for _ in range(2))
        assert status_of(node, {'Grpc-Timeout': '1H'}, 'lock/lock', first) == 200
        assert status_of(node, {'Grpc-Timeout': '100m'}, 'lock/lock', second) in (500, 504)  # etcd gives either
        assert status_of(node, {'Grpc-Timeout': 'soon'}) == 400


if __name__ == '__main__':
    sys.exit(run([a_token_comes_in_many_ways, every_claim_counts, a_lock_outlives_its_token, a_deadline_ends_a_wait]))
