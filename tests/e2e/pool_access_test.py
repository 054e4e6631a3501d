#!/usr/bin/env python3
"""Who gets into a pool, and who may run it; and a pool's way through backups, a lost majority and etcd's flags."""
import os
import shutil
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path

from certificates import Folder
from cluster import QUORATE, STEADY, free_port, run, stop, wait_for
from ensemble import Ensemble, znode
from pool import PATIENT, REMOVED, Node, Pool, read

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
HOSTS = ','.join(f'IP:127.0.{net}.{n}' for net in (0, 1) for n in range(1, 6))


def folder(name: str) -> str:
    return os.path.join(TEMPORARY, name)


def turned_away(node: Node, why: str) -> None:
    assert node.start().process.wait(60) == 1 and why in node.log(), node.log()
    assert not os.path.exists(os.path.join(node.data, 'identity'))


def test_only_the_token_lets_a_node_in() -> None:
    with Pool(folder('token'), founders=1) as pool:
        turned_away(pool.newcomer('bare'), 'needs --token')
        turned_away(pool.newcomer('early', '--token', 'guess'), 'does not know this token')
        old = pool.do('node', 'token').strip()
        assert pool.do('node', 'token').strip() == old != (new := pool.do('node', 'token', '--renew').strip())
        turned_away(pool.newcomer('late', '--token', old), 'does not know this token')
        assert list(pool.states()) == ['n1']
        with open(folder('token.txt'), 'w', encoding='utf-8-sig', newline='\r\n') as file:
            file.write(new + '\n')
        member = pool.join('m', '--token-file', folder('token.txt'), token=False)
        pool.do('node', 'token', '--renew')
        stop(member.process)
        assert read(member.start(), pool.port, 'first') == 'put'
        stop(member.process)
        os.remove(os.path.join(member.data, 'node.key'))
        member.start()
        wait_for('the refusal', lambda: 'has not proven the key' in pool['n1'].log() + member.log())


def test_only_root_of_the_first_keyspace_runs_the_pool() -> None:
    scratch = free_port()
    with Pool(folder('users'), founders=1, keyspace=f'[[keyspace]]\nname = "scratch"\nlisten = "127.0.0.1:{scratch}"') as pool:
        for words in (('user', 'add', 'root:pw'), ('user', 'add', 'joe:pw'), ('auth', 'enable')):
            pool.do(*words)
        pool.do('keyspace', 'create', 'a', '--port', str(free_port()), '--user', 'root:pw')
        for words in (('keyspace', 'drop', 'a', '--yes'), ('node', 'token'), ('nodes',)):
            assert 'permission denied' in pool.refused(*words, '--user', 'joe:pw')
            assert 'user name is empty' in pool.refused(*words)
            assert 'does not run the pool' in pool.refused(*words, endpoints=f'127.0.0.1:{scratch}')
        assert 'default, raft' in pool.do('keyspace', 'list', '--user', 'joe:pw')


def tls_table(name: str, files: Folder) -> str:
    return f'[{name}.tls]\ncertificate = "{files.file("node.pem")}"\nkey = "{files.file("node.key")}"\nca = "{files.file("ca.pem")}"\n'


def test_certificates_let_nodes_in_and_name_users_through_the_relay() -> None:
    os.makedirs(folder('tls'))
    files = Folder(folder('tls'))
    for authority in ('ca', 'other'):
        files.authority(authority)
    for name, signer in (('node', 'ca'), ('root', 'ca'), ('joe', 'ca'), ('stranger', 'other')):
        files.certificate(name, signer, HOSTS)

    def flags(name: str, *names: str) -> tuple[str, ...]:
        return tuple(word for flag, file in zip(names, (name + '.pem', name + '.key', 'ca.pem')) for word in (flag, files.file(file)))
    peer, client = ('--peer-cert-file', '--peer-key-file', '--peer-trusted-ca-file'), ('--cert', '--key', '--cacert')
    with Pool(folder('tls'), founders=1, node=tls_table('node', files), keyspace=PATIENT + tls_table('keyspace', files),
              client=flags('root', *client)) as pool:
        port = pool.create('a', '--replicas', '1')
        pool.do('keyspace', 'set', 'a', '--pinned')
        stranger = pool.newcomer('stranger', *flags('stranger', *peer)).start()
        try:
            wait_for('a refusal', lambda: 'waiting to join' in stranger.log())
        finally:
            stranger.kill()
        member = pool.join('m', *flags('node', *peer), token=False)
        assert sorted(pool.states()) == ['m', 'n1']
        assert pool.places()['a'] == ['n1']
        bare = f'{member.host}:{port}'
        wait_for('the port', lambda: pool.verb('user', 'add', 'root', '--no-password', endpoints=bare).returncode == 0)
        for words in (('user', 'add', 'joe', '--no-password'), ('auth', 'enable'), ('put', 'k', 'v')):
            pool.do(*words, endpoints=bare)
        pool.client = flags('joe', *client)
        assert 'permission denied' in pool.refused('put', 'k', 'v', endpoints=bare)
        for pool.client in (flags('stranger', *client), ()):
            pool.refused('get', 'first', '--command-timeout', '2s', endpoints=f'{member.host}:{pool.port}')


