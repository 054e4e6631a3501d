// Answers quoratepb.Pool. It refuses what no node could serve, before the directory hears of it.
#pragma once

#include <boost/asio/io_context.hpp>

#include "admin/pool_admin.h"
#include "cluster/pool.h"
#include "config/config.h"
#include "runtime/node.h"

namespace quorate::server {

class Admin final : public admin::PoolAdmin {
 public:
  Admin(runtime::Node& node, cluster::Pool& pool, const Config& config)
      : node_(node), io_(node.context()), pool_(pool), config_(config) {}

  void survey(const quoratepb::PoolSurveyRequest& request, Surveyed done) override;
  void change(const quoratepb::PoolChangeRequest& request, Changed done) override;
  // Checks a new keyspace as change() does, and returns the command that would create it.
  [[nodiscard]] std::expected<cluster::Change, std::string> creation(
      const quoratepb::PoolCreate& asked, quoratepb::PoolChangeResponse& response) const;

 private:
  using Asked = std::expected<cluster::Change, std::string>;

  void change_now(const quoratepb::PoolChangeRequest& request, const Changed& done);
  [[nodiscard]] Asked create(const quoratepb::PoolCreate& asked,
                             quoratepb::PoolChangeResponse& response) const;
  [[nodiscard]] Asked amend(const quoratepb::PoolAmend& asked) const;
  [[nodiscard]] Asked set_duty(const std::string& name, cluster::Duty duty) const;
  [[nodiscard]] Asked change_of(const quoratepb::PoolChangeRequest& request,
                                quoratepb::PoolChangeResponse& response) const;

  runtime::Node& node_;
  boost::asio::io_context& io_;
  cluster::Pool& pool_;
  const Config& config_;
};

}  // namespace quorate::server
