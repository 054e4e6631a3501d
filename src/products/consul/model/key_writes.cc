// Keys and their locks.
#include <utility>

#include <fmt/format.h>

#include "consul/model/writer.h"

namespace quorate::models::consul {
namespace {

// Every member builds the result of a transaction, and again when it replays its log.
constexpr std::size_t most_bytes_read = 32U << 20U;
constexpr std::size_t sizeof_a_record = 256;

}  // namespace

void Writer::erase_tree(const std::string& prefix) {
  require(may_->writes_all_keys(prefix));
  std::vector<std::pair<std::string, std::string>> all;
  store_.entries(prefix,
                 [&](Entry&& entry) { all.emplace_back(std::move(entry.key), std::move(entry.session)); });
  for (const auto& [key, holder] : all) {
    store_.erase_entry(key, holder);
    if (!in_txn_) store_.keep();  // or all values would be in memory at once
  }
}

// False: its condition does not hold. Else `entry` is what the key has now.
bool Writer::write_key(Verb verb, Entry& entry) {
  if (verb == Verb::erase_tree) return erase_tree(entry.key), true;
  if (entry.key.empty()) refuse("Must provide key");
  require(may_->writes(Resource::key, entry.key));
  const std::optional<Entry> before = store_.entry(entry.key);
  const std::string holder = before ? before->session : "";
  const bool as_expected = entry.index.modify == (before ? before->index.modify : 0);
  switch (verb) {
    case Verb::erase:
    case Verb::erase_cas:
      if (before && verb == Verb::erase_cas && !as_expected) return false;
      if (before) store_.erase_entry(entry.key, holder);
      return true;
    case Verb::set:
    case Verb::cas:
      if (verb == Verb::cas && !as_expected) return false;
      entry.session = holder;  // locks are advisory
      entry.lock_index = 0;    // as Consul does
      break;
    case Verb::lock:
      if (store_.runs(Due::lock_delay, entry.key)) return false;
      if (entry.session.empty()) refuse("missing session");
      if (!store_.directory.sessions.contains(entry.session))
        refuse(fmt::format("invalid session \"{}\"", entry.session));
      if (!holder.empty() && holder != entry.session) return false;
      entry.lock_index = (before ? before->lock_index : 0) + (holder.empty() ? 1 : 0);
      break;
    case Verb::unlock:
      if (entry.session.empty()) refuse("missing session");
      if (holder != entry.session) return false;
      entry.session.clear();
      entry.lock_index = before->lock_index;
      break;
    default: refuse("this verb is only for transactions", Fault::malformed);
  }
  if (changes(entry, before ? &*before : nullptr)) store_.put_entry(entry, holder);
  return true;
}

void Writer::run(KeyOp& op) { result_.done = write_key(op.verb, op.entry); }

void Writer::in_txn(KeyOp& op) {
  const std::string key = op.entry.key;
  const auto tell = [this](Entry entry, bool with_value) {
    if (!with_value) entry.value = {};
    bytes_read_ += sizeof_a_record + entry.key.size() + entry.value.size();
    if (bytes_read_ > most_bytes_read) refuse("the transaction reads more than 32 MiB");
    if (may_->reads(Resource::key, entry.key)) result_.records.emplace_back(std::move(entry));
  };
  const auto write = [&](const char* what, std::string_view why) {
    if (!write_key(op.verb, op.entry)) refuse(fmt::format(R"(failed to {} key "{}", {})", what, key, why));
  };
  switch (op.verb) {
    case Verb::erase:
    case Verb::erase_cas:
    case Verb::erase_tree: return write("delete", "index is stale");
    case Verb::set:
    case Verb::cas: write("set", "index is stale"); return tell(op.entry, false);
    case Verb::lock:
      write("lock",
            store_.runs(Due::lock_delay, key) ? "its lock delay is not over" : "lock is already held");
      return tell(op.entry, false);
    case Verb::unlock:
      write("unlock", "lock isn't held, or is held by another session");
      return tell(op.entry, false);
    case Verb::get_tree: return void(store_.entries(key, [&](Entry&& each) { tell(std::move(each), true); }));
    default: break;
  }
  if (key.empty()) refuse("Must provide key");
  const bool gets = op.verb == Verb::get || op.verb == Verb::get_or_empty;
  if (!gets) require(may_->reads(Resource::key, key));
  if (op.verb == Verb::check_not_exists) require(may_->writes(Resource::key, key));  // as in Consul
  const std::optional<Entry> found = store_.entry(key);
  if (op.verb == Verb::get_or_empty) return tell(found.value_or(Entry{.key = key}), true);
  if (op.verb == Verb::check_not_exists) {
    if (found) refuse(fmt::format("key \"{}\" exists", key));
    return;
  }
  const bool of_index = op.verb == Verb::check_index;
  if (!found) {
    const char* failed = gets ? "" : of_index ? "failed to check index, " : "failed to check session, ";
    refuse(fmt::format("{}key \"{}\" doesn't exist", failed, key));
  }
  if (of_index && found->index.modify != op.entry.index.modify) {
    refuse(fmt::format("failed index check for key \"{}\", current modify index {} != {}", key,
                       found->index.modify, op.entry.index.modify));
  }
  if (op.verb == Verb::check_session && found->session != op.entry.session) {
    refuse(fmt::format(R"(failed session check for key "{}", current session "{}" != "{}")", key,
                       found->session, op.entry.session));
  }
  tell(*found, gets);
}

}  // namespace quorate::models::consul
