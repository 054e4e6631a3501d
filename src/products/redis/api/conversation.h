// One client's connection. Commands for the keyspace wait in a queue, and go to the backend as one batch at a
// time. So a pipeline keeps its order, and shares one round of the protocol.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "http/connection.h"
#include "http/output_queue.h"
#include "redis/api/port.h"
#include "redis/api/request_reader.h"
#include "redis/model/blocking.h"
#include "redis/model/table.h"

namespace quorate::api::redis {

using models::redis::is;
using models::redis::Reply;
using models::redis::Request;
using models::redis::Signature;
using models::redis::Words;

class Conversation final : public http::Session {
 public:
  Conversation(Port& port, http::Connection& connection);
  ~Conversation() override;

  bool received(std::string_view data) override;
  bool produce(std::string& out, std::size_t about) override;
  [[nodiscard]] bool over() const override;
  [[nodiscard]] bool idle() const override { return queue_.empty() && !waiting_ && !subscribed(); }
  [[nodiscard]] bool reading_head() const override { return false; }
  void tick(http::Clock::time_point /*now*/) override {}
  void begin_shutdown() override;
  bool outlives_input() override;
  [[nodiscard]] http::Clock::time_point next_tick() const override { return http::Clock::time_point::max(); }

  // For the audience. None of them reaches the backend, or ends the conversation, before it returns.
  void push(Words words);
  void wake();
  void hang_up();  // after the replies that it has

  [[nodiscard]] bool subscribed() const;
  [[nodiscard]] bool blocked() const { return blocking_ != nullptr; }

 private:
  // A command that the connection answers itself.
  struct Own : Signature {
    void (Conversation::*run)(Words);
  };
  static constexpr unsigned before_login = 16U;    // flags, beside the model's
  static constexpr unsigned in_transaction = 32U;  // it is run at once there; others are refused
  static constexpr unsigned after_others = 64U;    // it waits for the replies to those in front of it
  [[nodiscard]] static std::span<const Own> own_commands();

  struct Queued {
    Request request;
    unsigned flags = 0;  // of all its commands
    std::size_t bytes = 0;
    std::string behind = {};  // replies that are ready, and must wait for this one's
  };
  struct Transaction {
    std::string commands;
    unsigned flags = 0;
    bool refused = false;  // one of them
  };
  struct Watching {
    std::vector<models::redis::Watched> keys;
    std::size_t bytes = 0;
    bool failed = false;  // a WATCH, so EXEC can not know that nothing has changed
  };
  struct Blocking {
    static constexpr http::Clock::time_point never = http::Clock::time_point::max();
    explicit Blocking(boost::asio::io_context& io) : timer(io) {}

    std::uint64_t token = 0;   // its name in the queues of the state
    std::uint64_t ticket = 0;  // its place in the audience
    std::string command;
    std::vector<std::string> keys;
    bool has_place = false;  // in those queues
    bool asleep = false;
    bool woken = false;  // a key has become ready since the last attempt was sent
    http::Clock::time_point begun = http::Clock::now();
    http::Clock::time_point deadline = never;
    http::Clock::time_point overtake_at = never;
    http::Clock::time_point renew_at = never;
    boost::asio::steady_timer timer;
  };

  // conversation.cc
  void advance();
  void hear(std::string_view& input);
  [[nodiscard]] bool may_hear() const;
  [[nodiscard]] bool crowded() const;
  void dispatch();
  [[nodiscard]] bool admits(const Signature* command, Words words);
  [[nodiscard]] bool refuses_to_merge(const Signature& command, bool needs_log);
  [[nodiscard]] bool refuses_added(const Signature& command);
  void refuse(std::string_view error);
  void accept(std::string_view command, unsigned flags);
  void enqueue(Request request, unsigned flags, std::size_t bytes);
  void submit();
  void answered(const replica::Outcome<models::redis::Result>& outcome);
  void settle_first(const Bytes& reply);
  void send_reply();
  void drop(const std::string& why);
  void count_memory();

  // transactions.cc
  void multi(Words words);
  void exec(Words words);
  void discard(Words words);
  void watch(Words words);
  void add_to_transaction(std::string_view command, unsigned flags);
  void note_watched(const Bytes& reply);

  // waiting.cc
  [[nodiscard]] Request next_attempt();
  [[nodiscard]] bool keeps_waiting(const replica::Outcome<models::redis::Result>& outcome);
  void check_blocking();
  void check_blocking_at(http::Clock::time_point when);
  void end_blocking();

  // channels.cc
  void subscribe(Words words);
  void unsubscribe(Words words);
  void pubsub(Words words);
  [[nodiscard]] std::set<std::string>& subscriptions(Subscription kind) {
    return subscriptions_.at(static_cast<std::size_t>(kind));
  }
  [[nodiscard]] bool answers_as_subscriber(const Signature& command, Words words);
  void confirm_subscription(std::string_view command, const std::string* name);
  void end_subscription(Subscription kind, const std::string& name);
  void end_subscriptions();

  // connection_commands.cc
  void auth(Words words);
  void hello(Words words);
  void select(Words words);
  void client(Words words);
  void kill_clients(Words words);
  void unblock_client(Words words);
  void reset(Words words);
  void quit(Words words);
  [[nodiscard]] bool log_in(std::string_view user, std::string_view password);
  [[nodiscard]] bool take_name(std::string& into, std::string_view name, std::string_view what);
  [[nodiscard]] std::string described() const;
  void no_subcommand(Words words, std::string_view there_are);

  // server_commands.cc
  void info(Words words);
  void config(Words words);
  void command(Words words);
  void time(Words words);
  void set_config(Words words);
  void role(Words words);
  void wait(Words words);

  // administration.cc
  void administer(Words words);
  void ask_for(const Change& change);
  void quorum(Words words);
  void begin_backup();
  void send_backup();
  void end_backup();
  void resume();

  Port& port_;
  http::Connection& connection_;
  const std::uint64_t id_;
  const http::Clock::time_point begun_;

  std::string input_;  // that could not be heard yet
  RequestReader reader_;
  const Own* deferred_ = nullptr;  // its words are still the reader's
  Reply reply_;                    // to the command that is being heard
  std::deque<Queued> queue_;
  std::size_t queued_bytes_ = 0;
  std::size_t in_flight_ = 0;  // the first so many of the queue
  http::OutputQueue output_;
  std::size_t unread_ = 0;            // bytes of it
  std::size_t counted_unread_ = 0;    // in the port's backlog
  std::size_t counted_arriving_ = 0;  // in the listener's hub

  bool waiting_ = false;  // for an answer that later commands depend on
  bool heard_ = false;
  bool paused_ = false;
  bool input_ended_ = false;
  bool ended_ = false;  // no more commands are heard
  bool advancing_ = false;
  bool shutting_down_ = false;

  bool logged_in_;
  std::uint8_t database_ = 0;
  std::uint8_t r_ = 0;  // see Batch
  std::uint8_t w_ = 0;
  std::uint8_t n_ = 0;
  std::string name_;
  std::string library_;
  std::string library_version_;
  std::optional<Transaction> transaction_;
  Watching watching_;
  std::unique_ptr<Blocking> blocking_;  // the first of the queue
  std::array<std::set<std::string>, 3> subscriptions_;
  std::size_t subscription_bytes_ = 0;
  backup::StreamPtr backup_;
  bool backup_sent_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::api::redis
