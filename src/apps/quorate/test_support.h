// For tests of the library.
#pragma once

#include <functional>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <netinet/in.h>
#include <unistd.h>

#include "quorate/node.h"

namespace quorate {

// Bound without listening: the kernel gives the port to no other test, and a node can still listen on it.
class ReservedPort {
 public:
  ReservedPort() {
    const int on = 1;
    ::setsockopt(socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    socklen_t size = sizeof address_;
    EXPECT_EQ(::bind(socket_, reinterpret_cast<sockaddr*>(&address_), size), 0);
    ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address_), &size);
  }
  ~ReservedPort() { ::close(socket_); }
  [[nodiscard]] std::string address() const {
    return "127.0.0.1:" + std::to_string(ntohs(address_.sin_port));
  }

 private:
  int socket_ = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address_{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
};

inline std::string text(const Result<std::string>& result) {
  return result ? *result : "error: " + result.error().message;
}

template <class T>
std::string failure(const Result<T>& result, Error::Code code = Error::Code::invalid) {
  if (result) return "no error";
  EXPECT_EQ(result.error().code, code) << result.error().message;
  return result.error().message;
}

inline bool eventually(const std::function<bool()>& condition) {
  for (const auto end = std::chrono::steady_clock::now() + 60s; std::chrono::steady_clock::now() < end;) {
    if (condition()) return true;
    std::this_thread::sleep_for(20ms);
  }
  return false;
}

}  // namespace quorate
