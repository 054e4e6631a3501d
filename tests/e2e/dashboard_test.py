#!/usr/bin/env python3
"""The dashboard's calls and `quorate doctor`, on real nodes of every model. dashboard_page_test.py has the page."""
import base64
import hashlib
import json
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

from certificates import Folder
from cluster import Cluster, Gateway, alive, run, wait_for
from dashboard import HOSTILE, Dashboard, alone, do, encoded, text, verb
from pool import Pool
from resp import Client

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
WRITE = 'dashboard = "write"'


def put_many(gateway: Gateway, keys: list[str]) -> None:
    for at in range(0, len(keys), 128):
        gateway.call('/v3/kv/txn', {'success': [{'request_put': {'key': encoded(key), 'value': encoded('v')}}
                                                for key in keys[at:at + 128]]})


def edits(page: Dashboard, shelf: str, key: str) -> None:
    """Each change needs the stamp of what it replaces."""
    assert page.edit(shelf, key, 'one') == 200
    assert page.edit(shelf, key, 'again') == 409
    stamp = page.item(shelf, key)['stamp']
    assert page.edit(shelf, key, '', stamp) == 200
    assert page.edit(shelf, key, 'late', stamp) == 409 and page.edit(shelf, key, None, stamp) == 409
    assert page.values(shelf, key)[0] == ''
    assert page.edit(shelf, key, None, page.item(shelf, key)['stamp']) == 200
    assert not page.item(shelf, key)['found']


def keys_are_paged_searched_and_read_only() -> None:
    with alone(TEMPORARY, 'etcd', 'cors = "*"\nquota = "1MiB"', QUORATE_DEV_SOCKET='1') as endpoint:
        page, gateway = Dashboard(endpoint), Gateway(endpoint, 30)
        many = [f'many/{number:04}' for number in range(2500)]
        put_many(gateway, many + ['a/b/c', 'a/b/d', 'a/e', 'top'])
        for value in ('first', 'second', 'a NEEDLE'):
            gateway.put('zone/x', value)
        assert page.keys('keys') == ['a/', 'many/', 'top', 'zone/']
        assert page.keys('keys', 'a/') == ['a/b/', 'a/e']
        assert page.keys('keys', 'many/') == many
        first = page('list', shelf='keys', search='needle')
        assert first['rows'] == [] and first['next'], 'one call has searched the whole store'
        assert page.keys('keys', search='needle') == ['zone/x']
        assert page.values('keys', 'zone/x') == ['a NEEDLE', 'second', 'first']
        since = page('changes')['upto']
        do(endpoint, 'del', 'top')
        assert [(text(row['key']), row['level']) for row in page('changes', since=since)['rows']] == [('top', 'critical')]
        do(endpoint, 'compaction', str(since))
        assert page.values('keys', 'zone/x') == ['a NEEDLE'] and 'compacted' in page.item('keys', 'zone/x')['remark']

        assert page.edit('keys', 'new', 'v') == 403 and not page.item('keys', 'zone/x')['editable']
        assert not page('session')['dev'] and page('overview')['dev'] == []
        assert page.status('dev', deed='kill', node=1) == 404
        for foreign in ({'Origin': 'http://other.example'}, {'Sec-Fetch-Site': 'same-site'},
                        {'Origin': 'http://rebound.example', 'Host': 'rebound.example'}):
            status, _, fields = page.fetch('POST', '/ui/api/overview', '{}', foreign)
            assert status == 403 and 'access-control-allow-origin' not in fields, foreign
        assert [page.fetch('POST', '/ui/api/list', body)[0] for body in ('[', '[]', '{"from":7,"folder":"!"}')] == [400, 400, 200]
        assert [page.fetch('GET', path)[0] for path in ('/ui', '/ui/', '/ui/api/overview', '/ui/x')] == [302, 200, 405, 404]
        assert "default-src 'none'" in page.fetch('GET', '/ui/')[2]['content-security-policy']
        gateway.put('large', 'x' * 850_000)
        page.finds('quota', 'of its quota')
    with alone(TEMPORARY, 'etcd', node='dashboard = "off"') as endpoint:
        assert Dashboard(endpoint).fetch('GET', '/ui/')[0] == 404
        assert 'it has no dashboard' in verb(endpoint, 'doctor').stderr


