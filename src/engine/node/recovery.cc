#include "node/recovery.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "node/fit.h"
#include "replica/lineage.h"
#include "replica/replica.h"

namespace quorate::node {
namespace {

class Recovery {
 public:
  Recovery(Config& config, Store& store, Tap& tap) : config_(&config), store_(&store), tap_(&tap) {}

  std::expected<Found, std::string> run() {
    const auto has_no_log = [](const KeyspaceConfig& each) { return each.stateful && !each.model; };
    std::ranges::copy_if(config_->keyspaces, std::back_inserter(config_->alone), has_no_log);
    std::erase_if(config_->keyspaces, has_no_log);
    Step step = open_log();
    if (!step) return std::unexpected(step.error());
    if (const auto pool = found_.log.find(keyspace_id(config_->recall.group)); pool != found_.log.end())
      step = config_->recall_from(pool->second.records);
    if (!step) return std::unexpected(step.error());
    for (auto& keyspace : config_->keyspaces) {
      const auto kept = found_.log.find(keyspace.group());
      if (kept != found_.log.end()) keyspace.go_on_with(kept->second.records);
    }
    step = check_names();
    for (const auto& keyspace : config_->keyspaces) {
      if (step && !keyspace.seat) step = check_kind(keyspace);
    }
    for (const auto& keyspace : config_->alone) {
      if (step) step = check_kind(keyspace);
    }
    if (step) step = open_states();
    if (step) step = open_stateful();
    if (step) step = find_spent();
    if (!step) return std::unexpected(step.error());
    return std::move(found_);
  }

 private:
  using Step = std::expected<void, std::string>;

  // Each state was begun when a log was in its place, and durable. A node that began another log would have
  // forgotten its votes and what it acknowledged.
  Step check_that_the_log_is_there() {
    const auto log = store_->holds_log();
    if (!log) return std::unexpected("the log: " + log.error());
    if (*log) return {};
    const auto states = store_->states_held();
    if (!states) {
      return std::unexpected("there is no log in " + store_->log_directory() +
                             ", and it can not be seen whether states were made from one: " + states.error());
    }
    if (states->empty()) return {};
    return std::unexpected(
        "the log in " + store_->log_directory() + " is gone, and " + store_->directory() +
        "/state/ holds states made from it: its disk is not mounted, the configuration names another "
        "directory, or it is lost. Where it is lost, remove this member, empty its data directory and let it "
        "join as a new one");
  }

  Step open_log() {
    const auto in_log = [this](const storage::WalError& error) {
      return "the log in " + store_->log_directory() + ": " + error.what;
    };
    if (auto there = check_that_the_log_is_there(); !there) return there;
    auto opened = store_->open_log();
    if (!opened && opened.error().kind == storage::WalError::Kind::corrupt) {
      if (auto begun = repair(*config_, *store_, *tap_, in_log(opened.error()), {}); !begun) return begun;
      opened = store_->open_log();
    }
    if (!opened) return std::unexpected(in_log(opened.error()));
    if (opened->torn_bytes != 0) {
      tap_->say(Tap::Level::info,
                fmt::format("log: cut {} bytes of an unfinished write from its end", opened->torn_bytes));
    }
    found_.log = std::move(opened->groups);
    return {};
  }

  // A keyspace that is new, or not configured any more, is nothing unusual. One of each looks like another
  // name for the same keyspace, which would begin empty.
  Step check_names() {
    std::vector<std::string> configured;
    configured.reserve(config_->keyspaces.size());
    for (const auto& keyspace : config_->keyspaces) {
      if (!keyspace.seat) configured.push_back(keyspace.name);
    }
    for (const auto& keyspace : config_->alone) configured.push_back(keyspace.name);
    auto held = store_->states_held();
    if (!held) return std::unexpected(held.error());
    std::erase_if(*held, [this](const std::string& state) {
      return seat_of_state(state) || state.ends_with(companion_suffix) || spent(group_of(state));
    });
    const auto missing = without(*held, configured);
    if (missing.empty()) return {};
    if (const auto fresh = without(configured, *held); !fresh.empty()) {
      return std::unexpected(fmt::format(
          "data directory {0} holds the keyspace {1}, and the configuration has {2} instead: give it the "
          "name that the data has. Where that data is of no more use, move {0}/state/{3} away",
          store_->directory(), in_quotes(missing), in_quotes(fresh), missing.front()));
    }
    tap_->say(Tap::Level::warning,
              fmt::format("data directory {} also holds the keyspace {}, which is not configured",
                          store_->directory(), in_quotes(missing)));
    return {};
  }

