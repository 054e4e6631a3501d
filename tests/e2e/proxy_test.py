#!/usr/bin/env python3
"""`quorate proxy` serves etcdctl and the JSON gateway while one of four nodes lies and other clients write."""
import concurrent.futures
import contextlib
import functools
import itertools
import json
import os
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass

from cluster import QUORATE, Cluster, alive, b64, free_port, run, stop, wait_for
from proxied import Liar, Port, output_of, proxy_command, proxy_for
from traitors_test import TRAITOR


@dataclass
class Scene:
    folder: str
    cluster: Cluster
    liar: Liar
    endpoints: list[str]  # the liar's is the first
    proxy: Port


@contextlib.contextmanager
def scene_of(folder: str, cluster: Cluster) -> Iterator[Scene]:
    try:
        first, *honest = cluster.endpoints()
        liar = Liar(first)
        with proxy_for([liar.endpoint, *honest]) as proxy:
            yield Scene(folder, cluster, liar, [liar.endpoint, *honest], proxy)
    finally:
        cluster.end()


@contextlib.contextmanager
def other_writers(proxy: Port, key: str) -> Iterator[None]:
    """Two clients write meanwhile. Each write must happen once, and a watch must show each once, in order."""
    events = proxy.stream('watch', {'create_request': {'key': b64(key)}})
    assert next(events)['created']
    over = threading.Event()

    def write() -> list[int]:
        revisions: list[int] = []
        while not revisions or not over.wait(0.02):
            answer = proxy.call('kv/put', key=b64(key), value=b64('truth'))
            assert 'header' in answer, answer
            revisions.append(int(answer['header']['revision']))
            read = proxy.call('kv/range', key=b64(key))['kvs'][0]
            assert read['value'] == b64('truth') and int(read['mod_revision']) >= revisions[-1], read
        return revisions

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(write) for _ in range(2)]
        try:
            yield
        finally:
            over.set()
    written = sorted(revision for writer in writers for revision in writer.result())
    assert int(proxy.call('kv/range', key=b64(key))['kvs'][0]['version']) == len(written)
    seen = itertools.islice((event['kv'] for response in events for event in response['events']), len(written))
    assert [(int(kv['mod_revision']), kv['value']) for kv in seen] == [(one, b64('truth')) for one in written]


def lies_are_outvoted(scene: Scene) -> None:
    proxy = scene.proxy
    assert proxy.ctl('put', 'k', 'truth') == 'OK'
    assert proxy.value('k') == proxy.value('k', '--consistency', 's') == 'truth'
    assert proxy.ctl('txn', text='value("k") = "truth"\n\nput j truth\nget k\n\n\n').split() == [
        'SUCCESS', 'OK', 'k', 'truth']
    assert proxy.ctl('del', 'j', '--prev-kv').split() == ['1', 'j', 'truth']
    assert 'future revision' in proxy.ctl('get', 'k', '--rev', '99999999', fails=True)


def the_liar_is_named(scene: Scene) -> None:
    assert Port(scene.liar.endpoint).value('k') == 'fraud'
    dissents = [f'quorate_proxy_dissents_total{{node="{endpoint}"}}' for endpoint in scene.endpoints]
    wait_for('a dissent', lambda: scene.proxy.ctl('put', 'k', 'truth', '--prev-kv') and scene.proxy.metric(dissents[0]))
    assert [scene.proxy.metric(name) for name in dissents[1:]] == [0, 0, 0]


def leases_live_and_end(scene: Scene) -> None:
    proxy = scene.proxy
    short = proxy.ctl('lease', 'grant', '2').split()[1]
    lease = proxy.ctl('lease', 'grant', '600').split()[1]
    proxy.ctl('put', 'leased truth', 'v', '--lease', lease)
    assert 'TTL(600)' in proxy.ctl('lease', 'keep-alive', '--once', lease)
    assert '[leased truth]' in proxy.ctl('lease', 'timetolive', '--keys', lease)
    assert lease in proxy.ctl('lease', 'list')
    proxy.ctl('lease', 'revoke', lease)
    assert proxy.value('leased truth') == ''
    wait_for('the lease to end', lambda: 'expired' in proxy.ctl('lease', 'timetolive', short), 60, 0.5)


