#!/usr/bin/env python3
"""Client certificates: as the names of users, and at the two sides of a mirror."""
import http.client
import json
import ssl
import subprocess
import sys

from certificates import Folder
from cluster import QUORATE, b64, free_port, run, wait_for
from members import DEBIAN_ETCD, Site, execute, started


class Guarded:
    """A member with its own CA. It asks for certificates at `address`, and keeps a plain port for the test's set-up."""

    def __init__(self, site: Site, name: str, program: str = QUORATE) -> None:
        self.files, self.name, self.address = Folder(site.folder), name, f'127.0.0.1:{free_port()}'
        self.files.authority(name)
        own = self.credentials('server')
        [self.member] = site.members(name, program=program)
        started([self.member], f'--listen-client-urls=http://{self.member.client},https://{self.address}', '--client-cert-auth',
                '--trusted-ca-file', own['cacert'], '--cert-file', own['cert'], '--key-file', own['key'])

    def credentials(self, user: str) -> dict[str, str]:
        name, file = f'{self.name}-{user}', self.files.file
        self.files.certificate(name, self.name, common_name=user)
        return {'cacert': file(f'{self.name}.pem'), 'cert': file(f'{name}.pem'), 'key': file(f'{name}.key')}


def flags(credentials: dict[str, str], prefix: str = '--') -> list[str]:
    return [f'{prefix}{name}={value}' for name, value in credentials.items()]


def variables(credentials: dict[str, str], prefix: str) -> list[str]:
    return [f'{prefix}{name.upper()}={value}' for name, value in credentials.items()]


def the_common_name_is_the_user() -> None:
    with Site() as site:
        server = Guarded(site, 'ours')
        server.member.enable_users()
        for words in ('user add ann:pw', 'role add r', 'role grant-permission r readwrite hers', 'user grant-role ann r'):
            server.member.verb(*words.split())
        ann, put = server.credentials('ann'), (QUORATE, 'put', '--endpoints', server.address, '--command-timeout=30s')
        execute(*put, 'hers', 'v', *flags(ann))
        assert 'permission denied' in execute(*put, 'other', 'v', *flags(ann), fails=True)
        assert 'permission denied' in execute(*put, 'hers', 'v', *flags(server.credentials('unknown')), fails=True)
        root = server.credentials('root')
        execute(*put, 'other', 'v', *flags(root))
        assert 'permission denied' in execute(*put, 'other', 'v', *flags(root), '--user=ann:pw', fails=True)

        context = ssl.create_default_context(cafile=root['cacert'])
        context.load_cert_chain(root['cert'], root['key'])
        gateway = http.client.HTTPSConnection(server.address, context=context, timeout=30)
        for headers, expected in (({}, b'user name is empty'), ({'Authorization': server.member.token}, b'revision')):
            gateway.request('POST', '/v3/kv/put', json.dumps({'key': b64('hers')}), headers)
            assert expected in gateway.getresponse().read()

        (request := site.folder / 'put').write_bytes(b'\0\0\0\0\3\x0a\1k')
        grpc = ('curl', '-sv', '--stderr', '-', '-o', '/dev/null', *(word for name, file in root.items() for word in (f'--{name}', file)),
                '--http2', '-H', 'content-type: application/grpc', '--data-binary', f'@{request}',
                f'https://{server.address}/etcdserverpb.KV/Put')
        assert 'grpc-status: 0' in execute(*grpc)
        assert 'user name is empty' in execute(*grpc, '-H', 'grpcgateway-accept: */*'), "a gateway's certificate is no user's"


def each_side_of_a_mirror_has_its_own_credentials() -> None:
    with Site() as site:
        etcd, ours = Guarded(site, 'etcd', DEBIAN_ETCD), Guarded(site, 'ours')
        for_etcd, for_ours = etcd.credentials('client'), ours.credentials('client')
        mirror = (QUORATE, 'mirror', 'etcd', '--command-timeout=30s', '--dial-timeout=10s')
        # A side that got the other's certificates would speak TLS to its plain port.
        execute('env', *variables(for_etcd, 'ETCDCTL_'), *mirror, etcd.address, '--endpoints', ours.member.client, '--check')
        execute('env', *variables(for_ours, 'QUORATE_'), *mirror, etcd.member.client, '--endpoints', ours.address, '--check')

        both = (*mirror, etcd.address, '--endpoints', ours.address, *flags(for_ours), '--json')
        wrong_ca = flags({**for_etcd, 'cacert': for_ours['cacert']}, '--etcd-')
        assert '--etcd-cacert' in execute(*both, *wrong_ca, '--check', fails=True)
        execute(*both, *wrong_ca, '--check', '--etcd-insecure-skip-tls-verify')

        lease = etcd.member.call('lease/grant', TTL=600)['ID']
        etcd.member.put('leased', lease=lease)
        execute(*both, *flags(for_etcd, '--etcd-'), '--cut-over')
        ours.member.put('later', lease=lease)
        before = renewals(etcd)
        site.spawn(*both, *flags(for_etcd, '--etcd-'), '--back', stdout=subprocess.DEVNULL)
        wait_for('the way back', lambda: etcd.member.records() == ours.member.records())
        wait_for('the mirror to renew the lease', lambda: renewals(etcd) != before)
        assert [record['lease'] for record in etcd.member.records()] == [lease] * 2


def renewals(server: Guarded) -> bytes:
    connection = http.client.HTTPConnection(server.member.client, timeout=30)
    connection.request('GET', '/metrics')
    return next(line for line in connection.getresponse() if line.startswith(b'etcd_debugging_lease_renewed_total'))


if __name__ == '__main__':
    sys.exit(run([the_common_name_is_the_user, each_side_of_a_mirror_has_its_own_credentials]))
