// Lets new nodes into the pool (cluster/admission.h). An applicant asks again and again: each answer is given
// at once, and tells how far its admission is.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "cluster/admission.h"
#include "cluster/pool.h"
#include "runtime/node.h"

namespace quorate::joining {

[[nodiscard]] std::string new_token();

struct Terms {
  std::string cluster_name{};
  bool certificate_suffices = false;  // whoever reaches the port at all has shown one of the cluster's CA
  std::string token_source{};         // tells an applicant where to get one
};

class Porter {
 public:
  Porter(runtime::Node& node, cluster::Pool& pool, Terms terms);
  ~Porter() { node_.links().answer_with(nullptr); }
  Porter(const Porter&) = delete;
  Porter& operator=(const Porter&) = delete;

 private:
  [[nodiscard]] std::string answer(const std::string& question);
  [[nodiscard]] cluster::Verdict judge(const cluster::Machine& applicant);

  runtime::Node& node_;
  cluster::Pool& pool_;
  Terms terms_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // the pool answers its calls when it closes
  std::set<NodeId> under_way_;
  std::map<NodeId, std::string> refusals_;  // until the applicant has heard them
};

}  // namespace quorate::joining
