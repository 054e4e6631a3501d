// Whether a cluster is healthy, and if not, why, and what to do next. The page and `quorate doctor` show it.
// docs/guide/dashboard.md lists the findings with their limits.
#pragma once

#include "dashboard/overview.h"

namespace quorate::dashboard {

// Fills in the findings, the verdict, and the level of each keyspace.
void diagnose(Overview& overview, const Survey& survey);

}  // namespace quorate::dashboard
