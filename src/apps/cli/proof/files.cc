#include "cli/proof/files.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command/command.h"

namespace quorate::cli {

std::string read_proof_file(const std::string& path) {
  constexpr std::size_t largest = 1U << 30U;
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rb"), &std::fclose);
  std::string text;
  std::array<char, 65536> buffer;
  while (file && std::feof(file.get()) == 0 && std::ferror(file.get()) == 0 && text.size() <= largest)
    text.append(buffer.data(), std::fread(buffer.data(), 1, buffer.size(), file.get()));
  if (!file || std::ferror(file.get()) != 0)
    throw Failure{kIo, fmt::format("cannot read {}: {}", path, std::strerror(errno))};
  if (text.size() > largest) throw Failure{kIo, path + " is larger than 1 GiB"};
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff"))
    throw Failure{kError, path + " is in UTF-16; save it as UTF-8"};
  return proof::tidied(text);
}

proof::Keys read_trusted_keys(const std::string& path) {
  auto keys = proof::parse_keys(read_proof_file(path));
  if (!keys) throw Failure{kError, fmt::format("{} is no copy of /log/keys: {}", path, keys.error())};
  return *std::move(keys);
}

std::string in_words(const proof::Certificate& certificate) {
  const auto& [checkpoint, set, signers] = certificate;
  return fmt::format("size {}, signed by {} of the {} voters of set {} ({:x}); a quorum is {}",
                     checkpoint.head.size, signers.size(), set.voters, set.number, fmt::join(signers, ", "),
                     set.quorum);
}

}  // namespace quorate::cli
