// The answers to reads. One is made once, serves everybody who asks the same until its topic changes, and
// wakes those who wait only if it is another answer then.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "consul/api/request.h"

namespace quorate::api::consul {

// What a read gives this caller now, with its index.
[[nodiscard]] Reply render(const model::ConsulModel& state, const Read& read,
                           const std::optional<model::Caller>& caller);

class Views {
  struct View;

 public:
  class Waiter {
   public:
    virtual ~Waiter() = default;
    // After either it waits no more.
    virtual void wake(const Reply& reply) = 0;
    virtual void made(const Reply& reply) = 0;  // see await()

   private:
    friend class Views;
    std::list<Waiter*>* list_ = nullptr;
    std::list<Waiter*>::iterator place_;
    std::uint64_t index_ = 0;
    std::uint64_t version_ = 0;  // of the answer that the client has; 0: not known
    std::uint64_t edition_ = 0;  // that it awaits
  };

  // Answers that nobody waits on are kept up to `most_bytes`.
  Views(boost::asio::io_context& io, model::ConsulModel& state, std::size_t most_bytes);
  ~Views();

  [[nodiscard]] bool has(const std::string& key) const { return all_.contains(key); }
  // `key` names all that the answer depends on beside the state. The reply is good until the next call.
  // Null: it is made in steps.
  const Reply* look(const std::string& key, const Read& read, const std::optional<model::Caller>& caller);
  // Right after such a look(): gives the waiter an answer that is no older than the state is now.
  void await(const std::string& key, Waiter& waiter);
  // Right after look() or made(): wakes the waiter when the answer has changed and its index is above
  // `index`.
  void wait(const std::string& key, std::uint64_t index, Waiter& waiter);
  void leave(Waiter& waiter);  // if it waits
  void wake_all();             // with the answers as they are

  [[nodiscard]] std::size_t waiting() const { return waiting_; }
  [[nodiscard]] std::uint64_t renderings() const { return renderings_; }

 private:
  void outdate(View& view);
  void refresh(View& view);
  void publish(View& view, Reply reply);
  void refresh_due();
  void step_soon();
  void step();
  void drop(const View& view);

  model::ConsulModel& state_;
  std::size_t most_bytes_;
  std::unordered_map<std::string, std::unique_ptr<View>> all_;
  std::vector<std::string> due_;        // keys of outdated views with waiters
  std::deque<std::string> unfinished_;  // one is made at a time, which bounds their memory
  boost::asio::steady_timer timer_;
  boost::asio::steady_timer step_timer_;
  std::chrono::steady_clock::time_point rest_until_;
  model::Watches::Handle of_acls_;
  std::size_t bytes_ = 0;
  std::size_t sweep_at_;
  std::size_t waiting_ = 0;
  std::uint64_t renderings_ = 0;
};

}  // namespace quorate::api::consul
