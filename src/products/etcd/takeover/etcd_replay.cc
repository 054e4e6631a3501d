#include "etcd/takeover/etcd_replay.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "api/proto/rpc.pb.h"
#include "core/codec.h"
#include "etcd/api/password.h"
#include "etcd/model/exchange/requests.h"
#include "etcd/model/key_range.h"
#include "etcd/model/tables.h"
#include "etcd/model/users.h"

namespace quorate::server::takeover {
namespace {

namespace etcd = models::etcd;
using etcd::Error;
using etcd::Need;
using etcd::Op;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

enum class Answer : std::uint8_t { no, unknown, yes };  // in this order, the least of two is their "and"

Answer answer(bool yes) { return yes ? Answer::yes : Answer::no; }

// A rule that came with a patch release of each of 3.4, 3.5 and 3.6. From 3.7 on, etcd has all of them.
struct Arrival {
  unsigned lacking_below;  // patch numbers; between the two it is not known
  unsigned present_from;
};
using Rule = std::array<Arrival, 3>;
constexpr unsigned unknown_patch = ~0U;
constexpr Rule checks_nested_transactions{{{42, 42}, {28, 28}, {9, 9}}};  // CVE-2026-33343
constexpr Rule checks_puts_in_transactions{
    {{44, 44}, {30, 30}, {11, 11}}};  // lease and prev_kv: CVE-2026-44283
constexpr Rule lets_root_end_any_lease{
    {{24, unknown_patch}, {10, 10}, {0, 0}}};  // even with an outdated token
constexpr Rule refuses_empty_permissions{{{24, unknown_patch}, {8, 8}, {0, 0}}};

Answer has_rule(EtcdRelease release, const Rule& rule) {
  if (release.minor >= 4 + rule.size()) return Answer::yes;
  const Arrival arrival = rule.at(release.minor - 4);
  if (release.patch.value_or(0) >= arrival.present_from) return Answer::yes;
  return release.patch && *release.patch < arrival.lacking_below ? Answer::no : Answer::unknown;
}

bool is_empty_range(std::string_view key, std::string_view range_end) {
  return !etcd::KeyRange::of(key, range_end).contains(key);
}

bool writes_keys(const TxnRequest& request) {
  const auto writes = [](const RequestOp& op) {
    return op.has_request_put() || op.has_request_delete_range() ||
           (op.has_request_txn() && writes_keys(op.request_txn()));
  };
  return std::ranges::any_of(request.success(), writes) || std::ranges::any_of(request.failure(), writes);
}

// Whether etcd let a caller do something, for the requests where it may differ from this server.
struct EtcdRights {
  EtcdRelease release;
  const etcd::Users& users;
  const etcd::Caller& caller;
  const storage::Reader& state;

  [[nodiscard]] Answer to(const TxnRequest& request) const {
    Answer all = Answer::yes;
    for (const auto& compare : request.compare())
      all = std::min(all, to(Need::read, compare.key(), compare.range_end()));
    for (const auto* branch : {&request.success(), &request.failure()}) {
      for (const auto& op : *branch) all = std::min(all, to(op));
    }
    return all;
  }

  [[nodiscard]] Answer to(const etcdserverpb::LeaseRevokeRequest& request) const {
    if (is_root() && caller.revision < users.revision() && users.enabled() && has_keys(request.id()))
      return has_rule(release, lets_root_end_any_lease);
    return to_lease(request.id());
  }

  [[nodiscard]] bool is_root() const { return users.permits(caller, Need::root) == Error::none; }

 private:
  [[nodiscard]] Answer to(const RequestOp& op) const {
    if (op.has_request_txn()) return where(checks_nested_transactions, to(op.request_txn()));
    if (op.has_request_range())
      return to(Need::read, op.request_range().key(), op.request_range().range_end());
    if (op.has_request_put()) {
      const auto& put = op.request_put();
      const Answer reads = put.prev_kv() ? to(Need::read, put.key(), {}) : Answer::yes;
      return std::min(to(Need::write, put.key(), {}),
                      where(checks_puts_in_transactions, std::min(reads, to_lease(put.lease()))));
    }
    const auto& deletion = op.request_delete_range();
    const Answer reads =
        deletion.prev_kv() ? to(Need::read, deletion.key(), deletion.range_end()) : Answer::yes;
    return std::min(reads, to(Need::write, deletion.key(), deletion.range_end()));
  }

