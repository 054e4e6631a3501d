#include "quorate/pool.h"

#include <algorithm>
#include <random>

#include "cluster/pool.h"
#include "core/codec.h"
#include "core/one_line.h"
#include "joining/marks.h"
#include "joining/porter.h"
#include "quorate/detail/archive.h"
#include "quorate/detail/exception.h"
#include "quorate/detail/host.h"
#include "quorate/detail/pool_config.h"
#include "registry/registry.h"

namespace quorate {
namespace {

using cluster::Asked;
using cluster::Atlas;
using embedding::Errand;
using embedding::invalid;
using embedding::Reply;

std::unexpected<Error> refused(const cluster::Refusal& refusal, Error::Code if_not_final) {
  return std::unexpected(Error{refusal.final ? Error::Code::invalid : if_not_final, refusal.words});
}

Result<cluster::Serial> serial_of(const Atlas& atlas, const std::string& name) {
  const cluster::KeyspaceRow* row = atlas.keyspace_named(name);
  if (row != nullptr && row->serial != cluster::directory_serial) return row->serial;
  return invalid("there is no keyspace '" + one_line(name) + "'");
}

Result<> check_protocol(const std::string& name) {
  const auto protocol = registry::find(name);
  if (!protocol) return invalid(protocol.error());
  if ((*protocol)->faults == FaultModel::byzantine)
    return invalid("a pool trusts its nodes, so its keyspaces can not run " + name);
  return {};
}

PoolStatus status_of(const cluster::Pool& pool, const cluster::Survey::Loads& loads) {
  const Atlas& atlas = pool.atlas();
  const auto name_of = [&](NodeId id) {
    return atlas.has(id) ? atlas.node(id)->machine.name : std::string();
  };
  PoolStatus status;
  for (const auto& [id, row] : atlas.nodes()) {
    if (name_of(id).empty()) continue;  // removed, or a founder that has not spoken yet
    const auto address =
        net::parse_address(row.machine.peer_urls.empty() ? "" : row.machine.peer_urls.front());
    status.nodes[name_of(id)] = {row.machine.zone, address ? net::to_string(*address) : "",
                                 pool.pulse().alive(id), row.duty == cluster::Duty::active};
  }
  const auto leaders = cluster::leaders_in(loads);
  for (const auto& [serial, row] : atlas.keyspaces()) {
    PoolStatus::Keyspace keyspace{
        {row.spec.name, row.spec.model, row.runs, row.spec.replicas}, {}, {}, row.moving()};
    for (const cluster::Seat& seat : row.seats) {
      const auto node = status.nodes.find(name_of(atlas.node_of(seat.id)));
      if (node == status.nodes.end()) continue;
      ++node->second.replicas;
      if (seat.stage == cluster::Stage::voting) keyspace.nodes.push_back(node->first);
    }
    if (const auto led = leaders.find(serial); led != leaders.end())
      keyspace.leader = name_of(led->second.first);
    if (serial != cluster::directory_serial) status.keyspaces[row.spec.name] = std::move(keyspace);
  }
  return status;
}

}  // namespace

class Pool::Running final : private cluster::Listener {
 public:
  using Wish = std::function<Result<cluster::Change>(const Atlas&)>;

  ~Running() override { host.stop(); }

  Result<> start(const PoolOptions& options, embedding::PoolConfig config) {
    directory_ = options.directory;
    patience_ = options.request_timeout;
    config.node.recall = cluster::Pool::recall(config.pool);
    config.node.participants.push_back(
        {cluster::Pool::group,
         [this, &config](runtime::Node& node, KeyspaceId id, const Recovered& recovered) {
           auto made = std::make_unique<cluster::Pool>(node, id, config.pool, recovered);
           pool = made.get();
           return made;
         }});
    const auto node = host.open(std::move(config.directory), std::move(config.node));
    if (!node) return std::unexpected(node.error());
    node_ = *node;
    is_witness_ = options.witness;
    pool->listen(this);
    if (pool->founded()) changed();
    porter_.emplace(**node, *pool,
                    joining::Terms{.policy = joining::policy_of({}, !options.ca_file.empty()),
                                   .token_source = "Pool::token() gives it"});
    host.start([this] { porter_.reset(); });
    return {};
  }

