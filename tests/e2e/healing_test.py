#!/usr/bin/env python3
"""Keyspaces under PBFT and HotStuff heal, as real processes: after a missed change, damage, and by learners."""
import glob
import os
import shutil
import sys
import urllib.request

from cluster import Gateway, b64, run, stop, wait_for
from traitors_test import Node, machines, vote


def begin(nodes: list[Node], protocol: str, settings: str = '') -> None:
    for node in nodes:
        node.start(nodes, protocol, settings=settings)
    for node in nodes:
        node.put(f'k{node.id}', 'v')


def a_member_that_missed_a_change_is_not_waited_for(first: str, second: str) -> None:
    """Node 3 dies before it has written what it executed last. So nodes 2 and 3 may come back with two states."""
    with machines(4) as nodes:
        begin(nodes, first)
        nodes[3].kill()
        vote(nodes, 'keyspace', 'set', 'default', '--protocol', second)
        for node in nodes[:3]:
            wait_for('the change', lambda: 'generation 1' in node.log())  # noqa: B023
        nodes[1].put('last', 'v')
        nodes[2].kill()
        nodes[0].kill()
        stop(nodes[1].process)
        for node in nodes[1:]:
            node.start(nodes, first)
        nodes[3].put('needed', 'now')
        assert [nodes[2].get(key) for key in ('k4', 'last', 'needed')] == ['v', 'v', 'now']


def pbft_goes_on_with_a_member_that_missed_a_change() -> None:
    a_member_that_missed_a_change_is_not_waited_for('hotstuff', 'pbft')


def hotstuff_goes_on_with_a_member_that_missed_a_change() -> None:
    a_member_that_missed_a_change_is_not_waited_for('pbft', 'hotstuff')


def spoil_votes(node: Node) -> None:
    """Two batches in the midst of the log, so that nothing tells what they held."""
    with open(max(glob.glob(os.path.join(node.data, 'log', 'wal-*'))), 'r+b') as file:
        file.seek(2048)
        file.write(b'\xff' * 2048)


def lose_state(node: Node) -> None:
    shutil.rmtree(os.path.join(node.data, 'state', 'default'))


def repairs_itself(protocol: str) -> None:
    with machines(4) as nodes:
        begin(nodes, protocol)
        for number in range(10):
            nodes[3].put('before', str(number))
        for repairs, damage in enumerate((spoil_votes, lose_state), 1):
            stop(nodes[3].process)
            damage(nodes[3])
            nodes[0].put('meanwhile', str(repairs))
            nodes[3].start(nodes, protocol)
            wait_for('the repair', lambda: nodes[3].log().count('this node is repaired') == repairs, 60)  # noqa: B023
            assert nodes[3].get('meanwhile') == str(repairs)
        nodes[1].kill()
        nodes[3].put('needed', 'now')
        assert [nodes[3].get(key) for key in ('k1', 'before')] == ['v', '9']


def pbft_repairs_a_log_and_a_state() -> None:
    repairs_itself('pbft')


def hotstuff_repairs_a_log_and_a_state() -> None:
    repairs_itself('hotstuff')


def a_learner_is_promoted(protocol: str) -> None:
    with machines(5) as nodes:
        *first, new = nodes
        begin(first, protocol)
        first[3].kill()  # five voters could not do without it and the newcomer
        told = vote(first, 'member', 'add', 'n5', '--peer-urls', 'http://' + new.peer, '--learner')
        (new.id,) = wait_for(f'a fifth member ({told})', lambda: first[1].members() - {1, 2, 3, 4})
        first[2].put('without', 'the learner')
        promote = ('member', 'promote', f'{new.id:x}')
        assert 'in sync with leader' in first[0].ask(*promote)
        assert 'learners under Byzantine protocols' in first[0].ask('downgrade', 'validate', '0.2')
        new.start(nodes, protocol, join=True)
        new.put('at', 'the learner')
        assert new.get('without') == 'the learner'

        def votes() -> bool:
            for node in first[:2]:
                node.ask(*promote)
            listed = Gateway(first[0].client).call('/v3/cluster/member/list', {})['members']
            return not any(member.get('isLearner') for member in listed)
        wait_for('the promotion', votes, 60)
        first[2].put('needed', 'now')
        assert new.get('needed') == 'now'


def pbft_has_learners() -> None:
    a_learner_is_promoted('pbft')


def hotstuff_has_learners() -> None:
    a_learner_is_promoted('hotstuff')


def syncs(node: Node) -> str:
    with urllib.request.urlopen(f'http://{node.client}/metrics', timeout=10) as page:
        return next(line for line in page.read().decode().splitlines()
                    if line.startswith('etcd_disk_wal_fsync_duration_seconds_count'))


def an_idle_lease_rests() -> None:
    with machines(4) as nodes:
        begin(nodes, 'hotstuff', 'resting_clock = true\n')
        gateway = Gateway(nodes[1].client, 30)
        lease = gateway.call('/v3/lease/grant', {'TTL': 3600})['ID']
        seen: list[str] = []

        def rests() -> bool:
            seen.append(syncs(nodes[1]))
            return seen.count(seen[-1]) > 8
        wait_for('four seconds without a sync', rests, 60, 0.5)
        wait_for('the rest to count', lambda: int(gateway.call('/v3/lease/timetolive', {'ID': lease})['TTL']) <= 3596)
        short = gateway.call('/v3/lease/grant', {'TTL': 3})['ID']
        gateway.call('/v3/kv/put', {'key': b64('leased'), 'value': b64('v'), 'lease': short})
        wait_for('a lease to end', lambda: gateway.get('leased', serializable=True) is None, 60)
        assert 'resting clocks' in nodes[0].ask('downgrade', 'validate', '0.2')


if __name__ == '__main__':
    tests = [pbft_goes_on_with_a_member_that_missed_a_change, hotstuff_goes_on_with_a_member_that_missed_a_change,
             pbft_repairs_a_log_and_a_state, hotstuff_repairs_a_log_and_a_state, pbft_has_learners,
             hotstuff_has_learners, an_idle_lease_rests]
    sys.exit(run([test for test in tests if all(word in test.__name__ for word in sys.argv[1:])]))