  // The right to an empty range depends on the shape of a tree in etcd's memory.
  [[nodiscard]] Answer to(Need need, std::string_view key, std::string_view range_end) const {
    const Error error = users.permits(caller, need, key, range_end);
    const bool by_range = !is_root() && (error == Error::none || error == Error::permission_denied);
    return by_range && is_empty_range(key, range_end) ? Answer::unknown : answer(error == Error::none);
  }

  [[nodiscard]] Answer to_lease(std::int64_t lease) const {
    return answer(!has_keys(lease) || users.permits_lease(caller, Need::write, lease, state) == Error::none);
  }

  [[nodiscard]] bool has_keys(std::int64_t lease) const {
    const std::string prefix = etcd::lease_key(lease);
    const auto cursor = state.cursor(etcd::table::attached);
    cursor->seek(prefix);
    return cursor->valid() && cursor->key().starts_with(prefix);
  }

  // What a check gives that only releases with this rule make.
  [[nodiscard]] Answer where(const Rule& rule, Answer checked) const {
    const Answer has = has_rule(release, rule);
    if (has == Answer::no) return Answer::yes;
    return has == Answer::yes ? checked : std::max(checked, Answer::unknown);
  }
};

// The refusals that etcd also makes when it applies an entry. It checks a request's form before it logs it.
bool etcd_refuses_too(Error error) {
  constexpr std::array of_the_state{Error::key_not_found,   Error::compacted,    Error::future_revision,
                                    Error::lease_not_found, Error::lease_exists, Error::lease_ttl_too_large,
                                    Error::no_space,        Error::corrupt};
  const bool of_users = error >= Error::root_user_missing && error <= Error::invalid_auth_management;
  return of_users || std::ranges::find(of_the_state, error) != of_the_state.end();
}

template <class Request>
Request request_in(std::string_view command) {
  Request request;  // one that does not parse is left to the model
  (void)request.ParseFromArray(command.data() + 1, static_cast<int>(command.size() - 1));
  return request;
}

class EtcdReplay {
 public:
  using Done = std::expected<void, std::string>;

  EtcdReplay(EtcdRelease release, storage::Engine& engine) : release_(release), txn_(engine) {
    model_->open(engine);
  }

  // The error continues "entry N of its log ...".
  Done apply(const Bytes& logged) {
    std::string_view command = logged.view();
    etcd::Caller caller;
    if (!etcd::take_caller(command, caller) || command.empty()) return std::unexpected("is malformed");
    const EtcdRights rights{release_, model_->users(), caller, txn_};
    switch (static_cast<Op>(command.front())) {
      case Op::txn: {
        const auto request = request_in<TxnRequest>(command);
        if (!writes_keys(request)) return {};
        return carry_out_if(rights.to(request), command, "a transaction", caller);
      }
      case Op::lease_revoke:
        return carry_out_if(rights.to(request_in<etcdserverpb::LeaseRevokeRequest>(command)), command,
                            "a lease's revocation", caller);
      case Op::role_grant_permission:
        if (!rights.is_root()) return {};
        if (auto alike = check(request_in<etcdserverpb::AuthRoleGrantPermissionRequest>(command)); !alike)
          return alike;
        return carry_out(logged);
      default: return carry_out(logged);
    }
  }

  void committed(Index index) { model_->committed(index); }
  void finish() { model_->settle(txn_); }

