#include "consul/api/port.h"

#include <algorithm>
#include <cctype>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/container/static_vector.hpp>
#include <fmt/format.h>

#include "backup/sender.h"
#include "consul/api/json_out.h"
#include "consul/api/text.h"
#include "consul/api/views.h"
#include "http/grpc.h"

namespace quorate::api::consul {
namespace {

constexpr Duration usual_wait = 5min;
constexpr Duration longest_wait = 10min;
constexpr std::size_t most_backups = 4;

Reply failure_reply(replica::Failure failure) {
  using replica::Failure;
  const auto reply = [](int status, std::string_view words) { return Reply{status, Bytes::literal(words)}; };
  if (failure == Failure::no_leader) return reply(500, "No cluster leader");
  if (failure == Failure::overloaded) return reply(429, "Too many requests are in progress; try again");
  if (failure == Failure::invalid) return reply(413, "The request is too large for the log");
  return reply(500, "No cluster leader answered in time; a write may still take effect");
}

int status_of(model::Fault fault) {
  if (fault == model::Fault::denied) return 403;
  return fault == model::Fault::not_found ? 404 : fault == model::Fault::malformed ? 400 : 500;
}

std::string_view token_of(const http::Exchange& exchange, const Request& request) {
  if (const auto token = request.get("token"); !token.empty()) return token;
  if (const auto token = exchange.header("x-consul-token"); !token.empty()) return token;
  const std::string_view field = exchange.header("authorization");
  constexpr std::string_view scheme = "bearer ";
  if (!model::same_name(field.substr(0, scheme.size()), scheme)) return {};
  return field.substr(std::min(field.find_first_not_of(' ', scheme.size()), field.size()));
}

// All that the answer to a read depends on.
std::string view_key(const Request& request, const Read& read, const Agent& agent) {
  std::string key;
  const auto add = [&key](std::string_view part) {
    key.append(std::to_string(part.size())).append(":").append(part);
  };
  add(request.path);
  add(request.caller ? request.caller->secret : "");
  add(read.kind != Read::Kind::replicated || request.get("near") == "_agent" ? agent.settings.node.name : "");
  for (const auto& [name, value] : request.parameters) {
    constexpr std::string_view of_the_call[] = {"index", "wait",  "stale", "consistent", "cached",
                                                "dc",    "token", "hash",  "pretty"};
    if (std::ranges::count(of_the_call, name) == 0) add(name), add(value);
  }
  return key;
}

}  // namespace

class Port::Call final : public http::Receiver, private Views::Waiter {
 public:
  Call(Port& port, http::Exchange& exchange) : port_(port), exchange_(&exchange) {}

  void body(std::string_view chunk) override {
    if (body_.size() + chunk.size() > port_.most_body_bytes_)
      return send({413, Bytes::copy(fmt::format("Request body too large, max size: {} bytes",
                                                port_.most_body_bytes_))});
    body_.append(chunk);
  }

  void body_end() override {
    if (exchange_ == nullptr || exchange_->responded()) return;
    exchange_->clear_deadline();
    guarded([this] {
      request_ = Request::of(exchange_->method(), exchange_->target());
      request_.body = std::move(body_);
      request_.caller = port_.agent_.settings.caller(token_of(*exchange_, request_));
      request_.wants_text = exchange_->header("accept").starts_with("text/plain");
      agent_ = port_.agent_at(exchange_->relayed_by());
      if (agent_ != nullptr && !may_lag()) return plan();
      if (backend().leaderless_since()) return plan_again();
      backend().read(replicated_log::ReadMode::lease,
                     [self = boost::intrusive_ptr(this)](const replica::Outcome<Index>&) {
                       if (self->exchange_ != nullptr) self->guarded([&] { self->plan_again(); });
                     });
    });
  }

  void deliver(const Reply& reply) { send(reply); }
  [[nodiscard]] bool allows_stale() const { return stale_; }

  // A wait is over. A node that has lost the others must not say that nothing has changed.
  void deadline() override {
    if (!read_) return send({408, Bytes::literal("The request's body did not arrive in time")});
    port_.views_->leave(*this);
    after_index_ = 0;
    after_hash_.clear();
    when_current(&Call::answer_read);
  }

