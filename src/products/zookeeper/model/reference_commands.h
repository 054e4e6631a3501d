// Commands to the naive tree: what each must be answered, to the byte.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "zookeeper/model/jute.h"
#include "zookeeper/model/reference.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode::reference {

class Model {
 public:
  struct Session {
    Attachment attachment = 0;
    std::int32_t timeout = 0;
    int ticks = 0;                     // since it was heard from
    std::optional<Duration> expiry{};  // in log time, once its time has begun
  };

  // `ended`: the sessions that a tick ends.
  Answer execute(const Command& command, std::vector<std::int64_t>* ended = nullptr) {
    Answer answer;
    if (const auto* request = std::get_if<Request>(&command)) answer = execute(*request);
    if (const auto* open = std::get_if<OpenSession>(&command)) answer = execute(*open);
    if (const auto* move = std::get_if<MoveSession>(&command)) answer = execute(*move);
    if (const auto* touch = std::get_if<Touch>(&command)) {
      for (const std::int64_t id : touch->sessions) {
        if (const auto found = sessions.find(id); found != sessions.end()) hear(found->second);
      }
    }
    if (const auto* tick = std::get_if<Tick>(&command); tick != nullptr && tick->behind == ticks) {
      for (const std::int64_t id : execute(*tick)) {
        if (ended != nullptr) ended->push_back(id);
      }
    }
    answer.zxid = tree.zxid;
    return answer;
  }

  Tree tree;
  std::map<std::int64_t, Session> sessions;
  std::uint64_t ticks = 0;  // that counted

 private:
  static void hear(Session& session) {
    session.ticks = 0;
    session.expiry.reset();
  }

  static Answer refused(Error error) { return {.error = error, .body = {}}; }
  static Answer told(std::string body) { return {.body = Bytes::adopt(std::move(body))}; }
  static Answer connected(std::int64_t id, std::int32_t timeout) {
    return told(jute::encode(ConnectResponse{0, timeout, id, password_of(id)}));
  }

  Answer execute(const OpenSession& open) {
    ++tree.zxid;
    constexpr std::int64_t bits = (std::int64_t{1} << 56) - 1;
    last_ = std::max(last_ + 1, (open.time << 16) & bits);
    const std::int64_t id = (std::int64_t{open.server} << 56) + last_;
    sessions[id] = {.attachment = open.attachment, .timeout = open.timeout};
    return connected(id, open.timeout);
  }

  Answer execute(const MoveSession& move) {
    const auto found = sessions.find(move.session);
    if (found == sessions.end() || move.password != password_of(move.session))
      return refused(Error::session_expired);
    found->second = {.attachment = move.attachment, .timeout = move.timeout};
    return connected(move.session, move.timeout);
  }

  std::vector<std::int64_t> execute(const Tick& tick) {
    const bool same = tick.now.node == last_tick_.node && tick.now.incarnation == last_tick_.incarnation;
    if (same) tree.log_time += std::clamp<Duration>(tick.now.shown - last_tick_.shown, 0s, 1s);
    last_tick_ = tick.now;
    ++ticks;
    std::vector<std::pair<Duration, std::int64_t>> due;
    for (auto& [id, session] : sessions) {
      if (++session.ticks == 2) session.expiry = tree.log_time + std::chrono::milliseconds(session.timeout);
      if (session.expiry && *session.expiry <= tree.log_time) due.emplace_back(*session.expiry, id);
    }
    std::ranges::sort(due);
    std::vector<std::int64_t> ended;
    for (const auto& [expiry, id] : due) {
      ++tree.zxid;
      tree.close(id);
      sessions.erase(id);
      ended.push_back(id);
    }
    tree.remove_quiet(30s);
    return ended;
  }

  Answer execute(const Request& request) {
    ++tree.zxid;
    tree.now = request.time;
    if (request.session != 0) {
      const auto found = sessions.find(request.session);
      if (found == sessions.end()) return refused(Error::session_expired);
      if (found->second.attachment != request.attachment) return refused(Error::session_moved);
    }
    const auto type = static_cast<OpCode>(request.type);
    jute::Reader in(request.body.view());
    if (type == OpCode::close_session) {
      tree.close(request.session);
      sessions.erase(request.session);
      return {};
    }
    if (type == OpCode::multi) return told(multi(in, request.session));
    const auto outcome = tree.run({read(type, in)}, request.session).front();
    return outcome.error == Error::ok ? told(record(outcome)) : refused(outcome.error);
  }

  std::string multi(jute::Reader& in, std::int64_t session) {
    std::vector<Operation> all;
    MultiHeader header;
    for (jute::read(in, header); !header.done; jute::read(in, header)) all.push_back(read(header.type, in));
    const auto outcomes = tree.run(all, session);
    const bool failed = !outcomes.empty() && outcomes.back().error != Error::ok;
    std::string text;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (failed) {
        const Error error = i < outcomes.size() ? outcomes[i].error : Error::runtime_inconsistency;
        text += jute::encode(MultiHeader{OpCode::error, false, static_cast<std::int32_t>(error)});
        text += jute::encode(ErrorResponse{error});
      } else {
        const bool is_plain = all[i].type == OpCode::create2;  // which is called the old create
        const bool is_other = all[i].type == OpCode::create_container || all[i].type == OpCode::create_ttl;
        const OpCode told = is_plain ? OpCode::create : is_other ? OpCode::create2 : all[i].type;
        text += jute::encode(MultiHeader{told, false, 0});
        text += is_plain ? jute::encode(CreateResponse{outcomes[i].path}) : record(outcomes[i]);
      }
    }
    return text + jute::encode(MultiHeader{OpCode::error, true, -1});
  }

  static std::string record(const Outcome& outcome) {
    if (!outcome.path.empty()) return jute::encode(Create2Response{outcome.path, *outcome.stat});
    return outcome.stat ? jute::encode(StatResponse{*outcome.stat}) : std::string();
  }

  static Operation read(OpCode type, jute::Reader& in) {
    Operation one{type, {}};
    if (type == OpCode::create2 || type == OpCode::create_container || type == OpCode::create_ttl) {
      CreateRequest request;
      jute::read(in, request);
      one.path = request.path;
      one.data = request.data;
      one.flags = request.flags;
      if (type == OpCode::create_ttl) one.ttl = in.int64();
    } else if (type == OpCode::set_data) {
      SetDataRequest request;
      jute::read(in, request);
      one.path = request.path;
      one.data = request.data;
      one.version = request.version;
    } else if (type == OpCode::set_acl) {
      SetAclRequest request;
      jute::read(in, request);
      one.path = request.path;
      one.version = request.version;
      one.permissions = request.acl.at(0).permissions;
    } else {
      PathAndVersionRequest request;
      jute::read(in, request);
      one.path = request.path;
      one.version = request.version;
    }
    return one;
  }

  std::int64_t last_ = 0;
  ClockReading last_tick_;
};

}  // namespace quorate::models::znode::reference