 private:
  Done carry_out_if(Answer permitted, std::string_view command, const std::string& what,
                    const etcd::Caller& caller) {
    if (permitted == Answer::no) return {};
    if (permitted == Answer::yes) return carry_out(etcd::on_behalf({.node = true}, Bytes::copy(command)));
    const auto who = caller.user.empty() ? "no user" : "the user '" + std::string(caller.user) + "'";
    return std::unexpected("is " + what + " by " + who + ", which etcd may have permitted or refused" +
                           ask_release());
  }

  Done carry_out(const Bytes& command) {
    const auto result = codec::decode<etcd::Result>(model_->apply(command, txn_));
    const Error error = result ? result->error : Error::malformed;
    if (error == Error::none || etcd_refuses_too(error)) return {};
    if (error == Error::duplicate_key) return std::unexpected("deletes and puts one key in one transaction");
    if (error == Error::too_large && !result->body.empty())
      return {};  // carried out; nobody needs its answer
    if (error == Error::too_large) return std::unexpected("compares more keys than one request may here");
    return std::unexpected("is a request that etcd took, and that is invalid here");
  }

  // Later writes depend on what a role permits.
  [[nodiscard]] Done check(const etcdserverpb::AuthRoleGrantPermissionRequest& request) const {
    const auto* role = model_->users().role(request.name());
    if (role == nullptr || !request.has_perm()) return {};
    const auto& wanted = request.perm();
    if (wanted.key().empty() || is_empty_range(wanted.key(), wanted.range_end())) {
      if (has_rule(release_, refuses_empty_permissions) == Answer::yes) return {};
      return std::unexpected("grants the role '" + request.name() +
                             "' an empty key or range, which only older releases of etcd take" +
                             ask_release());
    }
    // etcd replaces only the first permission that begins at a key. Behind it, both the old and the new one
    // count.
    const auto same_key = [&](const authpb::Permission& each) { return each.key() == wanted.key(); };
    const auto narrowed = [&](const authpb::Permission& each) {
      return same_key(each) && each.range_end() == wanted.range_end() &&
             each.permtype() != wanted.permtype() && wanted.permtype() != authpb::Permission::READWRITE;
    };
    if (std::ranges::count_if(role->keypermission(), same_key) > 1 &&
        std::ranges::any_of(role->keypermission(), narrowed))
      return std::unexpected("changes a permission of the role '" + request.name() +
                             "', and etcd may have kept the old one");
    return {};
  }

  [[nodiscard]] std::string ask_release() const {
    return release_.patch ? "" : ". Name etcd's release with --etcd-version, which may settle it";
  }

  EtcdRelease release_;
  std::unique_ptr<etcd::EtcdModel> model_ = etcd::EtcdModel::create();
  storage::Transaction txn_;
};

}  // namespace

std::optional<EtcdRelease> EtcdRelease::parse(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  if (!text.starts_with("3.")) return std::nullopt;
  const char* const end = text.data() + text.size();
  unsigned minor = 0;
  unsigned patch = 0;
  const auto dot = std::from_chars(text.data() + 2, end, minor).ptr;
  if (minor < 4 || dot == end || *dot != '.') return std::nullopt;
  const auto last = std::from_chars(dot + 1, end, patch);
  if (last.ec != std::errc() || last.ptr != end) return std::nullopt;
  return EtcdRelease{minor, patch};
}

std::expected<void, std::string> replay_etcd_log(const std::deque<EtcdEntry>& entries, EtcdRelease release,
                                                 storage::Engine& engine) {
  const auto hash = [](const std::string& password) {
    return api::etcd::hash_password(password, api::etcd::usual_password_cost).value_or("");
  };
  EtcdReplay replay(release, engine);
  for (const auto& entry : entries) {
    if (entry.of_members) continue;
    const auto command = etcd::exchange::command_of(entry.data, hash);
    if (!command) continue;
    if (const auto applied = replay.apply(*command); !applied) {
      return std::unexpected("entry " + to_string(entry.index) + " of its log " + applied.error() +
                             ". To let etcd apply the entry, start it, and take a snapshot instead");
    }
    replay.committed(entry.index);
  }
  replay.finish();
  return {};
}

}  // namespace quorate::server::takeover
