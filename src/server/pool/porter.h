// Lets new nodes into the pool (cluster/admission.h). An applicant asks again and again: each answer is given
// at once, and tells how far its admission is.
#pragma once

#include <map>
#include <string>

#include "cluster/admission.h"
#include "cluster/pool.h"
#include "runtime/node.h"
#include "server/config/config.h"

namespace quorate::server {

class Porter {
 public:
  Porter(runtime::Node& node, cluster::Pool& pool, const Config& config);
  ~Porter() { node_.links().answer_with(nullptr); }
  Porter(const Porter&) = delete;
  Porter& operator=(const Porter&) = delete;

 private:
  [[nodiscard]] std::string answer(const std::string& question);
  [[nodiscard]] cluster::Verdict judge(const cluster::Machine& applicant);
  [[nodiscard]] bool demands_certificates() const;

  runtime::Node& node_;
  cluster::Pool& pool_;
  const Config& config_;
  std::set<NodeId> under_way_;
  std::map<NodeId, std::string> refusals_;  // until the applicant has heard them
};

}  // namespace quorate::server
