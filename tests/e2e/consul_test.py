#!/usr/bin/env python3
"""Consul's API of real nodes: what tests/consul can not compare with Consul, and what must be better than there."""
import base64
import http.server
import json
import os
import re
import select
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

from cluster import QUORATE, Cluster, dev_port, free_port, run, stop, wait_for
from consul_cluster import TLS, Agent, Agents, Node, answer_of

ACL = '[keyspace.consul.acl]\ndefault_policy = "deny"\ninitial_management_token = "root"\n'
THREE_ALIVE = 'quorate_pool_nodes{state="alive"} 3'


def quorate(*words: str | Path, given: str = '') -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([QUORATE, *words], input=given, capture_output=True, text=True, timeout=120, check=False)


def ids(agent: Agent, path: str, token: str | None = None) -> list[str]:
    return [each['Service']['ID'] for each in agent.get('health/service/' + path, token)]


def blocked(node: Node, count: int) -> None:
    wait_for(f'{count} blocking queries', lambda: node.metric('quorate_consul_blocking_queries') == count)


def dev_starts_three_agents() -> None:
    with tempfile.TemporaryDirectory() as folder:
        dns = dev_port()
        cluster = Cluster(os.path.join(folder, 'data'), '--model', 'consul', '--dns-port', str(dns))
        try:
            assert cluster.nodes[0]['dns'] == f'127.0.0.1:{dns}'
            agent = Agent(int(cluster.nodes[0]['client'].split(':')[1]))
            assert [each['Node']['Node'] for each in agent.get('health/service/consul?passing')] == ['n1', 'n2', 'n3']
            advice = re.search(r'^  \S*quorate (.*service register.*)$', cluster.output(), re.MULTILINE)
            assert advice and quorate(*advice[1].split()).returncode == 0, cluster.output()
            assert ids(agent, 'web') == ['web']
        finally:
            cluster.end()


def a_watch_wakes_only_when_its_answer_changes() -> None:
    with Agents() as agents:
        [node] = agents.start()
        node.put('agent/service/register', {'Name': 'web', 'ID': 'a', 'Tags': ['blue']})
        index = node.call('GET', 'health/service/web?tag=blue').index
        waiting = [node.send('GET', f'health/service/web?tag=blue&index={index}') for _ in range(50)]
        blocked(node, 50)
        encoded = node.metric('quorate_consul_answers_encoded_total')
        node.put('agent/service/register', {'Name': 'db'})
        node.put('agent/service/register', {'Name': 'web', 'ID': 'b', 'Tags': ['green']})
        assert node.call('GET', 'health/service/web?tag=blue').index > index
        assert node.metric('quorate_consul_blocking_queries') == 50
        for connection in waiting[40:]:
            connection.close()
        blocked(node, 40)
        node.put('agent/service/register', {'Name': 'web', 'ID': 'c', 'Tags': ['blue']})
        for connection in waiting[:40]:
            assert [each['Service']['ID'] for each in answer_of(connection).json] == ['a', 'c']
        assert node.metric('quorate_consul_answers_encoded_total') == encoded + 2

        missing = node.call('GET', 'kv/missing')
        watch = node.send('GET', f'kv/missing?index={missing.index}')
        blocked(node, 1)
        node.put('kv/other', 'x')
        assert node.call('GET', f'kv/missing?index={missing.index}&wait=50ms').status == 404
        assert not select.select([watch.sock], [], [], 0)[0]
        node.put('kv/missing', 'here')
        assert answer_of(watch).status == 200

        watch = node.send('GET', 'kv/missing?index=1000000')
        blocked(node, 1)
        stop(node.process)
        assert answer_of(watch).status == 200


