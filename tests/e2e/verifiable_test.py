#!/usr/bin/env python3
"""The verifiable log of real nodes: receipts, audits, and what becomes of them when the cluster changes.

tests/proof/run gives the same log to verifiers that others wrote."""
import base64
import hashlib
import shutil
import ssl
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from cluster import QUORATE, Cluster, Gateway, free_port, run, stop, wait_for
from verifiable import Node, machines, page, quorate, served, size_of, start_all

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
from kazoo.client import KazooClient  # noqa: E402


def a_receipt_is_checked_offline() -> None:
    with tempfile.TemporaryDirectory() as folder:
        keys, receipt, changed = (Path(folder, name) for name in ('keys', 'receipt', 'changed'))
        cluster = Cluster(folder + '/data', '--verifiable')
        try:
            first, second, _ = cluster.endpoints()
            keys.write_bytes(served(first, 'keys'))
            wait_for('a receipt', lambda: quorate('put', 'greeting', 'hello\nkey: x', '--receipt', receipt, '--endpoints', second))
            assert 'lease not found' in quorate('put', 'k', 'v', '--lease', '7', '--receipt', changed, '--endpoints', second,
                                                fails=True)
            assert 'cannot create' in quorate('put', 'k', 'v', '--receipt', folder + '/no/such', '--endpoints', second, fails=True)
            assert Gateway(first).get('k') is None and not changed.exists()
            size = size_of(served(first, 'checkpoint'))
            entries = served(first, f'tile/entries/000.p/{size}')
            for path in (f'tile/0/000.p/{size + 100}', 'tile/0/0', 'tile/9/000', ''):
                assert page(first, path)[0] == 404, path
        finally:
            cluster.end()
        told = quorate('verify', receipt, '--keys', keys)
        assert 'signed by 2 of the 3 voters' in told and 'key: "greeting"\nvalue: "hello\\nkey: x"\n' in told, told
        own_keys = [quorate('key', node['data']).strip() for node in cluster.nodes]
        assert sum(key in quorate('verify', '--keys', keys) for key in own_keys) >= 2

        lines = receipt.read_bytes().split(b'\n')
        extra = base64.b64decode(lines[1].split()[1])
        opening = extra[4:4 + int.from_bytes(extra[:4], 'big')]
        assert hashlib.sha256(opening).digest() in entries and b'greeting' not in entries
        assert hashlib.sha256(opening[16:]).digest() not in entries, 'an entry can be guessed without its salt'

        def verdict(text: bytes, fails: bool = True) -> str:
            changed.write_bytes(text)
            return quorate('verify', changed, '--keys', keys, fails=fails)
        assert verdict(b'\xef\xbb\xbf' + b'\r\n'.join(lines[:-1]), fails=False) == told
        forged = b'extra ' + base64.b64encode(extra.replace(b'hello', b'jello'))
        assert 'is not entry' in verdict(b'\n'.join([lines[0], forged, *lines[2:]]))
        assert 'a quorum is 2' in verdict(b'\n'.join(lines[:-2]))
        assert 'empty' in verdict(b'')
        assert 'is no copy of /log/keys' in quorate('verify', receipt, '--keys', receipt, fails=True)


def it_is_turned_on_later_and_goes_on_under_other_members_and_protocols() -> None:
    with machines(4) as nodes:
        *first, new = nodes
        one, two, three = first
        start_all(first, '')
        one.put('before', 'v')
        assert page(one.client, 'checkpoint')[0] == 404
        assert 'set verifiable = true' in one.ask('put', 'refused', 'v', '--receipt', one.folder / 'none', fails=True)

        stop(three.process)
        one.configure(first)
        one.start()
        wait_for('a refusal', lambda: 'node 3 has not been heard of' in one.log(), 60)
        assert page(one.client, 'checkpoint')[0] == 503
        three.start()
        two.await_signers(3)
        keys, state = two.save('keys', 'keys'), one.folder / 'state'
        early = three.receipt('early', 'v')
        assert Gateway(two.client).get('refused') is None
        for release in ('0.1', '0.2'):
            assert 'verifiable log' in three.ask('downgrade', 'validate', release, fails=True)

        def audit(*members: Node) -> None:
            endpoints = ','.join(node.client for node in members)
            wait_for('an audit', lambda: quorate('audit', '--keys', keys, '--state', state, '--once', '--endpoints', endpoints))
        audit(*first)
        two.fill(600)
        wait_for('a fourth member', lambda: two.ask('member', 'add', 'n4', '--peer-urls', 'http://' + new.peer))
        new.configure(first, join=True)
        new.start()
        two.await_signers(4)
        wait_for('node 1 to leave', lambda: two.ask('member', 'remove', '1'))
        two.await_signers(3)
        stop(one.process)
        wait_for('pbft', lambda: 'under pbft' in two.ask('keyspace', 'set', 'default', '--protocol', 'pbft'))
        assert 'signed by 3 of the 3 voters' in quorate('verify', new.receipt('late', 'v'), '--keys', keys)
        audit(two, three, new)
        later = new.save('keys', 'later')
        assert 'which has retired' in quorate('verify', early, '--keys', later, fails=True)
        assert 'key: "early"' in quorate('verify', early, '--keys', later, '--accept-retired')


