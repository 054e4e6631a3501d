#include "agreement/detector/detector.h"

namespace quorate::detector {
namespace {

constexpr std::size_t enough_gaps = 10;

}  // namespace

std::expected<Kind, std::string> parse(std::string_view name) {
  if (name == "fixed") return Kind::fixed;
  if (name == "adaptive") return Kind::adaptive;
  if (name == "phi") return Kind::phi;
  return std::unexpected("a failure detector is fixed, adaptive or phi, and not " + std::string(name));
}

Detector::Detector(Settings settings, const std::vector<NodeId>& others, Instant now) : settings_(settings) {
  for (const NodeId node : others) views_[node] = {.last = now, .timeout = settings.timeout};
}

void Detector::heard(NodeId from, Instant now) {
  const auto at = views_.find(from);
  if (at == views_.end()) return;
  View& view = at->second;
  if (suspects(view, now)) {
    ++mistakes_;
    if (settings_.kind == Kind::adaptive) view.timeout += settings_.timeout;
  }
  if (settings_.kind == Kind::phi) view.gaps.add(now - view.last);
  view.last = now;
}

bool Detector::suspects(NodeId node, Instant now) const {
  const auto at = views_.find(node);
  return at != views_.end() && suspects(at->second, now);
}

bool Detector::suspects(const View& view, Instant now) const {
  if (settings_.kind == Kind::phi && view.gaps.count() >= enough_gaps)
    return phi(view, now) > settings_.threshold;
  return now > view.last + view.timeout;
}

double Detector::phi(NodeId node, Instant now) const {
  const auto at = views_.find(node);
  return at == views_.end() ? 0 : phi(at->second, now);
}

// The tail of a normal distribution with the mean and spread of the gaps. The spread is taken for a tenth of
// the interval at least: on a quiet network it would be next to nothing, and any delay a suspicion.
double Detector::phi(const View& view, Instant now) const {
  if (view.gaps.count() == 0) return 0;
  if (settings_.exponential) return view.gaps.exponential_phi(now - view.last);
  return view.gaps.phi(now - view.last, Accrual::ms(settings_.interval) / 10);
}

std::vector<NodeId> Detector::weakened(NodeId self, Instant now) const {
  std::vector<NodeId> suspected;
  for (auto next = views_.upper_bound(self); suspected.size() < views_.size(); ++next) {
    if (next == views_.end()) next = views_.begin();
    if (!suspects(next->second, now)) break;
    suspected.push_back(next->first);
  }
  return suspected;
}

}  // namespace quorate::detector
