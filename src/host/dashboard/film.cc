#include <algorithm>
#include <tuple>

#include "dashboard/json.h"
#include "dashboard/tape.h"

namespace quorate::dashboard {
namespace {

// Each node has its own clock, and knows only its own end of a message. The cutter joins the ends.
class Cutter {
 public:
  Cutter(const Survey& survey, const Replica& keyspace, const Tapes& tapes, const std::set<Bytes>& readable)
      : survey_(survey), keyspace_(keyspace), tapes_(tapes), readable_(readable) {}

  std::string cut() {
    number_members();
    for (const Seat& seat : keyspace_.seats) {
      if (const auto tape = tapes_.find(seat.node); tape != tapes_.end()) read(seat, tape->second);
    }
    for (auto& [ends, link] : links_) join(ends.first, ends.second, link);
    for (const Seat& seat : keyspace_.seats) {
      if (!tapes_.contains(seat.node)) tell_of_absent(numbers_.at(seat.member));
    }
    std::ranges::stable_sort(lines_, {}, &Line::at);
    const Duration first = lines_.empty() ? Duration() : lines_.front().at;
    std::string film = fmt::format(
        R"([{{"t":0,"event":"run","live":true,"title":{},"repeat":{}}})",
        json_of("Keyspace " + keyspace_.keyspace + ", under " + keyspace_.protocol), json_of(caption_));
    for (const std::string& opening : openings_) film += fmt::format(R"(,{{"t":0,{}}})", opening);
    for (const Line& line : lines_) {
      if (line.at > end_) break;
      film += fmt::format(R"(,{{"t":{},{})", (line.at - first).count(), line.fields);
      if (line.arrives) film += fmt::format(R"(,"arrives":[{}])", (*line.arrives - first).count());
      film += '}';
    }
    return film + ']';
  }

 private:
  struct Line {
    Duration at;
    std::string fields;
    std::optional<Duration> arrives{};
  };
  struct End {
    Duration at;
    const Take* take;
    bool joined = false;
  };
  using Ends = std::map<std::uint64_t, std::vector<End>>;  // by the hash of the message
  struct Traffic {
    Ends sent;
    Ends received;
  };

  // The player calls the nodes n1, n2 and so on.
  void number_members() {
    const bool small =
        std::ranges::all_of(keyspace_.seats, [](const Seat& each) { return each.member.value < 100; });
    for (const Seat& seat : keyspace_.seats) {
      const std::uint64_t number = small ? seat.member.value : numbers_.size() + 1;
      numbers_[seat.member] = number;
      const auto known = survey_.nodes.find(seat.node);
      if (known != survey_.nodes.end() && known->second.name != fmt::format("n{}", number))
        caption_ += fmt::format("n{} is {}. ", number, known->second.name);
    }
  }

  [[nodiscard]] std::string words(std::string says) const {
    for (const auto& [member, number] : numbers_) {
      if (member.value < 1'000'000) continue;  // it could be any other number
      const std::string id = to_string(member);
      for (auto at = says.find(id); at != says.npos; at = says.find(id, at + 1))
        says.replace(at, id.size(), std::to_string(number));
    }
    return json_of(says);
  }

  void read(const Seat& seat, const Tape& tape) {
    const std::uint64_t node = numbers_.at(seat.member);
    const auto answer = survey_.answers.find(seat.node);
    const Duration begun = tape.begun - (answer == survey_.answers.end() ? Duration() : answer->second.ahead);
    covers_[node] = {begun, begun + (tape.takes.empty() ? Duration() : tape.takes.back().at)};
    if (tape.full && end_ == Duration::max()) caption_ += "The recording was full before its time was over. ";
    if (tape.full) end_ = std::min(end_, covers_[node].second);
    openings_.push_back(fmt::format(R"("event":"start","node":{},"first":{},"last":{})", node,
                                    tape.applied + 1, tape.applied));
    for (const Take& take : tape.takes) {
      const auto peer = numbers_.find(take.peer);
      const std::uint64_t other = peer == numbers_.end() ? 0 : peer->second;
      if (take.kind == Take::Kind::sent) {
        if (other != 0) links_[{node, other}].sent[take.number].push_back({begun + take.at, &take});
      } else if (take.kind == Take::Kind::received) {
        if (other != 0) links_[{other, node}].received[take.number].push_back({begun + take.at, &take});
      } else if (std::string fields = fields_of(take, other); !fields.empty()) {
        fields += fmt::format(R"(,"node":{})", node);
        take.at == Duration() ? openings_.push_back(std::move(fields))
                              : lines_.push_back({begun + take.at, std::move(fields)});
      }
    }
  }

