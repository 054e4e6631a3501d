#!/usr/bin/env python3
"""Ledgers on chains in the real server. With a word, only the tests whose names hold it."""
import functools
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from cluster import QUORATE, Cluster, run, stop, wait_for
from ledger import ETHER, STAKE, Chain, Network, Node, Wallet, WebSocket, genesis_for, quorate, request

ALICE, BOB = Wallet('alice'), Wallet('bob')
COUNTER, NOBODY, ZERO = (f'0x{number:040x}' for number in (0xc0, 0xc4, 0))
# Adds its input to slot 0, logs the sum, and returns it.
GENESIS = genesis_for(ALICE.address, BOB.address, contracts={COUNTER: '5f355f5401805f555f525f3560205fa160205ff3'})
LONG = 180  # seconds


def word(number: int) -> str:
    return f'0x{number:064x}'


def producing(node: Node) -> set[str]:
    return {each['address'] for each in node.chain().get('validators', []) if each['producing']}


def grows(node: Node, blocks: int) -> None:
    goal = wait_for('an answer', lambda: node.call('eth_blockNumber'), LONG)
    wait_for(f'{blocks} more final blocks', lambda: node.number('eth_blockNumber') >= int(goal, 16) + blocks, LONG)


def restart(*nodes: Node) -> None:
    """One by one."""
    for node in nodes:
        stop(node.process)
        node.start()
        wait_for(f'{node.name} to serve', node.serves, LONG)


def last_words(node: Node) -> str:
    """Of a node that refuses to start."""
    node.log.write_text('')
    node.start()
    wait_for('its end', lambda: not node.running(), LONG)
    return node.log.read_text()


def outlives_its_nodes(protocol: str) -> None:
    with Chain(GENESIS, 4, protocol) as network:
        first, second, _, dead = network.start()
        socket = WebSocket(second.port)
        socket.call('eth_subscribe', 'logs', {})
        receipt = first.send(ALICE.sign(0, COUNTER, data=word(5), fee=8))
        assert socket.receive()['params']['result'] == receipt['logs'][0]
        block = first.call('eth_getBlockByHash', receipt['blockHash'], False)
        assert block['miner'] in [network.wallet(node).address for node in network.nodes], block
        assert first.number('eth_getBalance', block['miner'], block['number']) == ETHER + int(receipt['gasUsed'], 16)
        dead.kill()
        assert second.send(ALICE.sign(1, COUNTER, data=word(1)))['logs'][0]['data'] == word(6)
        for node in network.nodes[:3]:
            node.kill()
        network.start()
        assert dead.send(ALICE.sign(2, COUNTER, data=word(1)))['logs'][0]['data'] == word(7)
        assert dead.call('eth_getTransactionReceipt', receipt['transactionHash']) == receipt
        wait_for('the end of its catching up', lambda: dead.call('eth_syncing') is False, LONG)
        assert b'\nquorate_ledger_chain_alarm 0\n' in dead.http('GET', '/metrics')[1]


def work_outlives_its_nodes() -> None:
    outlives_its_nodes('pow')


def stake_outlives_its_nodes() -> None:
    outlives_its_nodes('pos')


def delegates_outlive_their_nodes() -> None:
    outlives_its_nodes('dpos')


def a_new_node_begins_from_a_proven_state() -> None:
    # A receipt may be pruned before a slow client has asked for it. So the state tells.
    def count(node: Node, nonce: int, expected: int) -> None:
        def counted() -> bool:
            node.post(request('eth_sendRawTransaction', ALICE.sign(nonce, COUNTER, data=word(1))))
            return bool(node.call('eth_getStorageAt', COUNTER, '0x0') == word(expected))
        wait_for(f'the sum {expected}', counted, LONG)

    with Chain(GENESIS, 1, 'pos', blockMilliseconds=20) as network:
        [old] = network.start()
        receipt = old.send(ALICE.sign(0, COUNTER, data=word(5)))
        network.settings = 'keep_blocks = 64'
        network.configure()
        restart(old)
        wait_for('pruning', lambda: old.chain()['earliest'] > max(1, int(receipt['blockNumber'], 16)), LONG)
        assert old.call('eth_getTransactionReceipt', receipt['transactionHash']) is None
        assert 'pruned history' in old.refusal('eth_getBalance', NOBODY, '0x1')
        assert 'pruned history' in old.refusal('eth_getLogs', {'fromBlock': '0x0'})
        old.kill()
        new = network.add()
        network.start()
        wait_for('the state', lambda: new.chain()['fetched'], LONG)
        count(new, 1, 6)
        new.kill()
        network.start()
        count(new, 2, 7)


