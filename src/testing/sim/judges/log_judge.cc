#include "sim/judges/log_judge.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "crypto/key.h"
#include "crypto/sha256.h"
#include "replica/certifier.h"

namespace quorate::sim {

LogJudge::LogJudge(Rng rng, bool keys_change, Fail fail)
    : rng_(rng),
      fail_(std::move(fail)),
      from_start_(rng_.chance(0.7)),
      keys_change_(rng_.chance(0.3) && keys_change),
      keep_(rng_.chance(0.5) ? 0 : rng_.between(64, 256)),
      roots_{crypto::sha256("")} {}

replica::Verifiable LogJudge::settings(NodeId node) {
  const std::uint64_t start = starts_[node]++;
  const std::string seed = crypto::sha256(fmt::format("key {} {}", node.value, keys_change_ ? start / 2 : 0));
  return {.wanted = from_start_ || start != 0,
          .name = "simulated",
          .keep = keep_,
          .secret = std::to_string(rng_.next()),
          .key = std::make_shared<const crypto::Key>(crypto::Key::from_seed(seed).value())};
}

void LogJudge::fail(const char* property, NodeId node, const std::string& what) const {
  fail_(property, fmt::format("node {}: {}", node.value, what));
}

void LogJudge::executed(Index at, const Bytes& command) { executed_.push_back({at, command}); }

// The salts are those of the first member that gets so far.
void LogJudge::grow(const proof::Log& log, Index upto) {
  for (; taken_ < executed_.size() && executed_[taken_].at <= upto; ++taken_) {
    const auto& [at, command] = executed_[taken_];
    if (at <= begun_at_) continue;
    const std::string entry = crypto::sha256(log.salt(places_.size()) + '\0' + command.str());
    places_.push_back(at);
    Peak peak{1, crypto::sha256('\0' + entry)};
    for (; !peaks_.empty() && peaks_.back().leaves == peak.leaves; peaks_.pop_back())
      peak = {2 * peak.leaves, crypto::sha256('\1' + peaks_.back().root + peak.root)};
    std::string root = peak.root;
    for (auto left = peaks_.rbegin(); left != peaks_.rend(); ++left)
      root = crypto::sha256('\1' + left->root + root);
    peaks_.push_back(std::move(peak));
    roots_.push_back(std::move(root));
  }
}

void LogJudge::applied(NodeId node, replica::Replica& replica) {
  const proof::Log& log = replica.certifier().log();
  const Index applied = replica.applied();
  if (!log.begun()) seen_without_ = std::max(seen_without_, applied);
  if (log.begun() && !std::exchange(begun_, true)) {
    begun_at_ = log.roll().begun;
    origin_ = log.roll().origin;
  }
  if (begun_ && seen_without_ >= begun_at_)
    return fail("one verifiable log", node, "some states lack the log");
  if (!log.begun()) return;
  if (log.roll().origin != origin_) return fail("one verifiable log", node, "its log has another origin");
  grow(log, applied);
  const auto size = static_cast<std::uint64_t>(std::ranges::upper_bound(places_, applied) - places_.begin());
  if (log.tree().size() != size) {
    return fail(
        "a leaf for each command", node,
        fmt::format("{} leaves at index {}, for {} commands", log.tree().size(), applied.value, size));
  }
  const auto checkpoint = log.checkpoint(size);
  if (!checkpoint || proof::view(checkpoint->head.root) != roots_[size])
    return fail("equal roots", node, fmt::format("another root at size {}", size));
  if (keep_ == 0 ? log.tree().minimum() != 0 : log.tree().minimum() > size - std::min(size, keep_))
    return fail("kept entries", node, fmt::format("it has pruned {} of {}", log.tree().minimum(), size));
  follow_keys(node, log);
}

// A verifier must get new keys by other means only where too few signers stayed.
void LogJudge::follow_keys(NodeId node, const proof::Log& log) {
  const auto& signers = log.roll().signers;
  if (!signers || (signers->number <= keys_.size() && keys_[signers->number - 1].set == *signers)) return;
  const auto offered = proof::parse_keys(log.keys());
  if (!offered) return fail("endorsed signers", node, offered.error());
  for (const proof::Endorsed& next : *offered) {
    auto followed = keys_.empty() ? proof::Keys{next} : proof::follow(keys_, {next});
    if (followed) {
      keys_ = *std::move(followed);
      continue;
    }
    const proof::Signers& last = keys_.back().set;
    const auto stay = std::ranges::count_if(last.keys, [&](const auto& key) {
      return next.set.keys.contains(key.first) && next.set.keys.at(key.first) == key.second;
    });
    if (next.set.number != last.number + 1 || std::cmp_greater_equal(stay, last.endorsers()))
      return fail("endorsed signers", node, followed.error());
    keys_.push_back(next);
  }
}

replica::CertifyDone LogJudge::ask(NodeId node, replica::Replica& replica, bool last) {
  const proof::Log& log = replica.certifier().log();
  return [this, node, last, &log, least = log.tree().size()](const replica::Attested& note) {
    if (!note) return void(why_[node] = note.error());
    follow_keys(node, log);
    certified(node, *note, least);
    if (last) served_.insert(node);
  };
}

void LogJudge::certified(NodeId node, const std::string& note, std::uint64_t least) {
  const auto certificate = proof::check_checkpoint(note, keys_);
  if (!certificate) return fail("valid certificates", node, certificate.error());
  ++certificates_;
  const auto& [size, root] = certificate->checkpoint.head;
  if (size < least) return fail("valid certificates", node, "its certificate lacks what it had applied");
  // A larger tree is in the midst of a batch, and is judged when that is through.
  if (size < roots_.size() && proof::view(root) != roots_[size])
    fail("equal roots", node, fmt::format("a quorum has signed another root at size {}", size));
}

}  // namespace quorate::sim
