#!/usr/bin/env python3
"""Who may be a node: clients' certificates, the pool's policy at nodes however they were started, and its guard."""
import json
import os
import shutil
import sys
import tempfile
from pathlib import Path

from certificates import Folder
from cluster import free_port, run, stop, wait_for
from pool import PATIENT, Node, Pool

TEMPORARY = tempfile.mkdtemp(prefix='quorate-e2e-')
FOR_CLIENTS = '\nextendedKeyUsage=clientAuth'  # a further line of the certificate's extensions


def authority(name: str, **names: str) -> Folder:
    """A folder with one CA, and a certificate for each keyword, whose value is its subjectAltName."""
    files = Folder(os.path.join(TEMPORARY, name))
    os.makedirs(files.path)
    files.authority('ca')
    for holder, alternatives in names.items():
        files.certificate(holder, 'ca', alternatives)
    return files


def peer_table(files: Folder, name: str) -> str:
    return (f'[node.tls]\ncertificate = "{files.file(name + ".pem")}"\nkey = "{files.file(name + ".key")}"\n'
            f'ca = "{files.file("ca.pem")}"\n')


def peer_flags(files: Folder, name: str) -> tuple[str, ...]:
    return ('--peer-cert-file', files.file(name + '.pem'), '--peer-key-file', files.file(name + '.key'),
            '--peer-trusted-ca-file', files.file('ca.pem'))


def all_turned_away(*cases: tuple[Node, str]) -> None:
    """A node gives up after some seconds of refusals, so all try at once."""
    try:
        for node, _ in cases:
            node.start()
        for node, why in cases:
            assert node.process.wait(90) == 1 and why in node.log(), node.log()
    finally:
        stop(*(node.process for node, _ in cases))


def asking(seed: Node, node: Node) -> Node:
    port = node.arguments[1].rpartition(':')[2]
    node.arguments[1] = f'{seed.host}:{port}'
    return node


def test_a_clients_certificate_lets_no_node_join() -> None:
    files = authority('join', first='IP:127.0.0.1', own='IP:127.0.1.2', client='DNS:client',
                      local='IP:127.0.1.3' + FOR_CLIENTS)
    with Pool(files.path, founders=1, node=peer_table(files, 'first')) as pool:
        token = ('--token', pool.do('node', 'token').strip())
        all_turned_away((pool.newcomer('a', *peer_flags(files, 'client'), host='127.0.1.4'), "does not have the node's host"),
                        (pool.newcomer('b', *peer_flags(files, 'client'), *token, host='127.0.1.5'), "is not a node's"),
                        (pool.newcomer('c', *peer_flags(files, 'local'), host='127.0.1.3'), 'lacks serverAuth'))
        pool.join('m', *peer_flags(files, 'own'), host='127.0.1.2', token=False)
        assert sorted(pool.states()) == ['m', 'n1']


def test_a_clients_certificate_does_not_pass_as_a_member() -> None:
    files = authority('member', node='IP:127.0.0.1,IP:127.0.0.2,IP:127.0.0.3', client='DNS:client,IP:127.0.0.9')
    with Pool(files.path, node=peer_table(files, 'node')) as pool:
        stop(pool['n3'].process)
        pool.do('put', 'card', '4711-PRIVATE')
        configuration = Path(pool['n3'].data + '.toml')
        own = configuration.read_text(encoding='utf-8')
        configuration.write_text(own.replace('node.pem', 'client.pem').replace('node.key', 'client.key'), encoding='utf-8')
        pool['n3'].start()
        for name in ('n1', 'n2'):
            wait_for('the refusal', lambda log=pool[name].log: "the certificate 'client' is not a node's" in log(), 60)
        stop(pool['n3'].process)
        assert not any(b'4711-PRIVATE' in file.read_bytes() for file in Path(pool['n3'].data).rglob('*') if file.is_file())
        configuration.write_text(own, encoding='utf-8')
        pool['n3'].start()
        wait_for('the member', lambda: pool['n3'].at(pool.port).get('card') == '4711-PRIVATE', 60)


