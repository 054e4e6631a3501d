#include "etcd/proxy/client/nodes.h"

#include <algorithm>
#include <bit>
#include <optional>
#include <utility>

#include <spdlog/spdlog.h>

#include "client/frame.h"

namespace quorate::proxy {
namespace {

constexpr std::size_t calls_per_link = 1000;  // well below the streams that a node allows by default
constexpr std::size_t most_links = 64;
// A request stays in memory until its node reads it. Closing the connection frees it.
constexpr std::size_t most_unanswered = 256;
constexpr std::chrono::milliseconds redial_pause{100};
constexpr std::chrono::milliseconds expiry_period{200};

}  // namespace

struct Nodes::Link {
  explicit Link(client::Loop& loop) : connection(loop) {}
  client::Connection connection;
  bool dialling = true;
  std::vector<Id> waiting;  // for the dial
  std::size_t calls = 0;
  std::size_t unanswered = 0;
};

struct Nodes::Call final : client::CallHandler, std::enable_shared_from_this<Call> {
  void begin(const Metadata& with) {
    started = link->connection.start(path, std::exchange(frames, {}), unary, *this, with);
  }
  void on_message(std::string_view message) override {
    if (unary) return void(answer = message);
    shared_from_this()->hear(message);  // the listener may close the stream
  }
  void on_end(const client::Status& status) override { nodes->end(id, {status.code, status.message}); }

  Nodes* nodes = nullptr;
  Id id = 0;
  std::shared_ptr<Link> link;
  std::string_view path;
  std::string frames;  // until it begins
  Metadata metadata;   // likewise
  bool unary = true;
  client::CallId started = client::CallId::none;
  client::Time deadline = client::Time::max();
  std::optional<std::string> answer;
  std::function<void(std::string_view)> hear;
  Done done;
};

Nodes::Nodes(client::Loop& loop, client::Options options)
    : loop_(loop),
      options_(std::move(options)),
      nodes_(options_.endpoints.size()),
      terms_(nodes_.size()),
      expiry_(loop.every(expiry_period, [this] { expire(); })) {}

// What a callback owns may close streams as it is destroyed.
Nodes::~Nodes() {
  timers_.clear();
  while (!calls_.empty()) close(calls_.begin()->first);
}

std::expected<std::shared_ptr<Nodes::Link>, std::string> Nodes::link_to(std::size_t node) {
  auto& links = nodes_[node].links;
  std::erase_if(links, [](const auto& link) { return !link->dialling && !link->connection.open(); });
  for (const auto& link : links) {
    if (link->calls < calls_per_link) return link;
  }
  if (links.size() == most_links) return std::unexpected("too many open calls");
  if (client::Clock::now() < nodes_[node].redial_at) return std::unexpected(nodes_[node].failure);
  auto link = links.emplace_back(std::make_shared<Link>(loop_));
  link->connection.limit_messages(most_message_bytes);
  link->connection.connect(options_.endpoints[node], options_.dial_timeout,
                           [this, node, weak = std::weak_ptr(link)](const client::Status& status) {
                             if (const auto held = weak.lock()) dialled(node, *held, status);
                           });
  return link;
}

void Nodes::dialled(std::size_t node, Link& link, const client::Status& status) {
  link.dialling = false;
  if (status.ok()) {
    link.connection.keep_alive(options_.keep_alive_time, options_.keep_alive_timeout);
  } else {
    if (nodes_[node].failure.empty()) spdlog::warn("{}", status.message);
    nodes_[node].redial_at = client::Clock::now() + redial_pause;
  }
  nodes_[node].failure = status.message;
  for (const Id id : std::exchange(link.waiting, {})) {
    if (!status.ok()) end(id, {Code::unavailable, status.message});
    if (const auto at = calls_.find(id); at != calls_.end()) at->second->begin(at->second->metadata);
  }
}

Nodes::Call& Nodes::start(std::size_t node, const Request& request, bool unary, Done done) {
  Call& call = *calls_.emplace(++last_id_, std::make_shared<Call>()).first->second;
  call.nodes = this;
  call.id = last_id_;
  call.done = std::move(done);
  const auto link = link_to(node);
  if (!link) {
    after({}, [this, id = call.id, why = link.error()] { end(id, {Code::unavailable, why}); });
    return call;
  }
  call.link = *link;
  ++call.link->calls;
  call.path = request.path;
  call.frames = client::frame(request.message);
  call.unary = unary;
  if (call.link->dialling) {
    call.metadata = request.metadata;
    call.link->waiting.push_back(call.id);
  } else {
    call.begin(request.metadata);
  }
  return call;
}

void Nodes::ask(std::size_t node, const Request& request, Span patience, Done done) {
  start(node, request, true, std::move(done)).deadline = client::Clock::now() + patience;
}

Nodes::Id Nodes::open(std::size_t node, const Request& request,
                      std::function<void(std::string_view)> on_message, Done on_end) {
  Call& call = start(node, request, false, std::move(on_end));
  call.hear = std::move(on_message);
  return call.id;
}

void Nodes::send(Id stream, std::string_view message) {
  const auto at = calls_.find(stream);
  if (at == calls_.end()) return;
  Call& call = *at->second;
  if (call.started == client::CallId::none) return void(call.frames += client::frame(message));
  call.link->connection.send(call.started, client::frame(message), false);
}

void Nodes::close(Id stream) {
  const auto taken = calls_.extract(stream);
  if (!taken || !taken.mapped()->link) return;
  --taken.mapped()->link->calls;
  taken.mapped()->link->connection.cancel(taken.mapped()->started);
}

void Nodes::end(Id id, Status status) {
  const auto at = calls_.find(id);
  if (at == calls_.end()) return;
  const auto call = at->second;
  close(id);
  if (status.ok() && call->answer) return call->done(std::move(*call->answer));
  if (status.ok()) status = {Code::unavailable, "the call ended without an answer"};
  call->done(std::unexpected(std::move(status)));
}

void Nodes::expire() {
  const auto now = client::Clock::now();
  std::vector<Id> late;
  for (const auto& [id, call] : calls_) {
    if (call->deadline > now) continue;
    late.push_back(id);
    if (call->link && ++call->link->unanswered == most_unanswered)
      call->link->connection.close("too many requests went unanswered");
  }
  for (const Id id : late) end(id, {Code::unavailable, "no answer in time"});
}

void Nodes::after(Span delay, std::function<void()> then) {
  const Id id = ++last_id_;
  timers_[id] = loop_.after(delay, [this, id, then = std::move(then)] {
    timers_.erase(id);
    then();
  });
}

std::int64_t Nodes::vouched(std::vector<std::int64_t> values) const {
  std::ranges::sort(values, std::greater());
  return values.size() < witnesses() ? 0 : values[witnesses() - 1];
}

void Nodes::note_dissent(std::size_t node) {
  if (std::has_single_bit(++nodes_[node].dissents))
    spdlog::warn("{} contradicts the agreed result of a batch ({} so far)", name(node), dissents(node));
}

}  // namespace quorate::proxy
