#include "backup/sender.h"

#include <utility>

#include "http/exchange.h"

namespace quorate::backup {

struct Sender::State {
  StreamPtr stream;
  Sink sink;
  bool over = false;
  bool waiting = false;  // for a piece
  bool running = false;
};

Sender::Sender(StreamPtr stream, Sink sink)
    : state_(std::make_shared<State>(State{std::move(stream), std::move(sink)})) {}

Sender::~Sender() { state_->over = true; }

void Sender::resume() { run(std::shared_ptr(state_)); }

// Pieces that are made at once are sent in a loop, so that the stack does not grow with the file.
void Sender::run(const std::shared_ptr<State>& state) {
  if (std::exchange(state->running, true)) return;
  while (!state->over && !state->waiting && state->sink.has_room()) {
    state->waiting = true;
    state->stream->next([weak = std::weak_ptr(state)](Next piece) {
      const auto held = weak.lock();
      if (!held || held->over) return;
      held->over = !piece || piece->last;
      held->sink.take(std::move(piece));
      held->waiting = false;
      run(held);
    });
  }
  state->running = false;
}

Sender::Sink sink_of(http::Exchange* const& exchange) {
  const auto take = [&exchange](Next piece) {
    // Each step may close the exchange, and the receiver must outlive this call.
    const http::ReceiverPtr receiver(exchange->receiver().get());
    if (!piece && exchange->responded()) return exchange->abort();
    if (piece && piece->bytes.empty() && !piece->last) return;
    if (!exchange->responded()) {
      const http::Field type{"content-type", piece ? "application/octet-stream" : "text/plain; charset=utf-8",
                             true};
      exchange->expect_reader();
      exchange->respond(piece ? 200 : piece.error().kind == Error::Kind::damaged ? 500 : 503, {&type, 1});
    }
    const bool last = !piece || piece->last;
    const Bytes body = Bytes::adopt(piece ? std::move(piece->bytes) : piece.error().message + "\n");
    if (exchange != nullptr) exchange->write(http::Piece(body));
    if (exchange != nullptr && last) exchange->finish();
  };
  return {[&exchange] { return exchange->has_room(); }, take};
}

}  // namespace quorate::backup