def users_see_what_they_may_also_without_a_quorum() -> None:
    with Pool(os.path.join(TEMPORARY, 'users'), node=WRITE, keyspace='election_timeout = "1s"\nbcrypt_cost = 4\n') as pool:
        endpoint = f'127.0.0.1:{pool.port}'
        tenant = pool.create('tenant')
        for key in ('app/setting', 'payroll/boss'):
            pool.do('put', key, 'VALUE-' + key)
        wait_for('the tenant', lambda: [each['whole']['keyspace'] for each in
                                        Dashboard(f'127.0.0.1:{tenant}')('overview')['keyspaces']] == ['tenant'])
        for line in ('user add root:SECRET', 'user grant-role root root', 'user add ann:hers', 'role add app',
                     'role grant-permission app read app/ --prefix', 'user grant-role ann app', 'user add late:his',
                     'user grant-role late app', 'auth enable'):
            pool.do(*line.split(), endpoints=endpoint)
        root, ann = Dashboard(endpoint, 'root', 'SECRET'), Dashboard(endpoint, 'ann', 'hers')
        for stranger in (Dashboard(endpoint), Dashboard(endpoint, 'root', 'wrong'), Dashboard(endpoint, 'nobody', 'x')):
            assert {stranger.status(call) for call in ('overview', 'list', 'item', 'changes', 'record', 'edit')} == {401}
        edits(root, 'keys', 'payroll/new')
        assert ann.edit('keys', 'app/new', 'v') == 409

        def hot(page: Dashboard) -> list[str]:
            assert root.edit('keys', 'payroll/boss', 'VALUE', root.item('keys', 'payroll/boss')['stamp']) == 200
            return [text(each['key']) for each in page('overview')['keyspaces'][0]['whole']['hot_keys']]
        wait_for('the hot key', lambda: 'payroll/boss' in hot(root), every=0.3)
        assert '' in hot(ann) and 'payroll/boss' not in hot(ann)
        assert len(root('overview')['keyspaces']) == 3 and len(ann('overview')['keyspaces']) == 1
        assert ann.status('record', keyspace='tenant', ms=100) == 404
        assert {text(row['key']) for row in ann('changes')['rows']} == {'app/setting'}
        assert any(each['event'] == 'state' for each in root('record', keyspace='tenant', ms=100))

        pool['n2'].kill()
        pool['n3'].kill()
        root.finds('no_quorum', 'n2 and n3 are down')
        late = Dashboard(endpoint, 'late', 'his')  # who has never logged in
        assert late.keys('keys') == ['app/'] and late.keys('keys', search='VALUE') == ['app/setting']
        assert late.status('item', shelf='keys', key=encoded('payroll/boss')) == 403
        bundle = os.path.join(TEMPORARY, 'bundle.json')
        done = verb(endpoint, 'doctor', '--user', 'root:SECRET', '--bundle', bundle)
        assert done.returncode == 1 and 'has no quorum' in done.stdout and 'Start n2 and n3' in done.stdout, done
        with open(bundle, encoding='utf-8') as file:
            assert json.load(file)['last_hour']['verdict']['kind'] == 'no_quorum'


