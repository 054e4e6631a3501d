#include "backup/downloads.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <variant>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "cluster/witnesses.h"
#include "core/codec.h"
#include "runtime/links.h"
#include "server/service.h"

namespace quorate::backup {
namespace wire {

// The holder answers an Open at once with an empty Part, and each More with the next one.
struct Open {
  Request request{};
};
struct More {};
struct Part {
  std::string bytes{};
  bool last = false;
  std::uint64_t total = 0;
};
struct Failed {
  std::string message{};
};
struct Close {};
struct Message {
  std::uint64_t id = 0;  // chosen by the node that asks
  std::variant<Open, More, Part, Failed, Close> body{};
};
BOOST_DESCRIBE_STRUCT(Open, (), (request))
BOOST_DESCRIBE_STRUCT(More, (), ())
BOOST_DESCRIBE_STRUCT(Part, (), (bytes, last, total))
BOOST_DESCRIBE_STRUCT(Failed, (), (message))
BOOST_DESCRIBE_STRUCT(Close, (), ())
BOOST_DESCRIBE_STRUCT(Message, (), (id, body))

// These frames share their channel with those of the relay. None of those begins so, and release 0.3 drops
// these.
constexpr std::string_view prefix = "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff";

constexpr Duration time_to_accept = 5s;
constexpr Duration longest_silence = 2min;
constexpr std::size_t most_lent = 8;  // each keeps a whole state from being compacted

void send(cluster::Pool& pool, NodeId to, const Message& message) {
  pool.tell(to, Bytes::adopt(std::string(prefix) + codec::encode(message).str()));
}

}  // namespace wire

namespace {

// Once a source has given bytes, no other can go on in its place.
class FirstThatGives final : public Stream {
 public:
  using Source = std::function<StreamPtr()>;

  explicit FirstThatGives(std::deque<Source> sources) : sources_(std::move(sources)) {}

  void next(Done done) override {
    if (!current_ || std::exchange(failed_, false)) {
      current_ = sources_.front()();
      sources_.pop_front();
    }
    current_->next([this, done = std::move(done)](Next piece) mutable {
      if (piece && !piece->bytes.empty()) {
        sources_.clear();
        first_error_.reset();
      }
      if (piece) return done(std::move(piece));
      if (!first_error_) first_error_ = piece.error();
      failed_ = true;
      sources_.empty() ? done(std::unexpected(*first_error_)) : done(Piece());
    });
  }

 private:
  std::deque<Source> sources_;
  StreamPtr current_;
  bool failed_ = false;
  std::optional<Error> first_error_;
};

}  // namespace

// Reads a stream that belongs to the lane of its keyspace.
class Downloads::Local final : public Stream {
 public:
  Local(Downloads& downloads, const Access& access, const Request& request)
      : downloads_(downloads), access_(&access), anonymous_(request.anonymous) {
    downloads_.locals_.insert(this);
    const node::Lane::Visit visit(*access.lane);
    *stream_ =
        access.service->begin_backup(label_for(downloads.node_, *access.config, request.without_quorum));
  }
  ~Local() override { close(); }

  void next(Done done) override {
    if (access_ == nullptr) return done(std::unexpected(stopped()));
    waiting_ = std::move(done);
    Done arrived = access_->lane->back<Done>([this, alive = std::weak_ptr(alive_)](Next piece) {
      if (!alive.expired() && waiting_) std::exchange(waiting_, nullptr)(std::move(piece));
    });
    // The login is looked at with each piece, because the replica may learn of it while it catches up.
    access_->lane->run(
        [stream = stream_, access = access_, anonymous = anonymous_, arrived = std::move(arrived)]() mutable {
          if (!*stream) return;
          (*stream)->next([access, anonymous, arrived = std::move(arrived)](Next piece) mutable {
            if (!anonymous || !access->has_login()) return arrived(std::move(piece));
            arrived(std::unexpected(Error{
                .message = "it has a login of its own, and the cluster asks for none. Add --login " +
                           access->config->name + "=USER:PASSWORD, or turn on users where the pool is run"}));
          });
        });
  }

  [[nodiscard]] bool reads(const Access& access) const { return access_ == &access; }
  void stop() {
    close();
    if (waiting_) std::exchange(waiting_, nullptr)(std::unexpected(stopped()));
  }

