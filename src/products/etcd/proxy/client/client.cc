#include "etcd/proxy/client/client.h"

#include <set>

#include "etcd/api/kv.h"
#include "etcd/proxy/client/administration.h"

namespace quorate::proxy {

namespace rpc = client::rpc;
using models::etcd::Op;

namespace {

constexpr std::size_t session_count = 4;     // a batch holds the commands of one token
constexpr std::int64_t least_lease_ttl = 2;  // seconds, as in etcd with its default time-outs
constexpr std::chrono::milliseconds read_grace{20};

// Requests that become commands as they are.
constexpr std::pair<std::string_view, Op> plain_commands[] = {
    {rpc::put.path, Op::put},
    {rpc::delete_range.path, Op::delete_range},
    {rpc::compact.path, Op::compact},
    {rpc::lease_revoke.path, Op::lease_revoke},
    {rpc::lease_keep_alive.path, Op::lease_keep_alive},
    {rpc::alarm.path, Op::alarm},
    {rpc::auth_enable.path, Op::auth_enable},
    {rpc::auth_disable.path, Op::auth_disable},
    {rpc::user_delete.path, Op::user_delete},
    {rpc::user_grant_role.path, Op::user_grant_role},
    {rpc::user_revoke_role.path, Op::user_revoke_role},
    {rpc::role_add.path, Op::role_add},
    {rpc::role_delete.path, Op::role_delete},
    {rpc::role_grant_permission.path, Op::role_grant_permission},
    {rpc::role_revoke_permission.path, Op::role_revoke_permission},
};

}  // namespace

crypto::Key random_key() { return crypto::Key::from_seed(crypto::random_seed()).value(); }

std::expected<std::unique_ptr<Client>, std::string> Client::create(client::Loop& loop,
                                                                   client::Options options,
                                                                   const crypto::Key& key) {
  std::set<std::string> seen;
  for (const auto& endpoint : options.endpoints) {
    if (!seen.insert(endpoint.authority()).second)
      return std::unexpected("the endpoint " + endpoint.text +
                             " is listed twice, which would give it two votes");
  }
  if (quorum::byzantine_faults(seen.size()) == 0) {
    return std::unexpected("outvoting one node takes at least 4 endpoints, not " +
                           std::to_string(seen.size()) + ": list every voting member");
  }
  return std::unique_ptr<Client>(new Client(loop, std::move(options), key));
}

Client::Client(client::Loop& loop, client::Options options, const crypto::Key& key)
    : key_(key), nodes_(loop, std::move(options)), aside_(std::make_unique<api::etcd::Aside>(loop.io())) {
  while (sessions_.size() < session_count) sessions_.emplace_back(nodes_, key_);
}

Client::~Client() = default;

pb::ResponseHeader Client::header(std::int64_t revision) const {
  pb::ResponseHeader header;
  header.set_cluster_id(cluster_);
  header.set_member_id(cluster_);
  header.set_revision(revision);
  header.set_raft_term(static_cast<std::uint64_t>(nodes_.term()));
  return header;
}

void Client::call(const Request& request, Done done) {
  route(request, [this, done = std::move(done)](Verdict verdict) {
    if (!verdict) return done(std::unexpected(std::move(verdict.error())));
    if (verdict->cluster == 0) return done(std::move(verdict->body));
    cluster_ = verdict->cluster;
    std::string response;
    models::etcd::wire::append_message(response, 1, header(verdict->revision).SerializeAsString());
    done(std::move(response) + verdict->body);
  });
}

void Client::order(Op op, std::string_view request, const Metadata& metadata, Decided done) {
  const auto named = std::ranges::find(metadata, "token", &Metadata::value_type::first);
  const std::string token = named == metadata.end() ? "" : named->second;
  sessions_[std::hash<std::string>()(token) % sessions_.size()].order(models::etcd::command(op, request),
                                                                      token, std::move(done));
}

// AuthStatus is a linearizable read that needs no permission.
void Client::revision(Decided done) {
  insist(nodes_, {rpc::auth_status.path}, reading(nodes_, Compare::outcome),
         [this, done = std::move(done)](Verdict verdict, const Votes&) {
           if (verdict) cluster_ = verdict->cluster;
           done(std::move(verdict));
         });
}

// The salt is chosen here, so the command is the same for all nodes.
template <class Change>
void Client::with_hashed_password(Op op, const Request& request, const Decided& done) {
  auto change = parsed<Change>(request.message);
  if (!change) return done(std::unexpected(change.error()));
  using api::etcd::PasswordFor;
  auto hash = [purpose = op == Op::user_add ? PasswordFor::new_user : PasswordFor::change,
               password = std::exchange(*change->mutable_password(), {}), hashed = change->hashedpassword()] {
    return api::etcd::hash_to_keep(purpose, password, hashed, api::etcd::usual_password_cost);
  };
  auto go_on = [this, op, change = *change, metadata = request.metadata, done](const Answer& hashed) mutable {
    if (!hashed) return done(std::unexpected(hashed.error()));
    change.set_hashedpassword(*hashed);
    order(op, change.SerializeAsString(), metadata, done);
  };
  aside_->run(std::move(hash), std::move(go_on));
}

void Client::route(const Request& request, const Decided& done) {
  const std::string_view path = request.path;
  if (path == rpc::range.path) return range(request, done);
  if (path == rpc::txn.path) return txn(request, done);
  for (const auto& [method, op] : plain_commands) {
    if (path == method) return order(op, request.message, request.metadata, done);
  }
  if (path == rpc::lease_grant.path) return grant(request, done);
  if (path == rpc::lease_time_to_live.path || path == rpc::lease_leases.path) {
    const Op op = path == rpc::lease_leases.path ? Op::lease_leases : Op::lease_time_to_live;
    return read(request, Compare::content, done,
                [this, op, request, done] { order(op, request.message, request.metadata, done); });
  }
  if (path == rpc::user_add.path)
    return with_hashed_password<pb::AuthUserAddRequest>(Op::user_add, request, done);
  if (path == rpc::user_change_password.path)
    return with_hashed_password<pb::AuthUserChangePasswordRequest>(Op::user_change_password, request, done);
  administer(*this, request, done);
}

void Client::read(const Request& request, Compare compare, Decided done,
                  std::function<void()> order_instead) {
  const auto deadline = client::Clock::now() + nodes_.patience();
  poll(nodes_, request, {nodes_.most(), compare, nodes_.patience(), read_grace},
       [this, deadline, done = std::move(done), order_instead = std::move(order_instead)](
           std::optional<Vote> agreed, const Votes& votes) {
         if (agreed) return done(verdict_of(std::move(*agreed)));
         if (client::Clock::now() >= deadline) return done(std::unexpected(votes.disagreement(nodes_)));
         ++ordered_reads_;
         order_instead();
       });
}

// An ordered range is a transaction of that one operation.
void Client::range(const Request& request, const Decided& done) {
  read(request, Compare::revision, done, [this, request, done] {
    pb::TxnRequest wrapped;
    if (!wrapped.add_success()->mutable_request_range()->ParseFromString(request.message))
      return done(std::unexpected(api::etcd::fault::malformed));
    order(Op::txn, wrapped.SerializeAsString(), request.metadata, [done](Verdict verdict) {
      if (!verdict) return done(std::move(verdict));
      auto response = parsed<pb::TxnResponse>(std::move(verdict->body));
      if (!response || response->responses_size() != 1)
        return done(std::unexpected(api::etcd::fault::malformed));
      auto& found = *response->mutable_responses(0)->mutable_response_range();
      found.clear_header();
      verdict->body = found.SerializeAsString();
      done(std::move(verdict));
    });
  });
}

void Client::txn(const Request& request, const Decided& done) {
  const auto asked = parsed<pb::TxnRequest>(request.message);
  // The limit on operations is the nodes' own.
  const Status bad = asked ? api::etcd::validate(*asked, INT_MAX) : asked.error();
  if (!bad.ok()) return done(std::unexpected(bad));
  if (models::etcd::has_writes(*asked)) return order(Op::txn, request.message, request.metadata, done);
  read(request, Compare::revision, done,
       [this, request, done] { order(Op::txn, request.message, request.metadata, done); });
}

// The id is chosen here, so the signature covers it. It has 53 bits, which JSON readers keep exactly.
void Client::grant(const Request& request, const Decided& done) {
  auto asked = parsed<pb::LeaseGrantRequest>(request.message);
  if (!asked) return done(std::unexpected(asked.error()));
  asked->set_ttl(std::max(asked->ttl(), least_lease_ttl));
  if (asked->id() == 0)
    asked->set_id(static_cast<std::int64_t>(std::uint64_t{1} << 52U | random_number() >> 12U));
  order(Op::lease_grant, asked->SerializeAsString(), request.metadata, done);
}

}  // namespace quorate::proxy
