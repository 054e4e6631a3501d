// Where the clients of one keyspace come in at a node of a pool. If the node serves the keyspace, its own
// listener gets them. If not, they are relayed to a node that does. The port stays open while replicas come
// and go.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "config/config.h"
#include "http/listener.h"
#include "relay/relay.h"

namespace quorate::server {

class Door {
 public:
  struct Place {
    boost::asio::io_context& io;
    relay::Relay& relay;
    std::uint64_t descriptors = 0;  // as Served has them
  };
  // `key` names the keyspace to the relay, at every node.
  Door(const Place& place, std::uint64_t key, relay::Relay::Holders holders);
  ~Door();
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;

  // Binds the keyspace's TCP addresses, and tries again where one is taken. A keyspace of the file binds its
  // own until it leaves the node.
  void open(const Keyspace& config);  // again where its settings have changed: relayed clients are cut off
  [[nodiscard]] bool is_open() const { return config_ != nullptr; }
  void shutdown(std::function<void()> done);

  // The listener of the service here. It also gets what other nodes relay.
  void attach(http::Listener& listener, const Keyspace& config);
  void detach(const http::Listener& listener);

  // For a model whose nodes without a replica are agents. They have a link to one that serves.
  [[nodiscard]] const Keyspace& config() const { return *config_; }  // while it is open
  [[nodiscard]] std::uint64_t descriptors() const { return place_.descriptors; }
  void offer_links(http::Listener* listener) { place_.relay.offer(~key_, listener); }  // null: no more
  [[nodiscard]] boost::asio::ip::tcp::socket dial_link();  // a closed one: there are no descriptors left

 private:
  struct Port {
    net::Address address;
    boost::asio::ip::tcp::acceptor acceptor;
    std::unique_ptr<http::Listener> relayed{};  // once it is needed
    bool warned = false;
  };
  struct Nobody final : http::Handler {
    void handle(http::Exchange& /*exchange*/) override {}
  };

  void bind();
  void accept(Port& port);
  [[nodiscard]] http::Listener* relayed(Port& port);

  Place place_;
  std::uint64_t key_;
  relay::Relay::Holders holders_;
  std::unique_ptr<const Keyspace> config_;
  http::Listener* own_ = nullptr;
  std::shared_ptr<tls::Context> tls_;
  Nobody nobody_;
  std::vector<std::unique_ptr<Port>> ports_;
  std::unique_ptr<http::Listener> links_;
  boost::asio::steady_timer timer_;
  bool tls_warned_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
