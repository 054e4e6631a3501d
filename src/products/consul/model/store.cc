#include "consul/model/store.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "consul/model/backup.h"
#include "models/summed_rows.h"

namespace quorate::models::consul {
namespace {

constexpr std::string_view state_row = "state";

// A row as the state's hash knows it. Its value is there by a hash of its own, which spares a copy.
std::string element(storage::Table table, std::string_view key, std::string_view value) {
  SetHash of_value;
  of_value.add(value);
  std::string out;
  out.reserve(key.size() + 24);
  out.push_back(static_cast<char>(table));
  codec::encode_to(out, of_value);
  out.append(key);
  return out;
}

template <class T>
std::optional<T> record_in(const std::optional<Bytes>& row) {
  if (!row) return std::nullopt;
  return codec::decode<T>(*row).value_or(T{});
}

template <class Visit>
void scan(const storage::Reader& reader, storage::Table in, std::string_view prefix, Visit visit) {
  const auto row = reader.cursor(in);
  for (row->seek(prefix); row->valid() && row->key().starts_with(prefix); row->next())
    visit(row->key(), row->value());
}

// `link(record, add)` keeps the other maps in step.
template <class T, class Link>
void replace(Directory::By<T>& all, const std::string& id, const std::optional<Bytes>& row, Link link) {
  if (const auto old = all.find(id); old != all.end()) {
    link(old->second, false);
    all.erase(old);
  }
  if (auto record = record_in<T>(row)) link(all.emplace(id, std::move(*record)).first->second, true);
}

template <class Set, class Key>
void include(Set& set, Key key, bool add) {
  add ? void(set.insert(std::move(key))) : void(set.erase(key));
}

// Stamps and timers are the store's own bookkeeping, which a client can not delete.
bool is_counted(storage::Table in, std::string_view key) {
  return in == table::entries || (in == table::records && static_cast<Row>(key.front()) < Row::stamp);
}

void sort_once(std::vector<Topic>& topics) {
  std::ranges::sort(topics);
  topics.erase(std::ranges::unique(topics).begin(), topics.end());
}

std::string timer_name(Due due, std::string_view subject) {
  return static_cast<char>(due) + std::string(subject);
}

std::string stamp_name(const Topic& topic) { return static_cast<char>(topic.kind) + topic.name; }

template <class Map>
std::optional<Stamp> exchange_stamp(Map& all, const std::string& name, const std::optional<Stamp>& stamp) {
  const auto at = all.find(name);
  if (at == all.end()) {
    if (stamp) all.emplace(name, *stamp);
    return std::nullopt;
  }
  const Stamp before = at->second;
  stamp ? void(at->second = *stamp) : void(all.erase(at));
  return before;
}

}  // namespace

std::string on_node(std::string_view node, std::string_view id) { return (lower(node) + '\0').append(id); }

std::pair<std::string_view, std::string_view> node_and_id(std::string_view name) {
  const std::size_t end = name.find('\0');
  return {name.substr(0, end), name.substr(end + 1)};
}

State load_state(const storage::Reader& reader) {
  std::string row;
  if (!reader.get(table::meta, state_row, row)) return {};
  return *record_in<State>(Bytes::adopt(std::move(row)));
}

bool is_mark(storage::Table table, std::string_view key) {
  return table == table::records && key.starts_with(static_cast<char>(Row::policy)) &&
         key.substr(1) == management_policy;
}

bool is_entry(storage::Table table) { return table == table::entries; }
std::uint64_t index_in(const storage::Reader& meta) { return load_state(meta).index; }

std::unique_ptr<storage::Inspection> begin_inspection() {
  const auto sum_in = [](std::string_view row) { return record_in<State>(Bytes::copy(row))->rows; };
  return std::make_unique<SummedRows>(table::meta, sum_in, &element);
}

void Store::open(storage::Engine& engine) {
  engine_ = &engine;
  saved_ = state = load_state(engine);
  bytes_.reset();
  catalog.clear();
  directory = {};
  key_stamps_.clear();
  stamps_.clear();
  graves_.clear();
  by_begin_.clear();
  by_expiry_.clear();
  timers_.clear();
  authorizers_.clear();
  scan(engine, table::records, {}, [this](std::string_view key, std::string_view value) {
    follow(key, Bytes::copy(value));
    changed_.clear();
  });
  all_is_new_ = true;
}

std::uint64_t Store::bytes() const {
  if (bytes_) return *bytes_;
  std::uint64_t sum = 0;
  for (const storage::Table in : {table::records, table::entries}) {
    scan(*engine_, in, {}, [&](std::string_view key, std::string_view value) {
      if (is_counted(in, key)) sum += key.size() + value.size();
    });
  }
  return bytes_.emplace(sum);
}

std::string Store::key_of(Row row, std::string_view name) {
  return static_cast<char>(row) + std::string(name);
}

void Store::write(storage::Table table, std::string key, const std::optional<Bytes>& value) {
  std::optional<Bytes> before;
  if (std::string row; (table != table::records || may_have(key)) && txn_->get(table, key, row))
    before = Bytes::adopt(std::move(row));
  if (before == value) return;
  if (bytes_ && is_counted(table, key)) {
    if (before) *bytes_ -= key.size() + before->size();
    if (value) *bytes_ += key.size() + value->size();
  }
  if (before) state.rows.remove(element(table, key, before->view()));
  if (value) state.rows.add(element(table, key, value->view()));
  value ? txn_->put(table, key, *value) : txn_->erase(table, key);
  if (table == table::records) follow(key, value);
  if (table == table::entries) changed_keys_[key] = value.has_value();
  undo_.push_back({table, std::move(key), std::move(before)});
}

bool Store::may_have(std::string_view key) const {
  const auto row = static_cast<Row>(key.front());
  if (row != Row::service && row != Row::check) return true;
  const auto [node, id] = node_and_id(key.substr(1));
  const Host* host = catalog.host(node);
  return host == nullptr || (row == Row::service ? host->service(id) != nullptr : host->check(id) != nullptr);
}

void Store::follow(std::string_view key, const std::optional<Bytes>& value) {
  if (key.size() < 2) return;
  const std::string_view name = key.substr(1);
  const auto [node, id] = node_and_id(name);
  switch (const auto row = static_cast<Row>(key.front())) {
    case Row::node: return catalog.set_node(name, record_in<Node>(value), changed_);
    case Row::service: return catalog.set_service(node, id, record_in<Service>(value), changed_);
    case Row::check: return catalog.set_check(node, id, record_in<Check>(value), changed_);
    case Row::stamp: {
      const Topic topic{static_cast<Topic::Kind>(name.front()), std::string(name.substr(1))};
      return void(remember(topic, record_in<Stamp>(value)));
    }
    case Row::timer: {
      const auto at = timers_.try_emplace(std::string(name)).first;
      auto& [kept_name, timer] = *at;
      by_begin_.erase({timer.begins_with, kept_name});
      by_expiry_.erase({timer.expiry, kept_name});
      if (!value) return void(timers_.erase(at));
      timer = *record_in<Timer>(value);
      if (timer.begins_with != 0) return void(by_begin_.emplace(timer.begins_with, kept_name));
      return void(by_expiry_.emplace(timer.expiry, kept_name));
    }
    default: return follow_directory(row, std::string(name), value);
  }
}

void Store::follow_directory(Row row, const std::string& name, const std::optional<Bytes>& value) {
  const auto alias = [&name](Directory::By<std::string>& aliases, const std::string& other, bool add) {
    add ? void(aliases[other] = name) : void(aliases.erase(other));
  };
  if (row == Row::session) {
    changed_.push_back({Topic::Kind::sessions});
    replace(directory.sessions, name, value, [&](const Session& session, bool add) {
      include(directory.sessions_of_nodes, std::pair(lower(session.node), name), add);
      for (const Names* checks : {&session.node_checks, &session.service_checks}) {
        for (const std::string& check : *checks)
          include(directory.sessions_of_checks, std::pair(on_node(session.node, check), name), add);
      }
    });
  } else if (row == Row::query) {
    changed_.push_back({Topic::Kind::queries});
    replace(directory.queries, name, value, [&](const Query& query, bool add) {
      if (!query.name.empty() || query.is_template) alias(directory.query_names, lower(query.name), add);
      if (!query.session.empty()) include(directory.queries_of_sessions, std::pair(query.session, name), add);
    });
  } else if (row == Row::policy) {
    changed_.push_back({Topic::Kind::acl});
    authorizers_.clear();
    replace(directory.policies, name, value,
            [&](const Policy& policy, bool add) { alias(directory.policy_names, lower(policy.name), add); });
  } else if (row == Row::token) {
    changed_.push_back({Topic::Kind::acl});
    authorizers_.clear();
    replace(directory.tokens, name, value,
            [&](const Token& token, bool add) { alias(directory.secrets, token.secret, add); });
  }
}

void Store::roll_back() {
  std::vector<Undo> undo = std::exchange(undo_, {});
  for (auto step = undo.rbegin(); step != undo.rend(); ++step)
    write(step->table, std::move(step->key), step->value);
  changed_.clear();
  changed_keys_.clear();
}

std::optional<Stamp> Store::remember(const Topic& topic, std::optional<Stamp> stamp) {
  const auto before = topic.kind == Topic::Kind::key ? exchange_stamp(key_stamps_, topic.name, stamp)
                                                     : exchange_stamp(stamps_, stamp_name(topic), stamp);
  if (before && before->gone) graves_.erase({before->index, topic});
  if (stamp && stamp->gone) graves_.emplace(stamp->index, topic);
  return before;
}

// Most rows of a change are stamps. They come last and are never taken back, so they pass write() by.
void Store::stamp(const Topic& topic, std::optional<Stamp> stamp) {
  const auto before = remember(topic, stamp);
  if (!before && !stamp) return;
  const std::string key = key_of(Row::stamp, stamp_name(topic));
  if (before) state.rows.remove(element(table::records, key, codec::encode(*before).view()));
  if (!stamp) return txn_->erase(table::records, key);
  Bytes row = codec::encode(*stamp);
  state.rows.add(element(table::records, key, row.view()));
  txn_->put(table::records, key, std::move(row));
}

void Store::stamp_keys() {
  const auto gone = std::ranges::count_if(changed_keys_, [](const auto& key) { return !key.second; });
  const bool too_many = static_cast<std::size_t>(gone) > most_graves_;
  if (too_many) {
    state.floor = state.index;
    all_is_new_ = true;
  }
  for (const auto& [key, there] : changed_keys_) {
    Topic topic{Topic::Kind::key, key};
    stamp(topic, there || too_many ? std::nullopt : std::optional(Stamp{state.index, true}));
    news_.push_back(std::move(topic));
  }
}

// Half of them at once: each rise of the floor answers some blocking reads for nothing.
void Store::clear_graves() {
  while (graves_.size() > most_graves_ / 2) {
    const auto [index, topic] = *graves_.begin();
    state.floor = std::max(state.floor, index);
    stamp(topic, std::nullopt);
  }
  all_is_new_ = true;
}

void Store::end() {
  if (!changed_.empty() || !changed_keys_.empty()) ++state.index;
  sort_once(changed_);
  for (const Topic& topic : changed_) {
    if (topic.kind < Topic::Kind::node) {
      state.last[topic.kind] = state.index;
    } else if (topic.kind == Topic::Kind::node) {
      stamp(topic, Stamp{state.index, !catalog.hosts().contains(topic.name)});
    } else if (topic.kind != Topic::Kind::check) {
      stamp(topic, Stamp{state.index, !catalog.offers().contains(topic.name)});
    }
  }
  std::ranges::move(changed_, std::back_inserter(news_));
  stamp_keys();
  if (graves_.size() > most_graves_) clear_graves();
  changed_.clear();
  changed_keys_.clear();
  undo_.clear();
  txn_ = nullptr;
}

void Store::settle(storage::Transaction& txn) {
  if (state == saved_) return;
  txn.put(table::meta, state_row, codec::encode(state));
  saved_ = state;
}

void Store::tell(Watches& watches) {
  std::vector<Topic> news = std::exchange(news_, {});
  if (std::exchange(all_is_new_, false)) return watches.tell_all();
  sort_once(news);
  watches.tell(news);
}

std::optional<Entry> Store::entry(std::string_view key) const {
  std::string row;
  if (!engine_->get(table::entries, key, row)) return std::nullopt;
  auto found = record_in<Entry>(Bytes::adopt(std::move(row)));
  found->key = key;
  return found;
}

std::uint64_t Store::entries(std::string_view prefix, const std::function<void(Entry&&)>& visit) const {
  Walk walk{std::string(prefix)};
  step(walk, SIZE_MAX, visit);
  return walk.index;
}

// A snapshot costs the engine something, so only a walk that needs a second step takes one.
bool Store::step(Walk& walk, std::size_t bytes, const std::function<void(Entry&&)>& visit) const {
  constexpr std::size_t of_a_row = 256;  // what it costs beside its bytes
  if (!walk.state) {
    walk.next = walk.prefix;
    walk.index = state.floor;
    for (auto grave = key_stamps_.lower_bound(walk.prefix);
         grave != key_stamps_.end() && grave->first.starts_with(walk.prefix); ++grave)
      walk.index = std::max(walk.index, grave->second.index);
  }
  {
    const auto row = walk.state ? walk.state->cursor(table::entries) : engine_->cursor(table::entries);
    const auto within = [&] { return row->valid() && row->key().starts_with(walk.prefix); };
    std::size_t spent = 0;
    for (row->seek(walk.next); within() && spent < bytes; row->next()) {
      spent += of_a_row + row->key().size() + row->value().size();
      Entry found = *record_in<Entry>(Bytes::copy(row->value()));
      found.key = row->key();
      walk.index = std::max(walk.index, found.index.modify);
      visit(std::move(found));
    }
    if (!within()) return true;
    walk.next = row->key();
  }
  if (!walk.state) walk.state = engine_->snapshot();
  return false;
}

Names Store::locks_of(std::string_view session) const {
  Names keys;
  scan(*engine_, table::locks, on_node(session, {}),
       [&](std::string_view key, std::string_view) { keys.emplace_back(node_and_id(key).second); });
  return keys;
}

void Store::put_entry(Entry entry, const std::string& holder_before) {
  std::string key = std::exchange(entry.key, {});
  if (entry.session != holder_before) {
    if (!holder_before.empty()) write(table::locks, on_node(holder_before, key), std::nullopt);
    if (!entry.session.empty()) write(table::locks, on_node(entry.session, key), Bytes());
  }
  write(table::entries, std::move(key), codec::encode(entry));
}

void Store::erase_entry(const std::string& key, const std::string& holder) {
  if (!holder.empty()) write(table::locks, on_node(holder, key), std::nullopt);
  write(table::entries, key, std::nullopt);
}

void Store::start(Due due, std::string_view subject, Duration length) {
  constexpr Duration century = 24h * 365 * 100;  // so that no sum overflows
  put(Row::timer, timer_name(due, subject),
      Timer{.length = std::min(length, century), .begins_with = state.ticks + 2});
}

void Store::stop(Due due, std::string_view subject) {
  if (runs(due, subject)) erase(Row::timer, timer_name(due, subject));
}

bool Store::runs(Due due, std::string_view subject) const {
  return timers_.contains(timer_name(due, subject));
}

Duration Store::until_next_timer() const {
  return by_begin_.empty() && !by_expiry_.empty() ? by_expiry_.begin()->first - state.log_time : Duration();
}

void Store::begin_timers() {
  while (!by_begin_.empty() && by_begin_.begin()->first <= state.ticks) {
    const std::string name(by_begin_.begin()->second);
    const Duration length = timers_.at(name).length;
    put(Row::timer, name, Timer{.length = length, .expiry = state.log_time + length});
  }
}

std::optional<std::pair<Due, std::string>> Store::take_expired() {
  if (by_expiry_.empty() || by_expiry_.begin()->first > state.log_time) return std::nullopt;
  const std::string name(by_expiry_.begin()->second);
  erase(Row::timer, name);
  return std::pair(static_cast<Due>(name.front()), name.substr(1));
}

std::uint64_t Store::index(const Topic& topic) const {
  if (topic.kind == Topic::Kind::any || topic.kind == Topic::Kind::check) return state.index;
  if (topic.kind < Topic::Kind::node) return state.last.contains(topic.kind) ? state.last.at(topic.kind) : 1;
  if (topic.kind == Topic::Kind::prefix) return entries(topic.name, [](Entry&&) {});
  if (topic.kind != Topic::Kind::key) {
    const auto found = stamps_.find(stamp_name(topic));
    return found != stamps_.end() ? found->second.index : state.floor;
  }
  if (const auto grave = key_stamps_.find(topic.name); grave != key_stamps_.end()) return grave->second.index;
  const auto there = entry(topic.name);
  return there ? there->index.modify : state.floor;
}

}  // namespace quorate::models::consul
