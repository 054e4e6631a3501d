#!/usr/bin/env python3
"""`quorate pod` with the settings of the plain manifest, as local processes, at a mock of Kubernetes' API server.
tests/kubernetes has the chart, and a real one."""
import base64
import contextlib
import http.client
import http.server
import json
import os
import random
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cluster import QUORATE, ROOT, free_port, run, stop, wait_for

MANIFEST = Path(ROOT, 'deploy', 'kubernetes', 'quorate.yaml').read_text(encoding='utf-8')
RECORD = '/api/v1/namespaces/test/secrets/quorate-cluster'
SCALE = '/apis/apps/v1/namespaces/test/statefulsets/quorate/scale'


class Api(http.server.BaseHTTPRequestHandler):
    server: Any

    def answer(self, status: int, body: object) -> None:
        self.send_response(status)
        self.send_header('Content-Length', str(len(text := json.dumps(body).encode())))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self) -> None:
        pods = self.server.pods
        if pods.api_is_away or self.headers['Authorization'] != 'Bearer secret':
            return self.answer(503, {'message': 'away'})
        with pods.lock:
            pods.looks += self.path == SCALE
            known = {RECORD: {'metadata': {'resourceVersion': str(pods.version)}, 'data': dict(pods.record)},
                     SCALE: {'spec': {'replicas': pods.replicas} if pods.replicas else {}, 'status': {'replicas': len(pods.running)}}}
        self.answer(200 if self.path in known else 404, known.get(self.path, {}))

    def do_PATCH(self) -> None:
        pods, patch = self.server.pods, json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        with pods.lock:
            fresh = self.path == RECORD and patch['metadata']['resourceVersion'] == str(pods.version)
            if fresh:
                pods.record = {key: value for key, value in (pods.record | patch['data']).items() if value is not None}
                pods.version += 1
        self.answer(200 if fresh else 409, {})

    def log_message(self, *_: object) -> None:
        pass


class Pods:
    def __init__(self, folder: Path, api_port: int) -> None:
        self.folder, self.api_port, self.lock = folder, api_port, threading.Lock()
        self.record: dict[str, str] = {}
        self.version, self.replicas, self.looks, self.api_is_away = 1, 0, 0, False
        self.running: dict[int, subprocess.Popen[bytes]] = {}
        self.hosts = f'127.{random.randrange(1, 255)}.{random.randrange(1, 255)}.1{{}}'
        self.port, peers, self.probes = free_port(), free_port(), free_port()
        self.spec = json.loads(re.findall(r'name: QUORATE_POD\n +value: \|\n((?: {16}.*\n)+)', MANIFEST)[0])
        self.spec.update(hosts=self.hosts, listen=self.hosts, peerPort=peers, probePort=self.probes, account=str(folder),
                         seeds=','.join(f'{self.hosts.format(n)}:{peers}' for n in range(3)), secrets=str(folder),
                         service=self.hosts.format(0))
        self.spec['keyspaces'][0].update(port=self.port, settings=['bcrypt_cost=4', 'heartbeat="50ms"', 'election_timeout="500ms"'])

    def begin(self, number: int, *words: str) -> subprocess.Popen[bytes]:
        (volume := self.folder / f'volume{number}').mkdir(exist_ok=True)
        variables = {'QUORATE_POD': json.dumps(self.spec | {'volume': str(volume)}), 'POD_NAME': f'quorate-{number}',
                     'POD_NAMESPACE': 'test', 'NODE_NAME': 'here', 'KUBERNETES_SERVICE_HOST': '127.0.0.1',
                     'KUBERNETES_SERVICE_PORT': str(self.api_port)}
        with open(self.folder / f'log{number}', 'ab') as log:
            return subprocess.Popen([QUORATE, 'pod', *words], env=os.environ | variables, stdout=log, stderr=log)

    def start(self, *numbers: int) -> None:
        self.running |= {number: self.begin(number, 'serve') for number in numbers}

    def stop(self, *numbers: int) -> None:
        stop(*(self.running.pop(number) for number in numbers))

    def log(self, number: int) -> str:
        return (self.folder / f'log{number}').read_text()

    def is_refused(self, number: int, why: str, *words: str) -> bool:
        process = self.begin(number, *words)
        try:
            return process.wait(60) == 1 and why in self.log(number)
        finally:
            stop(process)

    def page(self, number: int, path: str) -> str:
        with contextlib.closing(http.client.HTTPConnection(self.hosts.format(number), self.probes, timeout=10)) as connection:
            connection.request('GET', path)
            return connection.getresponse().read().decode()

    def says(self, number: int, words: str, path: str = '/readyz') -> None:
        wait_for(f'{words!r} at {path} of pod {number}', lambda: words in self.page(number, path), 90, 0.1)

    def await_ready(self, *numbers: int) -> None:
        for number in numbers:
            self.says(number, 'ok\n')

    def scale(self, count: int) -> None:
        self.replicas = count
        self.start(*(number for number in range(count) if number not in self.running))
        self.await_ready(*range(count))

    def verb(self, *words: str) -> str:
        return subprocess.run([QUORATE, *words, f'--endpoints={self.hosts.format(0)}:{self.port}', '--command-timeout=30'],
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout

    def voters(self) -> set[int]:
        """How many the keyspace has, and the directory. Each grows by itself."""
        survey = json.loads(self.verb('keyspace', 'list', '--json'))
        return {[each['stage'] for each in group['replicas']].count('voting') for group in (survey['keyspaces'][0], survey['directory'])}

    def forget_record(self) -> None:
        with self.lock:
            self.record, self.version = {}, self.version + 1


@contextlib.contextmanager
def some_pods() -> Iterator[Pods]:
    with tempfile.TemporaryDirectory(prefix='pods-') as name, http.server.ThreadingHTTPServer(('127.0.0.1', 0), Api) as server:
        folder = Path(name)
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj',
                        '/CN=api', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', 'key', '-out', 'ca.crt'], cwd=folder,
                       check=True, capture_output=True)
        (folder / 'token').write_text('secret\n')
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / 'ca.crt', folder / 'key')
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        pods = Pods(folder, server.server_port)
        vars(server).update(pods=pods, handle_error=lambda *_: None)  # pods end in the midst of a call
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield pods
        except BaseException:
            for log in sorted(folder.glob('log*')):
                print(f'--- {log.name}\n{log.read_text()[-3000:]}')
            raise
        finally:
            stop(*pods.running.values())
            server.shutdown()


