#include "gossip/epidemic/epidemic.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <xxhash.h>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::epidemic {
namespace {

constexpr TimerId cycle_timer{1};
constexpr const char* item_prefix = "item/";

std::uint64_t number(const std::string& text, std::uint64_t otherwise) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() ? value : otherwise;
}

// The options by name, as registry/standalone.cc lists them. What can not be read stays as it is.
Options read(const dissemination::Settings& settings, Options options) {
  options.interval = settings.round_trip * 4;
  for (const auto& [name, value] : settings.options) {
    const bool yes = value == "true" || value == "yes" || value == "1";
    if (name == "fanout") options.fanout = std::max<std::uint64_t>(1, number(value, options.fanout));
    if (name == "view") options.view = number(value, options.view);
    if (name == "k") options.k = std::max<std::uint64_t>(1, number(value, options.k));
    if (name == "anti_entropy") options.anti_entropy = number(value, options.anti_entropy);
    if (name == "interval_ms")
      options.interval = std::chrono::milliseconds(std::max<std::uint64_t>(1, number(value, 100)));
    if (name == "mail") options.mail = yes;
    if (name == "feedback") options.feedback = yes;
    if (name == "counter") options.counter = yes;
    if (name == "reset") options.reset = yes;
    if (name == "direction")
      options.direction = value == "push"   ? Direction::push
                          : value == "pull" ? Direction::pull
                                            : Direction::push_pull;
  }
  return options;
}

}  // namespace

Epidemic::Epidemic(dissemination::Settings settings, Options options, const Recovered& recovered)
    : settings_(std::move(settings)), options_(options) {
  for (const auto& [key, value] : recovered.records) {
    if (!key.starts_with(item_prefix)) continue;
    if (const auto item = codec::decode<Item>(value)) database_.take(*item, Instant());
  }
}

void Epidemic::start(Env& env, Out& out) {
  others_ = settings_.members;
  std::erase(others_, settings_.self);
  for (std::size_t i = 0; options_.view != 0 && i < options_.view && i < others_.size(); ++i)
    std::swap(others_[i], others_[env.rng.between(i, others_.size() - 1)]);
  if (options_.view != 0 && options_.view < others_.size()) others_.resize(options_.view);
  for (auto& [key, known] : database_.all()) {
    known.heard = env.now;
    out.emit(dissemination::Delivered{known.item.key, known.item.value, known.item.erased, known.item.stamp});
  }
  out.set_timer(cycle_timer, env.now + env.rng.between(Duration(0), options_.interval));
}

void Epidemic::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    with_alternative(received->message, [&](const auto& m) { on(env, received->from, m, out); });
  } else if (std::holds_alternative<TimerFired>(input)) {
    cycle(env, out);
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    const auto* news = std::get_if<dissemination::Publish>(&ask->request);
    if (news == nullptr) return;
    const Item item{news->key,
                    news->erase ? Bytes() : news->value,
                    news->erase,
                    {database_.newest() + 1, settings_.self}};
    take(env, item, out);
    if (!options_.mail) return;
    for (const NodeId node : others_) out.send(node, Mail{{item}}, out.last_ticket());
  }
}

// True if it is news: that is durable, delivered, and told on. Items leave behind the last write only: a node
// that forgot one it had told of would give its stamp to another value.
bool Epidemic::take(Env& env, const Item& item, Out& out) {
  const std::string key = item.key.str();
  if (!database_.take(item, env.now)) {
    // An old copy of what was erased long ago: the certificate wakes, and spreads again.
    if (database_.awaken(key, item.stamp, env.now) && options_.rumours) hot_[key] = 0;
    return false;
  }
  const Ticket durable = out.persist({PutRecord{item_prefix + key, codec::encode(item)}});
  out.emit(dissemination::Delivered{item.key, item.value, item.erased, item.stamp}, durable);
  if (options_.rumours) hot_[key] = 0;
  return true;
}

void Epidemic::cycle(Env& env, Out& out) {
  ++cycles_;
  out.set_timer(cycle_timer, env.now + options_.interval);
  expire(env, out);
  if (others_.empty()) return;
  for (std::size_t i = 0; i < options_.fanout; ++i) {
    if (options_.rumours && options_.direction == Direction::pull) {
      out.send(partner(env), AskRumours{});
    } else if (options_.rumours && !hot_.empty()) {
      out.send(partner(env), Rumours{hot()}, out.last_ticket());
      if (!options_.feedback) {
        for (const Item& item : hot()) lose_interest(env, item.key.str(), true);
      }
    }
  }
  if (options_.anti_entropy != 0 && cycles_ % options_.anti_entropy == 0)
    out.send(partner(env), Summary{database_.summary()});
}

// --------------------------------------------------------------------------------------------- rumours
// (§1.4)

std::vector<Item> Epidemic::hot() const {
  std::vector<Item> items;
  for (const auto& [key, count] : hot_) {
    const auto known = database_.all().find(key);
    if (known != database_.all().end()) items.push_back(known->second.item);
  }
  return items;
}

void Epidemic::lose_interest(Env& env, const std::string& key, bool useless) {
  const auto hot = hot_.find(key);
  if (hot == hot_.end()) return;
  if (!useless) {
    if (options_.reset) hot->second = 0;
    return;
  }
  const bool over = options_.counter ? ++hot->second >= options_.k : env.rng.below(options_.k) == 0;
  if (over) hot_.erase(hot);
}

