#include "quorate/node.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/codec.h"
#include "quorate/detail/config.h"
#include "quorate/detail/exception.h"
#include "quorate/detail/host.h"
#include "quorate/detail/leadership.h"

namespace quorate {
namespace {

using embedding::invalid;
using embedding::Reply;

replica::Done completing(Reply<void> reply) {
  return [reply = std::move(reply)](const replica::Outcome<Bytes>& outcome) mutable {
    outcome ? reply.set({}) : reply.fail(outcome.error());
  };
}

Result<std::string> ask_model(runtime::Keyspace& keyspace, std::string query) {
  if (keyspace.replica().far().witness) return invalid("a witness has no state to read");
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

auto proposing(std::string command) {
  const auto error = embedding::too_large(command);
  return [error, bytes = Bytes::adopt(std::move(command))](runtime::Keyspace& keyspace,
                                                           Reply<std::string> reply) {
    if (error) return reply.set(std::unexpected(*error));
    if (keyspace.replica().far().witness) return reply.set(invalid("a witness takes no commands"));
    auto done = [reply = std::move(reply)](const replica::Outcome<Bytes>& result) mutable {
      result ? reply.set(result->str()) : reply.fail(result.error());
    };
    constexpr std::uint64_t stream = 1;  // one stream keeps the order of the calls
    keyspace.propose(bytes, std::move(done), stream);
  };
}

auto reading(std::string query, Consistency consistency) {
  return [query = std::move(query), consistency](runtime::Keyspace& keyspace,
                                                 Reply<std::string> reply) mutable {
    auto answer = answering(keyspace, std::move(query), std::move(reply));
    if (consistency == Consistency::local) return keyspace.read_local(std::move(answer));
    using replicated_log::ReadMode;
    keyspace.read(consistency == Consistency::lease ? ReadMode::lease : ReadMode::quorum, std::move(answer));
  };
}

}  // namespace

class Node::Running {
 public:
  using Edit = std::function<Result<>(const runtime::Keyspace&, std::vector<Member>&)>;

  Result<> start(const NodeOptions& options, runtime::NodeConfig config) {
    const std::string name = config.keyspaces.front().name;
    tls_ = config.links.dial_tls != nullptr;
    auto directory = runtime::DataDirectory::open(options.directory);
    if (!directory) return invalid(directory.error());
    const auto node = host_.open(std::move(*directory), std::move(config));
    if (!node) return std::unexpected(node.error());
    keyspace_ = (*node)->keyspace(name);
    if (options.on_leader_start || options.on_leader_stop) leadership_.emplace(*keyspace_, options);
    host_.start([this] {
      if (leadership_) leadership_->end();
    });
    return {};
  }

  void stop() { host_.stop(); }

  // Runs `work(keyspace, reply)` on the node's thread.
  template <class T, class Work>
  std::future<Result<T>> submit(Work work) {
    return host_.submit<T>([keyspace = keyspace_, work = std::move(work)](Reply<T> reply) mutable {
      work(*keyspace, std::move(reply));
    });
  }

  template <class Work>
  void post(Work work, Completion<std::string> done) {
    host_.post([keyspace = keyspace_, work = std::move(work)](
                   Reply<std::string> reply) mutable { work(*keyspace, std::move(reply)); },
               Reply<std::string>(std::move(done)));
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
  runtime::Keyspace* keyspace_ = nullptr;
  bool tls_ = false;
  std::optional<embedding::Leadership> leadership_;  // the node in host_ calls it until that is destroyed
  embedding::Host host_;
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
    const auto started = running->start(options, std::move(*config));
    if (!started) return std::unexpected(started.error());
  } catch (...) {
    return invalid("exception: " + embedding::exception_text());
  }
  return Node(std::move(running));
}

void Node::stop() { running_->stop(); }

std::future<Result<std::string>> Node::propose_async(std::string command) {
  return running_->submit<std::string>(proposing(std::move(command)));
}

void Node::propose_then(std::string command, Completion<std::string> done) {
  running_->post(proposing(std::move(command)), std::move(done));
}

std::future<Result<std::string>> Node::read_async(std::string query, Consistency consistency) {
  return running_->submit<std::string>(reading(std::move(query), consistency));
}

void Node::read_then(std::string query, Consistency consistency, Completion<std::string> done) {
  running_->post(reading(std::move(query), consistency), std::move(done));
}

std::future<Result<std::string>> Node::read_from_async(std::uint64_t index, std::string query) {
  auto work = [index, query = std::move(query)](runtime::Keyspace& keyspace,
                                                Reply<std::string> reply) mutable {
    keyspace.read_from(Index(index), answering(keyspace, std::move(query), std::move(reply)));
  };
  return running_->submit<std::string>(std::move(work));
}

std::future<Result<std::string>> Node::read_stale_async(std::chrono::milliseconds stale, std::string query) {
  auto work = [stale, query = std::move(query)](runtime::Keyspace& keyspace,
                                                Reply<std::string> reply) mutable {
    if (stale < 0ms || stale > 1h) return reply.set(invalid("stale must be between 0 and 1 hour"));
    keyspace.read_stale(stale, answering(keyspace, std::move(query), std::move(reply)));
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