def a_lost_machine_is_replaced_and_a_backup_is_restored() -> None:
    def join(nodes: list[Node], beside: Node) -> None:
        """They get their keys when they have the chain."""
        configs = {node: node.config.read_text().replace('join = false', 'join = true') for node in nodes}
        for node, config in configs.items():
            node.config.write_text(re.sub(r'key_file = .*', '', config))
        network.start()
        goal = beside.chain()['height']
        for node in nodes:
            wait_for(f'{node.name} to have the chain', lambda node=node: node.chain()['height'] >= goal and node.serves(), LONG)
        stop(*(node.process for node in nodes))
        for node, config in configs.items():
            node.config.write_text(config)
        network.start()

    with Chain(GENESIS, 4, 'pos', blockMilliseconds=100) as network:
        first, second, third, lost = network.start()
        receipt = first.send(ALICE.sign(0, COUNTER, data=word(5)))
        lost.kill()
        shutil.rmtree(network.folder / lost.name)
        assert 'give it a new id' in last_words(lost)
        grows(first, 16)
        new = network.add(instead_of=lost)
        restart(first, second, third)
        join([new], first)
        stop(third.process)  # now nothing is final without the new node
        shutil.copytree(network.folder / third.name, network.folder / 'backup')
        assert new.send(ALICE.sign(1, COUNTER, data=word(1)))['logs'][0]['data'] == word(6)
        assert 'node.peers' in first.refusal('quorate_removeMember', f'127.0.0.1:{third.peer}')

        stop(*(node.process for node in network.nodes))
        for node in network.nodes:
            shutil.rmtree(network.folder / node.name)
        shutil.move(network.folder / 'backup', network.folder / third.name)
        join([first, second, new], third)
        assert new.send(ALICE.sign(1, COUNTER, data=word(2)))['logs'][0]['data'] == word(7)
        assert new.call('eth_getTransactionReceipt', receipt['transactionHash']) == receipt
        assert new.number('eth_getBalance', ZERO) == 0


def finality_returns_when_those_who_are_gone_are_dismissed() -> None:
    with Chain(GENESIS, 4, 'pos', blockMilliseconds=60, unbondingSeconds=1) as network:
        first, second, *gone = network.start()
        grows(first, 1)
        stop(*(node.process for node in gone))
        wait_for('the advice', lambda: 'dismissals' in quorate('ledger', 'status', '--endpoints', first.url).stdout, LONG, every=0.5)
        file = network.folder / 'genesis.json'
        genesis = json.loads(file.read_text())

        def dismiss_at(block: int) -> None:
            genesis['config']['quorate']['dismissals'] = [{'block': block, 'validators': [network.wallet(node).address for node in gone]}]
            file.write_text(json.dumps(genesis))

        dismiss_at(1)
        stop(first.process)
        assert 'is final here without it' in last_words(first)
        dismiss_at(second.chain()['height'] + 10)
        restart(first, second)
        assert first.send(ALICE.sign(0, NOBODY, 1))['status'] == '0x1'
        taking = ('ledger', 'withdraw', '--key-file', network.key_file(gone[0]), '--endpoints', first.url)
        wait_for('the stake of one who is back', lambda: quorate(*taking).returncode == 0, LONG, every=0.5)
        assert first.number('eth_getBalance', network.wallet(gone[0]).address) > ETHER
        assert {each['address'] for each in first.chain()['validators']} == {network.wallet(node).address for node in (first, second)}


def validators_join_and_leave_and_a_twin_burns_its_stake() -> None:
    with Chain(GENESIS, 4, 'pos', validators=3, blockMilliseconds=120, unbondingSeconds=1) as network:
        first, second, third, fourth = network.start()
        by = lambda node, *words: quorate('ledger', *words, '--key-file', network.key_file(node), '--endpoints', node.url)
        assert 'None of these nodes' in quorate('ledger', 'stake', '0.1', '--key-file', network.key_file(fourth), '--endpoints', first.url).stderr
        assert 'below minimumStake' in by(fourth, 'stake', '0.001').stderr
        assert 'has 0.1 ether at stake' in by(fourth, 'stake', '0.1').stdout
        assert 'pays out 0.01 ether' in by(third, 'unstake', '0.01').stdout
        wallets = [network.wallet(node).address for node in network.nodes]
        wait_for('the new set', lambda: producing(first) == {*wallets[:2], wallets[3]}, LONG)
        wait_for('its ether', lambda: by(third, 'withdraw').returncode == 0, LONG)
        assert third.number('eth_getBalance', wallets[2]) > ETHER
        assert re.search(rf'(?i)^{wallets[3]}  producing  0.1 ether$', quorate('ledger', 'status', '--endpoints', first.url).stdout, re.M)

        third.kill()
        shutil.copy(network.key_file(second), network.key_file(third))
        network.start()
        wait_for('the burning', lambda: second.number('eth_getBalance', ZERO) == STAKE, LONG)
        wait_for('the set without it', lambda: producing(first) == {wallets[0], wallets[3]}, LONG)
        assert 'has equivocated' in by(second, 'stake', '0.1').stderr


