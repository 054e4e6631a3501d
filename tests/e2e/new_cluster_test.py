#!/usr/bin/env python3
"""--force-new-cluster: one member goes on after the others are lost."""
import contextlib
import subprocess
import sys

from cluster import QUORATE, STEADY, Gateway, free_port, run, serving, stop, wait_for
from members import Member, Site, Writer, execute, leader_of, started

FORCE = '--force-new-cluster'


def names(member: Member) -> list[str]:
    return sorted(each.get('name', '') for each in member.call('cluster/member/list')['members'])


def a_survivor_goes_on_and_grows_again() -> None:
    with Site() as site:
        members = site.members('n', 3, flags=['--snapshot-count=20', *STEADY])
        survivor = members[0]
        survivor.flags += ['--wal-dir', str(site.folder / 'wal')]
        started(members)
        survivor.enable_users()
        survivor.put('leased', lease=survivor.call('lease/grant', TTL=600)['ID'])
        with Writer([survivor], 'k') as writer:
            writer.await_more()
        before = survivor.records()
        for member in members:
            member.kill()
        started([survivor], FORCE)[0].log_in()
        assert survivor.token and survivor.records() == before
        assert 'are lost' in survivor.log() and (survivor.data / 'old-cluster/identity').exists()
        started(members[1:])[0].log_in()
        members[1].put('in the old cluster')
        [fresh] = site.members('fresh', flags=STEADY)
        fresh.peers = [survivor, fresh]
        survivor.call('cluster/member/add', peerURLs=[fresh.peer])
        started([fresh], '--initial-cluster-state=existing')[0].log_in()
        assert fresh.records() == before
        survivor.kill()
        started([survivor], FORCE)[0].log_in()  # a forgotten flag must not drop the new member
        wait_for('both members', lambda: names(survivor) == ['fresh0', 'n0'])


def what_the_survivor_accepted_is_kept() -> None:
    """Of two members, both have accepted each acknowledged write. The follower may not know that it was chosen."""
    for protocol in ('paxos', 'paxos', 'paxos', 'multi_paxos'):
        with Site() as site:
            members = started(site.members('n', 2, flags=['--protocol', protocol, *STEADY]))
            leader = leader_of(members)
            [survivor] = (member for member in members if member is not leader)
            with contextlib.ExitStack() as writing:
                writers = [writing.enter_context(Writer([leader], f'{number}/')) for number in range(8)]
                writers[0].await_more()
                survivor.kill()
                leader.kill()
            started([survivor], FORCE)
            assert not any(writer.missing_at(survivor) for writer in writers), protocol


def every_keyspace_of_a_configuration_is_kept() -> None:
    with Site() as site:
        clients = {protocol: f'127.0.0.1:{free_port()}' for protocol in ('raft', 'paxos', 'multi_paxos', 'zab')}
        config = site.folder / 'node.toml'
        config.write_text(f'[node]\nid = 1\ndata = "{site.folder}/data"\n' + ''.join(
            f'[[keyspace]]\nname = "{name}"\nprotocol = "{name}"\nlisten = "{at}"\n' for name, at in clients.items()))
        assert 'no member\'s data' in execute(QUORATE, 'serve', '--config', config, FORCE, fails=True)
        for life, flags in enumerate(([], [FORCE], [])):
            process = site.spawn(QUORATE, 'serve', '--config', config, *flags, stderr=subprocess.DEVNULL)
            serving(*clients.values())
            for name, client in clients.items():
                assert Gateway(client).keys(name) == {f'{name}{earlier}' for earlier in range(life)}
                Gateway(client).put(f'{name}{life}', 'v')
            stop(process)


def an_exchange_that_was_cut_off_is_finished() -> None:
    with Site() as site:
        [member] = started(site.members('n'))
        member.put('kept')
        member.kill()
        started([member], FORCE)[0].put('new')
        member.kill()
        built = (member.data / 'new-cluster.done').rename(member.data / 'new-cluster.built')
        for name in ('identity', 'log', 'state'):
            (member.data / name).rename(built / name)
        (member.data / 'old-cluster/log').rename(member.data / 'log')
        assert len(started([member])[0].records()) == 2


if __name__ == '__main__':
    sys.exit(run([a_survivor_goes_on_and_grows_again, every_keyspace_of_a_configuration_is_kept,
                  what_the_survivor_accepted_is_kept, an_exchange_that_was_cut_off_is_finished]))
