// What is fetched with GET: /health, /livez, /readyz, /version, /metrics, /debug/vars.
#pragma once

#include "admin/probes.h"
#include "etcd/api/core.h"
#include "etcd/api/metrics.h"
#include "etcd/api/router.h"
#include "http/text.h"

namespace quorate::api::etcd {

class Pages {
 public:
  Pages(Core& core, const Router& router, const CallMetrics& calls, const http::Handler::Traffic& traffic);
  // False: the path is none of these, nothing was done.
  bool serve(http::Exchange& exchange);

 private:
  void metrics(http::Exchange& exchange);
  void variables(http::Exchange& exchange);

  Core& core_;
  const Router& router_;
  const CallMetrics& calls_;
  const http::Handler::Traffic& traffic_;
  admin::Probes probes_;
};

using http::answer_text;
using http::query_value;

}  // namespace quorate::api::etcd
