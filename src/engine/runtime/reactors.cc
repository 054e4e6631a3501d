#include "runtime/reactors.h"

#include <utility>

#include "runtime/time_slice.h"

namespace quorate::runtime {
namespace {

// Of a side reactor's thread. To a node, every thread that is not one of its sides is the home reactor.
struct Worker {
  const Reactors* crew = nullptr;
  Reactor* reactor = nullptr;
  node::Lane* works_for = nullptr;
};
thread_local Worker this_worker;

}  // namespace

Reactors::Reactors(node::Node& node, RealIo& home, std::size_t most)
    : node_(node), home_(home), most_(most), home_works_for_(&node.lanes().home()) {
  home.member().home = true;
  home.member().errands = [this] { run_errands(); };
  meeting_.join(home.member());
  node.lanes().hire(*this);
}

void Reactors::run(const std::function<bool()>& over) {
  prefer_short_turns();
  running_ = true;
  for (const auto& side : sides_) side->start(meeting_);
  const std::unique_ptr<Reactors, void (*)(Reactors*)> stops_them(
      this, [](Reactors* all) { all->stop(); });  // also on an exception
  while (!over()) {
    meeting_.between(home_.member());
    home_.take_input(node_.lanes().home(), meeting_, home_.timers().next());
    for (Call& call : std::exchange(after_input_, {})) call();
    home_.fire_timers(now());
    if (home_.member().hosts) meeting_.between(home_.member());
    home_.end_turn([this] {
      const bool more = node_.turn();
      home_.links().flush();
      return more;
    });
  }
  stop();
  for (const auto& side : sides_) {
    if (side->thrown()) std::rethrow_exception(side->thrown());  // its state may hold half a command
  }
  run_errands();
}

// A side may still call a meeting before it stops. The home reactor touches nothing meanwhile.
void Reactors::stop() {
  if (!running_) return;
  meeting_.leave(home_.member());
  for (const auto& side : sides_) side->ask_to_stop();
  for (const auto& side : sides_) side->join();
  running_ = false;
}

node::Lane& Reactors::open_lane() {
  Side& side = *sides_.emplace_back(std::make_unique<Side>(node_, home_, *this));
  if (running_) {
    meeting_.gather(home_.member());  // the new thread waits for its end
    side.start(meeting_);
  }
  return side.lane();
}

void Reactors::work_here(Reactor& reactor, node::Lane& lane) { this_worker = {this, &reactor, &lane}; }

bool Reactors::is_side_thread() const { return this_worker.crew == this; }

node::Lane& Reactors::here() const { return is_side_thread() ? *this_worker.works_for : *home_works_for_; }

void Reactors::work_for(node::Lane& lane) {
  (is_side_thread() ? this_worker.works_for : home_works_for_) = &lane;
}

void Reactors::gather() {
  if (is_side_thread()) return meeting_.gather(this_worker.reactor->member());
  if (running_) meeting_.gather(home_.member());
}

void Reactors::errand(Call call, bool urgent) {
  std::unique_lock lock(mutex_);
  const bool first = errands_.empty();
  errands_.push_back(std::move(call));
  lock.unlock();
  if (first) home_.post([this] { run_errands(); });
  if (urgent) meeting_.nudge();
}

void Reactors::run_errands() {
  std::unique_lock lock(mutex_);
  std::vector<Call> calls = std::exchange(errands_, {});
  lock.unlock();
  for (Call& call : calls) call();
}

void Reactors::after_input(Call call) {
  home_.post([this, call = std::move(call)]() mutable { after_input_.push_back(std::move(call)); });
}

}  // namespace quorate::runtime
