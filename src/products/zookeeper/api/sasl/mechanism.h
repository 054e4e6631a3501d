// A way to log in. Client and server exchange tokens until the server knows who the client is.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::api::zookeeper::sasl {

struct Progress {
  std::optional<std::string> token = {};  // for the other side; Java's client tells none from an empty one
  std::optional<std::string> user = {};   // at the end: whose name was proven
};
using Step = std::expected<Progress, std::string>;

// One login. It may outlive its mechanism. No step follows a failure or the end.
class Exchange {
 public:
  Exchange() = default;
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;
  virtual ~Exchange() = default;
  [[nodiscard]] virtual Step step(std::string_view token) = 0;  // may read and write files
};

class Mechanism {
 public:
  Mechanism() = default;
  Mechanism(const Mechanism&) = delete;
  Mechanism& operator=(const Mechanism&) = delete;
  virtual ~Mechanism() = default;
  [[nodiscard]] virtual std::unique_ptr<Exchange> begin() const = 0;
  [[nodiscard]] virtual std::string default_realm() const { return {}; }
};
using Opened = std::expected<std::unique_ptr<Mechanism>, std::string>;

}  // namespace quorate::api::zookeeper::sasl
