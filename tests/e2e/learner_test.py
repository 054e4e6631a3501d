#!/usr/bin/env python3
"""A learner serves clients as a follower does, under each protocol that has learners."""
import sys
from collections.abc import Callable

from cluster import b64, run, wait_for
from members import Site, endpoints_of, execute, started


def a_learner_serves(protocol: str) -> None:
    with Site() as site:
        flags = ['--protocol', protocol]
        [voter], [learner] = started(site.members('voter', flags=flags)), site.members('learner', flags=flags)
        voter.enable_users()
        voter.call('cluster/member/add', peerURLs=[learner.peer], isLearner=True)
        learner.peers = [voter, learner]
        started([learner], '--initial-cluster-state=existing')
        learner.log_in()
        assert learner.token and learner.call('maintenance/status')['isLearner']

        events = learner.stream('watch', {'create_request': {'key': b64('k')}})
        assert next(events)['result']['created']
        lease = learner.call('lease/grant', TTL=600)['ID']
        learner.put('k', 'first', lease)
        assert next(events)['result']['events'][0]['kv']['value'] == b64('first')
        assert learner.post('lease/keepalive', {'ID': lease})['result']['TTL'] == '600'
        learner.call('lock/lock', name=b64('l'), lease=lease)
        for number in range(20):
            revision = voter.put('k', str(number))['header']['revision']
            assert learner.call('kv/range', key=b64('k'))['kvs'][0]['mod_revision'] == revision
        for _ in range(4):
            execute('etcdctl', '--endpoints', endpoints_of([learner, voter]), '--user=root:secret', '--dial-timeout=30s',
                    '--command-timeout=30s', 'put', 'k', 'v')
        own = learner.call('maintenance/status')['header']['member_id']
        wait_for('the promotion', lambda: learner.call('cluster/member/promote', ID=own))


def under(protocol: str) -> Callable[[], None]:
    def test() -> None:
        a_learner_serves(protocol)
    test.__name__ = f'a_learner_serves_under_{protocol}'
    return test


if __name__ == '__main__':
    sys.exit(run([under(protocol) for protocol in ('raft', 'multi_paxos', 'zab', 'paxos')]))
