// The addresses of a name. The system's look-up blocks, and can not be cancelled. So each name gets a thread
// of its own, which nobody waits for: a slow name holds up no other name, and no shutdown.
#pragma once

#include <atomic>
#include <chrono>
#include <expected>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/address.hpp>

namespace quorate::net {

class Lookup {
 public:
  using Found = std::expected<std::vector<boost::asio::ip::address>, std::string>;

  // Begins a look-up, or shares one of that name whose result nobody has taken yet. So callers that give up
  // and try again pile up no threads, and get an answer that takes longer than their patience. From any
  // thread.
  static std::expected<std::shared_ptr<Lookup>, std::string> of(const std::string& host);

  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;
  ~Lookup();

  // Readable once the look-up has ended. Do not read it, because others wait for it too.
  [[nodiscard]] int descriptor() const { return ended_signal_; }
  [[nodiscard]] Found take();  // only after that

 private:
  explicit Lookup(int ended_signal) : ended_signal_(ended_signal) {}
  void run(const std::string& host);
  [[nodiscard]] bool spent() const;

  int ended_signal_;
  Found found_;
  std::chrono::steady_clock::time_point ended_at_;
  std::atomic<bool> ended_{false};  // the two above belong to the thread until then
  std::atomic<bool> taken_{false};
};

[[nodiscard]] Lookup::Found addresses_of(const std::string& host);  // blocks

}  // namespace quorate::net