def locks_services_and_indexes_outlast_the_leader() -> None:
    for protocol, count in (('raft', 3), ('pbft', 4)):
        with Agents(count, protocol=protocol) as agents:
            nodes = agents.start()
            leader = agents.leader()
            other = next(node for node in nodes if node is not leader)
            leader.put('agent/service/register', {'Name': 'web', 'ID': 'stays'})
            leader.put('agent/service/register', {'Name': 'web', 'ID': 'goes'})
            session = other.put('session/create', {'TTL': '1h'})['ID']
            assert other.put(f'kv/lock?acquire={session}', 'mine') is True
            index = other.call('GET', 'health/service/web').index
            watch = other.send('GET', f'health/service/web?index={index}')
            leader.kill()
            wait_for('a write', lambda: other.put('catalog/deregister', {'Node': leader.name, 'ServiceID': 'goes'}), 120)  # noqa: B023
            assert [each['Service']['ID'] for each in answer_of(watch).json] == ['stays']
            agents.start()
            assert list(leader.get('agent/services')) == ['stays']
            assert leader.get('kv/lock')[0]['Session'] == session
            assert len({node.call('GET', 'health/service/web').index for node in nodes}) == 1


def a_dead_node_fails_its_services_and_loses_its_locks() -> None:
    with Agents(3) as agents:
        first, _, dead = agents.start()
        dead.put('agent/service/register', {'Name': 'web'})
        assert dead.put(f"kv/lock?acquire={dead.put('session/create')['ID']}") is True
        wait_for('the nodes to watch each other', lambda: all(THREE_ALIVE in node.metrics() for node in agents.nodes), 120)
        dead.kill()
        wait_for('its services to fail', lambda: ids(first, 'web?passing') == [], 120)
        assert ids(first, 'web') == ['web'] and 'Session' not in first.get('kv/lock')[0]
        wait_for('the metrics to tell', lambda: 'quorate_pool_keyspaces{state="short"} 2' in first.metrics())
        agents.start()
        wait_for('its services to pass', lambda: ids(first, 'web?passing') == ['web'], 120)


def where_members_may_lie_a_node_vouches_for_itself() -> None:
    with Agents(4, protocol='pbft') as agents:
        first, *_, dead = agents.start()
        dead.put('agent/service/register', {'Name': 'web'})
        session = first.put('session/create')['ID']
        dead.kill()
        wait_for('its services to fail', lambda: ids(first, 'web?passing') == [], 180, every=0.5)
        assert first.get(f'session/info/{session}') and len(ids(first, 'consul?passing')) == 3
        agents.start()
        wait_for('its services to pass', lambda: ids(first, 'web?passing') == ['web'], 120)


def a_large_prefix_is_read_in_steps() -> None:
    with Agents() as agents:
        [node] = agents.start()
        keys = [f'big/{i:02}' for i in range(12)]
        for key in keys:
            node.put('kv/' + key, 'v' * 300_000)
        whole = node.call('GET', 'kv/big/?recurse')
        assert [each['Key'] for each in whole.json] == keys == node.get('kv/big/?keys')
        assert whole.index == whole.json[-1]['ModifyIndex']
        watch = node.send('GET', f'kv/big/?recurse&index={whole.index}')
        blocked(node, 1)
        node.ok('DELETE', 'kv/' + keys.pop(0))
        changed = answer_of(watch)
        assert [each['Key'] for each in changed.json] == keys and changed.index > whole.index


def a_dead_server_is_replaced() -> None:
    with Agents(3) as agents:
        first, _, dead = agents.start()
        dead.put('agent/service/register', {'Name': 'web'})
        dead.kill()
        wait_for('its services to go', lambda: first.call('DELETE', f'operator/raft/peer?address=127.0.0.1:{dead.peer}')
                 and ids(first, 'web') == [], 120)
        new = Node(agents.folder, 4)
        agents.nodes[2] = new
        new.config.write_text(
            f'[node]\nname = "n4"\njoin = true\ndata = "n4"\nlisten = "127.0.0.1:{new.peer}"\npeers = "1=127.0.0.1:{first.peer}"\n'
            f'[[keyspace]]\nname = "default"\nmodel = "consul"\nlisten = "127.0.0.1:{new.port}"\nelection_timeout = "1s"\n')
        peer = f'operator/raft/peer?address=127.0.0.1:{new.peer}'
        wait_for('its admission', lambda: first.put(peer + '&voter=false') is None)
        agents.start()
        wait_for('its vote', lambda: first.put(peer) is None)
        servers = new.get('operator/raft/configuration')['Servers']
        assert sorted((each['Node'], each['Voter']) for each in servers) == [('n1', True), ('n2', True), ('n4', True)]
        assert [each['Name'] for each in new.get('agent/members')] == ['n1', 'n2', 'n4']


