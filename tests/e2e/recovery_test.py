#!/usr/bin/env python3
"""Every model and every kind of keyspace through backup, the loss of its majority, `quorate recover` and restore. The
commands are those that the messages and docs/guide/recovery.md advise. Arguments choose tests by a part of their name."""
import contextlib
import re
import shutil
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from cluster import QUORATE, ROOT, Gateway, b64, free_port, run, stop, wait_for
from members import execute
from outage import LONG, Kind, Load, Site, Store, advised, contents, quorate
from pool import Node, Pool

PAGE = Path(ROOT, 'docs/guide/recovery.md').read_text()
FORCE = '--force-new-cluster'
ETCD = Kind('etcd', 'raft')

# Every quorum of a Byzantine protocol has three of four members, so two survivors have every acknowledged write.
KINDS = [
    ETCD, Kind('zookeeper', 'zab'), Kind('consul', 'multi_paxos'), Kind('redis', 'paxos'), Kind('ethereum', 'raft'),
    Kind('etcd', 'raft', shards=True), Kind('redis', 'gossip'),
    Kind('etcd', 'pbft', nodes=4, survivors=2), Kind('ethereum', 'hotstuff', nodes=4, survivors=2),
    Kind('ethereum', 'pow'), Kind('ethereum', 'pos'), Kind('ethereum', 'dpos'),
]


def grow(site: Site, first: Node, advice: str) -> Node:
    """Adds a node as `quorate recover` has advised."""
    if 'serve --join' in advice:
        new = site.joiner('new', 9, advice, site.ask(first, *advised(advice, 'node token')).strip())
    elif site.kind.is_chain:
        new = site.node('new', 2, (1, 2), join=True)
        Path(new.data).mkdir()
        for file in re.findall(r'Copy (\S+) into', advice):
            shutil.copy(file, new.data)
    else:
        new = site.node('new', 9, (1,), join=True)
        site.ask(first, *advised(advice, 'member add', NAME=new.name, URL=f'http://{new.host}:{site.peer}'))
    site.start(new)
    if 'member promote' in advice:
        site.ask(first, *advised(advice, 'member promote', NAME=new.name))
    return new


def check_restored(site: Site, name: str, backup: Path, written: list[int]) -> None:
    node = site.node(name, 1, (1,))
    quorate(*advised(PAGE, 'snapshot restore', **{'backup.db': str(backup), 'node1.toml': node.data + '.toml'}))
    site.start(node)
    site.store(node).check(written)
    node.kill()


def survives(kind: Kind) -> None:
    with Site(kind) as site:
        first, *others = survivors = site.nodes[:kind.survivors]
        lost = site.nodes[kind.survivors:]
        online, offline = site.folder / 'online.db', site.folder / 'offline.db'
        site.start(*site.nodes)
        with Load(site.store(first), 0) as load:
            load.more()
            if kind.shards:
                site.ask(first, 'shard', 'split', 'm', 'z')
            backed_up = load.more()
            site.ask(first, 'snapshot', 'save', str(online))
            load.more()
            for node in lost:
                node.kill()
            stop(first.process)
            for node in others:
                node.kill()
        written = load.acknowledged

        before = [contents(node.data) for node in survivors]
        directories = [word for node in survivors for word in ('--data-dir', node.data)]
        assert 'may be behind' in quorate('snapshot', 'save', offline, *directories)
        recover = ('recover', '--config', first.data + '.toml', *(node.data for node in others))
        plan = quorate(*recover, '--dry-run')
        assert f'default ({kind.model}, {kind.protocol})' in plan and 'Keeps nothing' not in plan, plan
        assert ('You trust' in plan) == (kind.survivors == 2 or kind.is_chain), plan
        assert [contents(node.data) for node in survivors] == before
        advice = quorate(*recover, given='yes\n')
        assert [contents(node.data) for node in others] == before[1:]

        first.arguments = advised(advice, 'serve --config')[1:]
        site.start(first, lost[0])  # an old member returns with its data
        site.store(first).check(written)
        with Load(site.store(first), 100_000) as load:
            load.more()
            wait_for('the old member to be refused', lambda: 'cluster' in lost[0].log().rpartition(', start 2')[2], LONG)
            lost[0].kill()
            new = grow(site, first, advice)
            recovered = written + load.more()
        with Load(site.store(new), 200_000) as load:
            recovered += load.more()
        site.store(new).check(recovered)
        first.kill()
        new.kill()

        check_restored(site, 'online', online, backed_up)
        check_restored(site, 'offline', offline, written)


