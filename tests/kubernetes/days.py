"""The life of one release with everything turned on. Each test begins and ends with three pods."""
import base64
import hashlib
import json
import signal
import socket
import ssl
from collections.abc import Callable

from control import Refused
from release import Release, output

ZNODE_SUPER = 'super:secret'
GENESIS = {'config': {'chainId': 4711, 'cancunTime': 0}, 'gasLimit': '30000000', 'baseFeePerGas': '0',
           'alloc': {'0x' + '11' * 20: {'balance': '77'}}}
VALUES = {
    'settings': {'heartbeat': '200ms', 'election_timeout': '2s', 'bcrypt_cost': 4, 'flush_after_entries': 1000000},
    'tls': {'peers': {'enabled': True}, 'clients': {'enabled': True, 'requireCertificate': True}},
    'users': {'enabled': True, 'list': {'app': [{'prefix': '/$(POD_NAME)/', 'access': 'readwrite'}]}},
    'zones': {'enabled': True}, 'backup': {'enabled': True, 'keep': 2}, 'monitoring': {'enabled': True}, 'filesSecret': 'files',
    'keyspaces': {
        'cache': {'model': 'redis', 'port': 6379, 'settings': {'redis': {'password_file': '/etc/quorate/files/redis'}}},
        'tree': {'model': 'zookeeper', 'port': 2181, 'protocol': 'zab', 'settings': {'zookeeper': {
            'super_digest': 'super:' + base64.b64encode(hashlib.sha1(ZNODE_SUPER.encode()).digest()).decode()}}},
        'mesh': {'model': 'consul', 'port': 8500},
        'ledger': {'model': 'ethereum', 'port': 8545, 'settings': {'ethereum': {
            'genesis': '/etc/quorate/files/genesis.json', 'admin_token': 'the-token-of-the-ledger'}}}}}


def define_monitoring(release: Release) -> None:
    """Prometheus' operator is not here, so its kinds take any content."""
    for kind in ('PodMonitor', 'PrometheusRule'):
        schema = {'openAPIV3Schema': {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}}
        release.kubelet.control.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
            'metadata': {'name': f'{kind.lower()}s.monitoring.coreos.com'},
            'spec': {'group': 'monitoring.coreos.com', 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': kind.lower() + 's'},
                     'versions': [{'name': 'v1', 'served': True, 'storage': True, 'schema': schema}]}})


def redis(release: Release, command: str) -> str:
    with release.connect(6379) as connection:
        connection.sendall(f'AUTH sesame\r\n{command}\r\nQUIT\r\n'.encode())
        return connection.makefile().read()


def write_to_each_model(release: Release, word: str) -> None:
    release.until('Redis', lambda: redis(release, f'SET word {word}').count('+OK') == 3)
    release.until('Consul', lambda: release.http(8500, 'PUT', '/v1/kv/word', word))
    release.quorate('znode', 'create', f'/{word}', word, port=2181, user=None)


def check_each_model(release: Release, word: str) -> None:
    balance = json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': 'eth_getBalance', 'params': ['0x' + '11' * 20, 'latest']})
    release.until('Redis', lambda: word in redis(release, 'GET word'))
    release.until('Consul', lambda: release.http(8500, 'GET', '/v1/kv/word?raw') == word)
    release.until('ZooKeeper', lambda: word in release.quorate('znode', 'get', f'/{word}', port=2181, user=None))
    release.until('Ethereum', lambda: json.loads(release.http(8545, 'POST', '/', balance)).get('result') == hex(77))


def install(release: Release) -> None:
    define_monitoring(release)
    release.kubectl('create', 'secret', 'generic', 'files', '--from-literal=redis=sesame',
                    f'--from-literal=genesis.json={json.dumps(GENESIS)}')
    release.values = json.loads(json.dumps(VALUES))
    assert 'port 6379: cache (redis)' in release.helm('install')
    release.take_credentials()
    release.await_pool(3)
    write_to_each_model(release, 'first')


