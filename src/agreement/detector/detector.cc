#include "agreement/detector/detector.h"

#include <algorithm>
#include <cmath>

namespace quorate::detector {
namespace {

constexpr std::size_t most_gaps = 200;
constexpr std::size_t enough_gaps = 10;

double ms(Duration d) { return static_cast<double>(d.count()) / 1e6; }

}  // namespace

std::expected<Kind, std::string> parse(std::string_view name) {
  if (name == "fixed") return Kind::fixed;
  if (name == "adaptive") return Kind::adaptive;
  if (name == "phi") return Kind::phi;
  return std::unexpected("a failure detector is fixed, adaptive or phi, and not " + std::string(name));
}

Detector::Detector(Settings settings, const std::vector<NodeId>& others, Instant now) : settings_(settings) {
  for (const NodeId node : others) views_[node] = {.last = now, .timeout = settings.timeout, .gaps = {}};
}

void Detector::heard(NodeId from, Instant now) {
  const auto at = views_.find(from);
  if (at == views_.end()) return;
  View& view = at->second;
  if (suspects(view, now)) {
    ++mistakes_;
    if (settings_.kind == Kind::adaptive) view.timeout += settings_.timeout;
  }
  if (settings_.kind == Kind::phi) {
    const double gap = ms(now - view.last);
    view.gaps.push_back(gap);
    view.sum += gap;
    view.squares += gap * gap;
    if (view.gaps.size() > most_gaps) {
      view.sum -= view.gaps.front();
      view.squares -= view.gaps.front() * view.gaps.front();
      view.gaps.pop_front();
    }
  }
  view.last = now;
}

bool Detector::suspects(NodeId node, Instant now) const {
  const auto at = views_.find(node);
  return at != views_.end() && suspects(at->second, now);
}

bool Detector::suspects(const View& view, Instant now) const {
  if (settings_.kind == Kind::phi && view.gaps.size() >= enough_gaps)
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
  if (view.gaps.empty()) return 0;
  const auto count = static_cast<double>(view.gaps.size());
  const double mean = view.sum / count;
  if (settings_.exponential) return ms(now - view.last) / mean / std::log(10.0);
  const double variance = std::max(0.0, view.squares / count - mean * mean);
  const double spread = std::max(std::sqrt(variance), ms(settings_.interval) / 10);
  const double later = std::erfc((ms(now - view.last) - mean) / (spread * std::sqrt(2.0))) / 2;
  return later > 0 ? -std::log10(later) : 400;  // beyond what a double can tell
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
