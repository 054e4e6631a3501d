#include "net/lookup.h"

#include <cerrno>
#include <cstring>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>

#include <boost/asio/ip/tcp.hpp>
#include <netdb.h>
#include <sys/eventfd.h>
#include <unistd.h>

namespace quorate::net {
namespace {

// How long an answer waits for a caller that gave up to try again.
constexpr std::chrono::seconds answer_kept{5};

}  // namespace

Lookup::Found addresses_of(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &found); error != 0)
    return std::unexpected(error == EAI_SYSTEM ? std::generic_category().message(errno)
                                               : ::gai_strerror(error));
  std::vector<boost::asio::ip::address> addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    boost::asio::ip::tcp::endpoint endpoint;
    if (each->ai_addrlen > endpoint.capacity()) continue;
    std::memcpy(endpoint.data(), each->ai_addr, each->ai_addrlen);
    addresses.push_back(endpoint.address());
  }
  ::freeaddrinfo(found);
  return addresses;
}

std::expected<std::shared_ptr<Lookup>, std::string> Lookup::of(const std::string& host) {
  static std::mutex mutex;
  static std::map<std::string, std::shared_ptr<Lookup>> shared;
  const std::lock_guard lock(mutex);
  std::erase_if(shared, [](const auto& each) { return each.second->spent(); });
  if (const auto found = shared.find(host); found != shared.end()) return found->second;
  const int signal = ::eventfd(0, EFD_CLOEXEC);
  if (signal < 0) return std::unexpected(std::generic_category().message(errno));
  const std::shared_ptr<Lookup> lookup(new Lookup(signal));
  try {
    std::thread([lookup, host] { lookup->run(host); }).detach();
  } catch (const std::system_error& error) {
    return std::unexpected("no thread to look its name up: " + error.code().message());
  }
  return shared[host] = lookup;
}

Lookup::~Lookup() { ::close(ended_signal_); }

// It may outlive main(), so it touches nothing but its own object.
void Lookup::run(const std::string& host) {
  found_ = addresses_of(host);
  ended_at_ = std::chrono::steady_clock::now();
  ended_ = true;
  ::eventfd_write(ended_signal_, 1);
}

Lookup::Found Lookup::take() {
  if (!ended_) return std::unexpected("the look-up of its name was broken off");
  taken_ = true;
  return found_;
}

bool Lookup::spent() const {
  return ended_ && (taken_ || !found_ || std::chrono::steady_clock::now() - ended_at_ > answer_kept);
}

}  // namespace quorate::net
