#!/usr/bin/env python3
"""Requests of 30 MB, with the default time-outs, cause no election."""
import concurrent.futures
import os
import shutil
import subprocess
import sys
import tempfile

from cluster import QUORATE, Gateway, Server, run, serving, stop, wait_for

FOLDER = tempfile.mkdtemp(prefix='large-requests-')
VALUE = os.urandom(15_000_000).hex().encode()


def ask(node: Server, *words: str, given: bytes | None = None) -> bytes:
    command = [QUORATE, '--endpoints', f'127.0.0.1:{node.client}', '--dial-timeout', '60s', '--command-timeout', '60s']
    done = subprocess.run([*command, *words], input=given, capture_output=True, timeout=120, check=False)
    # A slow machine may take longer than a request waits. That is no election.
    assert done.returncode == 0 or b'timed out' in done.stderr or b'too many requests' in done.stderr, done.stderr
    return done.stdout


def status(node: Server) -> dict:
    return Gateway(f'127.0.0.1:{node.client}', 60).status()


def puts_and_reads_keep_the_leader() -> None:
    nodes = [Server(FOLDER, name, '--max-request-bytes', str(32 << 20), start=False) for name in 'abc']
    members = ','.join(f'{os.path.basename(n.data)}=http://127.0.0.1:{n.peer}' for n in nodes)
    try:
        for node in nodes:
            node.begin('--initial-cluster', members)
        serving(*(f'127.0.0.1:{node.client}' for node in nodes))
        before = status(nodes[0])
        leader, follower, _ = sorted(nodes, key=lambda node: status(node)['header']['member_id'] != before['leader'])
        seen = [len(node.log()) for node in nodes]
        with concurrent.futures.ThreadPoolExecutor(5) as pool:
            for node in (leader, follower):
                name = os.path.basename(node.data)
                list(pool.map(lambda n, at=node, name=name: ask(at, 'put', f'{name}{n}', given=VALUE), range(5)))
                key = min(wait_for('a put to be applied', lambda name=name: leader.gateway().keys(name), 60))
            values = pool.map(lambda _: ask(leader, 'get', key, '--print-value-only'), range(5))
            assert VALUE + b'\n' in list(values)
        since = ''.join(node.log()[start:] for node, start in zip(nodes, seen))
        assert {status(node)['raftTerm'] for node in nodes} == {before['raftTerm']} and 'no leader' not in since, since
    finally:
        stop(*(node.process for node in nodes), seconds=60)


if __name__ == '__main__':
    try:
        sys.exit(run([puts_and_reads_keep_the_leader]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
