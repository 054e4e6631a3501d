// Lets new nodes into the pool (cluster/admission.h). An applicant asks again and again: each answer is given
// at once, and tells how far its admission is.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "cluster/admission.h"
#include "cluster/pool.h"
#include "joining/enforcer.h"
#include "runtime/node.h"

namespace quorate::joining {

[[nodiscard]] std::string new_token();

struct Terms {
  std::string cluster_name{};
  cluster::Policy policy{};       // that this node's configuration demands: see policy_of()
  std::string token_source{};     // tells an applicant where to get one
  std::string revocation_list{};  // the file of the port for peers; empty: none
};

class Porter {
 public:
  Porter(runtime::Node& node, cluster::Pool& pool, Terms terms);
  ~Porter() { node_.links().answer_with(nullptr); }
  Porter(const Porter&) = delete;
  Porter& operator=(const Porter&) = delete;

 private:
  [[nodiscard]] std::string answer(const std::string& question);
  struct Request {
    cluster::Machine machine;
    net::Visitor visitor;
    bool has_token = false;
  };
  [[nodiscard]] cluster::Verdict judge(const Request& request);
  [[nodiscard]] std::optional<cluster::Verdict> objection(const Request& request);
  void admit(NodeId id, const Request& request);

  runtime::Node& node_;
  cluster::Pool& pool_;
  Terms terms_;
  Enforcer enforcer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // the pool answers its calls when it closes
  std::set<NodeId> under_way_;
  std::map<NodeId, std::string> refusals_;  // until the applicant has heard them
};

}  // namespace quorate::joining
