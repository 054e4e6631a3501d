#include "etcd/shard/plan.h"

#include <algorithm>
#include <compare>
#include <utility>

namespace quorate::shard {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;

Span span_of_op(const RequestOp& op) {
  if (op.has_request_put()) return Span::of(op.request_put().key(), {});
  if (op.has_request_range()) return Span::of(op.request_range().key(), op.request_range().range_end());
  return Span::of(op.request_delete_range().key(), op.request_delete_range().range_end());
}

std::strong_ordering compare_records(RangeRequest::SortTarget target, const mvccpb::KeyValue& a,
                                     const mvccpb::KeyValue& b) {
  switch (target) {
    case RangeRequest::VERSION: return a.version() <=> b.version();
    case RangeRequest::CREATE: return a.create_revision() <=> b.create_revision();
    case RangeRequest::MOD: return a.mod_revision() <=> b.mod_revision();
    case RangeRequest::VALUE: return a.value() <=> b.value();
    default: return a.key() <=> b.key();
  }
}

// True if it changed anything.
bool merge_op(const RequestOp& op, std::vector<ResponseOp>& parts, ResponseOp& into) {
  if (op.has_request_put()) {
    if (!parts.empty()) into = std::move(parts.front());
    return true;
  }
  if (op.has_request_range()) {
    for (ResponseOp& part : parts) add_range(*into.mutable_response_range(), *part.mutable_response_range());
    finish_range(*into.mutable_response_range(), op.request_range());
    return false;
  }
  auto& all = *into.mutable_response_delete_range();
  for (ResponseOp& part : parts) {
    auto& deletion = *part.mutable_response_delete_range();
    all.set_deleted(all.deleted() + deletion.deleted());
    for (auto& record : *deletion.mutable_prev_kvs()) *all.add_prev_kvs() = std::move(record);
  }
  return all.deleted() != 0;
}

}  // namespace

RangeRequest for_merging(RangeRequest request) {
  if (request.sort_target() == RangeRequest::VALUE) request.set_keys_only(false);
  return request;
}

void add_range(RangeResponse& all, RangeResponse& next) {
  all.set_count(all.count() + next.count());
  all.set_more(all.more() || next.more());
  for (auto& record : *next.mutable_kvs()) *all.add_kvs() = std::move(record);
}

void finish_range(RangeResponse& all, const RangeRequest& request) {
  auto& records = *all.mutable_kvs();
  std::sort(records.pointer_begin(), records.pointer_end(),
            [&](const mvccpb::KeyValue* a, const mvccpb::KeyValue* b) {
              const std::strong_ordering order = compare_records(request.sort_target(), *a, *b);
              if (order != 0) return request.sort_order() == RangeRequest::DESCEND ? order > 0 : order < 0;
              return a->key() < b->key();
            });
  if (request.limit() > 0 && records.size() > request.limit()) {
    const int limit = static_cast<int>(request.limit());
    records.DeleteSubrange(limit, records.size() - limit);
    all.set_more(true);
  }
  if (!request.keys_only()) return;
  for (auto& record : records) record.clear_value();
}

Plan::Plan(const etcdserverpb::TxnRequest& request, const Sequencer& root) {
  add(request);
  divide(root);
}

std::size_t Plan::add(const etcdserverpb::TxnRequest& txn) {
  const std::size_t index = nodes_.size();
  nodes_.emplace_back();
  Node node;
  for (const auto& compare : txn.compare()) {
    node.checks.push_back(checks_.size());
    checks_.push_back({compare});
  }
  for (const bool success : {true, false}) {
    for (const RequestOp& op : success ? txn.success() : txn.failure()) {
      auto& items = success ? node.success : node.failure;
      if (op.has_request_txn()) {
        items.push_back({true, add(op.request_txn())});
        continue;
      }
      if (op.request_put().ignore_value() || op.request_put().ignore_lease()) {
        must_exist_[ops_.size()] = checks_.size();
        checks_.emplace_back().compare.set_key(op.request_put().key());
      }
      items.push_back({false, ops_.size()});
      ops_.push_back(&op);
    }
  }
  nodes_[index] = std::move(node);
  return index;
}

