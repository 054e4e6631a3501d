#include "observatory/port_trials.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "cluster/pool.h"
#include "cluster/shard_groups.h"
#include "net/dial.h"
#include "observatory/logbook.h"
#include "runtime/clock.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

constexpr std::string_view trial_mark = "quorate keyspace ";
constexpr std::string_view trial_end = "\n.\n";
constexpr auto trial_limit = 6s;  // a read that finds no quorum fails after five seconds
constexpr auto retry_trial_after = 2s;
constexpr std::size_t most_trials_at_once = 64;  // a pool with more keyspaces tries them in turn

// One connection. It ends with a problem, or with an empty text.
class PortTrial : public std::enable_shared_from_this<PortTrial> {
 public:
  PortTrial(boost::asio::io_context& io, std::string keyspace, std::function<void(std::string)> done)
      : io_(io), timer_(io), keyspace_(std::move(keyspace)), done_(std::move(done)) {}

  // Without `asks`, it is enough that the port takes the connection.
  void start(const net::Address& address, const std::shared_ptr<tls::Context>& tls, bool asks) {
    timer_.expires_after(trial_limit);
    timer_.async_wait([self = shared_from_this()](boost::system::error_code cancelled) {
      if (!cancelled) self->end("it takes the connection, but does not answer");
    });
    net::dial(
        io_, address, 5s, tls,
        [self = shared_from_this(), asks](std::expected<std::unique_ptr<net::Stream>, std::string> stream) {
          if (!stream) return self->end("it takes no connection: " + stream.error());
          self->stream_ = std::move(*stream);
          asks && self->done_ ? self->ask() : self->end("");
        });
  }

 private:
  void ask() {
    request_ = fmt::format("GET {} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n", trial_path);
    stream_->write({boost::asio::buffer(request_)},
                   [self = shared_from_this()](boost::system::error_code, std::size_t) {});
    read();
  }

  void read() {
    stream_->read_some(buffer_.data(), buffer_.size(),
                       [self = shared_from_this()](boost::system::error_code error, std::size_t size) {
                         self->answer_.append(self->buffer_.data(), error ? 0 : size);
                         const bool over = error || self->answer_.contains(trial_end) ||
                                           self->answer_.size() > self->buffer_.size();
                         over ? self->end(self->verdict()) : self->read();
                       });
  }

  [[nodiscard]] std::string verdict() const {
    if (answer_.empty()) return "it closes the connection without an answer";
    const std::size_t mark = answer_.find(trial_mark);
    if (mark == std::string::npos) return "another program answers there";
    std::string_view rest = std::string_view(answer_).substr(mark + trial_mark.size());
    const std::string name(rest.substr(0, rest.find('\n')));
    if (name != keyspace_) return "keyspace " + one_line(name) + " answers there instead";
    rest.remove_prefix(std::min(rest.size(), name.size() + 1));
    return one_line(std::string(rest.substr(0, rest.find('\n'))));
  }

  void end(std::string problem) {
    timer_.cancel();
    if (stream_) stream_->close();
    if (const auto done = std::exchange(done_, nullptr)) done(std::move(problem));
  }

  boost::asio::io_context& io_;
  boost::asio::steady_timer timer_;
  std::string keyspace_;
  std::function<void(std::string)> done_;
  std::unique_ptr<net::Stream> stream_;
  std::string request_;
  std::string answer_;
  std::array<char, 4096> buffer_{};
};

}  // namespace

std::string trial_answer(const std::string& keyspace, const std::string& problem) {
  return fmt::format("{}{}\n{}{}", trial_mark, keyspace, problem, trial_end);
}

PortTrials::PortTrials(runtime::Node& node, const cluster::Pool* pool, const Config& config,
                       const Logbook& logbook)
    : node_(node), pool_(pool), config_(config), logbook_(logbook), timer_(node.context()) {}

