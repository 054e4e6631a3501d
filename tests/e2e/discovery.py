"""Helpers of the tests of service discovery: three nodes with Consul's model, dig, and services to be found."""
import http.client
import http.server
import json
import os
import re
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from cluster import Cluster, alive, dev_port, wait_for

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
for name in [name for name in os.environ if name.startswith('CONSUL_')]:
    del os.environ[name]


@dataclass
class Dug:
    status: str
    flags: list[str]
    answer: list[str]  # records without their class, sorted
    authority: list[str]
    additional: list[str]

    def data(self) -> list[str]:
        return sorted(record.split(' ', 3)[3] for record in self.answer)


def dig(port: int, *words: str, host: str = '127.0.0.1') -> Dug:
    text = subprocess.run(['dig', '-r', '@' + host, '-p', str(port), '+tries=2', '+timeout=10', *words],
                          stdout=subprocess.PIPE, text=True, timeout=60).stdout
    head = re.search(r'status: (\w+).*\n;; flags:([a-z ]*);', text)
    if not head or 'malformed' in text:
        raise ValueError(text)
    sections = dict(re.findall(r'^;; (\w+) SECTION:\n((?:.+\n)*)', text, re.M))
    return Dug(head[1], head[2].split(), *(sorted(re.sub(r'\s+(\d+)\s+IN\s+(\w+)\s+', r' \1 \2 ', line, count=1)
                                                  for line in sections.get(section, '').splitlines())
                                           for section in ('ANSWER', 'AUTHORITY', 'ADDITIONAL')))


@dataclass
class Agent:
    """A server, ours or Consul's."""
    http: str
    dns: int
    pid: int

    def call(self, method: str, path: str, body: object = None) -> Any:
        connection = http.client.HTTPConnection(self.http, timeout=30)
        try:
            connection.request(method, '/v1/' + path, None if body is None else json.dumps(body))
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        if response.status != 200:
            raise ValueError(f'{method} {path}: {response.status} {text!r}')
        return json.loads(text) if text else None

    def offer(self, service: str, port: int, status: str = 'passing', **fields: object) -> None:
        """An instance on a node that has no agent, so it outlives every server."""
        instance = f'{service}-{fields.get("Address", "")}-{port}'
        body = {'Node': 'far', 'Address': '127.0.0.1', 'Service': {'ID': instance, 'Service': service, 'Port': port, **fields},
                'Check': {'CheckID': instance, 'Name': 'up', 'ServiceID': instance, 'Status': status}}
        wait_for('a registration', lambda: self.call('PUT', 'catalog/register', body), 60)

    def kill(self) -> None:
        os.kill(self.pid, signal.SIGKILL)
        wait_for('its end', lambda: not alive(self.pid))


class Agents:
    """`with Agents(folder) as agents`: the three of `quorate dev --model consul`."""

    def __init__(self, folder: str, *arguments: str) -> None:
        self.cluster = Cluster(os.path.join(folder, 'data'), '--model', 'consul', '--dns-port', str(dev_port()), *arguments)

    def __enter__(self) -> list[Agent]:
        return [Agent(node['client'], int(node['dns'].rpartition(':')[2]), node['pid']) for node in self.cluster.nodes]

    def __exit__(self, *_: object) -> None:
        self.cluster.end()


def leader_of(agents: list[Agent]) -> Agent:
    def find() -> Agent | None:
        leader = agents[0].call('GET', 'status/leader')
        for agent in agents:
            name = agent.call('GET', 'agent/self')['Config']['NodeName']
            server = agent.call('GET', f'catalog/node/{name}')
            if server and 'consul' in server['Services'] and leader.endswith(f':{server["Services"]["consul"]["Port"]}'):
                return agent
        return None
    found: Agent = wait_for('a leader', find, 60)
    return found


class Site(http.server.ThreadingHTTPServer):
    """Answers with its port, and with the status that a test sets."""
    status = 200

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            assert isinstance(self.server, Site)
            body = str(self.server.server_port).encode()
            self.send_response(self.server.status)
            self.send_header('Content-Length', str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    def __init__(self) -> None:
        super().__init__(('127.0.0.1', 0), self.Handler)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Callee:
    """A server of gRPC. /t/Who answers with its port, and the health service with `serving`."""

    def __init__(self) -> None:
        import grpc  # type: ignore[import-untyped]
        self.serving = True
        self.server = grpc.server(ThreadPoolExecutor(2))
        unary, service = grpc.unary_unary_rpc_method_handler, grpc.method_handlers_generic_handler
        self.server.add_generic_rpc_handlers([
            service('t', {'Who': unary(lambda *_: str(self.port).encode())}),
            service('grpc.health.v1.Health', {'Check': unary(lambda *_: b'\x08\x01' if self.serving else b'\x08\x02')})])
        self.port: int = self.server.add_insecure_port('127.0.0.1:0')
        self.server.start()

    def __enter__(self) -> 'Callee':
        return self

    def __exit__(self, *_: object) -> None:
        self.server.stop(0).wait()


class Caller:
    """A client of gRPC that finds its servers by xDS. It is a process, since gRPC reads its bootstrap file once."""
    PROGRAM = '''
import sys
sys.path.append('/usr/lib/python3/dist-packages')
import grpc
channels = {}
for name in map(str.strip, sys.stdin):
    channel = channels[name] = channels.get(name) or grpc.insecure_channel('xds:///' + name)
    def who():
        try:
            return channel.unary_unary('/t/Who')(b'', timeout=30).decode()
        except grpc.RpcError as error:
            return error.code().name
    print(*{who() for _ in range(20)}, flush=True)
'''

    def __init__(self, agent: Agent, python: str = sys.executable, *, trust: object = None, **metadata: str) -> None:
        server = {'server_uri': agent.http, 'channel_creds': [trust or {'type': 'insecure'}], 'server_features': ['xds_v3']}
        bootstrap = json.dumps({'xds_servers': [server], 'node': {'id': 'test', 'metadata': metadata}})
        self.process = subprocess.Popen([python, '-c', self.PROGRAM], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                                        env={**os.environ, 'GRPC_XDS_BOOTSTRAP_CONFIG': bootstrap})

    def reached(self, name: str) -> set[str]:
        """The ports that answer 20 calls, and the codes of those that fail."""
        assert self.process.stdout and self.process.poll() is None, 'the client has ended'
        print(name, file=self.process.stdin, flush=True)
        return set(self.process.stdout.readline().split())

    def reaches(self, name: str, *wanted: object) -> None:
        wait_for(f'{name} to reach {wanted}', lambda: self.reached(name) == set(map(str, wanted)), 60)

    def __enter__(self) -> 'Caller':
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.communicate()
