#!/usr/bin/env python3
"""Services register by `quorate service`, are checked, and are found by dig and by gRPC's xds:///."""
import json
import os
import queue
import signal
import subprocess
import sys
import tempfile
import threading

from cluster import QUORATE, free_port, run, stop, wait_for
from discovery import Agent, Agents, Callee, Caller, Site, dig, leader_of

agents: list[Agent] = []


def verb(*words: str, at: list[Agent] | None = None) -> list[str]:
    return [QUORATE, 'service', *words, '--command-timeout', '30s', '--endpoints', ','.join(a.http for a in at or agents)]


def service(*words: str, at: list[Agent] | None = None, code: int = 0) -> str:
    done = subprocess.run(verb(*words, at=at), capture_output=True, text=True, timeout=120)
    assert done.returncode == code, done
    return done.stdout if code == 0 else done.stderr


def statuses(name: str) -> list[str]:
    return [line.split()[2] for line in service('list', name).splitlines()]


def checks_decide_what_dns_answers() -> None:
    with Site() as site, Callee() as callee:
        port = site.server_port
        service('register', '--name', 'web', '--address', '127.0.0.7', '--port', '80', '--tag', 'v1', '--interval', '1s',
                '--http', f'http://localhost:{port}/', '--tcp', f'127.0.0.1:{port}', '--grpc', f'127.0.0.1:{callee.port}')
        for agent in agents:
            wait_for('an address', lambda: dig(agent.dns, 'v1.web.service.consul').data() == ['127.0.0.7'])
        found = dig(agents[1].dns, '_web._tcp.service.consul', 'SRV', '+tcp')
        assert found.data() == ['1 1 80 7f000007.addr.dc1.consul.'] and 'aa' in found.flags, found
        assert '7f000007.addr.dc1.consul. 0 A 127.0.0.7' in found.additional, found
        assert dig(agents[1].dns, '-x', '127.0.0.7').data() == ['web.service.dc1.consul.']
        site.status = 429
        wait_for('a warning', lambda: statuses('web') == ['warning'])
        assert service('list', 'web', '--passing') == '' and dig(agents[0].dns, 'web.service.consul').answer
        callee.serving = False
        wait_for('no such name', lambda: dig(agents[2].dns, 'web.service.consul').status == 'NXDOMAIN')
        outputs = [check['Output'] for check in agents[0].call('GET', 'health/checks/web')]
        assert any('NOT_SERVING' in output for output in outputs), outputs


def a_large_answer_fits_each_transport() -> None:
    for i in range(40):
        agents[0].offer('many', 80, Address=f'127.0.1.{i}')
    wait_for('all', lambda: len(dig(agents[0].dns, 'many.service.consul', 'SRV', '+tcp').answer) == 40)
    assert len(dig(agents[0].dns, 'many.service.consul', '+noedns').answer) == 3
    found = dig(agents[0].dns, 'many.service.consul', 'SRV', '+bufsize=1232')
    assert 3 < len(found.answer) == len(found.additional) < 40, found
    agents[0].call('POST', 'query', {'Name': 'some', 'Service': {'Service': 'many'}, 'DNS': {'TTL': '7s'}})
    assert dig(agents[0].dns, 'some.query.consul').answer[0] == 'some.query.consul. 7 A 127.0.1.0'


