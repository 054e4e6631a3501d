#include "etcd/api/tokens.h"

#include <algorithm>
#include <array>

#include <openssl/rand.h>
#include <openssl/sha.h>

namespace quorate::api::etcd {

const Tokens::Owner* Tokens::find(std::string_view token) {
  const auto now = Clock::now();
  const auto at = known_.find(token);
  if (at == known_.end()) return take_up(token, now);
  if (at->second.until <= now) {
    known_.erase(at);
    return take_up(token, now);  // a JWT may live longer than it is remembered
  }
  if (!jwt_) at->second.until = now + ttl_;
  return &at->second;
}

const Tokens::Owner* Tokens::take_up(std::string_view token, Clock::time_point now) {
  Owner owner;
  if (jwt_) {  // checked once: a signature takes longer than a put
    const auto claims = jwt_->verify(token);
    const std::chrono::milliseconds present(wall_clock());
    if (!claims || std::chrono::seconds(claims->begins) > present) return nullptr;
    const auto left = std::chrono::seconds(claims->expires) - present;
    owner = {claims->user, std::max<std::uint64_t>(claims->revision, 1),
             now + std::min<std::chrono::milliseconds>(left, std::chrono::hours(24))};
  } else {
    const auto at = told_of_.find(hash(token).view());
    if (at == told_of_.end()) return nullptr;
    owner = std::move(at->second);
    told_of_.erase(at);
  }
  if (owner.until <= now) return nullptr;
  if (!jwt_) owner.until = now + ttl_;
  make_room(now);
  return &known_.insert_or_assign(std::string(token), std::move(owner)).first->second;
}

// Those that are void go when there are twice as many as the last time.
void Tokens::make_room(Clock::time_point now) {
  if (known_.size() + told_of_.size() < sweep_at_) return;
  const auto is_void = [now](const auto& each) { return each.second.until <= now; };
  std::erase_if(known_, is_void);
  std::erase_if(told_of_, is_void);
  sweep_at_ = std::max<std::size_t>(1024, 2 * (known_.size() + told_of_.size()));
}

// A member that reads its log again hears of old ones: their time is that of the login.
void Tokens::logged_in(const models::etcd::Login& login) {
  const auto now = Clock::now();
  const std::uint64_t present = wall_clock();
  const std::chrono::milliseconds age(present - std::min(login.at, present));
  if (jwt_ || age >= ttl_) return;
  make_room(now);
  told_of_[login.token.str()] = {login.user, 0, now + (ttl_ - age)};
}

void Tokens::logged_out(const std::string& user) {
  if (jwt_) return;
  const auto gone = [&](const auto& each) { return user.empty() || each.second.user == user; };
  std::erase_if(known_, gone);
  std::erase_if(told_of_, gone);
}

std::string Tokens::make() {
  static constexpr std::string_view letters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  std::array<unsigned char, 32> random{};
  if (RAND_bytes(random.data(), static_cast<int>(random.size())) != 1) return {};
  std::string token;
  for (const unsigned char byte : random) token += letters[byte % letters.size()];
  return token;
}

Bytes Tokens::hash(std::string_view token) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), digest.data());
  return Bytes::copy({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

std::uint64_t Tokens::wall_clock() {
  using std::chrono::milliseconds;
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count());
}

}  // namespace quorate::api::etcd
