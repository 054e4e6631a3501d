#!/usr/bin/env python3
"""Every model and kind of keyspace against the operator's verbs, the probes and the diagnosis."""
import base64
import hashlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from cluster import QUORATE, free_port, run, stop, wait_for
from pool import PATIENT, Node, Pool
from resp import Client

LEDGER = '[keyspace.ethereum]\ndevelopment = true\n'


@dataclass(frozen=True)
class Kind:
    model: str
    protocol: str
    becomes: str = ''  # another protocol; empty: a change is refused
    nodes: int = 3
    settings: str = PATIENT
    shards: bool = False

    @property
    def is_chain(self) -> bool:
        return self.protocol == 'pos'

    @property
    def trusts_its_nodes(self) -> bool:
        return self.protocol not in ('pbft', 'pos')


KINDS = (
    Kind('etcd', 'raft', 'zab'),
    Kind('etcd', 'raft', 'zab', shards=True),
    Kind('zookeeper', 'zab', 'raft'),
    Kind('consul', 'raft', 'multi_paxos'),
    Kind('redis', 'raft', 'zab'),
    Kind('redis', 'gossip', settings=PATIENT + '[keyspace.options]\nr = 2\nw = 2\n'),
    Kind('ethereum', 'raft', 'zab', settings=PATIENT + LEDGER),
    Kind('ethereum', 'pbft', 'hotstuff', nodes=4, settings=PATIENT + LEDGER),
    Kind('ethereum', 'pos', nodes=4, settings=LEDGER),
)


