// Preloaded into a server, it moves the time of day by the seconds in the file that QUORATE_CLOCK names. The
// file may change while the server runs. libfaketime hangs in a program that has jemalloc.
#include <cstdint>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

const volatile std::int64_t* const seconds_ahead = [] {
  const char* path = std::getenv("QUORATE_CLOCK");
  const int file = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  void* mapped = mmap(nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  return static_cast<std::int64_t*>(mapped);
}();

}  // namespace

// The allocator calls it before the file is mapped.
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME && seconds_ahead != nullptr) time->tv_sec += *seconds_ahead;
  return result;
}
