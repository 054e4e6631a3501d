// ZooKeeper's audit log: who changed what, a line each, in fields with tabs between them.
//
//   session=0x1a2  user=10.0.0.1,kafka  ip=10.0.0.1  operation=create  znode=/a  znode_type=persistent
//   result=success
//
// A request is recorded by the server that its client is connected to, before the client has the answer.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/api/backend.h"

namespace spdlog {
class logger;
}

namespace quorate::api::zookeeper {

class Audit {
 public:
  // Without a `file`, the lines go into the server's log, whatever its level. Without a `principal`, the
  // server acts as the user of its process.
  [[nodiscard]] static std::expected<Audit, std::string> open(const std::string& file, std::string principal);

  // Records the outcome and passes it on. The client's connection may have ended by then.
  [[nodiscard]] replica::Done recording(znode::Request request, replica::Done done) const;
  [[nodiscard]] replica::Done recording(const Bytes& command, replica::Done done) const;
  void ephemerals_ended(std::int64_t session, const std::vector<std::string>& paths) const;
  void started(bool well) const;
  void stopping() const;

 private:
  std::shared_ptr<spdlog::logger> log_;
  std::string user_;
};

// Without an answer the outcome is not known, and the result is "invoked".
[[nodiscard]] std::vector<std::string> audit_lines(const znode::Request& request,
                                                   const std::optional<znode::Answer>& answer);

// With \xNN for control characters, so that a client's text makes no field and no line of its own.
[[nodiscard]] std::string escaped(std::string_view text);

}  // namespace quorate::api::zookeeper
