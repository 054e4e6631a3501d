#!/usr/bin/env python3
"""Operators edit the zoo.cfg files and restart the servers: the ensemble follows, and keeps one history."""
import os
import resource
import shutil
import socket
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from cluster import free_port, run, stop, wait_for
from ensemble import Ensemble, word, znode
from zookeeper_ensemble_test import DYNAMIC, SUPER, listed, succeeds

JAAS = '''QuorumServer {{ org.apache.zookeeper.server.auth.DigestLoginModule required user_zk="{0}"; }};
Dialler {{ org.apache.zookeeper.server.auth.DigestLoginModule required username="zk" password="{0}"; }};
'''
LOGIN_STEPS = ('quorum.auth.enableSasl=true', 'quorum.auth.learnerRequireSasl=true', 'quorum.auth.serverRequireSasl=true')


@contextmanager
def ensemble(size: int, settings: str = '') -> Iterator[Ensemble]:
    """No server runs yet."""
    with TemporaryDirectory() as folder, Ensemble(folder, settings, numbers=[]) as servers:
        servers.add(*range(1, size + 1))
        yield servers


def switch_off(servers: Ensemble, *numbers: int) -> None:
    stop(*(servers.processes.pop(n) for n in numbers if n in servers.processes))


def restart(servers: Ensemble, numbers: list[int], lines: list[int]) -> None:
    """All at once, each with a new file and an empty log."""
    switch_off(servers, *numbers)
    for n in numbers:
        servers.write(n, *lines)
        Path(servers.data(n) + '.log').write_bytes(b'')
    servers.start(*numbers)


def roll(servers: Ensemble, numbers: list[int], lines: list[int]) -> None:
    for n in numbers:
        restart(servers, [n], lines)
        wait_for(f'server {n} to serve', lambda n=n: servers.mode(n), 60)


def says(servers: Ensemble, n: int, words: str) -> None:
    wait_for(f'server {n} to say "{words}"', lambda: words in servers.log(n), 60)


def stops(servers: Ensemble, n: int, words: str) -> None:
    assert servers.processes[n].wait(60) != 0 and words in servers.log(n)
    del servers.processes[n]


def have(servers: Ensemble, numbers: str) -> None:
    """Waits until these are the members for each of them."""
    def last_told(n: int) -> str:
        return servers.log(n).rpartition('the servers are ')[2].partition('\n')[0]
    members = [int(each.split()[0]) for each in numbers.split(', ')]
    wait_for(f'the servers {numbers}', lambda: all(last_told(n) == numbers and servers.mode(n) for n in members), 60)


def share_a_tree(servers: Ensemble, writer: int, *readers: int) -> None:
    """`/kept` is there, and a new write reaches all."""
    value = str(free_port())
    wait_for('a write', lambda: znode(servers.hosts(writer), 'set', '/kept', value)[0] == 0, 60)
    wait_for('the write at all', lambda: all(znode(servers.hosts(n), 'get', '/kept') == (0, value + '\n') for n in readers), 60)


def begin(servers: Ensemble, numbers: list[int], lines: list[int]) -> None:
    restart(servers, numbers, lines)
    servers.ready()
    succeeds(servers.hosts(numbers[0]), 'create', '/kept', 'v')


def lose_disk(servers: Ensemble, n: int) -> None:
    shutil.rmtree(servers.data(n))
    Path(servers.data(n)).mkdir()
    Path(servers.data(n), 'myid').write_text(str(n), encoding='ascii')


def a_standalone_server_grows_to_three_shrinks_and_grows_again() -> None:
    with ensemble(3) as servers:
        begin(servers, [3], [])
        switch_off(servers, 3)
        restart(servers, [1, 2], [1, 2, 3])
        says(servers, 1, 'with one list and no data: server.3 does not answer')
        assert word(servers.ports[1], 'ruok') == 'imok' and 'not currently serving' in word(servers.ports[1], 'srvr')
        waiting = servers.processes[1]
        restart(servers, [1, 3], [1, 2, 3])
        assert waiting.returncode == 0
        have(servers, '1, 2, 3')
        share_a_tree(servers, 1, 2, 3)

        switch_off(servers, 2, 3)  # as a chart does it
        restart(servers, [1], [])
        says(servers, 1, 'a majority of the present voters')
        servers.start(2)
        wait_for('a standalone server', lambda: servers.mode(1) == 'standalone', 60)
        wait_for('server 2 to serve no more', lambda: not servers.mode(2), 60)
        share_a_tree(servers, 1, 1)

        servers.start(3)  # it has not heard of its removal
        restart(servers, [1], [1, 2, 3])
        have(servers, '1, 2, 3')
        servers.kill(1)
        share_a_tree(servers, 2, 3)


