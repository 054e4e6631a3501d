#include "explore/zab/explored.h"

#include "explore/explorer.h"

namespace quorate::zab {

explore::Report explored(const explore::Bounds& bounds) {
  explore::Bounds followed = bounds;
  if (followed.catch_ups == 0) followed.catch_ups = 2;  // nobody leads whom nobody follows
  return explore::run<explore::ZabSubject>(followed);
}

}  // namespace quorate::zab
