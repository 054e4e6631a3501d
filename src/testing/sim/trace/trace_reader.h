// A trace (trace.h) read again, line by line, with what each says in words.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

#include "core/ids.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

struct TraceLine {
  Moment at{};
  std::string_view event;
  NodeId node;       // none where the line is of no node
  std::string says;  // a message, a command, a reason, ...; empty where the line has only figures
  const boost::json::object* fields = nullptr;
};

// False if it is no trace; what came before the mistake has been told.
[[nodiscard]] bool read_trace(std::string_view text, const std::function<void(const TraceLine&)>& tell);

}  // namespace quorate::sim
