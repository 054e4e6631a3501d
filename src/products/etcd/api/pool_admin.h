// What answers quoratepb.Pool. The server has it; the API only checks who may ask.
#pragma once

#include <expected>
#include <functional>

#include "api/proto/pool.pb.h"
#include "etcd/api/errors.h"

namespace quorate::api::etcd {

class PoolAdmin {
 public:
  PoolAdmin() = default;
  PoolAdmin(const PoolAdmin&) = delete;
  PoolAdmin& operator=(const PoolAdmin&) = delete;
  virtual ~PoolAdmin() = default;

  using Surveyed = std::function<void(const quoratepb::PoolSurveyResponse&)>;
  using Changed = std::function<void(const std::expected<quoratepb::PoolChangeResponse, Status>&)>;
  virtual void survey(const quoratepb::PoolSurveyRequest& request, Surveyed done) = 0;
  virtual void change(const quoratepb::PoolChangeRequest& request, Changed done) = 0;
};

}  // namespace quorate::api::etcd
