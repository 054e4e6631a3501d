// The file of Pool::backup (docs/design/formats.md): each keyspace, then its pages, and at last an end.
#pragma once

#include <fstream>
#include <string>
#include <variant>

#include "quorate/detail/guest.h"
#include "quorate/pool.h"

namespace quorate {
BOOST_DESCRIBE_STRUCT(KeyspaceOptions, (), (name, machine, protocol, replicas))
}

namespace quorate::embedding {

struct End {};
BOOST_DESCRIBE_STRUCT(End, (), ())
using Part = std::variant<End, KeyspaceOptions, Page>;

class ArchiveWriter {
 public:
  explicit ArchiveWriter(std::string path);
  ~ArchiveWriter();  // erases a file that is not finished
  ArchiveWriter(const ArchiveWriter&) = delete;
  ArchiveWriter& operator=(const ArchiveWriter&) = delete;

  [[nodiscard]] Result<> add(const Part& part);
  [[nodiscard]] Result<> finish();  // only now is the file there, and durable

 private:
  [[nodiscard]] Result<> write(std::string_view bytes);
  [[nodiscard]] Result<> failed() const;

  std::string path_;
  std::string partial_;
  int file_;
  std::uint64_t sum_ = 0;
};

// Gives `take` each part before the end, until that fails. A damaged file fails where the damage is.
[[nodiscard]] Result<> read_archive(const std::string& path, const std::function<Result<>(Part)>& take);

}  // namespace quorate::embedding