def page(endpoint: str, path: str, method: str = 'GET', seconds: int = 20) -> tuple[int, str]:
    connection = http.client.HTTPConnection(endpoint, timeout=seconds)
    try:
        connection.request(method, path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


class Operated(Pool):
    """The nodes of one keyspace, `default`, of some kind."""

    def __init__(self, folder: str, kind: Kind) -> None:
        self.kind, self.metrics = kind, free_port()
        super().__init__(folder, kind.nodes, keyspace=f'model = "{kind.model}"\nprotocol = "{kind.protocol}"\n'
                                                      f'listen_metrics = "HOST:{self.metrics}"\n{kind.settings}')

    def __enter__(self) -> 'Operated':
        for each in self.nodes.values():
            each.start()
        return self

    def at(self, name: str) -> str:
        return f'{self[name].host}:{self.port}'

    def until(self, *words: str, endpoints: str = '') -> str:
        """The output of a verb, once it succeeds."""
        def attempt() -> str:
            done = self.verb(*words, endpoints=endpoints)
            if done.returncode != 0:
                raise ValueError(done.stdout + done.stderr)
            return done.stdout
        return str(wait_for(' '.join(words), attempt, 90, 0.3))


def check_pages(cluster: Operated) -> None:
    for endpoint in (cluster.at('n2'), f'{cluster["n2"].host}:{cluster.metrics}'):
        for path in ('/health', '/livez', '/readyz', '/readyz/linearizable_read', '/version'):
            wait_for(f'{endpoint}{path}', lambda at=endpoint, path=path: page(at, path)[0] == 200, 60)
    metrics = page(f'{cluster["n2"].host}:{cluster.metrics}', '/metrics')[1]
    for name in ('quorate_keyspace_info{name="default"', 'quorate_low_on_space 0', 'process_open_fds', 'etcd_server_health_success'):
        assert '\n' + name in metrics, name


def check_verbs_that_look(cluster: Operated) -> None:
    names, one = list(cluster.nodes), cluster.at('n2')
    for words in (('status',), ('member', 'list'), ('nodes',)):
        wait_for(f'{words} to name all', lambda words=words: all(name in cluster.until(*words, endpoints=one) for name in names))
    assert cluster.until('endpoint', 'health', '--cluster', endpoints=one).count('is healthy') == len(names)
    assert len(json.loads(cluster.until('status', '--json', endpoints=one))) == len(names)
    assert cluster.do('keyspace', 'list', endpoints=one).startswith(f'default, {cluster.kind.protocol}')
    diagnosis = cluster.until('doctor', endpoints=one)
    assert diagnosis.startswith('Healthy') and f'clients of keyspace default: http://{cluster.at("n1")}' in diagnosis, diagnosis
    if cluster.kind.model != 'etcd':
        assert cluster.kind.model in cluster.refused('get', 'key')


def check_change_of_protocol(cluster: Operated) -> None:
    kind = cluster.kind
    if not kind.becomes:
        assert 'can not change' in cluster.refused('keyspace', 'set', 'default', '--protocol', 'raft')
        return
    with ThreadPoolExecutor() as threads:  # where members may lie, more than one must be asked
        for name in ('n1',) if kind.trusts_its_nodes else ('n1', 'n2'):
            threads.submit(cluster.verb, 'keyspace', 'set', 'default', '--protocol', kind.becomes, endpoints=cluster.at(name))
    wait_for('the new protocol', lambda: f'protocol {kind.becomes}' in cluster.do('keyspace', 'show', 'default'))
    cluster.until('endpoint', 'health')


def check_members(cluster: Operated) -> None:
    host = '127.0.0.9'
    add = ('member', 'add', 'n9', '--learner', '--peer-urls', f'http://{host}:{cluster.peer}')
    if cluster.kind.is_chain or cluster.kind.shards:
        assert ('node.peers' if cluster.kind.is_chain else 'the pool chooses') in cluster.refused(*add)
        return
    if not cluster.kind.trusts_its_nodes:
        with ThreadPoolExecutor() as threads:
            for name in ('n1', 'n2'):
                threads.submit(cluster.verb, *add, endpoints=cluster.at(name))
        wait_for('the learner', lambda: host in cluster.until('member', 'list'))
        return
    advice = cluster.do(*add)
    if cluster.kind.model == 'etcd':  # it advises etcd's variables, which other tests run
        advice = f'name = "n9"\njoin = true\nlisten = "{host}:{cluster.peer}"\npeers = ["1=127.0.0.1:{cluster.peer}"]\n'
    keyspace = Path(cluster['n1'].data + '.toml').read_text().partition('[[keyspace]]')[2].replace('127.0.0.1', host)
    node = cluster.nodes['n9'] = Node(cluster.folder, 'n9', host)
    Path(node.data + '.toml').write_text(f'[node]\ndata = "{node.data}"\n{advice[advice.index("name = "):]}[[keyspace]]{keyspace}')
    node.arguments = ['--config', node.data + '.toml']
    node.start()
    cluster.until('member', 'promote', 'n9', endpoints=cluster.at('n1'))
    assert re.search(r'n9, .*false', cluster.until('member', 'list', endpoints=cluster.at('n1')))
    cluster.until('member', 'remove', 'n9', endpoints=cluster.at('n1'))
    wait_for('it to be gone', lambda: host not in cluster.until('member', 'list', endpoints=cluster.at('n1')), 90)
    wait_for('the removed node to stop', lambda: node.process.poll() is not None, 90)
    del cluster.nodes['n9']


def check_pool(cluster: Operated) -> None:
    if not cluster.kind.trusts_its_nodes:
        assert cluster.refused('keyspace', 'create', 'more', '--port', str(free_port()))
        return
    port = cluster.create('more', '--model', 'redis')
    there = f'{cluster["n3"].host}:{port}'
    assert 'keyspace more, redis under raft' in cluster.until('status', endpoints=there)
    assert cluster.until('nodes', endpoints=there).count('alive') == 3
    assert 'under zab now' in cluster.do('keyspace', 'set', 'more', '--protocol', 'zab', endpoints=there)
    assert 'the pool chooses' in cluster.refused('member', 'remove', 'n1', endpoints=there)
    cluster.do('keyspace', 'drop', 'more', '--yes', endpoints=there)


def check_node_that_hangs(cluster: Operated) -> None:
    cluster['n1'].process.send_signal(signal.SIGSTOP)
    try:
        done = cluster.verb('status')
        assert done.returncode == 1 and re.search(r'n1\W+no answer', done.stdout) and 'n3' in done.stdout, done
        assert 'n2' in cluster.until('member', 'list')
        assert 'default' in cluster.until('keyspace', 'list')
    finally:
        cluster['n1'].process.send_signal(signal.SIGCONT)
    cluster.until('endpoint', 'health')


def check_lost_quorum(cluster: Operated, threads: ThreadPoolExecutor) -> None:
    kind, last = cluster.kind, cluster.at('n3')
    blocked: Future[tuple[int, str]] | None = None
    if kind.model == 'consul':
        blocked = threads.submit(page, last, '/v1/kv/lock?index=1000000', seconds=90)
        wait_for('the read to wait', lambda: 'blocking_queries 1' in page(f'{cluster["n3"].host}:{cluster.metrics}', '/metrics')[1])
    for name in ('n1', 'n2'):
        cluster[name].kill()
    wait_for('/health to fail', lambda: page(last, '/health')[0] == 503, 90, 0.3)
    assert page(last, '/readyz')[0] == 503 and page(last, '/livez')[0] == 200
    assert 'is unhealthy' in cluster.verb('endpoint', 'health', '--command-timeout', '2s', endpoints=last).stdout
    for verb in ('status', 'doctor'):
        done = cluster.verb(verb, endpoints=last)
        assert done.returncode == 1 and 'n3' in done.stdout, done
    if blocked:
        assert blocked.result() == (500, 'No cluster leader')
    if kind.model == 'redis' and kind.becomes:
        client = Client(cluster.port, cluster['n3'].host)
        wait_for('it to be no master', lambda: client.info()['role'] != 'master')
        assert client.refusal('PING').startswith('CLUSTERDOWN')


def operate(kind: Kind) -> None:
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor() as threads, Operated(folder, kind) as cluster:
        cluster.until('endpoint', 'health')
        if kind.shards:
            cluster.until('shard', 'split', 'm')
        check_pages(cluster)
        check_verbs_that_look(cluster)
        check_change_of_protocol(cluster)
        check_node_that_hangs(cluster)
        check_members(cluster)
        check_pool(cluster)
        check_lost_quorum(cluster, threads)


def test_every_kind_of_keyspace() -> None:
    """Three at a time, since most of it is waiting. Arguments choose kinds by model or protocol."""
    chosen = [kind for kind in reversed(KINDS) if len(sys.argv) == 1 or {kind.model, kind.protocol} & set(sys.argv)]
    with ThreadPoolExecutor(3) as threads:
        outcomes = [(kind, threads.submit(operate, kind)) for kind in chosen]
    failed = [(kind, outcome) for kind, outcome in outcomes if outcome.exception()]
    for kind, outcome in failed:
        print(f'{kind.model} under {kind.protocol}: {outcome.exception()!r}')
    if failed:
        failed[0][1].result()


@contextmanager
def guarded_node() -> Iterator[tuple[Pool, dict[str, str]]]:
    """One node whose keyspace `default` has users and runs the pool, and the endpoints of its other keyspaces."""
    digest = base64.b64encode(hashlib.sha1(b'super:secret').digest()).decode()
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'password').write_text('secret\n')
        tables = {'redis': f'[keyspace.redis]\npassword_file = "{folder}/password"\n',
                  'zookeeper': f'[keyspace.zookeeper]\nsuper_digest = "super:{digest}"\n',
                  'consul': '[keyspace.consul.acl]\ndefault_policy = "deny"\ninitial_management_token = "secret"\n',
                  'ethereum': LEDGER + 'admin_token = "secret"\n', 'etcd': ''}
        ports = {model: f'127.0.0.1:{free_port()}' for model in tables}
        more = ''.join(f'[[keyspace]]\nname = "{model}"\nmodel = "{model}"\nlisten = "{ports[model]}"\n{table}'
                       for model, table in tables.items())
        with Pool(folder, founders=1, keyspace=more) as pool:
            for words in (('user', 'add', 'root:pw'), ('auth', 'enable')):
                pool.do(*words)
            yield pool, ports


