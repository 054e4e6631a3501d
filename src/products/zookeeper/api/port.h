// A port for ZooKeeper's clients: what all its connections share.
//
//   Port port(io, backend, settings);
//   listener.speak(port.speaker());   // of http::Listener, which brings transports, TLS and bounds
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_set>

#include <boost/asio/io_context.hpp>

#include "http/connection.h"
#include "zookeeper/api/backend.h"
#include "zookeeper/api/counts.h"
#include "zookeeper/api/load.h"
#include "zookeeper/api/pulse.h"
#include "zookeeper/api/sasl/logins.h"
#include "zookeeper/api/settings.h"

namespace quorate::api::zookeeper {

class Conversation;

class Port {
 public:
  Port(boost::asio::io_context& io, Backend& backend, Settings settings);
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  [[nodiscard]] std::expected<void, std::string> open_logins();  // before any client comes
  [[nodiscard]] http::Speaker speaker();
  [[nodiscard]] Backend& backend() const { return backend_; }
  [[nodiscard]] znode::ZnodeModel& model() const { return backend_.model(); }
  [[nodiscard]] const Settings& settings() const { return settings_; }
  [[nodiscard]] Pulses& pulses() { return pulses_; }
  [[nodiscard]] const std::unordered_set<Conversation*>& conversations() const { return conversations_; }
  [[nodiscard]] std::size_t unanswered() const;
  [[nodiscard]] std::chrono::steady_clock::duration uptime() const;
  [[nodiscard]] bool serving() const { return backend_.standing().role != Role::looking; }

  [[nodiscard]] const Throttle& throttle() const { return throttle_; }
  [[nodiscard]] const Outstanding& outstanding() const { return outstanding_; }

  Counts counts;

  // For conversations.
  [[nodiscard]] std::string admit(Conversation& conversation, bool new_session);  // why not; empty: it is in
  [[nodiscard]] Held hold(std::size_t bytes, bool sync) { return outstanding_.hold(bytes, sync); }
  [[nodiscard]] bool is_named(std::string_view ensemble);
  void forget(Conversation& conversation);
  [[nodiscard]] znode::Attachment draw_attachment();
  [[nodiscard]] sasl::Logins* logins() const { return logins_.get(); }  // null: nobody logs in by SASL
  [[nodiscard]] std::string read_only_password(std::int64_t session) const;

 private:
  boost::asio::io_context& io_;
  Backend& backend_;
  const Settings settings_;
  Pulses pulses_;
  std::unique_ptr<sasl::Logins> logins_;
  std::uint64_t read_only_secret_ = draw_attachment() | 1U;
  std::unordered_set<Conversation*> conversations_;
  std::map<std::string, std::size_t, std::less<>> by_host_;
  std::array<std::size_t, 2> by_security_{};  // ZooKeeper bounds its two ports each by itself
  Throttle throttle_{settings_.tuning.throttle};
  Outstanding outstanding_{settings_.tuning};
  std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
};

// Milliseconds since 1970.
[[nodiscard]] std::int64_t wall_clock();
[[nodiscard]] inline std::string_view host_of(std::string_view remote) {
  return remote.substr(0, remote.rfind(':'));
}

}  // namespace quorate::api::zookeeper
