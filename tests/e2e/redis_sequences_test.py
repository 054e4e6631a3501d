#!/usr/bin/env python3
"""Generated commands, right and wrong, get the same replies from Quorate as from Debian's redis-server.

  redis_sequences_test.py [FIRST_SEED [SEEDS]]"""
import random
import sys
import tempfile
from collections.abc import Callable
from typing import Any

from cluster import run
from resp import Client, Line, Node, dev_cluster, real_redis

# K: a key, F: a field or member, V: a value, N: a number, P: a pattern, T: seconds, M: milliseconds, D: a date in seconds,
# E: one in milliseconds, X and Y: a key and a field for floats, R: a float, L: many members, C: a count of all or none.
# a|b: one of them. [a,b]: perhaps. a*: up to three times.
GRAMMAR = '''
get K; set K V; set K N; set K V [nx|xx] [get] [ex,T|px,M|exat,D|pxat,E|keepttl] [nx|keepttl|ex|nonsense]; setnx K V; setex K T V
psetex K M V; getset K V; getdel K; getex K [ex,T|px,M|exat,D|pxat,E|persist] [persist|nx]; mget K K*; mset K V K,V*; msetnx K V K,V*
append K V; strlen K; getrange K N N; substr K N N; setrange K -1|0|3|40|x V; incr K; decr K; incrby K N; decrby K N; incrbyfloat X R
del K K*; unlink K; exists K K*; touch K K*; type K; rename K K; renamenx K K; persist K; ttl K; pttl K; expiretime K; pexpiretime K
expire K T [nx|xx|gt|lt] [xx|gt|what]; pexpire K M [gt|lt]; expireat K D [nx|gt|lt]; pexpireat K E [xx|gt|lt]
keys P; scan 0|x count 1000|0|x [match,P] [type,set|type,HASH|type]; dbsize; randomkey; ping [V]; echo V; select 0|0|0|1|16|x
hset K F V F,V*; hset K F N; hset K L; hmset K F V; hsetnx K F V; hget K F; hmget K F F*; hdel K F F*; hdel K L; hlen K; hstrlen K F
hexists K F; hkeys K; hvals K; hgetall K; hincrby K F N; hincrbyfloat X Y R; hscan K 0 count 1000 [match,P|type,set]
hrandfield K [N]; hrandfield K C [withvalues|what]; sadd K F F*; sadd K F F*; sadd K L; srem K F F*; srem K L; sismember K F
smismember K F F*; scard K; smembers K; spop K C [x]; srandmember K [N]; srandmember K C; smove K K F; sscan K 0 count 1000 [match,P]
sinter K K*; sunion K K*; sdiff K K*; sinterstore K K K*; sunionstore K K K*; sdiffstore K K K*; sintercard 0|1|2 K K [limit,N]
nonsense V*; auth V; auth default|other V; client getname; client setname F; unwatch
'''
# What only a log protocol has. Q: mostly a list, Z: a sorted set, W: one whose scores are equal, H: a stream, B: a bitmap,
# U: a HyperLogLog, S: a score, J: a bound of scores, A: one of members, I: the id of an entry, O: a bound of ids, G: a group,
# +: an id that rises, LS: many scores and members.
LOG_GRAMMAR = '''
lpush Q F F*; rpush Q F F*; rpush Q L; lpushx Q F; rpushx Q V; lpop Q [N]; rpop Q [N]; llen Q; lindex Q N; lset Q N V; lrange Q N N
ltrim Q N N; linsert Q before|after|x F V; lrem Q N F; lpos Q F [rank,N] [count,N] [maxlen,N]; rpoplpush Q Q
lmove Q Q left|right|x left|right; lmpop 0|1|2|2 Q Q left|right [count,N]; blpop Q Q* .001|.001|-1|x; brpop Q .001
blmove Q Q left|right left|right .001; brpoplpush Q Q .001; blmpop .001 2 Q Q left|right [count,N]
zadd Z S F S,F*; zadd Z [nx|xx] [gt|lt] [ch] [incr] S F; zadd Z LS; zadd W 0 F 0,F*; zincrby Z S F; zrem Z F F*; zrem Z L; zcard Z
zscore Z F; zmscore Z F F*; zrank Z F; zrevrank Z F; zcount Z J J; zlexcount W A A; zpopmin Z [N]; zpopmax Z [N]; bzpopmin Z Z* .001
bzpopmax Z .001; zmpop 1|2|2 Z Z min|max [count,N]; bzmpop .001 1 Z min|max [count,N]; zrandmember Z [N]; zscan Z 0 count 1000 [match,P]
zrange Z N N [rev] [withscores] [limit,N,N]; zrange Z J J byscore [rev] [withscores] [limit,N,N]; zrange W A A bylex [rev] [limit,N,N]
zrevrange Z N N [withscores]; zrangebyscore Z J J [withscores] [limit,N,N]; zrevrangebyscore Z J J [withscores] [limit,N,N]
zrangebylex W A A [limit,N,N]; zrevrangebylex W A A [withscores]; zrangestore Z Z N N [rev]; zremrangebyrank Z N N
zremrangebyscore Z J J; zremrangebylex W A A; zunion 2 Z Z|a [weights,2,-1] [aggregate,min|aggregate,max] [withscores]
zinter 0|1|2|2 Z Z|a [weights,.5,x|weights,3,0] [withscores]; zdiff 2 Z Z|a [withscores]; zunionstore Z 2 Z Z|a; zinterstore Z 2 Z Z
zdiffstore Z 2 Z Z; zintercard 2 Z Z [limit,N]; sadd a F F*; type Q|Z|H; del Q|Z|H|B; rename Q Q; copy Q Q [db,1] [replace]
copy Z Z replace; move Q 0|1|16; sort Q|Z [alpha] [desc] [limit,N,N] [get,#,get,*w] [store,q1]; sort_ro Q by *w [desc]; sort_ro W by nosort [desc]
xadd H [nomkstream] [maxlen,N|minid,I] + F V; xadd H + F V F,V*; xadd H + F V; xadd H I F V; xlen H; xrange H O O [count,N]
xrevrange H O O [count,N]; xdel H I I*; xtrim H maxlen,N|minid,I; xread [count,N] [block,1] streams H H I|$ I; xsetid H +|I
xgroup create H G 0|0|$|I [mkstream]; xgroup create H G 0 mkstream; xgroup setid H G 0|$|I [entriesread,N]; xgroup destroy H G
xgroup createconsumer|delconsumer H G F; xreadgroup group G F [count,N] [block,1] [noack] streams H >|>|>|0|I
xreadgroup group G f|g count 2 streams H >; xack H G I I*; xpending H G; xpending H G O O N [f]; xinfo stream|groups H
xclaim H G f|g 0|99999999 I I* [force] [justid] [retrycount,N]; xautoclaim H G f|g 0|99999999 O [count,N] [justid]; xinfo consumers H G
setbit B N 0|1|1|2; getbit B N; bitcount B [N,N|N,N,bit|N]; bitpos B 0|1|2 [N|N,N|N,N,bit]; bitop and|or|xor|not B B B*; get B; set B V
bitfield B [overflow,sat|overflow,fail] set,i5,N,N|incrby,u3,#2,N|set,u8,3,N|incrby,i64,1,N get u4|i9|u64 N; bitfield_ro B get i7 N
set w1|w2 N; pfadd U F*; pfcount U U*; pfmerge U U*; publish F V; spublish F V
'''
TEMPLATES, LOG_TEMPLATES = ([each.split() for each in text.strip().replace('\n', ';').split(';')] for text in (GRAMMAR, LOG_GRAMMAR))
SCRIPTS_AND_CHANNELS = {'eval', 'eval_ro', 'evalsha', 'evalsha_ro', 'script', 'subscribe', 'unsubscribe', 'psubscribe',
                        'punsubscribe', 'ssubscribe', 'sunsubscribe', 'pubsub', 'wait'}  # see redis_queues_test.py
