#!/usr/bin/env python3
"""Scripts, channels and blocking commands: against Debian's redis-server, and while the leader is killed."""
import hashlib
import os
import random
import signal
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from cluster import alive, run, wait_for
from resp import Client, Line, Node, Refused, dev_cluster, real_redis

import redis  # isort: skip

# Each line is a script. It gets one key and two arguments.
SCRIPTS = r'''
return {1, 2.9, -2.9, 'a', true, false, {KEYS[1], ARGV}, nil, 7}
return {{ok = 'fine\r\nx'}, {err = 'MY error'}, {double = 0.1}, {map = {a = 1}}, {set = {a = true}}, {big_number = '12'}}
return redis.call('set', KEYS[1], 1 / 3), redis.call('get', KEYS[1])
return {redis.call('get', KEYS[1]), redis.call('get', 'none') == false, redis.call('set', KEYS[1], 2^40).ok, redis.call('incr', KEYS[1])}
redis.setresp(3); redis.call('hset', 'h', 'f', 'v'); return {redis.call('hgetall', 'h'), true, false, redis.call('zincrby', 'z', .5, 'm')}
redis.call('select', 2); redis.call('rpush', 'l', 1, 2); return {redis.call('lpop', 'l'), redis.pcall('blpop', 'none', 0)}
return redis.call('lpush', KEYS[1], 1)
return redis.pcall('lpush', KEYS[1], 1)
return {pcall(redis.call, 'lpush', KEYS[1], 1)}
return redis.call('nonsense')
return redis.call('get')
return redis.call()
return redis.call('get', {})
return redis.call('eval', 'return 1', 0)
return {redis.error_reply('word'), redis.error_reply('CODE and text'), redis.error_reply('-CODE x'), redis.status_reply('fine')}
error('text')
error({err = 'CODE text'})
return unknown
global = 1
return 1 + {}
return (
return {redis.sha1hex(''), redis.replicate_commands(), redis.log(redis.LOG_DEBUG, 'x'), #redis.call('time')}
return {tostring(1e15), tostring(0.1), tostring(nil), tonumber('0x10'), ('%5.2f %d %q'):format(1, 2.5, 'a"'), ('ab'):rep(2)}
local t = {3, 1, 2}; table.sort(t); table.insert(t, 1, 9); table.insert(t, 4); table.remove(t, 2); return {table.concat(t, ','), unpack(t, 2)}
local t = {'b', 'c', 'a'}; table.sort(t, function(x, y) return x > y end); return {t, select('#', 1, 2), table.maxn(t), table.getn(t)}
local f = coroutine.wrap(function() coroutine.yield(redis.call('ping')) return 2 end); return {f(), f()}
return cjson.encode({1, 'a/"\n\1\127é', {}, {k = cjson.null}, true, 1e100, 0.1, {[3] = 1}, {[1.5] = 1}})
return cjson.decode(' [1, -2.5e1, "a\\u00e9\\ud83d\\ude00\\n\\/", [], [[true]], false] ')
return {cjson.decode('{"a": {"b": null}}').a.b == cjson.null, (pcall(cjson.decode, '[1,]')), (pcall(cjson.decode, '1 2'))}
return cjson.encode({[100] = 1})
return cmsgpack.pack(1, -1, -33, -129, 200, 70000, 2^40, -2^40, 0.5, 0.1, 'a', ('x'):rep(40), ('x'):rep(300), {}, {1, {2}}, {a = true})
return {cmsgpack.unpack(cmsgpack.pack(-200, 2^33, 'a', {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17}, true))}
return {{cmsgpack.unpack_one('\1\2\3', 1)}, {cmsgpack.unpack_limit('\1\2\3', 5)}, (pcall(cmsgpack.unpack, '\205\1'))}
local t = {}; t[1] = t; return cmsgpack.pack(t)
return {bit.band(255, -2, 30), bit.bor(1, 4), bit.bxor(5, 1), bit.bnot(0), bit.lshift(1, 31), bit.rshift(-1, 28), bit.arshift(-256, 4)}
return {bit.rol(1, 33), bit.ror(1, 1), bit.bswap(1), bit.tobit(2^32 + 5), bit.tohex(-1), bit.tohex(255, -4)}
return {struct.pack('>bHi3<lsc2xd!4Bf', -1, 258, -2, 7, 'ab', 'xyz', 0.5, 1, 2), struct.size('!8bd')}
return {struct.unpack('>bHi3sBc0', '.\255\1\2\255\255\254ab\0\2xyz', 2)}
'''
MATCHES = '''local s, p = ARGV[1], ARGV[2]
local function all() local t = {} for a, b in s:gmatch(p) do t[#t + 1] = {a, b} end return t end
return {{pcall(string.find, s, p)}, {pcall(string.match, s, p, -3)}, {pcall(string.find, s, p, 2, true)}, {(pcall(all)) and all()},
        {pcall(string.gsub, s, p, '<%0%1%%>')}, {pcall(string.gsub, s, p, {a = 1, b = false}, 2)}, {pcall(string.gsub, s, p, string.upper)}}'''
