"""A real API server and controller manager on loopback, with a Quorate node as their etcd."""
import http.client
import json
import secrets
import ssl
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from cluster import QUORATE, wait_for

Object = dict[str, Any]
PORT = 6443
SERVICE = '10.96.0.1'  # where pods find the API server
CONTROLLERS = 'statefulset,job,cronjob,endpointslice,serviceaccount,disruption,pvc-protection,garbagecollector'


class Refused(ValueError):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(f'{status}: {text[:500]}')
        self.status = status


class Control:
    def __init__(self, folder: Path) -> None:
        self.folder, self.token = folder, secrets.token_hex(16)
        self.certificate, self.key, self.config = folder / 'api.crt', folder / 'api.key', folder / 'kubeconfig'
        self.processes: list[subprocess.Popen[bytes]] = []
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes',
                        '-subj', '/CN=kubernetes', '-addext', f'subjectAltName=IP:127.0.0.1,IP:{SERVICE}',
                        '-keyout', self.key, '-out', self.certificate], check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=self.certificate)
        (folder / 'tokens').write_text(f'{self.token},admin,admin,system:masters\n')
        self.config.touch(0o600)
        self.config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test',
            'clusters': [{'name': 'test', 'cluster': {'server': f'https://127.0.0.1:{PORT}',
                                                      'certificate-authority': str(self.certificate)}}],
            'users': [{'name': 'admin', 'user': {'token': self.token}}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'admin'}}]}))

    def begin(self, name: str, *words: object) -> None:
        with open(self.folder / f'{name}.log', 'wb') as log:
            self.processes.append(subprocess.Popen([str(word) for word in words], stdout=log, stderr=log))

    def start(self) -> None:
        etcd = 'http://127.0.0.1:2379'
        self.begin('etcd', QUORATE, 'serve', '--name=etcd', f'--data-dir={self.folder}/etcd', f'--listen-client-urls={etcd}',
                   '--listen-peer-urls=http://127.0.0.1:2380', '--heartbeat-interval=500')
        self.begin('apiserver', 'kube-apiserver', f'--etcd-servers={etcd}', '--bind-address=127.0.0.1', f'--secure-port={PORT}',
                   '--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none', '--service-cluster-ip-range=10.96.0.0/24',
                   f'--tls-cert-file={self.certificate}', f'--tls-private-key-file={self.key}',
                   f'--token-auth-file={self.folder}/tokens', '--authorization-mode=RBAC',
                   '--service-account-issuer=https://kubernetes.default.svc', f'--service-account-key-file={self.certificate}',
                   f'--service-account-signing-key-file={self.key}', '--kubelet-preferred-address-types=InternalIP',
                   '--disable-admission-plugins=TaintNodesByCondition', '--enable-priority-and-fairness=false')
        wait_for('the API server', lambda: self.call('GET', '/readyz'), 300, 0.5)
        self.begin('controllers', 'kube-controller-manager', f'--kubeconfig={self.config}', '--secure-port=0',
                   '--leader-elect=false', f'--controllers={CONTROLLERS}')

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def open(self, method: str, path: str, body: Object | None = None, seconds: float | None = 60) -> http.client.HTTPResponse:
        connection = http.client.HTTPSConnection('127.0.0.1', PORT, context=self.tls, timeout=seconds)
        kind = 'application/strategic-merge-patch+json' if method == 'PATCH' else 'application/json'
        connection.request(method, path, None if body is None else json.dumps(body),
                           {'Authorization': f'Bearer {self.token}', 'Content-Type': kind, 'Connection': 'close'})
        response = connection.getresponse()
        if response.status >= 300:
            raise Refused(response.status, response.read().decode())
        return response

    def call(self, method: str, path: str, body: Object | None = None) -> Any:
        with self.open(method, path, body) as response:
            text = response.read().decode()
        return json.loads(text) if text.startswith('{') else text


class Watched:
    """All objects of a kind, kept up to date."""

    def __init__(self, control: Control, path: str, changed: Callable[[Object], None] = lambda _: None) -> None:
        self.objects: dict[tuple[str, str], Object] = {}
        threading.Thread(target=self.follow, args=(control, path, changed), daemon=True).start()

    def follow(self, control: Control, path: str, changed: Callable[[Object], None]) -> None:
        for line in control.open('GET', f'{path}?watch=true&timeoutSeconds=86400', seconds=None):
            event = json.loads(line)
            about = event['object']['metadata']
            key = about.get('namespace', ''), about['name']
            if event['type'] == 'DELETED':
                self.objects.pop(key, None)
            else:
                self.objects[key] = event['object']
                changed(event['object'])

    def get(self, namespace: str, name: str) -> Object | None:
        return self.objects.get((namespace, name))

    def of(self, namespace: str) -> list[Object]:
        return [each for (space, _), each in list(self.objects.items()) if space == namespace]
