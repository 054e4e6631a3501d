#include "relay/tunnel.h"

#include <algorithm>
#include <utility>

#include "relay/trunk.h"

namespace quorate::relay {
namespace {

constexpr std::size_t slice_bytes = 16U << 10U;  // then the next tunnel has its turn

}  // namespace

void Tunnel::write(std::string_view data) {
  if (trunk_ == nullptr) return;
  if (sent_ >= unsent()) outbox_.erase(0, std::exchange(sent_, 0));
  outbox_.append(data);
  ask_for_turn();
}

std::string Tunnel::take(std::size_t most) {
  std::string taken;
  if (inbox_.size() <= most) {
    taken.swap(inbox_);
  } else {
    taken = inbox_.substr(0, most);
    inbox_.erase(0, most);
  }
  taken_ += taken.size();
  if (trunk_ != nullptr && taken_ >= tunnel_window / 4)
    trunk_->say({number_, Credit{std::exchange(taken_, 0)}});
  return taken;
}

void Tunnel::finish() {
  finishing_ = true;
  ask_for_turn();
}

void Tunnel::say_leave() {
  if (trunk_ != nullptr) trunk_->say({number_, Leave{}});
}

void Tunnel::close() {
  user_ = nullptr;
  std::string().swap(inbox_);
  closing_ = true;
  ask_for_turn();
}

void Tunnel::abort() {
  std::string().swap(outbox_);
  sent_ = 0;
  close();
}

bool Tunnel::hear(const Message& message) {
  if (user_ == nullptr && !std::holds_alternative<Credit>(message.body)) return true;
  if (const auto* data = std::get_if<Data>(&message.body)) {
    if (!open_ || input_ended_ || inbox_.size() + taken_ + data->bytes.size() > tunnel_window) return false;
    inbox_.append(data->bytes.view());
    user_->readable();
  } else if (const auto* credit = std::get_if<Credit>(&message.body)) {
    if (credit->bytes > tunnel_window - credit_) return false;
    const bool was_held = excess() != 0;
    credit_ += credit->bytes;
    ask_for_turn();
    if (was_held && excess() == 0 && user_ != nullptr) user_->writable();
  } else if (std::holds_alternative<Accepted>(message.body)) {
    if (std::exchange(open_, true)) return false;
    user_->accepted();
  } else if (std::holds_alternative<End>(message.body)) {
    input_ended_ = true;
    user_->readable();
  } else if (std::holds_alternative<Leave>(message.body)) {
    user_->leave();
  }
  return true;
}

void Tunnel::end(bool closed) {
  trunk_ = nullptr;
  std::string().swap(outbox_);
  sent_ = 0;
  if (User* user = std::exchange(user_, nullptr)) user->ended(closed);
}

std::size_t Tunnel::speak(std::vector<Message>& out) {
  const std::size_t size = std::min({unsent(), credit_, slice_bytes});
  if (size != 0) out.push_back({number_, Data{Bytes::copy(std::string_view(outbox_).substr(sent_, size))}});
  sent_ += size;
  credit_ -= size;
  if (unsent() != 0) return size;
  std::string().swap(outbox_);  // an idle tunnel holds no buffer
  sent_ = 0;
  if (closing_) {
    out.push_back({number_, Close{}});
    trunk_ = nullptr;
  } else if (std::exchange(finishing_, false)) {
    out.push_back({number_, End{}});
  }
  return size;
}

bool Tunnel::wants_turn() const { return unsent() != 0 ? credit_ != 0 : closing_ || finishing_; }

void Tunnel::ask_for_turn() {
  if (trunk_ == nullptr || in_line_ || !wants_turn()) return;
  in_line_ = true;
  trunk_->line_up(shared_from_this());
}

}  // namespace quorate::relay
