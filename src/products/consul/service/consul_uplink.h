// A client agent's end of its link to a server (consul_link.h). When that fails, it goes to the next.
#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "consul/dns/settings.h"
#include "consul/service/consul_link.h"
#include "consul/service/consul_own.h"

namespace quorate::server {

class Uplink final : public OwnEntry {
 public:
  using Dial = std::function<boost::asio::ip::tcp::socket()>;  // a closed one: try again later
  // `heard` is called when own_host() has taken a share in.
  Uplink(boost::asio::io_context& io, Dial dial, std::string node,
         std::function<void(const consul_link::Share&)> heard);
  ~Uplink() override;

  [[nodiscard]] const models::consul::Host* own_host() override { return host_ ? &*host_ : nullptr; }
  void propose(Bytes command, replica::Done done) override;
  void ask_dns(std::string_view packet, api::dns::Over over, api::dns::Answered answered);

 private:
  using Clock = std::chrono::steady_clock;
  struct Wire {  // one attempt
    boost::asio::ip::tcp::socket socket;
    std::string input{};
    std::string sending{};
    Clock::time_point heard = Clock::now();
    std::array<char, 16U << 10U> buffer{};
  };
  struct Query {
    consul_link::Call call;
    api::dns::Answered answered;
    Clock::time_point asked;
  };

  void look();
  void dial();
  void give_up();
  void send(const consul_link::FromAgent& message);
  void write();
  void read();
  void hear(const consul_link::Answer& answer);
  void hear(const consul_link::Share& share);

  Dial dial_;
  std::string node_;
  std::function<void(const consul_link::Share&)> heard_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<Wire> wire_;  // null between attempts
  std::string unsent_;
  std::uint64_t calls_ = 0;
  std::map<std::uint64_t, replica::Done> commands_;
  std::map<std::uint64_t, Query> queries_;
  std::optional<models::consul::Host> host_;
  bool refused_ = false;  // the server could not get a command into the log
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