def each_model_serves_behind_tls_and_users(release: Release) -> None:
    check_each_model(release, 'first')
    release.quorate('put', '/$(POD_NAME)/k', 'v', user='app')
    assert 'permission denied' in release.quorate('put', '/other', 'v', user='app', fails=True)
    assert 'permission denied' in release.quorate('get', '/$(POD_NAME)/k', user=None, fails=True)
    nodes = json.loads(release.quorate('nodes', '--json'))['nodes']
    assert sorted(node['zone'] for node in nodes) == ['a', 'b', 'c'], nodes
    assert all(node['peer_urls'][0].startswith('https://') for node in nodes), nodes
    for pod in release.pods():
        assert pod.restarts == 0, pod.log.read_text()
        release.until('its metrics', lambda: all(f'\n{gauge} 1\n' in pod.page(2381, '/metrics')[1] for gauge in (
            'etcd_server_has_leader', 'quorate_pod_ready', 'quorate_pod_tended')))
    files = '/etc/quorate/clients'
    assert 'quorate-2' in output(*release.pod(1).inside(
        '/usr/bin/quorate', 'nodes', f'--cacert={files}/ca.crt', f'--cert={files}/tls.crt', f'--key={files}/tls.key',
        f'--user=root:{release.password()}'))
    rules = release.kubectl('get', 'prometheusrule', 'quorate', '--output=json')
    assert 'QuorateNoLeader' in rules and 'QuoratePodNotReady' in rules and 'THE_' not in rules, rules


def it_scales_from_3_to_5_to_3(release: Release) -> None:
    with release.under_load():
        release.scale(5)
        release.scale(3)
    check_each_model(release, 'first')


def it_scales_to_1_and_back_on_old_volumes(release: Release) -> None:
    with release.under_load():
        release.scale(1)
        release.scale(3)
    check_each_model(release, 'first')


def a_pod_that_is_down_is_scaled_away_too(release: Release) -> None:
    with release.under_load():
        release.scale(4)
        release.kubelet.held.add('quorate-3')
        release.kubectl('delete', 'pod', 'quorate-3')
        release.scale(3)
        release.kubelet.held.clear()
        release.scale(4)  # its volume does not know that it was removed
        release.scale(3)


def pods_are_upgraded_one_by_one(release: Release) -> None:
    before = release.pods()
    with release.under_load():
        release.values['image'] = 'quorate:next'
        release.values['users']['list']['app'] = [{'prefix': '/other', 'access': 'readwrite'}]
        release.values['keyspaces']['more'] = {'port': 2400}
        release.values['protocol'] = 'multi_paxos'
        release.helm('upgrade')
        release.await_pool(3)
        release.until('the protocol', lambda: 'protocol multi_paxos' in release.quorate('keyspace', 'show', 'default'))
    assert not set(before) & set(release.pods())
    release.quorate('put', '/other', 'v', user='app')
    assert 'permission denied' in release.quorate('put', '/$(POD_NAME)/k', 'v', user='app', fails=True)
    release.quorate('put', 'k', 'v', port=2400, user=None)
    assert 'A pool can not change that' in release.helm('upgrade', '--set', 'settings.quota=1GiB', fails=True)
    assert 'A pool can not change that' in release.helm('upgrade', '--set', 'tls.peers.enabled=false', fails=True)


def certificates_and_passwords_are_renewed_without_a_restart(release: Release) -> None:
    before = release.pods()
    with release.under_load():
        old = release.secret('quorate-clients')['tls.crt']
        release.helm('upgrade')
        for port, name in ((2379, 'quorate-clients'), (2380, 'quorate-peers')):
            for key, content in release.secret(name).items():
                (release.folder / f'new.{key}').write_bytes(content)
            new = (release.folder / 'new.tls.crt').read_text()
            assert new.encode() != old
            tls = ssl.create_default_context(cafile=release.folder / 'new.ca.crt')
            tls.load_cert_chain(release.folder / 'new.tls.crt', release.folder / 'new.tls.key')
            for pod in before:
                release.until(f'the new certificate at {port}', lambda: shown(
                    tls, f'{pod.name}.quorate.{release.namespace}.svc', port) == ssl.PEM_cert_to_DER_cert(new))
    release.kubectl('patch', 'secret', 'quorate-users', '--patch', json.dumps({'stringData': {'root': 'r2', 'app': 'a2'}}))
    release.take_credentials()
    for user in ('root', 'app'):
        release.until('the new password', lambda: release.quorate('put', '/other', 'v', user=user))
    for pod in before:
        release.until('the keeper', lambda: '\nquorate_pod_tended 1\n' in pod.page(2381, '/metrics')[1])
    assert release.pods() == before and not any(pod.restarts for pod in before)


