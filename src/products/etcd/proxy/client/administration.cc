#include "etcd/proxy/client/administration.h"

#include <algorithm>
#include <set>

#include "api/proto/signed.pb.h"
#include "etcd/proxy/client/changes.h"

namespace quorate::proxy {
namespace {

constexpr std::string_view repeated_reads[] = {
    client::rpc::auth_status.path,    client::rpc::user_get.path,  client::rpc::user_list.path,
    client::rpc::role_get.path,       client::rpc::role_list.path, client::rpc::member_list.path,
    "/etcdserverpb.Maintenance/Hash", "/quoratepb.Keyspaces/List", "/grpc.health.v1.Health/Check",
};

void agree(Nodes& nodes, const Request& request, const Rule& rule, const Decided& done) {
  insist(nodes, request, rule, [done](Verdict verdict, const Votes&) { done(std::move(verdict)); });
}

// Each node makes a token of its own, and one of f + 1 is honest. A token counts once the nodes know it as
// this user's.
void choose_token(Nodes& nodes, const std::string& user, std::vector<Vote> offers, const Decided& done) {
  if (offers.empty())
    return done(
        std::unexpected(Status{Code::unavailable, "quorate: no node gave a token that the others accept"}));
  const Vote offer = std::move(offers.back());
  offers.pop_back();
  pb::AuthenticateResponse clean;
  clean.set_token(parsed<pb::AuthenticateResponse>(offer.body).value_or(clean).token());
  const std::string& token = clean.token();
  constexpr std::size_t most_token_bytes = 8192;
  if (token.empty() || token.size() > most_token_bytes ||
      std::ranges::any_of(token, [](char c) { return c <= ' ' || c > '~'; }))
    return choose_token(nodes, user, std::move(offers), done);
  agree(nodes, {identify_path, {}, with_token(token)}, reading(nodes, Compare::content),
        [&nodes, user, offers, done, body = clean.SerializeAsString()](Verdict verdict) {
          quoratepb::IdentifyResponse owner;
          if (!verdict || !owner.ParseFromString(verdict->body) || owner.user() != user)
            return choose_token(nodes, user, offers, done);
          verdict->body = body;
          done(std::move(verdict));
        });
}

void log_in(Nodes& nodes, const Request& request, const Decided& done) {
  const auto asked = parsed<pb::AuthenticateRequest>(request.message);
  if (!asked) return done(std::unexpected(asked.error()));
  insist(nodes, request, {nodes.most(), Compare::outcome, nodes.patience()},
         [&nodes, user = asked->name(), done](const Verdict& verdict, const Votes& votes) {
           if (!verdict) return done(verdict);
           choose_token(nodes, user, votes.all(), [done, revision = verdict->revision](Verdict chosen) {
             if (chosen) chosen->revision = revision;
             done(std::move(chosen));
           });
         });
}

// Sizes and indexes lie between those of honest nodes. The rest is what f + 1 nodes say, or empty.
pb::StatusResponse merge_statuses(const Nodes& nodes, const std::vector<pb::StatusResponse>& all) {
  using Told = pb::StatusResponse;
  const auto middle = [&](auto field) {
    std::vector<std::int64_t> values;
    for (const Told& one : all) values.push_back(static_cast<std::int64_t>(std::invoke(field, one)));
    return static_cast<std::invoke_result_t<decltype(field), Told>>(nodes.vouched(std::move(values)));
  };
  const auto common = [&](auto field) {
    for (const Told& one : all) {
      auto value = std::invoke(field, one);
      if (std::cmp_greater_equal(std::ranges::count(all, value, field), nodes.witnesses())) return value;
    }
    return std::invoke(field, Told::default_instance());
  };
  Told merged;
  merged.set_version(common(&Told::version));
  merged.set_storageversion(common(&Told::storageversion));
  merged.set_leader(common(&Told::leader));
  merged.set_dbsize(middle(&Told::dbsize));
  merged.set_dbsizeinuse(middle(&Told::dbsizeinuse));
  merged.set_dbsizequota(middle(&Told::dbsizequota));
  merged.set_raftindex(middle(&Told::raftindex));
  merged.set_raftappliedindex(middle(&Told::raftappliedindex));
  merged.set_raftterm(middle(&Told::raftterm));
  merged.mutable_downgradeinfo()->ParseFromString(
      common([](const Told& one) { return one.downgradeinfo().SerializeAsString(); }));
  std::map<std::string, std::size_t> errors;
  for (const Told& one : all) {
    for (const auto& error : std::set<std::string>(one.errors().begin(), one.errors().end())) {
      if (++errors[error] == nodes.witnesses()) merged.add_errors(error);
    }
  }
  return merged;
}

void status(Client& cluster, const Request& request, const Decided& done) {
  insist(cluster.nodes(), request, reading(cluster.nodes(), Compare::outcome),
         [&cluster, done](const Verdict& verdict, const Votes& votes) {
           if (!verdict) return done(verdict);
           std::vector<pb::StatusResponse> all;
           for (const Vote& vote : votes.all()) {
             if (vote.status.ok()) all.emplace_back().ParseFromString(vote.body);
           }
           auto merged = merge_statuses(cluster.nodes(), all);
           auto& header = *merged.mutable_header() = cluster.header(verdict->revision);
           header.set_cluster_id(verdict->cluster);
           header.set_member_id(merged.leader());  // etcdctl move-leader looks for the leader's endpoint
           done(Vote{.body = merged.SerializeAsString()});
         });
}

// The latest revision differs from node to node while clients write, so one is fixed first.
void hash_history(Client& cluster, const Request& request, const Decided& done) {
  auto asked = parsed<pb::HashKVRequest>(request.message);
  if (!asked) return done(std::unexpected(asked.error()));
  cluster.revision([&nodes = cluster.nodes(), asked = *asked, request, done](const Verdict& now) mutable {
    if (!now) return done(now);
    if (asked.revision() <= 0) asked.set_revision(now->revision);
    agree(nodes, {request.path, asked.SerializeAsString(), request.metadata},
          reading(nodes, Compare::content), done);
  });
}

}  // namespace

void administer(Client& cluster, const Request& request, const Decided& done) {
  Nodes& nodes = cluster.nodes();
  if (std::ranges::find(repeated_reads, request.path) != std::end(repeated_reads))
    return agree(nodes, request, reading(nodes, Compare::content), done);
  if (request.path == client::rpc::authenticate.path) return log_in(nodes, request, done);
  if (request.path == client::rpc::status.path) return status(cluster, request, done);
  if (request.path == client::rpc::hash_kv.path) return hash_history(cluster, request, done);
  if (request.path != client::rpc::defragment.path) return change_cluster(nodes, request, done);
  poll(nodes, request, {nodes.most(), Compare::content, long_patience},
       [&nodes, done](const std::optional<Vote>& agreed, const Votes& votes) {
         done(agreed ? verdict_of(*agreed) : std::unexpected(votes.disagreement(nodes)));
       });
}

}  // namespace quorate::proxy
