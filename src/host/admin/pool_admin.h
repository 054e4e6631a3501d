// What answers quoratepb.Pool. It runs on the home lane. The admin service checks who may ask.
#pragma once

#include <expected>
#include <functional>

#include "api/proto/pool.pb.h"
#include "http/rpc.h"

namespace quorate::admin {

class PoolAdmin {
 public:
  PoolAdmin() = default;
  PoolAdmin(const PoolAdmin&) = delete;
  PoolAdmin& operator=(const PoolAdmin&) = delete;
  virtual ~PoolAdmin() = default;

  using Surveyed = std::function<void(const quoratepb::PoolSurveyResponse&)>;
  using Changed = std::function<void(const std::expected<quoratepb::PoolChangeResponse, http::Status>&)>;
  virtual void survey(const quoratepb::PoolSurveyRequest& request, Surveyed done) = 0;
  virtual void change(const quoratepb::PoolChangeRequest& request, Changed done) = 0;
};

}  // namespace quorate::admin
