// A state from its opening on: commands go in, and what they did is told once they are committed.
#include "zookeeper/model/znode_model.h"

#include <utility>

#include <xxhash.h>

#include "core/codec.h"
#include "zookeeper/model/implementation.h"
#include "zookeeper/model/inspection.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

const std::vector<Identity> the_system{super_identity()};

// What every tree begins with. Its nodes have no zxid, and are no children that anybody created.
void plant(State& state, storage::Engine& engine) {
  storage::Transaction txn(engine);
  Draft draft(engine);
  const auto add = [&](std::string_view path, std::int64_t children, StoredAcl acl) {
    Draft::Item& item = draft.at(path);
    item.node = Node{.parent = children != 0, .acl = std::move(acl), .data = Bytes()};
    item.family.children = children;
    item.node_changed = item.family_changed = true;
  };
  add(root_path, 1, {});
  add(system_path, 2, {});
  add(quota_path, 0, {});
  add(config_path, 0, store_acl({{permission::read, {"world", "anyone"}}}));
  draft.at(config_path).node->aversion = -1;
  draft.save(state, txn);
  save_state(state, txn);
}

std::optional<std::int64_t> asked_at(const Command& command) {
  if (const auto* request = std::get_if<Request>(&command)) return request->time;
  if (const auto* open = std::get_if<OpenSession>(&command)) return open->time;
  return std::nullopt;
}

}  // namespace

void Implementation::open(storage::Engine& engine) {
  engine_ = &engine;
  state_ = load_state(engine);
  if (state_.nodes == 0) plant(state_, engine);
  saved_ = state_;
  sessions_.load(engine);
  quotas_.load(engine);
  changes_.clear();
  news_.clear();
  hub_.interrupt();
}

Bytes Implementation::apply(const Bytes& command, storage::Transaction& txn) {
  const auto decoded = codec::decode<Command>(command);
  if (!decoded) return make_answer(state_.zxid, Error::marshalling_error);
  if (progress != nullptr) progress->applying(entry_, asked_at(*decoded));
  const std::int64_t before = state_.zxid;
  const Answered answered = std::visit([&](const auto& one) { return execute(one, txn); }, *decoded);
  if (state_.zxid != before) {
    applied_.last_size = command.size();
    applied_.least_size =
        ++applied_.changes == 1 ? command.size() : std::min(applied_.least_size, command.size());
    applied_.most_size = std::max(applied_.most_size, command.size());
  }
  return make_answer(state_.zxid, answered.error, answered.body);
}

void Implementation::settle(storage::Transaction& txn) {
  if (state_ == saved_) return;
  save_state(state_, txn);
  saved_ = state_;
}

void Implementation::committed(Index) {
  if (progress != nullptr) progress->applied();
  for (const News& news : std::exchange(news_, {})) {
    if (const auto* change = std::get_if<Change>(&news)) {
      hub_.tell(*change);
    } else if (const auto& ended = std::get<Ended>(news); ended.now_at) {
      hub_.moved(ended.session, *ended.now_at);
    } else {
      hub_.ended(ended.session);
      if (on_ephemerals_ended && !ended.ephemerals.empty())
        on_ephemerals_ended(ended.session, ended.ephemerals);
    }
  }
}

// Time is logged only while it matters.
std::optional<Bytes> Implementation::periodic(const ClockReading& now) {
  if (sessions_.size() == 0 && state_.due == 0) return std::nullopt;
  return encode(Tick{now, state_.ticks});
}

Bytes Implementation::query(const Bytes& request) {
  jute::Reader in(request.view());
  RequestHeader header;
  jute::read(in, header);
  const Answered answered = read({.identities = the_system}, header.type, in.left());
  return make_answer(state_.zxid, answered.error, answered.body);
}

Bytes Implementation::digest() const {
  const Bytes all = codec::encode(state_);
  XXH128_canonical_t canonical;
  XXH128_canonicalFromHash(&canonical, XXH3_128bits(all.data(), all.size()));
  return Bytes::copy({reinterpret_cast<const char*>(canonical.digest), sizeof canonical.digest});
}

std::unique_ptr<storage::Inspection> Implementation::inspection() const { return begin_inspection(); }

// The batch that attached the session may have ended it, too.
ConnectionId Implementation::connect(std::int64_t session, Attachment attachment,
                                     std::vector<Identity> identities, Client& client) {
  const ConnectionId connection = hub_.connect(session, attachment, std::move(identities), client);
  if (const Session* found = sessions_.find(session); found == nullptr) {
    hub_.ended(session);
  } else {
    hub_.moved(session, found->attachment);
  }
  return connection;
}

void Implementation::identify(ConnectionId connection, std::vector<Identity> identities) {
  hub_.identify(connection, std::move(identities));
}

Statistics Implementation::statistics() const {
  Statistics statistics{.zxid = state_.zxid,
                        .nodes = state_.nodes,
                        .ephemerals = state_.ephemerals,
                        .data_bytes = state_.data_bytes,
                        .sessions = sessions_.size()};
  hub_.count(statistics);
  statistics.applied = applied_;
  return statistics;
}

std::unique_ptr<ZnodeModel> ZnodeModel::create() { return std::make_unique<Implementation>(); }

Bytes encode(const Command& command) { return codec::encode(command); }

Bytes make_answer(std::int64_t zxid, Error error, std::string_view body) {
  std::string answer;
  answer.reserve(sizeof zxid + sizeof error + body.size());
  jute::Writer out(answer);
  out.int64(zxid);
  out.int32(static_cast<std::int32_t>(error));
  if (error == Error::ok) answer.append(body);
  return Bytes::adopt(std::move(answer));
}

Answer parse_answer(const Bytes& answer) {
  jute::Reader in(answer.view());
  Answer parsed{.zxid = in.int64(), .error = static_cast<Error>(in.int32()), .body = {}};
  if (!in.ok()) return {.error = Error::marshalling_error, .body = {}};
  parsed.body = answer.slice(answer.size() - in.left().size());
  return parsed;
}

}  // namespace quorate::models::znode
