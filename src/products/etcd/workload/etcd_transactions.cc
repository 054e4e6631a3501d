// Transactions of the etcd store, executed once more on the chronicle's maps.
#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "api/proto/rpc.pb.h"
#include "etcd/workload/etcd_chronicle.h"

namespace quorate::sim {

namespace {

namespace pb = etcdserverpb;

template <class T>
bool related(const T& stored, pb::Compare::CompareResult relation, const T& given) {
  switch (relation) {
    case pb::Compare::EQUAL: return stored == given;
    case pb::Compare::GREATER: return stored > given;
    case pb::Compare::LESS: return stored < given;
    default: return stored != given;
  }
}

std::string read_in_words(std::string_view key, std::string_view value) {
  return fmt::format("{}={},", key, value);
}

}  // namespace

std::int64_t EtcdChronicle::Key::version() const {
  std::int64_t count = 0;
  for (auto at = values.rbegin(); at != values.rend() && at->second; ++at) ++count;
  return count;
}

// Of one key.
bool EtcdChronicle::holds(const pb::Compare& compare) const {
  const auto at = keys_.find(compare.key());
  const Key* key = at != keys_.end() && at->second.there() ? &at->second : nullptr;
  switch (compare.target()) {
    case pb::Compare::VALUE:
      return key != nullptr && related(*key->values.back().second, compare.result(), compare.value());
    case pb::Compare::VERSION:
      return related(key == nullptr ? 0 : key->version(), compare.result(), compare.version());
    case pb::Compare::MOD:
      return related(key == nullptr ? 0 : key->values.back().first, compare.result(), compare.mod_revision());
    case pb::Compare::CREATE:
      return related(key == nullptr ? 0 : std::prev(key->values.end(), key->version())->first,
                     compare.result(), compare.create_revision());
    case pb::Compare::LEASE:
      return related(key == nullptr ? 0 : key->lease, compare.result(), compare.lease());
    default: return false;
  }
}

void EtcdChronicle::decide(const pb::TxnRequest& txn, Path& path) const {
  const bool succeeded =
      std::ranges::all_of(txn.compare(), [&](const auto& compare) { return holds(compare); });
  path.push_back(succeeded);
  for (const auto& op : succeeded ? txn.success() : txn.failure()) {
    if (op.has_request_txn()) decide(op.request_txn(), path);
  }
}

// Nothing happens where a put names a lease that is not there.
bool EtcdChronicle::possible(const pb::TxnRequest& txn, const Path& path, std::size_t& step) const {
  for (const auto& op : path[step++] ? txn.success() : txn.failure()) {
    if (op.has_request_txn() && !possible(op.request_txn(), path, step)) return false;
    if (op.has_request_put() && op.request_put().lease() != 0 && !leases_.contains(op.request_put().lease()))
      return false;
  }
  return true;
}

void EtcdChronicle::run(const pb::TxnRequest& txn, const Path& path, std::size_t& step, bool& changed,
                        std::string& told) {
  const bool succeeded = path[step++];
  told += succeeded ? "yes(" : "no(";
  const auto change = [&](Change what) {
    if (!std::exchange(changed, true)) next_revision({});
    changes_.back().push_back(std::move(what));
  };
  for (const auto& op : succeeded ? txn.success() : txn.failure()) {
    if (op.has_request_txn()) {
      run(op.request_txn(), path, step, changed, told);
    } else if (op.has_request_put()) {
      const auto& put = op.request_put();
      change({put.key(), put.value()});
      set(put.key(), put.value(), put.lease());
      told += "put;";
    } else if (op.has_request_delete_range()) {
      const auto& del = op.request_delete_range();
      const auto doomed = range_at(del.key(), del.range_end(), revision());
      for (const Change& each : doomed) {
        change({each.key, std::nullopt});
        erase(each.key);
      }
      told += fmt::format("{} deleted;", doomed.size());
    } else if (op.has_request_range()) {
      const auto& range = op.request_range();
      for (const Change& each : range_at(range.key(), range.range_end(), revision()))
        told += read_in_words(each.key, *each.value);
      told += "read;";
    }
  }
  told += ")";
}

std::string EtcdChronicle::execute(const pb::TxnRequest& txn) {
  Path path;
  decide(txn, path);
  std::size_t step = 0;
  if (!possible(txn, path, step)) return {};
  step = 0;
  bool changed = false;
  std::string told;
  run(txn, path, step, changed, told);
  return told;
}

std::vector<EtcdChronicle::Change> EtcdChronicle::range_at(const std::string& key, const std::string& end,
                                                           std::int64_t revision) const {
  std::vector<Change> found;
  for (auto at = keys_.lower_bound(key); at != keys_.end(); ++at) {
    if (end.empty() ? at->first != key : at->first >= end) break;
    if (auto value = value_at(at->first, revision)) found.push_back({at->first, std::move(value)});
  }
  return found;
}

std::string EtcdChronicle::in_words(const pb::TxnResponse& response) {
  std::string told = response.succeeded() ? "yes(" : "no(";
  for (const auto& each : response.responses()) {
    if (each.has_response_txn()) {
      told += in_words(each.response_txn());
    } else if (each.has_response_put()) {
      told += "put;";
    } else if (each.has_response_delete_range()) {
      told += fmt::format("{} deleted;", each.response_delete_range().deleted());
    } else if (each.has_response_range()) {
      for (const auto& row : each.response_range().kvs()) told += read_in_words(row.key(), row.value());
      told += "read;";
    }
  }
  return told + ")";
}

}  // namespace quorate::sim