def test_tls_that_is_turned_on_later_holds_at_nodes_that_relay() -> None:
    os.makedirs(folder('later'))
    files = Folder(folder('later'))
    files.authority('ca')
    files.certificate('node', 'ca', HOSTS)
    with Pool(folder('later'), founders=1) as pool:
        at = f"{pool.join('m').host}:{pool.port}"
        stop(pool['n1'].process)
        with open(pool['n1'].data + '.toml', 'a', encoding='utf-8') as file:
            file.write(tls_table('keyspace', files))
        pool['n1'].start()
        pool.refused('get', 'first', '--command-timeout', '3s', endpoints=at)
        pool.client = ('--cert', files.file('node.pem'), '--key', files.file('node.key'), '--cacert', files.file('ca.pem'))
        wait_for('TLS there', lambda: pool.verb('get', 'first', '--command-timeout', '2s', endpoints=at).returncode == 0, 60)


def test_etcds_flags_keep_their_members_until_the_operator_says_otherwise() -> None:
    pool = Pool(folder('flags'))
    first = ','.join(f'{node.name}=http://{node.host}:{pool.peer}' for node in pool.nodes.values())
    for node in pool.nodes.values():
        peer, client = f'http://{node.host}:{pool.peer}', f'http://{node.host}:{pool.port}'
        node.arguments = ['--name', node.name, '--data-dir', node.data, '--initial-cluster', first, '--listen-peer-urls', peer,
                          '--initial-advertise-peer-urls', peer, '--listen-client-urls', client, '--advertise-client-urls', client,
                          '--max-txn-ops', '7', *STEADY]
    with pool:
        port = pool.create('a')
        pool['n1'].at(port).put('k', 'v')
        assert 'a pool' in pool.refused('downgrade', 'validate', '0.2')
        member = pool.join('m')
        assert '--movable' in pool.refused('node', 'drain', 'n3')
        pool.do('member', 'remove', 'n3', endpoints=f'127.0.0.1:{pool.port}')
        assert pool['n3'].process.wait(90) == REMOVED
        assert pool.places() == {'default': ['n1', 'n2'], 'a': ['m', 'n1', 'n2'], '(directory)': ['m', 'n1', 'n2']}
        pool.do('keyspace', 'set', 'default', '--movable', '--replicas', '3')
        wait_for('a third replica', lambda: pool.places()['default'] == ['m', 'n1', 'n2'], 90)
        wait_for('its name', lambda: ', m, ' in pool.do('member', 'list'))
        try:
            member.at(pool.port).call('/v3/kv/txn', {'success': [{'request_range': {'key': 'aw=='}}] * 8})
            raise AssertionError('the limit of the flags is lost')
        except ValueError as error:
            assert 'too many operations' in str(error)


def test_the_servers_of_a_zoo_cfg_become_a_pool_one_at_a_time() -> None:
    ensemble, pool, port = Ensemble(folder('zoo.cfg'), numbers=()), Pool(folder('zoo.cfg')), free_port()
    for n in (1, 2, 3):
        ensemble.lines[n] = f'server.{n}=127.0.0.{n}:{pool.peer}:{free_port()};127.0.0.{n}:{port}'
    for n, node in enumerate(pool.nodes.values(), 1):
        os.makedirs(ensemble.data(n))
        Path(ensemble.data(n), 'myid').write_text(f'{n}\n', encoding='ascii')
        ensemble.write(n, 1, 2, 3)
        own = Path(node.data + '.toml')
        own.write_text('cluster = "zookeeper"\n' + own.read_text(encoding='utf-8').replace(node.data, ensemble.data(n))
                       + f'[[keyspace]]\nname = "zookeeper"\nmodel = "zookeeper"\nprotocol = "zab"\nlisten = "{node.host}:{port}"\n',
                       encoding='utf-8')

    def says(host: str, *words: str) -> str:
        return str(wait_for(f'{words} at {host}', lambda: (told := znode(f'{host}:{port}', *words))[0] == 0 and told[1], 90))

    try:
        ensemble.start(1, 2, 3)
        says('127.0.0.1', 'create', '/k', 'from before')
        for n, node in enumerate(pool.nodes.values(), 1):
            stop(ensemble.processes.pop(n))
            assert 'from before' in says(node.start().host, 'get', '/k')
        wait_for('a first put', lambda: pool.verb('put', 'first', 'put').returncode == 0, 60)
        member = pool.join('m')
        pool.do('node', 'drain', 'n3')
        assert pool.places()['zookeeper'] == ['m', 'n1', 'n2']
        assert 'from before' in says(member.host, 'get', '/k')
    finally:
        stop(*ensemble.processes.values(), *(node.process for node in pool.nodes.values() if hasattr(node, 'process')))


