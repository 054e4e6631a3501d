#include "pod/keeper.h"

#include <thread>
#include <utility>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "client/etcd.h"
#include "command/command.h"
#include "command/text/text.h"
#include "core/one_line.h"
#include "pod/kubernetes.h"
#include "pod/own_node.h"
#include "pod/plan.h"
#include "pod/users.h"
#include "server/server.h"

namespace quorate::cli::pod {
namespace {

using Steady = std::chrono::steady_clock;
using Survey = quoratepb::PoolSurveyResponse;

constexpr client::Rpc<quoratepb::PoolSurveyRequest, Survey> pool_survey{"/quoratepb.Pool/Survey", true};
constexpr client::Rpc<quoratepb::PoolChangeRequest, quoratepb::PoolChangeResponse> pool_change{
    "/quoratepb.Pool/Change", false};

constexpr std::chrono::seconds between_records{20};
constexpr std::chrono::seconds time_for_more_pods{30};

class Keeper {
 public:
  Keeper(const Spec& spec, Board& board) : spec_(spec), board_(board), kubernetes_(spec) {}

  // Once a pod has settled, it is ready whenever its node can read. No trouble of the keeper's own, and no
  // outage of the API server, then takes it from its clients.
  void round() {
    if (!node_runs()) return;
    const Page readable = own_page(spec_, "/readyz");
    if (readable.status != 200) return board_.wait_for("its node can not read yet: " + readable.text);
    if (settled_) board_.ready();
    try {
      const std::string lack = tend();
      settled_ = settled_ || lack.empty();
      settled_ ? board_.ready() : board_.wait_for(lack);
      refusals_ = 0;
      complain({});
    } catch (const Failure& failure) {
      cluster_.reset();
      refusals_ = failure.code == locked_out ? refusals_ + 1 : 0;
      // A wrong password must not shut a sound cluster's clients out. One refusal may come from a change.
      if (refusals_ >= 3) {
        settled_ = settled_ || recorded_;
        complain(failure.text + ". The key root of the users' Secret must have root's password");
      } else if (settled_) {
        complain(failure.text);
      }
      settled_ ? board_.ready() : board_.wait_for(failure.text);
    }
  }

  [[nodiscard]] bool settled() const { return settled_; }

 private:
  bool node_runs() {
    const std::optional<bool> answers = answers_peers(spec_);
    if (answers == true && !std::exchange(heard_, true)) board_.holding = Holding::member;
    board_.hangs = heard_ && answers == false;
    if (!heard_ && board_.holding == Holding::member) board_.wait_for("its node opens its data");
    return heard_;
  }

  void complain(const std::string& why) {
    board_.tended = why.empty();
    if (std::exchange(complaint_, why) != why && !why.empty())
      spdlog::warn("the pod can not tend its pool: {}", one_line(why));
  }

  // What the pod lacks to settle.
  std::string tend() {
    if (!recorded_) claim();
    log_in();
    Survey pool = must(*cluster_, pool_survey, {});
    board_.has_replica = Plan(spec_, pool).has_replica();
    // A rolling update comes to pod 0 last. Before that, members of an earlier release can be in no pool.
    if (!pool.founded() && spec_.ordinal() != 0) return {};
    if (!pool.founded()) {
      (void)token();
      pool = must(*cluster_, pool_survey, {});
    }
    const Plan plan(spec_, pool);
    if (const auto* self = plan.self())
      board_.holding = self->duty() == "leaving" ? Holding::leaving : Holding::member;
    if (!settled_ || Steady::now() > next_record_) keep_record(plan);
    if (settled_ && !plan.leads()) return {};
    const std::uint32_t pods = kubernetes_.scale().wanted;
    refused_.clear();
    const bool complete = is_complete(plan, pods);
    follow(plan, pods, complete);
    if (!refused_.empty()) throw Failure{kError, refused_};
    return plan.lack(complete ? plan.serving(pods) : pods);
  }

  // Of two clusters, the one that comes second finds the record changed.
  void claim() {
    const auto status = must(*own_client(spec_, {}), client::rpc::status, {});
    cluster_id_ = hex(status.header().cluster_id());
    kubernetes_.amend(own_record(), {{"cluster", cluster_id_}});
    recorded_ = true;
  }

