#!/usr/bin/env python3
"""Where a node is found: Unix sockets, port 0, and the ways of etcd that it does not have."""
import contextlib
import json
import re
import subprocess
import sys
from pathlib import Path

from certificates import Folder
from cluster import QUORATE, Gateway, free_port, run, stop, wait_for
from members import DEBIAN_ETCD, Site, execute, started

ANY = 'http://127.0.0.1:0'


def serve(site: Site, *flags: str | Path) -> tuple['subprocess.Popen[str]', str]:
    log = site.folder / 'log'
    with log.open('w') as file:
        process = site.spawn(QUORATE, 'serve', *flags, stderr=file)
    wait_for('the node', lambda: process.poll() is not None or 'ready to serve' in log.read_text(), 60)
    assert process.poll() is None, log.read_text()
    return process, log.read_text()


def clients_come_by_unix_sockets() -> None:
    with Site() as site, contextlib.chdir(site.folder):
        files = Folder(str(site.folder))
        files.authority('ca')
        files.certificate('server', 'ca', 'DNS:secure')
        plain = ['unix://localhost:2379', f'unix://{site.folder}/absolute.sock']
        flags = ['--listen-client-urls', ','.join([*plain, 'unixs://secure:1']), '--listen-peer-urls', ANY,
                 '--listen-metrics-urls=unix://metrics', '--cert-file=server.pem', '--key-file=server.key']
        serve(site, *flags)[0].kill()  # its sockets stay
        wait_for('the lock', lambda: subprocess.call(['flock', '-n', 'default.etcd/LOCK', 'true']) == 0)
        node, _ = serve(site, *flags)
        for url in plain:
            execute(QUORATE, '--endpoints', url, 'put', 'k', url)
            assert execute('env', 'ETCDCTL_API=3', 'etcdctl', '--endpoints', url, 'get', 'k').split() == ['k', url]
        assert 'leader' in execute(QUORATE, '--endpoints', plain[0], 'status')
        execute(QUORATE, '--endpoints=unixs://secure:1', '--cacert=ca.pem', 'get', 'k')
        assert 'true' in execute('curl', '-sS', '--unix-socket', 'metrics', 'http://localhost/health')
        assert 'in use' in execute(QUORATE, '--data-dir=second', *flags, fails=True)
        execute(QUORATE, '--endpoints', plain[0], 'get', 'k')
        stop(node)
        assert not [path for path in site.folder.iterdir() if path.is_socket()]
        assert 'only clients' in execute(QUORATE, '--listen-peer-urls=unix://localhost:2380', fails=True)


def port_zero_is_chosen_logged_and_advertised() -> None:
    with Site() as site, contextlib.chdir(site.folder):
        Path('node.toml').write_text('[node]\nid = 1\ndata = "data"\nlisten = "127.0.0.1:0"\n' + ''.join(
            f'[[keyspace]]\nname = "{name}"\nlisten = "127.0.0.1:0"\n' for name in 'ab'))
        flags = [f'--{name}-urls={ANY}' for name in ('listen-client', 'advertise-client', 'listen-peer', 'initial-advertise-peer')]
        for words in ([*flags, f'--initial-cluster=default={ANY}'], ['--config=node.toml']):
            peer: list[str] = []
            for _ in range(2):
                node, log = serve(site, *words)
                url = re.findall(r'serving clients on (\S+)', log)[0]
                now = re.findall(r'listening for peers on (\S+)', log)
                peer = peer or now  # a member list may keep the first

                def advertised(url: str = url, peer: list[str] = peer, now: list[str] = now) -> bool:
                    (member,) = json.loads(execute(QUORATE, '--endpoints', url, 'member', 'list', '--json'))['members']
                    return bool(member.get('clientURLs') == [url] and member['peerURLs'] in (peer, now))
                wait_for(f'{url} and {peer} in the member list', advertised)
                stop(node)


def discovery_is_ignored_once_there_is_data() -> None:
    with Site() as site:
        members = started(site.members('n', 2))
        members[0].put('k')
        stop(members[1].process)
        flags = ['--discovery-srv=example.test', '--listen-client-urls', f'http://{members[1].client}',
                 '--listen-peer-urls', members[1].peer]
        assert 'does not go together' in execute(QUORATE, '--data-dir', site.folder / 'empty', *flags,
                                                 f'--initial-cluster=default={members[1].peer}', fails=True)
        assert '--discovery-srv changes nothing' in serve(site, '--data-dir', members[1].data, *flags)[1]
        assert Gateway(members[1].client, 30).get('k') == 'v'


def etcds_proxies_say_what_to_use() -> None:
    with Site() as site:
        (site.folder / 'etcd').symlink_to(Path(QUORATE).resolve())
        for program in (QUORATE, site.folder / 'etcd'):
            assert "etcd's own grpc-proxy" in execute(program, 'grpc-proxy', 'start', '--endpoints=a:1', fails=True)
            assert 'load balancer' in execute(program, 'gateway', 'start', fails=True)


def etcds_own_proxies_work_in_front_of_a_node() -> None:
    with Site() as site:
        [member] = started(site.members('n'))
        for proxy, more in (('gateway', []), ('grpc-proxy', ['--data-dir', str(site.folder / 'proxy')])):
            address = f'127.0.0.1:{free_port()}'
            site.spawn(DEBIAN_ETCD, proxy, 'start', '--endpoints', member.client, '--listen-addr', address, *more,
                       stderr=subprocess.DEVNULL)
            ctl = ['env', 'ETCDCTL_API=3', 'etcdctl', '--endpoints', address, '--dial-timeout=30s', '--command-timeout=30s']
            revision = member.revision()
            lease = execute(*ctl, 'lease', 'grant', '600').split()[1]
            execute(*ctl, 'put', proxy, 'through', '--lease', lease)
            assert 'keepalived' in execute(*ctl, 'lease', 'keep-alive', '--once', lease)
            assert execute(*ctl, 'get', proxy) == f'{proxy}\nthrough\n'
            watch = site.spawn(*ctl, 'watch', proxy, f'--rev={revision + 1}', stdout=subprocess.PIPE)
            assert watch.stdout and [watch.stdout.readline() for _ in range(3)] == ['PUT\n', f'{proxy}\n', 'through\n']


if __name__ == '__main__':
    sys.exit(run([clients_come_by_unix_sockets, port_zero_is_chosen_logged_and_advertised,
                  discovery_is_ignored_once_there_is_data, etcds_proxies_say_what_to_use,
                  etcds_own_proxies_work_in_front_of_a_node]))
