#include "redis/service/gossip_keyspace.h"

#include <utility>

#include <fmt/format.h>

#include "redis/api/port.h"
#include "redis/ring/group.h"
#include "redis/service/redis_backend.h"
#include "redis/service/redis_backup.h"
#include "redis/service/redis_keyspace.h"
#include "registry/pool.h"

namespace quorate::server {
namespace {

constexpr std::uint64_t largest_gossip_request = 4U << 20U;

// A member leaves the ring first. The log removes it when it holds nothing.
void leave_ring(const runtime::Keyspace& log, eventual::Group& group, NodeId member, admin::Changed done) {
  const auto members = log.status().membership.members;
  if (std::ranges::none_of(members,
                           [&](const Member& each) { return each.id != member && each.role == Role::voter; }))
    return done(std::unexpected("no voter would be left"));
  const eventual::Layout& next = group.site().charter.next;
  if (next.hosts.size() == 1 && next.find(member) != nullptr)
    return done(std::unexpected("no member would be left to hold the keys"));
  group.leave(member, [done = std::move(done)](bool taken) {
    taken ? done({})
          : done(std::unexpected("a change of the ring needs a majority of the voters; try again"));
  });
}

std::string why_ring_serves_nobody(const eventual::Group& group) {
  const eventual::Site& site = group.site();
  if (!site.serves()) return "this node has no place in the ring yet";
  const eventual::Quorum quorum = site.quorum({});
  const auto reached =
      static_cast<std::size_t>(std::ranges::count_if(site.charter.members, [&](NodeId member) {
        return member == site.self || group.peers().reachable(member);
      }));
  const std::size_t needed = std::min<std::size_t>(std::max(quorum.r, quorum.w), site.charter.members.size());
  if (reached >= needed) return {};
  return fmt::format("this node reaches {} of the ring's members, and R and W need {}", reached, needed);
}

class GossipBackend final : public api::redis::Backend {
 public:
  GossipBackend(const Served& served, eventual::Group& group) : served_(served), group_(group) {}

  void write(models::redis::Batch batch, Answered done) override {
    group_.execute(std::move(batch), std::move(done));
  }
  void read(models::redis::Batch batch, Answered done) override { write(std::move(batch), std::move(done)); }
  [[nodiscard]] bool best_effort() const override { return group_.site().settings.best_effort; }
  [[nodiscard]] const models::redis::State& state() const override {
    state_.bytes = group_.site().store.totals().bytes;
    return state_;
  }
  [[nodiscard]] backup::StreamPtr backup_file(backup::Label label) override {
    return backup_of_ring(group_, std::move(label));
  }
  [[nodiscard]] backup::Label backup_label() const override {
    return backup::label_for(served_.node, served_.config, false);
  }

  [[nodiscard]] api::redis::Standing standing() const override {
    const eventual::Site& site = group_.site();
    const eventual::Totals& totals = site.store.totals();
    const eventual::Quorum quorum = site.quorum({});
    api::redis::Standing standing = redis_standing(served_);
    standing.n = site.charter.current.copies;
    standing.r = quorum.r;
    standing.w = quorum.w;
    standing.figures = {{"ring_members", site.charter.members.size()},
                        {"ring_moving", site.charter.moving() ? 1 : 0},
                        {"whole", site.whole ? 1 : 0},
                        {"round", site.round.value_or(0)},
                        {"rows", totals.rows},
                        {"tombstone_rows", totals.graves},
                        {"ranges_with_hints", group_.handoff().ranges_with_hints()},
                        {"anti_entropy_rows", group_.anti_entropy().rows_sent()}};
    for (auto& member : standing.members) member.note = note_on(member_at(member.id));
    return standing;
  }

  void change(const api::redis::Change& change, Changed done) override {
    using Kind = api::redis::Change::Kind;
    if (change.kind == Kind::protocol)
      return done(std::unexpected("a keyspace by gossip can not change its protocol"));
    if (change.kind != Kind::remove || served_.managed())
      return change_redis(served_, change, std::move(done));
    const auto address = net::parse_address(change.name);
    if (!address) return done(std::unexpected(address.error()));
    const auto members = redis_standing(served_).members;
    const auto named =
        std::ranges::find(members, net::to_string(*address), &api::redis::Standing::Member::address);
    if (named == members.end()) return done(std::unexpected("no server has the address " + change.name));
    leave_ring(served_.keyspace, group_, member_at(named->id), std::move(done));
  }

