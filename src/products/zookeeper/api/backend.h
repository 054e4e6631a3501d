// What the port needs of the node whose keyspace it serves. Calls are made on the node's reactor, and so are
// all completions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/bytes.h"
#include "core/durations.h"
#include "core/replicated_log.h"
#include "replica/operations.h"
#include "zookeeper/api/facts.h"
#include "zookeeper/model/extensions.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::http {
class Exchange;
}

namespace quorate::api::zookeeper {

namespace znode = models::znode;
namespace jute = znode::jute;

// looking: no leader is known; read_only: none has been known for a while, and reads are served
enum class Role { looking, standalone, leader, follower, observer, read_only };
[[nodiscard]] constexpr const char* to_string(Role role) {
  constexpr const char* names[] = {"looking", "standalone", "leader", "follower", "observer", "read-only"};
  return names[static_cast<std::size_t>(role)];
}

struct Standing {  // of this server among the others
  Role role = Role::looking;
  std::uint64_t leader = 0;  // its number
  std::size_t voters = 1;
  std::size_t followers = 0;  // that a leader is connected to
  std::size_t observers = 0;  // likewise
};

class Backend {
 public:
  Backend() = default;
  Backend(const Backend&) = delete;
  Backend& operator=(const Backend&) = delete;
  virtual ~Backend() = default;

  // Commands of one `stream` are carried out in the order in which they are given; 0: it does not matter.
  virtual void propose(Bytes command, replica::Done done, std::uint64_t stream = 0) = 0;
  virtual void read(replicated_log::ReadMode mode, replica::ReadDone done) = 0;
  // `done`, which first writes the outcome to the audit log, if there is one. propose() does that by itself.
  [[nodiscard]] virtual replica::Done audited(const Bytes& /*command*/, replica::Done done) { return done; }
  // Carries out a request that changes or backs up the ensemble (znode::is_administration).
  virtual void administer(znode::Request request, replica::Done done) = 0;
  [[nodiscard]] virtual std::string servers() const { return {}; }  // the text of /zookeeper/config
  [[nodiscard]] virtual znode::ZnodeModel& model() = 0;
  [[nodiscard]] virtual Standing standing() const = 0;
  [[nodiscard]] virtual bool read_only() const { return false; }  // whether that is its role; costs less
  [[nodiscard]] virtual NodeFacts facts() const { return {}; }
  [[nodiscard]] virtual Durations flush_times() const { return {}; }  // of the log
  virtual void write_metrics(std::string& /*out*/) const {}  // of the node itself, as Prometheus reads
  virtual bool serve_log(http::Exchange& /*exchange*/) { return false; }  // below /log/; false: not answered
};

}  // namespace quorate::api::zookeeper