PATTERN_ITEMS = ['a', 'b', '.', '%a', '%d', '%S', '%p', '[a-c]', '[^a%d]', '[]-]', '*', '+', '-', '?', '(', ')', '()', '(a*)', '(.)', '%1',
                 '^', '$', '%b()', '%f[%w]', '%', '[', ' ']


def same_replies(pair: list[Client], *lines: Line) -> None:
    for line in lines:
        for client in pair:
            client.send(line)
        ours, theirs = (client.typed() for client in pair)
        assert ours == theirs, f'{line!s:.400}\nQuorate: {ours!s:.600}\nRedis:   {theirs!s:.600}'


def connect_to_both(version: int) -> list[Client]:
    pair = [Client(port) for port in both]
    for client in pair:
        client('hello', version)
    return pair


def scripts_get_the_same_replies() -> None:
    sha1 = hashlib.sha1(b'return ARGV').hexdigest()
    for version in (2, 3):
        pair = connect_to_both(version)
        same_replies(pair, ['flushall'], *(['eval', source, 1, 'key', 'one', ''] for source in SCRIPTS.strip().splitlines()))
        same_replies(pair, ['script', 'flush'], ['evalsha', sha1, 0], ['script', 'load', 'return ARGV'], ['script', 'load', 'x'],
                     ['script', 'exists', sha1, 'x'], ['evalsha', sha1.upper(), 1, 'a', 'b'], ['evalsha_ro', sha1, 0, 'a'],
                     ['eval', '', 1], ['eval', '', -1], ['eval_ro', 'return redis.call("del", "k")', 0], ['script', 'kill'],
                     ['eval', '#!lua flags=no-writes\nreturn redis.call("del", "k")', 0], ['eval', '#!lua flags=what\n', 0],
                     ['multi'], ['eval', 'return redis.call("incr", "n")', 0], ['blpop', 'none', 0], ['exec'])
    chance = random.Random(1)
    for _ in range(400):
        text, pattern = chance.choices('aab1 ()-]', k=chance.randrange(9)), chance.choices(PATTERN_ITEMS, k=chance.randrange(5))
        same_replies(pair, ['eval_ro', MATCHES, 0, ''.join(text), ''.join(pattern)])


def subscribers_hear_the_same() -> None:
    for version in (2, 3):
        writers, readers = connect_to_both(2), connect_to_both(version)
        same_replies(writers, ['flushall'], ['config', 'set', 'notify-keyspace-events', 'EA'], ['config', 'get', 'notify*'])
        same_replies(readers, ['unsubscribe'], ['subscribe', 'news'], ['psubscribe', '__key*'], ['ssubscribe', 'news'], ['ping'],
                     ['get', 'k'])
        same_replies(writers, ['publish', 'news', 'a'], ['spublish', 'news', 'b'], ['pubsub', 'channels'], ['pubsub', 'numpat'],
                     ['pubsub', 'numsub', 'news', 'x'], ['wait', 0, 1], ['multi'], ['publish', 'news', 'c'], ['exec'])
        same_replies(writers, *(line.split() for line in (
            'set k 1 ex 99; incr k; persist k; rename k n; copy n m; del n; rpush l a; lmove l l2 left right; blpop l2 0; zadd z 1 a;'
            'zpopmin z; sadd s a; spop s; hset h f v; hdel h f; xadd x 1 f v; xgroup create x g 0; set brief v px 1').split(';')))
        heard: list[list[object]] = [[], []]
        for its, client in zip(heard, readers, strict=True):
            while 'expired' not in str(its[-1:]):
                its.append(client.typed())
        assert heard[0] == heard[1], heard
        same_replies(readers, ['punsubscribe'], ['reset'])
        same_replies(writers, ['config', 'set', 'notify-keyspace-events', ''], ['publish', 'news', 'nobody'])


