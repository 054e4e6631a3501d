"""Stands in for the scheduler, the volumes and the kubelet. A container is a local process with namespaces of its own,
under the pod's user, in a read-only root that has what deploy/Containerfile gives: the programs and their libraries.
Limits on resources, seccomp and the rules of placement are not applied."""
import base64
import contextlib
import http.client
import http.server
import os
import re
import shlex
import shutil
import signal
import ssl
import subprocess
import tempfile
import threading
import time
import traceback
from pathlib import Path

from cluster import wait_for
from control import SERVICE, Control, Object, Refused, Watched
from network import Network, resolv_conf

MACHINES = {f'machine-{zone}': zone for zone in 'abc'}


def make_image(root: Path, program: Path) -> Path:
    programs = [each for each in (program, program.with_name(program.name + '-sim')) if each.exists()]
    libraries = re.findall(r'(/\S+) \(0x', subprocess.check_output(['ldd', *programs], text=True))
    files = {**dict(zip(('/usr/bin/quorate', '/usr/bin/quorate-sim'), programs)), **{each: Path(each) for each in libraries}}
    for name, source in files.items():
        (root / name[1:]).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name[1:])
    for directory in ('etc', 'proc', 'dev'):
        (root / directory).mkdir()
    for file in ('etc/resolv.conf', 'dev/null', 'dev/urandom'):
        (root / file).touch()
    return root


def expanded(text: str, variables: dict[str, str]) -> str:
    return re.sub(r'\$\$|\$\((\w+)\)', lambda found: variables.get(found[1], found[0]) if found[1] else '$', text)


def project(directory: Path, files: dict[str, bytes]) -> None:
    """As the kubelet does: all files change at once, by a link."""
    version = Path(tempfile.mkdtemp(prefix='..', dir=directory))
    version.chmod(0o755)
    for name, content in files.items():
        (version / name).write_bytes(content)
    (directory / '..next').symlink_to(version.name)
    (directory / '..next').rename(directory / '..data')
    for name in files:
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f'..data/{name}')


