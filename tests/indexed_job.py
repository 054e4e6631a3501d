"""One call of `quorate sim` as an Indexed Job of Kubernetes: each index runs a shard. It goes through kubectl, at the
cluster of its present context."""
import dataclasses
import json
import subprocess
import time
from collections.abc import Callable
from typing import Any

NO_IMAGE = ('ImagePullBackOff', 'InvalidImageName', 'ErrImageNeverPull')


class NotRun(Exception):
    pass


@dataclasses.dataclass
class Shard:
    index: int
    output: str
    status: int | None  # None: it did not come to its end


@dataclasses.dataclass
class Cluster:
    image: str
    namespace: str | None
    pods: int
    cores: int  # of each pod

    def kubectl(self, *words: str, given: str | None = None) -> str:
        command = ['kubectl', *(['--namespace', self.namespace] if self.namespace else []), *words]
        try:
            done = subprocess.run(command, input=given, text=True, errors='replace', capture_output=True, check=False)
        except OSError as error:
            raise NotRun(f'kubectl: {error}') from None
        if done.returncode != 0:
            raise NotRun(f'kubectl {words[0]}: {done.stderr.strip()}')
        return done.stdout

    def job(self, name: str, arguments: list[str], count: int, seconds: float) -> dict[str, Any]:
        """A run is the same each time, so a failed index is not tried again. One that was evicted is."""
        container = {'name': 'sim', 'image': self.image,
                     'args': ['sim', *arguments, '--shard', f'$(JOB_COMPLETION_INDEX)/{count}'],
                     'resources': {'requests': {'cpu': str(self.cores), 'memory': '512Mi'}},
                     'securityContext': {'allowPrivilegeEscalation': False, 'readOnlyRootFilesystem': True,
                                         'capabilities': {'drop': ['ALL']}}}
        return {'apiVersion': 'batch/v1', 'kind': 'Job', 'metadata': {'name': name, 'labels': {'app': 'quorate-nightly'}}, 'spec': {
            'completionMode': 'Indexed', 'completions': count, 'parallelism': count, 'backoffLimitPerIndex': 0,
            'podFailurePolicy': {'rules': [{'action': 'Ignore', 'onPodConditions': [{'type': 'DisruptionTarget'}]}]},
            'activeDeadlineSeconds': round(seconds), 'ttlSecondsAfterFinished': 86400,
            'template': {'spec': {
                'restartPolicy': 'Never', 'automountServiceAccountToken': False, 'enableServiceLinks': False,
                'securityContext': {'runAsNonRoot': True, 'runAsUser': 65532, 'seccompProfile': {'type': 'RuntimeDefault'}},
                'containers': [container]}}}}

    def pods_of(self, name: str) -> list[dict[str, Any]]:
        listed = json.loads(self.kubectl('get', 'pods', f'--selector=job-name={name}', '--output=json'))['items']
        return sorted(listed, key=lambda pod: pod['metadata']['creationTimestamp'])

    def run(self, name: str, arguments: list[str], count: int, seconds: float, progress: Callable[[str], None]) -> list[Shard]:
        """A Job of that name that is there already is waited for. It stays for a day."""
        self.kubectl('apply', '--filename=-', given=json.dumps(self.job(name, arguments, count, seconds)))
        pause = 1.0
        while True:
            time.sleep(pause := min(pause * 1.5, 15))
            status = json.loads(self.kubectl('get', 'job', name, '--output=json'))['status']
            if any(each['type'] in ('Complete', 'Failed') and each['status'] == 'True' for each in status.get('conditions', [])):
                break
            progress(f'{status.get("succeeded", 0)} of {count} shards passed, {status.get("failed", 0)} failed')
            if status.get('ready', 0) < status.get('active', 0) and any(
                    state(pod).get('waiting', {}).get('reason') in NO_IMAGE for pod in self.pods_of(name)):
                self.kubectl('delete', 'job', name)
                raise NotRun(f'the cluster can not get the image {self.image}')
        shards = [Shard(index, '', None) for index in range(count)]
        for pod in self.pods_of(name):
            ended, about = state(pod).get('terminated'), pod['metadata']
            disrupted = any(each['type'] == 'DisruptionTarget' for each in pod['status'].get('conditions', []))
            if ended and not disrupted and 'deletionTimestamp' not in about:
                index = int(about['annotations']['batch.kubernetes.io/job-completion-index'])
                shards[index] = Shard(index, self.kubectl('logs', about['name']), ended['exitCode'])
        return shards


def state(pod: dict[str, Any]) -> dict[str, Any]:
    return pod['status'].get('containerStatuses', [{}])[0].get('state', {})