def the_flag_is_enough(kind: Kind) -> None:
    with Site(kind) as site:
        first = site.nodes[0]
        site.start(*site.nodes)
        with Load(site.store(first), 0) as load:
            load.more()
            if kind.shards:
                site.ask(first, 'shard', 'split', 'm')
            load.more()
            site.lose(*site.nodes[1:])
            stop(first.process)
        first.arguments.append(FORCE)
        site.start(first)
        site.store(first).check(load.acknowledged)
        with Load(site.store(first), 100_000) as load:
            load.more()


def what_the_survivors_voted_for_is_kept(kind: Kind) -> None:
    """The member that answers clients is lost, so the others may have voted for a write and not executed it."""
    with Site(kind) as site:
        first, second, *_, last = site.nodes
        site.start(*site.nodes)
        with contextlib.ExitStack() as stack:
            loads = [stack.enter_context(Load(site.store(last), 100_000 * number)) for number in range(6)]
            loads[0].more()
            for node in site.nodes:
                node.process.kill()
        for node in site.nodes:
            node.kill()
        assert re.search(r'You trust n1 and n2\..* n. confirms it', quorate('recover', first.data, second.data, '--yes'))
        site.start(first)
        site.store(first).check(number for load in loads for number in load.acknowledged)


def survivors_that_contradict_each_other_are_refused() -> None:
    """Two lives of one cluster stand for a member that lies."""
    with Site(Kind('etcd', 'pbft')) as site:
        for life, node in enumerate(site.nodes):
            site.start(*site.nodes)
            for _ in range(5):
                site.ask(node, 'put', 'life', str(life))
            for each in site.nodes:
                each.kill()  # a clean stop would flush the states, and only logs can be compared at any entry
            Path(node.data).rename(site.folder / f'life{life}')
            shutil.rmtree(site.nodes[1 - life].data)
        assert 'one of them lies' in quorate('recover', site.folder / 'life0', site.folder / 'life1', '--yes', fails=True)


def a_damaged_copy_gives_way_to_the_next_best() -> None:
    with Site(ETCD, 'flush_after_entries = 100') as site:
        damaged, other = site.nodes
        site.start(*site.nodes)
        site.ask(damaged, 'put', 'first', 'v')
        for number in range(250):
            site.store(damaged).write(number)
        stop(damaged.process, other.process)
        tables = list(Path(damaged.data, 'state').rglob('*.sst'))
        assert tables
        for table in tables:
            table.write_bytes(bytes(64) + table.read_bytes()[64:])
        assert 'can not be used' in quorate('serve', *damaged.arguments, FORCE, fails=True)
        plan = quorate('recover', damaged.data, other.data, '--yes')
        assert 'from n2' in plan and "the copy of 'default' can not be used" in plan, plan
        site.start(damaged)
        site.store(damaged).check(range(250))


