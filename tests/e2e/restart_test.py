#!/usr/bin/env python3
"""A member never serves, or judges rights by, a state older than one that it has shown. So after a crash it serves
nothing until it has caught up with a quorum. After a clean stop it serves stale reads at once."""
import sys
import tempfile

from cluster import QUORATE, Gateway, b64, run, stop, wait_for
from consul_cluster import Agent, Agents
from dashboard import Dashboard
from discovery import dig
from members import execute
from pool import Pool

REASON = 'has not caught up with a quorum'


def await_port(host: str, port: int) -> None:
    wait_for('the port', lambda: Agent(port, host).call('GET', '/ui/').status == 200, 60)


def refusal_at(endpoint: str, *words: str) -> str:
    return execute(QUORATE, '--endpoints', endpoint, '--command-timeout', '6s', *words, fails=True)


def a_crash_does_not_turn_users_off() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, keyspace='bcrypt_cost = 4\n') as pool:
        first, at_first = pool['n1'], f'127.0.0.1:{pool.port}'
        pool.do('put', 'secret', 'hidden value')
        pool.do('get', 'secret', endpoints=at_first)
        stop(first.process)  # this flushes a state without users
        first.start()
        for words in ('user add root:pw', 'role add root', 'user grant-role root root', 'auth enable'):
            wait_for(words, lambda words=words: pool.verb(*words.split()).returncode == 0)
        root = ('--user', 'root:pw')
        wait_for('users at n1', lambda: pool.verb(*root, 'get', 'secret', endpoints=at_first).returncode == 0)
        for node in pool.running():
            node.kill()
        first.start()
        await_port(first.host, pool.port)
        for words in (('get', 'secret', '--consistency', 's'), ('snapshot', 'save', f'{folder}/stolen.db')):
            assert REASON in (refusal := refusal_at(at_first, *words)), (words, refusal)
        answer = Agent(pool.port).call('POST', '/v3/kv/range', {'key': b64('secret'), 'serializable': True})
        assert answer.status == 503 and REASON in answer.text, answer
        assert Dashboard(at_first).status('list', shelf='keys') == 503
        assert Agent(pool.port).call('GET', '/metrics').status == 200

        stop(first.process)  # a clean stop does not make up for the crash
        first.start()
        await_port(first.host, pool.port)
        assert REASON in refusal_at(at_first, 'get', 'secret', '--consistency', 's')

        pool['n2'].start()
        wait_for('the secret for root', lambda: 'hidden value' in pool.verb(*root, 'get', 'secret', endpoints=at_first).stdout, 60)
        assert 'user name is empty' in pool.refused('get', 'secret', '--consistency', 's', endpoints=at_first)


def a_clean_stop_keeps_stale_reads() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        pool.do('put', 'key', 'value')
        pool.do('get', 'key', endpoints=f'127.0.0.1:{pool.port}')
        stop(*(node.process for node in pool.running()))
        pool['n1'].start()
        await_port('127.0.0.1', pool.port)
        assert Gateway(f'127.0.0.1:{pool.port}').get('key', serializable=True) == 'value'


def a_crash_does_not_bring_a_service_back() -> None:
    with Agents(3) as agents:
        first, second, _ = agents.start()
        first.put('catalog/register', {'Node': 'gone', 'Address': '192.0.2.1', 'Service': {'Service': 'web'}})
        stop(first.process)  # this flushes a state with the service
        agents.start()
        first.put('catalog/deregister', {'Node': 'gone'})
        assert dig(first.dns, 'web.service.consul').status == 'NXDOMAIN'
        for node in agents.nodes:
            node.kill()
        first.start()
        await_port(first.host, first.port)
        assert dig(first.dns, 'web.service.consul').status == 'SERVFAIL'
        assert REASON in first.call('GET', 'catalog/service/web?stale').text
        second.start()
        wait_for('an answer', lambda: dig(first.dns, 'web.service.consul').status == 'NXDOMAIN', 60)
        assert first.get('catalog/service/web?stale') == []


if __name__ == '__main__':
    sys.exit(run([a_crash_does_not_turn_users_off, a_clean_stop_keeps_stale_reads, a_crash_does_not_bring_a_service_back]))
