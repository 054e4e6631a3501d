#include "etcd/proxy/client/changes.h"

#include <algorithm>

#include "etcd/proxy/client/administration.h"

namespace quorate::proxy {
namespace {

template <class Asked>
Asked asked_by(const Request& request) {
  return parsed<Asked>(request.message).value_or(Asked());
}

// The body of the response to a change of members, if the list shows that it is made.
std::optional<std::string> effect_of(const Request& request, const std::string& listed) {
  const auto list = parsed<pb::MemberListResponse>(listed).value_or(pb::MemberListResponse());
  const auto& members = list.members();
  if (request.path == client::rpc::member_add.path) {
    const auto asked = asked_by<pb::MemberAddRequest>(request);
    for (const auto& member : members) {
      if (!std::ranges::equal(member.peerurls(), asked.peerurls()) || member.islearner() != asked.islearner())
        continue;
      pb::MemberAddResponse response;
      *response.mutable_member() = member;
      *response.mutable_members() = members;
      return response.SerializeAsString();
    }
    return std::nullopt;
  }
  // The other three requests begin with the id, and their responses are lists.
  const auto asked = asked_by<pb::MemberUpdateRequest>(request);
  const auto member =
      std::find_if(members.begin(), members.end(), [&](const auto& one) { return one.id() == asked.id(); });
  bool made = member == members.end();
  if (request.path == client::rpc::member_promote.path) made = !made && !member->islearner();
  if (request.path == client::rpc::member_update.path)
    made = !made && std::ranges::equal(member->peerurls(), asked.peerurls());
  return made ? std::optional(listed) : std::nullopt;
}

class ClusterChange : public std::enable_shared_from_this<ClusterChange> {
 public:
  ClusterChange(Nodes& nodes, Request request, Decided done)
      : nodes_(nodes),
        request_(std::move(request)),
        done_(std::move(done)),
        first_(random_number() % nodes.size()) {}

  // The list proves nothing if it shows the change beforehand. Then the nodes' answers decide.
  void change_members() {
    list([this](const Vote& listed) {
      by_list_ = !effect_of(request_, listed.body);
      ask_next();
    });
  }

  void ask_next() {
    auto agreed = votes_.agreed(nodes_, nodes_.witnesses(), Compare::content);
    const bool all_asked = votes_.all().size() == nodes_.size();
    // Where a change takes the votes of several members, the first ones refuse it.
    if (agreed && (agreed->status.ok() || all_asked)) return done_(verdict_of(std::move(*agreed)));
    if (all_asked) return done_(std::unexpected(votes_.disagreement(nodes_)));
    const std::size_t node = (first_ + votes_.all().size()) % nodes_.size();
    nodes_.ask(node, request_, nodes_.patience(), [this, self = shared_from_this(), node](Answer answer) {
      votes_.cast(Vote::of(nodes_, node, request_.path, std::move(answer)));
      by_list_ ? confirm() : ask_next();
    });
  }

 private:
  void confirm() {
    list([this](Vote listed) {
      auto response = effect_of(request_, listed.body);
      if (!response) return ask_next();
      listed.body = std::move(*response);
      done_(std::move(listed));
    });
  }

  // A removed member no longer answers, so n - f may be out of reach. One honest linearizable answer does.
  void list(std::function<void(Vote)> then) {
    pb::MemberListRequest latest;
    latest.set_linearizable(true);
    Rule rule = reading(nodes_, Compare::content);
    rule.alike = nodes_.witnesses();
    insist(nodes_, {client::rpc::member_list.path, latest.SerializeAsString(), request_.metadata}, rule,
           [self = shared_from_this(), then = std::move(then)](const Verdict& verdict, const Votes&) {
             verdict ? then(*verdict) : self->done_(verdict);
           });
  }

  Nodes& nodes_;
  Request request_;
  Decided done_;
  std::size_t first_;
  bool by_list_ = false;
  Votes votes_;
};

}  // namespace

void change_cluster(Nodes& nodes, const Request& request, const Decided& done) {
  const auto change = std::make_shared<ClusterChange>(nodes, request, done);
  if (request.path.starts_with("/etcdserverpb.Cluster/")) return change->change_members();
  if (request.path == client::rpc::move_leader.path ||
      request.path == "/etcdserverpb.Maintenance/Downgrade" ||
      request.path == "/quoratepb.Keyspaces/SetProtocol")
    return change->ask_next();
  done(std::unexpected(Status{Code::unimplemented, "unknown method " + std::string(request.path)}));
}

}  // namespace quorate::proxy