NOT_IN_TRANSACTIONS = ('select', 'auth', 'client')  # Quorate refuses these there
UNORDERED = ('keys', 'hkeys', 'hvals', 'smembers', 'sinter', 'sunion', 'sdiff', 'spop')
ATOMIC = {'append', 'getdel', 'getset', 'hsetnx', 'msetnx', 'rename', 'renamenx', 'sdiffstore', 'setnx', 'setrange', 'sinterstore',
          'smove', 'spop', 'sunionstore', 'multi', 'exec', 'discard', 'watch'}  # refused under gossip
UNTRIED = {'command', 'config', 'delex', 'hello', 'info', 'quit', 'quorate', 'reset', 'role', 'time'}
NOT_UNDER_GOSSIP = ATOMIC | SCRIPTS_AND_CHANNELS | ({each[0] for each in LOG_TEMPLATES} - {each[0] for each in TEMPLATES})
seeds = range(1, 7)


class Generator:
    def __init__(self, seed: int, templates: list[list[str]]) -> None:
        self.templates = templates
        self.last_id = 0
        self.random = random.Random(seed)
        self.lengths = self.random.sample(range(1, 100_000), 10_000)  # no two ends are near each other

    def time(self, unit: int, base: int = 0) -> object:
        if self.random.random() < 0.2:
            return self.random.choice([0, -5, 'x', 1.5, 1 if base else -1, 2**63 - 1 if not base or unit == 1 else 0])
        return (base + self.lengths.pop() * 10_000) * unit

    def words(self, token: str) -> list[object]:
        pick = self.random.choice
        if token.startswith('['):
            return self.words(token[1:-1]) if self.random.random() < 0.4 else []
        if token.endswith('*'):
            return [word for _ in range(self.random.randrange(4)) for word in self.words(token[:-1])]
        if '|' in token:
            return self.words(pick(token.split('|')))
        if ',' in token:
            return [word for part in token.split(',') for word in self.words(part)]
        if token == 'L':
            return list(self.random.sample(range(300), 200))
        if token == 'LS':
            return [word for member in self.words('L') for word in (self.random.randrange(-20, 20), member)]
        if token == '+':
            self.last_id += 1
            return [pick([f'{self.last_id // 4}-{self.last_id % 4}', f'{self.last_id // 4}-*'])]
        if token == 'I':
            near = max(self.last_id - self.random.randrange(12), 0)
            return [pick([f'{near // 4}-{near % 4}'] * 6 + [near // 4, 0, 'x'])]
        if token == 'O':
            return [pick(['-', '+', *self.words('I'), f"({self.words('I')[0]}"])]
        if token in ('T', 'M', 'D', 'E'):
            return [self.time(1 if token in 'TD' else 1000, 4_000_000_000 if token in 'DE' else 0)]
        choices: dict[str, list[object]] = {
            'K': ['a', 'b', 'c', 'ab', 'A', '', 'k\r\n\0[é'], 'F': ['f', 'g', 'h', 1, 2, '', 'f g', 'long' * 250],
            'V': ['', 'v', 'text\r\n', 7, '007', ' 1', 'x' * 1500], 'X': ['float', 'floats'], 'Y': ['f', 'g'],
            'N': [0, 1, 2, -1, -3, 10, -100, 100, 'x', '+1', '', '-0', 2**63], 'C': [0, 1000, 1000, 'x'],
            'Q': ['q1', 'q2'] * 8 + ['a'], 'Z': ['z1', 'z2'] * 8 + ['q1'], 'W': ['w'], 'H': ['h1'] * 12 + ['h2', 'z1'],
            'B': ['b1', 'b2'] * 8 + ['q1'], 'U': ['u1', 'u2'], 'G': ['g1'] * 4 + ['g2'],
            'S': [0, 1, 1, -2, 2.5, 0.1, '1e20', 'inf', '-inf', 'x', 'nan'], 'J': ['-inf', '+inf', 0, 1, '(1', '(-2', 2.5, 10, 'x'],
            'A': ['-', '+', '[f', '(f', '[g', '(h', '[', 'x'],
            'R': [1, '-2.5', '.25', '1e2', '+3.', '5E-1', 'x', '', '1 '],
            'P': ['*', 'a*', '?', '[a-c]', '[^a]*', '*b', '\\a', '[c-a', '1?', '*\\[*', '[]', '[\\]f]', '*[0-4]*9']}
        if token in choices:
            return [pick(choices[token])]
        return [token.upper() if self.random.random() < 0.3 else token]

    def command(self) -> Line:
        line = [word for token in self.random.choice(self.templates) for word in self.words(token)]
        if line[0] in ('incrby', 'decrby', 'hincrby') and self.random.random() < 0.4:
            line[-1] = self.random.choice([2**63 - 1, -2**63])
        if self.random.random() < 0.03 and str(line[0]).lower() not in ('client', 'spop', 'hscan', 'sscan', 'scan', 'xgroup', 'xinfo'):
            line = line[:-1] or line
        return line

    def pipeline(self) -> list[Line]:
        chance = self.random.random()
        lines = [self.command() for _ in range(self.random.randrange(1, 12))]
        if chance < 0.25:
            inner = [line for line in lines[:4] if str(line[0]).lower() not in NOT_IN_TRANSACTIONS]
            return [['multi'], *inner, ['discard' if chance < 0.02 else 'exec']]
        if chance < 0.4:
            return [['watch', *self.words('K'), *self.words('[K]')], *lines[:1]]
        if chance < 0.42:  # Quorate takes a flush for a change of a watched key that is absent
            return [['unwatch'], [self.random.choice(['flushdb', 'flushall']), *self.words('[sync|async|what]')]]
        return [['exec'], ['discard'], *lines] if chance < 0.44 else lines


def in_pairs(elements: list[Any]) -> list[Any]:
    return sorted(zip(elements[::2], elements[1::2], strict=True))


def normal(line: Line, reply: tuple[str, Any]) -> object:
    """Without what Redis leaves open: order, and what is picked at random."""
    name, (kind, value) = str(line[0]).lower(), reply
    if kind == '-' or value is None or value == 'QUEUED':
        return reply
    if name in UNORDERED:
        return kind, sorted(value)
    if name == 'hgetall':
        return kind, in_pairs(value)
    if name.endswith('scan'):
        return value[0], (in_pairs if name in ('hscan', 'zscan') else sorted)(value[1][1])
    if name in ('hrandfield', 'srandmember') and line[2:3] == [1000]:
        return kind, in_pairs(value) if len(line) == 4 and value and value[0][0] == '$' else sorted(value)
    if name == 'xinfo' and str(line[1]).lower() == 'stream':
        return kind, value[:2] + value[6:]  # without the size of Redis's radix tree
    if name == 'xinfo' and str(line[1]).lower() == 'consumers':
        return kind, [each[1][:5] for each in value]  # without how long they have been idle
    if name == 'xpending' and len(line) > 3:
        return kind, [each[1][:2] + each[1][3:] for each in value]
    if name in ('hrandfield', 'srandmember', 'zrandmember', 'randomkey'):
        return kind, len(value) if kind == '*' else 0
    return reply


def same(line: Line, ours: tuple[str, Any], theirs: tuple[str, Any]) -> bool:
    name = str(line[0]).lower()
    if name.endswith(('ttl', 'expiretime')) and ours[0] == theirs[0] == ':' and min(ours[1], theirs[1]) > 0:
        return bool(abs(ours[1] - theirs[1]) < (600_000 if name.startswith('p') else 600))
    if name.startswith(('z', 'bz')):  # Quorate has no score -0
        return str(normal(line, ours)) == str(normal(line, theirs)).replace("'-0'", "'0'")
    return normal(line, ours) == normal(line, theirs)


def is_beyond_best_effort(line: Line) -> bool:
    return str(line[0]).lower() in ('watch', 'keys', 'scan', 'dbsize', 'randomkey')  # the last four only within MULTI


def needs_log(line: Line) -> bool:
    words = [str(word).lower() for word in line]
    return words[0] in ATOMIC or (words[0] == 'set' and bool({'nx', 'xx', 'get'} & set(words[3:])))


def compare(nodes: list[int], real: int, seed: int, templates: list[list[str]],
            refused: Callable[[Line], bool] = lambda _: False) -> set[str]:
    """Two clients take turns, at the first and the last node. Gives the commands that succeeded."""
    generator = Generator(seed, templates)
    pairs = [[Client(port), Client(real)] for port in (nodes[0], nodes[-1])]
    for client in pairs[0]:
        client('flushall')
    for client in pairs[1]:
        client('hello', 3)
    succeeded = set()
    for _ in range(300):
        lines, pair = generator.pipeline(), generator.random.choice(pairs)
        lines = [line for line in lines if not refused(line)] or [['ping']]
        if str(lines[-1][0]).startswith('flush'):
            for each in (*pairs[0], *pairs[1]):
                each('unwatch')
        for client in pair:
            client.send(*lines)
        replies = [(line, pair[0].typed(), pair[1].typed()) for line in lines]
        _, ours, theirs = replies[-1]
        if lines[-1] == ['exec'] and isinstance(ours[1], list) and isinstance(theirs[1], list):
            replies[-1:] = zip(lines[1:-1], ours[1], theirs[1], strict=True)
            succeeded.add('exec')
        for line, ours, theirs in replies:
            assert same(line, ours, theirs), f'seed {seed}: {line!s:.300}\nQuorate: {ours!s:.300}\nRedis:   {theirs!s:.300}'
            if ours[0] != '-' and ours[1] != 'QUEUED':
                succeeded.add(str(line[0]).lower())
    return succeeded


def generated_commands_get_the_same_replies() -> None:
    succeeded = set().union(*(compare([both[0]], both[1], seed, each) for seed in seeds for each in (TEMPLATES, LOG_TEMPLATES)))
    untried = set(Client(both[0])('command', 'list')) - succeeded
    assert untried <= UNTRIED | SCRIPTS_AND_CHANNELS, untried


def generated_commands_get_the_same_replies_under_gossip() -> None:
    with dev_cluster('--protocol', 'gossip') as (_, ports):
        succeeded = set().union(*(compare(ports, both[1], seed, TEMPLATES, needs_log) for seed in seeds[:3]))
        client = Client(ports[0])
        assert set(client('command', 'list')) - succeeded <= UNTRIED | NOT_UNDER_GOSSIP
        for name, arity, *_flags in client('command', 'info', *NOT_UNDER_GOSSIP):
            assert 'protocol raft' in client.refusal(name, *['k'] * (abs(arity) - 1)), name


def with_best_effort_gossip_gives_them_for_all_but_watch() -> None:
    with tempfile.TemporaryDirectory() as place, Node(place, 'n1', 'protocol = "gossip"\noptions.best_effort = 1') as ring:
        succeeded = set().union(*(compare([ring.port], both[1], seed, TEMPLATES, is_beyond_best_effort) for seed in seeds[:3]))
        assert ATOMIC - succeeded == {'watch'} and 'protocol raft' in Client(ring.port).refusal('watch', 'k')


def every_command_of_redis_is_there_or_refused_with_a_reason() -> None:
    client = Client(both[0])
    ours = {each[0]: each for each in client('command')}
    for name, arity, flags, *keys in (each[:6] for each in Client(both[1])('command')):
        if name not in ours:
            assert client.refusal(name).startswith(f"ERR unknown command '{name}': Quorate "), name
            continue
        assert [arity, [flag for flag in flags if flag in ('write', 'readonly', 'denyoom')], *keys] == ours[name][1:6], name


def broken_requests_get_the_same_replies() -> None:
    for text in (b'PING\r\n\r\n  echo "a\\x41\\n" \necho \'b\\\'\'\n', b'echo "a\n', b'echo "a"b\n', b'*x\r\n', b'*0\r\n*-1\r\n',
                 b'*1\r\n+a\r\n', b'*1\r\n$-1\r\n', b'*1\r\n$01\r\n', b'POST / HTTP/1.1\r\n', b'multi\nmulti\nwatch a\nexec\n',
                 b'multi\nreset\nexec\n', b'hello 4\nhello x\nhello 3 what\n'):
        replies = []
        for port in both:
            client = Client(port)
            client.socket.sendall(text + b'quit\r\n')
            replies.append(client.file.read())
        assert replies[0] == replies[1], (text, replies)


if __name__ == '__main__':
    if sys.argv[1:]:
        seeds = range(int(sys.argv[1]), sum(map(int, [*sys.argv[1:], len(seeds)][:2])))
    with tempfile.TemporaryDirectory() as folder, Node(folder, 'n1') as node, real_redis(folder) as real:
        both = (node.port, real)
        sys.exit(run([generated_commands_get_the_same_replies, generated_commands_get_the_same_replies_under_gossip,
                      with_best_effort_gossip_gives_them_for_all_but_watch, every_command_of_redis_is_there_or_refused_with_a_reason,
                      broken_requests_get_the_same_replies]))
