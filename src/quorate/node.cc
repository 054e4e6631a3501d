#include "quorate/node.h"

#include <algorithm>
#include <mutex>
#include <thread>

#include <spdlog/spdlog.h>

#include "core/codec.h"
#include "quorate/detail/config.h"
#include "quorate/detail/exception.h"

namespace quorate {
namespace embedding {

inline Error::Code code_of(replica::Failure failure) {
  switch (failure) {
    case replica::Failure::invalid: return Error::Code::invalid;
    case replica::Failure::timed_out: return Error::Code::timed_out;
    case replica::Failure::stopping: return Error::Code::stopped;
    default: return Error::Code::unavailable;
  }
}

// A promise that is always kept: a node that stops drops its queue, and those requests end as `stopped`.
template <class T>
class Reply {
 public:
  Reply() = default;
  Reply(Reply&&) noexcept = default;
  ~Reply() {
    if (promise_) fail(replica::Failure::stopping);
  }

  [[nodiscard]] std::future<Result<T>> future() { return promise_->get_future(); }
  void set(Result<T> result) { std::exchange(promise_, nullptr)->set_value(std::move(result)); }
  void fail(replica::Failure failure) {
    set(std::unexpected(Error{code_of(failure), replica::to_string(failure)}));
  }

 private:
  std::unique_ptr<std::promise<Result<T>>> promise_ = std::make_unique<std::promise<Result<T>>>();
};

}  // namespace embedding

namespace {

using embedding::Reply;

std::unexpected<Error> invalid(std::string message) {
  return std::unexpected(Error{Error::Code::invalid, std::move(message)});
}

replica::Done completing(Reply<void> reply) {
  return [reply = std::move(reply)](const replica::Outcome<Bytes>& outcome) mutable {
    outcome ? reply.set({}) : reply.fail(outcome.error());
  };
}

Result<std::string> ask_model(runtime::Keyspace& keyspace, std::string query) {
  try {
    return keyspace.model().query(Bytes::adopt(std::move(query))).str();
  } catch (...) {
    return invalid("the state machine threw: " + embedding::exception_text());
  }
}

std::string address_of(const Member& member) {
  const auto info = codec::decode<NodeInfo>(member.context);
  if (!info || info->peer_urls.empty()) return {};
  const auto address = net::parse_address(info->peer_urls.front());
  return address ? net::to_string(*address) : info->peer_urls.front();
}

std::unexpected<Error> not_with(const runtime::Keyspace& keyspace) {
  return invalid("one node can not change the members or the leader of " + keyspace.protocol_name());
}

std::unexpected<Error> no_member(std::uint64_t id) {
  return invalid("node " + std::to_string(id) + " is not a member");
}

replica::ReadDone answering(runtime::Keyspace& keyspace, std::string query, Reply<std::string> reply) {
  return
      [&keyspace, query = std::move(query), reply = std::move(reply)](replica::Outcome<Index> fresh) mutable {
        fresh ? reply.set(ask_model(keyspace, std::move(query))) : reply.fail(fresh.error());
      };
}

}  // namespace

// The runtime's node and the thread that turns it.
class Node::Running {
 public:
  using Edit = std::function<Result<>(const runtime::Keyspace&, std::vector<Member>&)>;

  ~Running() { stop(); }

  Result<> start(const std::string& path, runtime::NodeConfig config) {
    const std::string name = config.keyspaces.front().name;
    tls_ = config.links.dial_tls != nullptr;
    auto directory = runtime::DataDirectory::open(path);
    if (!directory) return invalid(directory.error());
    auto node = runtime::Node::open(*context_, std::move(*directory), std::move(config));
    if (!node) return invalid(node.error());
    node_ = std::move(*node);
    keyspace_ = node_->keyspace(name);
    thread_ = std::thread([this] { run(); });
    return {};
  }

  void stop() {
    if (const std::lock_guard lock(mutex_); node_) node_->stop();
    if (current_ == this) return;
    const std::lock_guard lock(joining_);
    if (thread_.joinable()) thread_.join();
  }

  // Runs `work(keyspace, reply)` on the node's thread.
  template <class T, class Work>
  std::future<Result<T>> submit(Work work) {
    Reply<T> reply;
    auto future = reply.future();
    const std::lock_guard lock(mutex_);
    if (current_ == this) {
      reply.set(invalid("a state machine must not call its own node"));
    } else if (!node_) {
      reply.set(std::unexpected(Error{Error::Code::stopped, "the node has stopped: " + reason_}));
    } else {
      node_->post([this, work = std::move(work), reply = std::move(reply)]() mutable {
        work(*keyspace_, std::move(reply));
      });
    }
    return future;
  }

  // The read comes first, so that `edit` sees the changes that were made at other nodes.
  std::future<Result<>> change_members(Edit edit) {
    return submit<void>([edit = std::move(edit)](runtime::Keyspace& keyspace, Reply<void> reply) {
      if (keyspace.byzantine()) return reply.set(not_with(keyspace));
      auto change = [&keyspace, edit, reply = std::move(reply)](replica::Outcome<Index> fresh) mutable {
        if (!fresh) return reply.fail(fresh.error());
        std::vector<Member> base = keyspace.status().membership.members;
        std::vector<Member> members = base;
        if (auto edited = edit(keyspace, members); !edited) return reply.set(std::move(edited));
        keyspace.reconfigure(std::move(base), std::move(members), completing(std::move(reply)));
      };
      keyspace.read(replicated_log::ReadMode::quorum, std::move(change));
    });
  }

  [[nodiscard]] bool tls() const { return tls_; }

