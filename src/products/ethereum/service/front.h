// What clients and monitors see of a ledger, whatever orders its blocks: JSON-RPC, /health and /metrics.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "ethereum/api/port.h"
#include "ethereum/model/genesis.h"
#include "server/listeners.h"

namespace quorate::server {

// The error names the file.
[[nodiscard]] std::expected<models::ethereum::Genesis, std::string> genesis_in(const std::string& path);

class LedgerFront final : private http::Handler {
 public:
  struct Owner {
    api::ethereum::Backend& backend;
    std::function<std::string()> obstacle;                    // for /health. Empty: none
    std::function<void(std::string& out)> metrics = nullptr;  // its own
    std::function<void()> news = nullptr;                     // soon behind those of the intake
  };
  LedgerFront(const Premises& premises, Owner owner);
  ~LedgerFront() override;

  [[nodiscard]] std::expected<void, std::string> listen();
  [[nodiscard]] Listeners& listeners() { return listeners_; }
  void shutdown(std::function<void()> done);

 private:
  [[nodiscard]] http::Access::Rules rules() const;
  [[nodiscard]] http::Limits limits() const;
  void handle(http::Exchange& exchange) override { listeners_.pages().handle(exchange); }
  void write_metrics(std::string& out);
  void look_soon();

  const Premises premises_;
  Owner owner_;
  models::ethereum::Intake& intake_;
  api::ethereum::Port port_;
  Listeners listeners_;
  bool looks_soon_ = false;
  std::shared_ptr<bool> running_ = std::make_shared<bool>(true);
};

}  // namespace quorate::server
