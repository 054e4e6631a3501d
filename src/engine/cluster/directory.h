// The directory: the model whose state is the original of the atlas. It runs in a group like any keyspace,
// and moves like one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "cluster/atlas.h"
#include "cluster/commands.h"
#include "models/model.h"

namespace quorate::cluster {

class Directory final : public models::Model {
 public:
  void on_change(std::function<void()> call) { changed_ = std::move(call); }  // from within the replica
  [[nodiscard]] const Atlas& atlas() const { return atlas_; }

  void open(storage::Engine& state) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;  // a Command gives an Answer
  void committed(Index /*index*/) override { changed_(); }
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return std::nullopt; }
  Bytes query(const Bytes& /*request*/) override { return {}; }
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::vector<std::string> abilities() const override;
  [[nodiscard]] std::vector<std::string> relies_on() const override;

 private:
  [[nodiscard]] Answer carry_out(const Change& change, storage::Transaction& txn);
  void remember(std::uint64_t request, const Answer& answer, storage::Transaction& txn);

  std::function<void()> changed_ = [] {};
  Atlas atlas_;
  std::map<std::uint64_t, Answer> answers_;       // by request
  std::map<std::uint64_t, std::uint64_t> asked_;  // the requests, in their order
};

}  // namespace quorate::cluster
