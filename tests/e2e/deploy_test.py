#!/usr/bin/env python3
"""What deploy/ holds works with the server of today: the archive's programs, the sample configuration, the arguments
and probes of the released Kubernetes manifest. pod_test.py has those of today's."""
import glob
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile

from cluster import QUORATE, ROOT, Gateway, free_port, run, stop, wait_for

TEMPORARY = tempfile.mkdtemp(prefix='deploy-')
DEPLOY = os.path.join(ROOT, 'deploy')
RELEASED = ['serve', '--name=$(NAME)', '--data-dir=/data/quorate', '--listen-client-urls=http://0.0.0.0:2379',
            '--listen-peer-urls=http://0.0.0.0:2380', '--listen-metrics-urls=http://0.0.0.0:2381',
            '--advertise-client-urls=http://$(NAME).quorate:2379', '--initial-advertise-peer-urls=http://$(NAME).quorate:2380',
            '--initial-cluster=' + ','.join(f'quorate-{n}=http://quorate-{n}.quorate:2380' for n in range(3)),
            '--initial-cluster-state=new', '--initial-cluster-token=quorate']


def begin(name, *words, **variables):
    with open(os.path.join(TEMPORARY, name + '.log'), 'w', encoding='utf-8') as log:
        return subprocess.Popen(words, stdout=log, stderr=subprocess.STDOUT, env={**os.environ, **variables},
                                cwd=TEMPORARY)


def answers(port, path):
    gateway = Gateway(f'127.0.0.1:{port}')
    try:
        gateway.connection.request('GET', path)
        return gateway.connection.getresponse().status == 200
    finally:
        gateway.close()


