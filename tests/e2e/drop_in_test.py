#!/usr/bin/env python3
"""The surface of etcd by name, at a real node: its RPCs, gateway paths, pages and metrics. What they do is tested
beside their code (src/api, src/products/etcd/model) and in tests/conformance."""
import http.client
import json
import os
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import time

from cluster import Gateway, Server, b64, run, wait_for

FOLDER = tempfile.mkdtemp(prefix='drop-in-')
OK, UNIMPLEMENTED = '0', '12'

SERVED = {
    'etcdserverpb.KV': 'Range RangeStream Put DeleteRange Txn Compact',
    'etcdserverpb.Lease': 'LeaseGrant LeaseRevoke LeaseKeepAlive LeaseTimeToLive LeaseLeases',
    'etcdserverpb.Watch': 'Watch',
    'etcdserverpb.Cluster': 'MemberAdd MemberRemove MemberUpdate MemberList MemberPromote',
    'etcdserverpb.Maintenance': 'Alarm Status Defragment Hash HashKV Snapshot MoveLeader Downgrade',
    'etcdserverpb.Auth': 'AuthEnable AuthDisable AuthStatus Authenticate UserAdd UserGet UserList UserDelete '
                         'UserChangePassword UserGrantRole UserRevokeRole RoleAdd RoleGet RoleList RoleDelete '
                         'RoleGrantPermission RoleRevokePermission',
    'v3lockpb.Lock': 'Unlock',
    'v3electionpb.Election': 'Proclaim Leader Resign',
    'grpc.health.v1.Health': 'Check',
}
LATER = {
    'etcdserverpb.Nonsense': 'Nothing',
    'etcdserverpb.KV': 'Nothing',
}
GATEWAY = {
    '/v3/kv/': 'range put deleterange txn compaction lease/revoke lease/timetolive lease/leases',
    '/v3/': 'watch',
    '/v3/lease/': 'grant revoke keepalive timetolive leases',
    '/v3/cluster/member/': 'add remove update list promote',
    '/v3/maintenance/': 'alarm status defragment hash hashkv snapshot transfer-leadership downgrade',
    '/v3/auth/': 'enable disable status authenticate user/add user/get user/list user/delete user/changepw user/grant '
                 'user/revoke role/add role/get role/list role/delete role/grant role/revoke',
    '/v3/lock/': 'lock unlock',
    '/v3/election/': 'campaign proclaim leader observe resign',
}
# By etcd's types: what its alerts and dashboards ask for (contrib/mixin), and what others commonly do.
METRICS = {
    'counter': '''
        etcd_server_leader_changes_seen_total etcd_server_proposals_failed_total etcd_server_slow_apply_total
        etcd_server_read_indexes_failed_total etcd_server_slow_read_indexes_total
        etcd_server_health_success etcd_server_health_failures
        etcd_mvcc_range_total etcd_mvcc_put_total etcd_mvcc_delete_total etcd_mvcc_txn_total
        etcd_debugging_mvcc_events_total etcd_debugging_mvcc_db_compaction_keys_total
        etcd_debugging_lease_granted_total etcd_debugging_lease_revoked_total etcd_debugging_lease_renewed_total
        etcd_debugging_server_lease_expired_total
        etcd_network_peer_sent_bytes_total etcd_network_peer_received_bytes_total etcd_network_peer_sent_failures_total
        etcd_network_client_grpc_sent_bytes_total etcd_network_client_grpc_received_bytes_total
        grpc_server_started_total grpc_server_handled_total grpc_server_msg_received_total grpc_server_msg_sent_total
        process_cpu_seconds_total''',
    'gauge': '''
        etcd_server_has_leader etcd_server_is_leader etcd_server_is_learner etcd_server_id etcd_server_version
        etcd_cluster_version etcd_server_quota_backend_bytes
        etcd_server_proposals_committed_total etcd_server_proposals_applied_total etcd_server_proposals_pending
        etcd_mvcc_db_total_size_in_bytes etcd_mvcc_db_total_size_in_use_in_bytes
        etcd_debugging_mvcc_keys_total etcd_debugging_mvcc_watcher_total etcd_debugging_mvcc_watch_stream_total
        etcd_debugging_mvcc_current_revision etcd_debugging_mvcc_compact_revision
        etcd_debugging_mvcc_total_put_size_in_bytes
        etcd_disk_wal_write_bytes_total etcd_disk_defrag_inflight etcd_network_active_peers
        process_resident_memory_bytes process_virtual_memory_bytes process_virtual_memory_max_bytes
        process_start_time_seconds process_open_fds process_max_fds os_fd_used os_fd_limit''',
    'histogram': '''
        etcd_disk_wal_fsync_duration_seconds etcd_disk_backend_commit_duration_seconds
        etcd_disk_backend_defrag_duration_seconds etcd_network_peer_round_trip_time_seconds
        grpc_server_handling_seconds''',
}
OF_PEERS = {'etcd_network_peer_sent_bytes_total': 'To', 'etcd_network_peer_received_bytes_total': 'From',
            'etcd_network_peer_sent_failures_total': 'To', 'etcd_network_peer_round_trip_time_seconds': 'To',
            'etcd_network_active_peers': 'Remote'}


