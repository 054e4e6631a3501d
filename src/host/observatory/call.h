// One call of the page, from its head to its answer.
#pragma once

#include <boost/json/object.hpp>

#include "observatory/pages.h"

namespace quorate::server {

void answer_dashboard(http::Exchange& exchange, int status, std::string_view type, Bytes body);

class DashboardPages::Call final : public http::Receiver {
 public:
  Call(DashboardPages& pages, http::Exchange& exchange);
  ~Call() override { --*open_calls_; }

  // The pages outlive their connections, so they may be used while a call is open.
  [[nodiscard]] bool open() const { return exchange_ != nullptr; }
  void answer(std::string json, int status = 200);
  void refuse(int status, const std::string& why);

  // Of its body. What is absent, or of another kind, is empty.
  [[nodiscard]] std::string text(std::string_view field) const;
  [[nodiscard]] std::string bytes(std::string_view field) const;  // in base64
  [[nodiscard]] std::uint64_t number(std::string_view field) const;
  [[nodiscard]] bool flag(std::string_view field) const;

  const std::string name;
  dashboard::Login login;
  dashboard::Viewer viewer;
  boost::json::object fields;

 private:
  void body(std::string_view chunk) override;
  void body_end() override;
  void deadline() override { refuse(504, "The node has not answered in time."); }
  void closed() override { exchange_ = nullptr; }

  DashboardPages& pages_;
  http::Exchange* exchange_;
  std::shared_ptr<std::size_t> open_calls_;
  std::string body_;
};

}  // namespace quorate::server
