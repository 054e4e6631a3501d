// Holds a node's links to the pool's policy (cluster/policy.h), and tells the pool what the node's own
// configuration demands of peers.
#pragma once

#include <expected>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "cluster/policy.h"
#include "cluster/pool.h"
#include "runtime/node.h"

namespace quorate::joining {

// What these settings of the port for peers demand. `certificate_suffices`: the port lets nobody in who lacks
// a certificate of the cluster's CA.
[[nodiscard]] cluster::Policy policy_of(const std::optional<tls::Settings>& peer_tls,
                                        bool certificate_suffices);

// Why the pool should not get this policy: it would cut off one of its nodes. Empty if it would not.
[[nodiscard]] std::string lockout_by(const cluster::Policy& policy, const cluster::Atlas& atlas,
                                     runtime::Node& node, const std::optional<tls::Settings>& peer_tls);

class Enforcer {
 public:
  // `revocation_list` is the file that this node's configuration names, if any. The pool hears of its
  // changes.
  Enforcer(runtime::Node& node, cluster::Pool& pool, std::string revocation_list, cluster::Policy own);
  ~Enforcer() { node_.links().screen_with(nullptr); }
  Enforcer(const Enforcer&) = delete;
  Enforcer& operator=(const Enforcer&) = delete;

  [[nodiscard]] std::expected<net::Trust, std::string> screen(const net::Visitor& visitor);
  // The stricter of what the operator and the configurations say.
  [[nodiscard]] cluster::Admits admits();

 private:
  void follow_atlas();
  void follow_revocation_list();
  void check_soon();

  runtime::Node& node_;
  cluster::Pool& pool_;
  std::string revocation_list_;
  std::filesystem::file_time_type list_written_{};
  cluster::Policy own_;
  cluster::Version version_ = 0;  // of the atlas that the next two come from
  cluster::Policy stored_;
  cluster::Policy configured_;
  bool links_unchecked_ = false;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::joining
