#include "etcd/proxy/client/contest.h"

#include <fmt/format.h>

#include "etcd/api/contender.h"
#include "etcd/proxy/client/watch.h"

namespace quorate::proxy {
namespace {

pb::RangeRequest by_creation(const std::string& name, pb::RangeRequest::SortOrder order, std::int64_t limit) {
  pb::RangeRequest range = api::etcd::all_of(api::etcd::prefix_of(name));
  range.set_sort_target(pb::RangeRequest::CREATE);
  range.set_sort_order(order);
  range.set_limit(limit);
  return range;
}

// Looks at some keys, and looks again whenever they have changed.
class Lookout : public std::enable_shared_from_this<Lookout> {
 public:
  Lookout(Client& cluster, Metadata metadata) : cluster_(cluster), metadata_(std::move(metadata)) {}
  Lookout(const Lookout&) = delete;
  Lookout& operator=(const Lookout&) = delete;
  virtual ~Lookout() = default;

  [[nodiscard]] Handle handle() {
    return {this, [self = shared_from_this()](void*) {
              self->watch_.reset();
              self->token_timer_.reset();
              self->stop();
            }};
  }
  virtual void look() = 0;

 protected:
  virtual void stop() = 0;

  void await_change(const std::string& key, const std::string& range_end, std::int64_t seen) {
    pb::WatchCreateRequest request;
    request.set_key(key);
    request.set_range_end(range_end);
    request.set_start_revision(seen + 1);
    watch_ = std::make_unique<Watch>(cluster_.nodes(), request, metadata_, [this] {
      if (!watch_->tally().take() && !watch_->tally().end() && !watch_->leaderless() &&
          !watch_->outlived_token())
        return;
      watch_.reset();
      look();
    });
    keep_token();
  }

  Client& cluster_;
  Metadata metadata_;

 private:
  // A simple token ends when nobody uses it, and a wait may last for days. The next look needs the token, and
  // so does a contender that leaves the queue. MemberList is the cheapest call that counts as a use.
  void keep_token() {
    if (token_timer_ || std::ranges::count(metadata_, "token", &Metadata::value_type::first) == 0) return;
    token_timer_ = cluster_.nodes().loop().every(std::chrono::seconds(3), [this] {
      Nodes& nodes = cluster_.nodes();
      for (std::size_t node = 0; watch_ && node < nodes.size(); ++node)
        nodes.ask(node, {client::rpc::member_list.path, {}, metadata_}, nodes.patience(),
                  [](const Answer&) {});
    });
  }

  std::unique_ptr<Watch> watch_;
  client::Loop::Handle token_timer_;
};

class Candidate final : public Lookout {
 public:
  using Told = std::function<void(Reply<v3electionpb::CampaignResponse>)>;
  Candidate(Client& cluster, const Metadata& metadata, const v3electionpb::CampaignRequest& request,
            Told done)
      : Lookout(cluster, metadata), value_(request.value()), done_(std::move(done)) {
    place_.set_name(request.name());
  }

  void start(std::int64_t lease) {
    if (lease != 0) return enter(lease);
    pb::LeaseGrantRequest request;
    request.set_ttl(60);  // as etcd's client library
    step(client::rpc::lease_grant, request, [this](const auto& granted) { enter(granted.id()); });
  }

  // Reads this contender's key and the one before it. Each departure wakes one contender.
  void look() override {
    if (!done_) return leave();
    auto range = by_creation(place_.name(), pb::RangeRequest::DESCEND, 2);
    range.set_max_create_revision(place_.rev());
    step(client::rpc::range, range, [this](const pb::RangeResponse& found) {
      if (!done_) return;
      if (found.kvs().empty() || found.kvs(0).key() != place_.key())
        return fail(api::etcd::fault::session_expired);
      if (found.kvs_size() == 2) return await_change(found.kvs(1).key(), "", found.header().revision());
      v3electionpb::CampaignResponse won;
      *won.mutable_header() = found.header();
      *won.mutable_leader() = place_;
      std::exchange(done_, nullptr)(won);
    });
  }

 private:
  template <class Asked, class Response, class Then>
  void step(const client::Rpc<Asked, Response>& method, const Asked& request, Then then) {
    cluster_.call(method, request, metadata_,
                  [this, self = shared_from_this(), then](const Reply<Response>& reply) {
                    reply ? then(*reply) : fail(reply.error());
                  });
  }

