#!/usr/bin/env python3
"""A data directory that the first release left, with the process killed: it is taken up whole, each keyspace with the
protocol that its records show. A snapshot that it saved is restored."""
import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile

import members
from cluster import QUORATE, ROOT, Gateway, b64, free_port, run, serving, stop

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
FIXTURE = os.path.join(ROOT, 'tests', 'fixtures', 'first-release.tar.xz')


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
    file = os.path.join(ROOT, 'tests', 'fixtures', 'first-release.snapshot')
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


if __name__ == '__main__':
    try:
        sys.exit(run([its_data_is_taken_up, another_protocol_is_refused, its_snapshot_is_restored]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
