#!/usr/bin/env python3
"""The verbs with what people feed them, and when there is no leader."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import urllib.request

from cluster import QUORATE, Cluster, Server, free_port, run, wait_for

FOLDER = tempfile.mkdtemp(prefix='verbs-')


class Verbs:
    """quorate, asked of one endpoint."""

    def __init__(self, endpoint):
        self.endpoint = endpoint

    def __call__(self, *words, given=None, status=0):
        """What it printed; with another expected status, what it complained."""
        done = subprocess.run([QUORATE, '--endpoints', self.endpoint, *words], input=given, capture_output=True,
                              timeout=60, check=False, cwd=FOLDER)
        assert done.returncode == status, (words, done)
        return (done.stderr if status else done.stdout).decode()


def what_is_typed_is_what_is_stored():
    with Server(FOLDER, 'typed') as node:
        quorate = Verbs(f'127.0.0.1:{node.client}')

        def value(key):
            return quorate('get', key, '--print-value-only')[:-1]
        quorate('txn', given=b'\nput dns {"host":"10.0.0.1","ttl":60}\n\n\n')
        assert value('dns') == '{"host":"10.0.0.1","ttl":60}'
        quorate('txn', given=b'\xef\xbb\xbfversion("dns") > "0"\r\n\r\nput dns \'{"a": "b c"}\'\r\n\r\n\r\n')
        assert value('dns') == '{"a": "b c"}'
        complaint = quorate('txn', given=b'\nput dns {"a": "b c"}\n\n\n', status=3)
        assert "in '" in complaint and value('dns') == '{"a": "b c"}', complaint
        for text in ('[1,2]', '{}', '"quoted"', '%d', ' blanks ', '-5'):
            quorate('put', 'k', '--', text)
            assert value('k') == text, text


def no_input_is_no_value():
    with Server(FOLDER, 'input') as node:
        quorate = Verbs(f'127.0.0.1:{node.client}')
        quorate('put', 'k', given=b'\xef\xbb\xbfkept\r\n')
        complaint = quorate('put', 'k', given=b'', status=128)
        assert 'stays as it is' in complaint, complaint
        assert quorate('get', 'k', '--print-value-only') == '\ufeffkept\r\n\n', 'byte for byte'
        quorate('put', 'k', '')
        assert quorate('get', 'k', '--print-value-only') == '\n'
        with open(os.path.join(FOLDER, 'empty'), 'wb'):
            pass
        assert 'is empty' in quorate('snapshot', 'status', 'empty', status=6)
        assert 'no transaction' in quorate('txn', given=b'', status=3)
        assert 'without a line' in quorate('watch', '-i', given=b'', status=3)
        with subprocess.Popen([QUORATE, '--endpoints', quorate.endpoint, 'watch', '-i'], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as watch:
            try:
                watch.stdin.write(b'watch k --rev 1')  # without the line's end
                watch.stdin.close()
                assert watch.stdout.readline() == b'PUT\n'
            finally:
                watch.terminate()


def a_missing_leader_is_told():
    """One of three members is there."""
    node = Server(FOLDER, 'alone', start=False)
    others = ''.join(f',n{i}=http://127.0.0.1:{free_port()}' for i in (2, 3))
    node.begin('--initial-cluster', f'alone=http://127.0.0.1:{node.peer}{others}')
    try:
        wait_for('the port', lambda: node.connect().close() or True)
        quorate = Verbs(f'127.0.0.1:{node.client}')
        told = 'no leader: 1 of 3 members answers'
        for words in (['put', 'k', 'v'], ['get', 'k'], ['lease', 'grant', '5'], ['endpoint', 'health']):
            complaint = quorate('--command-timeout', '1s', *words, status=1)
            assert told in complaint, complaint
        with subprocess.Popen([QUORATE, '--endpoints', quorate.endpoint, 'watch', 'k'], stderr=subprocess.PIPE) as watch:
            try:
                assert told.encode() in watch.stderr.readline()
            finally:
                watch.terminate()
        done = subprocess.run([QUORATE, '--endpoints', quorate.endpoint, 'status'], capture_output=True, text=True,
                              timeout=60, check=False)
        assert done.returncode == 1 and told in done.stdout, done
    finally:
        node.__exit__()


def lease_ids_survive_readers_of_json():
    with Server(FOLDER, 'leases') as node:
        quorate = Verbs(f'127.0.0.1:{node.client}')
        ids = [json.loads(quorate('lease', 'grant', '60', '--json'))['ID'] for _ in range(8)]
        assert all(int(float(each)) == each and each < 2 ** 53 for each in ids), ids


def members_are_named_and_a_status_fits():
    cluster = Cluster(os.path.join(FOLDER, 'three'))
    try:
        quorate = Verbs(cluster.endpoints()[0])
        status = quorate('status')
        assert max(map(len, status.splitlines())) <= 80, status
        names = [line.split(', ')[2] for line in quorate('member', 'list').splitlines()]
        leader = status.split(',')[0].removeprefix('leader ')
        other = next(name for name in names if name != leader)
        assert 'transferred' in quorate('move-leader', other)
        wait_for('the other to lead', lambda: quorate('status').startswith(f'leader {other},'))
        assert 'there is no member' in quorate('member', 'remove', 'somebody', status=128)
    finally:
        cluster.end()


def many_share_queues_barriers_and_counters():
    with Server(FOLDER, 'shared') as node:
        endpoint = f'127.0.0.1:{node.client}'
        quorate = Verbs(endpoint)

        def begin(*words):
            return subprocess.Popen([QUORATE, '--endpoints', endpoint, *words], stdout=subprocess.PIPE, text=True)

        def metrics():
            with urllib.request.urlopen(f'http://{endpoint}/metrics', timeout=30) as page:
                return page.read().decode()

        def end(processes):
            return sorted(process.communicate(timeout=60)[0].strip() for process in processes)

        assert end([begin('counter', 'add', 'c') for _ in range(6)]) == list('123456')
        assert quorate('counter', 'add', 'c', '-10') == '-4\n' and quorate('counter', 'get', 'c') == '-4\n'
        quorate('put', 'word', 'x')
        assert 'no counter' in quorate('counter', 'add', 'word', status=1)

        takers = [begin('queue', 'take', 'q', '--wait') for _ in range(4)]
        for item in 'abcde':
            quorate('queue', 'put', 'q', item)
        assert end(takers) == list('abcd')
        assert quorate('queue', 'take', 'q') == 'e\n'
        assert 'nothing' in quorate('queue', 'take', 'q', status=1)

        quorate('barrier', 'hold', 'b')
        assert 'already' in quorate('barrier', 'hold', 'b', status=1)
        waiting = [begin('barrier', 'wait', 'b') for _ in range(3)]
        wait_for('them to watch', lambda: f'etcd_debugging_mvcc_watcher_total {len(waiting)}\n' in metrics())
        assert all(process.poll() is None for process in waiting)
        waiting[0].send_signal(signal.SIGSTOP)  # it looks again only when the barrier is held anew
        quorate('barrier', 'release', 'b')
        quorate('barrier', 'hold', 'b')
        waiting[0].send_signal(signal.SIGCONT)
        assert end(waiting) == [''] * 3 and all(process.returncode == 0 for process in waiting)
        quorate('barrier', 'release', 'b')
        assert quorate('barrier', 'wait', 'b') == ''


def unknown_verbs_and_help():
    done = subprocess.run([QUORATE, 'statsu'], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 2 and 'did you mean quorate status?' in done.stderr, done
    page = subprocess.run([QUORATE, 'lease', 'grant', '--help'], capture_output=True, timeout=60, check=True).stdout
    assert subprocess.run([QUORATE, 'help', 'lease', 'grant'], capture_output=True, timeout=60,
                          check=True).stdout == page


if __name__ == '__main__':
    try:
        sys.exit(run([what_is_typed_is_what_is_stored, no_input_is_no_value, a_missing_leader_is_told,
                      lease_ids_survive_readers_of_json,
                      members_are_named_and_a_status_fits, many_share_queues_barriers_and_counters, unknown_verbs_and_help]))
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