class Pod:
    def __init__(self, kubelet: 'Kubelet', told: Object) -> None:
        self.kubelet, self.control = kubelet, kubelet.control
        self.namespace, self.name, self.uid = (told['metadata'][key] for key in ('namespace', 'name', 'uid'))
        self.told, self.spec = told, told['spec']
        (self.container,) = self.spec['containers']
        self.path = f'/api/v1/namespaces/{self.namespace}/pods/{self.name}'
        self.folder = kubelet.folder / 'pods' / f'{self.namespace}.{self.name}.{self.uid[:4]}'
        self.log = self.folder / 'log'
        self.user = self.spec['securityContext']['runAsUser']
        self.machine = sorted(MACHINES)[sum(self.name.encode()) % len(MACHINES)]
        self.address, self.pid, self.restarts, self.ready = '', 0, 0, False
        self.projected: dict[str, dict[str, bytes]] = {}

    def grace(self) -> int | None:
        """Seconds to stop in; None while the pod is to run."""
        now = self.kubelet.objects.get(self.namespace, self.name)
        return 0 if not now or now['metadata']['uid'] != self.uid else now['metadata'].get('deletionGracePeriodSeconds')

    def report(self, phase: str, state: Object) -> None:
        conditions = [{'type': kind, 'status': str(self.ready)} for kind in ('Ready', 'ContainersReady')]
        container = {'name': self.container['name'], 'image': self.container['image'], 'imageID': '', 'ready': self.ready,
                     'restartCount': self.restarts, 'state': state}
        with contextlib.suppress(Refused):  # it is gone
            self.control.call('PATCH', self.path + '/status', {'metadata': {'uid': self.uid}, 'status': {
                'phase': phase, 'podIP': self.address, 'podIPs': [{'ip': self.address}], 'conditions': conditions,
                'containerStatuses': [container]}})

    def volume(self, told: Object) -> Path | None:
        """Brings it up to date. None while its source is not there."""
        if 'persistentVolumeClaim' in told:
            return self.kubelet.claimed(self.namespace, told['persistentVolumeClaim']['claimName'], self.user)
        if 'secret' in told:
            secret = self.kubelet.secrets.get(self.namespace, told['secret']['secretName'])
            if not secret and not told['secret'].get('optional'):
                return None
            files = {key: base64.b64decode(value) for key, value in (secret or {}).get('data', {}).items()}
        elif not (files := self.projected.get(told['name'], {})):  # the service account's
            account = f'/api/v1/namespaces/{self.namespace}/serviceaccounts/{self.spec["serviceAccountName"]}'
            token = self.control.call('POST', account + '/token', {'spec': {'expirationSeconds': 86400}})['status']['token']
            files = {'token': token.encode(), 'ca.crt': self.control.certificate.read_bytes()}
        directory = self.folder / told['name']
        if self.projected.get(told['name']) != files:
            directory.mkdir(exist_ok=True)
            project(directory, files)
            self.projected[told['name']] = files
        return directory

    def volumes(self) -> dict[str, Path | None]:
        return {each['name']: self.volume(each) for each in self.spec.get('volumes', [])}

    def environment(self) -> dict[str, str]:
        about = self.told['metadata']
        fields = {'metadata.name': self.name, 'metadata.namespace': self.namespace, 'spec.nodeName': self.machine,
                  **{f"metadata.{kind}['{key}']": value for kind in ('labels', 'annotations')
                     for key, value in about.get(kind, {}).items()}}
        variables = {'PATH': '/usr/sbin:/usr/bin', 'KUBERNETES_SERVICE_HOST': SERVICE, 'KUBERNETES_SERVICE_PORT': '443'}
        for each in self.container.get('env', []):
            variables[each['name']] = (fields[each['valueFrom']['fieldRef']['fieldPath']] if 'valueFrom' in each
                                       else expanded(each.get('value', ''), variables))
        return variables

    def start(self, network: int, volumes: dict[str, Path | None]) -> subprocess.Popen[bytes]:
        root, variables = self.kubelet.images[self.container['image']], self.environment()
        (self.folder / 'resolv.conf').write_text(resolv_conf(self.namespace))
        steps = [['mount', '--bind', '-o', 'ro', root, root], ['mount', '-t', 'proc', 'proc', root / 'proc'],
                 ['mount', '--bind', self.folder / 'resolv.conf', root / 'etc/resolv.conf'],
                 *(['mount', '--bind', f'/dev/{each}', root / 'dev' / each] for each in ('null', 'urandom'))]
        for mount in self.container.get('volumeMounts', []):
            (place := root / mount['mountPath'][1:]).mkdir(parents=True, exist_ok=True)
            steps.append(['mount', '--bind', '-o', 'ro' if mount.get('readOnly') else 'rw', volumes[mount['name']], place])
        steps.append(['exec', 'chroot', f'--userspec={self.user}:{self.user}', root, '/usr/bin/quorate',
                      *(expanded(word, variables) for word in self.container['args'])])
        script = ' && '.join(shlex.join(map(str, step)) for step in steps)
        with open(self.log, 'ab') as log:
            process = subprocess.Popen(['nsenter', f'--target={network}', '--net', 'unshare', '--mount', '--pid', '--kill-child',
                                        'sh', '-c', script], env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        children = Path(f'/proc/{process.pid}/task/{process.pid}/children')
        self.pid = int(wait_for('the container', lambda: '0' if process.poll() is not None else children.read_text()))
        return process

    def inside(self, *words: str) -> list[str]:
        """The command that `kubectl exec` would run."""
        return ['nsenter', f'--target={self.pid}', '--net', '--mount', '--pid', '--root', '--wd', f'--setuid={self.user}',
                f'--setgid={self.user}', *words]

    def signal(self, number: int) -> None:
        if self.pid:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.pid, number)

    def page(self, port: int, path: str, seconds: float = 10) -> tuple[int, str]:
        with contextlib.closing(http.client.HTTPConnection(self.address, port, timeout=seconds)) as connection:
            try:
                connection.request('GET', path)
                response = connection.getresponse()
                return response.status, response.read().decode()
            except (OSError, http.client.HTTPException) as error:
                return 0, str(error)

    def passes(self, probe: Object) -> bool:
        port = next(each['containerPort'] for each in self.container['ports'] if each['name'] == probe['httpGet']['port'])
        return self.page(port, probe['httpGet']['path'], probe['timeoutSeconds'])[0] == 200

    def watch_over(self, process: subprocess.Popen[bytes]) -> None:
        """Until the container ends, or is to end."""
        probes = {kind: self.container[kind] for kind in ('startupProbe', 'livenessProbe', 'readinessProbe')
                  if kind in self.container}
        due, failures = dict.fromkeys(probes, 0.0), dict.fromkeys(probes, 0)
        while process.poll() is None and self.grace() is None:
            self.volumes()
            for kind in ['startupProbe'] if 'startupProbe' in probes else list(probes):
                if time.monotonic() < due[kind]:
                    continue
                due[kind] = time.monotonic() + probes[kind]['periodSeconds']
                failures[kind] = 0 if self.passes(probes[kind]) else failures[kind] + 1
                failed = failures[kind] >= probes[kind]['failureThreshold']
                if kind != 'readinessProbe' and failed:
                    return
                if kind == 'readinessProbe' and (failed if self.ready else failures[kind] == 0):
                    self.ready = not self.ready
                    self.report('Running', {'running': {}})
                if kind == 'startupProbe' and failures[kind] == 0:
                    del probes[kind]
            time.sleep(0.2)

    def end(self, process: subprocess.Popen[bytes]) -> int:
        grace = self.grace()
        deadline = time.monotonic() + (self.spec['terminationGracePeriodSeconds'] if grace is None else grace)
        if process.poll() is None and (hook := self.container.get('lifecycle', {}).get('preStop')):
            with open(self.log, 'ab') as log, contextlib.suppress(subprocess.TimeoutExpired):
                subprocess.run(self.inside(*hook['exec']['command']), env=self.environment(), stdout=log, stderr=log,
                               timeout=deadline - time.monotonic(), check=False)
        for number, seconds in ((signal.SIGTERM, max(2, deadline - time.monotonic())), (signal.SIGKILL, None)):
            if process.poll() is None:
                self.signal(number)
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(seconds)
        self.pid, self.ready = 0, False
        return process.returncode if process.returncode >= 0 else 128 - process.returncode

    def run(self) -> None:
        self.folder.mkdir(parents=True)
        self.log.touch()
        while self.grace() is None and (self.name in self.kubelet.held or None in self.volumes().values()):
            time.sleep(0.2)
        if self.grace() is None:
            self.control.call('POST', self.path + '/binding', {'metadata': {'name': self.name}, 'target': {'name': self.machine}})
            holder, self.address = self.kubelet.network.sandbox()
            self.restart_until_done(holder.pid)
            holder.kill()
            holder.wait()
        while self.grace() is None:
            time.sleep(0.5)
        with contextlib.suppress(Refused):
            self.control.call('DELETE', self.path, {'gracePeriodSeconds': 0, 'preconditions': {'uid': self.uid}})

    def restart_until_done(self, network: int) -> None:
        while self.grace() is None:
            process = self.start(network, self.volumes())
            self.report('Running', {'running': {}})
            self.watch_over(process)
            code = self.end(process)
            over = self.grace() is not None or self.spec['restartPolicy'] == 'Never'
            self.report('Running' if not over else 'Failed' if code else 'Succeeded', {'terminated': {'exitCode': code}})
            if over:
                return
            self.restarts += 1
            time.sleep(min(self.restarts, 5))


