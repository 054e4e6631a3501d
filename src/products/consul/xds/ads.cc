#include "consul/xds/ads.h"

#include <algorithm>
#include <set>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "consul/xds/subscriber.h"
#include "http/grpc.h"

namespace quorate::api::xds {
namespace {

using http::Code;

constexpr std::size_t kMostNames = 50'000;  // of one type
constexpr std::size_t kStreamsInATurn = 256;

std::string for_the_log(std::string_view text) {
  std::string line(text.substr(0, 1000));
  std::ranges::replace_if(line, [](char c) { return c < ' ' || c > '~'; }, ' ');
  return line;
}

}  // namespace

struct Ads::Impl final : http::CallHost, std::enable_shared_from_this<Impl> {
  // Whatever finishes its call destroys it.
  class Stream final : public http::CallStream {
   public:
    Stream(Impl& ads, http::Call& call) : ads_(ads), call_(call) { ads_.streams.insert(this); }
    ~Stream() override {
      ads_.streams.erase(this);
      ads_.woken.erase(this);
    }

    void message(http::Message message) override {
      auto request = parse_request(message.view());
      if (!request) return end({Code::invalid_argument, "the message is no DiscoveryRequest"});
      if (request->names.size() > kMostNames)
        return end({Code::resource_exhausted, "a request names at most 50000 resources"});
      if (!subscriber_) {
        auto listeners = listeners_of(*request);
        if (!listeners) return end({Code::invalid_argument, listeners.error().substr(0, 1000)});
        node_ = for_the_log(request->node);
        subscriber_.emplace(ads_.model, ads_.assignments, ads_.settings.domain, caller_of(*request),
                            std::move(*listeners), [this] { ads_.wake(this); });
      }
      if (!request->type) return;
      if (request->refusal) ads_.complain(node_, *request->type, *request->refusal);
      subscriber_->ask(*request->type, std::move(request->names));
    }
    void half_closed() override { end({}); }
    void writable() override { ads_.wake(this); }

    // A client that reads slowly gets the newest state when it has room, and none of those between.
    void flush() {
      if (!subscriber_) return;
      if (!subscriber_->known()) return end({Code::permission_denied, "ACL not found"});
      while (call_.has_room()) {
        auto response = subscriber_->next();
        if (!response) return;
        call_.send(response->head, std::move(response->body));
      }
    }
    void end(http::Status status) { call_.finish(std::move(status)); }

   private:
    // gRPC's bootstrap file can not set a header, so the token may also be in the node's metadata.
    [[nodiscard]] Caller caller_of(const Request& first) const {
      if (!ads_.settings.caller) return std::nullopt;
      const auto bearer = call_.header("authorization");
      auto token = call_.header("x-consul-token");
      if (token.empty() && models::consul::same_name(bearer.substr(0, 7), "bearer "))
        token = bearer.substr(7);
      return ads_.settings.caller(token.empty() ? std::string_view(first.token) : token);
    }

    Impl& ads_;
    http::Call& call_;
    std::string node_;
    std::optional<Subscriber> subscriber_;
  };

  Impl(boost::asio::io_context& reactor, models::consul::ConsulModel& its_model, Settings its_settings)
      : io(reactor), model(its_model), settings(std::move(its_settings)), assignments(its_model) {
    if (settings.domain.ends_with('.')) settings.domain.pop_back();
    method.open = [this](const http::CallPtr& call) { return std::make_unique<Stream>(*this, *call); };
  }

  http::Status admit(const http::Call&) override {
    if (ending) return {Code::unavailable, "this node is shutting down"};
    // An empty list of clusters would make Envoy forget those that it has.
    if (model.catalog().hosts().empty()) return {Code::unavailable, "this node has not got the catalog yet"};
    return {};
  }
  void started(const http::Method&) override {}
  void handled(const http::Method&, Code, http::Clock::duration) override {}

  void wake(Stream* stream) {
    woken.insert(stream);
    flush_soon();
  }

  void flush_soon() {
    if (woken.empty() || std::exchange(posted, true)) return;
    boost::asio::post(io, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->flush_some();
    });
  }

  // It goes on where it stopped, so that a busy catalog starves no stream.
  void flush_some() {
    for (std::size_t i = 0; i < kStreamsInATurn && !woken.empty(); ++i) {
      const auto next = woken.upper_bound(flushed_last);
      flushed_last = woken.extract(next == woken.end() ? woken.begin() : next).value();
      flushed_last->flush();
    }
    posted = false;
    flush_soon();
  }

  // A fleet refuses the same thing at once.
  void complain(const std::string& node, Type type, std::string_view why) {
    const auto now = http::Clock::now();
    if (now < quiet_until) return;
    quiet_until = now + std::chrono::seconds(10);
    spdlog::warn("xDS: the client '{}' refuses its {}: {}", node,
                 url_of(type).substr(url_of(type).rfind('.') + 1), for_the_log(why));
  }

  boost::asio::io_context& io;
  models::consul::ConsulModel& model;
  Settings settings;
  Assignments assignments;
  http::Method method{
      .path = "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources",
      .client_streams = true,
      .server_streams = true};
  std::set<Stream*> streams;
  std::set<Stream*> woken;
  Stream* flushed_last = nullptr;
  bool posted = false;
  bool ending = false;
  http::Clock::time_point quiet_until;
};

Ads::Ads(boost::asio::io_context& io, models::consul::ConsulModel& model, Settings settings)
    : impl_(std::make_shared<Impl>(io, model, std::move(settings))) {}
Ads::~Ads() { shutdown(); }

void Ads::handle(http::Exchange& exchange) {
  if (exchange.version() != http::Version::http2 || !http::grpc::is_grpc(exchange.header("content-type")))
    return exchange.respond(415, {}, true);
  if (exchange.path() == impl_->method.path) return http::grpc::serve(exchange, *impl_, impl_->method);
  http::grpc::refuse(exchange,
                     {Code::unimplemented,
                      "only the aggregated service of v3 is served, state of the world: use ads_config "
                      "with api_type GRPC"});
}

void Ads::shutdown() {
  impl_->ending = true;
  for (auto* stream : std::exchange(impl_->streams, {}))
    stream->end({Code::unavailable, "this node is shutting down"});
}

std::size_t Ads::streams() const { return impl_->streams.size(); }

}  // namespace quorate::api::xds
