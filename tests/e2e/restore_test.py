#!/usr/bin/env python3
"""Restores as operators do them: by etcd's runbook, as root, keyspace by keyspace, and of data with an alarm."""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from cluster import QUORATE, Gateway, free_port, run, stop, wait_for
from members import Member, Site, execute, started

SERVICE = 61184  # a user without a name


def warnings_of(*words: str | Path) -> str:
    return subprocess.run([QUORATE, *words], capture_output=True, text=True, timeout=300, check=True).stderr


def follow(advice: str) -> None:
    commands = re.findall('`(.*?)`', advice)
    assert commands, advice
    for command in commands:
        subprocess.run(re.sub('^quorate', shlex.quote(QUORATE), command), shell=True, check=True, timeout=300,
                       stdout=subprocess.DEVNULL)


def refusal_of(member: Member) -> str:
    member.start()
    assert member.process and member.process.wait(60) == 1, member.log()
    return member.log().splitlines()[-1]


def value_at(member: Member) -> str:
    return member.verb('get', 'k', '--print-value-only').strip()


def snapshot_with(site: Site, value: str, alarm: str = '') -> Path:
    member, file = started(site.members(value))[0], site.folder / f'{value}.db'
    member.put('k', value)
    if alarm:
        member.call('maintenance/alarm', action='ACTIVATE', alarm=alarm, memberID=5)
    member.verb('snapshot', 'save', file)
    stop(member.process)
    return file


def restore_with_etcdctl(file: Path, member: Member, to: Path) -> None:
    execute('env', 'ETCDCTL_API=3', 'etcdctl', 'snapshot', 'restore', file, *member.identity(), '--data-dir', to)


def a_restored_member_directory_is_not_passed_over() -> None:
    with Site() as site:
        files = {value: snapshot_with(site, value) for value in ('first', 'second')}
        for name, flags in (('plain', []), ('apart', ['--wal-dir', str(site.folder / 'wal')])):
            member = started(site.members(name, flags=flags))[0]
            for age, (value, file) in enumerate(files.items()):
                member.put('k', 'bad')
                stop(member.process)
                scratch = site.folder / f'{name}-{value}'
                restore_with_etcdctl(file, member, scratch)
                os.utime(scratch / 'member/snap/db', (age, age))  # both restores may fall into one second
                shutil.rmtree(member.data / 'member', ignore_errors=True)
                (scratch / 'member').rename(member.data / 'member')
                assert f'{member.data}/member holds data of etcd' in refusal_of(member)
                follow(refusal_of(member))
                for _ in range(2):
                    assert value_at(started([member])[0]) == value
                    stop(member.process)
                started([member])
            stop(member.process)
        kept = site.members('kept')[0]
        kept.data = site.folder / 'plain0/replaced'
        assert value_at(started([kept])[0]) == 'bad'


def what_root_writes_belongs_to_the_service() -> None:
    with Site() as site:
        file = snapshot_with(site, 'saved')
        site.folder.chmod(0o755)
        program = shutil.copy(QUORATE, site.folder)
        for name in ('restored', 'imported', 'below', 'forced'):
            home, log = site.folder / name, site.folder / f'{name}-log'
            for directory in (home, log):
                directory.mkdir()
                os.chown(directory, SERVICE, SERVICE)
            (home / 'notes').write_text("root's own")
            if name == 'below':
                log.rmdir()
            member = site.members(name, flags=['--wal-dir', str(log)])[0]
            member.data = home / 'new/data' if name == 'below' else home
            who = [*member.identity(), *member.flags]
            if name == 'imported':
                restore_with_etcdctl(file, member, site.folder / 'etcd')
                execute(QUORATE, 'import', 'etcd', site.folder / 'etcd', *who)
            else:
                execute(QUORATE, 'snapshot', 'restore', file, *who)
            execute(QUORATE, 'key', member.data)
            if name == 'forced':
                stop(started([member], '--force-new-cluster')[0].process)
            roots = [path for path in (*home.rglob('*'), *log.rglob('*')) if path.stat().st_uid != SERVICE]
            assert roots == [home / 'notes'], roots
            service = site.spawn(program, *who, f'--listen-client-urls=http://{member.client}',
                                 f'--listen-peer-urls={member.peer}', user=SERVICE, group=SERVICE, stderr=subprocess.DEVNULL)
            wait_for(f'the service on what was {name}', lambda at=member.client: Gateway(at).get('k') == 'saved')
            stop(service)