def the_archive_needs_no_library():
    done = subprocess.run([os.path.join(ROOT, 'tools', 'package'), '--dist', TEMPORARY, 'tar'], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert done.returncode == 0, done.stdout
    with tarfile.open(glob.glob(os.path.join(TEMPORARY, '*.tar.gz'))[0]) as archive:
        archive.extractall(TEMPORARY)
    place = glob.glob(os.path.join(TEMPORARY, 'quorate-*', 'bin'))[0]
    needs = subprocess.run(['ldd', os.path.join(place, 'quorate')], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert 'not a dynamic executable' in needs.stdout, needs.stdout
    port = free_port()
    node = begin('archive', os.path.join(place, 'quorate'), '--name', 'a', '--data-dir', os.path.join(TEMPORARY, 'a'),
                 '--listen-client-urls', f'http://localhost:{port}', '--advertise-client-urls', f'http://localhost:{port}',
                 '--listen-peer-urls', f'http://localhost:{free_port()}')
    try:
        wait_for('the node to be ready', lambda: answers(port, '/readyz'))
        verbs = (['put', 'k', 'v'], ['get', 'k', '--print-value-only'])
        told = [subprocess.run([os.path.join(place, 'quorate'), *verb, '--endpoints', f'localhost:{port}'], text=True,
                               stdout=subprocess.PIPE, check=True, timeout=20).stdout.strip() for verb in verbs]
        assert told[1] == 'v', told
    finally:
        stop(node)


def the_sample_configuration_starts_a_node():
    with open(os.path.join(DEPLOY, 'quorate.toml'), encoding='utf-8') as file:
        text = file.read()
    port = free_port()
    for usual, here in (('/var/lib/quorate', os.path.join(TEMPORARY, 'sample')), (':2379"', f':{port}"'),
                        (':2380"', f':{free_port()}"')):
        assert usual in text, usual
        text = text.replace(usual, here)
    path = os.path.join(TEMPORARY, 'quorate.toml')
    with open(path, 'w', encoding='utf-8') as file:
        file.write(text)
    node = begin('sample', QUORATE, 'serve', '--config', path)
    try:
        wait_for('the node to be ready', lambda: answers(port, '/readyz'))
    finally:
        stop(node)


class Pods:
    """The arguments of release 0.2's manifest, with addresses of this machine in the place of the pods'."""

    def __init__(self, name: str) -> None:
        self.arguments = list(RELEASED)
        self.probes = {'/livez', '/readyz'}
        self.name = name
        self.ports = [{inside: free_port() for inside in ('2379', '2380', '2381')} for _ in range(7)]
        self.running: dict[int, subprocess.Popen[bytes]] = {}

    def here(self, argument: str, number: int) -> str:
        argument = argument.replace('$(NAME)', f'quorate-{number}').replace('/data', f'{TEMPORARY}/{self.name}{number}')
        argument = re.sub(r'quorate-(\d)\.quorate:(\d+)', lambda m: f'127.0.0.1:{self.ports[int(m[1])][m[2]]}', argument)
        return re.sub(r'0\.0\.0\.0:(\d+)', lambda m: f'127.0.0.1:{self.ports[number][m[1]]}', argument)

    def edit(self, size: int, state: str) -> None:
        listed = ','.join(f'quorate-{number}=http://quorate-{number}.quorate:2380' for number in range(size))
        for flag, value in (('--initial-cluster=', listed), ('--initial-cluster-state=', state)):
            (at,) = (i for i, each in enumerate(self.arguments) if each.startswith(flag))
            self.arguments[at] = flag + value

    def start(self, *numbers: int) -> None:
        for number in numbers:
            stop(self.running.get(number))
            self.running[number] = begin(f'{self.name}{number}', QUORATE, *(self.here(each, number) for each in self.arguments))

    def await_ready(self, *numbers: int) -> None:
        for number in numbers:
            for probe in self.probes:
                wait_for(f'{probe} of node {number}', lambda n=number, p=probe: answers(self.ports[n]['2381'], p), 60)

    def at(self, number: int) -> Gateway:
        return Gateway(f'127.0.0.1:{self.ports[number]["2379"]}', 30)

    def member(self, *words: str) -> None:
        command = [QUORATE, '--endpoints=quorate-0.quorate:2379', 'member', *words]
        wait_for(f'member {words}', lambda: subprocess.run([self.here(each, 0) for each in command], capture_output=True,
                                                           check=False).returncode == 0, 60)


def the_released_manifest_starts_three_nodes_and_scales_by_hand() -> None:
    pods = Pods('pod')
    try:
        pods.start(0, 1, 2)
        pods.await_ready(0, 1, 2)
        pods.at(0).put('k', 'v')
        assert pods.at(2).get('k') == 'v'
        pods.edit(5, 'existing')
        for number in (2, 1, 0):
            pods.start(number)
            pods.await_ready(number)
        for number in (3, 4):
            pods.start(number)
            pods.member('add', f'quorate-{number}', '--peer-urls', f'http://quorate-{number}.quorate:2380')
            pods.await_ready(number)
            assert pods.at(number).get('k') == 'v'
        for number in (4, 3, 2):
            pods.member('remove', f'quorate-{number}')
            stop(pods.running[number])
        wait_for('a put at two members', lambda: pods.at(1).put('k', 'w'))
    finally:
        stop(*pods.running.values())


def a_longer_list_founds_no_second_cluster() -> None:
    pods = Pods('more')
    try:
        pods.edit(1, 'new')
        pods.start(0)
        pods.await_ready(0)
        pods.member('add', 'quorate-1', '--learner', '--peer-urls', 'http://quorate-1.quorate:2380')
        pods.edit(3, 'new')
        pods.start(1, 2)  # the cluster knows of one, and not of the other
        for number in (1, 2):
            assert pods.running[number].wait(60) == 1
            with open(f'{TEMPORARY}/more{number}.log', encoding='utf-8') as log:
                assert 'would found a second cluster' in log.read()
        pods.at(0).put('k', 'v')
        pods.edit(3, 'existing')
        pods.start(1)
        wait_for('the new member', lambda: pods.at(1).get('k', serializable=True) == 'v', 60)
    finally:
        stop(*pods.running.values())


def what_is_generated_is_up_to_date() -> None:
    subprocess.run([sys.executable, os.path.join(ROOT, 'tools', 'manifests'), '--check'], check=True)


def main():
    try:
        sanitized = 'QUORATE_SANITIZED' in os.environ  # such programs need their compiler's libraries
        return run([the_sample_configuration_starts_a_node, the_released_manifest_starts_three_nodes_and_scales_by_hand,
                    a_longer_list_founds_no_second_cluster, what_is_generated_is_up_to_date] +
                   ([] if sanitized else [the_archive_needs_no_library]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