def paths(names, join='/'):
    return [service + join + name for service, methods in names.items() for name in methods.split()]


def grpc(node, path, message=b'', seconds=60):
    """The gRPC status of a call, or '' if it goes on without an answer after these seconds."""
    with open(os.path.join(FOLDER, 'message'), 'wb') as file:
        file.write(b'\0' + struct.pack('>I', len(message)) + message)
    command = ['curl', '-s', '-D', '-', '-o', '/dev/null', '--max-time', str(seconds), '--http2-prior-knowledge', '-X', 'POST', '-H',
               'content-type: application/grpc', '-H', 'te: trailers', '--data-binary',
               '@' + os.path.join(FOLDER, 'message'), f'http://127.0.0.1:{node.client}/{path}']
    for _ in range(100):
        done = subprocess.run(command, stdout=subprocess.PIPE, check=False, timeout=2 * seconds + 20)
        # What is refused by its head is answered before the body has come, and the rest is not wanted (RFC 9113 8.1):
        # this curl then forgets the answer if it was about to send the body.
        if done.returncode != 92:
            break
    head = done.stdout.decode(errors='replace')
    assert 'HTTP/2 200' in head or done.returncode == 28, f'{path}: curl ended with {done.returncode}: {head}'
    for line in head.splitlines():
        if line.startswith('grpc-status: '):
            return line.removeprefix('grpc-status: ').strip()
    return ''


def page(node, method, path, body=None):
    connection = http.client.HTTPConnection('127.0.0.1', node.client, timeout=20)
    connection.request(method, path, body)
    answer = connection.getresponse()
    if method == 'POST' and answer.getheader('transfer-encoding') == 'chunked':
        text = ''  # a stream: it may have no end
    else:
        text = answer.read().decode()
    connection.close()
    return answer.status, text


def metrics(node):
    """(types, samples) of the node's metrics: {name: type}, {name with labels: number}. Each name has one head."""
    types, samples = {}, {}
    for line in page(node, 'GET', '/metrics')[1].splitlines():
        if line.startswith('# TYPE '):
            name, kind = line.split()[2:]
            assert name not in types, f'{name} twice'
            types[name] = kind
        elif not line.startswith('#'):
            name, value = line.rsplit(' ', 1)
            assert name not in samples, f'{name} twice'
            samples[name] = float(value)
            family = name.split('{')[0]
            assert family in types or re.sub('_(bucket|sum|count)$', '', family) in types, f'{name} has no type'
    return types, samples


def missing_metrics(node, of_peers):
    types, samples = metrics(node)
    missing = [f'{name}, a {kind}' for kind, names in METRICS.items() for name in names.split() if types.get(name) != kind]
    missing += [f'a sample of {name}' for name in types if name not in OF_PEERS and 'quorate_peer' not in name
                and not any(sample.startswith(name) for sample in samples)]
    missing += [f'{name} of a peer' for name, label in OF_PEERS.items()
                if of_peers and not any(sample.startswith(name) and f'{label}="' in sample for sample in samples)]
    return missing


