// Sends a backup to a client as fast as the client reads it.
#pragma once

#include <functional>
#include <memory>

#include "backup/stream.h"

namespace quorate::http {
class Exchange;
}

namespace quorate::backup {

// Either callback may destroy the sender.
class Sender {
 public:
  struct Sink {
    std::function<bool()> has_room;
    std::function<void(Next)> take;
  };

  Sender(StreamPtr stream, Sink sink);
  ~Sender();
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  void resume();  // once at first, and again whenever the sink has room

 private:
  struct State;
  static void run(const std::shared_ptr<State>& state);

  std::shared_ptr<State> state_;
};

// The body of an HTTP response. An error before the first byte becomes a status with a message, and a later
// one aborts the response. `exchange` is a field of the exchange's receiver. When the exchange is closed, the
// receiver must set it to null and destroy the sender.
[[nodiscard]] Sender::Sink sink_of(http::Exchange* const& exchange);

}  // namespace quorate::backup
