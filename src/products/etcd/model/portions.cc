#include "etcd/model/portions.h"

#include <algorithm>
#include <utility>

#include "etcd/model/cover.h"
#include "etcd/model/records.h"
#include "etcd/model/wire.h"
#include "etcd/model/write.h"

namespace quorate::models::etcd {

using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

namespace {

constexpr std::size_t work_at_once = 16U << 20U;      // bytes passed; then others get the thread
constexpr std::size_t largest_body = INT32_MAX - 64;  // protobuf's bound, less a header

// The numbers of fields in responses.
constexpr std::uint32_t header_field = 1, kvs_field = 2, more_field = 3, count_field = 4, deleted_field = 2,
                        previous_field = 3, succeeded_field = 2, responses_field = 3;

// A field of a message that the model wrote; empty or 0 if it is absent.
std::string_view bytes_in(std::string_view message, std::uint32_t field) {
  for (wire::Fields fields(message); fields.next();) {
    if (fields.is(field, wire::Type::bytes)) return fields.bytes();
  }
  return {};
}
std::int64_t number_in(std::string_view message, std::uint32_t field) {
  for (wire::Fields fields(message); fields.next();) {
    if (fields.is(field, wire::Type::varint)) return fields.integer();
  }
  return 0;
}

// Calls `use` with each operation of the branch that was taken, and its response. An operation and its
// response have the same number in their unions.
template <class Use>
void for_each_op(const TxnRequest& request, std::string_view response, Use use) {
  const auto& ops = number_in(response, succeeded_field) != 0 ? request.success() : request.failure();
  auto op = ops.begin();
  for (wire::Fields fields(response); fields.next() && op != ops.end();) {
    if (!fields.is(responses_field, wire::Type::bytes)) continue;
    use(*op, bytes_in(fields.bytes(), static_cast<std::uint32_t>(op->request_case())));
    ++op;
  }
}

bool changed(const TxnRequest& request, std::string_view response) {
  bool any = false;
  for_each_op(request, response, [&](const RequestOp& op, std::string_view its) {
    any = any || op.has_request_put() || (op.has_request_txn() && changed(op.request_txn(), its)) ||
          (op.has_request_delete_range() && number_in(its, deleted_field) != 0);
  });
  return any;
}

// Such a transaction takes the same branches and meets the same errors, and its response is small.
void shrink_ranges(TxnRequest& request) {
  for (auto* branch : {request.mutable_success(), request.mutable_failure()}) {
    for (auto& op : *branch) {
      if (op.has_request_txn()) shrink_ranges(*op.mutable_request_txn());
      if (!op.has_request_range()) continue;
      op.mutable_request_range()->clear_range_end();
      op.mutable_request_range()->set_count_only(true);
    }
  }
}

}  // namespace

// The body is a row of items. Each is some records, then a text.
struct Portions::Item {
  std::unique_ptr<Records> records = nullptr;
  bool counted = false;  // the text tells `more` and `count` of the records
  std::string text = {};
  // If not 0, the text begins a field of this number, which holds the items up to `end`.
  std::uint32_t field = 0;
  std::size_t end = 0;
};

// Lays out the items of a response, from one that need not have its records.
class Portions::Plan {
 public:
  // `before` is the revision that the request found.
  Plan(Portions& answer, std::int64_t before) : answer_(answer), before_(before) {}

  void range(const RangeRequest& request) {
    const auto all = KeyRange::of(request.key(), request.range_end());
    auto parts = request.revision() > 0 ? std::vector<Stretch>{{all, request.revision()}} : stretches(all);
    add(request, std::move(parts), kvs_field, true);
  }

  void previous(std::string_view key) {
    constexpr std::uint32_t prev_kv_field = 2;
    add({}, stretches(KeyRange::of(key, {})), prev_kv_field, false);
  }

  void deletion(const DeleteRangeRequest& request, std::string_view response) {
    const auto all = KeyRange::of(request.key(), request.range_end());
    const std::int64_t deleted = number_in(response, deleted_field);
    wire::append_int(text(), deleted_field, deleted);
    if (request.prev_kv() && deleted != 0) add({}, stretches(all), previous_field, false);
    if (std::ranges::any_of(puts_, [&](std::string_view key) { return all.contains(key); }))
      answer_.obstacle_ = Obstacle::written_twice;
    written_.add(all);
  }

  void transaction(const TxnRequest& request, std::string_view response) {
    wire::append_int(text(), succeeded_field, number_in(response, succeeded_field));
    for_each_op(request, response, [this](const RequestOp& op, std::string_view its) {
      const std::size_t outer = begin_field(responses_field);
      const std::size_t inner = begin_field(static_cast<std::uint32_t>(op.request_case()));
      operation(op, its);
      answer_.items_[outer].end = answer_.items_[inner].end = answer_.items_.size();
    });
  }

 private:
  void operation(const RequestOp& op, std::string_view response) {
    if (op.has_request_put()) {
      text() = response;
      puts_.emplace_back(op.request_put().key());
      return written_.add(KeyRange::of(op.request_put().key(), {}));
    }
    wire::append_message(text(), header_field, bytes_in(response, header_field));
    if (op.has_request_range()) range(op.request_range());
    if (op.has_request_delete_range()) deletion(op.request_delete_range(), response);
    if (op.has_request_txn()) transaction(op.request_txn(), response);
  }

