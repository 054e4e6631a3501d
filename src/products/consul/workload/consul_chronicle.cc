#include "consul/workload/consul_chronicle.h"

#include <algorithm>

#include <fmt/format.h>

#include "storage/memory_engine.h"

namespace quorate::sim {
namespace {

namespace consul = models::consul;

std::string content_of(const consul::Instance& instance, bool with_checks) {
  std::string text = fmt::format("{} {} {} {} {};", instance.node().name, instance.node().index.modify,
                                 instance.service.id, instance.service.port, instance.service.index.modify);
  for (const auto* checks : {&instance.host->node_checks, &instance.checks}) {
    for (const consul::Check* check : *checks) {
      if (with_checks)
        text += fmt::format("{} {} {};", check->id, to_string(check->status), check->index.modify);
    }
  }
  return text;
}

std::string content_of(const consul::Entry& entry) {
  return fmt::format("{}={} {} {};", entry.key, entry.value.view(), entry.session, entry.index.modify);
}

}  // namespace

std::span<const consul::Topic> ConsulChronicle::topics() {
  using Kind = consul::Topic::Kind;
  static const consul::Topic all[] = {{Kind::health, "s0"}, {Kind::service, "s1"}, {Kind::services},
                                      {Kind::sessions},     {Kind::key, "a/0"},    {Kind::prefix, "a/"}};
  return all;
}

ConsulChronicle::Shown ConsulChronicle::shown(const consul::ConsulModel& model, const consul::Topic& topic) {
  using Kind = consul::Topic::Kind;
  std::string text;
  if (topic.kind == Kind::services) {
    for (const auto& [name, offer] : model.catalog().offers()) text += name + ";";
  } else if (topic.kind == Kind::sessions) {
    for (const auto& [id, session] : model.directory().sessions) text += id + ";";
  } else if (topic.kind == Kind::key) {
    if (const auto entry = model.entry(topic.name)) text = content_of(*entry);
  } else if (topic.kind == Kind::prefix) {
    model.entries(topic.name, [&text](consul::Entry&& entry) { text += content_of(entry); });
  } else {
    for (const auto* each : model.catalog().instances(topic.name))
      text += content_of(*each, topic.kind == Kind::health);
  }
  return {model.index(topic), std::move(text)};
}

ConsulChronicle::ConsulChronicle(Fail fail)
    : fail_(std::move(fail)), engine_(storage::make_memory_engine()), shown_(topics().size()) {
  model_.open(*engine_);
  record();
}

void ConsulChronicle::committed(const Bytes& command, Moment now, std::optional<Duration> agreed,
                                std::int64_t drift_ppm) {
  now_ = now;
  drift_ppm_ = drift_ppm;
  const auto decoded = consul::decode_command(command);
  const auto may = decoded ? allowed(*decoded) : std::nullopt;
  const auto condition = decoded ? holds(decoded->operation) : std::nullopt;
  const Bytes before = model_.digest();
  storage::Transaction txn(*engine_);
  models::Pace pace;
  const Bytes result = model_.begin_at({{}, {}, {}, agreed}, command, txn, pace).value();
  model_.settle(txn);
  model_.committed({});
  if (!decoded) return;
  const consul::Result told = consul::decode_result(result);
  const auto wrong = [&](const char* property, const char* what) {
    fail_(property,
          fmt::format("operation {} {}, at index {}", decoded->operation.index(), what, told.index));
  };
  if (may && *may == (told.fault == consul::Fault::denied))
    wrong("rights", *may ? "is denied though its token allows it" : "is not denied");
  if (condition && may != false && *condition != told.done)
    wrong("refusal", told.done ? "is done against its condition" : "is not done though its condition holds");
  if (!told.done && model_.digest() != before) wrong("refusal", "is not done and changes the state");
  if (told.done) judge_directory(decoded->operation);
  if (const auto* tick = std::get_if<models::Tick>(&decoded->operation)) {
    if (tick->now.shown >= Duration::zero()) models::advance(time_, *tick, agreed);
  } else {
    results_.emplace(command, result);
  }
  record();
  book(decoded->operation, told);
  judge_nodes();
  judge_sessions(decoded->operation);
  judge_state();
}

std::optional<consul::Rule> ConsulChronicle::right_for(const consul::Operation& operation) {
  if (const auto* op = std::get_if<consul::KeyOp>(&operation); op && op->verb != consul::Verb::erase_tree)
    return consul::Rule{consul::Resource::key, op->entry.key};
  if (const auto* set = std::get_if<consul::SetQuery>(&operation))
    return consul::Rule{consul::Resource::query, set->query.name};
  const auto* token = std::get_if<consul::SetToken>(&operation);
  const auto* removal = std::get_if<consul::Remove>(&operation);
  if (std::holds_alternative<consul::SetPolicy>(operation) ||
      (token != nullptr && token->how <= consul::SetToken::How::update) ||
      (removal != nullptr && removal->what >= consul::Remove::What::policy))
    return consul::Rule{consul::Resource::acl};
  return std::nullopt;
}

// The closest rule counts, and of equally close ones the strictest.
std::optional<bool> ConsulChronicle::allowed(const consul::Command& command) const {
  const auto right = right_for(command.operation);
  if (!right) return std::nullopt;
  if (!command.caller) return true;
  const consul::Directory& directory = model_.directory();
  const std::string secret(command.caller->secret.empty() ? consul::anonymous_secret
                                                          : std::string_view(command.caller->secret));
  for (const auto& [accessor, token] : directory.tokens) {
    if (token.secret != secret) continue;
    std::set<std::pair<std::size_t, consul::Access>> matches;
    for (const auto& [id, policy] : directory.policies) {
      if (std::ranges::count(token.policies, id) == 0) continue;
      for (const consul::Rule& rule : policy.rules) {
        if (rule.resource == right->resource &&
            (rule.prefix ? right->name.starts_with(rule.name) : right->name == rule.name))
          matches.emplace(rule.prefix ? rule.name.size() : SIZE_MAX, rule.access);
      }
    }
    if (matches.empty()) return command.caller->default_allow && right->resource != consul::Resource::acl;
    return matches.rbegin()->second == consul::Access::write;
  }
  return false;
}

// Of one operation on a key, also where it is alone in a transaction. Locks have their own books.
std::optional<bool> ConsulChronicle::holds(const consul::Operation& operation) const {
  const auto* op = std::get_if<consul::KeyOp>(&operation);
  if (const auto* txn = std::get_if<consul::Txn>(&operation); txn && txn->ops.size() == 1)
    op = std::get_if<consul::KeyOp>(&txn->ops.front());
  if (op == nullptr) return std::nullopt;
  const auto entry = model_.entry(op->entry.key);
  const bool same = op->entry.index.modify == (entry ? entry->index.modify : 0);
  switch (op->verb) {
    case consul::Verb::lock:
    case consul::Verb::unlock: return std::nullopt;
    case consul::Verb::cas: return same;
    case consul::Verb::erase_cas: return !entry || same;
    case consul::Verb::get: return entry.has_value();
    case consul::Verb::check_index: return entry && same;
    case consul::Verb::check_session: return entry && entry->session == op->entry.session;
    case consul::Verb::check_not_exists: return !entry;
    default: return true;
  }
}

void ConsulChronicle::judge_directory(const consul::Operation& operation) {
  const auto expect = [this](const std::string& id, bool there) {  // ids of different kinds differ
    const consul::Directory& all = model_.directory();
    if ((all.queries.contains(id) || all.policies.contains(id) || all.tokens.contains(id)) != there)
      fail_("directory", id + (there ? " was set and is not there" : " was removed and is still there"));
  };
  if (const auto* set = std::get_if<consul::SetQuery>(&operation)) expect(set->query.id, true);
  if (const auto* set = std::get_if<consul::SetPolicy>(&operation)) expect(set->policy.id, true);
  if (const auto* set = std::get_if<consul::SetToken>(&operation)) expect(set->token.accessor, true);
  if (const auto* removal = std::get_if<consul::Remove>(&operation)) expect(removal->id, false);
}

void ConsulChronicle::book_removal(const std::string& node, const std::string& service) {
  if (service.empty()) agents_.erase(node);
  std::erase_if(instances_, [&](const auto& each) {
    return each.first == node && (service.empty() || each.second == service);
  });
}

void ConsulChronicle::book_catalog(const consul::CatalogOp& op) {
  const bool erases = op.verb == consul::Verb::erase || op.verb == consul::Verb::erase_cas;
  if (const auto* node = std::get_if<consul::Node>(&op.record); node && erases) book_removal(node->name, "");
  const auto* service = std::get_if<consul::Service>(&op.record);
  if (service == nullptr || op.verb == consul::Verb::get) return;
  erases ? book_removal(op.node, service->id) : void(instances_.emplace(op.node, service->id));
}

void ConsulChronicle::record() {
  for (std::size_t i = 0; i < shown_.size(); ++i) {
    Shown next = shown(model_, topics()[i]);
    const Shown last = shown_[i].empty() ? Shown() : shown_[i].rbegin()->second;
    if (next.index == 0 || next.index < last.index ||
        (next.index == last.index && next.content != last.content)) {
      fail_("index", fmt::format("topic {} goes from '{}' at {} to '{}' at {}", i, last.content, last.index,
                                 next.content, next.index));
    }
    if (next != last) shown_[i][model_.index()] = std::move(next);
  }
}

bool ConsulChronicle::has_passed(Duration length, Moment since) const {
  const Duration lasted = now_ - since;
  return lasted + lasted / 1'000'000 * drift_ppm_ >= length;
}

void ConsulChronicle::book_key(const consul::KeyOp& op, bool done) {
  const std::string& key = op.entry.key;
  if (!done) return;
  if (op.verb == consul::Verb::lock) {
    if (holders_.try_emplace(key, op.entry.session).first->second != op.entry.session)
      fail_("lock", fmt::format("{} got {}, which {} holds", op.entry.session, key, holders_[key]));
    if (const auto delay = delays_.find(key);
        delay != delays_.end() && !has_passed(delay->second.length, delay->second.since))
      fail_("lock", fmt::format("{} got {} during its lock delay", op.entry.session, key));
  } else if (op.verb == consul::Verb::unlock) {
    if (const auto held = holders_.extract(key); !held || held.mapped() != op.entry.session)
      fail_("lock", fmt::format("{} released {} without holding it", op.entry.session, key));
  } else if (op.verb == consul::Verb::erase || op.verb == consul::Verb::erase_cas) {
    holders_.erase(key);
  } else if (op.verb == consul::Verb::erase_tree) {
    std::erase_if(holders_, [&key](const auto& held) { return held.first.starts_with(key); });
  }
}

void ConsulChronicle::book(const consul::Operation& operation, const consul::Result& result) {
  if (result.fault != consul::Fault::none) return;
  if (const auto* added = std::get_if<consul::Register>(&operation)) {
    if (added->service) instances_.emplace(added->node.name, added->service->id);
  } else if (const auto* gone = std::get_if<consul::Deregister>(&operation)) {
    if (gone->check_id.empty()) book_removal(gone->node, gone->service_id);
  } else if (const auto* join = std::get_if<consul::Join>(&operation)) {
    agents_[join->node.name] = {true, join->ttl, now_, time_.ticks + 2};
    book_removal(join->node.name, std::string(consul::server_service));
    if (join->server) instances_.emplace(join->node.name, join->server->id);
  } else if (const auto* health = std::get_if<consul::NodeHealth>(&operation)) {
    if (!agents_.contains(health->node)) return;
    agents_[health->node].alive = health->liveness == consul::Liveness::alive;
    if (health->liveness == consul::Liveness::left) book_removal(health->node, "");
  } else if (const auto* create = std::get_if<consul::CreateSession>(&operation)) {
    leases_[create->session.id] = {create->session, now_, time_.ticks + 2};
  } else if (const auto* renew = std::get_if<consul::RenewSession>(&operation)) {
    if (!leases_.contains(renew->id)) return fail_("session", renew->id + " was renewed after its end");
    leases_[renew->id].heard = now_;
    leases_[renew->id].begins_with = time_.ticks + 2;
  } else if (const auto* op = std::get_if<consul::KeyOp>(&operation)) {
    book_key(*op, result.done);
  } else if (const auto* txn = std::get_if<consul::Txn>(&operation)) {
    for (const auto& each : txn->ops) {
      if (const auto* of_key = std::get_if<consul::KeyOp>(&each)) book_key(*of_key, result.done);
      if (const auto* other = std::get_if<consul::CatalogOp>(&each); other && result.done)
        book_catalog(*other);
    }
  }
}

void ConsulChronicle::judge_nodes() {
  for (auto& [name, agent] : agents_) {
    if (agent.begins_with != 0 && agent.begins_with <= time_.ticks)
      agent.begins_with = 0, agent.begun = time_.log_time;
    if (agent.ttl > 0s && agent.begins_with == 0 && time_.log_time - agent.begun >= agent.ttl) {
      if (!has_passed(agent.ttl, agent.heard)) fail_("node", name + " has failed before its TTL was over");
      agent = {.alive = false};
    }
    const consul::Host* host = model_.catalog().host(name);
    const consul::Check* health = host != nullptr ? host->check(consul::serf_health) : nullptr;
    if (health == nullptr || (health->status == consul::Status::passing) != agent.alive)
      fail_("node", fmt::format("{} is not shown as {}", name, agent.alive ? "alive" : "failed"));
  }
}

void ConsulChronicle::judge_sessions(const consul::Operation& operation) {
  const auto* removal = std::get_if<consul::Remove>(&operation);
  for (auto at = leases_.begin(); at != leases_.end();) {
    const std::string& id = at->first;
    Lease& lease = at->second;
    const consul::Session& session = lease.session;
    if (lease.begins_with != 0 && lease.begins_with <= time_.ticks)
      lease.begins_with = 0, lease.begun = time_.log_time;
    const consul::Host* host = model_.catalog().host(session.node);
    const auto fails = [host](const std::string& check) {
      return host->check(check) == nullptr || host->check(check)->status == consul::Status::critical;
    };
    const bool must_end = (removal != nullptr && removal->id == id) || host == nullptr ||
                          std::ranges::any_of(session.service_checks, fails) ||
                          std::ranges::any_of(session.node_checks, fails);
    if (model_.directory().sessions.contains(id)) {
      if (must_end || (lease.begins_with == 0 && time_.log_time - lease.begun >= 2 * session.ttl))
        fail_("session", id + " has not ended");
      ++at;
      continue;
    }
    if (!must_end && !has_passed(2 * session.ttl, lease.heard)) {
      fail_("session", fmt::format("{} with a TTL of {} ms ended {} ms after it was heard from", id,
                                   session.ttl / 1ms, (now_ - lease.heard) / 1ms));
    }
    std::erase_if(holders_, [&](const auto& held) {
      if (held.second == id) delays_[held.first] = {now_, session.lock_delay};
      return held.second == id;
    });
    at = leases_.erase(at);
  }
}

void ConsulChronicle::judge_state() {
  std::set<std::pair<std::string, std::string>> instances;
  for (const auto& [name, offer] : model_.catalog().offers()) {
    for (const auto& [key, instance] : offer.instances) instances.emplace(key);
  }
  if (instances != instances_)
    fail_("catalog", fmt::format("its {} instances are not the {} that are registered", instances.size(),
                                 instances_.size()));
  std::map<std::string, std::string> holders;
  model_.entries("a", [&holders](consul::Entry&& entry) {
    if (!entry.session.empty()) holders[entry.key] = entry.session;
  });
  if (holders != holders_) fail_("lock", "the keys are not held by those who got their locks");
  for (const auto& [key, holder] : holders) {
    if (!leases_.contains(holder))
      fail_("lock", fmt::format("{} is held by {}, which has ended", key, holder));
  }
}

bool ConsulChronicle::had_result(const Bytes& command, const Bytes& result) const {
  return results_.contains({command, result});
}

const ConsulChronicle::Shown* ConsulChronicle::shown_at(std::uint64_t index, std::size_t topic) const {
  const auto later = shown_[topic].upper_bound(index);
  return index > model_.index() || later == shown_[topic].begin() ? nullptr : &std::prev(later)->second;
}

}  // namespace quorate::sim
