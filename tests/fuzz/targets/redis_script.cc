// Any bytes as a script, and as what a script hands to each library that parses something. Two replicas that
// pause at different places give the same replies and reach the same state.

#include "fuzz.h"
#include "redis/model/test_support.h"
#include "redis/script/lua_engine.h"

QUORATE_FUZZ(redis_script) {
  using quorate::fuzz::require;
  constexpr const char* parsers =
      "local a, b = ARGV[1]:match('^([^\\n]*)\\n?(.*)') "
      "return {{pcall(cjson.decode, a)}, {pcall(cmsgpack.unpack, a)}, {pcall(struct.unpack, a, b)}, "
      "{pcall(struct.pack, a, 1, b, 2)}, {pcall(string.gsub, b, a, '%1')}}";
  quorate::models::redis::TestModel steady(quorate::script::make_lua_engine());
  quorate::models::redis::TestModel pausing(quorate::script::make_lua_engine());
  pausing.units = 7;
  for (const std::string& source : {std::string(input), std::string(parsers)}) {
    const quorate::models::redis::Line line{"eval", source, "0", std::string(input)};
    require(steady.say(line) == pausing.say(line), "replicas give different replies");
  }
  require(steady.model.digest() == pausing.model.digest(), "replicas differ");
  require(!quorate::storage::inspect(*steady.engine, *steady.model.inspection()),
          "rows that the digest lacks");
}
