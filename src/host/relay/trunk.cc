#include "relay/trunk.h"

#include <algorithm>
#include <utility>

#include <boost/asio/post.hpp>

#include "core/codec.h"

namespace quorate::relay {
namespace {

constexpr std::size_t frame_data = 64U << 10U;
constexpr std::size_t frame_messages = 256;

}  // namespace

Trunk::Trunk(boost::asio::io_context& io, TrunkName name, const Timing& timing, Owner owner)
    : timer_(io), name_(name), timing_(timing), owner_(std::move(owner)) {}

std::shared_ptr<Tunnel> Trunk::open(const Open& open) {
  const std::uint64_t number = ++last_tunnel_;
  say({number, open});
  return tunnels_[number] = std::make_shared<Tunnel>(*this, number, false);
}

void Trunk::receive(const Frame& frame, std::size_t size) {
  const auto keep = shared_from_this();
  if (frame.reset) return end(false);
  if (frame.sent != received_ || frame.received > sent_) return end(true);
  silent_looks_ = 0;
  acknowledged_ = std::max(acknowledged_, frame.received);
  if (!frame.messages.empty()) received_ += size;
  answer_due_ = answer_due_ || frame.probe || received_ - told_ >= trunk_window / 4;
  for (const Message& message : frame.messages) {
    if (ended_) return;
    if (!hear(message)) return end(true);
  }
  if (answer_due_ || !urgent_.empty() || !line_.empty()) pump_soon();
}

bool Trunk::hear(const Message& message) {
  if (const auto* open = std::get_if<Open>(&message.body)) {
    if (near() || message.tunnel <= last_tunnel_) return false;
    last_tunnel_ = message.tunnel;
    const auto tunnel = std::make_shared<Tunnel>(*this, message.tunnel, true);
    tunnels_.emplace(message.tunnel, tunnel);
    if (owner_.admit(*open, tunnel)) {
      say({message.tunnel, Accepted{}});
    } else {
      tunnel->close();
    }
    return true;
  }
  const auto found = tunnels_.find(message.tunnel);
  if (found == tunnels_.end()) return true;  // it has crossed this end's Close
  const auto tunnel = found->second;
  if (!std::holds_alternative<Close>(message.body)) return tunnel->hear(message);
  tunnels_.erase(found);
  tunnel->end(true);
  return true;
}

void Trunk::end(bool tell) {
  if (std::exchange(ended_, true)) return;
  const auto keep = shared_from_this();
  timer_.cancel();
  if (tell) send({.reset = true});
  owner_.ended();
  for (const auto& [number, tunnel] : std::exchange(tunnels_, {})) tunnel->end(false);
}

void Trunk::say(Message message) {
  urgent_.push_back(std::move(message));
  pump_soon();
}

void Trunk::line_up(std::shared_ptr<Tunnel> tunnel) {
  line_.push_back(std::move(tunnel));
  pump_soon();
}

// What all tunnels have to say in one turn of the reactor shares frames.
void Trunk::pump_soon() {
  if (std::exchange(pumping_, true)) return;
  boost::asio::post(timer_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock(); self && !self->ended_) self->pump();
  });
}

void Trunk::pump() {
  while (sent_ - acknowledged_ < trunk_window) {
    auto messages = next_messages();
    if (messages.empty()) break;
    send({.messages = std::move(messages)});
  }
  if (answer_due_) send({});
  pumping_ = false;
}

std::vector<Message> Trunk::next_messages() {
  std::vector<Message> messages;
  for (; !urgent_.empty() && messages.size() < frame_messages; urgent_.pop_front())
    messages.push_back(std::move(urgent_.front()));
  for (std::size_t data = 0; !line_.empty() && messages.size() < frame_messages && data < frame_data;) {
    const auto tunnel = std::move(line_.front());
    line_.pop_front();
    tunnel->in_line_ = false;
    if (tunnel->trunk_ == nullptr) continue;
    data += tunnel->speak(messages);
    if (tunnel->trunk_ == nullptr) tunnels_.erase(tunnel->number_);
    tunnel->ask_for_turn();
  }
  return messages;
}

void Trunk::send(Frame frame) {
  frame.trunk = name_;
  frame.from_near = near();
  frame.sent = sent_;
  frame.received = told_ = received_;
  answer_due_ = false;
  Bytes bytes = codec::encode(frame);
  if (!frame.messages.empty()) sent_ += bytes.size();
  owner_.send(std::move(bytes));
}

void Trunk::look_later() {
  timer_.expires_after(timing_.look);
  timer_.async_wait([weak = weak_from_this()](const auto& cancelled) {
    if (const auto self = weak.lock(); !cancelled && self && !self->ended_) self->look();
  });
}

// A probe tells how much was sent, which shows a lost last frame. Its answer makes up for a lost one.
void Trunk::look() {
  const bool settled = sent_ == acknowledged_;
  const bool unused = near() && settled && tunnels_.empty() && urgent_.empty();
  if (unused || ++silent_looks_ > timing_.patience) return end(true);
  if (!settled || silent_looks_ >= timing_.idle_looks) send({.probe = true});
  look_later();
}

}  // namespace quorate::relay