def holders_elect_delegates_and_a_silent_one_loses_its_seat() -> None:
    with Chain(GENESIS, 5, 'dpos', seats=4, missedTurns=8, blockMilliseconds=120) as network:
        first, *_ = nodes = network.start()
        wallets = {network.wallet(node).address: node for node in nodes}
        [waiting] = set(wallets) - wait_for('the seats', lambda: len(seated := producing(first)) == 4 and seated, LONG)
        standing = ('ledger', 'stake', '0', '--key-file', network.key_file(wallets[waiting]), '--endpoints', wallets[waiting].url)
        if any(each['address'] == waiting and each['missed'] for each in first.chain().get('validators', [])):
            quorate(*standing)  # it has started so late that it lost a seat
        (network.folder / 'alice').write_text(ALICE.secret.hex())
        voting = ('ledger', 'vote', '--key-file', network.folder / 'alice', '--endpoints', first.url)
        assert 'no candidate' in quorate(*voting, NOBODY, '0.5').stderr
        assert 'has 0.5 ether at stake, for' in quorate(*voting, waiting, '0.5').stdout
        wait_for('its seat', lambda: waiting in producing(first) and len(producing(first)) == 4, LONG)
        silent = wallets.pop(waiting)
        silent.kill()
        other = next(iter(wallets.values()))
        wait_for('another in its seat', lambda: producing(other) == set(wallets), LONG)
        grows(other, 5)
        network.start()
        # It has missed many blocks, and refuses clients while it catches up.
        wait_for('its stake', lambda: quorate(*standing).returncode == 0, LONG)
        wait_for('its seat again', lambda: waiting in producing(silent), LONG)


def a_reorganisation_of_final_blocks_sounds_the_alarm() -> None:
    with Chain(GENESIS, 2, 'pow', depth=3, blockMilliseconds=40) as network:
        weak, strong = network.nodes
        mining = {node: node.config.read_text() for node in network.nodes}
        # Two miners in touch could fork by chance at this depth. So the weak one mines only when it is alone.
        following = re.sub(r'(miner|hash_rate) = .*\n', '', mining[weak])

        def run_alone(node: Node, config: str) -> None:
            stop(weak.process, strong.process)
            node.config.write_text(re.sub(r'peers = .*', f'peers = "{node.id}=127.0.0.1:{node.peer}"', config))
            restart(node)

        weak.config.write_text(following)
        network.start()
        run_alone(weak, mining[weak])
        grows(weak, 5)
        weak.send(ALICE.sign(0, NOBODY, 1))
        run_alone(weak, following)
        reached = weak.chain()['height']
        run_alone(strong, mining[strong])
        wait_for('more work', lambda: strong.number('eth_blockNumber') > max(60, 3 * reached), LONG)
        stop(strong.process)
        for node, config in ((weak, following), (strong, mining[strong])):
            node.config.write_text(config)
            node.start()
        wait_for('the alarm', lambda: 'ALARM' in weak.call('quorate_status').get('obstacle', ''), LONG)
        assert 'move state/default out' in weak.refusal('eth_getBalance', NOBODY) and weak.http('GET', '/health')[0] == 503
        grows(strong, 30)
        stop(weak.process)
        weak.start()
        wait_for('the alarm again', lambda: b'\nquorate_ledger_chain_alarm 1\n' in weak.http('GET', '/metrics')[1], LONG)
        grows(strong, 10)
        stop(weak.process)
        shutil.move(network.folder / weak.name / 'state' / 'default', network.folder / 'aside')
        network.start()
        assert weak.send(ALICE.sign(0, NOBODY, 2))['status'] == '0x1'
        assert weak.number('eth_getBalance', NOBODY) == 2


