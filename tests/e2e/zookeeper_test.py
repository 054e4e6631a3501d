#!/usr/bin/env python3
"""ZooKeeper's clients in front of three nodes: kazoo, the C client and our own verb; with a zoo.cfg as people keep it,
sessions that move between servers, and a leader that dies."""
import json
import logging
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import urllib.request

from certificates import Folder
from cluster import QUORATE, Cluster, Gateway, free_port, run, serving, stop, wait_for
from ensemble import word, znode

sys.path.append('/usr/lib/python3/dist-packages')  # Debian's, for whichever Python runs this
try:
    from kazoo.client import KazooClient
    from kazoo.exceptions import KazooException, NoAuthError
    from kazoo.protocol.states import KazooState
    from kazoo.security import make_acl
except ImportError:
    KazooClient = None
C_CLIENT = '/usr/lib/zookeeper/bin/cli_mt'

TEMPORARY = tempfile.mkdtemp(prefix='quorate-zk-')
logging.getLogger('kazoo').setLevel(logging.CRITICAL)


class Servers:
    """Three of them, told by a zoo.cfg each."""

    def __init__(self, folder, roles=('', '', '')):
        self.folder = os.path.join(TEMPORARY, folder)
        self.clients = [free_port() for _ in range(3)]
        self.admin = [free_port() for _ in range(3)]
        peers = [free_port() for _ in range(3)]
        servers = ''.join(f'server.{i + 1} = 127.0.0.1:{peers[i]}:{peers[i] + 20000}{roles[i]}\r\n' for i in range(3))
        self.processes = [None] * 3
        for i in range(3):
            data = os.path.join(self.folder, str(i))
            os.makedirs(data)
            with open(os.path.join(data, 'myid'), 'w', encoding='utf-8') as file:
                file.write(f'{i + 1}\r\n')
            with open(data + '.cfg', 'w', encoding='utf-8', newline='') as file:
                file.write('# The number of milliseconds of each tick\r\ntickTime=500\r\ninitLimit=10\r\nsyncLimit=5\r\n'
                           f'  dataDir = {data}\r\nclientPort={self.clients[i]}\r\nclientPortAddress=127.0.0.1\r\n'
                           f'admin.serverPort={self.admin[i]}\r\nadmin.serverAddress=127.0.0.1\r\n'
                           f'4lw.commands.whitelist=*\r\nautopurge.purgeInterval=1\r\n{servers}')
        for i in range(3):
            self.start(i)

    def start(self, i):
        with open(os.path.join(self.folder, f'{i}.log'), 'ab') as log:
            self.processes[i] = subprocess.Popen([QUORATE, 'serve', '--config', os.path.join(self.folder, f'{i}.cfg')],
                                                 stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def kill(self, i):
        self.processes[i].send_signal(signal.SIGKILL)
        self.processes[i].wait()

    @property
    def hosts(self):
        return ','.join(f'127.0.0.1:{port}' for port in self.clients)

    def mode(self, i):
        answer = word(self.clients[i], 'srvr')
        return answer.split('Mode: ')[1].split()[0] if 'Mode: ' in answer else None

    def leader(self):
        return wait_for('a leader', lambda: [i for i in range(3) if self.processes[i].poll() is None
                                             and self.mode(i) == 'leader'])[0]

    def ready(self):
        wait_for('all servers', lambda: sorted(self.mode(i) or '' for i in range(3)) ==
                 ['follower', 'follower', 'leader'], 60)

    def end(self):
        stop(*self.processes)


def connect(hosts, timeout=10):
    client = KazooClient(hosts, timeout=timeout, randomize_hosts=False)
    client.start(60)
    return client


def a_local_cluster_serves_zookeepers_clients():
    cluster = Cluster(os.path.join(TEMPORARY, 'dev'), '--model', 'zookeeper', '--protocol', 'zab')
    try:
        with open(os.path.join(cluster.directory, 'cluster.json'), encoding='utf-8') as file:
            assert json.load(file)['model'] == 'zookeeper'
        all_of_them = ','.join(cluster.endpoints())
        assert znode(all_of_them, 'create', '/greeting', 'hello') == (0, 'Created /greeting\n')
        for endpoint in cluster.endpoints():
            assert znode(endpoint, 'get', '/greeting') == (0, 'hello\n'), endpoint
            assert word(int(endpoint.split(':')[1]), 'ruok') == 'imok'
        assert znode(all_of_them, 'set', '-v', '0', '/greeting', 'bye') == (0, '')
        code, text = znode(all_of_them, 'set', '-v', '0', '/greeting', 'late')
        assert code == 1 and 'version No is not valid' in text, text
        code, text = znode(all_of_them, 'stat', '/greeting')
        assert code == 0 and 'dataVersion = 1\n' in text and 'dataLength = 3\n' in text, text
        assert znode(all_of_them, 'create', '-s', '/greeting/job-')[1] == 'Created /greeting/job-0000000000\n'
        assert znode(all_of_them, 'ls', '/greeting') == (0, '[job-0000000000]\n')
        code, text = znode(all_of_them, 'delete', '/greeting')
        assert code == 1 and 'Node not empty' in text, text
        assert znode(all_of_them, 'delete', '-R', '/greeting') == (0, '')
        assert znode(all_of_them, 'get', '/greeting')[1].startswith('Error: Node does not exist: /greeting')
    finally:
        cluster.end()


def sessions_survive_their_server():
    """A session with its ephemeral node and its watch goes on at another server, also when the leader is killed."""
    servers = Servers('sessions')
    client = other = None
    try:
        servers.ready()
        leader = servers.leader()
        order = [leader] + [i for i in range(3) if i != leader]
        client = connect(','.join(f'127.0.0.1:{servers.clients[i]}' for i in order))
        other = connect(f'127.0.0.1:{servers.clients[order[1]]}')
        states = []
        client.add_listener(states.append)
        session = client.client_id[0]
        client.create('/alive', b'here', ephemeral=True)
        client.create('/watched', b'0')
        changes = []
        seen = threading.Event()

        @client.DataWatch('/watched')
        def changed(data, _stat):
            changes.append(data)
            if data == b'1':
                seen.set()

        servers.kill(leader)
        wait_for('writes to go on', lambda: other.retry(other.set, '/watched', b'1'))
        assert seen.wait(30), (changes, states)
        assert client.client_id[0] == session, 'a new session instead of the old one'
        assert KazooState.LOST not in states, states
        assert other.get('/alive')[1].ephemeralOwner == session
        assert client.retry(client.get, '/watched')[0] == b'1'
        client.stop()
        wait_for('the ephemeral node to go with its session', lambda: other.exists('/alive') is None)

        servers.start(leader)
        servers.ready()
        again = connect(f'127.0.0.1:{servers.clients[leader]}')
        again.sync('/')
        assert again.get('/watched')[0] == b'1'
        again.stop()
    finally:
        for each in (client, other):
            if each is not None:
                each.stop()
        servers.end()


def requests_of_a_client_keep_their_order():
    """Many at a time, while the leader is killed: each finds what those before it did."""
    servers = Servers('order')
    client = None
    try:
        servers.ready()
        leader = servers.leader()
        at = next(i for i in range(3) if i != leader)
        client = connect(f'127.0.0.1:{servers.clients[at]}', timeout=20)
        client.create('/log')
        created = []
        for round_number in range(20):
            results = [client.create_async('/log/n-', str(i).encode(), sequence=True) for i in range(50)]
            if round_number == 5:
                servers.kill(leader)
            created += [result.get(60) for result in results]
        assert created == sorted(created), 'out of order'
        assert len(client.get_children('/log')) == len(created)

        results = []
        client.create('/value', b'none')
        for i in range(100):  # a read between two writes sees the first, and not the second
            client.set_async('/value', str(i).encode())
            results.append(client.get_async('/value'))
        assert [int(result.get(60)[0]) for result in results] == list(range(100))
    finally:
        if client is not None:
            client.stop()
        servers.end()


def recipes_hold():
    servers = Servers('recipes')
    clients = []
    try:
        servers.ready()
        clients = [connect(f'127.0.0.1:{port}') for port in servers.clients]
        inside, most, rounds = [0], [0], []

        def work(client, name):
            for _ in range(5):
                with client.Lock('/lock', name):
                    inside[0] += 1
                    most[0] = max(most[0], inside[0])
                    rounds.append(name)
                    inside[0] -= 1

        threads = [threading.Thread(target=work, args=(client, str(i))) for i, client in enumerate(clients)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(60)
        assert len(rounds) == 15 and most[0] == 1, (rounds, most)

        queue = clients[0].LockingQueue('/queue')
        queue.put_all([b'1', b'2', b'3'])
        taken = []
        for client in clients:
            consumer = client.LockingQueue('/queue')
            taken.append(consumer.get(30))
            consumer.consume()
        assert taken == [b'1', b'2', b'3'], taken

        transaction = clients[1].transaction()
        transaction.create('/t', b'')
        transaction.check('/t', 7)
        transaction.create('/u', b'')
        first, second, third = transaction.commit()
        assert isinstance(second, KazooException) and isinstance(third, KazooException), (first, second, third)
        assert clients[1].exists('/t') is None
    finally:
        for client in clients:
            client.stop()
        servers.end()


def certificates_are_identities():
    """Over TLS alone, with a certificate; what its subject may do is written in access lists."""
    made = Folder(tempfile.mkdtemp(dir=TEMPORARY))
    made.authority('ca')
    for name in ('server', 'owner', 'other'):
        made.certificate(name, 'ca')
    with open(made.file('store.pem'), 'w', encoding='ascii') as store:
        for part in ('server.pem', 'server.key'):
            with open(made.file(part), encoding='ascii') as file:
                store.write(file.read())
    port = free_port()
    with open(made.file('zoo.cfg'), 'w', encoding='utf-8') as file:
        file.write(f'dataDir={made.file("data")}\nsecureClientPort={port}\nsecureClientPortAddress=127.0.0.1\n'
                   f'ssl.keyStore.location={made.file("store.pem")}\nssl.trustStore.location={made.file("ca.pem")}\n'
                   'admin.enableServer=false\n')
    with open(made.file('log'), 'wb') as log:
        server = subprocess.Popen([QUORATE, 'serve', '--config', made.file('zoo.cfg')], stdout=log, stderr=log,
                                  stdin=subprocess.DEVNULL)
    clients = []

    def enter(name):
        client = KazooClient(f'127.0.0.1:{port}', use_ssl=True, ca=made.file('ca.pem'),
                             certfile=made.file(name + '.pem'), keyfile=made.file(name + '.key'))
        clients.append(client)
        client.start(30)
        return client

    try:
        owner, other = enter('owner'), enter('other')
        owner.create('/secret', b'x', acl=[make_acl('x509', 'CN=owner', all=True)])
        assert owner.get('/secret')[0] == b'x'
        try:
            other.get('/secret')
            raise AssertionError('read by somebody else')
        except NoAuthError:
            pass
        nobody = KazooClient(f'127.0.0.1:{port}', use_ssl=True, ca=made.file('ca.pem'))
        try:
            nobody.start(2)
            raise AssertionError('served without a certificate')
        except nobody.handler.timeout_exception:
            pass
        finally:
            nobody.stop()
    finally:
        for client in clients:
            client.stop()
        stop(server)


def one_node_serves_both_kinds_of_clients():
    folder = tempfile.mkdtemp(dir=TEMPORARY)
    etcd, zoo = free_port(), free_port()
    path = os.path.join(folder, 'q.toml')
    with open(path, 'w', encoding='utf-8') as file:
        file.write(f'[node]\nid = 1\ndata = "{folder}/data"\n'
                   f'[[keyspace]]\nname = "one"\nlisten = "127.0.0.1:{etcd}"\n'
                   f'[[keyspace]]\nname = "two"\nmodel = "zookeeper"\nlisten = "127.0.0.1:{zoo}"\n'
                   '[keyspace.zookeeper]\ntick_time = "100ms"\nwords = "ruok"\n')
    with open(path + '.log', 'wb') as log:
        node = subprocess.Popen([QUORATE, 'serve', '--config', path], stdout=log, stderr=log, stdin=subprocess.DEVNULL)
    try:
        serving(f'127.0.0.1:{etcd}')
        Gateway(f'127.0.0.1:{etcd}').put('k', 'v')
        assert znode(f'127.0.0.1:{zoo}', 'create', '/k', 'w') == (0, 'Created /k\n')
        assert word(zoo, 'ruok') == 'imok' and 'not in the whitelist' in word(zoo, 'srvr')
        assert Gateway(f'127.0.0.1:{etcd}').get('k') == 'v' and znode(f'127.0.0.1:{zoo}', 'get', '/k') == (0, 'w\n')
    finally:
        stop(node)


def tools_read_what_they_know():
    servers = Servers('tools')
    try:
        assert word_when_up(servers.clients[0], 'ruok') == 'imok'
        servers.ready()
        monitor = dict(line.split('\t', 1) for line in word(servers.clients[0], 'mntr').splitlines())
        assert monitor['zk_server_state'] in ('leader', 'follower') and int(monitor['zk_znode_count']) >= 4, monitor
        with urllib.request.urlopen(f'http://127.0.0.1:{servers.admin[0]}/commands/stats', timeout=10) as page:
            answer = json.loads(page.read())
        assert answer['error'] is None and answer['node_count'] >= 4, answer
        if os.path.exists(C_CLIENT):
            done = subprocess.run([C_CLIENT, '-h', servers.hosts, '-c', 'create /from-c'], text=True, timeout=60,
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            wait_for('the C client\'s node', lambda: znode(servers.hosts, 'stat', '/from-c')[0] == 0)
            assert done.returncode == 0, done.stdout
        else:
            print(f'        without {C_CLIENT}: apt install zookeeper-bin')
        config = znode(servers.hosts, 'get', '/zookeeper/config')[1]
        assert 'server.1=127.0.0.1:' in config and 'version=' in config, config
    finally:
        servers.end()


def an_observer_has_everything_and_no_vote():
    servers = Servers('observer', (':participant', '', ':OBSERVER'))
    try:
        wait_for('all servers', lambda: sorted(servers.mode(i) or '' for i in range(3)) == ['follower', 'leader', 'observer'], 60)
        assert servers.mode(2) == 'observer'
        observer = f'127.0.0.1:{servers.clients[2]}'
        assert znode(observer, 'create', '/seen', 'by all') == (0, 'Created /seen\n')
        assert znode(f'127.0.0.1:{servers.clients[0]}', 'get', '/seen') == (0, 'by all\n')
        code, config = znode(observer, 'get', '/zookeeper/config')
        assert code == 0 and 'server.3=127.0.0.1' in config and ':observer' in config, config
        with urllib.request.urlopen(f'http://127.0.0.1:{servers.admin[2]}/metrics', timeout=10) as metrics:
            assert 'protocol="zab"' in metrics.read().decode()
        servers.kill(2)  # a majority of two is both of them, and they are there
        assert znode(f'127.0.0.1:{servers.clients[1]}', 'set', '/seen', 'x') == (0, '')
        servers.start(2)
        wait_for('the observer', lambda: servers.mode(2) == 'observer', 60)
        wait_for('the change', lambda: znode(observer, 'get', '/seen') == (0, 'x\n'), 60)
    finally:
        servers.end()


def word_when_up(port, four):
    return wait_for('the port', lambda: word(port, four))


def main():
    tests = [a_local_cluster_serves_zookeepers_clients, one_node_serves_both_kinds_of_clients,
             tools_read_what_they_know, an_observer_has_everything_and_no_vote]
    with_kazoo = [sessions_survive_their_server, requests_of_a_client_keep_their_order, recipes_hold,
                  certificates_are_identities]
    if KazooClient is None:
        print('kazoo is not here (apt install python3-kazoo): ' + ', '.join(t.__name__ for t in with_kazoo) + ' not run')
    else:
        tests += with_kazoo
    try:
        return run(tests)
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)


if __name__ == '__main__':
    sys.exit(main())
