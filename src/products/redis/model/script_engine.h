// What the model needs of a language for scripts. The one implementation is in ../script, so that programs
// which link the model do not need Lua. docs/adr/0039-scripts-run-at-every-replica.md has the reasons.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "models/pace.h"
#include "redis/model/words.h"

namespace quorate::models::redis {

// All of it outlives the run.
struct ScriptInput {
  std::string_view sha1;
  std::string_view source;
  Words keys{};
  Words arguments{};
  bool resp3 = false;  // of the client
  std::uint64_t seed = 0;
  bool compiles_only = false;
};

// One run of a script. What it does depends only on its input and on the replies that it is given. It may be
// destroyed at any time.
class ScriptRun {
 public:
  enum class State : std::uint8_t {
    paused,        // the pace is spent
    calling,       // it waits for the reply to command()
    ended,         // reply() is for the client
    not_compiled,  // reply() is the error
    stopped,       // it has reached a limit, and reply() is the error
  };

  ScriptRun() = default;
  ScriptRun(const ScriptRun&) = delete;
  ScriptRun& operator=(const ScriptRun&) = delete;
  virtual ~ScriptRun() = default;

  [[nodiscard]] virtual State go_on(Pace& pace) = 0;
  [[nodiscard]] virtual Words command() const = 0;
  [[nodiscard]] virtual bool wants_resp3() const = 0;
  // `units`: the work that the command has done, as the store counts it.
  virtual void answer(std::string reply, std::uint64_t units) = 0;
  [[nodiscard]] virtual std::string_view reply() const = 0;
};

class ScriptEngine {
 public:
  ScriptEngine() = default;
  ScriptEngine(const ScriptEngine&) = delete;
  ScriptEngine& operator=(const ScriptEngine&) = delete;
  virtual ~ScriptEngine() = default;

  [[nodiscard]] virtual std::string sha1(std::string_view source) const = 0;  // in hexadecimal
  [[nodiscard]] virtual std::unique_ptr<ScriptRun> start(const ScriptInput& input) = 0;
};

}  // namespace quorate::models::redis