  [[nodiscard]] Record own_record() const {
    Record record = kubernetes_.record();
    const std::string named = record.get("cluster");
    if (named.empty() || named == cluster_id_) return record;
    spdlog::critical("this node is of cluster {}, and the Secret {}-cluster names cluster {}", cluster_id_,
                     spec_.set, named);
    _exit(server::exit_failed);
  }

  // It also writes a record again that was deleted, and a token that was renewed.
  void keep_record(const Plan& plan) {
    const Record record = own_record();
    std::map<std::string, std::string> changes{{"cluster", cluster_id_}};
    for (const auto& [key, value] : record.data) {
      if (plan.leads() && key.starts_with("fixed.") && plan.keyspace(key.substr(6)) == nullptr)
        changes[key] = "";
    }
    for (const KeyspaceSpec& each : spec_.keyspaces) {
      const std::string key = "fixed." + each.name;
      if (plan.keyspace(each.name) != nullptr && record.get(key).empty()) changes[key] = each.fixed;
    }
    if (record.get("token").empty() || (settled_ && plan.leads())) changes["token"] = token();
    kubernetes_.amend(record, changes);
    next_record_ = Steady::now() + between_records;
  }

  std::string token() {
    quoratepb::PoolChangeRequest request;
    request.set_token(false);
    return must(*cluster_, pool_change, request).token();
  }

  // When root's password changes in the Secret, the one before it is needed once more.
  void log_in() {
    const Passwords passwords = passwords_of(spec_);
    if (cluster_ && passwords == passwords_) return;
    const std::string& root = passwords.at("root");
    try {
      cluster_ = own_client(spec_, root);
    } catch (const Failure& failure) {
      if (failure.code != locked_out || !spec_.has_users || passwords_.empty()) throw;
      cluster_ = own_client(spec_, passwords_.at("root"));
    }
    if (spec_.has_users && passwords != passwords_) {
      put_users(*cluster_, spec_, passwords);
      cluster_ = own_client(spec_, root);
    }
    passwords_ = passwords;
  }

  // Pods that find no machine are waited for only a while.
  bool is_complete(const Plan& plan, std::uint32_t pods) {
    const std::uint32_t serving = plan.serving(pods);
    if (std::exchange(serving_, serving) != serving) serving_since_ = Steady::now();
    return serving >= pods || Steady::now() - serving_since_ > time_for_more_pods;
  }

  // During a rolling update the pods have different values. So one alone changes what is there: that of the
  // directory's leader. A new keyspace must not wait for it.
  void follow(const Plan& plan, std::uint32_t pods, bool complete) {
    if (plan.leads()) {
      carry_out(plan.amendments(pods, complete));  // first: a pinned keyspace lets no node leave
      carry_out(plan.removals(pods));
    }
    if (!settled_ && complete) carry_out(plan.creations(pods));
  }

  // One that is refused must not hold up the others.
  void carry_out(const Plan::Changes& changes) {
    for (const auto& [request, words] : changes) {
      const auto done = cluster_->call(pool_change, request);
      if (done) {
        spdlog::info("{}", words);
      } else if (done.error().code == client::Code::failed_precondition) {
        refused_ = "the pool refuses that " + words + ": " + done.error().message;
      } else {
        fail_with(done.error());
      }
    }
  }

  const Spec& spec_;
  Board& board_;
  Kubernetes kubernetes_;
  std::unique_ptr<client::Client> cluster_;
  Passwords passwords_;  // that the cluster was last given
  std::string cluster_id_;
  std::string complaint_;
  std::string refused_;
  std::uint64_t refusals_ = 0;  // in a row
  bool heard_ = false;
  bool recorded_ = false;
  bool settled_ = false;
  Steady::time_point next_record_;
  std::uint32_t serving_ = 0;
  Steady::time_point serving_since_ = Steady::now();
};

}  // namespace

void keep(const Spec& spec, Board& board) {
  Keeper keeper(spec, board);
  for (;;) {
    keeper.round();
    std::this_thread::sleep_for(std::chrono::milliseconds(keeper.settled() ? 2000 : 500));
  }
}

}  // namespace quorate::cli::pod