void Plan::divide(const Sequencer& root) {
  std::map<std::string_view, Piece> by_begin;
  const auto piece_of = [&](const Shard& shard) -> Piece& {
    return by_begin.try_emplace(shard.span.begin, Piece{shard.id}).first->second;
  };
  for (std::size_t i = 0; i < checks_.size(); ++i) {
    const auto& compare = checks_[i].compare;
    for (const Shard* shard : root.shards(Span::of(compare.key(), compare.range_end())))
      piece_of(*shard).checks.push_back(i);
  }
  std::uint32_t writes = 0;
  for (std::size_t i = 0; i < ops_.size(); ++i) {
    const auto& put = ops_[i]->request_put();
    for (const Shard* shard : root.shards(span_of_op(*ops_[i]))) {
      Piece& piece = piece_of(*shard);
      piece.ops.push_back(i);
      piece.subs.push_back(ops_[i]->has_request_range() ? 0 : writes++);
      if (put.lease() != 0) piece.ties.push_back({put.lease(), put.key()});
    }
  }
  for (auto& [begin, piece] : by_begin) {
    for (std::uint32_t& sub : piece.subs) sub = first_sub(sub, std::max<std::size_t>(writes, 1));
    pieces_.push_back(std::move(piece));
  }
}

Part Plan::part_of(const Piece& piece) const {
  etcdserverpb::TxnRequest txn;
  for (const std::size_t check : piece.checks) *txn.add_compare() = checks_[check].compare;
  for (const std::size_t index : piece.ops) {
    RequestOp& op = *txn.add_success() = *ops_[index];
    if (op.has_request_range()) *op.mutable_request_range() = for_merging(op.request_range());
  }
  return {Bytes::adopt(txn.SerializeAsString()), piece.subs};
}

void Plan::learn(const Piece& piece, const std::string& findings) {
  for (std::size_t i = 0; i < std::min(piece.checks.size(), findings.size()); ++i) {
    Check& check = checks_[piece.checks[i]];
    const bool holds = (findings[i] & finding::holds) != 0;
    const bool has_keys = (findings[i] & finding::has_keys) != 0;
    if (has_keys || !check.has_keys) check.holds = holds && (check.holds || !check.has_keys);
    check.has_keys = check.has_keys || has_keys;
  }
}

bool Plan::holds(std::size_t node) const {
  return std::ranges::all_of(nodes_[node].checks, [this](std::size_t check) { return checks_[check].holds; });
}

void Plan::walk(std::size_t node, bool succeeded, Path& path) const {
  for (const Item& item : succeeded ? nodes_[node].success : nodes_[node].failure)
    item.nested ? walk(item.index, holds(item.index), path) : path.ops.push_back(item.index);
}

// All that could make an operation fail. Once the transaction is decided, nothing may.
Error Plan::objection(std::size_t index, const Facts& facts) const {
  const RequestOp& op = *ops_[index];
  if (const Revision at = op.request_range().revision(); at > 0)
    return at > facts.revision    ? Error::future_revision
           : at < facts.compacted ? Error::compacted
                                  : Error::none;
  if (const auto check = must_exist_.find(index);
      check != must_exist_.end() && !checks_[check->second].has_keys)
    return Error::key_not_found;
  const LeaseId lease = op.request_put().lease();
  return lease != 0 && std::ranges::count(facts.leases, lease) == 0 ? Error::lease_not_found : Error::none;
}

Plan::Path Plan::path(bool succeeded, const Facts& facts) const {
  Path path{.succeeded = succeeded};
  walk(0, succeeded, path);
  for (std::size_t i = 0; i < path.ops.size() && path.error == Error::none; ++i)
    path.error = objection(path.ops[i], facts);
  return path;
}

std::string Plan::taken(const Piece& piece, const Path& path) {
  std::string taken;
  for (const std::size_t op : piece.ops)
    taken.push_back(std::ranges::binary_search(path.ops, op) ? '\1' : '\0');
  return taken;
}

void Plan::fill(std::size_t node, bool succeeded, Responses& responses, Revision before, Revision& revision,
                etcdserverpb::TxnResponse& into) const {
  into.set_succeeded(succeeded);
  for (const Item& item : succeeded ? nodes_[node].success : nodes_[node].failure) {
    ResponseOp& response = *into.add_responses();
    if (item.nested) {
      response.mutable_response_txn()->mutable_header();
      fill(item.index, holds(item.index), responses, before, revision, *response.mutable_response_txn());
      continue;
    }
    const RequestOp& op = *ops_[item.index];
    if (merge_op(op, responses[item.index], response)) revision = before + 1;
    auto* header = op.has_request_put()     ? response.mutable_response_put()->mutable_header()
                   : op.has_request_range() ? response.mutable_response_range()->mutable_header()
                                            : response.mutable_response_delete_range()->mutable_header();
    header->set_revision(revision);
  }
}

Result Plan::answer(const Path& path, Responses responses, Revision before) const {
  etcdserverpb::TxnResponse response;
  Revision revision = before;
  fill(0, path.succeeded, responses, before, revision, response);
  return {Error::none, revision, Bytes::adopt(response.SerializeAsString())};
}

}  // namespace quorate::shard