  Step check_kind(const KeyspaceConfig& keyspace) {
    const auto model = store_->noted_model(keyspace.state());
    if (!model) return std::unexpected(model.error());
    if (differ(*model, keyspace.model_name)) {
      return std::unexpected(fmt::format(
          R"(keyspace '{0}': its data is of the model "{1}", the configuration says "{2}": say model = "{1}")",
          keyspace.name, *model, keyspace.model_name));
    }
    const auto kept = found_.log.find(keyspace.group());
    if (kept == found_.log.end()) return {};
    const auto protocols = keyspace.protocols();
    const auto generation =
        replica::recorded_generation(kept->second.records, protocols, protocols.front().name);
    const std::string was = stateful_protocol(keyspace.group());
    if (was.empty() ? keyspace.stateful && !generation : was != protocols.front().name) {
      return std::unexpected(fmt::format(
          R"(keyspace '{}': its data is of {}, the configuration says "{}", and neither can become the other: )"
          "name the protocol of the data, or use an empty data directory",
          keyspace.name, was.empty() ? "a replicated log" : "the protocol \"" + was + "\"",
          protocols.front().name));
    }
    if (!generation) return std::unexpected("keyspace '" + keyspace.name + "': " + generation.error());
    return {};
  }

  // Empty: no Stateful has recorded one.
  [[nodiscard]] std::string stateful_protocol(KeyspaceId group) const {
    for (const KeyspaceId id : {group, companion_of(group)}) {
      const auto kept = found_.log.find(id);
      if (kept != found_.log.end() && kept->second.records.contains(Stateful::protocol_key))
        return kept->second.records.at(Stateful::protocol_key).str();
    }
    return {};
  }

  // A seat whose companion can not be opened stays closed.
  Step open_stateful() {
    for (const KeyspaceConfig& keyspace : config_->stateful()) {
      const bool others = keyspace.seat || config_->initial.members.size() != 1;
      auto opened = Stateful::open(keyspace, *store_, std::move(found_.log[keyspace.group()]),
                                   config_->repair && others);
      if (opened) {
        found_.stateful[keyspace.group()] = *std::move(opened);
        continue;
      }
      if (!keyspace.seat) return std::unexpected(opened.error());
      tap_->say(Tap::Level::error, opened.error());
      std::erase_if(config_->keyspaces, [&](const auto& each) { return each.seat == keyspace.seat; });
    }
    return {};
  }

  static KeyspaceId group_of(std::string state) {
    if (state.ends_with(companion_suffix)) state.resize(state.size() - companion_suffix.size());
    const NodeId seat = seat_of_state(state);
    return seat ? KeyspaceId(seat.value) : keyspace_id(state);
  }
  [[nodiscard]] bool spent(KeyspaceId id) const { return config_->spent && config_->spent(id); }

  // A crash may come before all of a group is erased.
  Step find_spent() {
    if (!config_->spent) return {};
    const auto held = store_->states_held();
    if (!held) return std::unexpected(held.error());
    for (const auto& state : *held) {
      found_.spent.insert(group_of(state));
      if (state.ends_with(companion_suffix)) found_.accompanied.insert(group_of(state));
    }
    for (const auto& [id, log] : found_.log) {
      found_.spent.insert(id);
      if (log.records.contains(Stateful::protocol_key)) found_.accompanied.insert(companion_of(id));
    }
    std::erase_if(found_.spent, [this](KeyspaceId id) { return !spent(id); });
    return {};
  }

  // Where a state is lost the log is opened anew, without what it held behind that state. A seat is not worth
  // that: it stays closed, and the pool gives its keyspace another.
  Step open_states() {
    for (bool again = false;; again = true) {
      Lost lost;
      std::string damage;
      for (const auto& keyspace : config_->keyspaces) {
        const KeyspaceId id = keyspace.group();
        if (found_.states.contains(id)) continue;
        const Recovered& recovered = found_.log[id];
        if (recovered.records.contains(closed_key)) continue;
        auto home = store_->home(keyspace);
        auto live = replica::Replica::recover_state(*home, recovered);
        if (live) {
          found_.states[id] = {std::move(home), std::move(*live)};
          continue;
        }
        const std::string what = "keyspace '" + keyspace.name + "': " + live.error().what;
        if (keyspace.seat) {
          tap_->say(Tap::Level::error, what);
          continue;
        }
        if (!live.error().lost || again) return std::unexpected(what);
        damage += (damage.empty() ? "" : "; ") + what;
        lost[id] = recovered.snapshot ? recovered.snapshot->membership : Membership();
      }
      if (lost.empty()) {
        std::erase_if(config_->keyspaces,
                      [this](const auto& each) { return !found_.states.contains(each.group()); });
        return {};
      }
      found_ = {};
      if (auto begun = repair(*config_, *store_, *tap_, damage, lost); !begun) return begun;
      if (auto opened = open_log(); !opened) return opened;
    }
  }

  Config* config_;
  Store* store_;
  Tap* tap_;
  Found found_;
};

}  // namespace

std::expected<Found, std::string> recover(Config& config, Store& store, Tap& tap) {
  return Recovery(config, store, tap).run();
}

}  // namespace quorate::node