def a_rewritten_history_leaves_evidence() -> None:
    with machines(1) as [node]:
        start_all([node])
        keys, evidence, copy = node.save('keys', 'keys'), node.folder / 'evidence', node.folder / 'copy'
        stop(node.process)
        shutil.copytree(node.data, copy)
        node.start()
        node.put('owner', 'alice')
        size = size_of(served(node.client, 'checkpoint'))
        output = node.folder / 'audit'
        with output.open('wb') as out:
            audit = subprocess.Popen([QUORATE, 'audit', '--keys', keys, '--evidence', evidence, '--interval', '50ms',
                                      '--state', node.folder / 'state', '--endpoints', node.client], stdout=out, stderr=out)
        try:
            wait_for('the audit', lambda: any(f'consistent: size {each},' in output.read_text() for each in range(size, size + 3)))
            stop(node.process)
            shutil.rmtree(node.data)
            shutil.move(copy, node.data)
            audited, node.client = node.client, f'127.0.0.1:{free_port()}'  # out of the auditor's sight
            start_all([node])
            node.put('owner', 'mallory')
            node.fill(300)
            node.client = audited
            start_all([node])
            assert audit.wait(60) == 1 and 'the log has forked' in output.read_text(), output.read_text()
        finally:
            stop(audit)
        assert 'valid evidence of a fork' in quorate('verify', evidence, '--keys', keys)


def a_restored_or_forced_cluster_has_a_new_origin() -> None:
    with machines(1) as [node]:
        start_all([node])
        receipt, keys, backup = node.receipt('k', 'v'), node.save('keys', 'keys'), node.folder / 'backup'
        node.ask('snapshot', 'save', backup)
        origins = {served(node.client, 'checkpoint').split()[0]}
        for forced in (True, False, False):
            stop(node.process)
            if not forced:
                shutil.rmtree(node.data)
                quorate('snapshot', 'restore', backup, '--config', node.config)
            node.start(*['--force-new-cluster'] * forced)
            origin = served(node.client, 'checkpoint').split()[0]
            assert origin not in origins and f'has the origin {origin.decode()}' in node.log()
            origins.add(origin)
            assert 'restored or forced' in node.ask('audit', '--keys', keys, '--once', fails=True)
        assert 'valid receipt' in quorate('verify', receipt, '--keys', keys)


def old_tiles_are_pruned() -> None:
    with machines(1) as [node]:
        start_all([node], 'verifiable = true\nverifiable_keep = 512')
        audit = ('audit', '--keys', node.save('keys', 'keys'), '--once')
        receipt = node.receipt('k', 'v')
        node.ask(*audit, '--state', node.folder / 'state')
        node.fill(1100)
        node.start()
        size = size_of(served(node.client, 'checkpoint'))
        assert page(node.client, 'tile/0/000')[0] == 404
        assert len(served(node.client, f'tile/0/{(size - 512) // 256:03}')) == 8192
        assert 'it is pruned' in node.ask(*audit, '--state', node.folder / 'state', fails=True)
        assert 'consistent' in node.ask(*audit)
        assert 'valid receipt' in quorate('verify', receipt, '--keys', node.folder / 'keys')


def znodes_are_audited_at_the_admin_port() -> None:
    with machines(1) as [node]:
        admin, keys = f'127.0.0.1:{free_port()}', node.folder / 'keys'
        start_all([node], f'verifiable = true\nmodel = "zookeeper"\nprotocol = "zab"\nlisten_metrics = "{admin}"')
        keys.write_bytes(served(admin, 'keys'))
        before = size_of(served(admin, 'checkpoint'))
        client = KazooClient(node.client)
        client.start(30)
        for number in range(5):
            client.create(f'/n{number}')
        client.stop()
        client.close()
        assert size_of(served(admin, 'checkpoint')) >= before + 5
        assert 'consistent' in quorate('audit', '--keys', keys, '--once', '--endpoints', admin)
        assert 'no server gave a checkpoint' in node.ask('audit', '--keys', keys, '--once', fails=True)


def receipts_and_audits_work_with_tls_and_users() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(folder + '/data', '--verifiable', '--tls', '--nodes', '1')
        try:
            [address], ca = cluster.endpoints(), folder + '/data/tls/cert.pem'
            keys, receipt = Path(folder, 'keys'), Path(folder, 'receipt')

            def ask(*words: object, fails: bool = False) -> str:
                return quorate(*words, '--endpoints', address, '--cacert', ca, '--command-timeout', '30s', fails=fails)
            for words in ('user add root:pw', 'role add root', 'user grant-role root root', 'user add joe:pw', 'auth enable'):
                ask(*words.split())
            assert 'permission denied' in ask('put', 'k', 'v', '--receipt', receipt, '--user', 'joe:pw', fails=True)
            ask('put', 'k', 'v', '--receipt', receipt, fails=True)
            ask('put', 'k', 'v', '--receipt', receipt, '--user', 'root:pw')
            with urllib.request.urlopen(f'https://{address}/log/keys', context=ssl.create_default_context(cafile=ca)) as answer:
                keys.write_bytes(answer.read())
            assert 'user: "root"' in quorate('verify', receipt, '--keys', keys)
            assert 'consistent' in ask('audit', '--keys', keys, '--once')
        finally:
            cluster.end()


if __name__ == '__main__':
    sys.exit(run([a_receipt_is_checked_offline, it_is_turned_on_later_and_goes_on_under_other_members_and_protocols,
                  a_rewritten_history_leaves_evidence, a_restored_or_forced_cluster_has_a_new_origin, old_tiles_are_pruned,
                  znodes_are_audited_at_the_admin_port, receipts_and_audits_work_with_tls_and_users]))