void PortTrials::follow_keyspaces() {
  std::map<std::string, Port> before = std::exchange(ports_, {});
  const auto keep = [&](const std::string& name) { ports_.try_emplace(name, before[name]); };
  for (const Keyspace& keyspace : config_.keyspaces) keep(keyspace.name);
  if (pool_ == nullptr) return;
  for (const auto& [serial, row] : pool_->atlas().keyspaces()) {
    if (serial != cluster::directory_serial && !cluster::ShardGroup::of(row.spec)) keep(row.spec.name);
  }
}

std::expected<Keyspace, std::string> PortTrials::settings_of(const std::string& name) const {
  const cluster::KeyspaceRow* row = pool_ != nullptr ? pool_->atlas().keyspace_named(name) : nullptr;
  if (row != nullptr) return keyspace_of(row->spec, config_);
  return *std::ranges::find(config_.keyspaces, name, &Keyspace::name);
}

void PortTrials::run(std::function<void()> done) {
  follow_keyspaces();
  std::vector<std::pair<Instant, std::string>> due;
  for (const auto& [name, port] : ports_) {
    const bool failed = !port.problem.problem.empty();
    if (!port.pending && (failed || port.tried < runtime::now() - retry_trial_after))
      due.emplace_back(port.tried, name);
  }
  std::ranges::sort(due);
  for (const auto& [tried, name] : due) {
    if (pending_ < most_trials_at_once) begin(name);
  }
  if (pending_ == 0) return done();
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  timer_.expires_after(1s);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired()) return;
    for (const auto& each : std::exchange(waiting_, {})) each();
  });
}

void PortTrials::begin(const std::string& name) {
  Port& port = ports_.at(name);
  port.tried = runtime::now();
  const auto keyspace = settings_of(name);
  if (!keyspace) {
    port.problem = {.keyspace = name, .problem = "its settings do not work there: " + keyspace.error()};
    return;
  }
  const auto listened =
      std::ranges::find_if(keyspace->listen, [](const auto& each) { return each.port != 0; });
  if (listened == keyspace->listen.end() || keyspace->hidden) {
    port.problem = {};
    return;
  }
  net::Address address = *listened;
  if (address.host == "0.0.0.0" || address.host == "localhost") address.host = "127.0.0.1";
  if (address.host == "::") address.host = "::1";
  // The node has no certificate of a client. It can only see that such a port is there, and who is behind it.
  const bool asks = !address.tls || !keyspace->tls || !keyspace->tls->demands_certificates();
  if (!asks) address.tls = false;
  if (address.tls && !tls_) {
    tls::Settings settings;
    settings.verify = false;  // it dials itself, and sends no secret
    if (auto context = tls::Context::open(tls::Side::client, std::move(settings))) tls_ = *std::move(context);
  }
  const bool relayed = logbook_.subject(name) == nullptr;
  const bool unserved = !asks && relayed && logbook_.replica(name) != nullptr && !config_.site.witness &&
                        !keyspace->far.witness && !logbook_.replica(name)->learner();
  port.pending = true;
  ++pending_;
  auto ended = [this, alive = std::weak_ptr(alive_), name, url = net::to_url(*listened), relayed,
                unserved](std::string problem) {
    if (problem.empty() && unserved) problem = "the node holds a replica, but does not serve it";
    if (!alive.expired()) end(name, {name, url, std::move(problem), relayed});
  };
  std::make_shared<PortTrial>(node_.context(), name, std::move(ended))->start(address, tls_, asks);
}

void PortTrials::end(const std::string& name, dashboard::PortProblem problem) {
  if (const auto port = ports_.find(name); port != ports_.end()) {
    port->second.pending = false;
    port->second.problem = std::move(problem);
  }
  if (--pending_ != 0) return;
  timer_.cancel();
  for (const auto& each : std::exchange(waiting_, {})) each();
}

void PortTrials::add_to(dashboard::Report& report) const {
  report.tries_ports = true;
  for (const auto& [name, port] : ports_) {
    if (!port.problem.problem.empty()) report.port_problems.push_back(port.problem);
    if (port.pending || port.tried == Instant::min()) ++report.ports_untried;
  }
}

}  // namespace quorate::server