def a_pool_goes_on_at_a_node_that_joined() -> None:
    with Site(Kind('etcd', 'raft', nodes=1)) as site:
        [founder] = site.nodes
        site.start(founder)
        advice = f'`quorate serve --join {founder.host}:{site.peer} --data DIR --token TOKEN`'
        survivor = site.joiner('survivor', 2, advice, site.ask(founder, 'node', 'token').strip())
        site.start(survivor)
        site.ask(founder, 'keyspace', 'set', 'default', '--replicas', '2')
        ports = {kind: free_port() for kind in (Kind('zookeeper', 'zab'), Kind('redis', 'gossip'), Kind('etcd', 'paxos'))}
        for kind, port in ports.items():
            site.ask(founder, 'keyspace', 'create', kind.model, '--port', str(port), '--model', kind.model,
                     '--protocol', kind.protocol, '--replicas', '2')

        def replicas_are(at: Node, *names: str) -> bool:
            shown = (site.ask(at, 'keyspace', 'show', name) for name in ('default', *(kind.model for kind in ports)))
            lines = (re.search(r'^replicas +(.*) \(2 wanted', each, re.MULTILINE) for each in shown)
            return all(line and sorted(line[1].split(', ')) == sorted(names) for line in lines)

        def stores(at: Node) -> list[Store]:
            return [site.store(at), *(site.store(at, port, kind.model) for kind, port in ports.items())]

        wait_for('two replicas of each', lambda: replicas_are(founder, 'n1', 'survivor'), LONG)
        written = []
        for store in stores(survivor):
            with Load(store, 0) as load:
                load.more()
            written.append(load.acknowledged)
        founder.kill()
        stop(survivor.process)

        backup = site.folder / 'backup'
        assert '--keyspace' in quorate('snapshot', 'save', backup, '--data-dir', survivor.data, fails=True)
        names = {'/var/lib/quorate': survivor.data, 'backup': str(backup), 'orders': 'redis', 'orders.db': f'{backup}.db'}
        quorate(*advised(PAGE, 'snapshot save backup --all', **names))
        quorate(*advised(PAGE, 'snapshot save orders.db', **names))
        advice = quorate(*advised(PAGE, 'recover /var/lib/quorate', **names), '--yes')
        site.start(founder, survivor)  # the founder is of the old cluster, and still the survivor's seed
        new = grow(site, survivor, advice)
        wait_for('the replicas to grow back', lambda: replicas_are(survivor, 'new', 'survivor'), LONG)
        for store, numbers in zip(stores(new), written, strict=True):
            store.check(numbers)

        site.lose(founder, survivor)
        stop(new.process)
        new.arguments.append(FORCE)
        site.start(new)
        for store, numbers in zip(stores(new), written, strict=True):
            store.check(numbers)
        new.kill()

        restored = site.node('restored', 1, (1,))
        quorate('snapshot', 'restore', backup, '--config', restored.data + '.toml')
        site.start(restored)
        for store, numbers in zip(stores(restored), written, strict=True):
            store.check(numbers)


def the_furthest_directory_counts_and_a_damaged_one_is_named() -> None:
    with Site(Kind('etcd', 'raft', nodes=3)) as site:
        behind, ahead, other = site.nodes
        site.start(*site.nodes)
        site.ask(behind, 'put', 'a1', 'v')
        behind.kill()
        site.ask(ahead, 'put', 'a2', 'v')
        assert 'Stop the node first' in quorate('recover', behind.data, ahead.data, '--yes', fails=True)
        assert 'Stop the node first' in quorate('snapshot', 'save', site.folder / 'b', '--data-dir', ahead.data, fails=True)
        ahead.kill()
        other.kill()
        assert 'nothing was changed' in quorate('recover', behind.data, given='no\n', fails=True)
        assert not Path(behind.data, 'old-cluster').exists()

        shutil.rmtree(Path(other.data, 'log'))
        assert '--log-is-lost' in quorate('recover', behind.data, other.data, '--dry-run', fails=True)
        plan = quorate('recover', behind.data, other.data, ahead.data, '--log-is-lost', '--yes')
        assert 'from n2' in plan and 'Writes that only n3 had' in plan and f'flushed states of {other.data}' in plan, plan
        assert 'directories of one cluster' in quorate('recover', behind.data, ahead.data, '--dry-run', fails=True)
        old = contents(Path(behind.data, 'old-cluster/log'))
        quorate('recover', behind.data, '--yes')
        assert sorted(old.values()) == sorted(contents(Path(behind.data, 'old-cluster.1/log')).values())
        site.start(behind)
        site.store(behind).check([1, 2])
        behind.kill()

        elsewhere = site.node('elsewhere', 5, (5,))
        quorate('recover', '--config', elsewhere.data + '.toml', ahead.data, '--yes')
        site.start(elsewhere)
        site.store(elsewhere).check([1, 2])


def shards_come_from_several_nodes_with_their_transactions_and_leases() -> None:
    with Site(Kind('etcd', 'raft', nodes=3), 'shard_replicas = 1') as site:
        first = site.nodes[0]
        site.start(*site.nodes)
        site.ask(first, 'put', 'a0', 'before the shards')
        site.ask(first, 'shard', 'split', 'm', 'z')
        client = Gateway(f'{first.host}:{site.port}', 30)
        lease = client.call('/v3/lease/grant', {'TTL': 600})['ID']
        client.call('/v3/kv/txn', {'success': [{'request_put': {'key': b64(key), 'lease': lease}} for key in ('a1', 'm2', 'z3')]})
        client.put('m4', 'deleted')
        client.call('/v3/kv/deleterange', {'key': b64('m4')})
        everything = {'key': 'AA==', 'range_end': 'AA=='}
        before = client.call('/v3/kv/range', everything)
        stop(*(node.process for node in site.nodes))
        assert 'No directory has shard' in quorate('recover', first.data, '--dry-run')
        assert '3 of 3 shards' in quorate('recover', *(node.data for node in site.nodes), '--yes')
        site.start(first)
        site.store(first).check([0, 1, 2, 3])
        client = Gateway(f'{first.host}:{site.port}', 30)
        assert client.call('/v3/kv/range', everything)['kvs'] == before['kvs']
        assert int(client.put('z5', 'v')['header']['revision']) > int(before['header']['revision'])
        client.call('/v3/lease/revoke', {'ID': lease})
        assert site.store(first).missing(range(6)) == {1, 2, 3, 4}