  // What an operation saw in the middle of a transaction. A key changes once at most: those written before
  // the operation are as they are at the end, and the others as they were at the beginning.
  [[nodiscard]] std::vector<Stretch> stretches(KeyRange rest) const {
    const std::int64_t after = answer_.revision_;
    if (rest.kind == KeyRange::Kind::point) return {{rest, written_.contains(rest.begin) ? after : before_}};
    std::vector<Stretch> all;
    for (;;) {
      const Cover::End* covered = written_.end_behind(rest.begin);
      const Cover::End end = covered != nullptr ? *covered : written_.begin_behind(rest.begin);
      const std::int64_t revision = covered != nullptr ? after : before_;
      if (!end || rest.ends_before(*end)) {
        all.push_back({std::move(rest), revision});
        return all;
      }
      all.push_back({{std::exchange(rest.begin, *end), *end, KeyRange::Kind::bounded}, revision});
    }
  }

  void add(const RangeRequest& request, std::vector<Stretch> parts, std::uint32_t field, bool counted) {
    const Moment& moment = answer_.moment_;
    for (const Stretch& part : parts) {
      const Error error =
          check_revision(part.revision, View{*moment.rows, moment.revision, moment.compacted});
      if (error == Error::none) continue;
      answer_.obstacle_ = Obstacle::revision;
      answer_.error_ = error;
    }
    answer_.items_.push_back({std::make_unique<Records>(moment, request, std::move(parts), field), counted});
  }
  std::string& text() { return answer_.items_.emplace_back().text; }
  std::size_t begin_field(std::uint32_t field) {
    answer_.items_.emplace_back().field = field;
    return answer_.items_.size() - 1;
  }

  Portions& answer_;
  std::int64_t before_;
  Cover written_;  // by the operations so far
  std::vector<std::string_view> puts_;
};

Portions::Portions(Moment moment, const RangeRequest& request)
    : moment_(std::move(moment)), revision_(moment_.revision) {
  Plan(*this, revision_).range(request);
}

Portions::Portions(Moment moment, const TxnRequest& request)
    : moment_(std::move(moment)),
      revision_(moment_.revision),
      unplanned_(std::make_unique<TxnRequest>(request)) {}

Portions::Portions(Moment moment, const DeleteRangeRequest& request, const Result& done)
    : moment_(std::move(moment)), revision_(done.revision) {
  Plan(*this, revision_ - 1).deletion(request, done.body.view());
}

Portions::Portions(Moment moment, const TxnRequest& request, const Result& done)
    : moment_(std::move(moment)), revision_(done.revision) {
  const std::string_view response = done.body.view();
  Plan(*this, changed(request, response) ? revision_ - 1 : revision_).transaction(request, response);
}

Portions::Portions(Moment moment, const etcdserverpb::PutRequest& request, const Result& done)
    : moment_(std::move(moment)), revision_(done.revision) {
  Plan(*this, revision_ - 1).previous(request.key());
}

Portions::~Portions() = default;

bool Portions::sorts() const {
  return std::ranges::any_of(items_,
                             [](const Item& item) { return item.records && item.records->sorts_much(); });
}

bool Portions::measure(std::size_t sort_bytes) {
  if (const auto request = std::move(unplanned_)) {
    TxnRequest small = *request;
    shrink_ranges(small);
    Effort any(SIZE_MAX, SIZE_MAX);
    std::string response;
    error_ = read(small, View{*moment_.rows, revision_, moment_.compacted, &any, moment_.settled}, response);
    if (error_ != Error::none) obstacle_ = Obstacle::revision;
    if (error_ == Error::none) Plan(*this, revision_).transaction(*request, response);
    return obstacle_ != Obstacle::none;  // whether it sorts is known only now
  }
  for (std::size_t work = work_at_once; at_ < items_.size() && obstacle_ == Obstacle::none; ++at_) {
    Item& item = items_[at_];
    if (!item.records) continue;
    const bool whole = item.records->measure(work);
    if (sorted_bytes_ + item.records->sorted_bytes() > sort_bytes) obstacle_ = Obstacle::sort_memory;
    if (!item.records->sorts() && size_ + item.records->bytes() > largest_body)
      obstacle_ = Obstacle::message_size;
    if (!whole) return obstacle_ != Obstacle::none;
    size_ += item.records->bytes();
    sorted_bytes_ += item.records->sorted_bytes();
    if (!item.counted) continue;
    wire::append_int(item.text, more_field, item.records->more() ? 1 : 0);
    wire::append_int(item.text, count_field, item.records->count());
  }
  if (obstacle_ == Obstacle::none) add_sizes();
  return true;
}

void Portions::close_cursor() {
  if (at_ < items_.size() && items_[at_].records) items_[at_].records->close_cursor();
}

// From the end, since a field tells the size of what follows.
void Portions::add_sizes() {
  std::vector<std::size_t> from(items_.size() + 1);  // bytes from each item on
  for (std::size_t i = items_.size(); i-- > 0;) {
    Item& item = items_[i];
    if (item.field != 0) {
      wire::append_tag(item.text, item.field, wire::Type::bytes);
      wire::append_varint(item.text, from[i + 1] - from[item.end]);
    }
    from[i] = from[i + 1] + item.text.size() + (item.records ? item.records->bytes() : 0);
  }
  size_ = from.front();
  at_ = 0;
  if (size_ > largest_body) obstacle_ = Obstacle::message_size;
}

std::string Portions::next(std::size_t about, std::size_t most) {
  about = std::min(about, most);
  std::string out;
  for (std::size_t work = work_at_once; at_ < items_.size() && out.size() < about; ++at_) {
    Item& item = items_[at_];
    if (item.records && !item.records->write(work, out, about, most)) break;
    const std::size_t fits = std::min(item.text.size(), most - out.size());
    out.append(item.text, 0, fits);
    if (!item.text.erase(0, fits).empty()) break;
  }
  if (out.capacity() > 2 * most) out.shrink_to_fit();  // it held a record that was cut
  given_ += out.size();
  return out;
}

}  // namespace quorate::models::etcd