def the_manifest_has_these_commands_and_probes(_: Pods) -> None:
    assert 'args: [pod, serve]' in MANIFEST and 'command: [/usr/bin/quorate, pod, leave]' in MANIFEST
    assert re.findall(r'(\w+)Probe:\n +httpGet: {path: (\S+), port: metrics}', MANIFEST) == [
        ('startup', '/livez'), ('readiness', '/readyz'), ('liveness', '/livez')]


def pods_follow_the_scale(pods: Pods) -> None:
    pods.scale(1)
    assert pods.verb('put', 'k', 'v') == 'OK\n'
    pods.scale(3)
    wait_for('three voters', lambda: pods.voters() == {3})
    assert pods.begin(2, 'leave').wait(60) == 0 and pods.voters() == {3}  # a pod that only restarts
    pods.stop(0)
    wait_for('its death', lambda: all('quorate-0 is dead' in pods.log(number) for number in (1, 2)), 90)
    pods.replicas, looks = 1, pods.looks
    wait_for("the leader's looks at the scale", lambda: pods.looks >= looks + 2, 90)
    hook = pods.begin(2, 'leave')  # nobody leaves for a pod that is down
    wait_for('those of the hook', lambda: pods.looks >= looks + 4, 90)
    assert hook.poll() is None and 'so node' not in pods.log(1) + pods.log(2)
    stop(hook)
    pods.start(0)
    for number, leaving in [(number, pods.begin(number, 'leave')) for number in (1, 2)]:
        assert leaving.wait(90) == 0 and 'has removed this member' in pods.log(number)
        assert pods.running.pop(number).wait(60) == 3
    assert pods.verb('put', 'l', 'w') == 'OK\n' and pods.voters() == {1}
    pods.scale(2)  # on the volume of a removed node
    assert pods.verb('get', 'k', '--print-value-only') == 'v\n'


