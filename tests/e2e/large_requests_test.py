#!/usr/bin/env python3
"""Requests of 30 MB, with the default time-outs, cause no election."""
import concurrent.futures
import os
import shutil
import subprocess
import sys
import tempfile

from cluster import QUORATE, Gateway, Server, run, serving, stop

FOLDER = tempfile.mkdtemp(prefix='large-requests-')
VALUE = os.urandom(15_000_000).hex().encode()


def ask(node: Server, *words: str, given: bytes | None = None) -> bytes:
    command = [QUORATE, '--endpoints', f'127.0.0.1:{node.client}', '--dial-timeout', '60s', '--command-timeout', '60s',
               *words]
    for _ in range(10):  # a slow disk may take longer than a request waits, which is no election
        done = subprocess.run(command, input=given, capture_output=True, timeout=120, check=False)
        if b'timed out' not in done.stderr and b'too many requests' not in done.stderr:
            break
    assert done.returncode == 0, done.stderr
    return done.stdout


def leaders(nodes: list[Server]) -> set[tuple[str, str]]:
    told = [Gateway(f'127.0.0.1:{node.client}', 60).status() for node in nodes]
    return {(status.get('leader'), status['raftTerm']) for status in told}


def puts_and_reads_keep_the_leader() -> None:
    nodes = [Server(FOLDER, name, '--max-request-bytes', str(32 << 20), start=False) for name in 'abc']
    members = ','.join(f'{os.path.basename(n.data)}=http://127.0.0.1:{n.peer}' for n in nodes)
    try:
        for node in nodes:
            node.begin('--initial-cluster', members)
        serving(*(f'127.0.0.1:{node.client}' for node in nodes))
        before = leaders(nodes)
        seen = [len(node.log()) for node in nodes]
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            for node in nodes:  # the leader and both followers
                list(pool.map(lambda n, at=node: ask(at, 'put', f'large{n}', given=VALUE), range(5)))
                values = pool.map(lambda _, at=node: ask(at, 'get', 'large0', '--print-value-only'), range(5))
                assert all(value == VALUE + b'\n' for value in values)
        since = ''.join(node.log()[start:] for node, start in zip(nodes, seen))
        assert leaders(nodes) == before and 'no leader' not in since, since
    finally:
        stop(*(node.process for node in nodes), seconds=60)


if __name__ == '__main__':
    try:
        sys.exit(run([puts_and_reads_keep_the_leader]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
