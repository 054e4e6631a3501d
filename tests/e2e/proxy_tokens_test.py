#!/usr/bin/env python3
"""Waits and watches through `quorate proxy` that last longer than their token would."""
import contextlib
import json
import subprocess
import sys
from collections.abc import Iterator

from cluster import QUORATE, b64, run, wait_for
from members import Member, Site, started
from proxied import Port, proxy_for
from request_fields_test import HASH


@contextlib.contextmanager
def proxied_cluster(site: Site, *flags: str) -> Iterator[tuple[list[Member], Member]]:
    """The nodes, and the proxy in the form of a member. Root is logged in there."""
    nodes = started(site.members('node', 4, flags=flags))
    with proxy_for([node.client for node in nodes]) as proxy:
        [front] = site.members('proxy')
        front.client = proxy.endpoint
        front.enable_users()
        yield nodes, front


def a_watch_goes_on_with_a_new_token() -> None:
    """A change of users ends a JWT at once, so no time has to pass."""
    with Site() as site:
        (secret := site.folder / 'secret').write_text('shared')
        with proxied_cluster(site, f'--auth-token=jwt,sign-method=HS256,priv-key={secret}') as (nodes, front):
            start = front.put('k', 'before')['header']['revision']
            outputs = [site.folder / name for name in ('etcdctl.out', 'quorate.out')]
            for program, output in zip(('etcdctl', QUORATE), outputs):
                site.spawn(program, 'watch', 'k', '--rev', start, '--endpoints', front.client, '--user=root:secret',
                           '--dial-timeout=60s', '--command-timeout=60s', stdout=site.enter_context(output.open('w')),
                           stderr=subprocess.DEVNULL)
            plain = front.stream('watch', {'create_request': {'key': b64('quiet')}})
            assert next(plain)['result']['created']

            def all_see(*values: str) -> None:
                wait_for(f'the values {values}', lambda: all(
                    tuple(output.read_text().split()[2::3]) == values for output in outputs), 120)

            all_see('before')
            front.call('auth/role/add', name='new')
            for node in nodes[:2]:
                node.kill()
                started([node])
            assert 'log in again' in next(plain)['error']['message']
            front.log_in()
            front.put('k', 'after')
            all_see('before', 'after')


def a_long_wait_for_a_lock_ends_with_the_lock() -> None:
    with Site() as site, proxied_cluster(site, '--auth-token-ttl=7') as (_, front):
        short, long = (front.call('lease/grant', TTL=ttl)['ID'] for ttl in (12, 600))
        front.call('lock/lock', name=b64('l'), lease=short)
        assert 'key' in front.call('lock/lock', name=b64('l'), lease=long)

        front.call('auth/user/add', name='ann', password='old')
        front.call('auth/user/changepw', name='ann', hashedPassword=HASH)
        logins = (Port(front.client).text('/v3/auth/authenticate', {'name': 'ann', 'password': each}) for each in ('', 'new'))
        assert ['token' in json.loads(answer) for answer in logins] == [False, True]


if __name__ == '__main__':
    sys.exit(run([a_watch_goes_on_with_a_new_token, a_long_wait_for_a_lock_ends_with_the_lock]))