  void enter(std::int64_t lease) {
    place_.set_lease(lease);
    place_.set_key(
        fmt::format("{}{:x}", api::etcd::prefix_of(place_.name()), static_cast<std::uint64_t>(lease)));
    auto txn = if_created(place_.key(), 0, proclamation(place_, value_));
    txn.add_failure()->mutable_request_range()->set_key(place_.key());
    step(client::rpc::txn, txn, [this](const pb::TxnResponse& response) { entered(response); });
  }

  // A lease that asks again keeps its place.
  void entered(const pb::TxnResponse& response) {
    place_.set_rev(response.header().revision());
    if (response.responses().empty() || response.responses(0).response_range().kvs().empty()) return look();
    const auto& earlier = response.responses(0).response_range().kvs(0);
    place_.set_rev(earlier.create_revision());
    if (earlier.value() == value_) return look();
    step(client::rpc::txn, if_created(place_.key(), place_.rev(), proclamation(place_, value_)),
         [this](const auto&) { look(); });
  }

  void fail(const Status& status) {
    leave();
    if (done_) std::exchange(done_, nullptr)(std::unexpected(status));
  }

  void stop() override {
    if (std::exchange(done_, nullptr)) leave();
  }

  void leave() {
    if (place_.rev() != 0)
      cluster_.call(client::rpc::txn, resignation(place_), metadata_, [](const auto&) {});
  }

  v3electionpb::LeaderKey place_;
  std::string value_;
  Told done_;
};

class Observer final : public Lookout {
 public:
  Observer(Client& cluster, const Metadata& metadata, std::string name, LeaderTold tell)
      : Lookout(cluster, metadata), name_(std::move(name)), tell_(std::move(tell)) {}

  void look() override {
    find_leader(cluster_, name_, metadata_,
                [this, self = shared_from_this()](const Reply<v3electionpb::LeaderResponse>& found) {
                  if (stopped_) return;
                  if (!found) return tell_(found);
                  const std::string prefix = api::etcd::prefix_of(name_);
                  await_change(prefix, api::etcd::prefix_end(prefix), found->header().revision());
                  const std::int64_t version = found->kv().mod_revision();
                  if (found->has_kv() && std::exchange(told_, version) != version) tell_(found);
                });
  }

 private:
  void stop() override { stopped_ = true; }

  std::string name_;
  LeaderTold tell_;
  std::int64_t told_ = 0;
  bool stopped_ = false;
};

}  // namespace

Handle campaign(Client& cluster, const v3electionpb::CampaignRequest& request, const Metadata& metadata,
                std::function<void(Reply<v3electionpb::CampaignResponse>)> done) {
  const auto candidate = std::make_shared<Candidate>(cluster, metadata, request, std::move(done));
  candidate->start(request.lease());
  return candidate->handle();
}

void find_leader(Client& cluster, const std::string& name, const Metadata& metadata, LeaderTold done) {
  cluster.call(client::rpc::range, by_creation(name, pb::RangeRequest::ASCEND, 1), metadata,
               [done = std::move(done)](const Reply<pb::RangeResponse>& found) {
                 if (!found) return done(std::unexpected(found.error()));
                 v3electionpb::LeaderResponse response;
                 *response.mutable_header() = found->header();
                 if (!found->kvs().empty()) *response.mutable_kv() = found->kvs(0);
                 done(response);
               });
}

Handle observe(Client& cluster, const std::string& name, const Metadata& metadata, LeaderTold tell) {
  const auto observer = std::make_shared<Observer>(cluster, metadata, name, std::move(tell));
  observer->look();
  return observer->handle();
}

pb::TxnRequest if_created(const std::string& key, std::int64_t revision, const pb::RequestOp& op) {
  pb::TxnRequest txn;
  *txn.add_success() = op;
  pb::Compare* created = txn.add_compare();
  created->set_target(pb::Compare::CREATE);
  created->set_key(key);
  created->set_create_revision(revision);
  return txn;
}

pb::RequestOp proclamation(const v3electionpb::LeaderKey& leader, const std::string& value) {
  pb::RequestOp op;
  auto& put = *op.mutable_request_put();
  put.set_key(leader.key());
  put.set_value(value);
  put.set_lease(leader.lease());
  put.set_ignore_lease(leader.lease() == 0);  // without its lease the key would lead for ever
  return op;
}

pb::TxnRequest resignation(const v3electionpb::LeaderKey& leader) {
  pb::RequestOp op;
  op.mutable_request_delete_range()->set_key(leader.key());
  return if_created(leader.key(), leader.rev(), op);
}

}  // namespace quorate::proxy
