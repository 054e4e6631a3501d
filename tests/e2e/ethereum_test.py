#!/usr/bin/env python3
"""Ethereum's model in the real server. With a word, only the tests whose names hold it."""
import json
import re
import shlex
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, run, wait_for
from ledger import BASE_FEE, ETHER, Network, Node, Rpc, Wallet, WebSocket, genesis_for, hash_of, keccak, quorate, raw, request, rlp
from pool import Pool

ALICE, BOB = Wallet('alice'), Wallet('bob')
COUNTER, ENDLESS, REVERTING, CLOCK, NOBODY = (f'0x{number:040x}' for number in range(0xc0, 0xc5))
# Adds its input to slot 0, logs the sum under the input as its topic, and returns the sum.
COUNTING = '5f355f5401805f555f525f3560205fa160205ff3'
GENESIS = genesis_for(ALICE.address, contracts={
    COUNTER: COUNTING, ENDLESS: '5b5f56', REVERTING: '365f5f37365ffd', CLOCK: '425f5260205ff3'})


def word(number: int) -> str:
    return f'0x{number:064x}'


def a_contract_is_deployed_called_and_read_at_every_block() -> None:
    with Network(GENESIS) as network:
        [node] = network.start()
        deploying = f'0x73{COUNTING}5f526014600cf3'
        assert node.call('eth_call', {'data': deploying}) == '0x' + COUNTING
        gas = node.number('eth_estimateGas', {'from': ALICE.address, 'data': deploying})
        receipt = node.send(ALICE.sign(0, '', data=deploying, gas=gas))
        address = '0x' + keccak(rlp([raw(ALICE.address), 0]))[12:].hex()
        assert (receipt['status'], receipt['contractAddress'], receipt['gasUsed']) == ('0x1', address, hex(gas)), receipt
        assert [node.call('eth_getCode', address, block) for block in ('earliest', 'finalized')] == ['0x', '0x' + COUNTING]
        assert node.number('eth_getBalance', ALICE.address) == ETHER - gas * BASE_FEE
        logs = node.call('eth_newFilter', {'address': address, 'topics': [[word(2), word(3)]]})
        blocks = node.call('eth_newBlockFilter')
        receipts = [node.send(ALICE.sign(nonce, address, data=word(nonce))) for nonce in range(1, 21)]

        assert node.call('eth_call', {'to': address, 'input': word(100)}, '0x3') == word(103)
        assert node.call('eth_getStorageAt', address, '0x0', {'blockHash': receipts[3]['blockHash']}) == word(10)
        assert [log['data'] for log in node.call('eth_getFilterChanges', logs)] == [word(3), word(6)]
        assert node.call('eth_getFilterChanges', logs) == []
        assert node.call('eth_getFilterChanges', blocks) == [each['blockHash'] for each in receipts]
        assert node.call('eth_uninstallFilter', logs) and node.refusal('eth_getFilterChanges', logs) == 'filter not found'
        assert node.call('eth_getLogs', {'fromBlock': '0x0', 'address': [NOBODY, address]}) == [r['logs'][0] for r in receipts]
        assert node.call('eth_getLogs', {'blockHash': receipts[0]['blockHash']}) == receipts[0]['logs']
        assert node.call('eth_getLogs', {'fromBlock': '0x0', 'address': COUNTER}) == []
        assert node.call('eth_feeHistory', '0x2', 'latest', [50])['reward'] == [['0x0'], ['0x0']]

        block = node.call('eth_getBlockByNumber', 'latest', False)
        header = [raw(block[name]) for name in ('parentHash', 'sha3Uncles', 'miner', 'stateRoot', 'transactionsRoot',
                                                'receiptsRoot', 'logsBloom')]
        numbers = [int(block[name], 16) for name in ('difficulty', 'number', 'gasLimit', 'gasUsed', 'timestamp')]
        rest = [b'', raw(block['mixHash']), bytes(8), BASE_FEE, raw(block['withdrawalsRoot']), 0, 0, bytes(32)]
        assert keccak(rlp([*header, *numbers, *rest])) == raw(block['hash'])
        assert keccak(rlp([b'\x20\x80', raw(ALICE.sign(20, address, data=word(20)))])) == raw(block['transactionsRoot'])
        assert node.call('eth_getBlockByNumber', '0x16', False) is None