  void writable() override {
    if (backup_) backup_->resume();
  }

  void closed() override {
    port_.views_->leave(*this);
    if (backup_) --port_.backups_;
    backup_.reset();
    exchange_ = nullptr;
  }

 private:
  Backend& backend() { return port_.agent_.backend; }

  void wake(const Reply& reply) override {
    port_.woken_.emplace_back(this, reply);
    if (port_.woken_.size() == 1) port_.answer_woken_soon();
  }
  void made(const Reply& reply) override { answer_or_wait(awaited_, reply, false); }

  // An agent shows at once what it was told. But a client agent's last connection may have gone to another
  // server.
  [[nodiscard]] bool may_lag() const {
    return agent_->relayed && request_.path.starts_with("/v1/agent/") &&
           (request_.method == "GET" || request_.path.contains("/maintenance"));
  }

  void plan() {
    Plan made = plan_for(*agent_, request_);
    request_.body = std::string();
    if (!std::holds_alternative<Reply>(made)) refuse_expired_token();
    std::visit([this](auto& each) { carry_out(std::move(each)); }, made);
  }

  void plan_again() {
    agent_ = port_.agent_at(exchange_->relayed_by());
    if (agent_ == nullptr) fail(500, "This agent is not in the catalog yet; try again");
    plan();
  }

  template <class Step>
  void guarded(Step step) {
    try {
      step();
    } catch (const Reply& refusal) {
      send(refusal);
    }
  }

  void refuse_expired_token() {
    if (request_.caller && port_.agent_.has_expired(request_.caller->secret)) fail(403, "ACL not found");
  }

  void carry_out(const Reply& reply) { send(reply); }

  // A write that will be refused stays out of the log. But this replica may not have heard of a new token or
  // policy yet, so only a current state may refuse.
  void carry_out(Write write) {
    answer_write_ = std::move(write.answer);
    model::Command command{std::move(write.operation), request_.caller};
    if (!backend().model().foreseen_refusal(command)) return propose(command);
    backend().read(replicated_log::ReadMode::quorum,
                   [self = boost::intrusive_ptr(this),
                    command = std::move(command)](const replica::Outcome<Index>& current) {
                     if (self->exchange_ == nullptr) return;
                     if (!current) return self->send(failure_reply(current.error()));
                     const auto refusal = self->backend().model().foreseen_refusal(command);
                     refusal ? self->written(*refusal) : self->propose(command);
                   });
  }

  void propose(const model::Command& command) {
    backend().propose(model::encode(command),
                      [self = boost::intrusive_ptr(this)](replica::Outcome<Bytes> outcome) {
                        if (self->exchange_ == nullptr) return;
                        outcome ? self->written(model::decode_result(*outcome))
                                : self->send(failure_reply(outcome.error()));
                      });
  }

  void written(const model::Result& result) {
    if (result.fault != model::Fault::none) return send({status_of(result.fault), Bytes::copy(result.why)});
    guarded([&] { send(answer_write_(result)); });
  }

  void carry_out(Read read) {
    const bool local = read.kind == Read::Kind::local;
    stale_ = local || request_.has("stale") || request_.has("cached");
    if (!local && stale_ && request_.has("consistent"))
      fail(400, "Cannot specify ?stale or ?cached with ?consistent, conflicting semantics.");
    const auto index = request_.get("index").empty() ? 0 : number_in(request_.get("index"));
    const auto wait = request_.get("wait").empty() ? usual_wait : duration_in(request_.get("wait"));
    if (!wait) fail(400, "Invalid wait time");
    if (!index) fail(400, "Invalid index");
    if (read.kind == Read::Kind::replicated) after_index_ = *index;
    if (local) after_hash_ = request_.get("hash");
    wait_ = *wait <= 0s ? usual_wait : std::min(*wait, longest_wait);
    read_ = std::move(read);
    when_current(&Call::answer_read);
  }

  void carry_out(Backup) {
    stale_ = request_.has("stale");
    when_current(&Call::begin_backup);
  }

  void carry_out(ServerChange change) {
    change_ = std::make_unique<ServerChange>(std::move(change));
    when_current(&Call::change_server);
  }

