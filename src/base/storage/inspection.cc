#include "storage/inspection.h"

namespace quorate::storage {

std::optional<std::string> inspect(const Reader& state, Inspection& inspection) {
  for (std::size_t i = 0; i < table_count; ++i) {
    const auto table = static_cast<Table>(i);
    const auto row = state.cursor(table);
    for (row->seek({}); row->valid(); row->next()) inspection.row(table, row->key(), row->value());
  }
  return inspection.verdict();
}

}  // namespace quorate::storage
