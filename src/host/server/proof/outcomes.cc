#include "server/proof/outcomes.h"

#include "core/codec.h"
#include "etcd/model/etcd_model.h"
#include "proof/text.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::server {
namespace {

constexpr char etcd_letter = 'e';
constexpr char znode_letter = 'z';
constexpr std::size_t error_bytes = 4;
constexpr std::size_t revision_bytes = 8;

std::string outcome_text(char model, std::int32_t error, std::int64_t revision) {
  std::string text(1, model);
  text += proof::big_endian(static_cast<std::uint32_t>(error), error_bytes);
  text += proof::big_endian(static_cast<std::uint64_t>(revision), revision_bytes);
  return text;
}

std::string of_etcd(const Bytes& result) {
  using models::etcd::Result;
  const auto told = codec::decode<Result>(result).value_or(Result{models::etcd::Error::malformed, 0, {}});
  return outcome_text(etcd_letter, static_cast<std::int32_t>(told.error), told.revision);
}

std::string of_znodes(const Bytes& result) {
  const auto answer = models::znode::parse_answer(result);
  return outcome_text(znode_letter, static_cast<std::int32_t>(answer.error), answer.zxid);
}

}  // namespace

OutcomeOf outcomes_of(std::string_view model) {
  return model == "etcd" ? &of_etcd : model == "zookeeper" ? &of_znodes : nullptr;
}

std::optional<EtcdOutcome> etcd_outcome(std::string_view outcome) {
  if (outcome.size() != 1 + error_bytes + revision_bytes || outcome.front() != etcd_letter)
    return std::nullopt;
  return EtcdOutcome{static_cast<std::int32_t>(proof::from_big_endian(outcome.substr(1, error_bytes))),
                     static_cast<std::int64_t>(proof::from_big_endian(outcome.substr(1 + error_bytes)))};
}

}  // namespace quorate::server
