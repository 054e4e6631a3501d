// One end of one client's bytes in both directions, within the credit that the other end gives.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "relay/frame.h"

namespace quorate::relay {

class Trunk;

class Tunnel : public std::enable_shared_from_this<Tunnel> {
 public:
  // Is never called from within its own calls to the tunnel.
  class User {
   public:
    User() = default;
    User(const User&) = delete;
    User& operator=(const User&) = delete;
    virtual ~User() = default;
    virtual void readable() = 0;  // bytes came, or their end
    virtual void writable() = 0;  // excess() has become 0
    // The last call. What came before can still be taken. `closed`: by the other end, not by a fault.
    virtual void ended(bool closed) = 0;
    virtual void accepted() {}
    virtual void leave() {}
  };

  Tunnel(Trunk& trunk, std::uint64_t number, bool open) : trunk_(&trunk), number_(number), open_(open) {}

  void attach(User& user) { user_ = &user; }
  void write(std::string_view data);  // takes all; the user stops while there is an excess
  [[nodiscard]] std::size_t excess() const { return unsent() > credit_ ? unsent() - credit_ : 0; }
  [[nodiscard]] bool has_input() const { return !inbox_.empty(); }
  [[nodiscard]] bool input_ended() const { return input_ended_; }
  [[nodiscard]] std::string take(std::size_t most);  // and gives credit for it
  void finish();                                     // End follows what was written
  void say_leave();
  // After either, the user hears nothing more.
  void close();  // Close follows what was written
  void abort();  // what is not sent yet is dropped

 private:
  friend class Trunk;
  [[nodiscard]] bool hear(const Message& message);  // false: it is against the rules
  void end(bool closed);
  // Adds at most one slice of data, and what follows the last. Returns the bytes of data.
  std::size_t speak(std::vector<Message>& out);
  [[nodiscard]] bool wants_turn() const;
  void ask_for_turn();
  [[nodiscard]] std::size_t unsent() const { return outbox_.size() - sent_; }

  Trunk* trunk_;  // null once it has ended
  std::uint64_t number_;
  User* user_ = nullptr;
  std::string inbox_;
  std::string outbox_;
  std::size_t sent_ = 0;  // of the outbox
  std::size_t credit_ = tunnel_window;
  std::size_t taken_ = 0;  // since the last Credit
  bool open_;              // accepted
  bool input_ended_ = false;
  bool finishing_ = false;
  bool closing_ = false;
  bool in_line_ = false;
};

}  // namespace quorate::relay