def what_does_not_fit_keeps_the_node_from_starting() -> None:
    def refusal(network: Network) -> str:
        return last_words(network.nodes[0])

    for protocol, settings, terms, words in (('pos', 'miner = "0x1"', {}, 'miner and hash_rate are for proof of work'),
                                             ('pos', 'keep_blocks = 5', {}, 'keep_blocks must be 64 or more'),
                                             ('dpos', '', {'depth': 3}, 'config.quorate.depth is not for the protocol dpos')):
        with Chain(GENESIS, 1, protocol, settings, **terms) as chain:
            assert words in refusal(chain), words
    with Network({**GENESIS, 'config': {**GENESIS['config'], 'quorate': {}}}) as log:
        assert 'config.quorate is for chains' in refusal(log)
    with Chain(GENESIS, 1, 'pos') as chain:
        [node] = chain.start()
        grows(node, 1)
        stop(node.process)
        file = chain.folder / 'genesis.json'
        file.write_text(json.dumps({**json.loads(file.read_text()), 'gasLimit': 1_000_000}))
        assert 'began with another genesis' in refusal(chain)


def a_swap_between_work_and_a_log_resumes_after_a_kill() -> None:
    other_genesis: dict[str, Any] = {**GENESIS, 'config': {'chainId': 5, 'cancunTime': 0}}
    with Chain(GENESIS, 1, 'pow') as chain, Network(other_genesis) as log:
        [one], [other] = chain.start(), log.start()
        for name, wallet in (('alice', ALICE), ('bob', BOB)):
            (chain.folder / name).write_text(wallet.secret.hex())

        def own(name: str, giving: Node, getting: Node) -> list[str]:
            return ['--endpoints', giving.url, '--other', getting.url, '--key-file', str(chain.folder / name),
                    '--journal', str(chain.folder / f'{name}.swap')]

        offering = ['ledger', 'swap', BOB.address, '0.25', '0.5', '--window', '40s', *own('alice', one, other)]
        assert '--window must be' in quorate(*('4s' if each == '40s' else each for each in offering)).stderr
        output = chain.folder / 'offer'
        with output.open('w') as file:
            alice = subprocess.Popen([QUORATE, *offering], stdout=file)
        bob = None
        try:
            accepting = shlex.split(wait_for('the offer', lambda: re.findall(r'quorate (ledger swap .*)\n', output.read_text()), LONG)[0])
            alice.kill()
            assert 'journal of another swap' in quorate(*offering[:3], '0.3', *offering[4:]).stderr
            bob = subprocess.Popen([QUORATE, *accepting, *own('bob', other, one)], stdout=subprocess.DEVNULL)
            done = quorate(*offering)
            assert done.stdout.endswith('swapped\n') and bob.wait(LONG) == 0, done
        finally:
            stop(alice, bob)
        nearly = lambda node, wallet, ether: 0 <= ether * ETHER - node.number('eth_getBalance', wallet.address) < 10**8
        assert nearly(one, ALICE, 0.75) and nearly(one, BOB, 1.25) and nearly(other, ALICE, 1.5) and nearly(other, BOB, 0.5)
        assert 'has no stakes' in quorate('ledger', 'stake', '0.1', '--key-file', chain.folder / 'bob', '--endpoints', one.url).stderr


def dev_runs_each_chain() -> None:
    for protocol in ('pow', 'pos', 'dpos'):
        with tempfile.TemporaryDirectory() as folder:
            cluster = Cluster(str(Path(folder) / 'data'), '--model', 'ethereum', '--protocol', protocol, '--nodes', '2')
            try:
                send, status = (shlex.split(line)[1:] for line in cluster.output().splitlines() if re.search(' ledger s', line))
                assert 'is final in block' in quorate(*send).stdout
                line = f'{protocol} for 0xf39Fd6e5, hears 2 of 2, chain 1337'
                wait_for(line, lambda line=line, status=status: line in quorate(*status).stdout, LONG)
            finally:
                cluster.end()


# The longest first.
TESTS = [holders_elect_delegates_and_a_silent_one_loses_its_seat, validators_join_and_leave_and_a_twin_burns_its_stake,
         a_reorganisation_of_final_blocks_sounds_the_alarm, a_lost_machine_is_replaced_and_a_backup_is_restored,
         work_outlives_its_nodes, a_swap_between_work_and_a_log_resumes_after_a_kill, dev_runs_each_chain,
         finality_returns_when_those_who_are_gone_are_dismissed, a_new_node_begins_from_a_proven_state, stake_outlives_its_nodes,
         delegates_outlive_their_nodes, what_does_not_fit_keeps_the_node_from_starting]


def main() -> int:
    """The tests mostly wait for blocks, so several run at once."""
    def begun(test: Callable[[], None]) -> Callable[[], None]:
        future = threads.submit(test)
        return functools.wraps(test)(lambda: future.result())

    threads = ThreadPoolExecutor(4)
    try:
        return int(run([begun(test) for test in TESTS if all(given in test.__name__ for given in sys.argv[1:])]))
    finally:
        threads.shutdown(cancel_futures=True)


if __name__ == '__main__':
    sys.exit(main())
