// One connection of a client, from its ConnectRequest to its end. Requests may come many at a time; they are
// carried out and answered in the order in which they came:
//
//   commands (what may change something) are proposed at once, one behind the other;
//   a read waits until everything in front of it is answered, and is made here;
//   a command behind a read waits for the read: it must not see what was asked for later.
//
// A watch's event is written in front of the first answer that may tell of the change.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/connection.h"
#include "http/output_queue.h"
#include "zookeeper/api/backend.h"
#include "zookeeper/api/counts.h"
#include "zookeeper/api/load.h"
#include "zookeeper/api/pulse.h"
#include "zookeeper/api/sasl/mechanism.h"

namespace quorate::api::zookeeper {

class Port;

class Conversation final : public http::Session, private znode::Client {
 public:
  using Clock = std::chrono::steady_clock;

  Conversation(Port& port, http::Connection& connection);
  ~Conversation() override;

  [[nodiscard]] bool received(std::string_view data) override;
  [[nodiscard]] bool produce(std::string& out, std::size_t about) override;
  [[nodiscard]] bool over() const override { return ended_ && asked_.empty() && output_bytes_ == 0; }
  [[nodiscard]] bool idle() const override { return false; }
  [[nodiscard]] bool reading_head() const override { return stage_ == Stage::greeting; }
  void tick(Clock::time_point now) override;
  void begin_shutdown() override;
  void head_overdue() override;

  // For those who look at all conversations.
  [[nodiscard]] const std::string& remote() const { return remote_; }  // "host:port"
  [[nodiscard]] bool secure() const { return connection_.secure(); }
  [[nodiscard]] std::int64_t session() const { return pulse_ ? pulse_->session() : read_only_session_; }
  [[nodiscard]] std::size_t unanswered() const { return asked_.size(); }
  [[nodiscard]] bool heard() const { return !paused_; }
  struct Facts {
    const char* last_operation = "NA";
    std::int64_t established = 0;  // milliseconds since 1970
    std::int32_t timeout = 0;      // milliseconds
    std::int32_t last_xid = 0;
    std::int64_t last_zxid = 0;
    std::int64_t last_response = 0;  // milliseconds, of a clock that only goes forward
    double last_latency = 0;
    Traffic traffic;
  };
  [[nodiscard]] const Facts& facts() const { return facts_; }
  void reset_counts() { facts_.traffic = {}; }

 private:
  enum class Stage { greeting, opening, open, proving };  // proving: a step of a login is under way
  // doubted: this replica would refuse the command, and makes sure that it is not behind. ready: a read that
  // may be made now.
  enum class Step { waits, doubted, under_way, ready, answered };
  struct Asked {
    std::int32_t xid = 0;
    znode::OpCode type{};
    Step step = Step::waits;
    std::size_t size = 0;  // of the request
    Bytes body = {};       // a command as it is proposed, or a read's record; then the answer
    Clock::time_point at;
    Held held = {};
    bool judged = false;  // by a state that was current
  };

  // What comes in.
  std::size_t hear_all(std::string_view input);
  void hear(std::string_view frame);
  void hear_more();
  void greet(std::string_view frame);
  void open(const znode::ConnectRequest& request);
  void opened(const replica::Outcome<Bytes>& outcome);
  void ask(const znode::RequestHeader& header, std::string_view body);
  [[nodiscard]] bool full() const;
  [[nodiscard]] bool waiting() const { return stage_ == Stage::opening || stage_ == Stage::proving; }

  // Who the client is.
  [[nodiscard]] std::vector<znode::Identity> first_identities() const;  // by its address and certificate
  [[nodiscard]] bool known_by(std::string_view scheme) const;
  [[nodiscard]] bool must_log_in() const;
  void add_identity(znode::Identity proven);
  void prove(const znode::RequestHeader& header, std::string_view body);  // `auth`
  void log_in(std::int32_t xid, std::string_view body);                   // `sasl`
  void logged_in(std::int32_t xid, const sasl::Step& step);

  // Without a quorum.
  void open_read_only(const znode::ConnectRequest& request, bool wanted);
  void ask_read_only(const znode::RequestHeader& header, std::string_view body);

  // What is asked for.
  void advance();
  bool advance_once();
  bool start(Asked& asked);
  [[nodiscard]] std::optional<znode::Answer> refusal_of(const Asked& asked);
  void judge_when_current(std::uint64_t number);
  void log_refusal(std::uint64_t number, znode::Answer refusal);
  void finished(std::uint64_t number, replica::Outcome<Bytes> outcome);

  // What goes out.
  void answer(const Asked& asked);
  void reply(std::int32_t xid, const Bytes& answer);
  void reply(std::int32_t xid, znode::Error error);
  void greet_back(std::string_view response);
  void tell_expired();
  void tell_events(std::int64_t upto);
  void write(std::string_view text);
  void write(const Bytes& body);

  void end() { ended_ = true; }  // once what was asked for is answered
  void give_up();                // at once; the client does not learn what became of its requests
  void refuse(const std::string& why);

  // The model tells.
  void event(const znode::Event& event) override;
  void ended(znode::Error why) override;

  Port& port_;
  http::Connection& connection_;
  std::string remote_;
  Stage stage_ = Stage::greeting;
  Clock::time_point begun_;
  bool tells_read_only_ = false;  // the client's handshake has the field, and wants it in the answer
  bool ended_ = false;

  znode::Attachment attachment_ = 0;
  std::optional<znode::ConnectionId> attached_;  // to the model
  std::optional<Pulse> pulse_;
  znode::Command request_;                 // with this client's session and identities
  std::shared_ptr<sasl::Exchange> login_;  // under way
  bool login_over_ = false;
  std::int64_t read_only_session_ = 0;  // such a session has no pulse
  Clock::time_point last_heard_;        // of it

  std::string input_;  // not heard yet
  bool hearing_ = false;
  bool paused_ = false;  // nothing more is read
  std::deque<Asked> asked_;
  std::uint64_t first_ = 0;  // number of the first of them
  std::size_t next_ = 0;     // place of the first that waits
  std::size_t asked_bytes_ = 0;
  bool advancing_ = false;
  bool proposing_ = false;
  bool crowded_ = false;  // the node has too much to do: until the next tick

  std::vector<znode::Event> events_;
  std::size_t event_bytes_ = 0;
  http::OutputQueue output_;
  std::size_t output_bytes_ = 0;
  Facts facts_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::api::zookeeper