class Node:
    """Of two keyspaces."""

    def __init__(self, site: Site, number: int, peers: list[int], more: str = '') -> None:
        self.site, self.config = site, site.folder / f'{number}.toml'
        self.clients = {name: f'127.0.0.1:{free_port()}' for name in 'ab'}
        listed = json.dumps([f'{i + 1}=127.0.0.1:{port}' for i, port in enumerate(peers)])
        self.config.write_text(f'[node]\nid = {number}\ndata = "{site.folder}/n{number}"\npeers = {listed}\n{more}\n' + ''.join(
            f'[[keyspace]]\nname = "{name}"\nprotocol = "{protocol}"\nlisten = "{self.clients[name]}"\n'
            for name, protocol in (('a', 'raft'), ('b', 'paxos'))))

    def restore(self, file: Path, keyspace: str) -> list[str | Path]:
        return ['snapshot', 'restore', file, '--config', self.config, '--keyspace', keyspace]

    def start(self) -> 'subprocess.Popen[str]':
        return self.site.spawn(QUORATE, 'serve', '--config', self.config, stderr=subprocess.DEVNULL)

    def values(self) -> list[str | None]:
        return list(wait_for('both keyspaces', lambda: [Gateway(at).get('k') for at in self.clients.values()], 60))


def keyspaces_are_restored_one_by_one_in_any_order() -> None:
    with Site() as site:
        files = {name: snapshot_with(site, name) for name in 'ab'}
        peers = [free_port(), free_port()]
        nodes = [Node(site, 1, peers), Node(site, 2, peers, f'log = "{site.folder}/log"')]
        for node, (first, second) in zip(nodes, ('ab', 'ba'), strict=True):
            assert f"'{second}' is not restored" in warnings_of(*node.restore(files[first], first))
            assert f"'{second}' is not restored" in execute(QUORATE, 'serve', '--config', node.config, fails=True)
            assert 'there already' in execute(QUORATE, *node.restore(files[second], first), fails=True)
            assert warnings_of(*node.restore(files[second], second)) == ''
        for node in nodes:
            node.start()
        assert [node.values() for node in nodes] == [['a', 'b']] * 2


def a_keyspace_begins_empty_only_when_told_to() -> None:
    with Site() as site:
        file, node = snapshot_with(site, 'a'), Node(site, 1, [free_port()])
        follow(warnings_of(*node.restore(file, 'a')))
        process = node.start()
        assert node.values() == ['a', None]
        stop(process)
        assert not (site.folder / 'n1/empty-b').exists(), 'the consent would hold for a later restore too'
        shutil.rmtree(site.folder / 'n1/state/b')
        assert 'there already' in execute(QUORATE, *node.restore(file, 'b'), fails=True), 'the node has run'


def a_restore_with_its_log_apart_runs_again_after_a_crash() -> None:
    with Site() as site:
        files = {name: snapshot_with(site, name) for name in 'ab'}
        node = Node(site, 1, [free_port()], f'log = "{site.folder}/log"')
        warnings_of(*node.restore(files['a'], 'a'))
        (site.folder / 'n1/restoring').mkdir()  # as a crash leaves it, once the log is being written
        (site.folder / 'n1/restoring/log-apart').symlink_to(site.folder / 'log')
        for name in 'ab':
            warnings_of(*node.restore(files[name], name))
        node.start()
        assert node.values() == ['a', 'b']


def an_alarm_that_comes_along_is_named() -> None:
    with Site() as site:
        for alarm in ('NOSPACE', 'CORRUPT'):
            file, (member,) = snapshot_with(site, alarm, alarm), site.members(f'after-{alarm}')
            etcd = site.folder / f'{alarm}.etcd'
            restore_with_etcdctl(file, member, etcd)
            for words in (['import', 'etcd', str(etcd), '--to', f'{etcd}.db'],
                          ['import', 'etcd', str(etcd), '--data-dir', f'{etcd}.node'],
                          ['snapshot', 'restore', str(file), *member.identity()]):
                told = warnings_of(*words)
                assert told.count(f'alarm {alarm}') == 1, told
            member.start()
            wait_for('the alarm', lambda m=member: m.call('maintenance/alarm').get('alarms'))
            member.verb('put', 'k', 'v', fails=True)
            member.verb(*re.findall('`quorate (.*?)`', told)[0].split())
            member.verb('put', 'k', 'v')


if __name__ == '__main__':
    sys.exit(run([a_restored_member_directory_is_not_passed_over, keyspaces_are_restored_one_by_one_in_any_order,
                  a_keyspace_begins_empty_only_when_told_to, a_restore_with_its_log_apart_runs_again_after_a_crash,
                  an_alarm_that_comes_along_is_named] +
                 ([what_root_writes_belongs_to_the_service] if os.geteuid() == 0 else [])))
