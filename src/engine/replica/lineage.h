// Which protocol a replica runs, and the seam between its generations: the protocol of each counts its
// tickets and timers from the beginning, and knows no records but its own; the host sees one sequence.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/descriptor.h"
#include "core/effects.h"
#include "core/replicated_log.h"
#include "replica/generation.h"
#include "replica/host.h"

namespace quorate::replica {

// The generation that a log is in, by its record; where it has none, the first, of the protocol whose records
// these are, or else of `configured`. An error where that does not fit `configured`, which may also name a
// protocol that the data had before: it says what to do.
[[nodiscard]] std::expected<Generation, std::string> recorded_generation(
    const std::map<RecordKey, Bytes>& records, std::span<const Descriptor> protocols,
    std::string_view configured);

[[nodiscard]] bool recorded_as_forgetful(const std::map<RecordKey, Bytes>& records);

class Lineage {
 public:
  using Protocol = replicated_log::Protocol;

  Lineage() = default;  // of a replica that was given its protocol, and knows no other
  Lineage(std::vector<Descriptor> protocols, replicated_log::Settings settings, Signing signing = {})
      : protocols_(std::move(protocols)), settings_(std::move(settings)), signing_(std::move(signing)) {}

  [[nodiscard]] const Generation& now() const { return now_; }
  [[nodiscard]] bool byzantine() const { return byzantine_; }  // its protocol is
  [[nodiscard]] const Descriptor* find(std::string_view protocol) const;

  // At a start: makes the protocol that goes on with what was recovered of `recorded`. Null where the
  // protocol is not there.
  [[nodiscard]] std::unique_ptr<Protocol> resume(Recovered recovered, Generation recorded);
  // The same where its state has gone on, durably, to a later generation, in which it wrote and said nothing.
  [[nodiscard]] std::unique_ptr<Protocol> adopt(const Recovered& recovered, Generation next,
                                                const SnapshotMeta& state);
  // The entries up to the beginning of this generation, which may not be applied yet.
  [[nodiscard]] std::vector<Entry> take_unapplied() { return std::exchange(unapplied_, {}); }

  // Begins `next` behind `state`, which is durable, or else the log holds all entries up to there, once
  // `rest`, the last of them, are in it. Null where the protocol is not there.
  [[nodiscard]] std::unique_ptr<Protocol> begin(Generation next, const SnapshotMeta& state, bool durable,
                                                std::vector<Entry> rest, NodeId first_leader);
  // Begins a Byzantine generation whose state is yet to come. Its protocol votes, and executes nothing.
  [[nodiscard]] std::unique_ptr<Protocol> begin_bare(Generation next, const Membership& members);

  // This node may have voted in a Byzantine generation, and has lost its records (bft/renewal.h). It runs no
  // Byzantine protocol until it enters a generation behind the one that is noted as present.
  [[nodiscard]] bool forgetful() const { return forgetful_; }
  void note_present(std::uint64_t generation);
  [[nodiscard]] const std::optional<std::uint64_t>& present() const { return present_; }

  void note_receipt(const Receipt& receipt) {
    receipt_ = receipt;
  }  // of the state, before a protocol is made
  [[nodiscard]] Index begins() const { return begins_.index; }
  // The members before entry 1. A node that joined has them from its first protocol only.
  void note_first_members(const Membership& first) { first_ = first; }
  [[nodiscard]] const Membership& first_members() const {
    return first_.members.empty() ? settings_.initial : first_;
  }
  void committed(const Entry& entry) {
    if (entry.kind == EntryKind::membership) changes_.insert(entry.index);
  }
  // The state is durable up to here.
  void flushed(Index upto);
  void found_state(const SnapshotMeta& state) {  // at a start
    found_ = state;
    flushed(state.index);
  }

  // A Persist of the protocol, as the host is to have it.
  void pass(Persist& persist);
  [[nodiscard]] Index last_entry() const { return last_; }  // of the log, once all is written
  [[nodiscard]] Index cut() const { return cut_; }          // the log takes no entries up to here
  [[nodiscard]] Ticket inward(Ticket host) const {          // none: of an earlier generation
    return host.value <= offset_ ? Ticket() : Ticket(host.value - offset_);
  }
  [[nodiscard]] TimerId outward(TimerId own) const { return TimerId(own.value | tag()); }
  [[nodiscard]] std::optional<TimerId> inward(TimerId host) const {
    if ((host.value & tag_bits) != tag()) return std::nullopt;
    return TimerId(host.value & ~tag_bits);
  }

 private:
  static constexpr std::uint64_t tag_bits = 63ULL << 56U;  // a protocol's own timers stay below them
  [[nodiscard]] std::uint64_t tag() const { return now_.number << 56U & tag_bits; }
  std::unique_ptr<Protocol> make(const Descriptor& runs, replicated_log::Settings settings,
                                 Recovered recovered);
  std::unique_ptr<Protocol> enter(Generation next, const SnapshotMeta& state, bool durable,
                                  std::vector<Entry> rest, NodeId first_leader);
  void recall(const Recovered& recovered);
  void add(Write write);  // to what is due
  void note(const Write& write);
  void record();

  std::vector<Descriptor> protocols_;
  replicated_log::Settings settings_;
  Signing signing_;
  Generation now_;
  bool byzantine_ = false;
  bool bare_ = false;
  bool forgetful_ = false;
  std::optional<std::uint64_t> present_;
  SnapshotMeta begins_;       // none: where its log does
  bool begins_open_ = false;  // the log is not cut there yet
  std::vector<Entry> unapplied_;
  std::vector<Write> due_;  // stands in front of the next writes
  std::set<RecordKey> records_;
  Index last_;
  Index cut_;
  Membership first_;
  Receipt receipt_;
  SnapshotMeta found_;        // the state at the start
  std::set<Index> changes_;   // committed membership entries behind the cut
  std::uint64_t offset_ = 0;  // the last ticket of earlier generations
  std::uint64_t ticket_ = 0;  // the host's last
};

}  // namespace quorate::replica
