#include "etcd/api/kv.h"

#include <algorithm>

#include <boost/asio/post.hpp>

#include "etcd/api/large_answers.h"
#include "etcd/api/levels.h"
#include "etcd/api/physical.h"
#include "etcd/model/wire.h"

namespace quorate::api::etcd {

namespace pb = etcdserverpb;
using models::etcd::Error;
using models::etcd::Op;
using models::etcd::Portions;
using models::etcd::Result;

namespace {

class RangeStream final : public http::CallStream {
 public:
  // Shards give the `whole` answer at once.
  RangeStream(Core& core, http::Call& call, pb::RangeRequest request, std::optional<Result> whole)
      : core_(core),
        call_(&call),
        request_(std::move(request)),
        user_(core.callers.name_of(call)),
        whole_(std::move(whole)) {}

  // A part, then others' turn.
  void writable() override {
    if (next_ || !call_->has_room()) return;
    if (auto why = core_.callers.objection(user_, request_)) return call_->finish(std::move(*why));
    auto part = whole_ ? next_of_whole() : core_.model().range_part(request_, cursor_, part_bytes);
    if (part.error != models::etcd::Error::none) return call_->finish(status_of(part));
    if (cursor_.done || part.body.size() != 0) send(std::move(part));
    if (cursor_.done) return call_->finish({});
    next_ = std::make_shared<bool>();
    boost::asio::post(core_.io(), [this, over = std::weak_ptr<bool>(next_)] {
      if (over.expired()) return;
      next_.reset();
      writable();
    });
  }

 private:
  static constexpr std::size_t part_bytes = 256U << 10U;

  // It is cut behind a record. `more` and `count` stand behind the last one.
  Result next_of_whole() {
    if (whole_->error != Error::none) return *whole_;
    const std::string_view rest = whole_->body.view();
    std::size_t length = rest.size();
    for (models::etcd::wire::Fields fields(rest);
         fields.next() && fields.is(2, models::etcd::wire::Type::bytes);) {
      const auto end = static_cast<std::size_t>(fields.bytes().data() - rest.data()) + fields.bytes().size();
      if (end < part_bytes) continue;
      length = end;
      break;
    }
    cursor_.done = length == rest.size();
    Result part{Error::none, whole_->revision, whole_->body.slice(0, length)};
    whole_->body = whole_->body.slice(length);
    return part;
  }

  void send(models::etcd::Result part) {
    const Front header = core_.front(part.revision);
    const std::string_view inner = cursor_.done ? header.view() : std::string_view();
    Front outer;  // RangeStreamResponse.range_response
    outer.varint(1U << 3U | 2U);
    outer.varint(inner.size() + part.body.size());
    call_->send(std::string(outer.view()).append(inner), std::move(part.body));
  }

  Core& core_;
  http::Call* call_;
  pb::RangeRequest request_;
  std::string user_;
  std::optional<Result> whole_;
  models::etcd::RangeCursor cursor_;
  std::shared_ptr<bool> next_;  // while a next part is due
};

struct Reading {
  bool only = true;          // no puts, no deletes
  bool grows = false;        // puts
  bool serializable = true;  // as far as there are ranges
};
void look_at(const pb::TxnRequest& txn, Reading& reading) {
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const auto& op : *branch) {
      if (op.has_request_txn()) {
        look_at(op.request_txn(), reading);
      } else if (op.has_request_range()) {
        reading.serializable = reading.serializable && op.request_range().serializable();
      } else {
        reading.only = false;
        reading.grows = reading.grows || op.has_request_put();
      }
    }
  }
}

// A request is kept until it is answered, for its keys alone.
void forget_values(pb::TxnRequest& txn) {
  for (auto* branch : {txn.mutable_success(), txn.mutable_failure()}) {
    for (auto& op : *branch) {
      if (op.has_request_txn()) forget_values(*op.mutable_request_txn());
      if (op.has_request_put()) std::string().swap(*op.mutable_request_put()->mutable_value());
    }
  }
}

bool fits(const http::Call& call, const Result& result) {
  return result.error != Error::too_large && call.backlog().takes(result.body.size());
}

}  // namespace

bool KvService::refuses(http::Call& call, const pb::RangeRequest& request) {
  return core_.callers.refuses(call, request);
}

bool KvService::refuses(http::Call& call, const pb::TxnRequest& request) {
  return core_.callers.refuses(call, request, core_.backend().engine());
}

