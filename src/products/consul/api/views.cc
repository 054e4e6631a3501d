#include "consul/api/views.h"

#include <utility>

namespace quorate::api::consul {

struct Views::View {
  std::string key;
  Read read;
  std::optional<model::Caller> caller;
  Reply reply{};
  std::uint64_t version = 0;  // rises when the reply changes in more than its index
  bool outdated = true;
  std::uint64_t edition = 0;                      // counts the replies that were begun
  std::function<std::optional<Reply>()> steps{};  // of the one that is being made
  std::list<Waiter*> waiters{};
  std::list<Waiter*> askers{};  // who await a reply, changed or not
  model::Watches::Handle watch{};

  [[nodiscard]] bool wanted() const { return !waiters.empty() || !askers.empty(); }
  [[nodiscard]] std::size_t bytes() const { return 1024 + 4 * key.size() + reply.body.size(); }
};

Reply render(const model::ConsulModel& state, const Read& read, const std::optional<model::Caller>& caller) {
  Reply reply;
  try {
    const auto may = state.authorizer(caller);
    if (!may) fail(403, "ACL not found");
    reply = read.render(*may);
  } catch (Reply& refusal) {
    reply = std::move(refusal);
  }
  if (reply.index == 0 && reply.status != 403 && !reply.steps) reply.index = state.index(read.topic);
  return reply;
}

Views::Views(boost::asio::io_context& io, model::ConsulModel& state, std::size_t most_bytes)
    : state_(state), most_bytes_(most_bytes), timer_(io), step_timer_(io), sweep_at_(most_bytes) {
  of_acls_ = state_.watch({model::Topic::Kind::acl}, [this](const model::Topic&) {
    for (auto at = all_.begin(); at != all_.end();) outdate(*(at++)->second);
  });
}

Views::~Views() = default;

const Reply* Views::look(const std::string& key, const Read& read,
                         const std::optional<model::Caller>& caller) {
  auto at = all_.find(key);
  if (at == all_.end()) {
    if (bytes_ > sweep_at_) {
      for (auto each = all_.begin(); each != all_.end();) {
        if (const View& view = *(each++)->second; !view.wanted()) drop(view);
      }
      sweep_at_ = bytes_ + most_bytes_;
    }
    at = all_.emplace(key, std::make_unique<View>(View{key, read, caller})).first;
    View* view = at->second.get();
    bytes_ += view->bytes();
    view->watch = state_.watch(read.topic, [this, view](const model::Topic&) { outdate(*view); });
  }
  refresh(*at->second);
  return at->second->steps ? nullptr : &at->second->reply;
}

void Views::await(const std::string& key, Waiter& waiter) {
  View& view = *all_.at(key);
  waiter.list_ = &view.askers;
  waiter.place_ = view.askers.insert(view.askers.end(), &waiter);
  waiter.edition_ = view.edition + (view.outdated ? 1 : 0);
  ++waiting_;
}

void Views::wait(const std::string& key, std::uint64_t index, Waiter& waiter) {
  View& view = *all_.at(key);
  waiter.list_ = &view.waiters;
  waiter.place_ = view.waiters.insert(view.waiters.end(), &waiter);
  waiter.index_ = index;
  waiter.version_ = view.reply.index == index ? view.version : 0;
  ++waiting_;
}

void Views::leave(Waiter& waiter) {
  if (waiter.list_ == nullptr) return;
  std::exchange(waiter.list_, nullptr)->erase(waiter.place_);
  --waiting_;
}

void Views::drop(const View& view) {
  bytes_ -= view.bytes();
  all_.erase(all_.find(view.key));
}

// The model calls this from within the replica. Answers are made later, once for many batches.
void Views::outdate(View& view) {
  if (!view.wanted()) return drop(view);
  if (std::exchange(view.outdated, true) || view.steps) return;
  due_.push_back(view.key);
  if (due_.size() > 1) return;
  timer_.expires_at(rest_until_);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error) refresh_due();
  });
}

// It rests as long as it has worked, so that large answers that keep changing leave time for the writes.
void Views::refresh_due() {
  const auto begin = std::chrono::steady_clock::now();
  for (const std::string& key : std::exchange(due_, {})) {
    const auto at = all_.find(key);
    if (at == all_.end() || !at->second->outdated) continue;
    at->second->wanted() ? refresh(*at->second) : drop(*at->second);
  }
  const auto end = std::chrono::steady_clock::now();
  rest_until_ = end + (end - begin);
}

void Views::refresh(View& view) {
  if (view.steps || !std::exchange(view.outdated, false)) return;
  ++renderings_;
  ++view.edition;
  Reply reply = render(state_, view.read, view.caller);
  if (!reply.steps) return publish(view, std::move(reply));
  view.steps = std::move(reply.steps);
  if (!unfinished_.empty()) {  // it begins anew when its turn has come, and holds no memory until then
    view.steps = [this, &view, rest = decltype(view.steps)()]() mutable -> std::optional<Reply> {
      if (rest) return rest();
      Reply first = render(state_, view.read, view.caller);
      rest = std::exchange(first.steps, nullptr);
      return rest ? std::nullopt : std::optional(std::move(first));
    };
  }
  unfinished_.push_back(view.key);
  if (unfinished_.size() == 1) step_soon();
}

void Views::step_soon() {
  step_timer_.expires_after({});
  step_timer_.async_wait([this](boost::system::error_code error) {
    if (!error) step();
  });
}

void Views::step() {
  const auto at = all_.find(unfinished_.front());
  View* view = at != all_.end() && at->second->steps ? at->second.get() : nullptr;
  if (view != nullptr && !view->wanted()) {
    drop(*view);
  } else if (view != nullptr) {
    auto reply = view->steps();
    if (!reply) return step_soon();
    view->steps = nullptr;
    publish(*view, std::move(*reply));
    if (std::exchange(view->outdated, false)) outdate(*view);
  }
  unfinished_.pop_front();
  if (!unfinished_.empty()) step_soon();
}

void Views::publish(View& view, Reply reply) {
  if (view.version == 0 || reply.status != view.reply.status || reply.body != view.reply.body) ++view.version;
  bytes_ += reply.body.size() - view.reply.body.size();
  view.reply = std::move(reply);
  const std::uint64_t index = view.reply.index;
  for (auto at = view.waiters.begin(); at != view.waiters.end();) {
    Waiter& waiter = **at++;
    if (index == waiter.index_ && waiter.version_ == 0)
      waiter.version_ = view.version;  // this node was behind
    if (view.reply.status != 403 && (index <= waiter.index_ || waiter.version_ == view.version)) continue;
    leave(waiter);
    waiter.wake(view.reply);
  }
  while (!view.askers.empty() && view.askers.front()->edition_ <= view.edition) {
    Waiter& asker = *view.askers.front();
    leave(asker);
    asker.made(view.reply);
  }
}

void Views::wake_all() {
  for (const auto& [key, view] : all_) {
    while (!view->waiters.empty()) {
      Waiter& waiter = *view->waiters.front();
      leave(waiter);
      waiter.wake(view->reply);
    }
  }
}

}  // namespace quorate::api::consul