def a_dev_cluster_has_buttons_and_is_recorded() -> None:
    cluster = Cluster(os.path.join(TEMPORARY, 'dev'))
    try:
        endpoint = cluster.endpoints()[0]
        page = Dashboard(endpoint)
        assert f'dashboard  http://{endpoint}/ui/' in cluster.output()

        def busy() -> Any:
            gateway = Gateway(endpoint, 30)
            gateway.call('/v3/kv/txn', {'success': [{'request_put': {'key': encoded(HOSTILE), 'value': encoded('VALUE')}}]})
            return page('overview')
        wait_for('rates', lambda: any(each['writes'] > 0 and each['write'] > 0 for each in busy()['moments']), every=0.3)
        bundle = os.path.join(TEMPORARY, 'dev.json')
        assert encoded(HOSTILE) in json.dumps(busy())
        assert 'As n1 sees it' in verb(endpoint, 'doctor', '--bundle', bundle).stdout
        with open(bundle, encoding='utf-8') as file:
            whole = file.read()
        assert not any(each in whole for each in (encoded(HOSTILE), 'onerror', 'VALUE', encoded('VALUE')))

        page('dev', deed='cut', node=1, other=2)
        assert page.finds('link_down')['says'].startswith('n1 and n2 are both up')
        page.tells('n2 is out of reach')
        page('dev', deed='mend', node=2, other=1)
        page.tells('n2 is within reach again')
        pid = cluster.nodes[2]['pid']
        page('dev', deed='kill', node=3)
        page.finds('one_failure', 'n3 is down')
        wait_for('its end', lambda: not alive(pid))
        page('dev', deed='start', node=3)
        page.tells('n3 is within reach again')

        for protocol in ('zab', 'paxos', 'multi_paxos', 'raft'):
            wait_for(protocol, lambda: page.status('dev', protocol=protocol) == 200, every=0.5)
            wait_for('the news', lambda: page('overview')['keyspaces'][0]['whole']['protocol'] == protocol)
            film = film_of(page, lambda: wait_for('a put', busy))
            assert 'VALUE' not in json.dumps(film), protocol
            assert {each['node'] for each in film if each['event'] == 'deliver'} == {1, 2, 3}, protocol
            assert all(at > each['t'] for each in film if each['event'] == 'send' for at in each['arrives'])
            assert any(each['event'] == 'append' and 'onerror' in each['says'] for each in film), protocol
        page.tells('the protocol is raft')
    finally:
        cluster.end()


def a_certificate_that_ends_is_found() -> None:
    files = Folder(TEMPORARY)
    files.authority('ca')
    files.certificate('lasting', 'ca')
    files.certificate('over', 'ca', days=0)
    for name, ends in (('lasting', False), ('over', True)):
        tls = f'[keyspace.tls]\ncertificate = "{files.file(name + ".pem")}"\nkey = "{files.file(name + ".key")}"\n'
        with alone(TEMPORARY, 'etcd', tls) as endpoint:
            said = verb('https://' + endpoint, 'doctor', '--insecure-skip-tls-verify').stdout
            assert 'As n1' in said and ('to the clients of keyspace default has expired' in said) == ends, said


def znodes_follow_their_access_lists() -> None:
    digest = base64.b64encode(hashlib.sha1(b'ann:hers').digest()).decode()
    with alone(TEMPORARY, 'zookeeper', node=WRITE) as endpoint:
        for path in ('/open', '/open/needle', '/shut', '/shut/needle'):
            do(endpoint, 'znode', 'create', path, 'data of ' + path)
        do(endpoint, 'znode', 'setAcl', '/shut', f'digest:ann:{digest}:cdrwa')
        page, ann = Dashboard(endpoint), Dashboard(endpoint, 'ann', 'hers')
        assert page.keys('znodes') == ['/open', '/shut', '/zookeeper']
        assert encoded('data of /shut') not in json.dumps(page('list', shelf='znodes'))
        assert page.status('list', shelf='znodes', folder=encoded('/shut/')) == 403
        assert page.status('item', shelf='znodes', key=encoded('/shut')) == 403
        assert page.keys('znodes', search='needle') == ['/open/needle']
        assert ann.keys('znodes', search='needle') == ['/open/needle', '/shut/needle']
        assert ann.values('znodes', '/shut') == ['data of /shut'] and page.edit('znodes', '/shut/new', 'v') == 409
        edits(ann, 'znodes', '/shut/new')
        assert 'As n1' in verb(endpoint, 'doctor').stdout