def test_a_whole_cluster_is_saved_and_restored() -> None:
    backup = folder('backup')
    with Pool(folder('old')) as old:
        etcd = old.create('e', '--replicas', '1', '--protocol', 'zab', '--set', 'quota=3MiB')
        zoo = old.create('z', '--model', 'zookeeper', '--set', 'zookeeper.skip_acl=true')
        at = f'127.0.0.1:{etcd}'
        for words in (('put', 'k', 'saved'), ('user', 'add', 'root:pw'), ('auth', 'enable')):
            old.do(*words, endpoints=at)
        old.do('znode', 'create', '/k', 'saved', endpoints=f'127.0.0.1:{zoo}')
        assert '--login e=' in old.refused('snapshot', 'save', '--all', backup + '.cut')
        assert '3 keyspaces saved' in old.do('snapshot', 'save', '--all', backup, '--login', 'e=root:pw')
    new = Pool(folder('new'))
    restore = [QUORATE, 'snapshot', 'restore', backup, '--config']
    cut = subprocess.run([*restore[:3], backup + '.cut', '--config', new['n1'].data + '.toml'], capture_output=True, text=True)
    assert cut.returncode != 0 and 'no cluster.json' in cut.stderr
    for node in new.nodes.values():
        subprocess.run([*restore, node.data + '.toml'], check=True, stdout=subprocess.DEVNULL)
    with new:
        wait_for('one replica', lambda: len(new.places()['e']) == 1, 90)
        assert wait_for('its key', lambda: new.verb('get', 'k', '--user', 'root:pw', endpoints=at).stdout) == 'k\nsaved\n'
        assert 'saved' in new.do('znode', 'get', '/k', endpoints=f'127.0.0.2:{zoo}')
        shown = new.do('keyspace', 'show', 'e')
        assert 'protocol zab' in shown and '3MiB' in shown
        new.do('keyspace', 'drop', 'z', '--yes')


def test_one_node_goes_on_alone_with_the_keyspaces_that_it_has() -> None:
    with Pool(folder('alone')) as pool:
        port = pool.create('a')
        pool['n1'].at(port).put('k', 'v')
        for node in pool.running():
            node.kill()
        pool['n1'].arguments.append('--force-new-cluster')
        assert read(pool['n1'].start(), port, 'k') == 'v' and read(pool['n1'], pool.port, 'first') == 'put'
        pool.join('m')
        wait_for('a second replica', lambda: pool.places()['a'] == ['m', 'n1'], 90)


def test_a_verifiable_log_moves_with_its_keyspace() -> None:
    with Pool(folder('verifiable'), founders=1) as pool:
        port, keys, receipt = pool.create('v', '--set', 'verifiable=true'), folder('keys'), folder('receipt')
        at = f'127.0.0.1:{port}'
        wait_for('a receipt', lambda: pool.verb('put', 'k', 'v', '--receipt', receipt, endpoints=at).returncode == 0)
        urllib.request.urlretrieve(f'http://{at}/log/keys', keys)
        pool.join('m')
        pool.do('node', 'drain', 'n1')
        wait_for('a later one', lambda: pool.verb('put', 'k', 'w', '--receipt', receipt + '2', endpoints=at).returncode == 0)
        for each in (receipt, receipt + '2'):
            assert 'valid receipt' in pool.do('verify', each, '--keys', keys)


if __name__ == '__main__':
    try:
        sys.exit(run([test for name, test in list(globals().items())
                      if name.startswith('test_') and all(word in name for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
