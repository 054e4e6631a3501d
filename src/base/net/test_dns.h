// A DNS server on loopback, over UDP and TCP, so that no test asks the machine's resolver.
#pragma once

#include <array>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "net/dns.h"

namespace quorate::net {

class MockDns {
 public:
  MockDns() {
    const auto loopback = boost::asio::ip::address_v4::loopback();
    for (boost::system::error_code taken = boost::asio::error::address_in_use; taken;) {
      tcp_ = boost::asio::ip::tcp::acceptor(io_, {loopback, 0});
      udp_ = boost::asio::ip::udp::socket(io_, boost::asio::ip::udp::v4());
      udp_.bind({loopback, tcp_.local_endpoint().port()}, taken);
    }
    dns.server = "127.0.0.1:" + std::to_string(tcp_.local_endpoint().port());
    serve_udp();
    serve_tcp();
    thread_ = std::thread([this] { io_.run(); });
  }
  ~MockDns() {
    io_.stop();
    thread_.join();
  }
  MockDns(const MockDns&) = delete;
  MockDns& operator=(const MockDns&) = delete;

  void host(const std::string& name, const std::string& ip) {
    const auto address = boost::asio::ip::make_address(ip);
    const auto text = [](const auto& bytes) { return std::string(bytes.begin(), bytes.end()); };
    address.is_v4() ? add(name, 1, text(address.to_v4().to_bytes()))
                    : add(name, 28, text(address.to_v6().to_bytes()));
  }
  void service(const std::string& name, const Service& s) {
    add(name, 33, two(s.priority) + two(s.weight) + two(s.port) + labels(s.target));
  }
  std::string answer_of_services(const std::string& name) {
    return answer(two(1) + two(0) + two(1) + std::string(6, '\0') + labels(name) + two(33) + two(1), 65'535);
  }

  Dns dns;

 private:
  static std::string two(std::size_t n) { return {static_cast<char>(n >> 8U), static_cast<char>(n)}; }
  static std::string labels(std::string_view name) {
    std::string out;
    while (!name.empty()) {
      const std::string_view label = name.substr(0, name.find('.'));
      out += static_cast<char>(label.size());
      out += label;
      name.remove_prefix(std::min(label.size() + 1, name.size()));
    }
    return out + '\0';
  }
  void add(const std::string& name, std::size_t type, const std::string& data) {
    const std::lock_guard lock(mutex_);
    names_.insert(labels(name));
    records_.emplace(labels(name) + two(type),
                     two(0xc00c) + two(type) + two(1) + two(0) + two(60) + two(data.size()) + data);
  }
  // RFC 1035 §4.1.
  std::string answer(const std::string& asked, std::size_t most) {
    const std::lock_guard lock(mutex_);
    const std::string name = asked.substr(12, asked.find('\0', 12) - 11);
    const std::string question = asked.substr(12, name.size() + 4);
    std::string records;
    std::size_t count = 0;
    for (auto [at, end] = records_.equal_range(question.substr(0, name.size() + 2)); at != end; ++at, ++count)
      records += at->second;
    const bool cut = 12 + question.size() + records.size() > most;
    const std::size_t flags = 0x8580U | (cut ? 0x200U : 0U) | (names_.contains(name) ? 0U : 3U);
    return asked.substr(0, 2) + two(flags) + two(1) + two(cut ? 0 : count) + two(0) + two(0) + question +
           (cut ? "" : records);
  }
  void serve_udp() {
    udp_.async_receive_from(
        boost::asio::buffer(packet_), asker_, [this](const auto& error, std::size_t size) {
          if (!error) udp_.send_to(boost::asio::buffer(answer({packet_.data(), size}, 512)), asker_);
          serve_udp();
        });
  }
  void serve_tcp() {
    tcp_.async_accept([this](const auto& error, boost::asio::ip::tcp::socket socket) {
      if (error) return;
      std::array<unsigned char, 2> size{};
      boost::asio::read(socket, boost::asio::buffer(size));
      std::string asked(size[0] * std::size_t{256} + size[1], '\0');
      boost::asio::read(socket, boost::asio::buffer(asked));
      const std::string said = answer(asked, 65'535);
      boost::asio::write(socket, boost::asio::buffer(two(said.size()) + said));
      serve_tcp();
    });
  }

  boost::asio::io_context io_;
  boost::asio::ip::tcp::acceptor tcp_{io_};
  boost::asio::ip::udp::socket udp_{io_};
  boost::asio::ip::udp::endpoint asker_;
  std::array<char, 1500> packet_{};
  std::mutex mutex_;
  std::set<std::string> names_;
  std::multimap<std::string, std::string> records_;  // by name and type
  std::thread thread_;
};

}  // namespace quorate::net
