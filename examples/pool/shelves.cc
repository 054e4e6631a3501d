// Counts things, each kind in a keyspace of its own. Each keyspace is created when it is first named.
//
//   shelves data/a 127.0.0.1:7101 tea cups tea
#include <cstdio>
#include <memory>
#include <span>
#include <string>

#include <quorate/pool.h>
#include <spdlog/spdlog.h>

namespace {

class Shelf final : public quorate::StateMachine {
  std::string execute(std::string_view /*command*/, quorate::Store& store) override {
    std::string count = std::to_string(std::stoull(answer("", store)) + 1);
    store.put("count", count);
    return count;
  }
  [[nodiscard]] std::string answer(std::string_view /*query*/, const quorate::Store& store) const override {
    return store.get("count").value_or("0");
  }
};

int fail(const std::string& words) {
  std::fprintf(stderr, "%s\n", words.c_str());
  return 1;
}

}  // namespace

int main(int count, char** words) {
  if (count < 4) return fail("usage: shelves DIRECTORY HOST:PORT THING...");
  spdlog::set_level(spdlog::level::off);
  auto pool = quorate::Pool::open({.name = "a", .directory = words[1], .founders = {{"a", words[2]}}},
                                  {{"shelf", [] { return std::make_unique<Shelf>(); }}});
  if (!pool) return fail(pool.error().message);
  for (const char* thing : std::span(words + 3, words + count)) {
    const auto status = pool->status();
    if (status && !status->keyspaces.contains(thing)) {
      const auto created = pool->create({.name = thing, .machine = "shelf"});
      if (!created) return fail(created.error().message);
    }
    const auto sum = pool->propose(thing, "one more");
    if (!sum) return fail(sum.error().message);
    std::printf("%s: %s\n", thing, sum->c_str());
  }
}
