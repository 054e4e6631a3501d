#!/usr/bin/env python3
"""Ledgers on chains in the real server. With a word, only the tests whose names hold it."""
import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from cluster import QUORATE, Cluster, run, stop, wait_for
from ledger import ETHER, STAKE, Chain, Network, Node, Wallet, WebSocket, genesis_for, quorate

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
        assert dead.call('eth_syncing') is False and b'\nquorate_ledger_chain_alarm 0\n' in dead.http('GET', '/metrics')[1]


def work_outlives_its_nodes() -> None:
    outlives_its_nodes('pow')


def stake_outlives_its_nodes() -> None:
    outlives_its_nodes('pos')


def delegates_outlive_their_nodes() -> None:
    outlives_its_nodes('dpos')


def a_new_node_begins_from_a_proven_state() -> None:
    with Chain(GENESIS, 1, 'pos', 'keep_blocks = 64', blockMilliseconds=20) as network:
        [old] = network.start()
        receipt = old.send(ALICE.sign(0, COUNTER, data=word(5)))
        wait_for('pruning', lambda: old.chain()['earliest'] > int(receipt['blockNumber'], 16), LONG)
        assert old.call('eth_getTransactionReceipt', receipt['transactionHash']) is None
        assert 'pruned history' in old.refusal('eth_getBalance', NOBODY, '0x1')
        assert 'pruned history' in old.refusal('eth_getLogs', {'fromBlock': '0x0'})
        old.kill()
        new = network.add()
        network.start()
        wait_for('the state', lambda: new.chain()['fetched'], LONG)
        assert new.send(ALICE.sign(1, COUNTER, data=word(1)))['logs'][0]['data'] == word(6)
        new.kill()
        network.start()
        assert new.send(ALICE.sign(2, COUNTER, data=word(1)))['logs'][0]['data'] == word(7)


def validators_join_and_leave_and_a_twin_burns_its_stake() -> None:
    with Chain(GENESIS, 4, 'pos', validators=3, unbondingSeconds=1) as network:
        first, second, third, fourth = network.start()
        by = lambda node, *words: quorate('ledger', *words, '--key-file', network.key_file(node), '--endpoints', node.url)
        assert 'None of these nodes' in quorate('ledger', 'stake', '0.1', '--key-file', network.key_file(fourth), '--endpoints', first.url).stderr
        assert 'below minimumStake' in by(fourth, 'stake', '0.001').stderr
        assert 'has 0.1 ether at stake' in by(fourth, 'stake', '0.1').stdout
        assert 'pays out 0.01 ether' in by(third, 'unstake', '0.01').stdout
        wallets = [network.wallet(node).address for node in network.nodes]
        wait_for('the new set', lambda: producing(first) == {*wallets[:2], wallets[3]}, LONG)
        wait_for('its ether', lambda: by(third, 'withdraw').returncode == 0, LONG)
        assert first.number('eth_getBalance', wallets[2]) > ETHER
        assert re.search(rf'(?i)^{wallets[3]}  producing  0.1 ether$', quorate('ledger', 'status', '--endpoints', first.url).stdout, re.M)

        third.kill()
        shutil.copy(network.key_file(second), network.key_file(third))
        network.start()
        wait_for('the burning', lambda: first.number('eth_getBalance', ZERO) == STAKE, LONG)
        wait_for('the set without it', lambda: producing(first) == {wallets[0], wallets[3]}, LONG)
        assert 'has equivocated' in by(second, 'stake', '0.1').stderr


def holders_elect_delegates_and_a_silent_one_loses_its_seat() -> None:
    with Chain(GENESIS, 5, 'dpos', seats=4, missedTurns=8) as network:
        first, *_ = nodes = network.start()
        wallets = {network.wallet(node).address: node for node in nodes}
        [waiting] = set(wallets) - producing(first)
        (network.folder / 'alice').write_text(ALICE.secret.hex())
        voting = ('ledger', 'vote', '--key-file', network.folder / 'alice', '--endpoints', first.url)
        assert 'no candidate' in quorate(*voting, NOBODY, '0.5').stderr
        assert 'has 0.5 ether at stake, for' in quorate(*voting, waiting, '0.5').stdout
        wait_for('its seat', lambda: waiting in producing(first) and len(producing(first)) == 4, LONG)
        wallets.pop(waiting).kill()
        other = next(iter(wallets.values()))
        wait_for('another in its seat', lambda: producing(other) == set(wallets), LONG)
        grows(other, 5)


def a_reorganisation_of_final_blocks_sounds_the_alarm() -> None:
    with Chain(GENESIS, 2, 'pow', depth=3, blockMilliseconds=40) as network:
        weak, strong = network.nodes
        together = {node: node.config.read_text() for node in network.nodes}
        # Each takes itself for the only node, and one mines for longer.
        network.start()
        for node, goal in ((weak, 5), (strong, 60)):
            for each in network.nodes:
                stop(each.process)
            number = network.nodes.index(node) + 1
            node.config.write_text(re.sub(r'peers = .*', f'peers = "{number}=127.0.0.1:{node.peer}"', together[node]))
            node.start()
            grows(node, goal)
            if node is weak:
                weak.send(ALICE.sign(0, NOBODY, 1))
                reached = weak.chain()['height']
            else:
                wait_for('more work', lambda: strong.number('eth_blockNumber') > 3 * reached, LONG)
        stop(strong.process)
        for node in network.nodes:
            node.config.write_text(together[node])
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
        [node] = network.nodes
        node.log.write_text('')
        node.start()
        wait_for('its end', lambda: not node.running(), LONG)
        return node.log.read_text()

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
                assert f'{protocol} for 0xf39Fd6e5, hears 2 of 2, chain 1337' in quorate(*status).stdout
            finally:
                cluster.end()


TESTS = [work_outlives_its_nodes, stake_outlives_its_nodes, delegates_outlive_their_nodes, a_new_node_begins_from_a_proven_state,
         validators_join_and_leave_and_a_twin_burns_its_stake, holders_elect_delegates_and_a_silent_one_loses_its_seat,
         a_reorganisation_of_final_blocks_sounds_the_alarm, what_does_not_fit_keeps_the_node_from_starting,
         a_swap_between_work_and_a_log_resumes_after_a_kill, dev_runs_each_chain]

if __name__ == '__main__':
    sys.exit(run([test for test in TESTS if all(given in test.__name__ for given in sys.argv[1:])]))