  [[nodiscard]] std::string fields_of(const Take& take, std::uint64_t peer) const {
    switch (take.kind) {
      case Take::Kind::appended:
        return fmt::format(R"("event":"append","index":{},"epoch":{},"says":{})", take.number, take.epoch,
                           json_of(readable_.contains(take.key) ? take.key.str() : take.says));
      case Take::Kind::truncated: return fmt::format(R"("event":"truncate","from":{})", take.number);
      case Take::Kind::written: return fmt::format(R"("event":"written","ticket":{})", take.number);
      case Take::Kind::durable: return fmt::format(R"("event":"durable","ticket":{})", take.number);
      case Take::Kind::state:
        return fmt::format(R"("event":"state","applied":{},"says":{})", take.number, words(take.says));
      case Take::Kind::leader:
        return fmt::format(R"("event":"leader","leader":{},"epoch":{})", peer, take.epoch);
      default: return {};
    }
  }

  // Of the messages that were sent only once.
  [[nodiscard]] static Duration usual_flight(const Traffic& link) {
    std::vector<Duration> flights;
    for (const auto& [hash, received] : link.received) {
      const auto sent = link.sent.find(hash);
      if (sent != link.sent.end() && sent->second.size() == 1 && received.size() == 1)
        flights.push_back(received.front().at - sent->second.front().at);
    }
    std::ranges::sort(flights);
    return flights.empty() ? Duration() : flights[flights.size() / 2];
  }

  // Heartbeats may be all alike. Each arrival takes the one that was sent about a usual flight earlier.
  void join(std::uint64_t from, std::uint64_t to, Traffic& link) {
    constexpr Duration shortest_flight = 1us;
    const Duration flight = usual_flight(link);
    for (const auto& [hash, arrivals] : link.received) {
      for (const End& arrival : arrivals) {
        End* best = nullptr;
        const auto miss = [&](const End& each) { return std::chrono::abs(arrival.at - flight - each.at); };
        for (End& each : link.sent[hash]) {
          if (!each.joined && (best == nullptr || miss(each) < miss(*best))) best = &each;
        }
        const Duration guessed = arrival.at - std::max<Duration>(flight, 100us);
        const bool taped = best != nullptr && covers_.contains(from) && arrival.at >= covers_[from].first;
        if (taped) best->joined = true;
        const Duration sent = taped ? best->at : guessed;
        message(from, to, arrival.take->says, sent, std::max(arrival.at, sent + shortest_flight));
        heard_[from] = std::max(heard_[from], arrival.at);
      }
    }
    for (const auto& [hash, departures] : link.sent) {
      for (const End& each : departures) {
        if (each.joined) continue;
        // What may have arrived before or behind the other's tape is not called lost.
        const auto taped = covers_.find(to);
        if (taped == covers_.end()) {
          to_absent_[to].emplace_back(from, &each);
        } else if (each.at >= taped->second.first && each.at + flight + 20ms < taped->second.second) {
          message(from, to, each.take->says, each.at, std::nullopt);
        }
      }
    }
  }

  // A member without a tape was up for as long as the others heard from it.
  void tell_of_absent(std::uint64_t node) {
    const Duration until = heard_[node];
    openings_.push_back(fmt::format(R"("event":"start","node":{})", node));
    std::string down = fmt::format(R"("event":"down","node":{},"says":"it sent no recording")", node);
    until == Duration() ? openings_.push_back(std::move(down)) : lines_.push_back({until, std::move(down)});
    for (const auto& [from, sent] : to_absent_[node]) {
      if (sent->at > until) message(from, node, sent->take->says, sent->at, std::nullopt);
    }
  }

  void message(std::uint64_t from, std::uint64_t to, const std::string& text, Duration sent,
               std::optional<Duration> arrives) {
    const std::string says = words(text);
    lines_.push_back({sent,
                      fmt::format(R"("event":"send","node":{},"to":{},"says":{}{})", from, to, says,
                                  arrives ? "" : R"(,"arrives":[])"),
                      arrives});
    // Before what it causes, which may have the same time.
    if (arrives)
      lines_.push_back({*arrives - 1ns,
                        fmt::format(R"("event":"deliver","node":{},"from":{},"says":{})", to, from, says)});
  }

  const Survey& survey_;
  const Replica& keyspace_;
  const Tapes& tapes_;
  const std::set<Bytes>& readable_;
  std::map<NodeId, std::uint64_t> numbers_;  // of members
  std::map<std::uint64_t, std::pair<Duration, Duration>> covers_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, Traffic> links_;
  std::map<std::uint64_t, Duration> heard_;
  std::map<std::uint64_t, std::vector<std::pair<std::uint64_t, const End*>>> to_absent_;
  std::vector<std::string> openings_;
  std::vector<Line> lines_;
  std::string caption_;
  Duration end_ = Duration::max();
};

}  // namespace

std::string film_of(const Survey& survey, const Replica& keyspace, const Tapes& tapes,
                    const std::set<Bytes>& readable) {
  return Cutter(survey, keyspace, tapes, readable).cut();
}

}  // namespace quorate::dashboard