def consul_follows_its_tokens() -> None:
    acl = '[keyspace.consul.acl]\ndefault_policy = "deny"\ninitial_management_token = "master-token"\n'
    with alone(TEMPORARY, 'consul', acl, WRITE) as endpoint:
        def put(path: str, body: object) -> Any:
            status, answer, _ = Dashboard(endpoint).fetch('PUT', '/v1/' + path, json.dumps(body),
                                                          {'X-Consul-Token': 'master-token'})
            if status != 200:
                raise ValueError(answer)
            return json.loads(answer)
        wait_for('the first token', lambda: put('kv/zoo/mine', 1))
        for name in ('web', 'hidden'):
            put('catalog/register', {'Node': 'box', 'Address': '192.0.2.1', 'Service': {'Service': name, 'Tags': ['blue']}})
        for at in range(0, 2304, 64):
            put('txn', [{'KV': {'Verb': 'set', 'Key': f'payroll/{n}', 'Value': ''}} for n in range(at, at + 64)])
        put('acl/policy', {'Name': 'p', 'Rules': 'key_prefix "zoo/" { policy = "write" } '
                                                 'service "web" { policy = "read" } node "box" { policy = "read" }'})
        user = Dashboard(endpoint, secret=put('acl/token', {'Policies': [{'Name': 'p'}]})['SecretID'])
        assert Dashboard(endpoint).status('overview') == Dashboard(endpoint, secret='wrong').status('overview') == 401
        assert user.keys('services') == ['web'] and user.keys('nodes') == ['box'] and user.keys('keys') == ['zoo/']
        assert user('list', shelf='keys')['next'].startswith('#'), 'where it goes on names a hidden key'
        assert [each['title'] for each in user.item('nodes', 'box')['sections']] == ['web on box']
        assert not user.item('services', 'hidden')['found'] and user.edit('keys', 'payroll/x', 'v') == 409
        edits(user, 'keys', 'zoo/new')
        assert 'As n1' in verb(endpoint, 'doctor', '--token', 'master-token').stdout


def redis_and_the_ledger() -> None:
    password = os.path.join(TEMPORARY, 'password')
    with open(password, 'w', encoding='utf-8') as file:
        file.write('sesame\n')
    with alone(TEMPORARY, 'redis', f'[keyspace.redis]\npassword_file = "{password}"\n', WRITE) as endpoint:
        client, page = Client(int(endpoint.split(':')[1])), Dashboard(endpoint, secret='sesame')
        client('AUTH', 'sesame')
        client('MSET', *(each for number in range(120) for each in (f'k{number}', 'v\r\n')))
        client('HSET', 'cart', 'apples', 3)
        assert Dashboard(endpoint, secret='wrong').status('list') == 401
        assert len(set(page.keys('db0'))) == 121 and page.keys('db0', search='CAR') == ['cart']
        assert page.values('db0', 'cart') == ['apples = 3\n'] and page.values('db0', 'k1') == ['v\r\n']
        edits(page, 'db0', 'new')
        inline = Client(int(endpoint.split(':')[1]))
        inline.socket.sendall(b'GET /ui\r\n')
        assert inline.typed()[1].startswith('NOAUTH'), 'a command of Redis was taken for a browser'
    with alone(TEMPORARY, 'ethereum', '[keyspace.ethereum]\ndevelopment = true\n') as endpoint:
        page = Dashboard(endpoint)
        wait_for('the genesis', lambda: page.keys('blocks') == ['0'])
        do(endpoint, 'ledger', 'send', '--development-account', '0', '0x70997970C51812dc3A010C7d01b50e0d17dc79C8', '1.5')
        assert page.keys('blocks') == ['1', '0']
        sent, = page.item('blocks', '1')['sections']
        assert {'name': 'wei', 'value': '1500000000000000000'} in sent['facts']
        assert page.keys('blocks', search=sent['title']) == ['1']


@contextmanager
def dev(*flags: str) -> Iterator[Cluster]:
    cluster = Cluster(tempfile.mkdtemp(dir=TEMPORARY) + '/data', *flags)
    try:
        yield cluster
    finally:
        cluster.end()