def test_each_model_guards_its_keyspace_and_none_opens_the_pool() -> None:
    with guarded_node() as (pool, ports):
        for model, endpoint in ports.items():
            change = ('keyspace', 'set', model, '--protocol', 'multi_paxos')
            if model != 'etcd':
                for login in ((), ('--user', 'super:wrong')):
                    assert re.search('login|--user', pool.refused(*change, *login, endpoints=endpoint)), model
                    assert re.search('login|--user', pool.refused('member', 'remove', '1', *login, endpoints=endpoint)), model
            own = ('--user', 'super:secret')
            wait_for(f'the change of {model}', lambda c=change, e=endpoint, o=own: pool.verb(*c, *o, endpoints=e).returncode == 0)
            for words in (('node', 'token'), ('nodes',), ('keyspace', 'set', 'default', '--protocol', 'zab')):
                assert 'authentication failed' in pool.refused(*words, *own, endpoints=endpoint), (model, words)
                assert 'user name is empty' in pool.refused(*words, endpoints=endpoint), (model, words)
            assert pool.do('keyspace', 'list', *own, endpoints=endpoint).splitlines() == [f'{model}, multi_paxos, 1, 1']
            assert 'n1' in pool.do('nodes', '--user', 'root:pw', endpoints=endpoint)
        overview = json.loads(pool.verb('doctor', '--json', '--user', 'root:pw').stdout)
        listed = {each['keyspace'] for each in overview['open_ports'] if each['use'] == 'clients'}
        assert listed == {'etcd', 'ethereum', 'zookeeper'}, listed
        assert overview['verdict']['kind'] == 'open_port', overview['verdict']


def test_doctor_finds_a_port_that_another_program_has() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, founders=2) as pool:
        port = free_port()
        with socket.create_server((pool['n2'].host, port)) as taken:
            squatter = subprocess.Popen([sys.executable, '-c', 'import socket\ns = socket.socket(fileno=0)\n'
                                         'while True: c = s.accept()[0]; c.recv(999); c.send(b"hello"); c.close()'], stdin=taken)
        try:
            pool.do('keyspace', 'create', 'carts', '--model', 'redis', '--port', str(port))
            wait_for('the finding', lambda: re.search('n2 serves no client of keyspace carts: .*another program', pool.verb('doctor').stdout))
        finally:
            stop(squatter)
        wait_for('the finding to go', lambda: 'serves no client' not in pool.verb('doctor').stdout)


def test_doctor_explains_its_exit_status_once() -> None:
    text = subprocess.run([QUORATE, 'doctor', '--help'], capture_output=True, text=True, env={**os.environ, 'NO_COLOR': '1'}).stdout
    assert text.count('EXIT STATUS') == 1


if __name__ == '__main__':
    sys.exit(run([test_every_kind_of_keyspace, test_each_model_guards_its_keyspace_and_none_opens_the_pool,
                  test_doctor_finds_a_port_that_another_program_has, test_doctor_explains_its_exit_status_once]))
