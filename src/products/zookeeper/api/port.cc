#include "zookeeper/api/port.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>

#include "zookeeper/api/conversation.h"

namespace quorate::api::zookeeper {

std::int64_t wall_clock() {
  return std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch())
      .count();
}

Port::Port(boost::asio::io_context& io, Backend& backend, Settings settings)
    : io_(io),
      backend_(backend),
      settings_(std::move(settings)),
      pulses_(io, backend, settings_.min_timeout) {}

std::expected<void, std::string> Port::open_logins() {
  auto opened = sasl::Logins::open(io_, settings_.sasl);
  if (!opened) return std::unexpected(opened.error());
  logins_ = std::move(*opened);
  return {};
}

http::Speaker Port::speaker() {
  return [this](http::Connection& connection) { return std::make_unique<Conversation>(*this, connection); };
}

std::size_t Port::unanswered() const {
  std::size_t all = 0;
  for (const auto* conversation : conversations_) all += conversation->unanswered();
  return all;
}

std::chrono::steady_clock::duration Port::uptime() const { return std::chrono::steady_clock::now() - begun_; }

std::string Port::admit(Conversation& conversation, bool new_session) {
  const std::string host(host_of(conversation.remote()));
  const auto refused = [&](std::string why) {
    ++counts.rejected;
    return why;
  };
  std::size_t& alike = by_security_[conversation.secure() ? 1 : 0];
  if (settings_.max_connections != 0 && alike >= settings_.max_connections)
    return refused(fmt::format("the server has {} connections already, as many as maxCnxns allows", alike));
  const auto known = by_host_.find(host);
  if (settings_.max_from_host != 0 && known != by_host_.end() && known->second >= settings_.max_from_host)
    return refused(fmt::format(
        "it has {} connections from this host already, as many as maxClientCnxns allows", known->second));
  // Without a leader clients try again and again. That must not count against them after the election.
  if (serving() && !throttle_.admits(new_session))
    return refused("clients come faster than connection_throttle_tokens allows");
  ++alike;
  ++by_host_[host];
  if (!conversation.secure()) counts.note_plain(host);
  conversations_.insert(&conversation);
  return {};
}

bool Port::is_named(std::string_view ensemble) {
  const auto& names = settings_.tuning.ensemble_names;
  const bool checks = !ensemble.empty() && names && !names->empty();
  const bool right = !checks || std::ranges::find(*names, ensemble) != names->end();
  ++(!checks ? counts.named_unchecked : right ? counts.named_right : counts.named_wrong);
  return right;
}

void Port::forget(Conversation& conversation) {
  if (conversations_.erase(&conversation) == 0) return;
  --by_security_[conversation.secure() ? 1 : 0];
  const auto from_host = by_host_.find(host_of(conversation.remote()));
  if (--from_host->second == 0) by_host_.erase(from_host);
}

// No session of the log has it, and no other server knows it.
std::string Port::read_only_password(std::int64_t session) const {
  return znode::password_of(
      static_cast<std::int64_t>(static_cast<std::uint64_t>(session) ^ read_only_secret_));
}

znode::Attachment Port::draw_attachment() {
  thread_local std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32U) | device();
}

}  // namespace quorate::api::zookeeper
