#include "replica/state_inspection.h"

#include <fmt/format.h>

#include "core/codec.h"
#include "replica/state.h"

namespace quorate::replica {

void StateInspection::row(storage::Table table, std::string_view key, std::string_view value) {
  if (table != storage::Table::system) {
    if (model_) model_->row(table, key, value);
    return;
  }
  if (key == complete_key) return;
  ++found_;
  if (key == applied_key)
    told_ = codec::decode<AppliedPoint>(Bytes::copy(value)).value_or(AppliedPoint{}).rows;
}

std::optional<std::string> StateInspection::verdict() {
  if (told_ != 0 && told_ != found_)
    return fmt::format("it holds {} of {} rows about its members and clients", found_, told_);
  return model_ ? model_->verdict() : std::nullopt;
}

}  // namespace quorate::replica
