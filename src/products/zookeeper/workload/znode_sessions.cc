#include "zookeeper/workload/znode_sessions.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "sim/kernel/draw.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/random_requests.h"
#include "zookeeper/workload/znode_reads.h"
#include "zookeeper/workload/znode_workload.h"

namespace quorate::sim {

namespace {

namespace znode = models::znode;

constexpr Duration pause_of_a_client = 15ms;
constexpr std::uint32_t most_under_way = 8;                // writes of one client
constexpr std::int64_t own_times = std::int64_t{1} << 40;  // those of other clients are below

}  // namespace

void ZnodeSessions::Ear::event(const znode::Event& event) {
  const auto record = znode::jute::decode<znode::WatcherEvent>(event.record.view());
  if (record) told.push_back({event.zxid, event.type, std::string(record->path)});
}

void ZnodeSessions::Session::fired(const Told& told) {
  if (told.type != znode::EventType::node_children_changed) watched.erase(told.path);
  if (told.type == znode::EventType::node_children_changed || told.type == znode::EventType::node_deleted)
    children.erase(told.path);
}

void ZnodeSessions::Session::forget_watches() {
  watched.clear();
  children.clear();
}

ZnodeSessions::ZnodeSessions(Stage& stage, Rng rng, std::uint32_t count, Pick pick)
    : stage_(&stage), pick_(std::move(pick)), varied_(stage.options.edition >= 2), times_(own_times) {
  for (std::uint32_t i = 0; i < count; ++i) sessions_.push_back({.rng = rng.fork()});
  pipelines_ = rng.chance(0.6);
}

void ZnodeSessions::begin() {
  for (std::uint32_t i = 0; i < sessions_.size(); ++i)
    stage_->queue.push(stage_->now, {EventKind::companion, 0, 0, i, {}});
}

bool ZnodeSessions::attached(const Session& session) {
  return session.node != nullptr && session.node->up() && session.node->process() == session.process;
}

znode::ZnodeModel& ZnodeSessions::model_of(const Session& session) {
  return planted_tree(session.node->replica().model());
}

void ZnodeSessions::wake(std::uint32_t number) {
  Session& session = sessions_[number];
  if (!stopped_)
    stage_->queue.push(stage_->now + exponential(session.rng, pause_of_a_client),
                       {EventKind::companion, 0, 0, number, {}});
  if (session.under_way != 0) {
    if (writes_on(session)) write(number);
    return;
  }
  if (!attached(session)) {
    session.node = nullptr;
    if (!stopped_) connect(number);
    return;
  }
  const std::uint64_t choice = session.rng.below(100);
  if (session.node->paused() || session.node->halted()) {
    if (choice < 10) session.node = nullptr;  // and the node does not know
    return;
  }
  listen(session);
  if (session.node == nullptr || stopped_) return;
  if (choice < 40) {
    read(session);
  } else if (choice == 40 && stage_->options.edition >= 3) {
    const znode::Configure servers{fmt::format("server.{}", session.rng.below(2)), ++times_};
    send(number, servers, [](Session&, const znode::Answer&) {});
  } else if (choice == 41 && stage_->options.edition >= 3) {
    session.identities = znode_access::draw_identities(session.rng);
    model_of(session).identify(session.connection, session.identities);
  } else if (choice < 55) {
    send(number, znode::Touch{{session.id}}, [](Session&, const znode::Answer&) {});
  } else if (choice < 60) {
    leave(session);
  } else {
    write(number);
    while (writes_on(session)) write(number);
  }
}

// Only writes follow each other without an answer. A read would have to wait for them.
bool ZnodeSessions::writes_on(Session& session) const {
  if (!pipelines_ || stopped_ || !session.writes || session.under_way >= most_under_way) return false;
  return attached(session) && !session.node->paused() && !session.node->halted() && session.rng.chance(0.5);
}

// Nothing comes of it where the node goes meanwhile: then the session is at no node.
void ZnodeSessions::send(std::uint32_t number, const znode::Command& command,
                         std::function<void(Session&, const znode::Answer&)> then) {
  Session& session = sessions_[number];
  // As at ZooKeeper's port, the requests of a connection are a stream. Their times number them.
  const auto* request = std::get_if<znode::Request>(&command);
  const std::uint64_t stream = request != nullptr ? request->attachment : 0;
  const auto place = static_cast<std::uint64_t>(request != nullptr ? request->time : 0);
  if (stream != 0) order_.given(stream, place);
  session.writes = stream != 0;
  ++session.under_way;
  ++open_;
  const Bytes bytes = znode::encode(command);
  Node& node = *session.node;
  auto done = [this, number, stream, place, bytes, then](const replica::Outcome<Bytes>& outcome) {
    Session& asker = sessions_[number];
    --asker.under_way;
    --open_;
    if (!outcome) {
      if (stream != 0) order_.given_up(stream, place);
      asker.node = nullptr;
      return;
    }
    if (stream != 0) judge_order(order_.answered(stream, place));
    answered(bytes, *outcome);
    // A failure ends the connection. Later answers do not reach the client.
    if (stream == 0 || asker.node != nullptr) then(asker, znode::parse_answer(*outcome));
  };
  node.keyspace().propose(bytes, std::move(done), stream);
  if (!node.up()) return;
  node.gather();
  node.settle();
}

void ZnodeSessions::connect(std::uint32_t number) {
  Session& session = sessions_[number];
  Node* node = pick_(session.rng);
  if (node == nullptr || !node->up() || node->halted() || node->paused()) return;
  session.node = node;
  session.process = node->process();
  session.attachment = ++attachments_;
  const auto timeout = static_cast<std::int32_t>(session.rng.between(300, 3000));
  znode::Command command = znode::OpenSession{session.attachment, 1, ++times_, timeout};
  if (session.id != 0)
    command = znode::MoveSession{session.id, session.attachment, timeout, znode::password_of(session.id)};
  send(number, command, [this](Session& asker, const znode::Answer& answer) {
    const auto response = znode::jute::decode<znode::ConnectResponse>(answer.body.view());
    const std::int64_t before = asker.id;
    asker.id = answer.error == znode::Error::ok && response ? response->session : 0;
    if (asker.id == 0) {
      asker.node = nullptr;
      asker.forget_watches();
      return;
    }
    if (before != 0 && asker.id != before)
      fail("session", fmt::format("session {:x} came back as {:x}", before, asker.id));
    connected(asker);
  });
}

// What was watched is watched again, and what happened meanwhile is told.
void ZnodeSessions::connected(Session& session) {
  auto& model = model_of(session);
  if (model.zxid() < session.seen)
    fail("session", fmt::format("node {} is at zxid {:x}, and its client has seen {:x}",
                                session.node->id().value, model.zxid(), session.seen));
  session.ear = &ears_.emplace_back();
  if (stage_->options.edition >= 3) session.identities = znode_access::draw_identities(session.rng);
  session.connection = model.connect(session.id, session.attachment, session.identities, *session.ear);
  znode::SetWatches2Request again;
  again.relative_zxid = session.seen;
  for (const auto& [path, mzxid] : session.watched)
    (mzxid == 0 ? again.exist_watches : again.data_watches).push_back(path);
  for (const auto& [path, pzxid] : session.children) again.child_watches.push_back(path);
  if (stage_->options.edition >= 3 && session.rng.chance(0.5)) {
    const znode::SetWatchesRequest old{again.relative_zxid, again.data_watches, again.exist_watches,
                                       again.child_watches};
    model.read(session.connection, znode::OpCode::set_watches, znode::jute::encode(old));
  } else {
    model.read(session.connection, znode::OpCode::set_watches2, znode::jute::encode(again));
  }
  session.everything = session.rng.chance(0.5);
  if (!session.everything) return;
  model.read(session.connection, znode::OpCode::add_watch,
             znode::jute::encode(znode::AddWatchRequest{"/", znode::AddWatchMode::persistent_recursive}));
  const auto& changes = chronicle_.changes();
  session.next = changes.size();
  while (session.next != 0 && changes[session.next - 1].zxid > model.zxid()) --session.next;
}

void ZnodeSessions::leave(Session& session) {
  model_of(session).disconnect(session.connection);
  session.node = nullptr;
}

void ZnodeSessions::hear(Session& session) {
  for (const Told& told : std::exchange(session.ear->told, {})) judge(session, told);
}

void ZnodeSessions::listen(Session& session) {
  hear(session);
  if (session.ear->why) {
    if (*session.ear->why == znode::Error::session_expired) session.id = 0, session.forget_watches();
    return leave(session);
  }
  const auto& changes = chronicle_.changes();
  if (session.everything && session.next < changes.size() &&
      changes[session.next].zxid <= model_of(session).zxid())
    fail("watch",
         fmt::format("node {} does not tell of the change of {} at zxid {:x}", session.node->id().value,
                     changes[session.next].path, changes[session.next].zxid));
}

void ZnodeSessions::judge(Session& session, const Told& told) {
  session.fired(told);
  if (!session.everything || told.zxid == -1 || told.type == znode::EventType::node_children_changed) return;
  const auto& changes = chronicle_.changes();
  const bool right = session.next < changes.size() && changes[session.next].zxid == told.zxid &&
                     changes[session.next].type == told.type && changes[session.next].path == told.path;
  if (!right)
    fail("watch", fmt::format("node {} tells of a change of {} at zxid {:x} that was not the next one",
                              session.node->id().value, told.path, told.zxid));
  ++session.next;
}

void ZnodeSessions::read(Session& session) {
  if (varied_ && session.rng.chance(0.05)) return unwatch(session);
  const ZnodeRead read = ZnodeRead::draw(session.rng, stage_->options.edition);
  const znode::Answer answer =
      znode::parse_answer(model_of(session).read(session.connection, read.type, read.request()));
  const auto where = [&] {
    return fmt::format("node {} reads {} (operation {}) at zxid {:x}", session.node->id().value, read.path,
                       static_cast<int>(read.type), answer.zxid);
  };
  if (!read.answered_by(answer, chronicle_, session.id, session.identities))
    fail("local read", where() + " as it was not then");
  if (answer.zxid < session.seen) fail("local read", fmt::format("{}, after {:x}", where(), session.seen));
  session.seen = answer.zxid;
  const auto node = chronicle_.node_at(read.path, answer.zxid);
  const std::int64_t mzxid = node ? node->stat.mzxid : 0;
  const std::int64_t pzxid = node ? node->stat.pzxid : 0;
  const auto untold = [&read](const Watched& watched, std::int64_t now) {
    const auto found = watched.find(read.path);
    return found != watched.end() && found->second != now;
  };
  if (untold(session.watched, mzxid) || untold(session.children, pzxid))
    fail("watch", where() + " and shows a change that was not told before");
  if (!read.watch || (!node && read.type != znode::OpCode::exists)) return;
  (read.of_children() ? session.children : session.watched)[read.path] = read.of_children() ? pzxid : mzxid;
}

// A watch that has not fired is there, until it is removed.
void ZnodeSessions::unwatch(Session& session) {
  const bool of_children = session.rng.chance(0.5);
  Watched& watched = of_children ? session.children : session.watched;
  if (watched.empty()) return;
  const std::string path = watched.extract(watched.begin()).key();
  const std::string request = znode::jute::encode(
      znode::WatchesRequest{path, of_children ? znode::WatcherType::children : znode::WatcherType::data});
  const auto finds = [&](znode::OpCode type) {
    return znode::parse_answer(model_of(session).read(session.connection, type, request)).error ==
           znode::Error::ok;
  };
  if (!finds(znode::OpCode::check_watches) || !finds(znode::OpCode::remove_watches) ||
      finds(znode::OpCode::check_watches))
    fail("watch", fmt::format("node {} does not know a watch of {}, or does not remove it",
                              session.node->id().value, path));
}

void ZnodeSessions::write(std::uint32_t number) {
  Session& session = sessions_[number];
  std::string body;
  const bool ends = session.rng.chance(0.03);
  const auto draw =
      varied_ && session.rng.chance(0.1) ? znode::reference::draw_access : znode::reference::draw_request;
  znode::OpCode type = znode::OpCode::close_session;
  if (!ends && stage_->options.edition >= 3 && session.rng.chance(0.2)) {
    const auto servers = chronicle_.node_at(znode_access::servers_path, session.seen);
    type = znode_access::draw_request(session.rng, servers ? servers->stat.mzxid : 0, body);
  } else if (!ends) {
    type = draw(session.rng, body);
  }
  const znode::Request request{.session = session.id,
                               .attachment = session.attachment,
                               .type = static_cast<std::int32_t>(type),
                               .time = ++times_,
                               .identities = session.identities,
                               .body = Bytes::adopt(std::move(body))};
  send(number, request, [](Session& asker, const znode::Answer& answer) {
    if (asker.ear->why) return;  // the connection is over: an answer behind a gap in the events is not given
    // What was told came in front of the answer. Who goes elsewhere now asks for what happened since.
    for (const Told& told : asker.ear->told) asker.fired(told);
    asker.seen = std::max(asker.seen, answer.zxid);
  });
}

void ZnodeSessions::committed(const replica::Command& command, Index index) {
  const auto decoded = codec::decode<znode::Command>(command.body);
  const auto* request = decoded ? std::get_if<znode::Request>(&*decoded) : nullptr;
  if (request != nullptr && request->session != 0)
    judge_order(order_.executed(request->attachment, static_cast<std::uint64_t>(request->time)));
  const auto drift = stage_->tuning.drift_ppm;
  const auto told = [&](const ZnodeChronicle::Ending& session, const char* what) {
    fail("session",
         fmt::format("at index {} session {:x} with a time-out of {} ms {} {} ms after it was heard from",
                     index.value, session.session, session.timeout / 1ms, what,
                     (stage_->now - session.since) / 1ms));
  };
  for (const auto& ending : chronicle_.committed(command, stage_->now, stage_->checks.agreed_time())) {
    const Duration lasted = stage_->now - ending.since;
    if (lasted + lasted / 1'000'000 * drift < ending.timeout) told(ending, "ended");
  }
  for (const auto& session : chronicle_.overdue(drift)) told(session, "has not ended");
}

// Touches are like each other, and are told nothing.
void ZnodeSessions::answered(const Bytes& command, const Bytes& result) {
  constexpr char touch = 3;  // of Command's alternatives
  if (command.data()[0] == touch) return;
  const auto expected = chronicle_.answer_to(command);
  const znode::Answer answer = znode::parse_answer(result);
  if (!expected || answer == *expected) return;
  fail("answer",
       fmt::format("a request was answered with zxid {:x}, error {} and {} bytes instead of zxid {:x}, error "
                   "{} and {} bytes",
                   answer.zxid, static_cast<int>(answer.error), answer.body.size(), expected->zxid,
                   static_cast<int>(expected->error), expected->body.size()));
}

void ZnodeSessions::final_checks() {
  for (Session& session : sessions_) {
    if (attached(session) && session.under_way == 0) listen(session);
  }
}

}  // namespace quorate::sim
