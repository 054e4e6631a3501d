// What one client has asked for, and what it has been sent. Without I/O.
//
// A response is sent only for what the client has not got yet. So an ACK or a NACK gets none, and the nonce
// of a request need not be looked at.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "consul/xds/assignment.h"
#include "consul/xds/messages.h"

namespace quorate::api::xds {

struct Listener {
  Endpoint at;
  std::string service;  // "*": any, by the Host field of HTTP
};
using Listeners = std::map<std::string, Listener>;  // by their addresses
// From the metadata of the client's node. The error says how to write them.
[[nodiscard]] std::expected<Listeners, std::string> listeners_of(const Request& first);

class Subscriber {
 public:
  struct Response {
    std::string head;
    Bytes body;
  };
  // `wake`: next() may have something.
  Subscriber(models::consul::ConsulModel& model, Assignments& assignments, std::string domain, Caller caller,
             Listeners listeners, std::function<void()> wake);
  ~Subscriber();
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  void ask(Type type, Names names);
  [[nodiscard]] bool known() const { return model_.authorizer(caller_) != nullptr; }  // its token
  [[nodiscard]] std::optional<Response> next();

 private:
  struct Interest {
    bool asked = false;
    bool named = false;  // from then on no names mean nothing, and not everything
    bool all = false;
    Names names;  // sorted
    bool due = false;
    std::optional<Names> sent;  // but for endpoints, a response depends only on these
  };
  struct Followed {
    std::shared_ptr<Assignment> assignment;
    std::uint64_t sent = 0;  // its edition
  };

  [[nodiscard]] Interest& interest(Type type) { return interests_[static_cast<std::size_t>(type)]; }
  void follow(const Names& names);
  [[nodiscard]] Names services() const;
  [[nodiscard]] Names wanted(Type type);
  [[nodiscard]] std::string resources(Type type, const Names& names) const;
  [[nodiscard]] std::optional<Bytes> changed(Type type);
  [[nodiscard]] std::optional<Bytes> changed_endpoints();

  models::consul::ConsulModel& model_;
  Assignments& assignments_;
  const std::string domain_;
  const Caller caller_;
  const Listeners listeners_;
  const std::function<void()> wake_;
  std::array<Interest, 4> interests_;
  std::map<std::string, Followed> followed_;
  std::set<std::string> touched_;  // of those
  models::consul::Watches::Handle services_watch_;
  models::consul::Watches::Handle rights_watch_;
  std::uint64_t nonce_ = 0;
};

}  // namespace quorate::api::xds
