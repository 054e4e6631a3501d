// What replicas rely on. tests/e2e/redis_queues_test.py compares the libraries and the replies with Redis's.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "redis/model/test_support.h"
#include "redis/script/lua_engine.h"

namespace quorate::script {
namespace {

using models::redis::TestModel;
using testing::HasSubstr;
using testing::StartsWith;

struct Scripts : testing::Test {
  std::string eval(const std::string& source) { return redis.say({"eval", source, "0"}); }
  TestModel redis{make_lua_engine()};
};

TEST_F(Scripts, ReplicasAgreeWhateverTheirAddressesCachesAndPauses) {
  const std::string source = R"(
    local t, order = {}, {}
    for i = 1, 300 do t[{}] = i; t[function() return i end] = -i; t['k' .. i] = i end
    for key, value in pairs(t) do order[#order + 1] = tostring(key) .. value end
    redis.call('rpush', 'order', unpack(order))
    redis.call('sadd', 's', unpack(order))
    return {table.concat(order), math.random(1e9), redis.call('spop', 's'), redis.call('time'),
            collectgarbage('count') * 1024, tostring(redis.call), tostring(coroutine.create(function() end))})";
  TestModel other{make_lua_engine()};
  other.units = 1;
  (void)other.ask({"eval_ro", source, "0"});  // only this one has compiled it before
  for (int i = 0; i < 2; ++i) {
    const std::string reply = eval(source);
    EXPECT_THAT(reply, StartsWith("*7"));
    EXPECT_EQ(reply, other.say({"eval", source, "0"}));
    EXPECT_EQ(redis.model.digest(), other.model.digest());
  }
  EXPECT_GT(other.pauses, 100U);
}

TEST_F(Scripts, OneThatReachesALimitPausesMeanwhileAndChangesNothing) {
  redis.units = 4000;
  eval("redis.call('set', 'k', 'before'); for i = 1, 200 do redis.call('zadd', 'z', i, i) end");
  for (const char* endless :
       {"while true do xpcall(function() while true do end end, function() while true do end end) end",
        "local t = {'x'} while true do pcall(function() t[#t + 1] = t[#t] .. t[#t] end) end",
        "string.find(('a'):rep(200), ('a*'):rep(20) .. 'b')", "table.insert({}, -1e9, 1)",
        "string.rep('', 1e9)", "local t = {} t[1] = t return t"}) {
    const std::string changes =
        "redis.call('set', 'k', 'after', 'ex', 9); redis.call('zpopmin', 'z', 150); redis.call('flushall'); ";
    EXPECT_THAT(eval(changes + endless), HasSubstr("It has changed nothing")) << endless;
    EXPECT_EQ(redis.ask({"get", "k"}) + redis.ask({"ttl", "k"}) + redis.ask({"zrank", "z", "200"}),
              "$6\r\nbefore\r\n:-1\r\n:199\r\n");
    EXPECT_EQ(storage::inspect(*redis.engine, *redis.model.inspection()), std::nullopt);
  }
  EXPECT_GT(redis.pauses, 500U);
}

TEST_F(Scripts, NothingLeadsOutOfTheSandbox) {
  for (const std::string name : {"io", "os", "debug", "package", "require", "dofile", "loadfile", "load",
                                 "loadstring", "getfenv", "setfenv", "newproxy", "print", "module"})
    EXPECT_THAT(eval("return " + name), HasSubstr("nonexistent global variable '" + name));
  EXPECT_EQ(eval("return string.dump == nil"), ":1\r\n");
  EXPECT_THAT(eval("\x1bLuaQ"), StartsWith("-ERR Error compiling"));
  for (const char* hostile :
       {"return unpack({}, -2^31, 2^31 - 1)", "return struct.pack('I99999999999', 1)",
        "return struct.unpack('bc0', '\\255')", "return cjson.decode(('['):rep(1e5))",
        "return cmsgpack.unpack(('\\145'):rep(1e5))", "return cmsgpack.unpack('\\219\\255\\255\\255\\255')",
        "return ('a'):rep(1e5):match(('a?'):rep(1e5))",
        "local function f() return ('a'):gsub('a', f) end return f()",
        "local function f() return 1 + f() end return f()", "error(setmetatable({}, {__index = error}))",
        "coroutine.yield()"})
    EXPECT_THAT(eval(hostile), StartsWith("-ERR")) << hostile;
  EXPECT_EQ(eval("return bit.tohex(255, -2^31)"), "$8\r\n000000FF\r\n");
}

TEST_F(Scripts, NoneSeesWhatAnotherHasLeft) {
  EXPECT_EQ(eval("rawset(_G, 'left', 1); getmetatable('').__index.len = nil; redis.call = nil; return left"),
            ":1\r\n");
  EXPECT_EQ(eval("return {rawget(_G, 'left') == nil, ('ab'):len(), redis.call('exists', 'k')}"),
            "*3\r\n:1\r\n:2\r\n:0\r\n");
}

TEST_F(Scripts, TheyAreKeptInTheStateAndOneMayBeAbandoned) {
  EXPECT_THAT(redis.model.relies_on(), testing::IsEmpty());
  eval("return 7");
  const models::redis::Batch endless{{models::redis::request_of({"eval_ro", "while true do end", "0"})}};
  EXPECT_THAT(redis.model.read(endless, 100).ends, testing::IsEmpty());
  redis.model.open(*redis.engine);
  EXPECT_EQ(redis.model.relies_on(), redis.model.abilities());
  EXPECT_EQ(redis.say({"evalsha", sha1_hex("return 7"), "0"}), ":7\r\n");
}

TEST_F(Scripts, TheQuotaStopsNoneHalfway) {
  redis.say({"set", "k", "v"});
  redis.quota = 1;
  EXPECT_THAT(eval("return redis.call('set', 'a', 1)"), StartsWith("-OOM"));
  EXPECT_EQ(eval("redis.call('del', 'k'); redis.call('set', 'a', 1); return redis.call('set', 'b', 1)"),
            "+OK\r\n");
}

}  // namespace
}  // namespace quorate::script