// An answer is read once and queued whole where memory allows. Otherwise it goes out in portions.
template <class Request>
void KvService::answer(const CallPtr& call, const Request& request, models::etcd::Reading reading) {
  if (!call->open()) return;
  if (auto* result = std::get_if<Result>(&reading))
    return fits(*call, *result) ? core_.answer(*call, std::move(*result)) : read_in_portions(call, request);
  const auto kept = std::make_shared<const Request>(request);
  core_.aside().run(
      std::get<models::etcd::LongRead>(std::move(reading)),
      [this, call, kept](Result result) { answer(call, *kept, std::move(result)); },
      [this, call, kept] {
        if (!call->open()) return false;
        if (!call->backlog().pressed()) return true;
        read_in_portions(call, *kept);
        return false;
      });
}

// From a later state than was first read, which is as good: the call has been open all the time.
template <class Request>
void KvService::read_in_portions(const CallPtr& call, const Request& request) {
  core_.settled(call, [this, request](const CallPtr& ready) {
    if (refuses(*ready, request)) return;
    if (Shards* shards = core_.shards()) return shards->read(request, core_.answering(ready));
    answer_read(core_, ready, std::make_shared<Portions>(moment_of(core_, true), request));
  });
}

// Every member applies a write, so the model keeps only so many of the records for its answer. This member
// reads them from history then.
template <class Request>
void KvService::write(CallPtr call, Op op, Message message, Request request) {
  auto done = [this, request = std::move(request)](const CallPtr& waiting, Result result) {
    if (!waiting->open()) return;
    if (fits(*waiting, result)) return core_.answer(*waiting, std::move(result));
    if (result.body.empty()) {
      waiting->struck(limit::compared);
      return waiting->finish(fault::too_many_compared);
    }
    if (core_.shards() != nullptr)
      return core_.answer(*waiting, std::move(result));  // it has no history here
    auto portions = std::make_shared<Portions>(moment_of(core_, false), request, result);
    const bool whole = result.error == Error::none;
    if (whole && (portions->obstacle() != Portions::Obstacle::none || portions->sorts()))
      return core_.answer(*waiting, std::move(result));  // better too much memory than no answer
    answer_write(core_, waiting, std::move(portions));
  };
  core_.propose(std::move(call), op, std::move(message), std::move(done));
}

void KvService::add_to(Router& router) {
  router.unary<pb::RangeRequest, pb::RangeResponse>(
      "/etcdserverpb.KV/Range", [this](CallPtr call, Message m) { range(std::move(call), m); });
  router.server_stream<pb::RangeRequest, pb::RangeStreamResponse>(
      "/etcdserverpb.KV/RangeStream", [this](CallPtr call, Message m) { range_stream(std::move(call), m); });
  router.unary<pb::PutRequest, pb::PutResponse>(
      "/etcdserverpb.KV/Put", [this](CallPtr call, Message m) { put(std::move(call), std::move(m)); });
  router.unary<pb::DeleteRangeRequest, pb::DeleteRangeResponse>(
      "/etcdserverpb.KV/DeleteRange",
      [this](CallPtr call, Message m) { delete_range(std::move(call), std::move(m)); });
  router.unary<pb::TxnRequest, pb::TxnResponse>(
      "/etcdserverpb.KV/Txn", [this](CallPtr call, Message m) { txn(std::move(call), std::move(m)); });
  router.unary<pb::CompactionRequest, pb::CompactionResponse>(
      "/etcdserverpb.KV/Compact", [this](CallPtr call, Message m) {
        pb::CompactionRequest request;
        if (!parse(*call, m, request)) return;
        if (request.physical() && core_.shards() == nullptr) return compact_physically(core_, call, request);
        core_.propose(std::move(call), Op::compact, std::move(m));
      });
}

void KvService::range(CallPtr call, const Message& message) {
  auto request = std::make_unique<pb::RangeRequest>();
  if (!parse(*call, message, *request)) return;
  if (Status bad = validate(*request); !bad.ok()) return call->finish(std::move(bad));
  if (request->serializable() && named_level(*call).empty()) return range_now(call, *request);
  at_its_level(core_, std::move(call),
               [this, request = std::move(request)](const CallPtr& ready) { range_now(ready, *request); });
}

void KvService::range_now(const CallPtr& call, const pb::RangeRequest& request) {
  if (refuses(*call, request)) return;
  if (Shards* shards = core_.shards()) return shards->read(request, core_.answering(call));
  answer(call, request, core_.model().begin_range(request));
}