def without_a_quorum_only_stale_reads_are_answered() -> None:
    with Agents(3) as agents:
        first, *others = agents.start()
        first.put('kv/k', 'v')
        for node in others:
            node.kill()
        wait_for('no leader', lambda: first.get('status/leader') == '')
        stale = first.call('GET', 'kv/k?stale&raw')
        assert (stale.text, stale.headers['X-Consul-KnownLeader']) == ('v', 'false')
        for connection in (first.send('GET', 'kv/k'), first.send('PUT', 'kv/k', 'w')):
            answer = answer_of(connection)
            assert answer.status == 500 and answer.text.startswith('No cluster leader'), answer


def sessions_and_ttl_checks_expire() -> None:
    with Agents(more='session_ttl_min = "1s"') as agents:
        [node] = agents.start()
        node.put('agent/check/register', {'Name': 'beat', 'TTL': '1h', 'Status': 'passing'})
        for key, fields in (('timed', {'TTL': '2s'}), ('checked', {'NodeChecks': ['beat']})):
            session = node.put('session/create', {'Behavior': 'delete', **fields})['ID']
            assert node.put(f'kv/{key}?acquire={session}') is True
        wait_for('the session to end', lambda: node.get('kv/?keys') == ['checked'])
        node.put('agent/check/register', {'Name': 'beat', 'TTL': '200ms'})
        wait_for('the check to expire', lambda: node.get('kv/?keys') == [])
        assert node.get('agent/checks')['beat']['Output'] == 'TTL expired'


def the_agent_runs_its_checks_and_reads_its_files() -> None:
    status, paths = [200], set()

    class Target(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            paths.add(self.path)
            self.send_response(status[0])
            self.end_headers()

        def log_message(self, *_: Any) -> None:
            pass

    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), Target) as target, Agents(more='services = "s.hcl"') as agents:
        threading.Thread(target=target.serve_forever, daemon=True).start()
        url = f'http://127.0.0.1:{target.server_port}'
        (agents.folder / 's.hcl').write_text('service { name = "web" id = "filed" }')
        [node] = agents.start()
        node.put('catalog/register', {'Node': 'n1', 'SkipNodeUpdate': True, 'Check': {
            'Name': 'foreign', 'Status': 'passing', 'Definition': {'HTTP': url + '/foreign', 'Interval': '1s'}}})
        node.put('agent/service/register', {'Name': 'web', 'ID': 'asked', 'Check': {'HTTP': url + '/own', 'Interval': '1s'}})
        wait_for('both to pass', lambda: ids(node, 'web?passing') == ['asked', 'filed'])
        node.kill()
        status[0] = 500
        (agents.folder / 's.hcl').write_text('service { name = "web" id = "new" }')
        agents.start()
        wait_for('the check to fail, and the file to count', lambda: ids(node, 'web?passing') == ['new'])
        assert ids(node, 'web') == ['asked', 'new'] and paths == {'/own'}
        node.put('catalog/deregister', {'Node': 'n1'})
        wait_for('the node to come back', lambda: ids(node, 'consul?passing'))
        assert ids(node, 'web') == [] and node.metric('quorate_consul_checks_running') == 0
        target.shutdown()
        stop(node.process)
        (agents.folder / 's.hcl').write_text('service { name = "web" check { args = ["true"] interval = "1s" } }')
        node.start()
        assert node.process and node.process.wait(60) == 1
        assert "s.hcl: service 'web': The field" in node.log.read_text(), node.log.read_text()


