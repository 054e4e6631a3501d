#!/usr/bin/env python3
"""Names that are slow to look up, and names with several addresses. For the latter each process has a hosts file of its
own, in which localhost is ::1 first; that needs root."""
import os
import shutil
import subprocess
import sys
import tempfile

from cluster import QUORATE, Server, run, stop, wait_for

FOLDER = tempfile.mkdtemp(prefix='names-')
HOSTS = os.path.join(FOLDER, 'hosts')
ELSEWHERE = ['unshare', '--mount', 'sh', '-c', f'mount --bind {HOSTS} /etc/hosts && exec "$0" "$@"']
# It stands for DNS: gone.test gets no answer, and slow.test gets one after a dial has given up.
RESOLVER = r'''
#include <cstring>
#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>
int getaddrinfo(const char* host, const char* port, const addrinfo* hints, addrinfo** out) {
  while (host && !strcmp(host, "gone.test")) pause();
  if (host && !strcmp(host, "slow.test")) usleep(3500000);
  const auto real = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  return real(host && strstr(host, ".test") ? "127.0.0.1" : host, port, hints, out);
}
'''


def a_slow_name_holds_up_nothing_else() -> None:
    library = os.path.join(FOLDER, 'resolver.so')
    subprocess.run(['g++', '-shared', '-fPIC', '-xc++', '-', '-o', library], input=RESOLVER, text=True, check=True)
    variables = {'LD_PRELOAD': library, 'ASAN_OPTIONS': os.environ.get('ASAN_OPTIONS', '') + ':verify_asan_link_order=0'}
    nodes = [Server(FOLDER, name, start=False, **variables) for name in ('c', 'd')]
    members = 'gone=http://gone.test:1,' + ','.join(f'{os.path.basename(n.data)}=http://slow.test:{n.peer}' for n in nodes)
    try:
        for node in nodes:
            node.begin('--initial-cluster', members, '--initial-advertise-peer-urls', f'http://slow.test:{node.peer}')
        wait_for('the members to meet', nodes[0].serves, 60)
        words = [QUORATE, '--endpoints', f'gone.test:1,quick.test:{nodes[1].client}', '--command-timeout=30s', 'get', 'k']
        done = subprocess.run(words, capture_output=True, timeout=60, check=True, env=os.environ | variables)
        assert done.stdout == b'k\nv\n'
    finally:
        stop(*(node.process for node in nodes))
    assert [node.process.returncode for node in nodes] == [0, 0]


def members_and_clients_meet_at_any_address():
    """The nodes listen at 127.0.0.1 only."""
    nodes = [Server(FOLDER, name, start=False) for name in ('a', 'b')]
    members = ','.join(f'{os.path.basename(n.data)}=http://localhost:{n.peer}' for n in nodes)
    try:
        for node in nodes:
            node.command = ELSEWHERE + [word.replace(f'127.0.0.1:{node.peer}', f'localhost:{node.peer}')
                                        for word in node.command]
            node.begin('--initial-cluster', members)
        wait_for('the members to meet', nodes[0].serves)
        words = [QUORATE, '--endpoints', f'localhost:{nodes[1].client}', 'get', 'k']
        assert subprocess.run(ELSEWHERE + words, capture_output=True, timeout=30, check=True).stdout == b'k\nv\n'
    finally:
        for node in nodes:
            node.__exit__()


def main():
    with open(HOSTS, 'w', encoding='ascii') as file:
        file.write('::1 localhost\n127.0.0.1 localhost\n')
    if subprocess.run(ELSEWHERE + ['true'], stderr=subprocess.DEVNULL, check=False).returncode != 0:
        print('not run: this user may not have a hosts file of its own')
        return run([a_slow_name_holds_up_nothing_else])
    return run([a_slow_name_holds_up_nothing_else, members_and_clients_meet_at_any_address])


if __name__ == '__main__':
    try:
        sys.exit(main())
    finally:
        shutil.rmtree(FOLDER, ignore_errors=True)