 private:
  static Error stopped() { return {.message = "its replica stopped serving during the backup; try again"}; }

  void close() {
    if (access_ == nullptr) return;
    downloads_.locals_.erase(this);
    const node::Lane::Visit visit(*std::exchange(access_, nullptr)->lane);
    stream_->reset();
  }

  Downloads& downloads_;
  const Access* access_;  // null once it is closed
  bool anonymous_;
  std::shared_ptr<StreamPtr> stream_ = std::make_shared<StreamPtr>();
  Done waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

class Downloads::Remote final : public Stream {
 public:
  Remote(Downloads& downloads, NodeId holder, Request request)
      : downloads_(downloads),
        holder_(holder),
        request_(std::move(request)),
        timer_(downloads.node_.context()) {
    downloads_.remotes_[id_] = this;
  }
  ~Remote() override {
    downloads_.remotes_.erase(id_);
    if (!ended_) wire::send(*downloads_.pool_, holder_, {id_, wire::Close()});
  }

  void next(Done done) override {
    waiting_ = std::move(done);
    if (!downloads_.node_.is_linked(holder_)) return fail("can not be reached");
    const bool first = !std::exchange(opened_, true);
    timer_.expires_after(first ? wire::time_to_accept : wire::longest_silence);
    timer_.async_wait([this, first, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
      if (!cancelled && !alive.expired() && timer_.expiry() <= std::chrono::steady_clock::now())
        fail(first ? "does not answer, or runs a release before 0.4" : "no longer answers");
    });
    wire::Message message{id_, wire::More()};
    if (first) message.body = wire::Open{request_};
    wire::send(*downloads_.pool_, holder_, message);
  }

  [[nodiscard]] NodeId holder() const { return holder_; }
  void take(Next piece) {
    ended_ = piece && piece->last;
    if (waiting_) std::exchange(waiting_, nullptr)(std::move(piece));
  }
  void fail(const std::string& what) {
    const cluster::NodeRow* row = downloads_.pool_->atlas().node(holder_);
    const std::string name = row != nullptr ? row->machine.name : to_string(holder_);
    take(std::unexpected(Error{.message = "node " + name + ", which holds it, " + what}));
  }