def service_files_register_and_deregister() -> None:
    with tempfile.TemporaryDirectory() as folder:
        def write(name: str, text: str) -> None:
            with open(os.path.join(folder, name), 'w', encoding='utf-8-sig', newline='\r\n') as file:
                file.write(text)
        write('a.hcl', 'service {\n  name = "db"\n  id = "db/1 a"\n  port = 5432\n  tags = ["main"]\n  check {\n'
                       '    id = "alive"\n    ttl = "1h"\n    status = "passing"\n  }\n}\n')
        write('b.json', json.dumps({'checks': [{'ID': 'disk', 'ServiceID': 'db/1 a', 'TTL': '1h', 'Status': 'warning'}]}))
        assert service('register', folder, at=agents[1:]) == (f'Registered service db/1 a at {agents[1].http}\n'
                                                              f'Registered check disk at {agents[1].http}\n')
        assert 'db main' in service('list').splitlines()
        assert service('list', 'db', '--tag', 'main').startswith('db/1 a 127.0.0.1:5432 warning ')
        assert '| warning |' in service('list', 'db', '-w', 'table')
        assert len(json.loads(service('list', 'db', '--json'))[0]['Checks']) == 3
        assert f'Deregistered service db/1 a at {agents[1].http}' in service('deregister', '--file', folder)
        assert service('list', 'db') == ''
        write('c.hcl', 'service {\n  name = db\n}\n')
        assert 'c.hcl:2: ' in service('register', folder, code=3) and service('list', 'db') == ''
        write('c.hcl', 'service {\n  name = "s"\n  check { args = ["true"], interval = "1s" }\n}\n')
        assert 'script' in service('register', os.path.join(folder, 'c.hcl'), code=1).lower()


def the_verb_says_what_is_wrong() -> None:
    assert 'No service with the id nobody' in service('deregister', 'nobody', code=1)
    assert '--name' in service('register', code=128)
    assert 'http://' in service('register', '--name', 'x', '--http', 'localhost/health', code=1)
    assert 'Connection refused' in service('list', at=[Agent(f'127.0.0.1:{free_port()}', 0, 0)], code=1)


def grpc_and_a_watch_follow_the_catalog_while_the_leader_is_killed() -> None:
    leader = leader_of(agents)
    others = [agent for agent in agents if agent is not leader]
    watch = subprocess.Popen(verb('watch', 'rpc', at=[leader, *others]), stdout=subprocess.PIPE, text=True)
    lines: queue.Queue[str] = queue.Queue()
    threading.Thread(target=lambda: [lines.put(line) for line in watch.stdout or ()], daemon=True).start()

    def shown(sign: str, port: int, status: str) -> None:
        assert lines.get(timeout=60).startswith(f'{sign} rpc--{port} 127.0.0.1:{port} {status} far')

    try:
        with Callee() as one, Callee() as two, Caller(others[0]) as caller:
            caller.reaches('rpc', 'UNAVAILABLE')
            others[0].offer('rpc', one.port, Tags=['blue'])
            caller.reaches('rpc', one.port)
            shown('+', one.port, 'passing')
            leader.kill()
            others[0].offer('rpc', two.port)
            caller.reaches('rpc', one.port, two.port)
            caller.reaches('blue.rpc', one.port)
            shown('+', two.port, 'passing')
            others[1].offer('rpc', one.port, 'critical')
            caller.reaches('rpc', two.port)
            shown('~', one.port, 'critical')
            others[1].call('PUT', 'catalog/deregister', {'Node': 'far', 'ServiceID': f'rpc--{one.port}'})
            shown('-', one.port, 'critical')
        watch.send_signal(signal.SIGINT)
        assert watch.wait(30) == 0
    finally:
        stop(watch)
        agents.remove(leader)


def one_node_answers_without_a_quorum() -> None:
    last = agents[0]
    with Callee() as callee:
        last.offer('lone', callee.port)
        for agent in agents[1:]:
            agent.kill()
        wait_for('no leader', lambda: last.call('GET', 'status/leader') == '')
        assert dig(last.dns, 'lone.service.consul').data() == ['127.0.0.1']
        assert 'lone' in service('list', '--stale').splitlines()
        with Caller(last) as caller:
            caller.reaches('lone', callee.port)


if __name__ == '__main__':
    with tempfile.TemporaryDirectory(prefix='quorate-discovery-') as temporary, Agents(temporary) as started:
        agents += started
        sys.exit(run([checks_decide_what_dns_answers, a_large_answer_fits_each_transport,
                      service_files_register_and_deregister, the_verb_says_what_is_wrong,
                      grpc_and_a_watch_follow_the_catalog_while_the_leader_is_killed, one_node_answers_without_a_quorum]))
