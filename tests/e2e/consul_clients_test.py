#!/usr/bin/env python3
"""Client agents: nodes of a pool that hold no replica of a keyspace with Consul's model."""
import socket
import subprocess
import sys
import tempfile

import discovery
import pool
from cluster import QUORATE, free_port, run, wait_for
from consul_cluster import HOST, TLS, Agent, Agents, answer_of, joined, verb
from discovery import Callee, Caller, Site, dig

ACL = '[keyspace.consul.acl]\ndefault_policy = "deny"\ninitial_management_token = "big-secret"\ndns_token = "big-secret"\n'


def places(agent: Agent, path: str) -> list[str]:
    return [f"{each['Node']['Node']}/{each['Service']['ID']}" for each in agent.get('health/service/' + path)]


def a_joined_node_is_an_agent_of_its_own() -> None:
    with Agents(2) as agents, Site() as site, Callee() as callee:
        server, other = agents.start()
        file = agents.folder / 'web.hcl'
        file.write_text(f'service {{ name = "web" check {{ http = "http://localhost:{site.server_port}" interval = "1s" }} }}')
        with joined(agents, '--services', f'default={file}', '--node-meta', 'rack:7') as (client, _):
            myself = client.get('agent/self')
            assert (myself['Config']['NodeName'], myself['Config']['Server'], myself['Meta']['rack']) == ('c1', False, '7')
            assert [(each['Name'], each['Addr'], each['Tags']['role']) for each in other.get('agent/members')] == [
                ('c1', HOST, 'node'), ('n1', '127.0.0.1', 'consul'), ('n2', '127.0.0.1', 'consul')]
            wait_for('the check to pass', lambda: places(server, 'web?passing') == ['c1/web'], 60)
            assert [each.metric('quorate_consul_checks_running') for each in agents.nodes] == [0, 0]
            assert 'quorate_consul_checks_running 1' in client.call('GET', 'agent/metrics?format=prometheus').text

            for i in range(10):  # each on a connection of its own, and so at the servers in turn
                client.put('agent/service/register', {'Name': 'rpc', 'Address': '127.0.0.1', 'Port': i + 1})
                assert client.get('agent/service/rpc')['Port'] == i + 1
            assert server.get('agent/services') == {}
            assert client.get('session/info/' + client.put('session/create')['ID'])[0]['Node'] == 'c1'
            client.put('agent/service/register', {'Name': 'rpc', 'Address': '127.0.0.1', 'Port': callee.port,
                                                  'Check': {'GRPC': f'localhost:{callee.port}', 'Interval': '1s'}})
            with Caller(discovery.Agent(f'{HOST}:{client.port}', 0, 0)) as caller:
                caller.reaches('rpc', callee.port)
                callee.serving = False
                caller.reaches('rpc', 'UNAVAILABLE')

            for each in agents.nodes:
                each.put('agent/service/register', {'Name': 'web'})
            for agent, name in ((client, 'c1'), (server, 'n1'), (client, 'c1'), (other, 'n2'), (client, 'c1')):
                assert places(agent, 'web?near=_agent')[0] == name + '/web'
            server.ok('POST', 'query', {'Name': 'near', 'Service': {'Service': 'web', 'Near': '_agent'}})
            wait_for('the query', lambda: dig(server.dns, 'near.query.consul', host=HOST).status == 'NOERROR')
            for way in ('+notcp', '+tcp'):
                assert dig(server.dns, 'web.service.consul', way, host=HOST).data() == ['127.0.0.1', HOST]
                for host in (HOST, '127.0.0.1') * 3:
                    assert subprocess.check_output(['dig', '-r', '@' + host, '-p', str(server.dns), '+short', way,
                                                    'near.query.consul'], text=True).split()[0] == host


def an_agent_outlives_a_server_and_its_death_is_noticed() -> None:
    with Agents(3) as agents, Site() as site:
        first, *_ = agents.start()
        file = agents.folder / 'web.hcl'
        file.write_text('service { name = "web" id = "old" }')
        with joined(agents, '--services', str(file)) as (client, node):
            client.put('agent/service/register', {'Name': 'web', 'Check': {'HTTP': f'http://localhost:{site.server_port}', 'Interval': '1s'}})
            assert client.put(f"kv/lock?acquire={client.put('session/create')['ID']}") is True
            linked = wait_for('its link', lambda: [each for each in agents.nodes if each.metric('quorate_consul_client_agents')])[0]
            server = next(each for each in agents.nodes if each is not linked)
            wait_for('the check to pass', lambda: places(server, 'web?passing') == ['c1/old', 'c1/web'], 60)
            index = client.call('GET', 'kv/news').index
            watches = [client.send('GET', f'kv/news?index={index}') for _ in range(9)]
            wait_for('the watches', lambda: sum(each.metric('quorate_consul_blocking_queries') for each in agents.nodes) == 9)
            assert linked.metric('quorate_consul_blocking_queries')
            linked.kill()
            wait_for('a write', lambda: client.put('kv/news', 'x'), 120)
            answers = [answer_of(watch) for watch in watches]  # a read in the time without a leader may get 500
            assert all(each.status == 200 or each.text.startswith('No cluster leader') for each in answers), answers
            site.status = 500
            wait_for('the check to fail', lambda: places(client, 'web?passing') == ['c1/old'], 120)
            assert dig(first.dns, 'web.service.consul', host=HOST).data() == [HOST]
            agents.start()

            assert 'Session' in server.get('kv/lock')[0]
            node.kill()
            wait_for('its services to fail', lambda: places(server, 'web?passing') == [], 120)
            assert 'Session' not in server.get('kv/lock')[0] and server.get('agent/members')[0]['Status'] == 4
            site.status = 200
            file.write_text('service { name = "web" id = "new" }')
            node.start()
            wait_for('its services to pass', lambda: places(server, 'web?passing') == ['c1/new', 'c1/web'], 120)
            assert verb(server, 'node', 'remove', 'c1').returncode == 0
            wait_for('it to leave the catalog', lambda: server.get('catalog/node/c1') is None, 120)