def every_rpc(node):
    """An empty message is answered, or refused for what it lacks: never as a method that nobody knows."""
    for path in paths(SERVED):
        assert grpc(node, path, seconds=1) != UNIMPLEMENTED, path
    for path in paths(LATER):
        assert grpc(node, path) == UNIMPLEMENTED, path
    assert grpc(node, 'etcdserverpb.Cluster/MemberList') == OK
    assert grpc(node, 'etcdserverpb.KV/RangeStream', b'\x0a\x01k') == OK
    assert grpc(node, 'etcdserverpb.KV/RangeStream', b'\x0a\x01k\x28\x01\x30\x03') == UNIMPLEMENTED  # sorted


def every_gateway_path(node):
    for path in paths(GATEWAY, ''):
        # Not an object: no call is made. The gateway answers all the same.
        status, text = page(node, 'POST', path, '[]')
        assert status == 400 and 'malformed JSON' in text, f'{path}: {status} {text}'
        assert page(node, 'GET', path)[0] == 405, path
    status, text = page(node, 'POST', '/v3/auth/enable', '{}')
    assert status == 400 and 'root user does not exist' in json.loads(text)['message'], text
    assert page(node, 'POST', '/v3/nonsense', '{}')[0] == 404
    assert page(node, 'POST', '/v3beta/kv/range', json.dumps({'key': b64('k')}))[0] == 200


def every_page(node):
    assert page(node, 'GET', '/health') == (200, '{"health":"true","reason":""}')
    for query in '?serializable=true', '?exclude=NOSPACE', '?exclude=NOSPACE&exclude=CORRUPT&serializable=true':
        assert page(node, 'GET', '/health' + query)[0] == 200, query
    assert page(node, 'POST', '/health')[0] == 405
    checks = {'/livez': ['serializable_read'],
              '/readyz': ['data_corruption', 'serializable_read', 'linearizable_read', 'non_learner']}
    for path, names in checks.items():
        assert page(node, 'GET', path) == (200, 'ok\n')
        assert page(node, 'GET', path + '?verbose')[1] == ''.join(f'[+]{name} ok\n' for name in names) + 'ok\n'
        assert f'[+]{names[0]} ' not in page(node, 'GET', f'{path}?verbose&exclude={names[0]}')[1]
        for name in names:
            assert page(node, 'GET', f'{path}/{name}') == (200, 'ok\n')
        assert page(node, 'GET', path + '/nonsense')[0] == 404
    assert set(json.loads(page(node, 'GET', '/version')[1])) == {'etcdserver', 'etcdcluster', 'storage'}
    assert json.loads(page(node, 'GET', '/debug/vars')[1])['raft.status']['lead'] != 0
    assert page(node, 'OPTIONS', '/')[0] == 200  # HAProxy asks so whether one lives


def every_metric(node):
    missing = missing_metrics(node, of_peers=False)
    assert not missing, missing
    before = metrics(node)[1]
    gateway = node.gateway()
    lease = gateway.call('/v3/lease/grant', {'TTL': 60})['ID']
    gateway.put('k', 'v')
    gateway.call('/v3/lease/revoke', {'ID': lease})
    after = metrics(node)[1]
    for name in ('etcd_debugging_lease_granted_total', 'etcd_debugging_lease_revoked_total', 'etcd_mvcc_put_total'):
        assert after[name] == before[name] + 1, name
    # The usual alerts divide by the quota, be there none or one.
    assert after['etcd_server_quota_backend_bytes'] == 2 << 30
    with Server(FOLDER, 'boundless', '--quota-backend-bytes', '-1') as boundless:
        _, samples = metrics(boundless)
        assert samples['etcd_mvcc_db_total_size_in_bytes'] < samples['etcd_server_quota_backend_bytes'] / 2, samples
    assert 0 < after['process_open_fds'] < after['process_max_fds']
    assert -1 <= time.time() - after['process_start_time_seconds'] < 600, after['process_start_time_seconds']
    assert 0 < after['process_cpu_seconds_total'] < 600


