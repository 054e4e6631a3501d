// The state of a witness (docs/adr/0030-witnesses-and-near-reads.md): the replica's own rows, which say how
// far it is and who the members are, and a mark. No row of a model is in it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "models/model.h"
#include "storage/engine.h"

namespace quorate::replica {

inline constexpr const char* witnesses_ability = "witnesses";
inline constexpr std::uint32_t hollow_format = UINT32_MAX;  // in the place of a model's

// It executes nothing, so it follows a log with any of the `abilities` of the model that it stands for.
[[nodiscard]] std::unique_ptr<models::Model> make_hollow_model(std::vector<std::string> abilities = {});
// What a witness is sent of a state.
[[nodiscard]] std::shared_ptr<const storage::Reader> hollowed(const storage::Reader& state);
[[nodiscard]] bool is_hollow(const storage::Reader& state);

}  // namespace quorate::replica