class Kubelet:
    def __init__(self, control: Control, network: Network, folder: Path, images: dict[str, Path]) -> None:
        self.control, self.network, self.folder, self.images = control, network, folder, images
        self.held: set[str] = set()  # pods that find no machine
        self.pods: dict[tuple[str, str], Pod] = {}
        self.faults: list[str] = []  # of the stand-in itself
        port = self.serve_logs()
        for name, zone in MACHINES.items():
            control.call('POST', '/api/v1/nodes', {
                'metadata': {'name': name, 'labels': {'topology.kubernetes.io/zone': zone}},
                'status': {'addresses': [{'type': 'InternalIP', 'address': '127.0.0.1'}],
                           'daemonEndpoints': {'kubeletEndpoint': {'Port': port}}}})
        self.secrets = Watched(control, '/api/v1/secrets')
        self.claims = Watched(control, '/api/v1/persistentvolumeclaims')
        self.objects = Watched(control, '/api/v1/pods', self.meet)

    def meet(self, told: Object) -> None:
        key = told['metadata']['namespace'], told['metadata']['name']
        if key not in self.pods or self.pods[key].uid != told['metadata']['uid']:
            self.pods[key] = Pod(self, told)
            threading.Thread(target=self.run, args=(self.pods[key],), daemon=True).start()

    def run(self, pod: Pod) -> None:
        try:
            pod.run()
        except Exception:
            if pod.grace() is None:
                self.faults.append(traceback.format_exc())

    def claimed(self, namespace: str, name: str, user: int) -> Path | None:
        """A claim that is made again has another, empty volume."""
        claim = self.claims.get(namespace, name)
        if not claim or 'deletionTimestamp' in claim['metadata']:
            return None
        directory = self.folder / 'volumes' / f'{namespace}.{name}.{claim["metadata"]["uid"][:8]}'
        directory.mkdir(parents=True, exist_ok=True)
        os.chown(directory, user, user)
        return directory

    def serve_logs(self) -> int:
        pods = self.pods

        class Logs(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                _, _, namespace, name, _ = self.path.split('/')
                self.send_response(200)
                self.end_headers()
                self.wfile.write(pods[namespace, name].log.read_bytes())

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.ThreadingHTTPServer(('127.0.0.1', 0), Logs)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.control.certificate, self.control.key)
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server.server_port