 private:
  void run() {
    current_ = this;
    std::string reason = "stop() was called";
    try {
      if (const auto ended = node_->run(); !ended) reason = ended.error();
    } catch (...) {
      reason = "exception: " + embedding::exception_text();
      spdlog::critical("this node stops: {}", reason);
    }
    std::unique_lock lock(mutex_);
    reason_ = std::move(reason);
    auto node = std::move(node_);
    lock.unlock();
    node.reset();
    context_.reset();  // drops the requests that are still queued
  }

  static inline thread_local const Running* current_ = nullptr;  // the node that this thread turns

  std::optional<boost::asio::io_context> context_{std::in_place, 1};
  std::mutex mutex_;  // guards node_ and reason_
  std::unique_ptr<runtime::Node> node_;
  std::string reason_;
  runtime::Keyspace* keyspace_ = nullptr;
  bool tls_ = false;
  std::mutex joining_;
  std::thread thread_;
};

Node::Node(std::unique_ptr<Running> running) : running_(std::move(running)) {}
Node::Node(Node&& other) noexcept = default;
Node& Node::operator=(Node&& other) noexcept = default;
Node::~Node() = default;

Result<Node> Node::open(const NodeOptions& options, MakeStateMachine make) {
  auto config = embedding::config_of(options, std::move(make));
  if (!config) return invalid(config.error());
  auto running = std::make_unique<Running>();
  try {
    const auto started = running->start(options.directory, std::move(*config));
    if (!started) return std::unexpected(started.error());
  } catch (...) {
    return invalid("exception: " + embedding::exception_text());
  }
  return Node(std::move(running));
}

void Node::stop() { running_->stop(); }

std::future<Result<std::string>> Node::propose_async(std::string command) {
  auto work = [bytes = Bytes::adopt(std::move(command))](runtime::Keyspace& keyspace,
                                                         Reply<std::string> reply) {
    if (bytes.size() > max_command_bytes)
      return reply.set(
          invalid(fmt::format("the command has {} bytes; the limit is {}", bytes.size(), max_command_bytes)));
    auto done = [reply = std::move(reply)](const replica::Outcome<Bytes>& result) mutable {
      result ? reply.set(result->str()) : reply.fail(result.error());
    };
    constexpr std::uint64_t stream = 1;  // one stream keeps the order of the calls
    keyspace.propose(bytes, std::move(done), stream);
  };
  return running_->submit<std::string>(std::move(work));
}

std::future<Result<std::string>> Node::read_async(std::string query, Consistency consistency) {
  auto work = [query = std::move(query), consistency](runtime::Keyspace& keyspace,
                                                      Reply<std::string> reply) mutable {
    if (consistency == Consistency::local) return reply.set(ask_model(keyspace, std::move(query)));
    using replicated_log::ReadMode;
    keyspace.read(consistency == Consistency::lease ? ReadMode::lease : ReadMode::quorum,
                  answering(keyspace, std::move(query), std::move(reply)));
  };
  return running_->submit<std::string>(std::move(work));
}

std::future<Result<std::string>> Node::read_from_async(std::uint64_t index, std::string query) {
  auto work = [index, query = std::move(query)](runtime::Keyspace& keyspace,
                                                Reply<std::string> reply) mutable {
    keyspace.read_from(Index(index), answering(keyspace, std::move(query), std::move(reply)));
  };
  return running_->submit<std::string>(std::move(work));
}

std::future<Result<NodeStatus>> Node::status_async() {
  return running_->submit<NodeStatus>([](runtime::Keyspace& keyspace, Reply<NodeStatus> reply) {
    const auto known = keyspace.status();
    NodeStatus status{known.leader.value, known.applied.value, keyspace.protocol_name(), {}, {}};
    for (const Member& member : known.membership.members)
      (member.role == Role::voter ? status.voters : status.learners)[member.id.value] = address_of(member);
    reply.set(std::move(status));
  });
}

std::future<Result<>> Node::add_member_async(std::uint64_t id, std::string address) {
  const auto info = embedding::member_at(id, address, running_->tls());
  return running_->change_members([id, info](const runtime::Keyspace& keyspace, auto& members) -> Result<> {
    if (!info) return invalid(info.error());
    const Member added{NodeId(id), Role::learner, codec::encode(*info)};
    if (keyspace.once_removed(added.id))
      return invalid(fmt::format("node {} was removed; choose a new id", id));
    for (const Member& member : members) {
      if (member.id == added.id || address_of(member) == address_of(added))
        return invalid(fmt::format("node {} at {} is a member already", member.id.value, address_of(member)));
    }
    members.push_back(added);
    return {};
  });
}

std::future<Result<>> Node::promote_member_async(std::uint64_t id) {
  return running_->change_members([id](const runtime::Keyspace&, auto& members) -> Result<> {
    const auto member = std::ranges::find(members, NodeId(id), &Member::id);
    if (member == members.end()) return no_member(id);
    member->role = Role::voter;
    return {};
  });
}

std::future<Result<>> Node::remove_member_async(std::uint64_t id) {
  return running_->change_members([id](const runtime::Keyspace&, auto& members) -> Result<> {
    if (std::erase_if(members, [id](const Member& member) { return member.id == NodeId(id); }) == 0)
      return no_member(id);
    if (std::ranges::count(members, Role::voter, &Member::role) == 0)
      return invalid("the last voter can not be removed");
    return {};
  });
}

std::future<Result<>> Node::move_leader_async(std::uint64_t id) {
  return running_->submit<void>([id](runtime::Keyspace& keyspace, Reply<void> reply) {
    if (keyspace.byzantine()) return reply.set(not_with(keyspace));
    if (id == 0) return reply.set(no_member(id));
    keyspace.transfer(NodeId(id), completing(std::move(reply)));
  });
}

}  // namespace quorate
