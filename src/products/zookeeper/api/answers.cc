// The part of a conversation that carries out what was asked for, and answers.
#include <limits>
#include <utility>

#include "core/codec.h"
#include "zookeeper/api/conversation.h"
#include "zookeeper/api/port.h"

namespace quorate::api::zookeeper {

namespace {

using znode::OpCode;

// ZooKeeper's short names, for `cons`.
const char* short_name(OpCode type) {
  switch (type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl: return "CREA";
    case OpCode::delete_node:
    case OpCode::delete_container: return "DELE";
    case OpCode::exists: return "EXIS";
    case OpCode::get_data: return "GETD";
    case OpCode::set_data: return "SETD";
    case OpCode::get_acl: return "GETA";
    case OpCode::set_acl: return "SETA";
    case OpCode::get_children:
    case OpCode::get_children2: return "GETC";
    case OpCode::sync: return "SYNC";
    case OpCode::check: return "CHEC";
    case OpCode::multi: return "MULT";
    case OpCode::multi_read: return "MLTR";
    case OpCode::reconfig: return "RECO";
    case OpCode::check_watches: return "CHKW";
    case OpCode::remove_watches: return "REMW";
    case OpCode::set_watches: return "SETW";
    case OpCode::set_watches2: return "STW2";
    case OpCode::add_watch: return "ADDW";
    case OpCode::get_ephemerals: return "GETE";
    case OpCode::get_all_children_number: return "GETACN";
    case OpCode::who_am_i: return "HOMI";
    case OpCode::close_session: return "CLOS";
    default: return "NA";
  }
}

constexpr std::int64_t all_events = std::numeric_limits<std::int64_t>::max();

}  // namespace

void Conversation::ask(const znode::RequestHeader& header, std::string_view body) {
  Asked asked{.xid = header.xid, .type = header.type, .size = body.size(), .at = Clock::now()};
  if (znode::is_command(header.type) || znode::is_administration(header.type)) {
    auto& request = std::get<znode::Request>(request_);
    request.type = static_cast<std::int32_t>(header.type);
    request.time = wall_clock();
    request.body = Bytes::literal(body);  // until it is encoded, in the next line
    asked.body = znode::encode(request_);
    request.body = {};
  } else if (asked_.empty() && header.type != OpCode::sync) {
    asked.body = port_.model().read(*attached_, header.type, body);
    return answer(asked);
  } else {
    asked.body = Bytes::copy(body);
  }
  asked.held = port_.hold(asked.size, header.type == OpCode::sync);
  if (!asked.held) return refuse("more large requests wait than largeRequestMaxBytes allows");
  asked_bytes_ += asked.size;
  asked_.push_back(std::move(asked));
  advance();
}

void Conversation::advance() {
  if (std::exchange(advancing_, true)) return;  // called from within: the loop goes on
  while (advance_once()) {
  }
  advancing_ = false;
  hear_more();
}

bool Conversation::advance_once() {
  if (asked_.empty()) return false;
  if (Asked& first = asked_.front(); first.step == Step::ready) {
    first.body = port_.model().read(*attached_, first.type, first.body.view());
    first.step = Step::answered;
  }
  if (asked_.front().step == Step::answered) {
    const Asked done = std::move(asked_.front());
    asked_.pop_front();
    asked_bytes_ -= done.size;
    ++first_;
    --next_;
    answer(done);
    return true;
  }
  return next_ < asked_.size() && !crowded_ && start(asked_[next_]);
}

bool Conversation::start(Asked& asked) {
  const bool command = znode::is_command(asked.type);
  // A change of the ensemble takes several commands, so it runs alone.
  const bool administers = znode::is_administration(asked.type);
  if (next_ != 0 && (administers || znode::is_administration(asked_.front().type))) return false;
  // Reads wait for the client to take its answers. A thousand large ones would otherwise be made at once.
  const bool unread = output_bytes_ >= port_.settings().max_unread;
  if (!command && asked.type != OpCode::sync && (next_ != 0 || unread)) return false;
  if (next_ != 0 && asked_.front().step == Step::doubted) return false;
  if (command && !administers && refusal_of(asked)) {
    if (next_ != 0) return false;  // the commands before it may change the verdict
    asked.step = Step::doubted;
    judge_when_current(first_ + next_++);
    return true;
  }
  const std::uint64_t number = first_ + next_++;
  const auto when_done = [this, number] {
    return [this, alive = alive_, number](replica::Outcome<Bytes> outcome) {
      if (*alive) finished(number, std::move(outcome));
    };
  };
  if (administers) {
    asked.step = Step::under_way;
    port_.backend().administer(std::get<znode::Request>(codec::decode<znode::Command>(asked.body).value()),
                               when_done());
  } else if (command) {
    asked.step = Step::under_way;
    proposing_ = true;
    port_.backend().propose(asked.body, when_done(), attachment_);
    proposing_ = false;
  } else if (asked.type == OpCode::sync) {
    asked.step = Step::under_way;
    port_.backend().read(replicated_log::ReadMode::quorum,
                         [this, alive = alive_, number](const auto& outcome) {
                           if (!*alive || number < first_) return;
                           if (!outcome) return give_up();
                           asked_[number - first_].step = Step::ready;
                           advance();
                         });
  } else {
    asked.step = Step::ready;
  }
  return true;
}

// As in ZooKeeper, a refused request takes a zxid, and so an entry of the log. But the entry must not hold
// the request, or a client without any right could fill every server's disk. A small request costs no more
// than the entry that would stand for it.
std::optional<znode::Answer> Conversation::refusal_of(const Asked& asked) {
  constexpr std::size_t small_command = 1024;
  if (asked.judged || asked.body.size() <= small_command) return std::nullopt;
  return port_.model().refusal_of(
      std::get<znode::Request>(codec::decode<znode::Command>(asked.body).value()));
}

void Conversation::judge_when_current(std::uint64_t number) {
  port_.backend().read(replicated_log::ReadMode::quorum, [this, alive = alive_, number](const auto& outcome) {
    if (!*alive || number < first_) return;
    if (!outcome) return give_up();
    Asked& asked = asked_[number - first_];
    auto refusal = refusal_of(asked);
    asked.judged = true;
    asked.step = refusal ? Step::under_way : Step::waits;
    refusal ? log_refusal(number, *std::move(refusal)) : void(--next_);
    advance();
  });
}

// The entry is a check without a path. Every release gives it a zxid, and finds it malformed.
void Conversation::log_refusal(std::uint64_t number, znode::Answer refusal) {
  const auto& own = std::get<znode::Request>(request_);
  const znode::Request entry{
      own.session, own.attachment, static_cast<std::int32_t>(OpCode::check), wall_clock(), {}, {}};
  replica::Done done = port_.backend().audited(
      asked_[number - first_].body, [this, alive = alive_, number](replica::Outcome<Bytes> outcome) {
        if (*alive) finished(number, std::move(outcome));
      });
  port_.backend().propose(
      znode::encode(entry),
      [refusal = std::move(refusal), done = std::move(done)](replica::Outcome<Bytes> outcome) mutable {
        const znode::Answer logged = outcome ? znode::parse_answer(*outcome) : znode::Answer();
        if (logged.error == znode::Error::marshalling_error)  // else the session has ended or moved
          outcome = znode::make_answer(logged.zxid, refusal.error, refusal.body.view());
        done(std::move(outcome));
      },
      attachment_);
}

void Conversation::finished(std::uint64_t number, replica::Outcome<Bytes> outcome) {
  if (number < first_) return;  // given up
  Asked& asked = asked_[number - first_];
  if (outcome) {
    asked.body = *std::move(outcome);
    asked.step = Step::answered;
  } else if (proposing_ && outcome.error() == replica::Failure::overloaded) {  // nothing came of it
    asked.step = Step::waits;
    --next_;
    crowded_ = true;
    return;
  } else {
    return give_up();
  }
  advance();
}

void Conversation::answer(const Asked& asked) {
  jute::Reader in(asked.body.view());
  facts_.last_zxid = in.int64();
  const auto error = static_cast<znode::Error>(in.int32());
  if (error == znode::Error::session_moved) return end();  // whoever waits for the answer waits elsewhere
  const bool command = znode::is_command(asked.type);
  tell_events(command ? facts_.last_zxid : all_events);
  reply(asked.xid, asked.body);

  const auto now = Clock::now();
  const double took = std::chrono::duration<double>(now - asked.at).count();
  facts_.last_operation = short_name(asked.type);
  facts_.last_xid = asked.xid;
  facts_.last_latency = took * 1e3;
  facts_.last_response = std::chrono::duration_cast<milliseconds>(now.time_since_epoch()).count();
  facts_.traffic.latency.note(took * 1e3);
  port_.counts.traffic.latency.note(took * 1e3);
  port_.counts.answers.note(asked.body.size());
  (command ? port_.counts.updates : port_.counts.reads).note(took);
  if (asked.type == OpCode::close_session) end();
}

void Conversation::reply(std::int32_t xid, const Bytes& answer) {
  std::string head;
  jute::Writer out(head);
  out.int32(static_cast<std::int32_t>(sizeof xid + answer.size()));
  out.int32(xid);
  write(head);
  write(answer);
  ++facts_.traffic.sent;
  ++port_.counts.traffic.sent;
}

void Conversation::reply(std::int32_t xid, znode::Error error) { reply(xid, znode::make_answer(0, error)); }

void Conversation::greet_back(std::string_view response) {
  std::string frame;
  jute::Writer out(frame);
  out.int32(static_cast<std::int32_t>(response.size() + (tells_read_only_ ? 1 : 0)));
  frame.append(response);
  if (tells_read_only_) out.boolean(read_only_session_ != 0);
  write(frame);
  ++facts_.traffic.sent;
  ++port_.counts.traffic.sent;
}

void Conversation::event(const znode::Event& event) {
  port_.counts.note_event(static_cast<std::int32_t>(event.type), event.zxid, event.record.view());
  event_bytes_ += event.record.size();
  events_.push_back(event);
  connection_.flush_soon();
}

void Conversation::tell_events(std::int64_t upto) {
  auto next = events_.begin();
  for (; next != events_.end() && next->zxid <= upto; ++next) {
    std::string head;
    jute::Writer out(head);
    const auto frame = sizeof(std::int32_t) * 2 + sizeof(std::int64_t) + next->record.size();
    out.int32(static_cast<std::int32_t>(frame));
    jute::write(out, znode::ReplyHeader{znode::xid::notification, next->zxid, znode::Error::ok});
    write(head);
    write(next->record);
    event_bytes_ -= next->record.size();
    ++facts_.traffic.sent;
    ++port_.counts.traffic.sent;
  }
  events_.erase(events_.begin(), next);
}

// Where the node took over another state, nobody tells what changed up to it. An answer from behind that gap
// would have the client believe that it has seen everything, and its next connection would not tell it
// either.
void Conversation::ended(znode::Error why) {
  if (why == znode::Error::connection_loss) return give_up();
  if (next_ < asked_.size()) asked_.resize(next_);
  end();
  connection_.flush_soon();
}

void Conversation::write(std::string_view text) {
  output_.put(text);
  output_bytes_ += text.size();
  connection_.flush_soon();
}

void Conversation::write(const Bytes& body) {
  output_.put(body);
  output_bytes_ += body.size();
}

bool Conversation::produce(std::string& out, std::size_t about) {
  tell_events(all_events);
  const std::size_t taken = output_.take(out, about);
  output_bytes_ -= taken;
  port_.counts.bytes_sent += taken;
  advance();
  return true;
}

}  // namespace quorate::api::zookeeper
