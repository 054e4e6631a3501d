// An embedder's code may throw anything.
#pragma once

#include <exception>
#include <string>

namespace quorate::embedding {

// Describes the exception that is being handled. Call it only within a catch block.
inline std::string exception_text() {
  try {
    throw;
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "a value that is no std::exception";
  }
}

}  // namespace quorate::embedding
