#include "api/consul/views.h"

#include <utility>

namespace quorate::api::consul {

struct Views::View {
  std::string key;
  Read read;
  std::optional<model::Caller> caller;
  Reply reply{};
  std::uint64_t version = 0;  // rises when the reply changes in more than its index
  bool outdated = true;
  std::list<Waiter*> waiters{};
  model::Watches::Handle watch{};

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
  if (reply.index == 0 && reply.status != 403) reply.index = state.index(read.topic);
  return reply;
}

Views::Views(boost::asio::io_context& io, model::ConsulModel& state, std::size_t most_bytes)
    : state_(state), most_bytes_(most_bytes), timer_(io), sweep_at_(most_bytes) {
  of_acls_ = state_.watch({model::Topic::Kind::acl}, [this](const model::Topic&) {
    for (auto at = all_.begin(); at != all_.end();) outdate(*(at++)->second);
  });
}

Views::~Views() = default;

const Reply& Views::look(const std::string& key, const Read& read,
                         const std::optional<model::Caller>& caller) {
  auto at = all_.find(key);
  if (at == all_.end()) {
    if (bytes_ > sweep_at_) {
      for (auto each = all_.begin(); each != all_.end();) {
        if (const View& view = *(each++)->second; view.waiters.empty()) drop(view);
      }
      sweep_at_ = bytes_ + most_bytes_;
    }
    at = all_.emplace(key, std::make_unique<View>(View{key, read, caller})).first;
    View* view = at->second.get();
    bytes_ += view->bytes();
    view->watch = state_.watch(read.topic, [this, view](const model::Topic&) { outdate(*view); });
  }
  refresh(*at->second);
  return at->second->reply;
}

void Views::wait(const std::string& key, std::uint64_t index, Waiter& waiter) {
  View& view = *all_.at(key);
  waiter.view_ = &view;
  waiter.place_ = view.waiters.insert(view.waiters.end(), &waiter);
  waiter.index_ = index;
  waiter.version_ = view.reply.index == index ? view.version : 0;
  ++waiting_;
}

void Views::leave(Waiter& waiter) {
  if (waiter.view_ == nullptr) return;
  std::exchange(waiter.view_, nullptr)->waiters.erase(waiter.place_);
  --waiting_;
}

void Views::drop(const View& view) {
  bytes_ -= view.bytes();
  all_.erase(all_.find(view.key));
}

// The model calls this from within the replica. Answers are made later, once for many batches.
void Views::outdate(View& view) {
  if (view.waiters.empty()) return drop(view);
  if (std::exchange(view.outdated, true)) return;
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
    at->second->waiters.empty() ? drop(*at->second) : refresh(*at->second);
  }
  const auto end = std::chrono::steady_clock::now();
  rest_until_ = end + (end - begin);
}

void Views::refresh(View& view) {
  if (!std::exchange(view.outdated, false)) return;
  ++renderings_;
  Reply reply = render(state_, view.read, view.caller);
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
