#include "etcd/api/large_answers.h"

#include <algorithm>
#include <utility>

namespace quorate::api::etcd {

using models::etcd::Portions;

namespace {

constexpr std::size_t usual_portion = 512U << 10U;
constexpr std::size_t least_portion = 64U << 10U;  // while memory is short

class PortionStream final : public http::CallStream {
 public:
  PortionStream(Core& core, http::Call& call, std::shared_ptr<Portions> answer, bool written)
      : core_(core), call_(&call), answer_(std::move(answer)), written_(written) {}

  void measure() {
    const std::size_t sort_bytes = core_.settings().max_sort_bytes;
    if (answer_->sorts() && !sorting_.asked() &&
        !sorting_.ask(core_.sorting, sort_bytes, [this] { measure(); }))
      return;
    core_.aside().run([answer = answer_, sort_bytes] { return answer->measure(sort_bytes); },
                      [this, call = CallPtr(call_)](bool over) {
                        if (!call->open()) return;
                        save_memory();
                        over ? begin() : measure();
                      },
                      [call = CallPtr(call_)] { return call->open(); });
  }

  void writable() override {
    if (busy_ || !call_->has_room()) return;
    busy_ = true;
    read_portion();
  }

 private:
  // The size is chosen when it is this call's turn. Each takes a part of the memory that is left then.
  void read_portion() {
    const auto most = std::make_shared<std::size_t>();
    core_.aside().run([answer = answer_, most] { return answer->next(usual_portion, *most); },
                      [this, call = CallPtr(call_)](std::string portion) {
                        if (!call->open()) return;
                        admitted_ = true;
                        send(std::move(portion));
                      },
                      [this, call = CallPtr(call_), most] {
                        if (!call->open() || must_wait()) return false;
                        *most = std::max(call->backlog().room() / 8, least_portion);
                        return true;
                      });
  }

  // Thousands of least portions are too much as well. An answer that has begun goes on, and makes room.
  bool must_wait() {
    if (admitted_ || !call_->backlog().flooded()) return false;
    core_.when_room(CallPtr(call_), [this](bool forced) {
      admitted_ = forced;
      read_portion();
    });
    return true;
  }

  void begin() {
    if (answer_->obstacle() != Portions::Obstacle::none) return call_->finish(refusal());
    if (sorting_.asked()) sorting_.keep(answer_->sorted_bytes());
    call_->begin_portions(core_.front(answer_->revision()).view(), answer_->size());
    send({});
  }

  void save_memory() {
    if (call_->backlog().pressed()) answer_->close_cursor();
  }

  void send(std::string portion) {
    save_memory();
    call_->send_portion(Bytes::adopt(std::move(portion)));
    if (answer_->done()) return call_->finish({});
    busy_ = false;
    writable();
  }

  // The code of a write's refusal must not say that nothing happened.
  Status refusal() {
    Status why = cause();
    if (!written_) return why;
    call_->struck(limit::answer_of_write);
    return {Code::unknown, "quorate: the write was carried out, and the revision is " +
                               std::to_string(answer_->revision()) +
                               ", but its answer can not be given: " + why.message};
  }

  Status cause() {
    switch (answer_->obstacle()) {
      case Portions::Obstacle::message_size: call_->struck(limit::answer); return fault::response_too_large;
      case Portions::Obstacle::sort_memory: call_->struck(limit::sorting); return fault::too_much_to_sort;
      case Portions::Obstacle::written_twice:
        return {Code::unknown, "it is large, and the transaction puts and deletes one key"};
      default: return status_of(answer_->error());
    }
  }

  Core& core_;
  http::Call* call_;
  std::shared_ptr<Portions> answer_;
  http::Allowance::Share sorting_;
  bool written_;
  bool admitted_ = false;
  bool busy_ = true;  // another thread has the answer, or it is not measured yet
};

void stream_answer(Core& core, const CallPtr& call, std::shared_ptr<Portions> answer, bool written) {
  auto stream = std::make_unique<PortionStream>(core, *call, std::move(answer), written);
  PortionStream& started = *stream;
  call->attach(std::move(stream));
  if (call->open()) started.measure();
}

}  // namespace

models::etcd::Moment moment_of(Core& core, bool settled) {
  const auto now = core.model().statistics();
  return {core.backend().engine().snapshot(), now.revision, now.compact_revision, settled,
          core.model().census()};
}

void answer_read(Core& core, const CallPtr& call, std::shared_ptr<Portions> answer) {
  stream_answer(core, call, std::move(answer), false);
}

void answer_write(Core& core, const CallPtr& call, std::shared_ptr<Portions> answer) {
  stream_answer(core, call, std::move(answer), true);
}

}  // namespace quorate::api::etcd
