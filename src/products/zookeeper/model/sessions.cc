#include "zookeeper/model/sessions.h"

#include <algorithm>

#include "core/codec.h"

namespace quorate::models::znode {

namespace {

constexpr std::int64_t behind_server =
    (std::int64_t{1} << 56) - 1;  // the bits of an id behind its first byte

Duration length_of(const Session& session) { return std::chrono::milliseconds(session.timeout); }

}  // namespace

void Sessions::load(const storage::Reader& reader) {
  all_.clear();
  by_expiry_.clear();
  by_begin_.clear();
  scan(reader, table::meta, session_prefix, [&](std::string_view key, std::string_view row) {
    const auto session = codec::decode<Session>(Bytes::copy(row));
    if (session) index(static_cast<std::int64_t>(number_of(key.substr(session_prefix.size()))), *session);
    return true;
  });
}

void Sessions::index(std::int64_t id, const Session& session) {
  all_.emplace(id, session);
  if (session.begins_with == 0) {
    by_expiry_.emplace(session.expiry, id);
  } else {
    by_begin_.emplace(session.begins_with, id);
  }
}

const Session* Sessions::find(std::int64_t session) const {
  const auto found = all_.find(session);
  return found == all_.end() ? nullptr : &found->second;
}

std::vector<SessionInfo> Sessions::list(Duration log_time) const {
  std::vector<SessionInfo> list;
  for (const auto& [id, session] : all_) {  // order-free: sorted below
    const Duration left = session.begins_with != 0 ? length_of(session) : session.expiry - log_time;
    list.push_back({id, session.timeout, std::max<std::int64_t>(0, left / 1ms)});
  }
  std::ranges::sort(list, {}, &SessionInfo::session);
  return list;
}

std::vector<std::int64_t> Sessions::expired(Duration log_time, std::size_t limit) const {
  std::vector<std::int64_t> due;
  for (const auto& [expiry, id] : by_expiry_) {
    if (expiry > log_time || due.size() == limit) break;
    due.push_back(id);
  }
  return due;
}

// No session's id may look like the owner of a node with a time to live.
std::int64_t Sessions::new_id(std::uint8_t server, std::int64_t time, State& state) {
  const auto by_time = static_cast<std::int64_t>(static_cast<std::uint64_t>(time) << 16U) & behind_server;
  state.last_session = std::max(state.last_session + 1, by_time) & behind_server;
  const std::uint64_t first = server == 0xff ? 0xfe : server;
  return static_cast<std::int64_t>(first << 56U | static_cast<std::uint64_t>(state.last_session));
}

void Sessions::forget(std::int64_t id, State& state) {
  const auto found = all_.find(id);
  if (found == all_.end()) return;
  const Session& session = found->second;
  state.rows.remove(element(scratch_, kind::session, session_key(id), codec::encode(session).view()));
  by_expiry_.erase({session.expiry, id});
  by_begin_.erase({session.begins_with, id});
  all_.erase(found);
}

void Sessions::write(std::int64_t id, const Session& session, State& state, storage::Transaction& txn) {
  forget(id, state);
  index(id, session);
  const std::string key = session_key(id);
  const Bytes row = codec::encode(session);
  state.rows.add(element(scratch_, kind::session, key, row.view()));
  txn.put(table::meta, key, row);
}

void Sessions::set(std::int64_t id, Attachment attachment, std::int32_t timeout, State& state,
                   storage::Transaction& txn) {
  write(id, {.attachment = attachment, .timeout = timeout, .begins_with = state.ticks + 2}, state, txn);
}

void Sessions::begin(State& state, storage::Transaction& txn) {
  while (!by_begin_.empty() && by_begin_.begin()->first <= state.ticks) {
    const std::int64_t id = by_begin_.begin()->second;
    Session session = all_.at(id);
    session.begins_with = 0;
    session.expiry = state.log_time + length_of(session);
    write(id, session, state, txn);
  }
}

void Sessions::remove(std::int64_t id, State& state, storage::Transaction& txn) {
  forget(id, state);
  txn.erase(table::meta, session_key(id));
}

// The first 16 bytes that java.util.Random gives for this seed: a linear congruential generator of 48 bits,
// of which each step shows the upper 32, lowest byte first.
std::string password_of(std::int64_t session) {
  constexpr std::uint64_t multiplier = 0x5deece66d;
  constexpr std::uint64_t mask = (std::uint64_t{1} << 48U) - 1;
  constexpr std::uint64_t secret = 0xb3415c00;
  constexpr std::size_t length = 16;
  std::uint64_t seed = (static_cast<std::uint64_t>(session) ^ secret ^ multiplier) & mask;
  std::string password;
  while (password.size() < length) {
    seed = (seed * multiplier + 0xb) & mask;
    for (unsigned byte = 0; byte < 4; ++byte)
      password.push_back(static_cast<char>(seed >> (16U + 8U * byte)));
  }
  return password;
}

}  // namespace quorate::models::znode