  // A keyspace that this node does not know may be new. `at`, if given, is where to ask, and gets who has
  // answered.
  std::future<Result<std::string>> route(std::string name, Asked::Kind kind, Bytes request,
                                         NodeId* at = nullptr) {
    return host.submit<std::string>(
        [=, this, name = std::move(name), request = std::move(request)](Reply<std::string> reply) {
          route_now(name, kind, request, at, std::move(reply));
        });
  }

  std::future<Result<std::string>> read_stale(std::string name, Duration stale, Bytes request) {
    return host.submit<std::string>([=, this, name = std::move(name),
                                     request = std::move(request)](Reply<std::string> reply) {
      if (stale < 0ms || stale > 1h) return reply.set(invalid("stale must be between 0 and 1 hour"));
      const cluster::KeyspaceRow* row = pool->atlas().keyspace_named(name);
      runtime::Keyspace* local =
          row != nullptr && row->serial != cluster::directory_serial ? pool->replica(row->serial) : nullptr;
      const cluster::Seat* seat = local != nullptr ? row->seat(local->self()) : nullptr;
      if (seat == nullptr || seat->stage != cluster::Stage::voting || is_witness_)
        return route_now(name, Asked::Kind::query, request, nullptr, std::move(reply));
      // The keyspace's own reactor reads, so that the others need not stand still.
      local->lane().run([node = node_, id = local->id(), stale, request, reply = std::move(reply)]() mutable {
        runtime::Keyspace* still = node->find(id);
        if (still == nullptr) return reply.fail(replica::Failure::no_leader);
        still->read_stale(stale, [still, request,
                                  reply = std::move(reply)](const replica::Outcome<Index>& fresh) mutable {
          fresh ? reply.set(embedding::from_guest(still->model().query(request))) : reply.fail(fresh.error());
        });
      });
    });
  }

  void route_now(const std::string& name, Asked::Kind kind, const Bytes& request, NodeId* at,
                 Reply<std::string> reply) {
    auto go = [=, this,
               reply = std::move(reply)](const std::expected<void, cluster::Refusal>& fresh) mutable {
      if (!fresh) return reply.set(refused(fresh.error(), Error::Code::unavailable));
      const auto serial = serial_of(pool->atlas(), name);
      if (!serial) return reply.set(std::unexpected(serial.error()));
      pool->route({*serial, kind, request, patience_, at != nullptr ? *at : NodeId()},
                  [at, reply = std::move(reply)](const replica::Outcome<Bytes>& result, NodeId by) mutable {
                    if (at != nullptr && result) *at = by;
                    result ? reply.set(embedding::from_guest(*result)) : reply.fail(result.error());
                  });
    };
    pool->atlas().keyspace_named(name) != nullptr ? go({}) : pool->refresh(std::move(go));
  }

  // The wish sees every change that was done before the call. Gives the token as it is afterwards.
  Result<std::string> change(const Wish& wish) {
    return host
        .submit<std::string>([&](Reply<std::string> reply) {
          pool->refresh([&, reply = std::move(reply)](
                            const std::expected<void, cluster::Refusal>& fresh) mutable {
            if (!fresh) return reply.set(refused(fresh.error(), Error::Code::unavailable));
            auto wanted = wish(pool->atlas());
            if (!wanted) return reply.set(std::unexpected(wanted.error()));
            pool->change(*std::move(wanted), [this, reply = std::move(reply)](
                                                 const std::expected<void, cluster::Refusal>& done) mutable {
              done ? reply.set(pool->atlas().head().token)
                   : reply.set(refused(done.error(), Error::Code::timed_out));
            });
          });
        })
        .get();
  }

  Result<> apply(const Wish& wish) {
    const auto done = change(wish);
    return done ? Result<>() : std::unexpected(done.error());
  }

  Result<> amend(const std::string& keyspace, cluster::Amend amend) {
    return apply([&](const Atlas& atlas) -> Result<cluster::Change> {
      const auto serial = serial_of(atlas, keyspace);
      if (!serial) return std::unexpected(serial.error());
      amend.serial = *serial;
      return amend;
    });
  }

  Result<> set_duty(const std::string& node, cluster::Duty duty) {
    return apply([&](const Atlas& atlas) -> Result<cluster::Change> {
      const cluster::NodeRow* row = node.empty() ? nullptr : atlas.node_named(node);
      if (row == nullptr) return invalid("there is no node '" + one_line(node) + "'");
      return cluster::SetDuty{row->id, duty};
    });
  }

