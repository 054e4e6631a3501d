#include "redis/script/lua_engine.h"

#include <array>
#include <map>
#include <utility>

#include <openssl/sha.h>

#include "redis/script/machine.h"

namespace quorate::script {
namespace {

constexpr std::size_t most_compiled_bytes = 32U << 20U;  // then all are forgotten, and compiled again on use

class LuaEngine final : public models::redis::ScriptEngine {
 public:
  [[nodiscard]] std::string sha1(std::string_view source) const override { return sha1_hex(source); }
  [[nodiscard]] std::unique_ptr<models::redis::ScriptRun> start(const ScriptInput& input) override;

  void take_back(std::unique_ptr<Machine> machine) {
    if (machine->bytecode && !compiled_.contains(machine->input.sha1)) {
      compiled_bytes_ += machine->input.source.size() + machine->bytecode->size();
      compiled_[std::string(machine->input.sha1)] = {std::string(machine->input.source), machine->bytecode};
    }
    if (compiled_bytes_ > most_compiled_bytes) compiled_.clear(), compiled_bytes_ = 0;
    machine->clean();
    idle_ = std::move(machine);
  }

 private:
  struct Compiled {
    std::string source;  // two scripts can be made to have one SHA-1
    std::shared_ptr<const std::string> bytecode;
  };

  std::unique_ptr<Machine> idle_;  // only long reads run beside another script
  std::map<std::string, Compiled, std::less<>> compiled_;
  std::size_t compiled_bytes_ = 0;
};

class LuaRun final : public models::redis::ScriptRun {
 public:
  LuaRun(LuaEngine& engine, std::unique_ptr<Machine> machine)
      : engine_(engine), machine_(std::move(machine)) {}
  ~LuaRun() override { engine_.take_back(std::move(machine_)); }

  [[nodiscard]] State go_on(models::Pace& pace) override { return machine_->go_on(pace); }
  [[nodiscard]] models::redis::Words command() const override { return machine_->command; }
  [[nodiscard]] bool wants_resp3() const override { return machine_->resp3; }
  void answer(std::string its_reply, std::uint64_t units) override {
    machine_->answer = std::move(its_reply);
    machine_->answer_units = units;
  }
  [[nodiscard]] std::string_view reply() const override { return machine_->reply.text; }

 private:
  LuaEngine& engine_;
  std::unique_ptr<Machine> machine_;
};

std::unique_ptr<models::redis::ScriptRun> LuaEngine::start(const ScriptInput& input) {
  auto machine = idle_ ? std::move(idle_) : std::make_unique<Machine>();
  const auto found = compiled_.find(input.sha1);
  const bool known = found != compiled_.end() && found->second.source == input.source;
  machine->start(input, known ? found->second.bytecode : nullptr);
  return std::make_unique<LuaRun>(*this, std::move(machine));
}

}  // namespace

std::shared_ptr<models::redis::ScriptEngine> make_lua_engine() { return std::make_shared<LuaEngine>(); }

std::string sha1_hex(std::string_view bytes) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> sum{};
  SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), sum.data());
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const unsigned char byte : sum) text.append({digits[byte >> 4U], digits[byte & 15U]});
  return text;
}

}  // namespace quorate::script