def an_alarm_is_seen_everywhere(node):
    gateway = node.gateway()
    member = gateway.status()['header']['member_id']
    gateway.call('/v3/maintenance/alarm', {'action': 'ACTIVATE', 'memberID': member, 'alarm': 'NOSPACE'})
    assert page(node, 'GET', '/health') == (503, '{"health":"false","reason":"ALARM NOSPACE"}')
    assert page(node, 'GET', '/health?exclude=NOSPACE')[0] == 200
    assert page(node, 'GET', '/readyz')[0] == 200
    try:
        gateway.put('k', 'v')
        raise AssertionError('a put without space')
    except ValueError as error:
        assert 'etcdserver: mvcc: database space exceeded' in str(error), error
    gateway.call('/v3/maintenance/alarm', {'action': 'DEACTIVATE', 'memberID': member, 'alarm': 'NOSPACE'})
    gateway.call('/v3/maintenance/alarm', {'action': 'ACTIVATE', 'memberID': member, 'alarm': 'CORRUPT'})
    status, text = page(node, 'GET', '/readyz')
    assert status == 503 and '[-]data_corruption failed: alarm activated: CORRUPT' in text, text
    assert page(node, 'GET', '/livez')[0] == 200
    gateway.call('/v3/maintenance/alarm', {'action': 'DEACTIVATE', 'memberID': member, 'alarm': 'CORRUPT'})
    gateway.put('k', 'v')


def a_learner(node):
    """It says that it is a learner, and serves what a follower serves."""
    url = node.gateway()
    joining = Server(FOLDER, 'learner', '--initial-cluster-state', 'existing', start=False)
    url.call('/v3/cluster/member/add', {'peerURLs': [f'http://127.0.0.1:{joining.peer}'], 'isLearner': True})
    unstarted = [m for m in url.call('/v3/cluster/member/list', {})['members'] if m.get('isLearner')]
    assert len(unstarted) == 1 and 'name' not in unstarted[0] and 'clientURLs' not in unstarted[0], unstarted
    joining.begin('--initial-cluster', f'alone=http://127.0.0.1:{node.peer},learner=http://127.0.0.1:{joining.peer}')
    try:
        wait_for('the learner', lambda: Gateway(f'127.0.0.1:{joining.client}').get('k', serializable=True) == 'v')
        assert Gateway(f'127.0.0.1:{joining.client}').status()['isLearner'] is True
        wait_for('its name', lambda: all('name' in m for m in Gateway(f'127.0.0.1:{joining.client}').call(
            '/v3/cluster/member/list', {})['members']))
        read, serializable = b'\x0a\x01k', b'\x0a\x01k\x38\x01'
        assert grpc(joining, 'etcdserverpb.KV/Range', serializable) == OK
        assert grpc(joining, 'etcdserverpb.Maintenance/Snapshot') == OK
        for path, message in {'etcdserverpb.KV/Range': read, 'etcdserverpb.KV/Put': read,
                              'etcdserverpb.KV/RangeStream': serializable,
                              'etcdserverpb.Lease/LeaseKeepAlive': b'', 'etcdserverpb.Lease/LeaseGrant': b''}.items():
            assert grpc(joining, path, message) == OK, path
        assert page(joining, 'GET', '/readyz/non_learner')[0] == 503
        assert page(joining, 'GET', '/livez')[0] == 200
        wait_for('the metrics of peers', lambda: not missing_metrics(node, of_peers=True))
    finally:
        joining.__exit__()


def main():
    try:
        with Server(FOLDER, 'alone') as node:
            node.gateway().call('/v3/kv/put', {'key': b64('k'), 'value': b64('v')})

            def of(test):
                def named():
                    test(node)
                named.__name__ = test.__name__
                return named
            return run([of(test) for test in (every_rpc, every_gateway_path, every_page, every_metric, an_alarm_is_seen_everywhere,
                                              a_learner)])
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
