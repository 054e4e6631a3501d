// The scenario of tests/redis/run. Prints how many increments had an unknown outcome.
const assert = require('node:assert/strict');
const Redis = require('ioredis');

const port = Number(process.argv[2]);
const gossip = process.argv[3] === 'gossip';

async function commands(protocol) {
  const redis = new Redis({host: '127.0.0.1', port, protocol, db: protocol, connectionName: 'test', enableAutoPipelining: true});
  const counts = await Promise.all(Array.from({length: 300}, () => redis.incr('n')));
  assert.deepEqual(counts, counts.map((_, i) => i + 1));
  const replies = await redis.pipeline().hset('h', {a: 1, b: 2}).hgetall('h').sadd('s', counts).scard('s').get('no').exec();
  assert.deepEqual(replies.map(([error, reply]) => error ?? reply), [2, {a: '1', b: '2'}, 300, 300, null]);
  const members = [];
  for await (const some of redis.sscanStream('s', {count: 50})) members.push(...some);
  assert.equal(new Set(members).size, 300);
  assert.equal(await redis.set('lock', 'me', 'PX', 50, ...(gossip ? [] : ['NX'])), 'OK');
  while (await redis.exists('lock'));
  assert.ok(await redis.lpush('l', 'x') > 0);
  await redis.quit();
}

async function count() {
  const redis = new Redis({host: '127.0.0.1', port});
  let unknown = 0;
  for (let done = 0; done < 200;) {
    try {
      await redis.watch('count');
      const now = Number(await redis.get('count'));
      if (await redis.multi().set('count', now + 1).exec()) done++;
    } catch (error) {
      if (!/^(UNCERTAIN|CLUSTERDOWN)/.test(error.message)) throw error;
      unknown++;
    }
  }
  console.log(unknown);
  await redis.quit();
}

commands(2).then(() => commands(3)).then(gossip ? null : count);