  [[nodiscard]] Result<> check(const KeyspaceOptions& keyspace) const {
    if (!machines.contains(keyspace.machine))
      return invalid("there is no state machine '" + one_line(keyspace.machine) + "'");
    return check_protocol(keyspace.protocol);
  }

  Result<> create(const KeyspaceOptions& keyspace, bool restored) {
    if (auto checked = check(keyspace); !checked) return checked;
    return apply([&](const Atlas& atlas) {
      return cluster::Create{{keyspace.name, keyspace.machine, keyspace.protocol, 0, keyspace.replicas,
                              embedding::settings_of(atlas.head(), restored)}};
    });
  }

  // For a command that may take effect twice.
  Result<> insist(const std::string& keyspace, Errand errand, std::string_view bytes) {
    constexpr int tries = 4;
    for (int tried = 1;; ++tried) {
      const auto done = route(keyspace, Asked::Kind::command, embedding::for_guest(errand, bytes)).get();
      if (done) return {};
      if (tried == tries || done.error().code == Error::Code::invalid) return std::unexpected(done.error());
    }
  }

  Result<> save(const std::string& keyspace, embedding::ArchiveWriter& archive) {
    std::random_device device;
    const std::uint64_t dump = std::uint64_t{device()} << 32U | device();
    NodeId at;
    for (std::optional place = embedding::Place{dump}; place;) {
      const Asked::Kind kind = place->table == 0 ? Asked::Kind::settled_query : Asked::Kind::local_query;
      auto answer =
          route(keyspace, kind, embedding::for_guest(Errand::dump, codec::encode(*place).view()), &at).get();
      if (!answer)
        return std::unexpected(
            Error{answer.error().code, "keyspace " + keyspace + ": " + answer.error().message});
      auto page = codec::decode<embedding::Page>(Bytes::adopt(*std::move(answer)));
      if (!page) return invalid("keyspace " + keyspace + ": its replica runs a later release");
      place = std::exchange(page->next, std::nullopt);
      if (auto added = archive.add(*std::move(page)); !added) return added;
    }
    const Bytes over = codec::encode(embedding::Place{dump, storage::table_count});
    std::ignore =
        route(keyspace, Asked::Kind::local_query, embedding::for_guest(Errand::dump, over.view()), &at).get();
    return {};
  }

  StateMachines machines;
  cluster::Pool* pool = nullptr;  // on the node's thread
  embedding::Host host;

 private:
  void changed() override {
    if (!std::exchange(marked_, true)) joining::mark_as_pooled(directory_);
  }