  void change_server() {
    guarded([this] {
      const auto may = backend().model().authorizer(request_.caller);
      require(may && may->writes(model::Resource::operator_));
      backend().change_server(*change_, [self = boost::intrusive_ptr(this)](const auto& changed) {
        self->send(changed ? Reply() : Reply{500, Bytes::copy(changed.error())});
      });
    });
  }

  void when_current(void (Call::*next)()) {
    // A token that is not known here may be newer than this node's state.
    const bool unknown_token =
        !backend().leaderless_since() && !backend().model().authorizer(request_.caller);
    const bool of_agent = read_ && read_->kind == Read::Kind::local;
    if (stale_ && !unknown_token && (backend().caught_up() || (of_agent && read_->topic == model::Topic())))
      return (this->*next)();
    using replicated_log::ReadMode;
    backend().read(request_.has("consistent") ? ReadMode::quorum : ReadMode::lease,
                   [self = boost::intrusive_ptr(this), next](const replica::Outcome<Index>& outcome) {
                     if (self->exchange_ == nullptr) return;
                     outcome ? ((*self).*next)() : self->send(failure_reply(outcome.error()));
                   });
  }

  void answer_read() {
    if (read_->kind != Read::Kind::replicated) {
      const Reply reply = render(backend().model(), *read_, request_.caller);
      if (after_hash_.empty() || reply.hash != after_hash_) return send(reply);
      after_index_ = reply.index;
    }
    const std::string key = view_key(request_, *read_, *agent_);
    const bool shared = port_.views_->has(key);
    const Reply* reply = port_.views_->look(key, *read_, request_.caller);
    reply != nullptr ? answer_or_wait(key, *reply, shared) : port_.views_->await(awaited_ = key, *this);
  }

  void answer_or_wait(const std::string& key, const Reply& reply, bool shared) {
    if (reply.index > after_index_ || reply.status == 403 || port_.stopping_) {
      if (shared || reply.body.size() <= http::Backlog::small || !port_.backlog->full()) return send(reply);
      return send({429, Bytes::literal("Too many answers wait for their clients to read them; try again")});
    }
    port_.views_->wait(key, after_index_, *this);
    // As in Consul, up to a sixteenth more: clients that began together do not come back together.
    const Duration spread = wait_ / 16 / 1024 * static_cast<int>(port_.requests_ * 633 % 1024);
    exchange_->set_deadline(http::Clock::now() + wait_ + spread);
  }

  void begin_backup() {
    guarded([this] {
      const auto may = backend().model().authorizer(request_.caller);
      require(may && may->writes(model::Resource::acl));  // it holds every token
      if (port_.backups_ == most_backups) fail(429, "Too many snapshots are being taken at this node");
      ++port_.backups_;
      backup_ = std::make_unique<backup::Sender>(backend().backup_file(stale_), backup::sink_of(exchange_));
      backup_->resume();
    });
  }

  void send(const Reply& reply) {
    if (exchange_ == nullptr || exchange_->responded()) return;
    const boost::intrusive_ptr alive(this);
    exchange_->clear_deadline();
    const bool json = std::string_view(reply.type) == Reply::json;
    const Bytes body =
        json && request_.has("pretty") ? Bytes::adopt(indented(reply.body.view())) : reply.body;
    boost::container::static_vector<http::Field, 12> fields;
    // Scripts look for Consul's spelling of a name. HTTP/2 allows only lower case.
    const auto add = [&fields, old = exchange_->version() == http::Version::http1](
                         std::string_view name, std::string_view lower, std::string_view value) {
      if (!value.empty()) fields.push_back({old ? name : lower, value});
    };
    const std::string length = std::to_string(body.size());
    fields.push_back({"content-length", length});
    add("Content-Type", "content-type", body.empty() ? "" : reply.type);
    if (!json && !body.empty()) {  // it may hold what a client wrote: no browser is to take it for a page
      add("X-Content-Type-Options", "x-content-type-options", "nosniff");
      add("Content-Security-Policy", "content-security-policy", "sandbox");
    }
    add("Allow", "allow", reply.allow);
    add("Location", "location", reply.location);
    add("X-Consul-ContentHash", "x-consul-contenthash", reply.hash);
    const std::string index = std::to_string(reply.index);
    const auto since = backend().leaderless_since();
    const std::string silence = std::to_string(since ? (http::Clock::now() - *since) / 1ms : 0);
    if (reply.index != 0) {
      add("X-Consul-Index", "x-consul-index", index);
      add("X-Consul-Knownleader", "x-consul-knownleader", since ? "false" : "true");
      add("X-Consul-Lastcontact", "x-consul-lastcontact", silence);
    }
    exchange_->expect_reader();
    exchange_->respond(reply.status, {fields.data(), fields.size()}, body.empty());
    if (body.empty() || exchange_ == nullptr) return;
    exchange_->write(http::Piece(body));
    if (exchange_ != nullptr) exchange_->finish();
  }

