"""story.py CONTRACTS URL PAYER PAYEE: the story of tests/ethereum/run, through web3.py."""
import hashlib
import json
import sys
import time
from pathlib import Path
from typing import Any

from web3 import Web3
from web3.exceptions import ContractLogicError, Web3RPCError
from web3.middleware import SignAndSendRawMiddlewareBuilder

file, url, *keys = sys.argv[1:]
compiled = json.loads(Path(file).read_text())
w3 = Web3(Web3.HTTPProvider(url))
payer, payee = (w3.eth.account.from_key(key).address for key in keys)
w3.middleware_onion.inject(SignAndSendRawMiddlewareBuilder.build(tuple(keys)), layer=0)
w3.eth.default_account = payer
ONE, OTHER = bytes(32), bytes(range(32))


def done(call: Any, **fields: Any) -> Any:
    receipt = w3.eth.wait_for_transaction_receipt(call.transact(fields))
    assert receipt['status'] == 1, receipt
    return receipt


def deploy(name: str, *values: Any) -> Any:
    factory = w3.eth.contract(abi=compiled[name]['abi'], bytecode=compiled[name]['evm']['bytecode']['object'])
    return factory(done(factory.constructor(*values))['contractAddress'])


def refusal(call: Any) -> str:
    try:
        call.estimate_gas()
    except (ContractLogicError, Web3RPCError) as error:
        return str(error)
    return ''


def hashed(secret: bytes) -> bytes:
    return hashlib.sha256(secret).digest()


token = deploy('Token', 'Coin', 1000)
locks = deploy('TimeLock', token.address)
transfers = token.events.Transfer.create_filter(from_block='latest')
done(token.functions.transfer(payee, 1), gasPrice=w3.eth.gas_price)
done(token.functions.approve(locks.address, 30))
done(locks.functions.lock(hashed(ONE), payee, 10, 3600))
done(locks.functions.lock(hashed(OTHER), payee, 20, 2))
assert 'too early' in refusal(locks.functions.refund(hashed(ONE)))

input('half done\n')

while refusal(locks.functions.refund(hashed(OTHER))):
    time.sleep(0.2)
done(locks.functions.refund(hashed(OTHER)))
done(locks.functions.claim(ONE), **{'from': payee})
assert 'no such lock' in refusal(locks.functions.claim(ONE))
assert [token.functions.balanceOf(each).call(block_identifier='finalized') for each in (payer, payee)] == [989, 11]
assert [each['args']['secret'] for each in locks.events.Claimed.get_logs(from_block=0)] == [ONE]
assert [each['args']['value'] for each in transfers.get_new_entries()] == [1, 10, 20, 20, 10]