  runtime::Node* node_ = nullptr;
  bool is_witness_ = false;
  std::string directory_;
  Duration patience_{};
  std::optional<joining::Porter> porter_;
  bool marked_ = false;
};

Pool::Pool(std::unique_ptr<Running> running) : running_(std::move(running)) {}
Pool::Pool(Pool&& other) noexcept = default;
Pool& Pool::operator=(Pool&& other) noexcept = default;
Pool::~Pool() = default;
void Pool::stop() { running_->host.stop(); }

Result<Pool> Pool::open(const PoolOptions& options, StateMachines machines) {
  auto running = std::make_unique<Running>();
  running->machines = machines;
  try {
    auto config = embedding::config_of(options, std::move(machines));
    if (!config) return invalid(config.error());
    if (auto started = running->start(options, *std::move(config)); !started)
      return std::unexpected(started.error());
  } catch (...) {
    return invalid("exception: " + embedding::exception_text());
  }
  return Pool(std::move(running));
}

std::future<Result<std::string>> Pool::propose_async(std::string keyspace, std::string command) {
  if (auto error = embedding::too_large(command)) {
    Reply<std::string> reply;
    auto future = reply.future();
    reply.set(std::unexpected(*std::move(error)));
    return future;
  }
  return running_->route(std::move(keyspace), Asked::Kind::command,
                         embedding::for_guest(Errand::own, command));
}

std::future<Result<std::string>> Pool::read_async(std::string keyspace, std::string query,
                                                  Consistency consistency) {
  const Asked::Kind kind = consistency == Consistency::local   ? Asked::Kind::local_query
                           : consistency == Consistency::lease ? Asked::Kind::lease_query
                                                               : Asked::Kind::query;
  return running_->route(std::move(keyspace), kind, embedding::for_guest(Errand::own, query));
}

std::future<Result<std::string>> Pool::read_stale_async(std::string keyspace, std::chrono::milliseconds stale,
                                                        std::string query) {
  return running_->read_stale(std::move(keyspace), stale, embedding::for_guest(Errand::own, query));
}

Result<> Pool::create(const KeyspaceOptions& keyspace) { return running_->create(keyspace, false); }

Result<> Pool::drop(const std::string& keyspace) {
  return running_->apply([&](const Atlas& atlas) -> Result<cluster::Change> {
    const auto serial = serial_of(atlas, keyspace);
    if (!serial) return std::unexpected(serial.error());
    return cluster::Drop{*serial};
  });
}

Result<> Pool::set_replicas(const std::string& keyspace, std::uint32_t replicas) {
  return running_->amend(keyspace, {.replicas = replicas});
}

Result<> Pool::set_protocol(const std::string& keyspace, const std::string& protocol) {
  const auto checked = check_protocol(protocol);
  return checked ? running_->amend(keyspace, {.protocol = protocol}) : checked;
}

Result<> Pool::set_quota(const std::string& keyspace, std::uint64_t bytes) {
  const Bytes command = embedding::for_guest(Errand::quota, codec::encode(bytes).view());
  const auto done = running_->route(keyspace, Asked::Kind::command, command).get();
  return done ? Result<>() : std::unexpected(done.error());
}

Result<Usage> Pool::usage(const std::string& keyspace) {
  auto answer = running_->route(keyspace, Asked::Kind::query, embedding::for_guest(Errand::quota, "")).get();
  if (!answer) return std::unexpected(answer.error());
  return codec::decode<Usage>(Bytes::adopt(*std::move(answer))).value_or(Usage());
}

Result<std::string> Pool::token(bool renew) {
  return running_->change([renew](const Atlas&) { return cluster::SetToken{joining::new_token(), renew}; });
}

Result<> Pool::drain(const std::string& node) { return running_->set_duty(node, cluster::Duty::draining); }
Result<> Pool::resume(const std::string& node) { return running_->set_duty(node, cluster::Duty::active); }
Result<> Pool::remove(const std::string& node) { return running_->set_duty(node, cluster::Duty::leaving); }

Result<PoolStatus> Pool::status() {
  return running_->host
      .submit<PoolStatus>([pool = running_->pool](Reply<PoolStatus> reply) {
        if (!pool->founded()) return reply.set(PoolStatus());
        pool->survey([pool, reply = std::move(reply)](const cluster::Survey::Loads& loads) mutable {
          reply.set(status_of(*pool, loads));
        });
      })
      .get();
}

Result<> Pool::backup(const std::string& file) {
  if (auto fresh = running_->apply([](const Atlas&) { return cluster::SetToken{}; }); !fresh) return fresh;
  const auto known = status();
  if (!known) return std::unexpected(known.error());
  embedding::ArchiveWriter archive(file);
  for (const auto& [name, keyspace] : known->keyspaces) {
    if (auto added = archive.add(keyspace.options); !added) return added;
    if (auto saved = running_->save(name, archive); !saved) return saved;
  }
  return archive.finish();
}

// A pool that is smaller than the saved one gets as many replicas as it can hold.
Result<> Pool::restore(const std::string& file) {
  if (auto fresh = running_->apply([](const Atlas&) { return cluster::SetToken{}; }); !fresh) return fresh;
  const auto known = status();
  if (!known) return std::unexpected(known.error());
  auto done = embedding::read_archive(file, [&](const embedding::Part& part) -> Result<> {
    const auto* keyspace = std::get_if<KeyspaceOptions>(&part);
    if (keyspace == nullptr) return {};
    if (known->keyspaces.contains(keyspace->name))
      return invalid("there is a keyspace '" + keyspace->name + "' already");
    return running_->check(*keyspace);
  });
  if (!done) return done;

  const auto room =
      std::ranges::count_if(known->nodes, [](const auto& each) { return each.second.takes_replicas; });
  std::string name;
  const auto complete = [&] {
    return name.empty() ? Result<>() : running_->insist(name, Errand::complete, "");
  };
  done = embedding::read_archive(file, [&](embedding::Part part) -> Result<> {
    auto* keyspace = std::get_if<KeyspaceOptions>(&part);
    if (keyspace == nullptr)
      return running_->insist(name, Errand::load, codec::encode(std::get<embedding::Page>(part)).view());
    if (auto before = complete(); !before) return before;
    name = keyspace->name;
    if (keyspace->replicas > room) keyspace->replicas = 0;
    return running_->create(*keyspace, true);
  });
  return done ? complete() : done;
}

}  // namespace quorate