  Port& port_;
  http::Exchange* exchange_;      // null once it is closed
  const Agent* agent_ = nullptr;  // that the client has asked
  std::string body_;
  Request request_;
  std::function<Reply(const model::Result&)> answer_write_;
  std::optional<Read> read_;
  bool stale_ = false;
  std::uint64_t after_index_ = 0;  // the read waits for a larger one
  std::string after_hash_;
  std::string awaited_;  // the key of an answer that is made in steps
  Duration wait_{};
  std::unique_ptr<backup::Sender> backup_;
  std::unique_ptr<ServerChange> change_;
};

Port::Port(boost::asio::io_context& io, Backend& backend, Settings settings, http::Access::Rules rules,
           std::size_t answer_bytes, http::Handler& grpc)
    : io_(io),
      agent_{backend, std::move(settings)},
      access_(std::move(rules)),
      grpc_(grpc),
      views_(
          std::make_unique<Views>(io, backend.model(), std::min<std::size_t>(answer_bytes / 4, 64U << 20U))),
      most_body_bytes_(2 * agent_.settings.max_value_bytes + (1U << 20U)) {
  backlog->limit = answer_bytes;
}

Port::~Port() = default;

void Port::handle(http::Exchange& exchange) {
  if (!exchange.path().starts_with("/v1/") &&
      (exchange.path().starts_with("/envoy.") || exchange.path() == "/place" ||
       http::grpc::is_grpc(exchange.header("content-type"))))
    return grpc_.handle(exchange);
  if (access_.answered(exchange, exchange.method() == "GET" ? http::Stake::answer : http::Stake::effect))
    return;
  ++requests_;
  exchange.accept(http::ReceiverPtr(new Call(*this, exchange)));
  if (exchange.version() == http::Version::http2)
    exchange.set_deadline(http::Clock::now() + 60s);  // for its body
}

// A node that has been taken out of the catalog joins again, and is what it was until then.
const Agent* Port::agent_at(NodeId node) {
  if (node.none()) return &agent_;
  auto known = relaying_.find(node);
  const model::Host* host = agent_.catalog().host_with_id(uuid_of(agent_.settings.cluster, node.value));
  if (host != nullptr && host->node.agent == node) {
    if (known == relaying_.end())
      known = relaying_.emplace(node, Agent{agent_.backend, agent_.settings, true}).first;
    if (known->second.settings.node != host->node) known->second.settings.node = host->node;
  }
  return known == relaying_.end() ? nullptr : &known->second;
}

// A few answers leave before the next ones are copied. So they use the same memory, the first clients do not
// wait for the last, and the node serves others in between.
void Port::answer_woken_soon() {
  boost::asio::post(io_, [this, alive = std::weak_ptr(alive_)] {
    constexpr int answers_in_a_turn = 64;
    if (alive.expired()) return;
    for (int i = 0; i < answers_in_a_turn && !woken_.empty(); ++i) {
      woken_.front().first->deliver(woken_.front().second);
      woken_.pop_front();
    }
    if (!woken_.empty()) answer_woken_soon();
  });
}

void Port::end_waiting_reads() {
  const std::size_t first = woken_.size();
  views_->wake_all();
  for (std::size_t at = first; at < woken_.size(); ++at) {
    if (!woken_[at].first->allows_stale()) woken_[at].second = failure_reply(replica::Failure::no_leader);
  }
}

void Port::stop() {
  stopping_ = true;
  views_->wake_all();
}

Port::Counts Port::counts() const { return {requests_, views_->renderings(), views_->waiting()}; }

}  // namespace quorate::api::consul
