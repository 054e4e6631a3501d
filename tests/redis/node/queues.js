// BullMQ, redlock and rate-limiter-flexible, unchanged. Usage: node queues.js PORT
// It prints "halfway" when half of the jobs are done. tests/redis/run then kills the leader.
const assert = require('assert');
const {Queue, QueueEvents, Worker} = require('bullmq');
const Redis = require('ioredis');
const {RateLimiterRedis} = require('rate-limiter-flexible');
const Redlock = require('redlock');

const JOBS = 40;
const connection = {host: '127.0.0.1', port: Number(process.argv[2]), maxRetriesPerRequest: null};

async function main() {
  const redis = new Redis(connection);
  const limiter = new RateLimiterRedis({storeClient: redis, points: 5, duration: 3600});
  const outcomes = await Promise.allSettled(Array.from({length: 8}, () => limiter.consume('user')));
  assert.equal(outcomes.filter((each) => each.status === 'fulfilled').length, 5);

  const locks = new Redlock([redis], {retryCount: -1, retryDelay: 5, retryJitter: 5});
  const done = [];
  let holders = 0;
  const work = async (job) => {
    if (job.data.number === 7 && job.attemptsMade === 0) throw new Error('to be tried again');
    const lock = await locks.lock('lock', 60000);
    const alone = ++holders === 1;
    await redis.ping();
    holders--;
    await lock.unlock();
    if (done.push(job.data.number) === JOBS / 2) console.log('halfway');
    return alone;
  };
  const events = new QueueEvents('jobs', {connection});
  await events.waitUntilReady();
  for (let i = 0; i < 2; i++) new Worker('jobs', work, {connection, concurrency: 2});
  const queue = new Queue('jobs', {connection});
  queue.setMaxListeners(0);
  const jobs = [];
  for (let number = 0; number < JOBS; number++)
    jobs.push(await queue.add('job', {number}, {attempts: 2, priority: number % 3, delay: number % 10 ? 0 : 200}));
  assert.deepEqual(await Promise.all(jobs.map((job) => job.waitUntilFinished(events))), Array(JOBS).fill(true));
  assert.deepEqual(done.sort((a, b) => a - b), [...Array(JOBS).keys()]);
  assert.equal(await queue.getCompletedCount(), JOBS);
  process.exit(0);
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