def what_is_wrong_is_named() -> None:
    with Network(GENESIS) as network:
        [node] = network.start()
        node.send(ALICE.sign(0, NOBODY))
        for transaction, words in ((ALICE.sign(0, NOBODY, 1), 'nonce too low: the next nonce is 1'),
                                   (ALICE.sign(1, NOBODY, chain=1), 'the ledger has 4711, the transaction has 1'),
                                   (BOB.sign(0, NOBODY), 'insufficient funds'), ('0x02c0', 'RLP'), ('0x1', 'params[0] must be')):
            assert words in node.refusal('eth_sendRawTransaction', transaction), words
        reason = '0x08c379a0' + word(32)[2:] + word(4)[2:] + b'no\xff"'.hex().ljust(64, '0')
        assert node.post(request('eth_call', {'to': REVERTING, 'data': reason}))['error'] == {
            'code': 3, 'message': 'execution reverted: no?"', 'data': reason}
        assert 'lacks the precompiles' in node.refusal('eth_call', {'to': f'0x{10:040x}'})
        assert 'params[0].blobs is not supported' in node.refusal('eth_call', {'to': NOBODY, 'blobs': []})
        assert 'overridden' in node.refusal('eth_call', {'to': NOBODY}, 'latest', {NOBODY: {'balance': '0x1'}})
        assert node.refusal('eth_getBalance', NOBODY, '0x2') == 'header not found'
        assert 'WebSocket' in node.refusal('eth_subscribe', 'newHeads')
        assert 'admin_token' in node.refusal('quorate_removeMember', f'127.0.0.1:{node.peer}')
        assert node.http('GET', '/v1/snapshot')[0] == 403
        answers = node.post([request('eth_chainId', number=7), {'jsonrpc': '2.0', 'method': 'eth_chainId'}, 5, request('eth_mine')])
        assert [(each['id'], each.get('error', {}).get('code')) for each in answers] == [(7, None), (None, -32600), (1, -32601)]
        assert json.loads(node.http('POST', '/', '{"method":')[1])['error']['code'] == -32700
        assert node.post([])['error']['code'] == -32600
        assert node.http('POST', '/', json.dumps(request('eth_chainId')), {'Origin': 'http://pages.example'})[0] == 403
        assert WebSocket(node.port, 'Origin: http://pages.example\r\n').status == 403
        assert node.http('GET', '/health') == (200, b'ok\n') and b'\nquorate_ledger_block 1\n' in node.http('GET', '/metrics')[1]


def a_request_has_at_most_4_mib() -> None:
    with Network(GENESIS) as network:
        [node] = network.start()
        fitting = json.dumps(request('eth_chainId')).ljust(4 << 20)
        assert 'result' in json.loads(node.http('POST', '/', fitting)[1])
        assert node.http('POST', '/', None, {'Content-Length': str(len(fitting) + 1)})[0] == 413
        socket = WebSocket(node.port)
        socket.send_text(fitting)
        assert 'result' in socket.receive()
        socket.send_text(fitting + ' ')
        assert socket.receive()['error'] == {'code': -32005, 'message': 'a request has at most 4 MiB'}
        assert socket.call('eth_blockNumber') == '0x0'