def an_agent_has_the_servers_tls_and_tokens() -> None:
    with Agents(2, ACL + TLS) as agents:
        secure = ('--cacert', agents.certify())
        login = (*secure, '--user', 'root:big-secret')
        server, other = agents.start('big-secret')
        for wrong in ((), ('--user', 'root:guess')):
            assert 'management token' in verb(server, *secure, *wrong, 'node', 'token').stderr
        with joined(agents, login=login) as (client, _):
            shown = verb(client, *login, 'keyspace', 'show', 'default').stdout
            assert 'listen_dns' in shown and 'big-secret' not in shown, shown
            assert 'can not move' in verb(server, *login, 'keyspace', 'set', 'default', '--movable').stderr
            assert client.call('PUT', 'agent/service/register', {'Name': 'web'}, token='').status == 403
            client.put('agent/service/register', {'Name': 'web'})
            assert places(server, 'web') == ['c1/web']

            def found() -> list[str]:
                return dig(server.dns, 'web.service.consul', host=HOST).data()
            other.kill()
            wait_for('no leader', lambda: server.get('status/leader') == '', 60)
            wait_for('DNS without a quorum', lambda: found() == [HOST], 60)
            wait_for('the agent without a quorum', lambda: list(client.get('agent/services')) == ['web'], 60)
            server.kill()
            sent = [client.send('GET', 'kv/k'), client.send('PUT', 'kv/k', 'v')]
            assert dig(server.dns, 'web.service.consul', host=HOST).status == 'SERVFAIL'
            for answer in map(answer_of, sent):
                assert answer.status == 500 and answer.text.startswith('No Consul server'), answer


def wrong_flags_are_refused_before_the_node_joins() -> None:
    with tempfile.TemporaryDirectory() as folder:
        for flag, value, words in (('--services', folder + '/none.hcl', 'none.hcl'), ('--node-meta', 'rack', 'KEY=VALUE'),
                                   ('--node-meta', 'consul-x=1', 'reserved')):
            done = subprocess.run([QUORATE, 'serve', '--join', f'127.0.0.1:{free_port()}', '--data', folder, flag, value],
                                  capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode == 2 and words in done.stderr, done


def a_created_keyspace_moves_and_its_agents_stay() -> None:
    with tempfile.TemporaryDirectory() as folder, pool.Pool(folder) as nodes, Site() as site:
        dns = free_port()
        for setting, words in (('consul.advertise=10.0.0.1', 'its own host'), ('consul.checks.targets=nowhere', 'targets')):
            assert words in nodes.refused('keyspace', 'create', 'mesh', '--model', 'consul', '--port', str(free_port()), '--set', setting)
        port = nodes.create('mesh', '--model', 'consul', '--replicas', '1', '--set', f'consul.dns_port={dns}',
                            '--set', 'consul.dns.node_ttl=7s')
        agents = {name: Agent(port, node.host) for name, node in nodes.nodes.items()}
        everywhere = [name + '/web' for name in agents]
        web = {'Name': 'web', 'Check': {'HTTP': f'http://localhost:{site.server_port}', 'Interval': '1s'}}
        for agent in agents.values():
            wait_for('a registration', lambda: agent.put('agent/service/register', web) is None, 60)  # noqa: B023

        def serves_at(holder: str) -> None:
            for name, agent in agents.items():
                wait_for('one server', lambda: places(agent, 'consul?passing') == [holder + '/consul'], 120)  # noqa: B023
                wait_for('the checks', lambda: places(agent, 'web?passing') == everywhere, 60)  # noqa: B023
                assert agent.get('agent/self')['Config']['NodeName'] == name
                assert agent.get('status/leader') == f'{nodes[holder].host}:{nodes.peer}'
                assert dig(dns, 'n2.node.consul', host=agent.host).answer == ['n2.node.consul. 7 A 127.0.0.2']

        [holder] = nodes.places()['mesh']
        serves_at(holder)
        assert 'the pool chooses' in agents[holder].call('DELETE', 'operator/raft/peer?address=127.0.0.1:1').text
        site.status = 500
        wait_for('the checks to fail', lambda: places(agents[holder], 'web?passing') == [], 60)
        nodes.join('n4', '--rebuild-after', '0')
        nodes.do('node', 'drain', holder)
        site.status = 200
        serves_at(wait_for('its new place', lambda: [each for each in nodes.places()['mesh'] if each in nodes.nodes])[0])

        def is_free(host: str) -> bool:
            with socket.socket(type=socket.SOCK_DGRAM) as probe:
                probe.bind((host, dns))
            return True
        nodes.do('keyspace', 'drop', 'mesh', '--yes')
        wait_for('its ports to close', lambda: all(is_free(node.host) for node in nodes.running()), 60)


TESTS = [a_joined_node_is_an_agent_of_its_own, an_agent_outlives_a_server_and_its_death_is_noticed,
         an_agent_has_the_servers_tls_and_tokens, wrong_flags_are_refused_before_the_node_joins,
         a_created_keyspace_moves_and_its_agents_stay]

if __name__ == '__main__':
    sys.exit(run([test for test in TESTS if all(word in test.__name__ for word in sys.argv[1:])]))
