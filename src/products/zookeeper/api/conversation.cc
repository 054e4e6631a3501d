// What comes in.
#include "zookeeper/api/conversation.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "zookeeper/api/port.h"
#include "zookeeper/api/words.h"

namespace quorate::api::zookeeper {

namespace {

constexpr std::size_t length_size = 4;

// What a client may ask for behind its greeting.
bool is_request(znode::OpCode type) {
  const auto code = static_cast<std::int32_t>(type);
  return type == znode::OpCode::close_session || znode::is_administration(type) ||
         (code >= 1 && code <= 22 && code != 10) || (code >= 101 && code <= 107);
}

}  // namespace

Conversation::Conversation(Port& port, http::Connection& connection)
    : port_(port), connection_(connection), remote_(connection.transport().remote()), begun_(Clock::now()) {}

Conversation::~Conversation() {
  *alive_ = false;
  if (stage_ == Stage::open && !ended_) ++port_.counts.dropped;
  if (attached_) port_.model().disconnect(*attached_);
  port_.forget(*this);
}

bool Conversation::received(std::string_view data) {
  port_.counts.bytes_received += data.size();
  if (ended_) return true;
  if (input_.empty()) {
    const auto heard = hear_all(data);
    input_.assign(data.substr(heard));
  } else {
    input_.append(data);
    input_.erase(0, hear_all(input_));
  }
  const bool waits = waiting() && !input_.empty();
  if (!paused_ && (waits || full())) {
    paused_ = true;
    connection_.transport().pause_reading();
  }
  return true;
}

bool Conversation::full() const {
  const Settings& bounds = port_.settings();
  return asked_.size() >= bounds.max_unanswered || asked_bytes_ >= bounds.max_unanswered_bytes ||
         output_bytes_ >= bounds.max_unread || (!asked_.empty() && port_.outstanding().too_many());
}

// When there is room again.
void Conversation::hear_more() {
  if (hearing_ || waiting() || ended_) return;
  if (!input_.empty() && !full()) input_.erase(0, hear_all(input_));
  if (paused_ && !full() && !waiting() && !ended_) {
    paused_ = false;
    connection_.transport().resume_reading();
  }
}

// How many bytes of it were whole frames, and are done with.
std::size_t Conversation::hear_all(std::string_view input) {
  hearing_ = true;
  std::size_t heard = 0;
  while (!ended_ && !waiting() && !full() && input.size() - heard >= length_size) {
    const auto rest = input.substr(heard);
    jute::Reader length(rest);
    const std::int32_t size = length.int32();
    if (stage_ == Stage::greeting && is_word(rest.substr(0, length_size))) {
      ++port_.counts.traffic.received;
      write(answer_word(port_, rest.substr(0, length_size), remote_));
      end();
    } else if (size < 0 || static_cast<std::size_t>(size) > port_.settings().max_request) {
      refuse(fmt::format("a request of {} bytes; jute.maxbuffer allows {}", static_cast<std::uint32_t>(size),
                         port_.settings().max_request));
    } else if (rest.size() - length_size < static_cast<std::size_t>(size)) {
      break;
    } else {
      heard += length_size + static_cast<std::size_t>(size);
      hear(rest.substr(length_size, static_cast<std::size_t>(size)));
    }
  }
  hearing_ = false;
  return ended_ ? input.size() : heard;
}

void Conversation::hear(std::string_view frame) {
  ++port_.counts.traffic.received;
  ++facts_.traffic.received;
  if (stage_ == Stage::greeting) return greet(frame);
  if (!pulse_) {
    last_heard_ = Clock::now();
  } else if (!must_log_in()) {  // or who never logs in could keep a session for ever
    pulse_->heard();
  }
  jute::Reader in(frame);
  znode::RequestHeader header;
  jute::read(in, header);
  if (!in.ok()) return refuse("a request that ends within its header");
  if (header.type == znode::OpCode::auth) {
    prove(header, in.left());
  } else if (header.type == znode::OpCode::sasl) {
    log_in(header.xid, in.left());
  } else if (must_log_in()) {
    connection_.hub().report(remote_, "it has not logged in, and this server demands that");
    reply(header.xid, znode::Error::session_closed_require_sasl_auth);
    end();
  } else if (header.type == znode::OpCode::ping) {
    facts_.last_operation = "PING";
    tell_events(INT64_MAX);
    reply(znode::xid::ping, znode::make_answer(port_.model().zxid(), znode::Error::ok));
  } else if (!is_request(header.type)) {
    reply(header.xid, znode::Error::unimplemented);
    end();
  } else if (read_only_session_ != 0) {
    ask_read_only(header, in.left());
  } else {
    ask(header, in.left());
  }
}

void Conversation::greet(std::string_view frame) {
  jute::Reader in(frame);
  znode::ConnectRequest request;
  jute::read(in, request);
  if (!in.ok()) return refuse("its first message is not a ZooKeeper connect request");
  if (const auto why = port_.admit(*this, request.session == 0); !why.empty()) return refuse(why);
  tells_read_only_ = !in.left().empty();  // the clients of before 3.4 do not know of it
  stage_ = Stage::opening;
  facts_.established = wall_clock();
  const Settings& settings = port_.settings();
  facts_.timeout = static_cast<std::int32_t>(
      std::clamp(milliseconds(request.timeout), settings.min_timeout, settings.max_timeout).count());
  if (port_.backend().read_only()) return open_read_only(request, tells_read_only_ && in.boolean());
  if (request.last_zxid_seen <= port_.model().zxid()) return open(request);
  // It comes from a server that was ahead of this one, which is to know as much before it answers.
  const auto ahead = request.last_zxid_seen;
  port_.backend().read(replicated_log::ReadMode::quorum, [this, alive = alive_, ahead,
                                                          frame = Bytes::copy(frame)](const auto& outcome) {
    if (!*alive || ended_) return;
    if (!outcome) return give_up();
    if (port_.model().zxid() < ahead) {
      return refuse("the client has seen a zxid that this keyspace never had; it must open a new session");
    }
    open(*jute::decode<znode::ConnectRequest>(frame.view()));
  });
}

// Its session, a new one or the one that it had, is a command in the log: once that is carried out here, so
// is everything that the client may have seen elsewhere.
void Conversation::open(const znode::ConnectRequest& request) {
  const Settings& settings = port_.settings();
  attachment_ = port_.draw_attachment();
  const bool fresh = request.session == 0 || request.session == -1;
  const znode::Command command =
      fresh ? znode::Command(znode::OpenSession{attachment_, settings.server, wall_clock(), facts_.timeout})
            : znode::Command(znode::MoveSession{request.session, attachment_, facts_.timeout,
                                                std::string(request.password)});
  ++(fresh ? port_.counts.opened : port_.counts.moved);
  port_.backend().propose(znode::encode(command), [this, alive = alive_](const auto& outcome) {
    if (*alive && !ended_) opened(outcome);
  });
}

void Conversation::opened(const replica::Outcome<Bytes>& outcome) {
  if (!outcome) return give_up();
  const auto answer = znode::parse_answer(*outcome);
  const auto response = jute::decode<znode::ConnectResponse>(answer.body.view());
  facts_.last_operation = "SESS";
  if (answer.error != znode::Error::ok || !response || response->session == 0) return tell_expired();
  znode::Request request;
  request.session = response->session;
  request.attachment = attachment_;
  request.identities = first_identities();
  request.enforce_quota = port_.settings().enforce_quota;
  pulse_.emplace(port_.pulses(), response->session, milliseconds(response->timeout));
  greet_back(answer.body.view());
  stage_ = Stage::open;
  attached_ = port_.model().connect(response->session, attachment_, request.identities, *this);
  request_ = std::move(request);
  hear_more();
}

void Conversation::tell_expired() {
  const std::string none(16, '\0');
  greet_back(jute::encode(znode::ConnectResponse{.password = none}));
  end();
}

void Conversation::tick(Clock::time_point now) {
  if (ended_) return;
  // When the server's mode changes, its clients come again and learn of it.
  if (stage_ != Stage::greeting && port_.backend().read_only() != (read_only_session_ != 0)) return give_up();
  if (stage_ == Stage::opening) {  // while nobody leads, another server may know more
    const auto patience = port_.settings().greeting_timeout / (port_.serving() ? 1 : 5);
    if (now - begun_ <= patience) return;
    if (!port_.serving()) ++port_.counts.closed_without_leader;
    return give_up();
  }
  if (read_only_session_ != 0 && now - last_heard_ > milliseconds(facts_.timeout)) return give_up();
  if (pulse_ && port_.pulses().cut_off(pulse_->timeout()))
    return refuse("this server does not reach a quorum and may be out of date");
  if (output_bytes_ + event_bytes_ > port_.settings().max_unread_events)
    return refuse("the client does not read its events");
  crowded_ = false;
  advance();
}

void Conversation::head_overdue() {
  if (!ended_) ++port_.counts.never_greeted;  // else it came for a word
}

void Conversation::begin_shutdown() {
  if (next_ < asked_.size()) asked_.resize(next_);
  end();
}

void Conversation::refuse(const std::string& why) {
  connection_.hub().report(remote_, why);
  give_up();
}

void Conversation::give_up() {
  first_ += asked_.size();
  asked_.clear();
  next_ = 0;
  if (connection_.transport().blocked()) {  // it will not be read, and is not kept for that
    events_.clear();
    output_ = {};
    output_bytes_ = 0;
  }
  end();
  connection_.flush_soon();
}

}  // namespace quorate::api::zookeeper
