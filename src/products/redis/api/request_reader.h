// Cuts a client's bytes into commands: arrays of bulk strings, or lines as a person types them. It looks at
// each byte once, and holds no more than has arrived of one command.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "redis/model/words.h"

namespace quorate::api::redis {

class RequestReader {
 public:
  static constexpr std::size_t longest_line = 64U << 10U;
  static constexpr std::int64_t longest_bulk = 512U << 20U;  // that is skipped; a longer one is no request

  enum class Read : std::uint8_t {
    more,       // the input is used up
    command,    // words() has it, until the next read()
    too_large,  // a command was skipped
    broken,     // error() says how; nothing more can be read
  };

  // Takes from the front of `input`. `most`: the bytes of one command.
  [[nodiscard]] Read read(std::string_view& input, std::size_t most);

  [[nodiscard]] models::redis::Words words() const { return words_; }
  [[nodiscard]] std::string_view packed() const { return packed_; }
  [[nodiscard]] const std::string& error() const { return error_; }
  [[nodiscard]] std::size_t held() const { return line_.size() + packed_.size(); }
  void release();  // of the last command

 private:
  Read read_line(std::string_view& input, std::size_t most);
  Read begin_array(std::string_view line);
  Read begin_bulk(std::string_view line, std::size_t most);
  Read read_bulk(std::string_view& input);
  Read read_typed(std::string_view line, std::size_t most);
  Read finish();
  Read broken(std::string why);

  std::string line_;  // its beginning, where it came in pieces
  std::string packed_;
  std::vector<std::string_view> words_;
  std::int64_t words_left_ = 0;
  std::size_t bytes_left_ = 0;  // of a bulk string, with its line end
  std::uint64_t size_ = 0;      // of the command so far, as on the wire
  bool skipping_ = false;
  std::string error_;
};

}  // namespace quorate::api::redis