void Epidemic::on(Env& env, NodeId from, const Rumours& m, Out& out) {
  Feedback feedback;
  for (const Item& item : m.items) {
    const auto* before = database_.find(item.key);
    // A cycle is one moment: who learned of it meanwhile was susceptible at its beginning.
    const bool knew =
        before != nullptr && before->item.stamp >= item.stamp && env.now - before->heard >= options_.interval;
    take(env, item, out);
    (knew ? feedback.known : feedback.news).push_back({item.key, item.stamp});
  }
  if (options_.feedback && !m.items.empty()) out.send(from, feedback);
}

void Epidemic::on(Env& env, NodeId /*from*/, const Feedback& m, Out& /*out*/) {
  const auto hear = [&](const std::vector<Version>& versions, bool useless) {
    for (const Version& version : versions) {
      const auto* known = database_.find(version.key);
      if (known != nullptr && known->item.stamp == version.stamp)
        lose_interest(env, version.key.str(), useless);
    }
  };
  hear(m.known, true);
  hear(m.news, false);
}

void Epidemic::on(Env& env, NodeId from, const AskRumours& /*m*/, Out& out) {
  if (hot_.empty()) return;
  out.send(from, Rumours{hot()}, out.last_ticket());
  if (options_.feedback) return;
  for (const Item& item : hot()) lose_interest(env, item.key.str(), true);
}

// ----------------------------------------------------------------------------------------- anti-entropy
// (§1.3)

void Epidemic::on(Env& /*env*/, NodeId from, const Summary& m, Out& out) {
  if (m.sums.size() != Database::buckets) return;
  Versions versions;
  for (std::size_t i = 0; i < Database::buckets; ++i) {
    if (m.sums[i] != database_.summary()[i]) versions.buckets.push_back(i);
  }
  if (versions.buckets.empty()) return;
  versions.versions = database_.versions(versions.buckets);
  out.send(from, versions);
}

void Epidemic::on(Env& /*env*/, NodeId from, const Versions& m, Out& out) {
  std::map<std::string, Stamp> theirs;
  for (const Version& version : m.versions) theirs[version.key.str()] = version.stamp;
  Mail mail;
  if (options_.direction != Direction::pull) {
    for (const Version& mine : database_.versions(m.buckets)) {
      const auto at = theirs.find(mine.key.str());
      if (at == theirs.end() || at->second < mine.stamp) mail.items.push_back(database_.find(mine.key)->item);
    }
  }
  Wanted wanted;
  for (const Version& version : m.versions) {
    const auto* known = database_.find(version.key);
    const bool news = known == nullptr || known->item.stamp < version.stamp;
    // An old copy that this node has a dormant certificate for: it is fetched, and wakes that.
    const bool stale = known != nullptr && known->dormant && version.stamp < known->item.stamp;
    if (stale || (news && options_.direction != Direction::push)) wanted.keys.push_back(version.key);
  }
  if (!mail.items.empty()) out.send(from, mail, out.last_ticket());
  if (!wanted.keys.empty()) out.send(from, wanted);
}

void Epidemic::on(Env& /*env*/, NodeId from, const Wanted& m, Out& out) {
  Mail mail;
  for (const Bytes& key : m.keys) {
    if (const auto* known = database_.find(key)) mail.items.push_back(known->item);
  }
  if (!mail.items.empty()) out.send(from, mail, out.last_ticket());
}

void Epidemic::on(Env& env, NodeId /*from*/, const Mail& m, Out& out) {
  for (const Item& item : m.items) take(env, item, out);
}

// ---------------------------------------------------------------------------------- death certificates (§2)

// After some time all have heard of them, and few nodes go on keeping each.
void Epidemic::expire(Env& env, Out& out) {
  std::vector<std::string> over;
  for (auto& [key, known] : database_.all()) {
    if (!known.item.erased) continue;
    const Duration age = env.now - known.heard;
    const auto keep = options_.interval * static_cast<std::int64_t>(options_.keep);
    if (age < keep || (retains(key) && age < keep * 10)) {
      if (age >= keep && !known.dormant) database_.lay_down(known);
    } else {
      over.push_back(key);
    }
  }
  for (const std::string& key : over) {
    database_.forget(key);
    hot_.erase(key);
    (void)out.persist({PutRecord{item_prefix + key, {}}});
  }
}

// The same few nodes for a key, by everybody's reckoning.
bool Epidemic::retains(const std::string& key) const {
  const auto weight = [&](NodeId node) { return XXH3_64bits_withSeed(key.data(), key.size(), node.value); };
  const std::uint64_t own = weight(settings_.self);
  std::uint64_t before = 0;
  for (const NodeId node : settings_.members) before += weight(node) < own ? 1U : 0U;
  return before < options_.retention;
}

NodeId Epidemic::partner(Env& env) const { return others_[env.rng.below(others_.size())]; }

std::string Epidemic::describe() const {
  return std::to_string(database_.all().size()) + " keys, " + std::to_string(hot_.size()) + " hot";
}

std::unique_ptr<dissemination::Protocol> make_anti_entropy(const dissemination::Settings& settings,
                                                           Recovered recovered) {
  return std::make_unique<Erased<Epidemic>>(std::in_place, settings, read(settings, {}), recovered);
}

std::unique_ptr<dissemination::Protocol> make_rumour(const dissemination::Settings& settings,
                                                     Recovered recovered) {
  // Anti-entropy stands behind it (§1.5): a rumour dies before all have heard of it.
  const Options options{.anti_entropy = 10, .rumours = true, .direction = Direction::push};
  return std::make_unique<Erased<Epidemic>>(std::in_place, settings, read(settings, options), recovered);
}

}  // namespace quorate::epidemic