def three_grow_to_five_and_shrink_one_by_one() -> None:
    three, five = [1, 2, 3], [1, 2, 3, 4, 5]
    with ensemble(5) as servers:
        begin(servers, three, three)
        have(servers, '1, 2, 3')
        restart(servers, [4], five)
        says(servers, 4, 'waiting until the files of its servers list server.4')
        roll(servers, [1, 2], five)
        says(servers, 2, 'The change waits: server.3 lists 1, 2, 3')
        assert listed(servers.hosts(2)) == three
        roll(servers, [3], five)
        says(servers, 3, 'the servers are 1, 2, 3, 4, 5 (observer), on the way to 1, 2, 3, 4, 5')
        restart(servers, [5], five)
        have(servers, '1, 2, 3, 4, 5')
        servers.kill(1, 2)
        share_a_tree(servers, 5, 3, 4)
        servers.start(1, 2)

        switch_off(servers, 4, 5)
        roll(servers, three, three)
        have(servers, '1, 2, 3')
        servers.kill(3)
        share_a_tree(servers, 1, 2)


def a_follower_is_left_alone_by_servers_that_keep_their_files() -> None:
    three = [1, 2, 3]
    with ensemble(3) as servers:
        for n in three:  # as in containers
            servers.settings = f'dataLogDir={servers.data(n)}-log'
            line = servers.lines[n]
            servers.lines[n] = line.replace('=127.0.0.1', '=0.0.0.0')
            restart(servers, [n], three)
            servers.lines[n] = line
        have(servers, '1, 2, 3')
        wait_for('the addresses', lambda: '\n'.join(servers.lines.values()) in znode(servers.hosts(), 'config')[1], 60)
        succeeds(servers.hosts(), 'create', '/kept')
        wait_for('another protocol', lambda: znode(servers.hosts(), 'protocol', 'raft')[0] == 0, 60)
        servers.kill(3)
        lose_disk(servers, 3)  # its log is left
        restart(servers, [3], three)
        stops(servers, 3, 'identity is missing')
        Path(servers.data(3) + '-log').rename(servers.data(3) + '-aside')
        restart(servers, [3], three)
        have(servers, '1, 2, 3')
        switch_off(servers, 3)
        servers.leader()
        restart(servers, [3], [])  # as with an unset ZOO_SERVERS
        says(servers, 3, 'the list drops the servers 1, 2, which run')
        share_a_tree(servers, 1, 2, 3)
        assert listed(servers.hosts(1)) == three
        switch_off(servers, 1)
        have(servers, '3')
        assert servers.mode(3) == 'standalone'
        share_a_tree(servers, 3, 3)
        servers.start(1)
        restart(servers, [3], three)
        have(servers, '1, 2, 3')
        share_a_tree(servers, 1, 2, 3)


def roles_and_addresses_change_all_at_once() -> None:
    three = [1, 2, 3]
    with ensemble(3) as servers:
        begin(servers, three, three)
        servers.lines[3] = servers.lines[3].replace('participant', 'observer')
        restart(servers, three, three)
        have(servers, '1, 2, 3 (observer)')
        assert servers.mode(3) == 'observer'
        for n in three:
            servers.lines[n] = f'server.{n}=127.0.0.1:{free_port()}:{free_port()}:participant;127.0.0.1:{servers.ports[n]}'
        restart(servers, three, three)
        have(servers, '1, 2, 3')
        assert '\n'.join(servers.lines.values()) in succeeds(servers.hosts(), 'config')
        servers.kill(1)
        share_a_tree(servers, 2, 3)


def a_lost_disk_is_replaced_and_does_not_vote_meanwhile() -> None:
    three = [1, 2, 3]
    with ensemble(3) as servers:
        restart(servers, three, three)
        have(servers, '1, 2, 3')
        servers.kill(1)
        wait_for('a write that server 1 lacks', lambda: znode(servers.hosts(2), 'create', '/kept')[0] == 0, 60)
        servers.kill(2, 3)
        lose_disk(servers, 2)
        restart(servers, [1, 2], three)
        says(servers, 2, 'server.1 has data and no leader')
        assert not servers.mode(1) and not servers.mode(2)
        servers.start(3)
        have(servers, '1, 2, 3')
        for n in (3, 1):
            servers.kill(n)
            share_a_tree(servers, 2, *servers.processes)
            lose_disk(servers, n)
            restart(servers, [n], three)
            have(servers, '1, 2, 3')
        for n in three:  # no file has the ids of today
            servers.lines[n] = f'server.{n}=127.0.0.1:{free_port()}:{free_port()};127.0.0.1:{servers.ports[n]}'
        restart(servers, three, three)
        share_a_tree(servers, 1, 2, 3)


