// story.js CONTRACTS URL PAYER PAYEE: the story of tests/ethereum/run, through ethers.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { setTimeout } from 'node:timers/promises';
import { ContractFactory, JsonRpcProvider, Wallet, WebSocketProvider, id, sha256 } from 'ethers';

const [file, url, ...keys] = process.argv.slice(2);
const compiled = JSON.parse(readFileSync(file, 'utf8'));
// By default ethers reuses a nonce that it has read in the last 250 ms, and here a block comes sooner.
const provider = new JsonRpcProvider(url, undefined, { cacheTimeout: -1, pollingInterval: 200 });
const socket = new WebSocketProvider(url.replace('http', 'ws'));
const [payer, payee] = keys.map((key) => new Wallet(key, provider));

async function deploy(name, ...values) {
  const factory = new ContractFactory(compiled[name].abi, compiled[name].evm.bytecode.object, payer);
  return (await factory.deploy(...values)).waitForDeployment();
}
const done = async (sent) => (await sent).wait();
async function until(condition) {
  while (!(await condition().catch(() => false))) await setTimeout(200);
}

const token = await deploy('Token', 'A name that is longer than one word of the storage', 1000);
const locks = await deploy('TimeLock', token);
const heard = [];
await token.connect(socket).on('Transfer', (_from, _to, value) => heard.push(value));
await socket.send('eth_blockNumber', []);
assert.equal(await token.name(), 'A name that is longer than one word of the storage');
await done(token.transfer(payee, 1, { type: 0 }));
await assert.rejects(token.transfer.staticCall(payee, 5000), (error) => error.revert.args[0] === 999n);
await done(token.approve(locks, 30, { type: 1 }));
await done(locks.lock(sha256(id('one')), payee, 10, 3600));
await done(locks.lock(sha256(id('other')), payee, 20, 2));
await assert.rejects(locks.refund(sha256(id('one'))), { reason: 'too early' });

const input = createInterface({ input: process.stdin });
console.log('half done');
await input.question('');
input.close();

await until(() => locks.refund.estimateGas(sha256(id('other'))));
await done(locks.refund(sha256(id('other'))));
await done(locks.connect(payee).claim(id('one')));
await assert.rejects(locks.claim(id('one')), { reason: 'no such lock' });
assert.deepEqual([await token.balanceOf(payer), await token.balanceOf(payee)], [989n, 11n]);
assert.equal((await locks.queryFilter('Claimed'))[0].args.secret, id('one'));
await until(async () => heard.length >= 5);
assert.deepEqual(heard, [1n, 10n, 20n, 20n, 10n]);
await socket.destroy();
provider.destroy();
