#include "consul/api/checks/runner.h"

#include <algorithm>
#include <map>
#include <random>
#include <unordered_map>

#include "consul/api/checks/probe.h"
#include "consul/api/checks/streak.h"
#include "tls/context.h"

namespace quorate::api::checks {

struct Runner::Impl {
  struct Check {
    Check(boost::asio::io_context& io, std::string its_id, Definition its_definition)
        : id(std::move(its_id)), definition(std::move(its_definition)), timer(io) {}
    std::string id;
    Definition definition;
    boost::asio::steady_timer timer;
    Streak streak;
    Pending probe;
  };

  Impl(boost::asio::io_context& io, Settings its_settings, Report its_report)
      : settings(std::move(its_settings)),
        report(std::move(its_report)),
        real(io),
        prober{settings.network != nullptr ? *settings.network : real, settings.targets,
               [this](const Definition& definition) { return tls_for(definition); }} {}

  // Made when first needed, since the system's CAs take time and memory to load.
  Prober::Tls tls_for(const Definition& definition) {
    auto& context = contexts[{definition.kind, definition.tls_skip_verify}];
    if (context) return context;
    tls::Settings wanted;
    wanted.ca = settings.ca;
    wanted.certificate = settings.certificate;
    wanted.key = settings.key;
    wanted.verify = !definition.tls_skip_verify;
    if (definition.kind != Kind::tcp) wanted.alpn = {definition.kind == Kind::grpc ? "h2" : "http/1.1"};
    auto opened = tls::Context::open(tls::Side::client, std::move(wanted));
    if (opened) context = *opened;
    return opened;
  }

  [[nodiscard]] Duration interval_of(const Check& check) const {
    return std::max(check.definition.interval, settings.least_interval);
  }

  Duration up_to(Duration most) {
    return Duration(std::uniform_int_distribution<Duration::rep>(0, most.count())(random));
  }

  void probe_after(const std::shared_ptr<Check>& check, Duration delay) {
    check->timer.expires_after(delay);
    check->timer.async_wait([this, weak = std::weak_ptr(check)](const boost::system::error_code&) {
      const auto due = weak.lock();
      if (!due) return;
      if (const auto accepted = prober.accepts(due->definition); !accepted)
        return probed(due, {Status::critical, as_utf8("The check can not run: " + accepted.error())});
      due->probe = prober.probe(due->definition,
                                [this, weak](Result found) { probed(weak.lock(), std::move(found)); });
    });
  }

  void probed(const std::shared_ptr<Check>& check, Result result) {
    check->probe.reset();
    // A little early at random, so that checks that began together drift apart.
    probe_after(check, interval_of(*check) - up_to(interval_of(*check) / 16));
    const auto status = check->streak.note(check->definition, result.status);
    if (!status) return;
    result.status = *status;
    report(check->id, result);
  }

  Settings settings;
  Report report;
  Network real;
  std::map<std::pair<Kind, bool>, std::shared_ptr<tls::Context>> contexts;
  Prober prober;
  std::minstd_rand random{std::random_device()()};
  std::unordered_map<std::string, std::shared_ptr<Check>> checks;
};

Runner::Runner(boost::asio::io_context& io, Settings settings, Report report)
    : impl_(std::make_unique<Impl>(io, std::move(settings), std::move(report))) {}
Runner::~Runner() = default;

std::expected<void, std::string> Runner::accepts(const Definition& definition) {
  return impl_->prober.accepts(definition);
}

void Runner::run(const std::string& id, const Definition& definition) {
  auto& check = impl_->checks[id];
  if (check && check->definition == definition) return;
  check = std::make_shared<Impl::Check>(impl_->real.io(), id, definition);
  // A new service is critical until its first probe. So that comes at once, unless many checks start
  // together.
  const Duration spread = 1ms * static_cast<Duration::rep>(impl_->checks.size());
  impl_->probe_after(check, impl_->up_to(std::min(impl_->interval_of(*check), spread)));
}

void Runner::stop(const std::string& id) { impl_->checks.erase(id); }
std::size_t Runner::size() const { return impl_->checks.size(); }

}  // namespace quorate::api::checks
