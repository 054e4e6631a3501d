#include "etcd/proxy/client/delivery.h"

#include <utility>

#include "api/proto/signed.pb.h"

namespace quorate::proxy {
namespace {

constexpr std::string_view submit_path = "/quoratepb.Signed/Submit";
constexpr std::chrono::milliseconds relay_patience{250};

class Delivery : public std::enable_shared_from_this<Delivery> {
 public:
  Delivery(Nodes& nodes, std::size_t& relay, Request submit, Decided done)
      : nodes_(nodes),
        relay_(relay),
        submit_(std::move(submit)),
        done_(std::move(done)),
        deadline_(client::Clock::now() + nodes.patience()),
        proposing_(nodes.size()) {}

  void start(const Request& await) {
    ask(relay_, submit_, true);
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
      if (node != relay_) ask(node, await, false);
    }
    wait();
  }

 private:
  void ask(std::size_t node, const Request& request, bool proposes) {
    if (proposes) proposing_[node] = true;
    nodes_.ask(node, request, nodes_.patience(), [self = shared_from_this(), node, proposes](Answer answer) {
      if (proposes) self->proposing_[node] = false;
      self->hear(Vote::of(self->nodes_, node, submit_path, std::move(answer)), proposes);
    });
  }

  void wait() {
    nodes_.after(relay_patience, [self = shared_from_this()] {
      if (!self->done_) return;
      if (client::Clock::now() >= self->deadline_)
        return self->end(std::unexpected(self->votes_.disagreement(self->nodes_)));
      self->next_relay();
      self->wait();
    });
  }

  void next_relay() {
    relay_ = (relay_ + 1) % nodes_.size();
    if (!proposing_[relay_]) ask(relay_, submit_, true);
  }

  void hear(Vote vote, bool proposed) {
    if (!done_) return compare(vote);
    const bool failed = !vote.status.ok();
    if (failed && !proposed) return;  // the node is asked again when it is the relay
    votes_.cast(std::move(vote));
    if (auto agreed = votes_.agreed(nodes_, nodes_.witnesses(), Compare::content))
      return end(verdict_of(std::move(*agreed)));
    if (failed && ++failures_ < nodes_.size()) next_relay();
  }

  void end(Verdict verdict) {
    if (verdict) agreed_hash_ = std::hash<std::string>()(verdict->body);
    for (const Vote& vote : votes_.all()) compare(vote);
    votes_ = {};
    std::string().swap(submit_.message);
    std::exchange(done_, nullptr)(std::move(verdict));
  }

  void compare(const Vote& vote) {
    if (agreed_hash_ && vote.status.ok() && std::hash<std::string>()(vote.body) != *agreed_hash_)
      nodes_.note_dissent(vote.node);
  }

  Nodes& nodes_;
  std::size_t& relay_;
  Request submit_;
  Decided done_;
  client::Time deadline_;
  std::vector<bool> proposing_;
  std::size_t failures_ = 0;
  Votes votes_;
  std::optional<std::size_t> agreed_hash_;  // only to report dissent
};

}  // namespace

void deliver(Nodes& nodes, std::size_t& relay, const models::etcd::SignedForm& batch,
             const Metadata& metadata, Decided done) {
  quoratepb::SubmitRequest submit;
  submit.set_batch(batch.form);
  quoratepb::SubmitRequest await;
  await.set_name(batch.name);
  std::make_shared<Delivery>(nodes, relay, Request{submit_path, submit.SerializeAsString(), metadata},
                             std::move(done))
      ->start({submit_path, await.SerializeAsString(), metadata});
}

}  // namespace quorate::proxy
