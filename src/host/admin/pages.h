// The pages that monitors fetch from a keyspace of any model: the probes, /version, /metrics, and the pages
// of its log. etcd's API has further pages, and so puts the same parts together itself.
#pragma once

#include <string>

#include "admin/probes.h"
#include "http/access.h"

namespace quorate::admin {

class Service;

class Pages final : public http::Handler {
 public:
  explicit Pages(const Service& service);  // which outlives the pages

  // Whether every port of the keyspace serves this path, also one that needs a login otherwise.
  [[nodiscard]] bool claims(std::string_view path) const;
  void handle(http::Exchange& exchange) override;
  void write_metrics(std::string& out) const;  // of the model, the member, its node and the process

 private:
  void answer_trial(http::Exchange& exchange) const;

  const Service& service_;
  http::Access access_;
  Probes probes_;
};

}  // namespace quorate::admin