def two_standalone_servers_do_not_both_serve_one_list() -> None:
    with ensemble(2) as servers:
        for n in (1, 2):
            begin(servers, [n], [])
        restart(servers, [1, 2], [1, 2])
        ended = wait_for('one to stop', lambda: [n for n, process in servers.processes.items() if process.poll()], 60)
        assert 'serves other data' in servers.log(ended[0])


def with_reconfig_the_files_do_not_count() -> None:
    with ensemble(3, DYNAMIC) as servers:
        begin(servers, [1, 2, 3], [1, 2, 3])
        have(servers, '1, 2, 3')
        roll(servers, [1, 2], [1, 2])
        says(servers, 2, 'only `reconfig` changes the servers')
        assert listed(servers.hosts(2)) == [1, 2, 3]
        succeeds(servers.hosts(1), 'reconfig', '--remove', '3', *SUPER)
        says(servers, 3, 'waiting until a `reconfig` has added server.3')
        succeeds(servers.hosts(1), 'reconfig', '--add', servers.lines[3], *SUPER)
        servers.kill(1)  # the answer came when server 3 had its vote
        share_a_tree(servers, 2, 3)
        servers.start(1)
        servers.kill(3)
        lose_disk(servers, 3)
        restart(servers, [3], [1, 2, 3])
        have(servers, '1, 2, 3')


def the_last_server_takes_emptied_ones_back() -> None:
    three = [1, 2, 3]
    with ensemble(3) as servers:
        begin(servers, three, three)
        share_a_tree(servers, 2, 2)
        servers.kill(*three)
        for n in (1, 3):
            lose_disk(servers, n)
        restart(servers, [1, 3], three)
        servers.start(2, flags=['--force-new-cluster'])
        have(servers, '1, 2, 3')
        share_a_tree(servers, 1, 2, 3)


def a_waiting_server_pauses_while_it_has_no_descriptors() -> None:
    if 'QUORATE_SANITIZED' in os.environ:  # its check of types needs a pipe, and raises an alarm without one
        return
    with ensemble(2) as servers:
        restart(servers, [1], [1, 2])
        says(servers, 1, 'server.2 does not answer')
        pid, begun = servers.processes[1].pid, time.monotonic()
        limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        with socket.create_connection(('127.0.0.1', servers.ports[1])):
            wait_for('some attempts', lambda: servers.log(1).count('clients: accepting failed') >= 3, 60)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
        assert word(servers.ports[1], 'ruok') == 'imok'
        assert servers.log(1).count('clients: accepting failed') <= 1 + 10 * (time.monotonic() - begun)


def logins_are_turned_on_step_by_step_and_keep_others_out() -> None:
    three = [1, 2, 3]
    with ensemble(3) as servers:
        def configure(jaas: str, steps: int) -> None:
            file = Path(servers.folder, f'jaas-{free_port()}.conf')
            file.write_text(jaas, encoding='utf-8')
            servers.settings = '\n'.join((f'java.security.auth.login.config={file}',
                                          'quorum.auth.learner.saslLoginContext=Dialler', *LOGIN_STEPS[:steps]))

        begin(servers, three, three)
        have(servers, '1, 2, 3')
        for steps in (1, 2, 3):
            configure(JAAS.format('open sesame'), steps)
            roll(servers, three, three)
        share_a_tree(servers, 1, 2, 3)
        for jaas, steps, cause in ((JAAS.format('a guess'), 2, 'wrong name or password'), ('', 0, 'demands a login')):
            configure(jaas, steps)
            restart(servers, [3], three)
            says(servers, 3, cause)
            wait_for('its port', lambda: word(servers.ports[3], 'ruok'))  # it opens once the peers have had their time
            assert not servers.mode(3)
        configure('QuorumServer { com.sun.security.auth.module.Krb5LoginModule required; };'
                  'Dialler { com.sun.security.auth.module.Krb5LoginModule required; };', 3)
        restart(servers, [3], three)
        stops(servers, 3, 'Set sslQuorum=true')
        configure(JAAS.format('open sesame'), 3)
        lose_disk(servers, 3)
        restart(servers, [3], three)
        have(servers, '1, 2, 3')
        assert not any('sesame' in servers.log(n) for n in three)


if __name__ == '__main__':
    sys.exit(run([a_standalone_server_grows_to_three_shrinks_and_grows_again, three_grow_to_five_and_shrink_one_by_one,
                  a_follower_is_left_alone_by_servers_that_keep_their_files,
                  roles_and_addresses_change_all_at_once, a_lost_disk_is_replaced_and_does_not_vote_meanwhile,
                  two_standalone_servers_do_not_both_serve_one_list, with_reconfig_the_files_do_not_count,
                  the_last_server_takes_emptied_ones_back,
                  a_waiting_server_pauses_while_it_has_no_descriptors, logins_are_turned_on_step_by_step_and_keep_others_out]))
