#!/usr/bin/env python3
"""A data directory that release 0.1 left, with the process killed: it is taken up whole, each keyspace with the
protocol that its records show. A snapshot that it saved is restored. Its configuration and its flags are taken."""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from string import Template

import certificates
import members
from cluster import QUORATE, ROOT, Gateway, b64, free_port, run, serving, stop, wait_for

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
FIXTURE = os.path.join(ROOT, 'tests', 'fixtures', 'release-0.1.tar.xz')


def started(folder, protocols):
    data = os.path.join(TEMPORARY, folder, 'n1')
    if not os.path.exists(data):
        with tarfile.open(FIXTURE) as archive:
            archive.extractall(os.path.dirname(data))
    clients = {name: f'127.0.0.1:{free_port()}' for name in protocols}
    with open(data + '.toml', 'w', encoding='utf-8') as file:
        file.write(f'[node]\nid = 1\ndata = "{data}"\nlog_segment = "1MiB"\n')
        for name, protocol in protocols.items():
            file.write(f'[[keyspace]]\nname = "over-{name}"\nprotocol = "{protocol}"\nlisten = "{clients[name]}"\n')
    with open(data + '.log', 'wb') as log:
        process = subprocess.Popen([QUORATE, 'serve', '--config', data + '.toml'], stdout=log, stderr=log,
                                   stdin=subprocess.DEVNULL)
    return process, clients, data + '.log'


def its_data_is_taken_up():
    for _ in range(2):
        process, clients, log = started('right', {'raft': 'raft', 'paxos': 'paxos'})
        try:
            serving(*clients.values())
            for name, client in clients.items():
                gateway = Gateway(client)
                for life in range(2):
                    assert all(gateway.get(f'k{life}/{i}') == f'{name} {life} {i}' for i in range(20)), name
                assert gateway.get('leased') == 'x'
                gateway.put('more', name)
        finally:
            stop(process)


def another_protocol_is_refused():
    for protocol, of in (('raft', 'paxos'), ('paxos', 'raft')):
        process, _, log = started('wrong', {'raft': protocol, 'paxos': protocol})
        assert process.wait(30) != 0
        with open(log, encoding='utf-8') as file:
            text = file.read()
        assert f'its data is of the protocol "{of}", the configuration says "{protocol}"' in text, text


def its_snapshot_is_restored() -> None:
    """The file's history: put k old, put k new, put gone, delete gone, put leased with the lease 7 of an hour."""
    file = os.path.join(ROOT, 'tests', 'fixtures', 'release-0.1.snapshot')
    status = json.loads(members.execute(QUORATE, 'snapshot', 'status', file, '--json'))
    assert (status['revision'], status['totalKey']) == (6, 2), status
    with members.Site() as site:
        [member] = site.members('restored')
        members.execute(QUORATE, 'snapshot', 'restore', file, *member.identity())
        members.started([member])
        assert [record['key'] for record in member.records()] == [b64('k'), b64('leased')]
        assert [record['value'] for record in member.records(2)] == [b64('old')]
        member.call('lease/revoke', ID=7)
        assert [record['value'] for record in member.records(7)] == [b64('new')]


class Setup:
    """A folder with the fixture's configuration and the files that it names, and the fixture's commands."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(dir=TEMPORARY))
        self.ports = {f'PORT{i}': free_port() for i in (1, 2, 3, 4)}
        (self.folder / 'node.toml').write_text(self.filled('release-0.1.toml'), encoding='utf-8')
        (self.folder / 'ca.cnf').write_text('[ca]\ndefault_ca=own\n[own]\ndatabase=revoked\n', encoding='utf-8')
        (self.folder / 'revoked').touch()
        files = certificates.Folder(self.folder)
        files.authority('ca')
        files.certificate('node', 'ca', 'IP:127.0.0.1,DNS:localhost')
        files.openssl(*'ca -gencrl -config ca.cnf -cert ca.pem -keyfile ca.key -md sha256 -crldays 2 -out ca.crl'.split())

    def filled(self, fixture: str) -> str:
        return Template(Path(ROOT, 'tests', 'fixtures', fixture).read_text(encoding='utf-8')).safe_substitute(self.ports)

    def commands(self) -> list[list[str]]:
        common, *lines = re.findall(r'^\w.*', self.filled('release-0.1-commands.txt').replace('\n ', ''), re.M)
        return [shlex.split(line.replace('$COMMON', common.removeprefix('COMMON'))) for line in lines]

    def run(self, *words: str) -> 'subprocess.CompletedProcess[str]':
        return subprocess.run([QUORATE, *words], cwd=self.folder, stdin=subprocess.DEVNULL, capture_output=True,
                              text=True, timeout=60, check=False)

    def serves(self, *words: str) -> None:
        """Plain clients at PORT2, metrics at PORT3, clients with a certificate at PORT4."""
        log = self.folder / 'output'
        with log.open('wb') as file:
            node = subprocess.Popen([QUORATE, *words], cwd=self.folder, stdout=file, stderr=file)
        try:
            plain, metrics, secured = (f'127.0.0.1:{self.ports[f"PORT{i}"]}' for i in (2, 3, 4))
            wait_for('a put', lambda: node.poll() is not None or Gateway(plain).put('k', 'v'))
            assert node.poll() is None, log.read_text(encoding='utf-8')
            tls = ['--endpoints', secured, '--cacert=ca.pem', '--cert=node.pem', '--key=node.key']
            wait_for('a put over TLS', lambda: self.run('put', 'k', 'v', *tls).returncode == 0)
            connection = Gateway(metrics).connection
            connection.request('GET', '/metrics')
            assert b'etcd_server_has_leader' in connection.getresponse().read()
        finally:
            stop(node)


def a_node_serves_with_every_key_of_its_configuration() -> None:
    Setup().serves('serve', '--config', 'node.toml')


def a_node_serves_with_every_flag_of_etcd_that_it_took() -> None:
    setup = Setup()
    setup.serves(*setup.commands()[-1])


def every_verb_takes_its_flags() -> None:
    """An unknown flag at the end keeps the verb from running. It must be all that the verb complains of."""
    setup = Setup()
    for words in setup.commands():
        if words[0] == 'completion':
            assert setup.run(*words).returncode == 0, words
        else:
            said = setup.run(*words, '--unknown').stderr
            assert 'argument was not expected: --unknown\n' in said, f'{shlex.join(words)}: {said}'


if __name__ == '__main__':
    try:
        sys.exit(run([its_data_is_taken_up, another_protocol_is_refused, its_snapshot_is_restored,
                      a_node_serves_with_every_key_of_its_configuration,
                      a_node_serves_with_every_flag_of_etcd_that_it_took, every_verb_takes_its_flags]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
