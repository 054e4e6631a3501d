"""One installation in a namespace of its own, as its operator and its clients see it."""
import base64
import contextlib
import http.client
import itertools
import json
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from cluster import QUORATE, ROOT, Gateway, wait_for
from control import Object
from kubelet import Kubelet, Pod

CHART = Path(ROOT, 'deploy', 'helm', 'quorate')


def output(*words: object, fails: bool = False, seconds: float = 600) -> str:
    done = subprocess.run([str(word) for word in words], text=True, capture_output=True, timeout=seconds, check=False)
    if (done.returncode != 0) != fails:
        raise ValueError(f'{" ".join(map(str, words))}: exit status {done.returncode}\n{done.stdout}{done.stderr}')
    return done.stdout + (done.stderr if fails else '')


class Release:
    def __init__(self, kubelet: Kubelet, namespace: str) -> None:
        self.kubelet, self.namespace = kubelet, namespace
        self.host = f'quorate-client.{namespace}.svc'
        self.folder = kubelet.folder / namespace
        self.folder.mkdir()
        self.values: Object = {}
        self.acknowledged: set[str] = set()
        self.numbers = itertools.count()
        kubelet.control.call('POST', '/api/v1/namespaces', {
            'metadata': {'name': namespace, 'labels': {'pod-security.kubernetes.io/enforce': 'restricted'}}})

    # The operator.

    def kubectl(self, *words: object, fails: bool = False) -> str:
        return output('kubectl', '--namespace', self.namespace, *words, fails=fails)

    def helm(self, verb: str, *words: str, fails: bool = False) -> str:
        (self.folder / 'values.json').write_text(json.dumps(self.values))
        return output('helm', verb, 'quorate', CHART, '--namespace', self.namespace, '--values', self.folder / 'values.json',
                      *words, fails=fails)

    def until(self, what: str, condition: Callable[[], Any]) -> Any:
        try:
            return wait_for(what, lambda: self.kubelet.faults or condition(), 180, 0.5)
        except AssertionError as error:
            logs = ''.join(f'\n--- {pod.name}\n{pod.log.read_text()[-2500:]}' for pod in self.pods())
            raise AssertionError(f'{error}{logs}') from None
        finally:
            assert not self.kubelet.faults, self.kubelet.faults[0]

    def pods(self, label: str = 'app', value: str = 'quorate') -> list[Pod]:
        return [pod for (namespace, name), pod in sorted(self.kubelet.pods.items()) if namespace == self.namespace
                and pod.told['metadata']['labels'].get(label) == value and self.kubelet.objects.get(namespace, name)]

    def pod(self, ordinal: int) -> Pod:
        return self.until(f'pod {ordinal}', lambda: self.kubelet.pods.get((self.namespace, f'quorate-{ordinal}')))

    def await_pods(self, count: int) -> None:
        """So many and no more, all of the present revision, and all behind the Service."""
        def rolled_out() -> bool:
            pods = self.pods()
            if len(pods) != count or not all(pod.ready and pod.grace() is None for pod in pods):
                return False
            told = self.kubelet.control.call('GET', f'/apis/apps/v1/namespaces/{self.namespace}/statefulsets/quorate')
            status = told['status']
            return (status['observedGeneration'] == told['metadata']['generation'] and status['replicas'] == count
                    and all(pod.told['metadata']['labels']['controller-revision-hash'] == status['updateRevision'] for pod in pods)
                    and len(self.kubelet.network.endpoints(self.namespace, 'quorate-client')) == count)
        self.until(f'{count} pods to be ready', rolled_out)

    def await_pool(self, count: int) -> None:
        """Each pod is one node, and each keyspace has a voter on each."""
        def whole() -> bool:
            pool = json.loads(self.quorate('keyspace', 'list', '--json'))
            return (sorted(node['name'] for node in pool.get('nodes', [])) == [f'quorate-{n}' for n in range(count)] and all(
                [replica['stage'] for replica in each['replicas']] == ['voting'] * count and each['wanted_replicas'] == count
                for each in pool['keyspaces']))
        self.await_pods(count)
        self.until(f'a pool of {count} nodes', whole)

    def scale(self, count: int) -> None:
        self.kubectl('scale', 'statefulset', 'quorate', '--replicas', count)
        self.await_pool(count) if count else self.await_pods(0)

    def lose_volume(self, ordinal: int) -> None:
        before = self.pod(ordinal)
        self.kubectl('delete', f'pvc/data-quorate-{ordinal}', f'pod/quorate-{ordinal}', '--wait=false')
        self.until('another pod', lambda: self.pod(ordinal) is not before)

    def job(self, cron_job: str, name: str) -> tuple[bool, str]:
        self.kubectl('create', 'job', '--from', f'cronjob/{cron_job}', name)
        path = f'/apis/batch/v1/namespaces/{self.namespace}/jobs/{name}'
        status = self.until(name, lambda: (now := self.kubelet.control.call('GET', path)['status']).get('conditions') and now)
        return bool(status.get('succeeded')), self.kubectl('logs', f'job/{name}')

    def secret(self, name: str) -> dict[str, bytes]:
        told = self.kubelet.control.call('GET', f'/api/v1/namespaces/{self.namespace}/secrets/{name}')
        return {key: base64.b64decode(value) for key, value in told.get('data', {}).items()}

    # Clients.

    def take_credentials(self) -> None:
        for name, content in (self.secret('quorate-clients') | self.secret('quorate-users')).items():
            (self.folder / name).write_bytes(content)

    def password(self, user: str = 'root') -> str | None:
        return (self.folder / user).read_text() if (self.folder / user).exists() else None

    def tls(self) -> ssl.SSLContext | None:
        if not (self.folder / 'ca.crt').exists():
            return None
        context = ssl.create_default_context(cafile=self.folder / 'ca.crt')
        context.load_cert_chain(self.folder / 'tls.crt', self.folder / 'tls.key')
        return context

    def quorate(self, *words: str, port: int = 2379, user: str | None = 'root', fails: bool = False) -> str:
        flags = [f'--{flag}={self.folder / file}' for flag, file in (('cacert', 'ca.crt'), ('cert', 'tls.crt'), ('key', 'tls.key'))
                 if (self.folder / file).exists()]
        flags += [f'--user={user}:{self.password(user)}'] if user and self.password(user) else []
        return output(QUORATE, *words, f'--endpoints={self.host}:{port}', '--command-timeout=20', *flags, fails=fails)

    def connect(self, port: int, host: str | None = None) -> socket.socket:
        plain, tls = socket.create_connection((host or self.host, port), 10), self.tls()
        return tls.wrap_socket(plain, server_hostname=self.host) if tls else plain

    def http(self, port: int, method: str, path: str, body: str | None = None) -> str:
        with contextlib.closing(http.client.HTTPConnection(self.host, port)) as connection:
            connection.sock = self.connect(port)
            connection.request(method, path, body, {'Content-Type': 'application/json'})
            response = connection.getresponse()
            if response.status != 200:
                raise ValueError(f'{path}: {response.status} {response.read()!r}')
            return response.read().decode()

    @contextlib.contextmanager
    def under_load(self) -> Iterator[None]:
        """A client of the Service writes meanwhile. It must meet one cluster, which keeps all that it acknowledged."""
        over = threading.Event()
        clusters: set[str] = set()
        answered = [time.monotonic()]
        token = ''

        def write() -> None:
            nonlocal token
            if self.password() and not token:
                token = json.loads(self.http(2379, 'POST', '/v3/auth/authenticate',
                                             json.dumps({'name': 'root', 'password': self.password()})))['token']
            with contextlib.closing(SignedGateway(self.connect(2379), token)) as gateway:
                for _ in range(20):  # then perhaps at another pod
                    key = f'load/{next(self.numbers)}'
                    clusters.add(gateway.put(key, 'v')['header']['cluster_id'])
                    self.acknowledged.add(key)
                    answered.append(time.monotonic())
                    time.sleep(0.05)

        def load() -> None:
            nonlocal token
            while not over.is_set():
                try:
                    write()
                except (OSError, ValueError, http.client.HTTPException) as error:
                    token = '' if 'token' in str(error) else token
                    time.sleep(0.1)

        def await_write() -> None:
            before = len(answered)
            self.until('a write', lambda: len(answered) > before)

        client = threading.Thread(target=load, daemon=True)
        client.start()
        try:
            await_write()
            yield
            await_write()
        finally:
            over.set()
            client.join()
        assert len(clusters) == 1, clusters
        self.check_nothing_is_lost()
        print(f'        {len(answered) - 1} writes; at most {max(b - a for a, b in itertools.pairwise(answered)):.1f} s between two')

    def keys(self) -> set[str]:
        return set(self.until('a read', lambda: self.quorate('get', 'load/', '--prefix', '--keys-only')).split())

    def check_nothing_is_lost(self) -> None:
        lost = self.acknowledged - self.keys()
        assert self.acknowledged and not lost, f'{len(lost)} of {len(self.acknowledged)} writes are lost'


class SignedGateway(Gateway):
    def __init__(self, connected: socket.socket, token: str) -> None:
        super().__init__('localhost')
        self.connection.sock, self.connection.auto_open, self.token = connected, False, token

    def call(self, path: str, request: Object) -> Any:
        self.connection.request('POST', path, json.dumps(request), {'Authorization': self.token} if self.token else {})
        response = self.connection.getresponse()
        body = json.loads(response.read())
        if response.status != 200:
            raise ValueError(f'{path}: {response.status} {body}')
        return body
