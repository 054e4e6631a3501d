// The endpoints of one cluster, encoded once for all streams with the same rights.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "consul/model/consul_model.h"
#include "core/bytes.h"

namespace quorate::api::xds {

using Caller = std::optional<models::consul::Caller>;

class Assignment {
 public:
  // `name` is "SERVICE" or "TAG.SERVICE".
  Assignment(models::consul::ConsulModel& model, std::string name, Caller caller);
  Assignment(const Assignment&) = delete;
  Assignment& operator=(const Assignment&) = delete;

  // The body of a response with it alone.
  [[nodiscard]] const Bytes& encoded();
  [[nodiscard]] std::uint64_t edition();  // rises when that changes; at least 1

  std::map<const void*, std::function<void()>> readers;  // told when it may have changed

 private:
  void refresh();

  models::consul::ConsulModel& model_;
  const std::string name_;
  const Caller caller_;
  std::vector<models::consul::Watches::Handle> watches_;
  Bytes encoded_;
  std::uint64_t edition_ = 0;
  bool stale_ = true;
};

class Assignments {
 public:
  explicit Assignments(models::consul::ConsulModel& model) : model_(model) {}
  // It lives as long as somebody holds it; this must live longer.
  [[nodiscard]] std::shared_ptr<Assignment> of(const std::string& name, const Caller& caller);

 private:
  models::consul::ConsulModel& model_;
  std::map<std::pair<std::string, Caller>, std::weak_ptr<Assignment>> all_;
};

}  // namespace quorate::api::xds
