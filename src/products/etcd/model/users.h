// Users, their roles, and what the roles permit: part of the state, changed by commands, as etcd has it
// (server/auth/store.go). And the one answer to whether somebody may do something, for whatever way there is
// to do it: it is asked when the thing is done, at the state of that moment.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <boost/describe.hpp>

#include "api/proto/auth.pb.h"
#include "core/bytes.h"
#include "etcd/model/caller.h"
#include "etcd/model/cover.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/store.h"

namespace quorate::models::etcd {

inline constexpr std::string_view root_name =
    "root";  // of the user there must be, and of the role that may do all

// What something takes: to be a user at all, to have the role root, or a permission on all keys of a range.
enum class Need : std::uint8_t { user, root, read, write };

// Op::login: somebody proved to be a user, and has a token from now on. The log has its hash, since whoever
// reads the log could use the token itself.
struct Login {
  std::string user;
  Bytes token;                 // SHA-256 of it
  std::uint64_t at = 0;        // ms since 1970, by the clock of the member that gave it
  std::uint64_t revision = 0;  // of the users by which the password was right
};
BOOST_DESCRIBE_STRUCT(Login, (), (user, token, at, revision))

struct UsersSetting {
  bool enabled = false;
  std::uint64_t revision = 1;  // one more with each change of users, roles or permissions
  friend bool operator==(const UsersSetting&, const UsersSetting&) = default;
};
BOOST_DESCRIBE_STRUCT(UsersSetting, (), (enabled, revision))

// Told at the commit what became of users. Tokens are not part of the state: a member that did not hear of
// one has its owner log in again.
class UsersObserver {
 public:
  UsersObserver() = default;
  UsersObserver(const UsersObserver&) = delete;
  UsersObserver& operator=(const UsersObserver&) = delete;
  virtual ~UsersObserver() = default;
  virtual void logged_in(const Login& login) = 0;
  // The tokens of this user are void, or those of all, if it is empty.
  virtual void logged_out(const std::string& user) = 0;
  // Somebody may do more, or less, than before.
  virtual void users_changed() = 0;
};

class Users {
 public:
  void load(const storage::Reader& reader);

  [[nodiscard]] bool enabled() const { return setting_.enabled; }
  [[nodiscard]] std::uint64_t revision() const { return setting_.revision; }
  // Another number after each change, and after load().
  [[nodiscard]] std::uint64_t changes() const { return changes_; }
  // There never were any: release 0.1 has the same state.
  [[nodiscard]] bool untouched() const {
    return users_.empty() && roles_.empty() && setting_ == UsersSetting();
  }

  // Carries out a command of Op::auth_enable to Op::login; its caller may.
  Error execute(Op op, std::string_view request, State& state, storage::Transaction& txn);

  // Whether the caller may, now. Always, while users are not in force.
  [[nodiscard]] Error permits(const Caller& caller, Need need, std::string_view key = {},
                              std::string_view range_end = {}) const {
    return enabled() ? judge(caller, need, key, range_end) : Error::none;
  }
  // The same for all keys that a lease has: who attaches a key to it or ends it has a say in theirs.
  [[nodiscard]] Error permits_lease(const Caller& caller, Need need, std::int64_t lease,
                                    const storage::Reader& reader) const;
  [[nodiscard]] Error permits_all_leases(const Caller& caller, const storage::Reader& reader) const;
  // Runs `judging` for a command that is not applied. What permits_lease() learns meanwhile is not
  // remembered, because a command that is half done may be about to make it untrue.
  template <class Judge>
  [[nodiscard]] Error without_trace(Judge judging) const {
    remembers_ = false;
    const Error error = judging();
    remembers_ = true;
    return error;
  }

  [[nodiscard]] const authpb::User* user(std::string_view name) const;
  [[nodiscard]] const authpb::Role* role(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> user_names() const;
  [[nodiscard]] std::vector<std::string> role_names() const;

  // At the commit: tells what happened since the last one.
  void tell(UsersObserver* observer);

 private:
  struct Rights {
    bool root = false;
    Cover read;
    Cover write;
  };
  struct User {
    authpb::User record;
    mutable std::unique_ptr<const Rights> rights{};  // worked out when they are needed
  };
  class Change;

  [[nodiscard]] Error judge(const Caller& caller, Need need, std::string_view key,
                            std::string_view range_end) const;
  [[nodiscard]] Error judge_attached(const Caller& caller, Need need, std::string_view lease,
                                     const storage::Reader& reader) const;
  [[nodiscard]] const Rights& rights_of(const User& user) const;

  Error enable();
  Error disable();
  Error add_user(std::string_view request, Change& change);
  Error delete_user(std::string_view request, Change& change);
  Error change_password(std::string_view request, Change& change);
  Error grant_role(std::string_view request, Change& change);
  Error revoke_role(std::string_view request, Change& change);
  Error add_role(std::string_view request, Change& change);
  Error delete_role(std::string_view request, Change& change);
  Error grant_permission(std::string_view request, Change& change);
  Error revoke_permission(std::string_view request, Change& change);
  Error log_in(std::string_view request);

  UsersSetting setting_;
  std::map<std::string, User, std::less<>> users_;
  std::map<std::string, authpb::Role, std::less<>> roles_;
  std::uint64_t changes_ = 0;
  std::uint64_t told_ = 0;           // changes_ when they were told last
  std::vector<Login> logins_;        // not told yet
  std::vector<std::string> voided_;  // likewise: whose tokens are void
  // Leases that had only keys which this user may write when it put one there itself: a put by the same user
  // need not look at them again.
  struct Vouched {
    std::string user;
    std::uint64_t revision = 0;
  };
  mutable std::unordered_map<std::int64_t, Vouched> vouched_;  // looked up only, never walked
  mutable bool remembers_ = true;
};

// A command of a member's own, as it goes into the log.
[[nodiscard]] inline Bytes own(const Users& users, Bytes command) {
  return users.enabled() ? on_behalf({.node = true}, std::move(command)) : command;
}

}  // namespace quorate::models::etcd