def shown(tls: ssl.SSLContext, host: str, port: int) -> bytes | None:
    with tls.wrap_socket(socket.create_connection((host, port), 10), server_hostname=host) as connection:
        return connection.getpeercert(binary_form=True)


def one_pod_at_a_time_may_be_evicted(release: Release) -> None:
    def evict(name: str) -> bool:
        try:
            return bool(release.kubelet.control.call('POST', f'/api/v1/namespaces/{release.namespace}/pods/{name}/eviction', {
                'apiVersion': 'policy/v1', 'kind': 'Eviction', 'metadata': {'name': name}}))
        except Refused as refusal:
            assert refusal.status == 429, refusal
            return False
    release.kubelet.held.add('quorate-1')
    release.until('an eviction', lambda: evict('quorate-1'))
    assert not evict('quorate-2')
    release.kubelet.held.clear()
    release.await_pool(3)


def pod_0_rejoins_without_its_volume(release: Release) -> None:
    with release.under_load():
        release.pod(0).signal(signal.SIGKILL)
        release.lose_volume(0)
        release.await_pods(3)
        release.lose_volume(1)  # a ready pod must bear that at once
        release.await_pool(3)
    check_each_model(release, 'first')


def pod_0_founds_no_second_cluster(release: Release) -> None:
    def waits(why: str) -> None:
        release.until(why, lambda: why in release.pod(0).page(2381, '/readyz')[1])
        assert release.pod(0).page(2381, '/livez')[0] == 200 and release.pod(0).page(2381, '/volume')[1] == 'empty\n'
    cluster = release.secret('quorate-cluster')['cluster']
    release.scale(0)
    release.kubectl('delete', 'pvc', 'data-quorate-0')
    release.kubectl('scale', 'statefulset', 'quorate', '--replicas=1')
    waits('waits for a majority')
    output('helm', 'uninstall', 'quorate', '--namespace', release.namespace)  # now the record is gone too
    release.until('no pod', lambda: not release.pods())
    release.kubelet.held |= {'quorate-1', 'quorate-2'}
    release.helm('install')
    release.take_credentials()
    waits('quorate-1 has not said that its volume is empty')
    release.kubelet.held.clear()
    release.await_pool(3)
    assert release.secret('quorate-cluster')['cluster'] == cluster
    release.check_nothing_is_lost()


def a_backup_of_the_cron_job_is_restored(release: Release) -> None:
    release.kubectl('patch', 'secret', 'quorate-users', '--patch', json.dumps({'stringData': {
        'login.cache': 'default:sesame', 'login.tree': ZNODE_SUPER, 'login.ledger': 'the-token-of-the-ledger'}}))
    for number in range(3):
        saved, log = release.job('quorate-backup', f'backup-{number}')
        assert saved, log
    backups = release.kubelet.claimed(release.namespace, 'quorate-backups', 65532)
    assert backups and len(list(backups.iterdir())) == 2, log
    write_to_each_model(release, 'second')
    release.quorate('put', 'load/later', 'v')
    restored, log = release.job('quorate-restore', 'too-early')
    assert not restored and 'nothing is restored while there are pods' in log, log
    release.kubectl('scale', 'statefulset', 'quorate', '--replicas', 0)
    release.kubectl('wait', '--for', 'delete', 'pod', '-l', 'app=quorate', '--timeout', '5m')
    release.values['settings']['quota'] = '1GiB'  # the way to change what is fixed
    release.values['tls']['peers']['enabled'] = False
    release.helm('upgrade')
    restored, log = release.job('quorate-restore', 'restore')
    assert restored, log
    release.kubectl('delete', 'job', 'restore', 'too-early')
    release.scale(3)
    release.check_nothing_is_lost()
    assert 'load/later' not in release.keys() and '1GiB' in release.quorate('keyspace', 'show', 'default')
    check_each_model(release, 'first')
    with release.under_load():
        release.lose_volume(0)
        release.await_pool(3)


TESTS: list[Callable[[Release], None]] = [
    each_model_serves_behind_tls_and_users, it_scales_from_3_to_5_to_3, it_scales_to_1_and_back_on_old_volumes,
    a_pod_that_is_down_is_scaled_away_too, pods_are_upgraded_one_by_one,
    certificates_and_passwords_are_renewed_without_a_restart, one_pod_at_a_time_may_be_evicted,
    pod_0_rejoins_without_its_volume, pod_0_founds_no_second_cluster, a_backup_of_the_cron_job_is_restored]
