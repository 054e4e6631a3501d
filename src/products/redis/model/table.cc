#include "redis/model/table.h"

#include <algorithm>

#include "redis/model/handlers.h"

namespace quorate::models::redis {
namespace {

using flag::assigns, flag::atomic, flag::counts, flag::lists, flag::names, flag::walks;
using flag::grows, flag::reads, flag::slow, flag::writes;

// A command that is added later is an ability (docs/design/formats.md).
constexpr Spec all_specs[] = {
    {{"append", 3, writes | grows | atomic, 1, 1, 1}, handle::append},
    {{"dbsize", 1, reads | walks}, handle::dbsize},
    {{"decr", 2, writes | grows | counts, 1, 1, 1}, handle::decr},
    {{"decrby", 3, writes | grows | counts, 1, 1, 1}, handle::decr},
    {{"del", -2, writes, 1, -1, 1}, handle::del},
    {{"delex", -2, writes, 1, 1, 1}, handle::delex},
    {{"echo", 2, 0}, handle::echo},
    {{"exists", -2, reads, 1, -1, 1}, handle::exists},
    {{"expire", -3, writes, 1, 1, 1}, handle::expire},
    {{"expireat", -3, writes, 1, 1, 1}, handle::expire},
    {{"expiretime", 2, reads, 1, 1, 1}, handle::ttl},
    {{"flushall", -1, writes | walks}, handle::flush},
    {{"flushdb", -1, writes | walks}, handle::flush},
    {{"get", 2, reads, 1, 1, 1}, handle::get},
    {{"getdel", 2, writes | atomic, 1, 1, 1}, handle::getdel},
    {{"getex", -2, writes, 1, 1, 1}, handle::getex},
    {{"getrange", 4, reads, 1, 1, 1}, handle::getrange},
    {{"getset", 3, writes | grows | atomic, 1, 1, 1}, handle::getset},
    {{"hdel", -3, writes | names, 1, 1, 1}, handle::erase_members},
    {{"hexists", 3, reads | names, 1, 1, 1}, handle::has_member},
    {{"hget", 3, reads | names, 1, 1, 1}, handle::hget},
    {{"hgetall", 2, reads | slow | lists, 1, 1, 1}, handle::list_members},
    {{"hincrby", 4, writes | grows | counts | names, 1, 1, 1}, handle::hincrby},
    {{"hincrbyfloat", 4, writes | grows | counts | names, 1, 1, 1}, handle::hincrbyfloat},
    {{"hkeys", 2, reads | slow | lists, 1, 1, 1}, handle::list_members},
    {{"hlen", 2, reads | lists, 1, 1, 1}, handle::count_members},
    {{"hmget", -3, reads | names, 1, 1, 1}, handle::hmget},
    {{"hmset", -4, writes | grows | names, 1, 1, 1}, handle::hset},
    {{"hrandfield", -2, reads | lists, 1, 1, 1}, handle::random_members},
    {{"hscan", -3, reads | slow | lists, 1, 1, 1}, handle::scan_members},
    {{"hset", -4, writes | grows | names, 1, 1, 1}, handle::hset},
    {{"hsetnx", 4, writes | grows | atomic, 1, 1, 1}, handle::hsetnx},
    {{"hstrlen", 3, reads | names, 1, 1, 1}, handle::hstrlen},
    {{"hvals", 2, reads | slow | lists, 1, 1, 1}, handle::list_members},
    {{"incr", 2, writes | grows | counts, 1, 1, 1}, handle::incr},
    {{"incrby", 3, writes | grows | counts, 1, 1, 1}, handle::incr},
    {{"incrbyfloat", 3, writes | grows | counts, 1, 1, 1}, handle::incrbyfloat},
    {{"keys", 2, reads | slow | walks}, handle::keys},
    {{"mget", -2, reads, 1, -1, 1}, handle::mget},
    {{"mset", -3, writes | grows | assigns, 1, -1, 2}, handle::mset},
    {{"msetnx", -3, writes | grows | atomic, 1, -1, 2}, handle::mset},
    {{"persist", 2, writes, 1, 1, 1}, handle::persist},
    {{"pexpire", -3, writes, 1, 1, 1}, handle::expire},
    {{"pexpireat", -3, writes, 1, 1, 1}, handle::expire},
    {{"pexpiretime", 2, reads, 1, 1, 1}, handle::ttl},
    {{"ping", -1, 0}, handle::ping},
    {{"psetex", 4, writes | grows | assigns, 1, 1, 1}, handle::setex},
    {{"pttl", 2, reads, 1, 1, 1}, handle::ttl},
    {{"randomkey", 1, reads | walks}, handle::randomkey},
    {{"rename", 3, writes | atomic, 1, 2, 1}, handle::rename},
    {{"renamenx", 3, writes | atomic, 1, 2, 1}, handle::rename},
    {{"sadd", -3, writes | grows | names, 1, 1, 1}, handle::sadd},
    {{"scan", -2, reads | slow | walks}, handle::scan},
    {{"scard", 2, reads | lists, 1, 1, 1}, handle::count_members},
    {{"sdiff", -2, reads | slow | lists, 1, -1, 1}, handle::combine},
    {{"sdiffstore", -3, writes | grows | atomic, 1, -1, 1}, handle::combine_and_store},
    {{"set", -3, writes | grows | assigns, 1, 1, 1}, handle::set},
    {{"setex", 4, writes | grows | assigns, 1, 1, 1}, handle::setex},
    {{"setnx", 3, writes | grows | atomic, 1, 1, 1}, handle::setnx},
    {{"setrange", 4, writes | grows | atomic, 1, 1, 1}, handle::setrange},
    {{"sinter", -2, reads | slow | lists, 1, -1, 1}, handle::combine},
    {{"sintercard", -3, reads | slow | lists}, handle::sintercard},
    {{"sinterstore", -3, writes | grows | atomic, 1, -1, 1}, handle::combine_and_store},
    {{"sismember", 3, reads | names, 1, 1, 1}, handle::has_member},
    {{"smembers", 2, reads | slow | lists, 1, 1, 1}, handle::list_members},
    {{"smismember", -3, reads | names, 1, 1, 1}, handle::smismember},
    {{"smove", 4, writes | atomic, 1, 2, 1}, handle::smove},
    {{"spop", -2, writes | atomic, 1, 1, 1}, handle::spop},
    {{"srandmember", -2, reads | lists, 1, 1, 1}, handle::random_members},
    {{"srem", -3, writes | names, 1, 1, 1}, handle::erase_members},
    {{"sscan", -3, reads | slow | lists, 1, 1, 1}, handle::scan_members},
    {{"strlen", 2, reads, 1, 1, 1}, handle::strlen},
    {{"substr", 4, reads, 1, 1, 1}, handle::getrange},
    {{"sunion", -2, reads | slow | lists, 1, -1, 1}, handle::combine},
    {{"sunionstore", -3, writes | grows | atomic, 1, -1, 1}, handle::combine_and_store},
    {{"touch", -2, reads, 1, -1, 1}, handle::exists},
    {{"ttl", 2, reads, 1, 1, 1}, handle::ttl},
    {{"type", 2, reads, 1, 1, 1}, handle::type},
    {{"unlink", -2, writes, 1, -1, 1}, handle::del},
    {{"unwatch", 1, 0}, handle::unwatch},
};
static_assert(std::ranges::is_sorted(all_specs, {}, &Spec::name));

}  // namespace

std::span<const Spec> specs() { return all_specs; }

const Spec* find_spec(std::string_view name) {
  const std::string wanted = lower(name.substr(0, 15));  // no name is so long, and this takes no allocation
  const Spec* found = std::ranges::lower_bound(all_specs, std::string_view(wanted), {}, &Spec::name);
  return found != std::end(all_specs) && found->name == wanted ? found : nullptr;
}

bool needs_log(const Spec& spec, Words words) {
  if (spec.name == "delex") return words.size() > 2;
  if (spec.name != "set") return spec.has(atomic);
  return std::ranges::any_of(words.subspan(3), [](std::string_view word) {
    return is(word, "nx") || is(word, "xx") || is(word, "get") || is(word, "ifeq") || is(word, "ifne");
  });
}

}  // namespace quorate::models::redis