 private:
  [[nodiscard]] NodeId member_at(std::uint64_t node) const {
    for (const NodeId member : group_.site().charter.members) {
      if (served_.node.node_of(member).value == node) return member;
    }
    return NodeId(node);
  }

  [[nodiscard]] std::string note_on(NodeId member) const {
    const eventual::Charter& charter = group_.site().charter;
    const eventual::Peers& peers = group_.peers();
    if (!charter.has(member)) return " outside";
    const auto peer = peers.all().find(member);
    const eventual::Load& load = peer == peers.all().end() ? peers.own_load() : peer->second.load;
    return fmt::format(" {} {} requests_a_second={} delay_us={}",
                       !charter.next.find(member)      ? "leaving"
                       : !charter.current.find(member) ? "joining"
                                                       : "owning",
                       peers.reachable(member) ? "up" : "down", load.requests_a_second, load.delay / 1us);
  }

  const Served& served_;
  eventual::Group& group_;
  mutable models::redis::State state_;
};

}  // namespace

std::expected<node::MakeStateful, std::string> gossip_group(const Config& node, const Keyspace& keyspace) {
  eventual::Settings settings{
      .zone = node.pool.zone,
      .unix_us = [] { return static_cast<std::uint64_t>(api::redis::unix_microseconds()); },
      .gossip = registry::for_pulse(),
      .always_writable = true};
  for (const auto& [name, value] : keyspace.options) {
    const auto number = static_cast<std::uint32_t>(value);
    if (name == "best_effort") {
      if (value > 1) return std::unexpected("options.best_effort must be 0 or 1");
      settings.best_effort = value == 1;
      continue;
    }
    if (name != "n" && name != "r" && name != "w" && name != "max_drift_ms")
      return std::unexpected("gossip has no option '" + one_line(name) +
                             "'; it has n, r, w, max_drift_ms and best_effort");
    if (value == 0) return std::unexpected("options." + name + " must be at least 1");
    if (name == "max_drift_ms") settings.max_drift = number * 1ms;
    if (name.size() == 1)
      (name == "n" ? settings.n : name == "r" ? settings.quorum.r : settings.quorum.w) = number;
  }
  if (settings.n > eventual::most_copies || std::max(settings.quorum.r, settings.quorum.w) > settings.n)
    return std::unexpected(
        fmt::format("options.n is at most {}, and r and w are at most n", eventual::most_copies));
  if (keyspace.max_request_bytes > largest_gossip_request)
    return std::unexpected("under gossip max_request_bytes is at most 4 MiB");
  return [settings](node::Node& host, node::Opened opened) {
    return std::make_unique<eventual::Group>(host, std::move(opened), settings);
  };
}

std::unique_ptr<BareService> serve_gossip(const Premises& premises, node::Stateful& group) {
  const Served served{.node = premises.node,
                      .keyspace = *premises.log,
                      .node_config = premises.node_config,
                      .config = premises.config,
                      .answer_bytes = premises.answer_bytes,
                      .descriptors = premises.descriptors,
                      .door = premises.door,
                      .admin = premises.admin,
                      .pool = premises.pool,
                      .managed = premises.managed,
                      .observatory = premises.observatory,
                      .backups = premises.backups};
  auto& its = static_cast<eventual::Group&>(group);
  return serve_redis_by(
      served, [&its](const Served& lasting) { return std::make_unique<GossipBackend>(lasting, its); },
      [&its](const Served& lasting, api::redis::Port& port) {
        return gossip_subject(lasting.config, its, port);
      },
      [&its] { return its.site().serves(); },
      {.obstacle = [&its] { return why_ring_serves_nobody(its); },
       .needs_leader = false,
       .remove_member = [&its, log = premises.log](
                            NodeId member,
                            admin::Changed done) { leave_ring(*log, its, member, std::move(done)); }});
}

}  // namespace quorate::server
