#include "replog/pbft/pbft.h"

#include <algorithm>
#include <charconv>

#include "core/alternatives.h"
#include "core/codec.h"
#include "replog/byzantine/screen.h"

namespace quorate::pbft {

Options options_of(const byzantine_log::Settings& settings) {
  Options options;
  const auto read = [&](const char* name, auto& into) {
    const auto given = settings.options.find(name);
    if (given == settings.options.end()) return;
    const std::string& text = given->second;
    std::from_chars(text.data(), text.data() + text.size(), into);
  };
  read("interval", options.interval);
  read("window", options.window);
  read("state_interval", options.states.interval);
  read("runs", options.most_runs);
  read("values", options.most_values);
  options.interval = std::max<std::uint64_t>(options.interval, 1);
  options.window = std::max(options.window, 2 * options.interval);
  options.states.interval = std::max<std::uint64_t>(options.states.interval, 1);
  options.most_runs = std::max<std::size_t>(options.most_runs, 1);
  options.most_values = std::max<std::size_t>(options.most_values, 1);
  return options;
}

Pbft::Pbft(const byzantine_log::Settings& settings, Options options, Recovered recovered)
    : Speaker(settings, options.states), options_(options) {
  if (auto wrong = recover(recovered)) fault_ = std::move(*wrong);
}

void Pbft::receive(Context& c, NodeId from, Message&& message) {
  with_alternative(message, [&](auto& m) {
    if constexpr (byzantine::is_common<std::remove_cvref_t<decltype(m)>>) {
      hear(c.env, from, m);
    } else {
      on(c, from, m);
    }
  });
}

void Pbft::settled(Context& c) {
  if (!fault_.empty()) return;
  take_early(c);
  watch(c.env.now);
}

bool Pbft::only_asks(const Message& message) const {
  return std::holds_alternative<Status>(message) || std::holds_alternative<AskValues>(message) ||
         std::holds_alternative<AskState>(message);
}

// While this replica waits for a view that nobody else wants, the others go on in theirs.
void Pbft::announce() {
  Epoch in = changing_ ? Epoch() : view_;
  for (const auto& [node, told] : peers_) {
    const auto there = [&](const auto& peer) {
      return !peer.second.changing && peer.second.view >= told.view;
    };
    const auto count = static_cast<std::size_t>(std::ranges::count_if(peers_, there));
    if (changing_ && !told.changing && count > notary_->faults()) in = std::max(in, told.view);
  }
  std::pair now(in.none() ? NodeId() : notary_->primary(in), in);
  if (changing_ && now.first == settings_.self) now.first = {};
  Speaker::announce(now.first, now.first ? now.second : view_);
}

std::vector<Write> begin_with(const SnapshotMeta& state) { return {SnapshotTaken{state}}; }

std::unique_ptr<byzantine_log::Protocol> make_pbft(const byzantine_log::Settings& settings,
                                                   Recovered recovered) {
  return make_with(options_of(settings), settings, std::move(recovered));
}

std::unique_ptr<byzantine_log::Protocol> make_with(const Options& options,
                                                   const byzantine_log::Settings& settings,
                                                   Recovered recovered) {
  return std::make_unique<byzantine::Screened<Pbft>>(std::in_place, settings, options, std::move(recovered));
}

}  // namespace quorate::pbft
