// What every member of a cluster says of itself, for people who want to know what is wrong.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "command/operator.h"

namespace quorate::cli {

struct Surveyed {
  etcdserverpb::Member member;
  std::optional<client::Endpoint> endpoint;  // it has told where clients reach it
  std::optional<etcdserverpb::StatusResponse> status;
  std::string error;  // why there is none
};

class Survey {
 public:
  explicit Survey(std::vector<Surveyed> all) : members(std::move(all)) {}

  [[nodiscard]] const Surveyed* leader() const;  // who says so of itself
  // "no leader: 1 of 3 members answers", and what to do. Empty if there is one.
  [[nodiscard]] std::string missing_leader() const;

  // For a terminal: who leads, a line for each member within 80 columns, and what is wrong.
  [[nodiscard]] std::string overview() const;
  [[nodiscard]] bool all_answer() const;  // of those that have started

  [[nodiscard]] bool serves() const;  // all answer, and the keyspace has what it needs to serve clients

  std::vector<Surveyed> members;
  // These are set where a node has asked the members over its links, which works for every model.
  std::string title;  // "keyspace NAME, MODEL under PROTOCOL"
  bool has_leaders = true;
  std::size_t quorum = 0;  // 0: a majority
};

// Asks each for a moment only. The error: nobody could tell who the members are.
[[nodiscard]] std::expected<Survey, client::Status> survey(const Command& command);

// For `quorate status`: at the port of any model. Throws Failure.
[[nodiscard]] Survey survey(const Command& command, const Reached& reached);

// The ID of the member that somebody means who typed its name, or its ID in hexadecimal. The error says who
// there is.
[[nodiscard]] std::expected<std::uint64_t, std::string> find_member(
    const google::protobuf::RepeatedPtrField<etcdserverpb::Member>& members, const std::string& typed);
[[nodiscard]] std::uint64_t find_member(const Command& command, const std::string& typed);  // throws Failure

// Its name, or where the others reach it as long as it has not told one.
[[nodiscard]] std::string called(const etcdserverpb::Member& member);

}  // namespace quorate::cli