def a_token_has_the_rights_of_its_policies() -> None:
    with Agents(more=ACL) as agents:
        [node] = agents.start('root')
        rules = 'key_prefix "app/" { policy = "write" }\r\nservice "web" { policy = "write" }\nnode_prefix "" { policy = "read" }'
        policy = node.put('acl/policy', {'Name': 'app', 'Rules': rules})
        token = node.put('acl/token', {'Policies': [{'Name': 'app'}]})
        secret = token['SecretID']
        node.put('kv/other', 'x')
        node.put('kv/app/k', 'x', secret)
        node.put('agent/service/register', {'Name': 'web'}, secret)
        assert node.get('kv/?keys') == ['app/k', 'other'] and node.get('kv/?keys', secret) == ['app/k']
        assert ids(node, 'web', secret) == ['web'] and ids(node, 'web', '') == []
        assert node.call('GET', 'kv/app/k', token='', headers={'Authorization': 'bearer ' + secret}).status == 200
        for method, path, body in (('GET', 'kv/other', None), ('DELETE', 'kv/?recurse', None), ('GET', 'snapshot', None),
                                   ('PUT', 'agent/service/register', {'Name': 'db'}), ('GET', 'acl/tokens', None),
                                   ('PUT', 'session/create', None), ('PUT', 'acl/token', {}), ('GET', 'agent/self', None),
                                   ('PUT', 'catalog/deregister', {'Node': 'n1'}), ('PUT', 'acl/bootstrap', None),
                                   ('DELETE', f'operator/raft/peer?address=127.0.0.1:{node.peer}', None)):
            assert node.call(method, path, body, secret).status == 403, path
        watch = node.send('GET', 'health/service/web?index=1000000', token=secret)
        blocked(node, 1)
        node.put(f'acl/policy/{policy["ID"]}', {'Name': 'app', 'Rules': '{"key": {"other": {"policy": "read"}}}'})
        assert node.get('kv/?keys', secret) == ['other']
        node.ok('DELETE', f'acl/token/{token["AccessorID"]}')
        assert answer_of(watch).text == 'ACL not found'


def bad_requests_get_a_sentence() -> None:
    register = 'agent/service/register'
    with Agents() as agents:
        [node] = agents.start()
        cases: list[tuple[str, str, Any, int, str]] = [
            ('PUT', register, '{"Name":', 400, 'no JSON'),
            ('PUT', register, '[' * 100000, 400, 'no JSON'),
            ('PUT', register, {'Name': 'a', 'Prot': 1}, 400, 'unknown field "Prot"'),
            ('PUT', register, {'Name': 'a', 'Port': 70000}, 400, 'Port must be a whole number from 0 to 65535'),
            ('PUT', register, {'Name': 'a', 'Connect': {'SidecarService': {}}}, 400, 'no Connect'),
            ('PUT', register, {'Name': 'a', 'Check': {'Args': ['true'], 'Interval': '1s'}}, 400, 'runs no scripts'),
            ('PUT', register, {'Name': 'a', 'Check': {'TCP': 'no port', 'Interval': '1s'}}, 400, 'Invalid check'),
            ('PUT', 'catalog/deregister', {'Node': 'n1', 'Service': 'a'}, 400, 'unknown field'),
            ('PUT', 'kv/big', 'x' * 524289, 413, 'max size: 524288'),
            ('PUT', 'txn', [{'KV': {'Verb': 'set', 'Key': 'k', 'Value': '?'}}], 400, 'base64'),
            ('GET', 'kv/k?wait=nans', None, 400, 'Invalid wait time'),
            ('GET', 'kv/%zz', None, 400, 'hexadecimal'),
            ('GET', 'catalog/nodes?filter=' + '(' * 5000, None, 500, 'nested'),
            ('GET', 'catalog/nodes?ns=team', None, 400, 'no namespaces'),
            ('GET', 'catalog/nodes?dc=far', None, 500, 'No path to datacenter'),
            ('GET', 'connect/intentions', None, 501, 'intentions'),
            ('GET', 'peerings', None, 501, 'federation'),
            ('GET', 'acl/token/self', None, 401, 'ACL support disabled'),
        ]
        for method, path, body, status, words in cases:
            answer = node.call(method, path, body)
            assert answer.status == status and words in answer.text, (path[:50], answer.status, answer.text)
        node.put(register, b'\xef\xbb\xbf{"name": "<b>", "tags": ["\xff"], "enable_tag_override": true, "Check": {}}\r\n')
        assert node.call('GET', 'catalog/services').body == b'{"\\u003cb\\u003e":["\\ufffd"],"consul":[]}'
        node.put('kv/page', '<html>')
        raw = node.call('GET', 'kv/page?raw').headers
        assert raw['Content-Type'].startswith('text/plain') and raw['X-Content-Type-Options'] == 'nosniff'
        assert node.call('GET', 'kv//a%0D%0Ab?x=%0A').headers['Location'] == '/v1/kv/a%0D%0Ab?x=%0A'
        assert node.call('GET', 'kv/page?pretty').json == node.get('kv/page')
        assert node.call('POST', 'query', {}, headers={'Origin': 'http://pages.example'}).status == 403


