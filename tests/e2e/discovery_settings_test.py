#!/usr/bin/env python3
"""The settings of docs/guide/discovery.md, seen from outside: allowed targets, DNS, tokens and TLS."""
import contextlib
import os
import queue
import socket
import subprocess
import sys
import tempfile
import threading

import consul_cluster
from cluster import QUORATE, run, wait_for
from discovery import Agent, Agents, Callee, Caller, Site, dig

MANAGEMENT, READER = '11111111-1111-1111-1111-111111111111', '22222222-2222-2222-2222-222222222222'


def service(*words: str, code: int = 0, folder: str | None = None, **variables: str) -> str:
    done = subprocess.run([QUORATE, 'service', *words, '--command-timeout', '30s'], capture_output=True, text=True,
                          timeout=120, cwd=folder, env={**os.environ, **variables})
    assert done.returncode == code, done
    return done.stdout if code == 0 else done.stderr


def checks_keep_to_their_targets() -> None:
    with consul_cluster.Agents(1, '[keyspace.consul.checks]\ntargets = ["127.0.0.9"]') as cluster, Site() as site:
        node, = cluster.start()
        register = ('register', '--endpoints', f'127.0.0.1:{node.port}', '--name', 'web', '--http')
        assert '127.0.0.1 is not among' in service(*register, f'http://127.0.0.1:{site.server_port}/', code=1)
        service(*register, f'http://localhost:{site.server_port}/')
        check = wait_for('a probe', lambda: [each for each in node.get('agent/checks').values() if each['Output']])[0]
        assert check['Status'] == 'critical' and 'is not among' in check['Output'], check


def dns_has_its_settings() -> None:
    settings = ('domain = "corp.example"\ndatacenter = "west"\n[keyspace.consul.dns]\nnode_ttl = "9s"\nonly_passing = true\n'
                'service_ttl = { "*" = "1s", "we*" = "5s" }\nudp_answer_limit = 2\nenable_truncate = true')
    with consul_cluster.Agents(1, settings) as cluster:
        node, = cluster.start()
        agent = Agent(f'127.0.0.1:{node.port}', node.dns, 0)
        for i, status in enumerate(('warning', 'passing', 'passing', 'passing')):
            agent.offer('web', 80, status, Address=f'127.0.1.{i}')
        name = 'web.service.west.corp.example'
        cut = dig(node.dns, name, '+noedns', '+ignore')
        assert len(cut.answer) == 2 and 'tc' in cut.flags, cut
        assert dig(node.dns, name, '+noedns').answer == [f'{name}. 5 A 127.0.1.{i}' for i in (1, 2, 3)]  # again, by TCP
        assert dig(node.dns, 'far.node.corp.example').answer == ['far.node.corp.example. 9 A 127.0.0.1']
        assert dig(node.dns, 'web.service.consul').status == 'SERVFAIL'


def each_way_shows_what_its_token_may_read() -> None:
    settings = f'[keyspace.consul.acl]\ndefault_policy = "deny"\ninitial_management_token = "{MANAGEMENT}"\ndns_token = "{READER}"'
    with consul_cluster.Agents(1, settings) as cluster, Callee() as callee:
        node, = cluster.start(MANAGEMENT)
        agent = Agent(f'127.0.0.1:{node.port}', node.dns, 0)
        rules = 'service "open" { policy = "read" }\nnode_prefix "" { policy = "read" }'
        node.put('acl/policy', {'Name': 'open', 'Rules': rules})
        node.put('acl/token', {'SecretID': READER, 'Policies': [{'Name': 'open'}]})
        assert '403' in service('register', '--name', 'open', code=1, CONSUL_HTTP_ADDR=agent.http)
        for name in ('open', 'closed'):
            service('register', '--name', name, '--port', str(callee.port), CONSUL_HTTP_ADDR=agent.http, CONSUL_HTTP_TOKEN=MANAGEMENT)
        assert service('list', '--token', READER, '--endpoints', agent.http) == 'open\n'
        assert [dig(node.dns, f'{name}.service.consul').status for name in ('open', 'closed')] == ['NOERROR', 'NXDOMAIN']
        with Caller(agent, token=READER) as caller:
            caller.reaches('open', callee.port)
            caller.reaches('closed', 'UNAVAILABLE')
            assert node.process
            node.process.terminate()  # an open stream does not keep it
            assert node.process.wait(60) == 0


def the_verb_finds_a_local_cluster_with_tls() -> None:
    with tempfile.TemporaryDirectory() as folder, Agents(folder, '--tls') as agents:
        service('register', '--name', 'web', folder=folder)
        assert 'web' in service('list', folder=folder).splitlines()
        assert 'certificate' in service('list', '--endpoints', f'https://{agents[0].http.removeprefix("https://")}', code=1)


def xds_is_served_over_tls() -> None:
    """Debian's gRPC can not use TLS for its own xDS, so this asks by hand. tests/discovery has the clients that can."""
    import grpc  # type: ignore[import-untyped]
    kind = b'type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment'
    method = '/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources'
    with consul_cluster.Agents(1, consul_cluster.TLS) as cluster:
        trust = grpc.ssl_channel_credentials(cluster.certify().read_bytes())
        node, = cluster.start()
        requests: queue.Queue[bytes | None] = queue.Queue()
        requests.put(b'\x1a\x03web\x22' + bytes([len(kind)]) + kind)
        node.put('agent/service/register', {'Name': 'web', 'Address': '127.0.0.7', 'Port': 80})
        with grpc.secure_channel(f'127.0.0.1:{node.port}', trust) as channel:
            responses = channel.stream_stream(method)(iter(requests.get, None), timeout=120)
            assert b'127.0.0.7' in next(responses)
            node.put('agent/service/register', {'Name': 'web', 'Address': '127.0.0.8', 'Port': 80})
            assert b'127.0.0.8' in next(responses)
            requests.put(None)


def the_verb_bounds_an_answer() -> None:
    def talk_forever() -> None:
        with listener.accept()[0] as client, contextlib.suppress(OSError):
            client.sendall(b'HTTP/1.1 200 OK\r\n\r\n')
            while True:
                client.sendall(b' ' * 2**20)

    with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
        listener.bind(folder + '/agent')
        listener.listen()
        threading.Thread(target=talk_forever, daemon=True).start()
        assert 'more than 268435456 bytes' in service('list', '--endpoints', f'unix://{folder}/agent', code=1)


if __name__ == '__main__':
    sys.exit(run([checks_keep_to_their_targets, dns_has_its_settings, each_way_shows_what_its_token_may_read,
                  the_verb_finds_a_local_cluster_with_tls, xds_is_served_over_tls, the_verb_bounds_an_answer]))
