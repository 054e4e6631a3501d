"""The command line helps a person: it finds the cluster, fits a terminal, and names the next step."""
import json
import os
import pty
import re
import shutil
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from cluster import QUORATE, Cluster, Server, dev_port, free_port, run, wait_for

FOLDER = tempfile.mkdtemp(prefix='command-line-')


def quorate(*words: str, status: int = 0) -> str:
    done = subprocess.run([QUORATE, *words], cwd=FOLDER, text=True, capture_output=True, timeout=60)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def verbs_follow_dev_to_the_ports_it_announces() -> None:
    # A stopped cluster in ./data. A verb that misses the running one fails here, not at the default port.
    nowhere = f'127.0.0.1:{free_port()}'
    Path(FOLDER, 'data').mkdir()
    Path(FOLDER, 'data', 'cluster.json').write_text(json.dumps(
        {'protocol': 'raft', 'nodes': [{'id': 1, 'client': nowhere, 'peer': nowhere, 'data': 'n1'}]}))
    os.environ['XDG_STATE_HOME'] = FOLDER
    for offset, kind, words in ((0, 'client', 'listens on'), (1, 'peer', 'listens for peers on')):
        port = dev_port()
        Path(FOLDER, kind).mkdir()
        with socket.create_server(('127.0.0.1', port + offset)):
            cluster = Cluster(os.path.join(FOLDER, kind), '--nodes', '1', '--port', str(port))
            try:
                moved_to = cluster.nodes[0][kind].split(':')[1]
                assert f'port {port + offset} is taken, so n1 {words} {moved_to}' in cluster.output(), cluster.output()
                assert cluster.nodes[0]['client'] in quorate('endpoint', 'status')
            finally:
                cluster.end()


def status_fits_with_long_names_and_without_a_leader() -> None:
    name = 'ip-10-120-130-140.eu-central-1.compute.internal'
    node = Server(FOLDER, name, start=False)
    others = ''.join(f',{name}{i}=http://127.0.0.1:{free_port()}' for i in (2, 3))
    node.begin('--initial-cluster', f'{name}=http://127.0.0.1:{node.peer}{others}')
    try:
        def overview() -> str:
            text = quorate('status', '--endpoints', f'127.0.0.1:{node.client}', status=1)
            return text if 'no leader: 1 of 3 members answers' in text else ''
        text = wait_for('the overview', overview)
        assert max(map(len, text.splitlines())) <= 80 and f'127.0.0.1:{node.client}' in text, text
    finally:
        node.__exit__()


def the_log_uses_the_ids_and_words_of_the_verbs() -> None:
    with Server(FOLDER, 'ids') as node:
        member = quorate('member', 'list', '--endpoints', f'127.0.0.1:{node.client}').split(',')[0]
    assert f'node {member} (ids)' in node.log() and 'leads in term' in node.log(), node.log()


def errors_on_a_terminal_name_the_next_step() -> None:
    with Server(FOLDER, 'errors') as node:
        for words, step in (('user get ann', 'user list'), ('role get readers', 'role list'), ('lease revoke 7', 'lease list'),
                            ('get k --rev 99', 'status'), ('member promote errors', 'status')):
            screen, terminal = pty.openpty()
            subprocess.run([QUORATE, *words.split(), '--endpoints', f'127.0.0.1:{node.client}'], stderr=terminal, timeout=60)
            os.write(terminal, b'END')
            shown = b''
            while not shown.endswith(b'END'):
                shown += os.read(screen, 4096)
            os.close(screen)
            os.close(terminal)
            assert f"'quorate {step}'" in shown.decode(), shown


def a_mistyped_subcommand_gets_a_suggestion() -> None:
    assert 'did you mean quorate member list?' in quorate('member', 'lsit', status=128)
    assert 'choose one of: grant, revoke' in quorate('lease', status=128)


def every_verb_has_its_help() -> None:
    verbs = set(re.findall(r'^  ([a-z-]+) ', quorate('help'), re.M)) - {'quorate', 'sim', 'lab'}  # those of quorate-sim
    assert len(verbs) > 25, verbs
    for verb in verbs:
        assert f'quorate {verb}' in quorate('help', verb), verb


def a_missing_simulator_is_built_in_a_checkout_only() -> None:
    assert os.access(Path(QUORATE).resolve().with_name('quorate-sim-build'), os.X_OK)
    program = Path(shutil.copy(QUORATE, tempfile.mkdtemp(dir=FOLDER)))
    assert 'is not there' in subprocess.run([program, 'sim'], text=True, capture_output=True, check=False).stderr
    builder = program.with_name('quorate-sim-build')
    builder.write_text('#!/bin/sh\necho built "$@"\n', encoding='utf-8')
    builder.chmod(0o755)
    assert subprocess.check_output([program, 'lab', 'list'], text=True) == 'built lab list\n'


if __name__ == '__main__':
    try:
        sys.exit(run([verbs_follow_dev_to_the_ports_it_announces, status_fits_with_long_names_and_without_a_leader,
                      the_log_uses_the_ids_and_words_of_the_verbs, errors_on_a_terminal_name_the_next_step,
                      a_mistyped_subcommand_gets_a_suggestion, every_verb_has_its_help,
                      a_missing_simulator_is_built_in_a_checkout_only]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