def no_lost_volume_or_record_makes_a_second_cluster(pods: Pods) -> None:
    pods.scale(3)
    assert pods.verb('put', 'k', 'v') == 'OK\n'
    wait_for('three voters', lambda: pods.voters() == {3})
    pods.stop(0, 1, 2)
    shutil.rmtree(pods.folder / 'volume0')
    pods.replicas = 1
    pods.start(0)
    pods.says(0, 'waits for a majority')
    pods.says(0, 'ok\n', '/livez')
    pods.stop(0)
    pods.replicas = 3
    pods.forget_record()
    pods.start(0, 1)
    pods.says(1, 'member', '/volume')
    pods.says(0, 'quorate-1 has not said that its volume is empty')
    pods.scale(3)
    assert pods.verb('get', 'k', '--print-value-only') == 'v\n'


def a_volume_of_another_cluster_is_never_ready(pods: Pods) -> None:
    pods.scale(1)
    pods.stop(0)
    own = dict(pods.record)
    pods.record['cluster'] = base64.b64encode(b'1234').decode()
    assert pods.is_refused(0, 'this volume holds a node of cluster', 'serve')
    pods.api_is_away = True
    pods.start(0)
    pods.says(0, 'answers 503')
    pods.api_is_away = False
    assert pods.running.pop(0).wait(60) == 1 and 'the pod is ready' not in pods.log(0).split('answers 503', 1)[1]
    pods.record = own
    pods.scale(1)
    pods.api_is_away = True  # that takes no pod from its clients
    pods.says(0, 'quorate_pod_tended 0', '/metrics')
    assert pods.page(0, '/readyz') == 'ok\n'
    pods.api_is_away = False
    pods.stop(0)
    pods.spec['keyspaces'][0]['fixed'] = '(other)'
    assert pods.is_refused(0, 'A pool can not change that', 'serve')


def no_pod_is_ready_before_its_users(pods: Pods) -> None:
    (users := pods.folder / 'users').mkdir()
    (users / 'root').write_bytes(b'one\r\n')
    pods.spec.update(hasUsers=True, users=[{'name': 'app', 'permissions': [{'prefix': '', 'access': 'read'}]}])
    pods.replicas = 1
    pods.start(0)
    pods.says(0, 'no password under the key app')
    (users / 'app').write_text('two')
    pods.await_ready(0)
    assert pods.verb('put', 'k', 'v', '--user=root:one') == 'OK\n' and pods.verb('get', 'k', '--user=app:two') == 'k\nv\n'
    assert 'permission denied' in pods.verb('put', 'k', 'w', '--user=app:two') and 'Error' in pods.verb('get', 'k')
    pods.stop(0)
    (users / 'root').write_text('wrong')
    pods.scale(1)
    pods.says(0, 'quorate_pod_tended 0', '/metrics')


def a_restored_cluster_takes_the_place_of_the_old(pods: Pods) -> None:
    (backups := pods.folder / 'backups').mkdir()
    for name in ('2001-01-01-000000', '2002-01-01-000000', 'mine'):
        (backups / name).mkdir()
    pods.scale(2)
    assert pods.verb('put', 'k', 'saved') == 'OK\n'
    wait_for('the write at pod 0', lambda: 'saved' in pods.verb('get', 'k'))
    assert pods.begin(0, 'backup', str(backups), '--keep=2').wait(120) == 0
    older, _, mine = sorted(each.name for each in backups.iterdir())
    assert (older, mine) == ('2002-01-01-000000', 'mine')
    assert pods.verb('put', 'k', 'later') == 'OK\n'
    assert pods.is_refused(0, 'nothing is restored while there are pods', 'restore', str(backups))
    pods.replicas = 0
    pods.stop(0, 1)
    before = dict(pods.record)
    assert pods.begin(0, 'restore', str(backups), f'--name={older}').wait(120) != 0 and pods.record == before
    assert pods.begin(0, 'restore', str(backups)).wait(120) == 0
    pods.scale(2)
    assert pods.verb('get', 'k', '--print-value-only') == 'saved\n'
    assert len(list(pods.folder.glob('volume?/before-*/identity'))) == 2


def with_pods(test: Callable[[Pods], None]) -> Callable[[], None]:
    def call() -> None:
        with some_pods() as pods:
            test(pods)
    call.__name__ = test.__name__
    return call


if __name__ == '__main__':
    sys.exit(run([with_pods(test) for test in (
        the_manifest_has_these_commands_and_probes, pods_follow_the_scale, no_lost_volume_or_record_makes_a_second_cluster,
        a_volume_of_another_cluster_is_never_ready, no_pod_is_ready_before_its_users,
        a_restored_cluster_takes_the_place_of_the_old) if all(word in test.__name__ for word in sys.argv[1:])]))