// One state, handed out in parts; only the last holds header, more and count.
void KvService::range_stream(CallPtr call, const Message& message) {
  pb::RangeRequest request;
  if (!parse(*call, message, request)) return;
  if (Status bad = validate(request); !bad.ok()) return call->finish(std::move(bad));
  const bool by_key =
      request.sort_target() == pb::RangeRequest::KEY && request.sort_order() != pb::RangeRequest::DESCEND;
  if (!by_key || request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
      request.min_create_revision() != 0 || request.max_create_revision() != 0) {
    return call->finish(
        {Code::unimplemented, "etcdserver: RangeStream takes no sort order and no revision filters"});
  }
  const auto start = [this](const CallPtr& ready, const pb::RangeRequest& wanted) {
    if (core_.callers.refuses(*ready, wanted)) return;  // by the token; the parts are judged by its user
    const auto attach = [this, ready, wanted](std::optional<Result> whole) {
      if (!ready->open()) return;
      auto stream = std::make_unique<RangeStream>(core_, *ready, wanted, std::move(whole));
      RangeStream& started = *stream;
      ready->attach(std::move(stream));
      if (ready->open()) started.writable();
    };
    core_.shards() != nullptr ? core_.shards()->read(wanted, attach) : attach(std::nullopt);
  };
  if (request.serializable() && named_level(*call).empty()) return start(call, request);
  at_its_level(core_, std::move(call),
               [start, request = std::move(request)](const CallPtr& ready) { start(ready, request); });
}

void KvService::put(CallPtr call, Message message) {
  if (!parse(*call, message, put_)) return;
  if (Status bad = validate(put_); !bad.ok()) return call->finish(std::move(bad));
  if (!put_.prev_kv()) return core_.propose_growth(std::move(call), Op::put, std::move(message));
  pb::PutRequest keyed;
  keyed.set_key(put_.key());
  if (core_.has_room(call, message.size()))
    write(std::move(call), Op::put, std::move(message), std::move(keyed));
}

void KvService::delete_range(CallPtr call, Message message) {
  pb::DeleteRangeRequest request;
  if (!parse(*call, message, request)) return;
  if (Status bad = validate(request); !bad.ok()) return call->finish(std::move(bad));
  write(std::move(call), Op::delete_range, std::move(message), std::move(request));
}

void KvService::txn(CallPtr call, Message message) {
  pb::TxnRequest request;
  if (!parse(*call, message, request)) return;
  if (Status bad = validate(request, core_.settings().max_txn_ops); !bad.ok()) {
    if (bad.message == fault::too_many_ops.text) call->struck(limit::txn_ops);
    return call->finish(std::move(bad));
  }
  Reading reading;
  look_at(request, reading);
  if (reading.grows && !core_.has_room(call, message.size())) return;
  if (!reading.only) {
    forget_values(request);
    return write(std::move(call), Op::txn, std::move(message), std::move(request));
  }
  if (reading.serializable && named_level(*call).empty()) return read_txn_now(call, request);
  at_its_level(core_, std::move(call),
               [this, request = std::move(request)](const CallPtr& ready) { read_txn_now(ready, request); });
}

void KvService::read_txn_now(const CallPtr& call, const pb::TxnRequest& request) {
  if (refuses(*call, request)) return;
  if (Shards* shards = core_.shards()) return shards->read(request, core_.answering(call));
  answer(call, request, core_.model().begin_read_txn(request));
}

Status validate(const pb::RangeRequest& request) {
  if (request.key().empty()) return fault::empty_key;
  if (!pb::RangeRequest::SortOrder_IsValid(request.sort_order())) return fault::invalid_sort_option;
  if (!pb::RangeRequest::SortTarget_IsValid(request.sort_target())) return fault::invalid_sort_option;
  return {};
}

Status validate(const pb::PutRequest& request) {
  if (request.key().empty()) return fault::empty_key;
  if (request.ignore_value() && !request.value().empty()) return fault::value_provided;
  if (request.ignore_lease() && request.lease() != 0) return fault::lease_provided;
  return {};
}

Status validate(const pb::DeleteRangeRequest& request) {
  if (request.key().empty()) return fault::empty_key;
  return {};
}

// The budget of operations shrinks with every level of nesting. That no key is written twice in a branch is
// checked by the model, which knows the ranges.
Status validate(const pb::TxnRequest& request, int max_ops) {
  const int ops = std::max({request.compare_size(), request.success_size(), request.failure_size()});
  if (ops > max_ops) return fault::too_many_ops;
  for (const auto& compare : request.compare()) {
    if (compare.key().empty()) return fault::empty_key;
  }
  for (const auto* branch : {&request.success(), &request.failure()}) {
    for (const auto& op : *branch) {
      Status bad;
      switch (op.request_case()) {
        case pb::RequestOp::kRequestRange: bad = validate(op.request_range()); break;
        case pb::RequestOp::kRequestPut: bad = validate(op.request_put()); break;
        case pb::RequestOp::kRequestDeleteRange: bad = validate(op.request_delete_range()); break;
        case pb::RequestOp::kRequestTxn: bad = validate(op.request_txn(), max_ops - ops); break;
        case pb::RequestOp::REQUEST_NOT_SET: bad = fault::key_not_found; break;
      }
      if (!bad.ok()) return bad;
    }
  }
  return {};
}

}  // namespace quorate::api::etcd
