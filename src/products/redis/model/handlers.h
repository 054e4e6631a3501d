// What each command does. One that serves several commands tells them apart by Call::name.
#pragma once

#include "models/stepwise.h"
#include "redis/model/call.h"

namespace quorate::models::redis::handle {

// strings.cc
void append(Call& call);
void decr(Call& call);
void delex(Call& call);
void get(Call& call);
void getdel(Call& call);
void getex(Call& call);
void getrange(Call& call);
void getset(Call& call);
void incr(Call& call);
void incrbyfloat(Call& call);
Stepwise<bool> mget(Call& call);
Stepwise<bool> mset(Call& call);
void set(Call& call);
void setex(Call& call);
void setnx(Call& call);
void setrange(Call& call);
void strlen(Call& call);

// keys.cc
void dbsize(Call& call);
Stepwise<bool> del(Call& call);
void echo(Words words, Reply& reply);
Stepwise<bool> exists(Call& call);
void expire(Call& call);
void flush(Call& call);
Stepwise<bool> keys(Call& call);
void persist(Call& call);
void ping(Words words, Reply& reply);
Stepwise<bool> randomkey(Call& call);
void rename(Call& call);
void scan(Call& call);
void ttl(Call& call);
void type(Call& call);
void unwatch(Words words, Reply& reply);

// hashes.cc, with what sets have in common with hashes
void count_members(Call& call);
Stepwise<bool> erase_members(Call& call);
void has_member(Call& call);
void hget(Call& call);
void hincrby(Call& call);
void hincrbyfloat(Call& call);
Stepwise<bool> hmget(Call& call);
Stepwise<bool> hset(Call& call);
void hsetnx(Call& call);
void hstrlen(Call& call);
Stepwise<bool> list_members(Call& call);
void scan_members(Call& call);

// sets.cc, with all that picks members at random
Stepwise<bool> combine(Call& call);
Stepwise<bool> combine_and_store(Call& call);
Stepwise<bool> random_members(Call& call);
Stepwise<bool> sadd(Call& call);
Stepwise<bool> sintercard(Call& call);
Stepwise<bool> smismember(Call& call);
void smove(Call& call);
Stepwise<bool> spop(Call& call);

// lists.cc
void lindex(Call& call);
Stepwise<bool> linsert(Call& call);
void llen(Call& call);
void lmove(Call& call);
Stepwise<bool> lpos(Call& call);
Stepwise<bool> lrange(Call& call);
Stepwise<bool> lrem(Call& call);
void lset(Call& call);
Stepwise<bool> pop(Call& call);
Stepwise<bool> pop_from_first_list(Call& call);
Stepwise<bool> push(Call& call);

// sorted_sets.cc
Stepwise<bool> pop_from_first_sorted_set(Call& call);
Stepwise<bool> zadd(Call& call);
void zcard(Call& call);
Stepwise<bool> zpop(Call& call);
Stepwise<bool> zrandmember(Call& call);
void zrank(Call& call);
Stepwise<bool> zrem(Call& call);
void zscan(Call& call);
Stepwise<bool> zscore(Call& call);

// sorted_ranges.cc
Stepwise<bool> zcombine(Call& call);
Stepwise<bool> zcount(Call& call);
Stepwise<bool> zrange(Call& call);

// streams.cc
Stepwise<bool> xadd(Call& call);
Stepwise<bool> xdel(Call& call);
void xlen(Call& call);
Stepwise<bool> xrange(Call& call);
Stepwise<bool> xread(Call& call);
void xsetid(Call& call);
Stepwise<bool> xtrim(Call& call);

// stream_groups.cc
Stepwise<bool> xack(Call& call);
Stepwise<bool> xautoclaim(Call& call);
Stepwise<bool> xclaim(Call& call);
Stepwise<bool> xgroup(Call& call);
Stepwise<bool> xinfo(Call& call);
Stepwise<bool> xpending(Call& call);

// bits.cc
void bit(Call& call);
void bitcount(Call& call);
Stepwise<bool> bitfield(Call& call);
Stepwise<bool> bitop(Call& call);
void bitpos(Call& call);

// hyperloglog.cc
Stepwise<bool> pfadd(Call& call);
Stepwise<bool> pfmerge(Call& call);

// copies.cc
Stepwise<bool> copy(Call& call);
void move_key(Call& call);
Stepwise<bool> sort(Call& call);

// scripts.cc
Stepwise<bool> eval(Call& call);
Stepwise<bool> script(Call& call);

// signals.cc
void publish(Call& call);
void set_event_classes(Call& call);

}  // namespace quorate::models::redis::handle
