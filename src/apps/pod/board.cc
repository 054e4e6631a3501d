#include "pod/board.h"

#include <algorithm>
#include <array>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "command/command.h"
#include "consul/api/checks/fetch.h"
#include "core/one_line.h"
#include "etcd/api/pages.h"
#include "http/listener.h"
#include "net/address.h"
#include "pod/own_node.h"

namespace quorate::cli::pod {
namespace {

constexpr std::array<std::string_view, 4> holdings = {"unknown\n", "empty\n", "member\n", "leaving\n"};

class BoardPages final : public http::Handler {
 public:
  BoardPages(const Spec& spec, const Board& board) : spec_(spec), board_(board) {}

  void handle(http::Exchange& exchange) override {
    const auto answer = [&exchange](int status, std::string text) {
      api::etcd::answer_text(exchange, status, "text/plain; version=0.0.4; charset=utf-8", std::move(text));
    };
    const auto verdict = [&](const std::string& why) {
      why.empty() ? answer(200, "ok\n") : answer(503, why + "\n");
    };
    const std::string_view path = exchange.path();
    if (path == "/livez") return verdict(board_.hangs ? "the node does not answer" : "");
    if (path == "/readyz") return verdict(board_.awaited());
    if (path == "/volume")
      return answer(200, std::string(holdings.at(std::to_underlying(board_.holding.load()))));
    if (path == "/metrics") return answer(200, metrics());
    if (path != "/health" && path != "/version")
      return answer(404, "this port has /livez, /readyz, /health, /version, /metrics and /volume\n");
    const Page page = own_page(spec_, std::string(exchange.target()));
    api::etcd::answer_text(exchange, page.status, "application/json", page.text);
  }

  boost::asio::io_context io{1};
  http::Listener listener{io, *this};

 private:
  [[nodiscard]] std::string metrics() const {
    Page page = board_.has_replica ? own_page(spec_, "/metrics") : Page();
    if (page.status != 200) page.text.clear();
    admin::write_metric(page.text, "quorate_pod_ready", "gauge", "1 if the pod takes clients.",
                        board_.awaited().empty() ? 1.0 : 0.0);
    admin::write_metric(page.text, "quorate_pod_tended", "gauge",
                        "0 if the pod can not follow its StatefulSet or its settings. Its log tells why.",
                        board_.tended ? 1.0 : 0.0);
    return std::move(page.text);
  }

  const Spec& spec_;
  const Board& board_;
};

}  // namespace

void Board::serve(const Spec& spec) {
  auto pages = std::make_unique<BoardPages>(spec, *this);
  if (const auto open = pages->listener.listen(spec.listen_host(spec.ordinal()), spec.probe_port); !open)
    throw Failure{kError, open.error()};
  std::thread([own = std::move(pages)] { own->io.run(); }).detach();
}

void Board::wait_for(const std::string& why) {
  const std::string line = one_line(why);
  const std::scoped_lock lock(mutex_);
  if (std::exchange(awaited_, line) == line) return;
  line.empty() ? spdlog::info("the pod is ready") : spdlog::info("the pod is not ready: {}", line);
}

std::string Board::awaited() const {
  const std::scoped_lock lock(mutex_);
  return awaited_;
}

std::optional<Holding> holding_at(const std::string& host, std::uint16_t port) {
  auto url = api::checks::parse_url("http://" + net::to_string({host, port}) + "/volume");
  if (!url) throw Failure{kBadArguments, url.error()};
  const auto answer = api::checks::fetch({.url = *std::move(url)}, {nullptr, 2s, 5s, 4096});
  if (!answer) return std::nullopt;
  const auto word = std::ranges::find(holdings, answer->body);
  return word == holdings.end() ? Holding::unknown : static_cast<Holding>(word - holdings.begin());
}

}  // namespace quorate::cli::pod
