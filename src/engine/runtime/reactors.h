// The crew of a real node: the home reactor on the thread that runs the node, and a thread for each other
// one.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "node/crew.h"
#include "runtime/meeting.h"
#include "runtime/side.h"

namespace quorate::runtime {

class Reactors final : public node::Crew {
 public:
  Reactors(node::Node& node, RealIo& home, std::size_t most);

  void run(const std::function<bool()>& over);  // turns the home reactor, and stops the others at the end
  void stop();                                  // from then on, the caller may touch every lane
  [[nodiscard]] bool is_side_thread() const;

  // For the sides.
  void work_here(Reactor& reactor, node::Lane& lane);  // the calling thread is that reactor's
  void errand(Call call, bool urgent = false);         // for the links; it touches no lane
  void after_input(Call call);                         // when the home reactor has read its sockets once more

  [[nodiscard]] std::size_t most_lanes() const override { return most_; }
  [[nodiscard]] node::Lane& open_lane() override;
  [[nodiscard]] node::Lane& here() const override;
  void work_for(node::Lane& lane) override;
  void gather() override;
  void pass(node::Lane& to, Call call) override { Reactor::of(to).post(std::move(call)); }

 private:
  void run_errands();

  node::Node& node_;
  RealIo& home_;
  std::size_t most_;
  Meeting meeting_;
  std::vector<std::unique_ptr<Side>> sides_;
  node::Lane* home_works_for_;
  bool running_ = false;
  std::vector<Call> after_input_;
  std::mutex mutex_;  // of the errands
  std::vector<Call> errands_;
};

}  // namespace quorate::runtime
