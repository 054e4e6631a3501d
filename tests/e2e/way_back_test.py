#!/usr/bin/env python3
"""Nodes that have lost their disks or their addresses find back, by the commands that their messages advise.
With a word, only the tests whose names hold it."""
import re
import shlex
import shutil
import sys
import tempfile
from pathlib import Path

from cluster import stop, wait_for
from ensemble import Ensemble, znode
from members import Site, started
from old_image_test import LONG, last_words, run_side_by_side
from pool import Node, Pool, read


def advised(words: str, beginning: str) -> list[str]:
    """Returns the arguments of the command in backticks that begins so."""
    found = re.search(f'`quorate ({beginning}[^`]*)`', words)
    assert found, words
    return shlex.split(found[1])


def empty(node: Node) -> None:
    node.kill()
    shutil.rmtree(node.data)


def join_as_advised(pool: Pool, node: Node, words: str, seed: str = '') -> None:
    assert 'member add' not in words, words
    token = wait_for('the token', lambda: pool.verb(*advised(words, 'node token')).stdout.strip(), LONG)
    shutil.rmtree(node.data)
    node.arguments = [{'TOKEN': token, 'HOST:PORT': seed}.get(each, each) for each in advised(words, 'serve --join')[1:]]
    node.start()
    wait_for('three replicas', lambda: pool.places()['default'] == ['n1', 'n2', 'n3'] and len(pool.survey()['nodes']) == 3
             and set(pool.states().values()) == {'alive'}, LONG)
    assert read(node, pool.port, 'first') == 'put'


def a_first_member_of_a_pool_is_told_to_join() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        pool.do('node', 'token')
        wait_for('the pool everywhere', lambda: all(Path(each.data, 'pool.member').exists() for each in pool.running()), LONG)
        empty(pool['n3'])
        join_as_advised(pool, pool['n3'], last_words(pool['n3']))


def a_lone_founder_founds_no_second_cluster() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder, 1) as pool:
        second = pool.join('n2')
        pool.join('n3')
        pool.do('keyspace', 'set', 'default', '--replicas', '3')
        wait_for('three replicas', lambda: all(each == ['n1', 'n2', 'n3'] for each in pool.places().values()), LONG)
        empty(pool['n1'])
        assert 'would be a second cluster' in last_words(pool['n1'])
        join_as_advised(pool, pool['n1'], last_words(pool['n1']), f'{second.host}:{pool.peer}')


def a_member_without_a_pool_is_told_to_be_added_again() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        lost = pool['n3']
        assert read(lost, pool.port, 'first') == 'put'
        empty(lost)
        words = last_words(lost)
        assert '--join' not in words, words
        for verb in ('member remove', 'member add'):
            wait_for(verb, lambda: pool.verb(*advised(words, verb)).returncode == 0, LONG)  # noqa: B023
        settings = re.search('start this node with (.*) and no id', words)
        assert settings, words
        file = Path(lost.data + '.toml')
        file.write_text(file.read_text().replace('id = 3', settings[1].replace(', ', '\n')))
        shutil.rmtree(lost.data)
        assert read(lost.start(), pool.port, 'first') == 'put'


def a_server_of_an_ensemble_is_told_to_begin_empty() -> None:
    with tempfile.TemporaryDirectory() as folder, Ensemble(folder) as servers:
        data = Path(servers.data(3))
        servers.kill(3)
        shutil.copytree(data, folder + '/image')
        servers.start(3)
        servers.kill(1)
        wait_for('a write', lambda: znode(servers.hosts(3), 'create', '/later', '--sequential')[0] == 0, LONG)
        servers.start(1)
        servers.kill(3)
        shutil.rmtree(data)
        shutil.move(folder + '/image', data)
        servers.start(3)
        assert servers.processes[3].wait(LONG) == 1 and f'move all but myid out of {data}' in servers.log(3)
        shutil.move(data, folder + '/moved')
        data.mkdir()
        shutil.move(folder + '/moved/myid', data)
        servers.start(3)
        wait_for('the write', lambda: 'later' in znode(servers.hosts(3), 'ls', '/')[1], LONG)


def a_cluster_with_another_name_replaces_the_old_one_in_place() -> None:
    with Site() as site:
        first, second, _ = started(site.members('n', 3))
        first.put('old')
        for member in (first, second):
            member.kill()
            shutil.rmtree(member.data)
            member.start('--initial-cluster-token', 'new')
            wait_for('its start', lambda: 'begins the new cluster' in member.log(), LONG)  # noqa: B023
        wait_for('a put', lambda: first.put('new'), LONG)
        assert len(second.records()) == 1


def a_pool_finds_itself_at_other_addresses() -> None:
    """Only the founder is a seed, and the others learn of each other through it."""
    with tempfile.TemporaryDirectory() as folder, Pool(folder, 1) as pool:
        for name in ('n2', 'n3'):
            pool.join(name)
        port = pool.create('orders', '--replicas', '3')
        wait_for('a put', lambda: pool['n2'].at(port).put('k', 'v'), LONG)
        wait_for('the directory everywhere', lambda: pool.places()['(directory)'] == ['n1', 'n2', 'n3'], LONG)
        stop(*(node.process for node in pool.running()))
        file = Path(pool['n1'].data + '.toml')
        file.write_text(file.read_text().replace('127.0.0.1:', '127.0.2.1:'))
        moves = {f'127.0.0.1:{pool.peer},127.0.0.2:{pool.peer}': f'127.0.2.1:{pool.peer}'}
        for number, node in enumerate(pool.nodes.values(), 1):
            moves[node.host] = f'127.0.2.{number}'
            node.host = moves[node.host]
            node.arguments = [moves.get(each, each) for each in node.arguments]
            node.start()
        for node in pool.running():
            assert read(node, port, 'k') == 'v'
        stop(pool['n1'].process)
        wait_for('a put without the seed', lambda: pool['n3'].at(port).put('k', 'w'), LONG)


TESTS = [a_first_member_of_a_pool_is_told_to_join, a_lone_founder_founds_no_second_cluster,
         a_member_without_a_pool_is_told_to_be_added_again, a_server_of_an_ensemble_is_told_to_begin_empty,
         a_cluster_with_another_name_replaces_the_old_one_in_place, a_pool_finds_itself_at_other_addresses]

if __name__ == '__main__':
    sys.exit(run_side_by_side(TESTS))