def a_later_nonce_waits_and_may_be_replaced() -> None:
    with Network(GENESIS, 3) as network:
        one, other, _ = network.start()
        first, cheap, dear = ALICE.sign(0, NOBODY, 1), ALICE.sign(1, NOBODY, 10, fee=100), ALICE.sign(1, NOBODY, 100, fee=110)
        wait_for('its place in the pool', lambda: one.call('eth_sendRawTransaction', cheap))
        assert one.call('eth_getTransactionByHash', hash_of(cheap))['blockHash'] is None
        assert 'underpriced' in one.refusal('eth_sendRawTransaction', ALICE.sign(1, NOBODY, 11, fee=105))
        one.call('eth_sendRawTransaction', dear)
        assert one.call('txpool_status') == {'pending': '0x0', 'queued': '0x1'}
        other.send(first)
        wait_for('the one that waited', lambda: other.call('eth_getTransactionReceipt', hash_of(dear)))
        assert one.number('eth_getBalance', NOBODY) == 101 and one.call('eth_getTransactionByHash', hash_of(cheap)) is None
        assert one.call('eth_sendRawTransaction', first) == hash_of(first)
        # Each can be paid by itself, and not both.
        answers = one.post([request('eth_sendRawTransaction', ALICE.sign(nonce, NOBODY, ETHER * 2 // 3)) for nonce in (2, 3)])
        assert 'result' in answers[0] and 'insufficient funds' in answers[1]['error']['message'], answers


def subscriptions_tell_of_each_block_in_order() -> None:
    with Network(GENESIS) as network:
        [node] = network.start()
        socket = WebSocket(node.port)
        heads, arrivals = (socket.call('eth_subscribe', kind) for kind in ('newHeads', 'newPendingTransactions'))
        logs = socket.call('eth_subscribe', 'logs', {'address': COUNTER, 'topics': [word(1)]})
        assert socket.call('eth_unsubscribe', socket.call('eth_subscribe', 'logs'))
        receipts = [node.send(ALICE.sign(nonce, COUNTER, data=word(nonce % 2))) for nonce in range(6)]
        told = [socket.receive()['params'] for _ in range(6 + 6 + 3)]
        of = lambda subscription: [each['result'] for each in told if each['subscription'] == subscription]
        assert [head['hash'] for head in of(heads)] == [each['blockHash'] for each in receipts]
        assert of(arrivals) == [each['transactionHash'] for each in receipts]
        assert of(logs) == [each['logs'][0] for each in receipts[1::2]]
        assert socket.call('eth_blockNumber') == '0x6'


def filters_share_a_bounded_room() -> None:
    with Network(GENESIS) as network:
        [node] = network.start()
        large = request('eth_newFilter', {'topics': [[word(number) for number in range(1000)]] * 4})
        answers = [each for _ in range(10) for each in node.post([large] * 13)]
        assert 'too many filters' in answers[-1]['error']['message']
        assert node.call('eth_uninstallFilter', answers[0]['result']) and 'result' in node.post(large)


def an_endless_contract_stalls_nothing() -> None:
    with Network(GENESIS) as network, ThreadPoolExecutor() as threads:
        [node] = network.start()
        sent = threads.submit(node.send, ALICE.sign(0, ENDLESS, gas=30_000_000))
        wait_for('a metered call', lambda: node.refusal('eth_call', {'to': ENDLESS, 'gas': hex(2**60)}) == 'out of gas', 120)
        assert (sent.result()['status'], sent.result()['gasUsed']) == ('0x0', hex(30_000_000))
        # Far more work than the test lasts. The node answers others, and stops without finishing it.
        socket = WebSocket(node.port)
        socket.send([request('eth_call', {'to': ENDLESS})] * 400)
        assert socket.call('eth_blockNumber') == '0x1'
        assert node.send(ALICE.sign(1, NOBODY))['status'] == '0x1'


def outlives_its_leader(protocol: str, count: int) -> None:
    with Network(GENESIS, count, protocol) as network:
        nodes = network.start()
        began = int(time.time())
        receipts = [nodes[nonce % count].send(ALICE.sign(nonce, COUNTER, data=word(1))) for nonce in range(4)]
        dead = network.leader()
        dead.kill()
        living = [node for node in nodes if node is not dead]
        receipts += [living[nonce % 2].send(ALICE.sign(nonce, COUNTER, data=word(1))) for nonce in range(4, 8)]
        for node in network.start():
            assert node.send(ALICE.sign(7, COUNTER, data=word(1))) == receipts[-1]
        block = wait_for('the block', lambda: dead.call('eth_getBlockByNumber', 'latest', False))
        assert block['number'] == '0x8' and receipts[-1]['logs'][0]['data'] == word(8)
        assert began - 60 <= int(block['timestamp'], 16) <= time.time()
        wait_for('the time to pass without blocks',
                 lambda: dead.number('eth_call', {'to': CLOCK}, 'pending') > int(block['timestamp'], 16))


def raft_outlives_its_leader() -> None:
    outlives_its_leader('raft', 3)


def pbft_outlives_its_leader() -> None:
    outlives_its_leader('pbft', 4)


def hotstuff_outlives_its_leader() -> None:
    outlives_its_leader('hotstuff', 4)


def one_member_can_not_choose_the_genesis_among_liars() -> None:
    with Network(GENESIS, 4, 'pbft') as network:
        odd, quiet, other, last = network.nodes
        (network.folder / 'odd.json').write_text(json.dumps(genesis_for(BOB.address)))
        odd.config.write_text(odd.config.read_text().replace('genesis.json', 'odd.json'))
        quiet.config.write_text(quiet.config.read_text().replace('genesis = "genesis.json"', ''))
        for node in (odd, quiet, other):
            node.start()
        wait_for('a log without a genesis', lambda: 'not agreed on a genesis' in quiet.refusal('eth_blockNumber'), 120)
        last.start()
        assert wait_for('the genesis', lambda: quiet.number('eth_getBalance', ALICE.address), 120) == ETHER
        wait_for('the odd one to refuse', lambda: 'genesis is not the one' in odd.refusal('eth_blockNumber'), 120)
        wait_for('its log to tell', lambda: 'genesis is not the one' in odd.log.read_text())


def a_bad_genesis_keeps_the_node_from_starting() -> None:
    with Network({**GENESIS, 'config': {'chainId': 1, 'cancunTime': 0, 'pragueTime': 0}}) as network:
        [node] = network.nodes
        node.start()
        wait_for('its end', lambda: not node.running())
        assert 'genesis.json: config.pragueTime is not supported' in node.log.read_text(), node.log.read_text()


def a_dead_member_is_replaced_and_a_snapshot_is_restored() -> None:
    with Network(GENESIS, 3, settings='admin_token = "secret"') as network, Network(GENESIS) as restored:
        first, _, dead = network.start()
        receipt = first.send(ALICE.sign(0, COUNTER, data=word(5)))
        dead.kill()
        new = network.nodes[2] = Node(network.folder, 4)
        new.configure(f'name = "n4"\njoin = true\nlisten = "127.0.0.1:{new.peer}"\npeers = "1=127.0.0.1:{first.peer}"', 'raft', '')
        first.headers = {'Authorization': 'Bearer wrong'}
        assert 'admin_token' in first.refusal('quorate_removeMember', f'127.0.0.1:{dead.peer}')
        first.headers = {'Authorization': 'Bearer secret'}
        wait_for('the removal', lambda: first.call('quorate_removeMember', f'127.0.0.1:{dead.peer}'), 120)
        wait_for('its admission', lambda: first.call('quorate_addMember', f'127.0.0.1:{new.peer}', False), 120)
        network.start()
        wait_for('its vote', lambda: first.call('quorate_addMember', f'127.0.0.1:{new.peer}'), 120)
        assert [each['voter'] for each in first.call('quorate_status')['log']['members']] == [True] * 3
        assert new.send(ALICE.sign(1, COUNTER, data=word(1)))['logs'][0]['data'] == word(6)

        file = network.folder / 'backup'
        saving = ('snapshot', 'save', file, '--model', 'ethereum', '--endpoints', first.url, '--command-timeout', '60')
        assert 'admin_token' in quorate(*saving).stderr
        wait_for('the snapshot', lambda: quorate(*saving, '--token', 'secret').returncode == 0, 120)
        status = json.loads(quorate('snapshot', 'status', file, '-w', 'json').stdout)
        assert (status['revision'], status['totalKey']) == (2, 2), status
        done = quorate('snapshot', 'restore', file, '--config', restored.nodes[0].config)
        assert done.returncode == 0, done
        [node] = restored.start()
        assert node.call('eth_getTransactionReceipt', receipt['transactionHash']) == receipt
        assert node.send(ALICE.sign(2, COUNTER, data=word(1)))['logs'][0]['data'] == word(7)


def a_member_joins_among_liars() -> None:
    with Network(GENESIS, 4, 'pbft', 'admin_token = "secret"') as network:
        first, second, *_ = network.start()
        receipt = first.send(ALICE.sign(0, COUNTER, data=word(5)))
        peers = json.dumps([f'{number + 1}=127.0.0.1:{node.peer}' for number, node in enumerate(network.nodes)])
        new = Node(network.folder, 5)
        new.configure(f'name = "n5"\njoin = true\nlisten = "127.0.0.1:{new.peer}"\npeers = {peers}', 'pbft', '')
        first.headers = second.headers = {'Authorization': 'Bearer secret'}
        wait_for('one vote', lambda: 'ask more of them' in first.refusal('quorate_addMember', f'127.0.0.1:{new.peer}'), 120)
        wait_for('the second', lambda: second.call('quorate_addMember', f'127.0.0.1:{new.peer}'), 120)
        network.nodes.append(new)
        network.start()
        assert new.send(ALICE.sign(0, COUNTER, data=word(5))) == receipt
        assert new.send(ALICE.sign(1, COUNTER, data=word(1)))['logs'][0]['data'] == word(6)


def a_ledger_of_a_pool_is_relayed_and_grows() -> None:
    with tempfile.TemporaryDirectory() as folder, Pool(folder) as pool:
        file, key = Path(folder) / 'genesis.json', Path(folder) / 'key'
        file.write_text(json.dumps(GENESIS))
        key.write_text(ALICE.secret.hex())
        own = ('--model', 'ethereum', '--set', f'ethereum.genesis={file}')
        for flags, words in ((own[:2], 'needs --set ethereum.genesis'), ((*own[:3], f'{own[3]}.not'), 'can not be read'),
                             ((*own, '--set', 'ethereum.keep_blocks=100'), 'are for chains'), ((*own, '--protocol', 'pos'), 'no pool can place')):
            assert words in pool.refused('keyspace', 'create', 'coins', '--port', '1', *flags), words
        port = pool.create('coins', *own, '--replicas', '1')
        for node in pool.running():
            endpoint = ('--endpoints', f'{node.host}:{port}')
            wait_for(f'{node.name} to serve it', lambda endpoint=endpoint: quorate('ledger', 'status', *endpoint).returncode == 0, 120)
            assert 'is final' in quorate('ledger', 'send', '--key-file', key, NOBODY, '0.1', *endpoint).stdout
        [home] = pool.places()['coins']
        pool.do('keyspace', 'set', 'coins', '--replicas', '3')
        wait_for('three replicas', lambda: pool.places()['coins'] == ['n1', 'n2', 'n3'], 120)
        pool[home].kill()
        other = Rpc(port, pool.running()[0].host)
        assert other.send(ALICE.sign(3, COUNTER, data=word(5)))['logs'][0]['data'] == word(5)
        assert wait_for('a read', lambda: other.number('eth_getBalance', NOBODY), 120) == 3 * ETHER // 10


def dev_prints_accounts_and_commands_that_work() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cluster = Cluster(folder + '/data', '--model', 'ethereum', '--nodes', '1')
        try:
            [(_, key), (second, _), *_] = re.findall(r'^  (0x\w{40})  (0x\w{64})$', cluster.output(), re.M)
            send, status = (shlex.split(line)[1:] for line in cluster.output().splitlines() if re.search(' ledger s', line))
            assert 'is final in block 1' in quorate(*send).stdout
            (Path(folder) / 'key').write_text(f'\ufeff{key}\r\n')
            paying = ('ledger', 'send', '--endpoints', cluster.endpoints()[0], '--key-file', folder + '/key')
            assert 'is final in block 2' in quorate(*paying, second.lower(), '.25').stdout
            assert 'checksum' in quorate(*paying, second[:-1] + '9', '1').stderr
            assert 'insufficient funds' in quorate(*paying, second, '10000').stderr
            assert 'leader of 1, chain 1337, block 2' in quorate(*status).stdout
            node = Rpc(int(cluster.endpoints()[0].split(':')[1]))
            assert node.number('eth_getBalance', second) == 10_001 * ETHER + ETHER * 3 // 4
        finally:
            cluster.end()


TESTS = [a_contract_is_deployed_called_and_read_at_every_block, what_is_wrong_is_named, a_later_nonce_waits_and_may_be_replaced,
         subscriptions_tell_of_each_block_in_order, an_endless_contract_stalls_nothing, raft_outlives_its_leader,
         pbft_outlives_its_leader, hotstuff_outlives_its_leader, one_member_can_not_choose_the_genesis_among_liars,
         a_bad_genesis_keeps_the_node_from_starting, a_dead_member_is_replaced_and_a_snapshot_is_restored,
         a_member_joins_among_liars, filters_share_a_bounded_room, a_request_has_at_most_4_mib,
         a_ledger_of_a_pool_is_relayed_and_grows, dev_prints_accounts_and_commands_that_work]

if __name__ == '__main__':
    sys.exit(run([test for test in TESTS if all(given in test.__name__ for given in sys.argv[1:])]))