def keys_are_imported_and_a_snapshot_is_restored() -> None:
    exported = [{'key': f'k/{i}', 'flags': 2**64 - 1, 'value': base64.b64encode(bytes([i]) * 9000).decode()} for i in range(200)]
    with Agents(more=ACL) as old, Agents(more=ACL) as new:
        [node] = old.start('root')
        where = ('--endpoints', f'127.0.0.1:{node.port}', '--token', 'root', '--command-timeout', '60')
        wrong = quorate('import', 'consul', '-', *where, given=json.dumps([*exported, {'key': 'x', 'value': '!'}]))
        assert wrong.returncode == 3 and 'entry 201' in wrong.stderr and node.get('kv/?keys') == [], wrong
        done = quorate('import', 'consul', '-', *where, given=json.dumps(exported))
        assert done.stdout == 'Imported 200 keys\n', done
        node.put('agent/service/register', {'Name': 'web'})
        keys = node.call('GET', 'kv/?recurse')
        assert [(e['Key'], e['Flags'], e['Value']) for e in keys.json] == sorted(tuple(e.values()) for e in exported)
        file = old.folder / 'backup'
        assert quorate('snapshot', 'save', file, '--model', 'consul', *where).returncode == 0
        assert json.loads(quorate('snapshot', 'status', file, '-w', 'json').stdout)['totalKey'] == 200
        done = quorate('snapshot', 'restore', file, '--config', new.nodes[0].config)
        assert done.returncode == 0, done
        [restored] = new.start('root')
        again = restored.call('GET', 'kv/?recurse')
        assert (again.body, again.index) == (keys.body, keys.index) and ids(restored, 'web?passing') == ['web']


def its_log_can_be_audited() -> None:
    with Agents() as agents:
        pages, config, keys = Agent(free_port()), agents.nodes[0].config, agents.folder / 'keys'
        at = f'127.0.0.1:{pages.port}'
        config.write_text(config.read_text().replace('heartbeat', f'verifiable = true\nlisten_metrics = "{at}"\nheartbeat'))
        [node] = agents.start()
        wait_for('the keys', lambda: pages.call('GET', '/log/keys').status == 200)
        keys.write_bytes(pages.call('GET', '/log/keys').body)
        before = int(pages.call('GET', '/log/checkpoint').text.split()[1])
        node.put('kv/k', 'v')
        assert int(pages.call('GET', '/log/checkpoint').text.split()[1]) > before
        done = quorate('audit', '--keys', keys, '--once', '--endpoints', at)
        assert done.returncode == 0, done


def the_api_is_served_over_tls() -> None:
    with Agents(more=TLS) as agents:
        authority = agents.certify()
        [node] = agents.start()
        node.put('kv/k', 'v')
        fetched = subprocess.run(['curl', '-si', '--http2', '--cacert', authority,
                                  f'https://127.0.0.1:{node.port}/v1/kv/k?raw&index=1000&wait=10ms'],
                                 capture_output=True, text=True, timeout=60, check=True).stdout
        assert fetched.startswith('HTTP/2 200') and 'x-consul-index' in fetched and fetched.endswith('\nv'), fetched


TESTS = [dev_starts_three_agents, a_watch_wakes_only_when_its_answer_changes, locks_services_and_indexes_outlast_the_leader,
         a_dead_node_fails_its_services_and_loses_its_locks, where_members_may_lie_a_node_vouches_for_itself,
         a_large_prefix_is_read_in_steps,
         a_dead_server_is_replaced, without_a_quorum_only_stale_reads_are_answered, sessions_and_ttl_checks_expire,
         the_agent_runs_its_checks_and_reads_its_files, a_token_has_the_rights_of_its_policies, bad_requests_get_a_sentence,
         keys_are_imported_and_a_snapshot_is_restored, its_log_can_be_audited, the_api_is_served_over_tls]

if __name__ == '__main__':
    sys.exit(run([test for test in TESTS if all(word in test.__name__ for word in sys.argv[1:])]))
