#include "zookeeper/api/pulse.h"

#include <algorithm>
#include <utility>

namespace quorate::api::zookeeper {

Pulse::Pulse(Pulses& all, std::int64_t session, Clock::duration timeout)
    : all_(all), session_(session), timeout_(timeout), told_(Clock::now()) {}

// What was heard just before the connection ended counts, too. Otherwise the session would expire early.
Pulse::~Pulse() {
  if (place_ != nowhere) all_.due_.push_back(session_);
  all_.remove(*this);
}

void Pulse::heard() {
  if (place_ == nowhere) all_.add(*this);
}

Pulses::Pulses(boost::asio::io_context& io, Backend& backend, Clock::duration shortest)
    : backend_(backend),
      timer_(io),
      interval_(std::clamp<Clock::duration>(shortest / 24, std::chrono::milliseconds(5),
                                            std::chrono::milliseconds(250))) {}

Pulses::~Pulses() { *alive_ = false; }

void Pulses::add(Pulse& pulse) {
  pulse.place_ = heard_.size();
  heard_.push_back(&pulse);
  arm();
}

void Pulses::remove(Pulse& pulse) {
  if (pulse.place_ == Pulse::nowhere) return;
  heard_[pulse.place_] = heard_.back();
  heard_[pulse.place_]->place_ = pulse.place_;
  heard_.pop_back();
  pulse.place_ = Pulse::nowhere;
}

void Pulses::arm() {
  if (std::exchange(armed_, true)) return;
  timer_.expires_after(interval_);
  timer_.async_wait([this, alive = alive_](const auto& cancelled) {
    if (cancelled || !*alive) return;
    armed_ = false;
    sweep();
  });
}

void Pulses::sweep() {
  const auto now = Clock::now();
  for (std::size_t i = 0; i < heard_.size();) {
    Pulse& pulse = *heard_[i];
    if (now - pulse.told_ < pulse.timeout_ / 6) {
      ++i;
      continue;
    }
    pulse.told_ = now;
    due_.push_back(pulse.session_);
    remove(pulse);
  }
  if (!telling_ && !due_.empty()) tell();
  if (!heard_.empty() || !due_.empty()) arm();
}

void Pulses::tell() {
  telling_ = true;
  if (!asking_since_) asking_since_ = Clock::now();
  std::ranges::sort(due_);  // while nothing came through, some may have become due again
  due_.erase(std::ranges::unique(due_).begin(), due_.end());
  auto told = std::exchange(due_, {});
  auto command = znode::encode(znode::Touch{told});
  backend_.propose(std::move(command), [this, alive = alive_, told = std::move(told)](const auto& outcome) {
    if (!*alive) return;
    telling_ = false;
    if (outcome) {
      asking_since_.reset();
    } else {
      due_.insert(due_.end(), told.begin(), told.end());
      arm();
    }
  });
}

}  // namespace quorate::api::zookeeper