def locks_and_elections_queue(scene: Scene) -> None:
    proxy = scene.proxy
    assert proxy.ctl('lock', 'truth', 'echo', 'held') == 'held'

    def queue_is(length: int) -> None:
        wait_for(f'{length} contenders', lambda: len(proxy.ctl('get', 'e/', '--prefix', '--keys-only').split()) == length)

    first = proxy.call('election/campaign', name=b64('e'), value=b64('truth'))['leader']
    leaders = proxy.stream('election/observe', {'name': b64('e')})
    assert next(leaders)['kv']['value'] == b64('truth')
    quitter = proxy.send('/v3/lock/lock', {'name': b64('e')})
    queue_is(2)
    waiter = proxy.send('/v3/lock/lock', {'name': b64('e')})
    queue_is(3)
    quitter.close()
    queue_is(2)
    proxy.call('election/proclaim', leader=first, value=b64('news'))
    assert next(leaders)['kv']['value'] == b64('news')
    resigned = proxy.call('election/resign', leader=first)
    held = json.load(waiter.getresponse())
    assert int(held['header']['revision']) >= int(resigned['header']['revision'])
    assert next(leaders)['kv']['key'] == held['key']
    assert proxy.call('election/proclaim', leader=first)['message'] == 'election: not leader'
    proxy.call('lock/unlock', key=held['key'])
    assert proxy.call('election/leader', name=b64('e'))['message'] == 'election: no leader'


def watches_report_progress_and_compaction(scene: Scene) -> None:
    proxy = scene.proxy
    revision = proxy.call('kv/put', key=b64('w'))['header']['revision']
    proxy.ctl('compaction', revision)
    told = proxy.stream('watch', {'create_request': {'key': b64('w'), 'start_revision': revision}},
                        {'create_request': {'key': b64('quiet')}}, {'progress_request': {}},
                        {'cancel_request': {'watch_id': 1}}, {'create_request': {'key': b64('w'), 'start_revision': 1}})
    *begun, progress, canceled, _, compacted = itertools.islice(told, 7)
    assert sum(len(response.get('events', [])) for response in begun) == 1, begun
    assert (progress['watch_id'], progress['header']['revision']) == ('-1', revision), progress
    assert canceled['canceled'] and compacted['compact_revision'] == revision, (canceled, compacted)


def a_snapshot_is_agreed_under_load(scene: Scene) -> None:
    path = os.path.join(scene.folder, 'snapshot.db')
    for key in ('large 1', 'large 2'):
        scene.proxy.ctl('put', key, text='truth' * 150_000)
    with other_writers(scene.proxy, 'during the snapshot'):
        scene.proxy.ctl('snapshot', 'save', path)
        scene.proxy.ctl('endpoint', 'hashkv')
    with open(path, 'rb') as file:
        content = file.read()
    assert content.count(b'truth') > 300_000 and b'fraud' not in content
    scene.proxy.ctl('snapshot', 'restore', path, '--data-dir', path + '.etcd')
    output_of([QUORATE, 'snapshot', 'restore', path, '--data-dir', path + '.quorate'])


def a_slow_reader_misses_no_event(scene: Scene) -> None:
    """More events wait than the proxy keeps, so it closes its streams to the nodes and opens them again."""
    told = scene.proxy.stream('watch', {'create_request': {'key': b64('slow'), 'prev_kv': True}})
    assert next(told)['created']
    for _ in range(12):
        scene.proxy.ctl('put', 'slow', text='x' * 500_000)
    versions = (int(event['kv']['version']) for response in told for event in response['events'])
    assert list(itertools.islice(versions, 12)) == list(range(1, 13))


