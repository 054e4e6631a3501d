#include "consul/service/consul_links.h"

#include <set>
#include <utility>

#include "consul/service/consul_link.h"

namespace quorate::server {

class ConsulLinks::End final : public http::Session {
 public:
  End(ConsulLinks& links, http::Connection& connection) : links_(links), connection_(connection) {}
  ~End() override {
    if (place_) links_.by_node_.erase(*place_);
  }

  void check_changed(std::string_view id) {
    if (!whole_due_) due_checks_.emplace(id);
    node_changed();
  }
  void node_changed() {
    due_ = true;
    connection_.flush_soon();
  }
  void all_changed() {
    whole_due_ = true;
    node_changed();
  }

  bool received(std::string_view data) override {
    input_ += data;
    return consul_link::take<consul_link::FromAgent>(input_, [this](const auto& message) { hear(message); });
  }
  bool produce(std::string& out, std::size_t) override {
    if (due_ && links_.backend_.caught_up()) consul_link::append(out, consul_link::FromServer(take_share()));
    out += std::exchange(*answers_, {});
    return true;
  }

  // A server that is cut off would keep its agents from hearing of their checks. They try another.
  void tick(http::Clock::time_point now) override {
    constexpr Duration patience = 5s;
    const auto since = links_.backend_.leaderless_since();
    next_tick_ = now + 1s;
    if (since && now - std::max(*since, begun_) > patience) over_ = true;
    if (due_) connection_.flush_soon();
  }
  [[nodiscard]] http::Clock::time_point next_tick() const override { return next_tick_; }
  void begin_shutdown() override { over_ = true; }
  [[nodiscard]] bool over() const override { return over_; }
  [[nodiscard]] bool idle() const override { return false; }
  [[nodiscard]] bool reading_head() const override { return false; }

 private:
  [[nodiscard]] const std::string& node() const { return (*place_)->first; }

  void hear(const consul_link::Hello& hello) {
    if (place_) return;
    place_ = links_.by_node_.emplace(models::consul::lower(hello.node), this);
    all_changed();
  }

  void hear(const consul_link::Call& call) {
    using What = consul_link::Call::What;
    if (!place_) return;
    if (call.what != What::command) {
      const auto over = call.what == What::dns_by_tcp ? api::dns::Over::tcp : api::dns::Over::udp;
      return answer(call.number, Bytes::adopt(links_.dns_.respond(call.bytes.view(), over, node())));
    }
    links_.backend_.propose(call.bytes, [this, alive = std::weak_ptr(answers_),
                                         number = call.number](const replica::Outcome<Bytes>& outcome) {
      if (!alive.expired()) answer(number, outcome.value_or(Bytes()));
    });
  }

  void answer(std::uint64_t number, Bytes bytes) {
    consul_link::append(*answers_, consul_link::FromServer(consul_link::Answer{number, std::move(bytes)}));
    connection_.flush_soon();
  }

  [[nodiscard]] consul_link::Share take_share() {
    consul_link::Share share{.whole = std::exchange(whole_due_, false)};
    std::set<std::string> ids = std::exchange(due_checks_, {});
    due_ = false;
    const models::consul::Host* host = links_.backend_.model().catalog().host(node());
    if (host == nullptr) return share;
    share.node = host->node;
    share.server = host->service(models::consul::server_service) != nullptr;
    if (share.whole) {
      for (const auto& [id, each] : host->services) {
        if (each.service.from_file) share.filed_services.push_back(id);
      }
      for (const auto& [id, check] : host->checks) ids.insert(id);
    }
    for (const std::string& id : ids) {
      const models::consul::Check* check = host->check(id);
      const bool needed = check != nullptr && (check->definition.probes() || check->from_file ||
                                               id == models::consul::serf_health);
      share.checks[id] = needed ? std::optional(*check) : std::nullopt;
    }
    return share;
  }

  ConsulLinks& links_;
  http::Connection& connection_;
  std::optional<decltype(by_node_)::iterator> place_;  // once it has said who it is
  std::string input_;
  std::shared_ptr<std::string> answers_ = std::make_shared<std::string>();
  std::set<std::string> due_checks_;
  const http::Clock::time_point begun_ = http::Clock::now();
  http::Clock::time_point next_tick_;
  bool due_ = false;
  bool whole_due_ = false;
  bool over_ = false;
};

ConsulLinks::ConsulLinks(boost::asio::io_context& io, api::consul::Backend& backend, api::dns::Server& dns)
    : backend_(backend), dns_(dns), listener_(io, *this) {
  listener_.speak([this](http::Connection& connection) { return std::make_unique<End>(*this, connection); });
}

void ConsulLinks::changed(const models::consul::Topic& topic) {
  using enum models::consul::Topic::Kind;
  if (topic.kind == any) {
    for (const auto& [name, end] : by_node_) end->all_changed();
  }
  if (topic.kind != node && topic.kind != check) return;
  const std::string_view name = topic.name;
  const std::size_t cut = name.find('\0');
  for (auto [at, last] = by_node_.equal_range(name.substr(0, cut)); at != last; ++at)
    topic.kind == check ? at->second->check_changed(name.substr(cut + 1)) : at->second->node_changed();
}

}  // namespace quorate::server
