// By which token a caller is whom. Simple tokens are random; the log tells every member of their hashes when
// somebody logs in, and they last as long as they are used. A JWT says itself whose it is.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "etcd/api/jwt.h"
#include "etcd/model/users.h"

namespace quorate::api::etcd {

class Tokens {
 public:
  using Clock = std::chrono::steady_clock;
  struct Owner {
    std::string user;
    std::uint64_t revision = 0;  // of users and roles; 0: the present one
    Clock::time_point until;
  };

  // `jwt` null: simple tokens, which are void when they have not been used for `ttl`.
  Tokens(std::shared_ptr<const Jwt> jwt, std::chrono::milliseconds ttl) : jwt_(std::move(jwt)), ttl_(ttl) {}

  [[nodiscard]] const std::shared_ptr<const Jwt>& jwt() const { return jwt_; }
  // Null: nobody's, or not any more. The answer is good until the next call.
  [[nodiscard]] const Owner* find(std::string_view token);
  // Whether this may be a simple token that the log has yet to tell of.
  [[nodiscard]] bool may_come(std::string_view token) { return !jwt_ && find(token) == nullptr; }

  // A new simple token, and what the log is told of it.
  [[nodiscard]] static std::string make();
  [[nodiscard]] static Bytes hash(std::string_view token);
  [[nodiscard]] static std::uint64_t wall_clock();  // ms since 1970

  void logged_in(const models::etcd::Login& login);
  void logged_out(const std::string& user);  // empty: all

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  using Owners = std::unordered_map<std::string, Owner, Hash, std::equal_to<>>;

  const Owner* take_up(std::string_view token, Clock::time_point now);
  void make_room(Clock::time_point now);

  std::shared_ptr<const Jwt> jwt_;
  std::chrono::milliseconds ttl_;
  Owners known_;    // by token, once it was shown here
  Owners told_of_;  // by hash, before that
  std::size_t sweep_at_ = 1024;
};

}  // namespace quorate::api::etcd