def blocked(port: int, *line: object) -> Client:
    """A client in a blocking command. Another one's write behind it shows that its first attempt is in the log."""
    client, other = Client(port), Client(port)
    before = int(other.info()['blocked_clients'])
    client.send(line)
    wait_for('it to block', lambda: int(other.info()['blocked_clients']) > before)
    other('incr', 'written')
    return client


def waiting_clients_and_locks_outlive_the_leader() -> None:
    with dev_cluster() as (cluster, ports), ThreadPoolExecutor(2) as threads:
        wait_for('all members to meet', lambda: all(Client(port)('llen', 'jobs') == 0 for port in ports))
        leader = int(wait_for('a leader', lambda: int(Client(ports[0]).info()['leader']))) - 1
        one, other = (port for port in ports if port != ports[leader])
        subscriber = Client(one)
        subscriber('subscribe', 'news')
        gone = blocked(one, 'blpop', 'jobs', 0)
        gone.file.close()
        gone.socket.close()
        wait_for('its end', lambda: Client(one).info()['blocked_clients'] == '0')
        dies = blocked(ports[leader], 'blpop', 'orphans', 0)
        heir = blocked(one, 'blpop', 'orphans', 0)
        workers = [blocked(port, 'blpop', 'jobs', 0) for port in (other, one, other, one)]
        reader = blocked(other, 'xread', 'block', 0, 'streams', 'events', '$')
        holding, rounds, over = threading.Lock(), [0, 0], threading.Event()

        def take_turns(number: int, port: int) -> None:
            library = redis.Redis(port=port)
            while not over.is_set():
                lock = library.lock('lock', sleep=0.005)
                try:
                    if lock.acquire(blocking_timeout=1, token=str(number)):
                        assert holding.acquire(blocking=False), 'two hold the lock'
                        library.get('anything')
                        holding.release()
                        lock.release()
                        rounds[number] += 1
                except redis.ResponseError:  # the election took too long, and it may hold the lock
                    over.set()
        turns = [threads.submit(take_turns, *each) for each in enumerate((one, other))]
        try:
            wait_for('some turns', lambda: min(rounds) > 2 or over.is_set(), 60)
            os.kill(cluster.nodes[leader]['pid'], signal.SIGKILL)
            wait_for('its end', lambda: not alive(cluster.nodes[leader]['pid']))
            before = sum(rounds)
            wait_for('more turns', lambda: sum(rounds) > before + 6 or over.is_set(), 60)
        finally:
            over.set()
        for each in turns:
            each.result()
        writer = Client(other)
        wait_for('a new leader', lambda: writer('incr', 'written'))
        for job, worker in enumerate(workers):
            writer('rpush', 'jobs', job)
            assert worker.reply() == ['jobs', str(job)]
        writer.send(['rpush', 'orphans', 'job'], ['xadd', 'events', '1-1', 'f', 'v'], ['publish', 'news', 'still there'])
        assert heir.reply() == ['orphans', 'job'] and reader.reply() == [['events', [['1-1', ['f', 'v']]]]]
        assert subscriber.reply() == ['message', 'news', 'still there'] and heir('exists', 'jobs', 'orphans') == 0
        dies.socket.close()


def a_client_too_many_is_told_so() -> None:
    with tempfile.TemporaryDirectory() as folder, Node(folder, 'n1', '[keyspace.redis]\nmaxclients = 1') as alone:
        first = Client(alone.port)
        assert first('ping') == 'PONG'
        try:
            raise AssertionError(Client(alone.port).reply())
        except Refused as refusal:
            assert str(refusal) == 'ERR max number of clients reached'


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as place, Node(place, 'n1') as node, real_redis(place) as real:
        both = (node.port, real)
        sys.exit(run([scripts_get_the_same_replies, subscribers_hear_the_same, waiting_clients_and_locks_outlive_the_leader,
                      a_client_too_many_is_told_so]))