def the_cluster_is_administered(scene: Scene) -> None:
    proxy = scene.proxy
    members = proxy.call('cluster/member/list')['members']
    assert [member['clientURLs'] for member in members] == [['http://' + proxy.endpoint]] * 4
    peer = f'http://127.0.0.1:{free_port()}'
    added = proxy.ctl('member', 'add', 'fifth', '--learner', '--peer-urls', peer).split()[1]
    assert 'already exists' in proxy.ctl('member', 'add', 'fifth', '--learner', '--peer-urls', peer, fails=True)
    proxy.ctl('member', 'remove', added)
    assert 'not found' in proxy.ctl('member', 'remove', added, fails=True)
    proxy.ctl('move-leader', '2')
    proxy.ctl('defrag')
    proxy.call('maintenance/alarm', action='ACTIVATE', memberID=1, alarm='NOSPACE')
    assert 'NOSPACE' in json.loads(proxy.text('/health'))['reason']
    assert 'NOSPACE' in proxy.ctl('alarm', 'disarm')
    assert 'default' in output_of([QUORATE, 'keyspace', 'list', '--endpoints', proxy.endpoint])
    assert 'too many operations' in proxy.ctl('txn', text='\n' + 'del k\n' * 129 + '\n\n', fails=True)


def users_keep_their_rights(scene: Scene) -> None:
    proxy = scene.proxy
    for line in ('user add root:r', 'user add ann:a', 'role add a', 'role grant-permission a readwrite a',
                 'user grant-role ann a', 'auth enable'):
        proxy.ctl(*line.split())
    try:
        assert 'user name is empty' in proxy.ctl('put', 'a', 'v', fails=True)
        assert 'authentication failed' in proxy.ctl('--user', 'ann:wrong', 'get', 'a', fails=True)
        proxy.ctl('--user', 'ann:a', 'put', 'a', 'truth')
        assert proxy.value('a', '--user', 'ann:a') == 'truth'
        assert 'permission denied' in proxy.ctl('--user', 'ann:a', 'put', 'k', 'v', fails=True)
        assert 'user name is empty' in next(proxy.stream('watch', {'create_request': {'key': b64('a')}}))['cancel_reason']
        assert output_of(proxy_command(scene.endpoints, 'writers', '--user', 'root:r')) == 'anyone'
    finally:
        proxy.ctl('--user', 'root:r', 'auth', 'disable')


def only_listed_keys_write(scene: Scene) -> None:
    key = os.path.join(scene.folder, 'client.key')
    public = output_of([QUORATE, 'proxy', 'key', key])
    writers = proxy_command(scene.endpoints, 'writers')
    assert 'lock yourself out' in output_of([*writers, '--only', public], fails=True)
    assert output_of([*writers, '--signing-key', key, '--only', public]) == public
    for port in (scene.proxy, Port(scene.endpoints[1])):
        assert 'only listed client keys' in port.ctl('put', 'k', 'v', fails=True)
    assert 'only listed client keys' in output_of([*writers, '--anyone'], fails=True)
    with proxy_for(scene.endpoints, '--signing-key', key) as listed:
        listed.ctl('put', 'listed', 'truth')
    assert scene.proxy.value('listed') == 'truth'
    assert output_of([*writers, '--signing-key', key, '--anyone']) == 'anyone'


def a_silent_node_holds_nobody_up(scene: Scene) -> None:
    scene.liar.answering.clear()
    try:
        with other_writers(scene.proxy, 'during the silence'):
            lies_are_outvoted(scene)
    finally:
        scene.liar.answering.set()