def an_interrupted_recovery_is_finished() -> None:
    """The exchange is cut off after each of its renames. `recover` and a start take turns to finish it."""
    with Site(Kind('etcd', 'raft', nodes=1)) as site:
        [node] = site.nodes
        site.start(node)
        site.ask(node, 'put', 'a1', 'v')
        stop(node.process)
        quorate('recover', node.data, '--yes')
        data, done = Path(node.data), site.folder / 'done'
        data.rename(done)
        names = ('identity', 'log', 'state')
        for step in range(2 * len(names)):
            shutil.copytree(done, data)
            moving_out = step < len(names)
            new = (data / 'new-cluster.done').rename(data / ('new-cluster.built' if moving_out else 'new-cluster.moving'))
            for name in names if moving_out else names[step - len(names):]:
                (data / name).rename(new / name)
            for name in names[step:]:
                (data / 'old-cluster' / name).rename(data / name)
            if step % 2:
                assert 'It is finished now' in quorate('recover', data, '--yes')
            site.start(node)
            site.store(node).check([1])
            node.kill()
            assert (data / 'old-cluster/identity').read_text() == (done / 'old-cluster/identity').read_text()
            shutil.rmtree(data)


def a_keyspace_that_was_never_flushed_keeps_its_login() -> None:
    """Its first users are in no log entry. The log is named separately, although it is in the data directory."""
    root = ('--user', 'root:pw')
    with tempfile.TemporaryDirectory() as folder, Pool(folder, 1, keyspace='bcrypt_cost = 4\n') as pool:
        pool.do('user', 'add', 'root:pw')
        pool.do('auth', 'enable')
        port, node = free_port(), pool['n1']
        pool.do(*root, 'keyspace', 'create', 'orders', '--port', str(port))
        orders = f'{node.host}:{port}'
        pool.do(*root, 'user', 'add', 'app:secret', endpoints=orders)
        pool.do(*root, 'put', 'order', 'tea', endpoints=orders)
        node.kill()
        execute(QUORATE, 'recover', node.data, '--wal-dir', node.data + '/log', '--yes')
        node.start()
        wait_for('the order', lambda: 'tea' in pool.verb(*root, 'get', 'order', endpoints=orders).stdout, LONG)
        assert 'user name is empty' in pool.refused('get', 'order', endpoints=orders)


def for_kind(test: Callable[[Kind], None], kind: Kind) -> Callable[[], None]:
    def its() -> None:
        test(kind)
    its.__name__ = f'{test.__name__}[{kind}]'
    return its


def main() -> int:
    forced = [Kind('etcd', 'raft', shards=True), Kind('redis', 'gossip'), Kind('redis', 'pbft', nodes=4), Kind('ethereum', 'pos')]
    tests = [*(for_kind(survives, kind) for kind in KINDS), *(for_kind(the_flag_is_enough, kind) for kind in forced),
             *(for_kind(what_the_survivors_voted_for_is_kept, Kind('etcd', name, nodes=4)) for name in ('pbft', 'hotstuff')),
             survivors_that_contradict_each_other_are_refused, a_damaged_copy_gives_way_to_the_next_best,
             a_pool_goes_on_at_a_node_that_joined, the_furthest_directory_counts_and_a_damaged_one_is_named,
             shards_come_from_several_nodes_with_their_transactions_and_leases, an_interrupted_recovery_is_finished,
             a_keyspace_that_was_never_flushed_keeps_its_login]
    return int(run([test for test in tests if not sys.argv[1:] or any(part in test.__name__ for part in sys.argv[1:])]))


if __name__ == '__main__':
    sys.exit(main())
