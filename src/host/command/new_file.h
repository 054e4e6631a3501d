#pragma once

#include <string>
#include <string_view>

namespace quorate::cli {

// A file that appears under its name only when it is whole and on disk. What goes wrong ends the verb.
class NewFile {
 public:
  explicit NewFile(std::string path);
  ~NewFile();
  NewFile(const NewFile&) = delete;
  NewFile& operator=(const NewFile&) = delete;

  void write(std::string_view bytes);
  void publish();

 private:
  [[noreturn]] void fail(std::string_view what) const;

  std::string path_;
  std::string part_;
  int fd_ = -1;
};

}  // namespace quorate::cli
