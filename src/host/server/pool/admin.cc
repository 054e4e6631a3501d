#include "server/pool/admin.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/rules.h"
#include "cluster/shard_groups.h"
#include "config/keyspace_text.h"
#include "joining/porter.h"
#include "net/acceptor.h"
#include "registry/registry.h"
#include "server/logless.h"
#include "server/pool/guard.h"
#include "server/pool/policy_calls.h"
#include "server/pool/report.h"
#include "server/pool/settings.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

using Request = quoratepb::PoolChangeRequest;

http::Status status_of(const cluster::Refusal& refusal) {
  return {refusal.final ? http::Code::failed_precondition : http::Code::deadline_exceeded, refusal.words};
}

std::unexpected<std::string> no_keyspace(const std::string& name) {
  return std::unexpected("there is no keyspace '" + one_line(name) + "'");
}

std::expected<void, std::string> check_protocol(const std::string& name) {
  if (const Logless* logless = find_logless(name)) {
    if (logless->members != nullptr) return {};
    return std::unexpected("no pool can place the protocol " + name + ". Put it into the configuration");
  }
  const auto protocol = registry::find(name);
  if (!protocol) return std::unexpected(one_line(protocol.error()));
  if ((*protocol)->faults == FaultModel::byzantine)
    return std::unexpected("a pool trusts its nodes, so its keyspaces can not run " + name);
  return {};
}

}  // namespace

void Admin::survey(const quoratepb::PoolSurveyRequest& request, Surveyed done) {
  // The caller has shown the login of a keyspace that may be open to anybody. Settings may hold secrets.
  const bool trusted = guard_objection({node_, pool_, config_}).empty();
  const auto answer = [this, request, trusted, done = std::move(done)](quoratepb::PoolSurveyResponse report) {
    if (trusted && (request.with_policy() || request.for_backup()))
      *report.mutable_policy() = report_on_policy(pool_.atlas(), config_);
    for (auto& keyspace : *report.mutable_keyspaces()) {
      if (!trusted) keyspace.clear_settings();
    }
    done(report);
  };
  if (!pool_.founded())
    return answer(request.for_backup() ? report_on_files(config_) : quoratepb::PoolSurveyResponse());
  pool_.survey([this, request, answer](const cluster::Survey::Loads& loads) {
    answer(report_on(pool_, loads, request, config_));
  });
}

// A mistyped request founds no pool.
void Admin::change(const Request& request, Changed done) {
  const auto listed = [&](const std::string& name) {
    return std::ranges::count(config_.keyspaces, name, &Keyspace::name) != 0;
  };
  if (request.drop().starts_with(cluster::shard_prefix) ||
      request.amend().name().starts_with(cluster::shard_prefix))
    return done(std::unexpected(status_of({true, "that is a shard: see `quorate shard --help`"})));
  if (!pool_.founded() && (request.has_create() || request.has_drop() ||
                           (request.has_amend() && !listed(request.amend().name())))) {
    quoratepb::PoolChangeResponse unused;
    if (const Asked asked = change_of(request, unused); !asked)
      return done(std::unexpected(status_of({true, asked.error()})));
  }
  if (!pool_.founded() && changes_settings(request.amend())) {
    if (const auto edits = setting_edits(request.amend(), pool_, config_); !edits)
      return done(std::unexpected(status_of({true, edits.error()})));
  }
  pool_.refresh([this, request, done = std::move(done)](const std::expected<void, cluster::Refusal>& fresh) {
    if (!fresh) return done(std::unexpected(status_of({true, fresh.error().words})));
    if (!changes_settings(request.amend())) return change_now(request, done);
    await_live_settings(io_, pool_, [this, request, done](const std::expected<void, std::string>& able) {
      able ? change_now(request, done) : done(std::unexpected(status_of({true, able.error()})));
    });
  });
}

void Admin::change_now(const Request& request, const Changed& done) {
  if (const std::string why = guard_objection({node_, pool_, config_}); !why.empty())
    return done(std::unexpected(status_of({true, why})));
  quoratepb::PoolChangeResponse response;
  Asked asked = change_of(request, response);
  if (!asked) return done(std::unexpected(status_of({true, asked.error()})));
  if (const auto* duty = std::get_if<cluster::SetDuty>(&*asked)) response.set_node(duty->node.value);
  pool_.change(*std::move(asked),
               [this, response, tells_token = request.has_token(), tells_policy = request.has_policy(),
                done](const std::expected<void, cluster::Refusal>& outcome) mutable {
                 if (!outcome) return done(std::unexpected(status_of(outcome.error())));
                 if (tells_token) response.set_token(pool_.atlas().head().token);
                 if (tells_policy) *response.mutable_policy() = report_on_policy(pool_.atlas(), config_);
                 done(response);
               });
}

Admin::Asked Admin::change_of(const Request& request, quoratepb::PoolChangeResponse& response) const {
  switch (request.change_case()) {
    case Request::kCreate: return create(request.create(), response);
    case Request::kPolicy: return policy_change(request.policy(), pool_.atlas(), node_, config_);
    case Request::kAmend: return amend(request.amend());
    case Request::kDrain: return set_duty(request.drain(), cluster::Duty::draining);
    case Request::kResume: return set_duty(request.resume(), cluster::Duty::active);
    case Request::kRemove: return set_duty(request.remove(), cluster::Duty::leaving);
    case Request::kToken: return cluster::SetToken{joining::new_token(), request.token()};
    case Request::kDrop:
      if (const cluster::KeyspaceRow* row = pool_.atlas().keyspace_named(request.drop()))
        return cluster::Drop{row->serial};
      if (std::ranges::count(config_.keyspaces, request.drop(), &Keyspace::name) == 0)
        return no_keyspace(request.drop());
      return std::unexpected("keyspace '" + request.drop() + "' comes from the configuration, and stays");
    default: return std::unexpected("the request names no change that this release knows");
  }
}

