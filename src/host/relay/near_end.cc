// The session of a client whose keyspace is elsewhere. It finds a holder, and then only carries bytes.
#include <utility>

#include "relay/ends.h"

namespace quorate::relay {
namespace {

class NearEnd final : public http::Session, private Tunnel::User {
 public:
  NearEnd(http::Connection& connection, const Timing& timing, Relay::Holders holders, Dial dial)
      : connection_(connection), timing_(timing), ask_holders_(std::move(holders)), dial_(std::move(dial)) {}
  ~NearEnd() override {
    if (tunnel_) tunnel_->abort();
  }

  bool received(std::string_view data) override {
    if (state_ == State::ended || input_ended_) return true;
    if (state_ == State::open) {
      tunnel_->write(data);
      if (tunnel_->excess() != 0) connection_.transport().pause_reading();
      return true;
    }
    // No holder gets a byte before it has accepted, so the next one can always be asked.
    early_.append(data);
    if (state_ == State::fresh) {
      state_ = State::opening;
      connection_.transport().pause_reading();
      holders_ = std::exchange(ask_holders_, nullptr)();
      first_round_ = holders_.size();
      ask_next();
    }
    return true;
  }

  bool produce(std::string& out, std::size_t about) override {
    if (!has_output()) return true;
    out.append(tunnel_->take(about));
    if (input_ended_) linger();
    return true;
  }

  // `echo ruok | nc` shuts its side down, and then waits for the answer.
  bool outlives_input() override {
    if (state_ == State::fresh) return false;
    if (!std::exchange(input_ended_, true) && state_ == State::open) finish();
    return true;
  }

  void tick(http::Clock::time_point now) override {
    if (now < deadline_) return;
    if (state_ == State::opening) {
      std::exchange(tunnel_, nullptr)->abort();
      pass_over(true);
    } else if (has_output() || connection_.transport().blocked()) {
      linger();
    } else {
      end();
    }
  }

  void begin_shutdown() override {
    if (state_ == State::open) tunnel_->say_leave();
    leaving_ = true;
  }

  [[nodiscard]] bool over() const override { return state_ == State::ended && !has_output(); }
  // Only the far end knows what the client waits for, so the time-outs for silence are its own.
  [[nodiscard]] bool idle() const override { return false; }
  [[nodiscard]] bool reading_head() const override { return false; }
  [[nodiscard]] http::Clock::time_point next_tick() const override { return deadline_; }

 private:
  enum class State : std::uint8_t { fresh, opening, open, ended };
  static constexpr auto never = http::Clock::time_point::max();

  void ask_next() {
    if (asked_ == holders_.size()) return end();
    const http::Transport& client = connection_.transport();
    tunnel_ = dial_(holders_[asked_++], {.remote = client.remote(),
                                         .secure = client.secure(),
                                         .subject = client.subject(),
                                         .certificate_name = std::string(client.certificate_name())});
    if (!tunnel_) return end();
    tunnel_->attach(*this);
    // Nobody waits behind the last one.
    wake_at(http::Clock::now() + (asked_ < holders_.size() ? 1 : 3) * timing_.open);
  }
  // A holder that did not refuse may only be slow, or its trunk was stale. It is asked once more, at the end.
  void pass_over(bool again) {
    if (again && asked_ <= first_round_) holders_.push_back(NodeId(holders_[asked_ - 1]));
    ask_next();
  }

  void accepted() override {
    state_ = State::open;
    deadline_ = never;
    tunnel_->write(early_);
    std::string().swap(early_);
    if (leaving_) tunnel_->say_leave();
    if (input_ended_) return finish();
    if (tunnel_->excess() == 0) writable();
  }
  void readable() override { connection_.flush_soon(); }
  void writable() override {
    if (!input_ended_) connection_.transport().resume_reading();
  }
  void ended(bool closed) override {
    if (state_ == State::opening) return pass_over(!closed);
    end();
  }

  void finish() {
    tunnel_->finish();
    linger();
  }
  // A far end that has stopped reading would never come to the End.
  void linger() { wake_at(http::Clock::now() + timing_.patience * timing_.look); }
  void end() {
    state_ = State::ended;
    deadline_ = never;
    writable();  // to close a socket with unread bytes resets it, and the client may lose the last answer
    connection_.flush_soon();
  }
  void wake_at(http::Clock::time_point at) {
    deadline_ = at;
    connection_.tick_by(at);
  }
  [[nodiscard]] bool has_output() const { return tunnel_ && tunnel_->has_input(); }

  http::Connection& connection_;
  Timing timing_;
  Relay::Holders ask_holders_;
  Dial dial_;
  std::vector<NodeId> holders_;
  std::size_t first_round_ = 0;  // of the holders
  std::size_t asked_ = 0;
  std::shared_ptr<Tunnel> tunnel_;
  std::string early_;
  http::Clock::time_point deadline_ = never;
  State state_ = State::fresh;
  bool input_ended_ = false;
  bool leaving_ = false;
};

}  // namespace

std::unique_ptr<http::Session> make_near_end(http::Connection& connection, const Timing& timing,
                                             Relay::Holders holders, Dial dial) {
  return std::make_unique<NearEnd>(connection, timing, std::move(holders), std::move(dial));
}

}  // namespace quorate::relay