def reads_are_ordered_and_watches_resume_across_restarts(scene: Scene) -> None:
    proxy = scene.proxy
    lease = proxy.ctl('lease', 'grant', '600').split()[1]
    proxy.ctl('put', 'truth', 'truth', '--lease', lease)
    with contextlib.ExitStack() as restarted, other_writers(proxy, 'during the restarts'):
        for node in scene.cluster.nodes[1:3]:
            os.kill(node['pid'], signal.SIGKILL)
            wait_for('the node to end', lambda pid=node['pid']: not alive(pid))
            ordered = proxy.metric('quorate_proxy_ordered_reads_total')
            assert proxy.value('truth') == 'truth'
            assert '[truth]' in proxy.ctl('lease', 'timetolive', '--keys', lease)
            assert proxy.metric('quorate_proxy_ordered_reads_total') >= ordered + 2
            restarted.callback(stop, scene.cluster.restart(node))
            wait_for('the node to serve', lambda at=node['client']: '"true"' in Port(at).text('/health'))


def nodes_are_reached_over_tls() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(os.path.join(folder, 'data'), '--nodes', '4', '--tls')
        try:
            with proxy_for(cluster.endpoints(), '--cacert', os.path.join(cluster.directory, 'tls', 'cert.pem')) as proxy:
                proxy.ctl('put', 'k', 'v')
                assert proxy.value('k') == 'v'
        finally:
            cluster.end()


def serves_beside_a_traitor(protocol: str) -> None:
    """Node 1 leads first. It lies within the protocol, keeps a false state, and lies to the proxy."""
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(os.path.join(folder, 'data'), '--nodes', '4', '--protocol', protocol,
                          program=('env', 'QUORATE_TRAITORS=1', TRAITOR))
        with scene_of(folder, cluster) as scene:
            wait_for('an unsigned put', lambda: 'header' in Port(scene.endpoints[1]).call(
                'kv/put', key=b64('forged'), value=b64('truth')), 60)
            wait_for('the lie', lambda: Port(scene.endpoints[0]).value('forged', '--consistency', 's') == 'false', 60)
            with other_writers(scene.proxy, 'meanwhile'):
                assert scene.proxy.value('forged') == 'truth'
                lies_are_outvoted(scene)
                leases_live_and_end(scene)
                assert scene.proxy.ctl('lock', 'truth', 'echo', 'held') == 'held'
                scene.proxy.ctl('snapshot', 'save', os.path.join(folder, 'snapshot.db'))
            scene.proxy.ctl('member', 'remove', '1')


def pbft_serves_beside_a_traitor() -> None:
    serves_beside_a_traitor('pbft')


def hotstuff_serves_beside_a_traitor() -> None:
    serves_beside_a_traitor('hotstuff')


def mistakes_are_named(scene: Scene) -> None:
    for endpoints, flags, cause in (
            (scene.endpoints[:3], [], 'at least 4 endpoints'),
            ([*scene.endpoints, 'http://' + scene.endpoints[0]], [], 'listed twice'),
            (scene.endpoints, ['--signing-key', scene.cluster.log], 'is not a key'),
            (scene.endpoints, [], 'already in use')):
        assert cause in output_of(proxy_command(endpoints, '--listen', scene.proxy.endpoint, *flags), fails=True)


def main() -> int:
    tests = (lies_are_outvoted, the_liar_is_named, leases_live_and_end, watches_report_progress_and_compaction,
             locks_and_elections_queue, a_snapshot_is_agreed_under_load, the_cluster_is_administered,
             users_keep_their_rights, only_listed_keys_write, a_silent_node_holds_nobody_up, mistakes_are_named,
             a_slow_reader_misses_no_event, reads_are_ordered_and_watches_resume_across_restarts)
    with (tempfile.TemporaryDirectory() as folder,
          scene_of(folder, Cluster(os.path.join(folder, 'data'), '--nodes', '4')) as scene):
        return int(run([*(functools.wraps(test)(functools.partial(test, scene)) for test in tests),
                        nodes_are_reached_over_tls, pbft_serves_beside_a_traitor, hotstuff_serves_beside_a_traitor]))


if __name__ == '__main__':
    sys.exit(main())
