#!/usr/bin/env python3
"""The conformance cases and the generated sequences, on a keyspace that is split every few keys.

Revisions are compared by their order. The cases are held against what etcd answered, the sequences against etcd itself.
"""
import os
import re
import sys
import types
from collections.abc import Callable
from typing import Any

from cluster import ROOT, run
from etcd_sequences_test import Sequence, comparable
from gapless import Gapless
from members import DEBIAN_ETCD, Json, Member, Site, started

sys.path.insert(0, os.path.join(ROOT, 'tests', 'conformance'))
import conformance  # noqa: E402
import normalise  # noqa: E402

CUTS = ['a/2', 'b', 'c', 'c/z', 'e', 'k', 'k2', 'm', 'p', 'w']


def translated(value: Any, change: Callable[[int], int], name: str = '') -> Any:
    if isinstance(value, dict):
        return {field: translated(each, change, field) for field, each in value.items()}
    if isinstance(value, list):
        return [translated(each, change) for each in value]
    return type(value)(change(int(value))) if name == 'revision' or name.endswith('_revision') else value


class ShardedSequence(Sequence):
    def __init__(self, site: Site, seed: int) -> None:
        super().__init__(site, DEBIAN_ETCD, seed)
        self.revisions = Gapless(lambda requests: self.ours.stream('watch', requests, self.root_token()))

    def root_token(self) -> str:
        if (self.ours, 'root') not in self.tokens:
            self.ours.log_in()
            self.tokens[self.ours, 'root'] = self.ours.token
        return self.tokens[self.ours, 'root']

    def ask(self, member: Member, user: str, path: str, request: Json) -> Json:
        if member is not self.ours:
            return super().ask(member, user, path, request)
        self.revisions.learn()
        answer = super().ask(member, user, path, translated(request, self.revisions.real))
        if path.startswith('auth/') and 'code' not in answer:
            self.tokens.pop((member, 'root'), None)
        counted: Json = translated(answer, self.revisions.counted)
        return counted


def sequences(seed: int) -> Callable[[], None]:
    def test() -> None:
        with Site() as site:
            sequence = ShardedSequence(site, seed)
            ours = sequence.ours
            for users, words in ((False, ('split', 'a/2', 'c')), (False, ('split', 'a/1', 'b', 'd')), (seed % 2 == 1, ('merge', 'c'))):
                sequence.send(40, with_users=False)
                ours.verb('shard', *words)
                sequence.send(400 if users else 100, with_users=users)
            # etcd itself takes the snapshot of all shards back.
            ours.log_in()
            ours.verb('snapshot', 'save', site.folder / 'ours.db')
            [back] = site.members('back', 1, DEBIAN_ETCD, ['--heartbeat-interval=10', '--election-timeout=100'])
            assert site.spawn('etcdctl', 'snapshot', 'restore', site.folder / 'ours.db', *back.identity(), stderr=-3).wait() == 0
            started([back])[0].log_in()
            sequence.etcd.log_in()
            assert back.records() == ours.records() and back.revision() == ours.revision()
            assert translated(back.records(), sequence.revisions.counted) == sequence.etcd.records()
            assert comparable(back.post('lease/leases', {})) == comparable(ours.post('lease/leases', {}))
    test.__name__ = f'sequence_{seed}'
    return test


class ShardedRunner(conformance.Runner):
    revisions: Gapless
    base: int

    def expand(self, text: str) -> str:
        self.revisions.learn()

        def real(match: re.Match[str]) -> str:
            start, by = self.revisions.known if match[1] == 'rev' else self.base, int(match[2] or 0)
            return str(self.revisions.real(self.revisions.counted(start) + by))
        return str(super().expand(re.sub(r'\{(rev|base)([+-]\d+)?\}', real, text)))


def the_conformance_cases() -> None:
    with Site() as site:
        members = started(site.members('n', 3, flags=['--heartbeat-interval=100', '--election-timeout=1000']))
        members[0].verb('shard', 'split', *CUTS)
        revisions = Gapless(lambda requests: members[0].stream('watch', requests))

        class Normaliser(normalise.Normaliser):
            def revision(self, value: Any) -> Any:
                counted = revisions.counted(int(value)) - revisions.counted(self.base) + self.base
                return super().revision(type(value)(counted)) if int(value) > 0 else value
        conformance.Normaliser = Normaliser  # type: ignore[misc, attr-defined]
        runner = ShardedRunner(types.SimpleNamespace(endpoints=[each.client for each in members]), 'etcdctl', 'etcdctl', str(site.folder))
        runner.revisions = revisions
        cases = os.path.join(conformance.HERE, 'cases')
        counts = [conformance.compare(runner, os.path.join(cases, name), 'etcdctl', False) for name in sorted(os.listdir(cases))]
        print(f'{sum(passed for passed, _ in counts)} cases')
        assert not any(failed for _, failed in counts)


if __name__ == '__main__':
    sys.exit(run([each for each in (sequences(1), sequences(2), the_conformance_cases) if ''.join(sys.argv[1:2]) in each.__name__]))
