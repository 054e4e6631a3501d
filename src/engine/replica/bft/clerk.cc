#include "replica/bft/clerk.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace quorate::replica {
namespace {

constexpr std::size_t most_claims = 2048;  // of a job
constexpr std::size_t most_verdicts = 8 * most_claims;
constexpr std::size_t most_frames_in_line = 4096;
constexpr std::size_t most_bytes_in_line = 64U << 20U;

std::string name_of_claim(NodeId by, std::string_view text, const Bytes& signature) {
  return to_string(by) + ":" + std::to_string(text.size()) + ":" + std::string(text) + signature.str();
}

}  // namespace

// The node's keyring, with what jobs have found out. A verdict is used once: a key may become known later.
class Clerk::Verdicts final : public Keyring {
 public:
  using Found = std::map<std::string, bool>;
  explicit Verdicts(std::shared_ptr<const Keyring> keys) : keys_(std::move(keys)) {}

  [[nodiscard]] std::vector<NodeId> held() const override { return keys_->held(); }
  [[nodiscard]] Bytes sign(NodeId as, std::string_view text) const override { return keys_->sign(as, text); }
  [[nodiscard]] bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    if (!found_.empty()) {
      if (const auto known = found_.extract(name_of_claim(by, text, signature))) return known.mapped();
    }
    return keys_->verify(by, text, signature);
  }
  void take(Found found) {
    if (found_.size() > most_verdicts) found_.clear();  // most of them were never asked for
    found_.merge(found);
  }

 private:
  std::shared_ptr<const Keyring> keys_;
  mutable Found found_;
};

Clerk::Clerk(Common& common, Deliver deliver) : common_(common), deliver_(std::move(deliver)) {
  if (const auto& keys = common.config.signing.keys) verdicts_ = std::make_shared<Verdicts>(keys);
}

Signing Clerk::signing() const {
  Signing signing = common_.config.signing;
  signing.keys = verdicts_;
  signing.foresight = foresight_;
  return signing;
}

Clerk::Claims Clerk::claims_of(NodeId from, const Bytes& frame) const {
  static_assert(std::is_same_v<std::variant_alternative_t<0, Frame>, ProtocolFrame>);
  if (!common_.lineage.byzantine() || !*foresight_ || frame.empty() || *frame.data() != 0) return {};
  const auto decoded = codec::decode<Frame>(frame);
  const auto* told = decoded ? std::get_if<ProtocolFrame>(&*decoded) : nullptr;
  if (told == nullptr || told->generation != common_.lineage.now().number) return {};
  return (*foresight_)(from, told->message);
}

bool Clerk::holds(NodeId from, const Bytes& frame) {
  if (!lines_.contains(from) && !hand_over(from, claims_of(from, frame), 1)) return false;
  Line& line = lines_[from];
  if (line.frames.size() < most_frames_in_line && line.bytes < most_bytes_in_line) {
    line.frames.push_back(frame);
    line.bytes += frame.size();
  }
  return true;
}

bool Clerk::hand_over(NodeId from, Claims claims, std::size_t frames) {
  if (checked_here_ + claims.size() <= common_.config.checks_in_a_turn) {
    checked_here_ += claims.size();
    return false;
  }
  claims.resize(std::min(claims.size(), most_claims));
  const auto found = std::make_shared<Verdicts::Found>();
  auto job = [keys = common_.config.signing.keys, claims = std::move(claims), found] {
    for (const auto& [by, text, signature] : claims) {
      const auto [verdict, fresh] = found->try_emplace(name_of_claim(by, text.view(), signature));
      if (fresh) verdict->second = keys->verify(by, text.view(), signature);
    }
  };
  return common_.host.work(std::move(job), [this, from, frames, found](Env& env) {
    verdicts_->take(std::move(*found));
    release(env, from, frames);
  });
}

// All frames that came meanwhile share the next job.
void Clerk::release(Env& env, NodeId from, std::size_t frames) {
  Line& line = lines_.at(from);
  for (;;) {
    for (; frames != 0; --frames) {
      const Bytes frame = std::move(line.frames.front());
      line.frames.pop_front();
      line.bytes -= frame.size();
      if (!common_.halted) deliver_(env, from, frame);
    }
    if (common_.halted || line.frames.empty()) return void(lines_.erase(from));
    Claims claims;
    for (; frames < line.frames.size() && claims.size() < most_claims / 2; ++frames)
      std::ranges::move(claims_of(from, line.frames[frames]), std::back_inserter(claims));
    if (hand_over(from, std::move(claims), frames)) return;
  }
}

}  // namespace quorate::replica