Admin::Asked Admin::create(const quoratepb::PoolCreate& asked,
                           quoratepb::PoolChangeResponse& response) const {
  if (asked.name().starts_with(cluster::shard_prefix)) return std::unexpected("only shards have such names");
  if (!cluster::is_plain_name(asked.name()))
    return std::unexpected("a keyspace's name has 1 to 64 letters, digits, '-' and '_'");
  if (pool_.atlas().keyspace_named(asked.name()) != nullptr ||
      std::ranges::count(config_.keyspaces, asked.name(), &Keyspace::name) != 0)
    return std::unexpected("there is a keyspace '" + asked.name() + "' already");
  if (asked.port() == 0 || asked.port() > UINT16_MAX)
    return std::unexpected("a keyspace needs a port from 1 to 65535");
  cluster::Spec spec{asked.name(), asked.model().empty() ? "etcd" : asked.model(), asked.protocol(),
                     asked.port(), asked.replicas()};
  if (spec.protocol.empty()) spec.protocol = Keyspace().protocol;
  if (auto known = check_protocol(spec.protocol); !known) return std::unexpected(known.error());
  const auto text = settings_of_new(spec, asked, {node_, pool_, config_}, response);
  if (!text) return std::unexpected(text.error());
  spec.settings = *text;
  const auto keyspace = keyspace_of(spec, config_);
  if (!keyspace) return std::unexpected(keyspace.error());
  spec.needs_states = keyspace->verifiable;
  if (const std::string why = keyspace->consul || keyspace->ethereum ? "" : why_unmovable(*keyspace);
      !why.empty())
    return std::unexpected("a pool can not place this keyspace: " + why + ". Put it into the configuration");
  if (const Logless* logless = find_logless(spec.protocol);
      logless != nullptr && spec.model != logless->model)
    return std::unexpected("the protocol " + spec.protocol + " needs --model " + logless->model);
  if (auto sound = check_new_keyspace(spec, *keyspace, pool_, config_); !sound)
    return std::unexpected(sound.error());
  const auto has_port = [&](const auto& each) { return each.second.spec.port == spec.port; };
  if (std::ranges::none_of(pool_.atlas().keyspaces(),
                           has_port)) {  // else the directory names the keyspace that has it
    const std::string host = pool_host(config_).listens;
    if (auto free = net::open_acceptor(io_, host == "localhost" ? "127.0.0.1" : host,
                                       static_cast<std::uint16_t>(spec.port));
        !free)
      return std::unexpected(free.error());
  }
  return cluster::Create{std::move(spec)};
}

Admin::Asked Admin::creation(const quoratepb::PoolCreate& asked,
                             quoratepb::PoolChangeResponse& response) const {
  return create(asked, response);
}

Admin::Asked Admin::amend(const quoratepb::PoolAmend& asked) const {
  const cluster::KeyspaceRow* row = pool_.atlas().keyspace_named(asked.name());
  if (row == nullptr || row->serial == cluster::directory_serial) return no_keyspace(asked.name());
  cluster::Amend amend{.serial = row->serial, .protocol = asked.protocol()};
  if (changes_settings(asked)) {
    auto edits = setting_edits(asked, pool_, config_);
    if (!edits) return std::unexpected(edits.error());
    amend.changes = *std::move(edits);
  }
  if (asked.replicas() != 0) amend.replicas = asked.replicas();
  if (asked.pin() != quoratepb::PoolAmend::AS_IT_IS)
    amend.pinned = asked.pin() == quoratepb::PoolAmend::PINNED;
  if (auto known =
          amend.protocol.empty() ? std::expected<void, std::string>() : check_protocol(amend.protocol);
      !known)
    return std::unexpected(known.error());
  if (!amend.protocol.empty() && amend.protocol != row->runs &&
      (find_logless(amend.protocol) != nullptr || find_logless(row->runs) != nullptr))
    return std::unexpected("a keyspace can not change from " + row->runs + " to " + amend.protocol);
  if (amend.pinned != false || !row->from_file) return amend;
  // Other nodes have only the text.
  Config joined;
  joined.pool.host = "127.0.0.1";
  const auto keyspace = keyspace_of(row->spec, joined);
  const std::string why = keyspace ? why_unmovable(*keyspace) : keyspace.error();
  if (!why.empty()) return std::unexpected("keyspace '" + asked.name() + "' can not move: " + why);
  return amend;
}

Admin::Asked Admin::set_duty(const std::string& name, cluster::Duty duty) const {
  const cluster::NodeRow* row = name.empty() ? nullptr : pool_.atlas().node_named(name);
  if (row == nullptr)
    return std::unexpected("there is no node '" + one_line(name) + "': `quorate nodes` lists them");
  return cluster::SetDuty{row->id, duty};
}

}  // namespace quorate::server
