// The model on an engine in memory, for tests, fuzzers and the simulator's judge.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "redis/model/redis_model.h"
#include "redis/model/words.h"
#include "storage/memory_engine.h"

namespace quorate::models::redis {

using Line = std::vector<std::string>;  // the words of a command

inline std::string packed_line(const Line& line) {
  std::string words;
  for (const std::string& word : line) pack(words, word);
  return words;
}

inline Request request_of(const Line& line, std::uint8_t database = 0) {
  const auto kind = is(line.front(), "watch") ? Request::Kind::watch : Request::Kind::command;
  return {kind, database, false, Bytes::adopt(packed_line(line))};
}

inline Request transaction_of(const std::vector<Line>& lines, std::vector<Watched> watched = {},
                              std::uint8_t database = 0) {
  std::string commands;
  for (const Line& line : lines) pack(commands, packed_line(line));
  return {Request::Kind::transaction, database, false, Bytes::adopt(std::move(commands)), std::move(watched)};
}

struct TestModel {
  explicit TestModel(std::shared_ptr<ScriptEngine> scripts) : model(std::move(scripts)) {
    model.open(*engine);
  }
  TestModel() { model.open(*engine); }

  // With a pause after every `units`.
  Bytes apply(const Bytes& command, const Place& place = {}) {
    storage::Transaction txn(*engine);
    Pace pace(units);
    auto result = model.begin_at(place, command, txn, pace);
    for (; !result; ++pauses) {
      pace.refill(units);
      result = model.go_on();
    }
    model.settle(txn);
    model.committed(Index());
    return *result;
  }
  std::string run(Request request) {
    return decode_result(apply(encode(Batch{{std::move(request)}, 1'000'000, ++seed, quota}))).replies.str();
  }
  std::string say(const Line& line, std::uint8_t database = 0) { return run(request_of(line, database)); }
  std::string ask(const Line& line, std::uint8_t database = 0) {
    return model.read({{request_of(line, database)}}, Pace::unlimited).replies.str();
  }
  // The leader's clock goes on by so much. False: the model wants no tick.
  bool tick(Duration time) {
    clock.shown += time;
    const auto command = model.periodic(clock);
    if (command) apply(*command);
    return command.has_value();
  }

  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  RedisModel model;
  ClockReading clock{NodeId(1), 1, {}};
  std::size_t units = Pace::unlimited;
  std::size_t pauses = 0;
  std::uint64_t seed = 0;
  std::uint64_t quota = 0;
};

}  // namespace quorate::models::redis
