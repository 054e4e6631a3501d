// The scenario that ../run describes, with the package etcd3.
const assert = require('node:assert');
const { setTimeout: sleep } = require('node:timers/promises');
const { Etcd3, EtcdPermissionDeniedError } = require('etcd3');

async function countUntilStopped(client) {
  for (;; await sleep(50)) {
    try {
      const count = await client.get('node/count').number();
      if (await client.get('node/stop').exists()) return count;
      await client.if('node/count', 'Version', '==', count).then(client.put('node/count').value(count + 1)).commit();
    } catch (error) {
      console.log('trying again after', error.message);
    }
  }
}

async function main() {
  const { CLIENT_USER: username, CLIENT_PASSWORD: password } = process.env;
  const client = new Etcd3({ hosts: process.argv[2].split(','), auth: username && { username, password } });
  const lease = client.lease(15);
  await lease.put('node/alive').value('');
  const seen = [];
  const watcher = await client.watch().key('node/count').create();
  watcher.on('put', (record) => seen.push(Number(record.value)));
  await client.put('node/count').value(1);
  const count = await countUntilStopped(client);
  while (seen.at(-1) < count) await sleep(50);
  assert.deepStrictEqual(seen, Array.from({ length: count }, (_, i) => i + 1));
  const outcome = await client.put('foreign').value('').exec().catch((error) => error);
  assert.strictEqual(outcome instanceof EtcdPermissionDeniedError, Boolean(username), outcome.message);
  await lease.revoke();
}

main().then(() => process.exit(0));
