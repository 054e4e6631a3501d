// What a replica makes durable beside its log, so that after a restart it does not contradict what it signed.
// Its log holds what was executed: the payload of an entry is there an encoded Value.
#pragma once

#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "replog/pbft/messages.h"

namespace quorate::pbft {

inline constexpr const char* view_key = "pbft/view";
struct ViewRecord {  // nothing is signed in an earlier view any more
  Epoch view;
  bool changing = false;  // nor in this one, until it begins
  Bytes began_with;       // an encoded NewView; the first view has none
};
BOOST_DESCRIBE_STRUCT(ViewRecord, (), (view, changing, began_with))

inline constexpr const char* stable_key = "pbft/stable";  // Proof

inline constexpr std::string_view run_prefix = "pbft/run/";
struct RunRecord {  // this replica voted for it
  Run run;
  std::vector<Bytes> values;  // those that are durable nowhere else
};
BOOST_DESCRIBE_STRUCT(RunRecord, (), (run, values))
inline constexpr std::string_view prepared_prefix = "pbft/prepared/";  // Certificate

[[nodiscard]] inline RecordKey key_of(std::string_view prefix, const Run& run) {
  return std::string(prefix) + to_string(run.view) + "/" + to_string(run.first);
}

}  // namespace quorate::pbft
