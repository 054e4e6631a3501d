// A pool as operators are told it: the atlas, with the pulse and what the nodes have answered.
#pragma once

#include <string>

#include "api/proto/pool.pb.h"
#include "cluster/pool.h"
#include "config/config.h"

namespace quorate::server {

[[nodiscard]] quoratepb::PoolSurveyResponse report_on(const cluster::Pool& pool,
                                                      const cluster::Survey::Loads& loads,
                                                      const quoratepb::PoolSurveyRequest& asked,
                                                      const Config& config);
[[nodiscard]] quoratepb::PoolSurveyResponse report_on_files(const Config& config);

}  // namespace quorate::server
