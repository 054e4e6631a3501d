#include "etcd/model/signers.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::models::etcd {
namespace {

constexpr std::string_view signers_row = "signed/setting";
constexpr std::string_view writers_row = "signed/writers";
constexpr std::string_view signer_session_prefix = "signed/session/";

std::string session_row(const SignedBatch& batch) {
  std::string row = std::string(signer_session_prefix) + batch.key;
  append_u64(row, batch.batch.session);
  return row;
}

// An empty value erases the row. The digest follows.
void set_signed_row(std::string_view row, const Bytes& value, State& state, storage::Transaction& txn) {
  const std::string front = kind::signers + std::string(row);
  if (std::string former; txn.get(table::meta, row, former)) state.live.remove(front + former);
  if (value.empty()) return txn.erase(table::meta, row);
  state.live.add(front + value.str());
  txn.put(table::meta, row, value);
}

}  // namespace

void Signers::load(const storage::Reader& reader) {
  setting_ = {};
  writers_ = {};
  sessions_.clear();
  const auto row = reader.cursor(table::meta);
  for (row->seek(signed_prefix); row->valid() && row->key().starts_with(signed_prefix); row->next()) {
    const Bytes value = Bytes::copy(row->value());
    if (row->key() == signers_row) setting_ = codec::decode<SignersSetting>(value).value_or(SignersSetting{});
    if (row->key() == writers_row) writers_ = codec::decode<Writers>(value).value_or(Writers{});
    if (row->key().starts_with(signer_session_prefix))
      sessions_.emplace(row->key(), codec::decode<SignerSession>(value).value_or(SignerSession{}));
  }
}

bool Signers::may_write(const std::string& key) const {
  return !restricted() || std::ranges::binary_search(writers_.keys, key);
}

bool Signers::has_session(const SignedBatch& batch) const { return sessions_.contains(session_row(batch)); }

Bytes Signers::receipt(Receipt::Verdict verdict, std::vector<Bytes> results) const {
  return codec::encode(Receipt{verdict, setting_.count, setting_.realm, std::move(results)});
}

// An applied batch has `seen` below its session's `used`. So the horizon passes it when the session is
// dropped.
std::optional<Bytes> Signers::turn_away(const SignedBatch& batch) const {
  const Batch& told = batch.batch;
  const auto known = sessions_.find(session_row(batch));
  if (known != sessions_.end() && told.number == known->second.number && !known->second.receipt.empty())
    return known->second.receipt;
  const bool old =
      known == sessions_.end() ? told.seen < setting_.horizon : told.number <= known->second.number;
  if (old || told.seen > setting_.count) return receipt(Receipt::Verdict::forgotten);
  if (told.realm != setting_.realm) return receipt(Receipt::Verdict::other_realm);
  return std::nullopt;
}

Bytes Signers::record(const SignedBatch& batch, std::vector<Bytes> results, State& state,
                      storage::Transaction& txn) {
  // A key that may only read gets no session, so it can not crowd out the writers.
  if (!may_write(batch.key)) return receipt(Receipt::Verdict::applied, std::move(results));
  ++setting_.count;
  Bytes given = receipt(Receipt::Verdict::applied, std::move(results));
  const std::string row = session_row(batch);
  SignerSession& session = sessions_[row];
  session = {batch.batch.number, setting_.count, given.size() <= most_kept_receipt_bytes ? given : Bytes()};
  set_signed_row(row, codec::encode(session), state, txn);
  if (sessions_.size() > most_sessions) {
    const auto oldest =
        std::ranges::min_element(sessions_, {}, [](const auto& one) { return one.second.used; });
    setting_.horizon = oldest->second.used;
    set_signed_row(oldest->first, {}, state, txn);
    sessions_.erase(oldest);
  }
  set_signed_row(signers_row, codec::encode(setting_), state, txn);
  return given;
}

Error Signers::set_writers(const SignedBatch& by, const Bytes& request, State& state,
                           storage::Transaction& txn) {
  auto wanted = codec::decode<Writers>(request);
  if (!wanted || wanted->keys.size() > most_writers) return Error::malformed;
  auto& keys = wanted->keys;
  if (std::ranges::any_of(keys, [](const std::string& key) { return key.size() != crypto::Key::size; }))
    return Error::malformed;
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  if (!keys.empty() && !std::ranges::binary_search(keys, by.key)) return Error::malformed;
  writers_ = std::move(*wanted);
  // A batch that was signed under another list, or for another keyspace, is void under this one.
  setting_.realm = crypto::sha256(setting_.realm + by.name);
  set_signed_row(writers_row, codec::encode(writers_), state, txn);
  return Error::none;
}

}  // namespace quorate::models::etcd