def test_a_node_that_joined_enforces_the_policy_and_the_first_members_file() -> None:
    hosts = 'IP:127.0.0.1,' + ','.join(f'IP:127.0.1.{n}' for n in range(2, 7))
    files = authority('policy', node=hosts, other=hosts)
    for name in ('second', 'lost'):
        files.certificate(name, 'ca', hosts, common_name='node')
    with Pool(files.path, founders=1, node=peer_table(files, 'node') + 'allowed_cn = "node"\n') as pool:
        assert "token or a node's certificate" in pool.do('node', 'policy')
        token = ('--token', pool.do('node', 'token').strip())
        member = pool.join('m', *peer_flags(files, 'second'), host='127.0.1.2', token=False)
        for words, why in ((('--revoke', files.file('second.pem')), 'cut node m off'), (('--allow', 'cn:other'), 'cut node'),
                           (('--allow', 'node'), 'is no name'), (('--revoke', 'no-such-file'), 'neither a file')):
            assert why in pool.refused('node', 'policy', *words)
        shown = pool.do('node', 'policy', '--revoke', files.file('lost.pem'), '--admit', 'token')
        assert 'new nodes: need the token\n' in shown and 'allowed by configurations: cn:node\n' in shown

        def newcomer(number: int, name: str, *flags: str) -> Node:
            return asking(member, pool.newcomer(f'x{number}', *peer_flags(files, name), *flags, host=f'127.0.1.{number}'))
        all_turned_away((newcomer(3, 'other', *token), 'none of the names'), (newcomer(4, 'lost', *token), 'is revoked'),
                        (newcomer(5, 'node'), 'wants a token'))
        pool.do('node', 'policy', '--admit', 'nobody', '--unrevoke', files.file('lost.pem'), '--allow', 'cn:node')
        assert 'cn:spare' in pool.do('node', 'policy', '--allow', 'cn:spare')
        pool.do('node', 'policy', '--disallow', 'cn:spare')
        stop(*(node.process for node in pool.nodes.values()))
        for node in pool.nodes.values():
            node.start()
        all_turned_away((newcomer(6, 'lost', *token), 'admits no new node'))
        wait_for('both nodes', lambda: pool.states() == {'n1': 'alive', 'm': 'alive'}, 60)
        assert json.loads(pool.do('node', 'policy', '--json'))['set'] == {'admits': 'nobody', 'names': ['cn:node']}


def test_a_file_that_lists_an_open_keyspace_first_opens_no_pool() -> None:
    for careless, careful in (('n2', 'n1'), ('n1', 'n2')):
        port = free_port()
        pool = Pool(os.path.join(TEMPORARY, 'guard-' + careless), founders=2, keyspace=PATIENT + 'bcrypt_cost = 4\n')
        for node in pool.nodes.values():
            file, scratch = Path(node.data + '.toml'), f'[[keyspace]]\nname = "scratch"\nlisten = "{node.host}:{port}"\n'
            text = file.read_text(encoding='utf-8')
            file.write_text(text.replace('[[keyspace]]', scratch + '[[keyspace]]') if node.name == careless else text + scratch,
                            encoding='utf-8')
        with pool:
            pool.do('user', 'add', 'root:pw')
            pool.do('auth', 'enable')
            for words in (('node', 'token'), ('keyspace', 'create', 'a', '--port', str(free_port())),
                          ('node', 'policy', '--admit', 'nobody'), ('snapshot', 'save', '--all', pool.folder + '/backup')):
                why = pool.refused(*words, endpoints=f'{pool[careless].host}:{port}')
                assert 'first' in why, (words, why)
            # The first member's choice counts, and an open keyspace guards nothing.
            at_careful = pool.verb('node', 'token', '--user', 'root:pw', endpoints=f'{pool[careful].host}:{pool.port}')
            assert (at_careful.returncode == 0) == (careful == 'n1'), at_careful.stderr


if __name__ == '__main__':
    try:
        sys.exit(run([test for name, test in list(globals().items())
                      if name.startswith('test_') and all(word in name for word in sys.argv[1:])]))
    finally:
        shutil.rmtree(TEMPORARY, ignore_errors=True)