def whole_of(page: Dashboard) -> Any:
    return next(each['whole'] for each in page('overview')['keyspaces'] if each['whole']['keyspace'] == 'default')


def shards_are_browsed_as_one_keyspace() -> None:
    with dev('--shards', '3') as cluster:
        endpoint = cluster.endpoints()[0]
        page, gateway = Dashboard(endpoint), Gateway(endpoint, 30)
        wait_for('three shards', lambda: len(whole_of(page)['shards']) == 3, 90, 0.3)
        keys = [f'{first}{number:02}' for first in '0az' for number in range(30)]
        for key in [*keys, 'a00']:
            gateway.put(key, key)
        do(endpoint, 'shard', 'split', 'a15')
        assert page.keys('keys') == keys and page.keys('keys', search='z29') == ['z29']
        assert page.values('keys', 'a00') == ['a00', 'a00']
        edits(page, 'keys', 'new')


def film_of(page: Dashboard, busy: Callable[[], object], keyspace: str = 'default') -> Any:
    with ThreadPoolExecutor(1) as recorder:
        recording = recorder.submit(page, 'record', keyspace=keyspace, ms=700)
        while not recording.done():
            busy()
        return recording.result()


def delivered(film: Any) -> set[str]:
    return {each['says'].split()[0] for each in film if each['event'] == 'deliver'}


def gossip_is_browsed_without_a_leader() -> None:
    with dev('--model', 'redis', '--protocol', 'gossip') as cluster:
        endpoint = cluster.endpoints()[0]
        page, client = Dashboard(endpoint), Client(int(endpoint.split(':')[1]))
        client('HSET', 'cart', 'apples', '3')
        for number in range(60):
            client('INCR', f'k{number}')
        shelf = 'keys at this node'
        assert len(set(page.keys(shelf))) == 61 and page.keys(shelf, search='CAR') == ['0 cart']
        assert page.values(shelf, '0 cart') == ['apples = 3\n'] and page.values(shelf, '0 k7') == ['1']
        assert whole_of(page)['protocol'] == 'gossip' and not whole_of(page)['has_leaders']
        wait_for('health', lambda: verb(endpoint, 'doctor').returncode == 0, 90, 0.3)
        film = film_of(page, lambda: client('SET', 'SECRET', 'SECRET'))
        assert {'Put', 'Stored'} <= delivered(film) and 'SECRET' not in json.dumps(film), delivered(film)


def a_chain_shows_its_blocks_and_who_is_down() -> None:
    with dev('--model', 'ethereum', '--protocol', 'pos') as cluster:
        page = Dashboard(cluster.endpoints()[0])
        wait_for('a block', lambda: page.keys('blocks')[-2:] == ['1', '0'], 60, 0.3)
        wait_for('a block on film', lambda: 'NewBlock' in delivered(page('record', keyspace='default', ms=1500)), 60)
        os.kill(cluster.nodes[3]['pid'], signal.SIGKILL)
        page.finds('one_failure', 'n4 is down')


def distance_is_no_trouble_where_time_outs_follow_it() -> None:
    with dev('--regions', 'virginia,ohio,tokyo') as cluster:
        endpoint = cluster.endpoints()[0]
        wait_for('adapted time-outs', lambda: whole_of(Dashboard(endpoint))['election_timeout'] == 0, 60, 0.3)


if __name__ == '__main__':
    tests = [keys_are_paged_searched_and_read_only, users_see_what_they_may_also_without_a_quorum,
             a_dev_cluster_has_buttons_and_is_recorded, a_certificate_that_ends_is_found,
             znodes_follow_their_access_lists, consul_follows_its_tokens, redis_and_the_ledger,
             shards_are_browsed_as_one_keyspace, gossip_is_browsed_without_a_leader,
             a_chain_shows_its_blocks_and_who_is_down, distance_is_no_trouble_where_time_outs_follow_it]
    try:
        sys.exit(run([each for each in tests if all(word in each.__name__ for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
