// Who calls, and whether they may: by the token that a call brings, or by the name of the client's
// certificate.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "etcd/api/backend.h"
#include "etcd/api/errors.h"
#include "etcd/api/needs.h"
#include "etcd/api/password.h"
#include "etcd/api/tokens.h"
#include "etcd/model/permits.h"
#include "http/rpc.h"

namespace quorate::api::etcd {

struct UserSettings {
  std::chrono::milliseconds token_ttl{300'000};  // of simple ones, unused
  int password_cost = usual_password_cost;
  bool by_certificate = false;  // without a token, its common name is the user's
};

class Callers final : private models::etcd::UsersObserver {
 public:
  using Caller = models::etcd::Caller;

  Callers(Backend& backend, UserSettings settings);
  ~Callers() override { backend_.model().observe_users(nullptr); }

  [[nodiscard]] const UserSettings& settings() const { return settings_; }
  [[nodiscard]] const models::etcd::Users& users() const { return backend_.model().users(); }
  void sign_tokens(std::shared_ptr<const Jwt> jwt) { tokens_ = Tokens(std::move(jwt), settings_.token_ttl); }
  [[nodiscard]] const std::shared_ptr<const Jwt>& jwt() const {
    return tokens_.jwt();
  }  // null: simple tokens

  // Good until the next call of anything here.
  [[nodiscard]] std::expected<Caller, Status> of(const http::Call& call);
  [[nodiscard]] std::string name_of(const http::Call& call) {
    const auto who = of(call);
    return who ? std::string(who->user) : "";
  }
  // One who was let in as this user, and is still there.
  [[nodiscard]] Caller standing(const std::string& user) const { return {user, users().revision()}; }

  // Whether callers of its method are what they need to be.
  [[nodiscard]] Status admit(const http::Call& call) {
    return admit(call, static_cast<Needs>(call.method().access));
  }
  [[nodiscard]] Status admit(const http::Call& call, Needs needs);
  // The token may be one that this member has not heard of yet: it is known once all is applied that is
  // committed now.
  [[nodiscard]] bool awaits(const http::Call& call);

  // What is against it that the caller gets what is asked for, at this moment.
  template <class... Request>
  [[nodiscard]] std::optional<Status> objection(const http::Call& call, const Request&... request) {
    if (!users().enabled()) return std::nullopt;
    const auto who = of(call);
    return who ? judged(permits(users(), *who, request...)) : who.error();
  }
  template <class... Request>
  [[nodiscard]] std::optional<Status> objection(const std::string& standing_user,
                                                const Request&... request) const {
    if (!users().enabled()) return std::nullopt;
    return judged(permits(users(), standing(standing_user), request...));
  }
  // The same, told to the caller.
  template <class... Request>
  [[nodiscard]] bool refuses(http::Call& call, const Request&... request) {
    auto why = objection(call, request...);
    if (why) call.finish(std::move(*why));
    return why.has_value();
  }

  std::function<void()> on_change;  // somebody may do more, or less

 private:
  [[nodiscard]] static std::optional<Status> judged(models::etcd::Error error) {
    return error == models::etcd::Error::none ? std::nullopt : std::optional(status_of(error));
  }
  void logged_in(const models::etcd::Login& login) override { tokens_.logged_in(login); }
  void logged_out(const std::string& user) override { tokens_.logged_out(user); }
  void users_changed() override {
    if (on_change) on_change();
  }

  Backend& backend_;
  UserSettings settings_;
  Tokens tokens_;
};

}  // namespace quorate::api::etcd
