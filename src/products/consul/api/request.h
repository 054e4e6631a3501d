// A request, and what an endpoint makes of it. Endpoints do no I/O: they say what is to be read or written.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "consul/api/backend.h"

namespace quorate::api::consul {

struct Reply {
  static constexpr const char* json = "application/json";
  static constexpr const char* plain = "text/plain; charset=utf-8";

  int status = 200;
  Bytes body = {};
  const char* type = plain;
  std::uint64_t index = 0;  // of what was read; 0: that of the read's topic
  std::string hash = {};    // of the content, where clients wait by that
  std::string allow = {};   // the methods, with 405
  std::string location = {};
  // Set in place of all that: the answer is large, and is made in steps. Each call gives the reply, or
  // nothing.
  std::function<std::optional<Reply>()> steps = {};
};

// Ends the work on a request. The port catches it.
[[noreturn]] void fail(int status, std::string words);
void require(bool allowed);  // else 403

struct Request {
  std::string method;
  std::string path;  // decoded
  std::vector<std::pair<std::string, std::string>> parameters;
  std::string body = {};
  std::string subject = {};  // the rest of the path behind the endpoint's name
  std::optional<model::Caller> caller = {};
  bool wants_text = false;  // by its Accept field

  [[nodiscard]] static Request of(std::string_view method, std::string_view target);  // may fail()
  [[nodiscard]] bool has(std::string_view name) const;
  [[nodiscard]] std::string_view get(std::string_view name) const;  // the first; empty if there is none
  [[nodiscard]] model::Names all(std::string_view name) const;
  // Without a value it is true. Fails on another value than a truth.
  [[nodiscard]] bool flag(std::string_view name) const;
  [[nodiscard]] const std::string& named(const char* what) const;  // the subject; fails if there is none
};

struct Read {
  enum class Kind : std::uint8_t {
    replicated,  // current unless the client allows stale; it can block, and its answer is kept and shared
    drawn,       // the same, but each answer differs
    local,       // of the agent: from this node's state
  };
  model::Topic topic;  // the answer changes only with this, and with ACLs
  std::function<Reply(const model::Authorizer& may)> render;  // may fail()
  Kind kind = Kind::replicated;
};

struct Write {
  model::Operation operation;
  std::function<Reply(const model::Result& result)> answer;  // of a result without a fault; may fail()
};

struct Backup {};

using Plan = std::variant<Reply, Read, Write, Backup, ServerChange>;

[[nodiscard]] Reply json_reply(std::string text, int status = 200);
[[nodiscard]] Reply empty_reply(const model::Result& result);
[[nodiscard]] Reply truth_reply(const model::Result& result);  // whether it was done

}  // namespace quorate::api::consul