 private:
  Downloads& downloads_;
  const NodeId holder_;
  const Request request_;
  const std::uint64_t id_ = runtime::random_number();
  boost::asio::steady_timer timer_;
  bool opened_ = false;
  bool ended_ = false;
  Done waiting_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

struct Downloads::Lent {
  StreamPtr stream;
  boost::asio::steady_timer idle;
  bool busy = false;
};

Downloads::Downloads(runtime::Node& node, cluster::Pool* pool, Find find)
    : node_(node), pool_(pool), find_(std::move(find)) {}

Downloads::~Downloads() { lent_.clear(); }

StreamPtr Downloads::open(const Request& request) {
  const auto absent = [] { return failing({.message = "no node that this one knows serves it"}); };
  std::deque<FirstThatGives::Source> sources;
  if (find_(request.keyspace) != nullptr) {
    sources.emplace_back([this, request, absent]() -> StreamPtr {
      const Access* access = find_(request.keyspace);
      if (access == nullptr) return absent();
      return std::make_unique<Local>(*this, *access, request);
    });
  }
  for (const NodeId holder : other_holders(request.keyspace))
    sources.emplace_back(
        [this, holder, request] { return std::make_unique<Remote>(*this, holder, request); });
  if (sources.empty()) return absent();
  return std::make_unique<FirstThatGives>(std::move(sources));
}

// Those that are alive come first. A keyspace that the pool does not place is at the nodes whose files have
// it.
std::vector<NodeId> Downloads::other_holders(const std::string& keyspace) const {
  std::vector<NodeId> holders;
  if (pool_ == nullptr) return holders;
  const cluster::Atlas& atlas = pool_->atlas();
  const cluster::KeyspaceRow* row = atlas.keyspace_named(keyspace);
  for (const auto& [id, node] : atlas.nodes()) {
    if (id == node_.id() || !atlas.has(id) || cluster::is_witness(&node)) continue;
    const cluster::Seat* seat = row != nullptr ? atlas.seat_at(*row, id) : nullptr;
    if (row != nullptr ? seat != nullptr && seat->stage == cluster::Stage::voting
                       : node.machine.listens.contains(keyspace))
      holders.push_back(id);
  }
  std::ranges::stable_sort(holders, {}, [this](NodeId id) { return pool_->pulse().standing(id); });
  return holders;
}

bool Downloads::receive(NodeId from, const Bytes& frame) {
  if (!frame.view().starts_with(wire::prefix)) return false;
  auto message = codec::decode<wire::Message>(frame.slice(wire::prefix.size()));
  if (!message || !pool_->atlas().has(from)) return true;
  const auto asked = remotes_.find(message->id);
  Remote* remote = asked != remotes_.end() && asked->second->holder() == from ? asked->second : nullptr;
  if (const auto* opening = std::get_if<wire::Open>(&message->body)) {
    lend(from, message->id, opening->request);
  } else if (std::holds_alternative<wire::More>(message->body)) {
    send_next(from, message->id);
  } else if (std::holds_alternative<wire::Close>(message->body)) {
    lent_.erase({from, message->id});
  } else if (auto* part = std::get_if<wire::Part>(&message->body); part != nullptr && remote != nullptr) {
    remote->take(Piece{std::move(part->bytes), part->last, part->total});
  } else if (auto* failed = std::get_if<wire::Failed>(&message->body);
             failed != nullptr && remote != nullptr) {
    remote->take(std::unexpected(Error{.message = std::move(failed->message)}));
  }
  return true;
}

void Downloads::lend(NodeId to, std::uint64_t id, const Request& request) {
  const Access* access = find_(request.keyspace);
  if (access == nullptr || lent_.size() >= wire::most_lent) {
    const char* why = access == nullptr ? "a node that should hold it does not serve it"
                                        : "too many backups are being taken at a node that holds it";
    return wire::send(*pool_, to, {id, wire::Failed{why}});
  }
  const auto lent = lent_[{to, id}] = std::make_shared<Lent>(
      Lent{std::make_unique<Local>(*this, *access, request), boost::asio::steady_timer(node_.context())});
  expire_later(to, id, lent);
  wire::send(*pool_, to, {id, wire::Part()});
}

void Downloads::expire_later(NodeId to, std::uint64_t id, const std::shared_ptr<Lent>& lent) {
  lent->idle.expires_after(wire::longest_silence);
  lent->idle.async_wait([this, to, id, weak = std::weak_ptr(lent)](boost::system::error_code cancelled) {
    if (!cancelled && !weak.expired()) lent_.erase({to, id});
  });
}

void Downloads::send_next(NodeId to, std::uint64_t id) {
  const auto found = lent_.find({to, id});
  if (found == lent_.end())
    return wire::send(*pool_, to, {id, wire::Failed{"the backup was interrupted; take a new one"}});
  const std::shared_ptr<Lent> lent = found->second;
  if (std::exchange(lent->busy, true)) return;
  expire_later(to, id, lent);
  lent->stream->next([this, to, id, &busy = lent->busy](Next piece) {
    busy = false;
    const bool over = !piece || piece->last;
    wire::Message message{id, wire::Failed{piece ? "" : piece.error().message}};
    if (piece) message.body = wire::Part{std::move(piece->bytes), piece->last, piece->total};
    // A piece may be made within a keyspace, where the pool must not be called and no stream should end.
    boost::asio::post(node_.context(),
                      [this, to, over, message = std::move(message), alive = std::weak_ptr(alive_)] {
                        if (alive.expired()) return;
                        wire::send(*pool_, to, message);
                        if (over) lent_.erase({to, message.id});
                      });
  });
}

// Ending one stream may end others, so each is looked for anew.
void Downloads::link_lost(NodeId node) {
  std::erase_if(lent_, [node](const auto& each) { return each.first.first == node; });
  std::vector<std::uint64_t> ids;
  for (const auto& [id, remote] : remotes_) {
    if (remote->holder() == node) ids.push_back(id);
  }
  for (const std::uint64_t id : ids) {
    if (const auto still = remotes_.find(id); still != remotes_.end())
      still->second->fail("can not be reached");
  }
}

void Downloads::service_stops(const Access& access) {
  for (;;) {
    const auto found = std::ranges::find_if(locals_, [&](const Local* each) { return each->reads(access); });
    if (found == locals_.end()) return;
    (*found)->stop();
  }
}

}  // namespace quorate::backup
