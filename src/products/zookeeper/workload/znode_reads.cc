#include "zookeeper/workload/znode_reads.h"

#include <algorithm>
#include <array>
#include <vector>

#include "zookeeper/model/jute.h"
#include "zookeeper/model/random_requests.h"

namespace quorate::sim {

namespace {

namespace znode = models::znode;
using znode::OpCode;

std::string record_of(const ZnodeRead& read, const ZnodeChronicle::Node& node,
                      const std::vector<std::string>& all_paths) {
  const std::vector<std::string_view> children(node.children.begin(), node.children.end());
  const auto below = [&](const std::string& path) { return path.starts_with(read.path + "/"); };
  switch (read.type) {
    case OpCode::get_data: return znode::jute::encode(znode::GetDataResponse{node.data, node.stat});
    case OpCode::get_acl: return znode::jute::encode(znode::GetAclResponse{node.list, node.stat});
    case OpCode::get_children: return znode::jute::encode(znode::GetChildrenResponse{children});
    case OpCode::get_children2: return znode::jute::encode(znode::GetChildren2Response{children, node.stat});
    case OpCode::get_all_children_number:
      return znode::jute::encode(znode::GetAllChildrenNumberResponse{
          static_cast<std::int32_t>(std::ranges::count_if(all_paths, below))});
    default: return znode::jute::encode(znode::StatResponse{node.stat});
  }
}

constexpr std::array parts_of_many{OpCode::get_data, OpCode::get_children};

std::string end_of_many() { return znode::jute::encode(znode::MultiHeader{OpCode::error, true, -1}); }

std::string record_of_identities(const znode_access::Identities& identities) {
  znode::WhoAmIResponse response;
  for (const auto& who : identities)
    response.client_info.push_back({who.scheme, who.id.substr(0, who.id.find(':'))});
  return znode::jute::encode(response);
}

// `absent` is the error where there is no node to show.
std::string records_of_many(const std::string& path, const std::optional<ZnodeChronicle::Node>& node,
                            znode::Error absent) {
  std::string records;
  for (const OpCode part : parts_of_many) {
    records +=
        node ? znode::jute::encode(znode::MultiHeader{part, false, 0}) + record_of({part, path}, *node, {})
             : znode::jute::encode(
                   znode::MultiHeader{OpCode::error, false, static_cast<std::int32_t>(absent)}) +
                   znode::jute::encode(znode::ErrorResponse{absent});
  }
  return records + end_of_many();
}

}  // namespace

ZnodeRead ZnodeRead::draw(Rng& rng, std::uint32_t edition) {
  static constexpr std::array watching{OpCode::exists, OpCode::get_data, OpCode::get_children,
                                       OpCode::get_children2};
  static constexpr std::array others{OpCode::get_acl, OpCode::get_all_children_number,
                                     OpCode::get_ephemerals};
  ZnodeRead read{OpCode::exists, znode::reference::draw_path(rng)};
  read.watch = rng.chance(0.5);
  if (edition < 2) return read;
  if (edition >= 3 && rng.chance(0.15)) {
    read = draw(rng, edition);
    return {read.type, rng.chance(0.7) ? znode_access::secret_path : znode_access::servers_path};
  }
  if (edition >= 3 && rng.chance(0.03)) return {OpCode::who_am_i, read.path};
  if (edition >= 3 && rng.chance(0.1))
    return {rng.chance(0.7) ? OpCode::multi_read : OpCode::sync, read.path};
  if (rng.chance(0.75)) {
    read.type = watching.at(rng.below(watching.size()));
  } else {
    read.type = others.at(rng.below(others.size()));
    read.watch = false;
  }
  return read;
}

bool ZnodeRead::of_children() const { return type == OpCode::get_children || type == OpCode::get_children2; }

std::string ZnodeRead::request() const {
  if (type == OpCode::who_am_i) return {};
  if (type == OpCode::multi_read) {
    std::string all;
    for (const OpCode part : parts_of_many)
      all += znode::jute::encode(znode::MultiHeader{part, false, -1}) + ZnodeRead{part, path}.request();
    return all + end_of_many();
  }
  if (type == OpCode::exists || type == OpCode::get_data || of_children())
    return znode::jute::encode(znode::PathAndWatchRequest{path, watch});
  return znode::jute::encode(znode::PathRequest{path});
}

bool ZnodeRead::answered_by(const znode::Answer& answer, const ZnodeChronicle& chronicle,
                            std::int64_t session, const znode_access::Identities& identities) const {
  const bool of_many = type == OpCode::get_ephemerals || type == OpCode::get_all_children_number;
  auto paths = of_many ? chronicle.paths_at(answer.zxid) : std::vector<std::string>();
  if (type == OpCode::get_ephemerals) {
    std::erase_if(paths, [&](const std::string& each) {
      const auto node = chronicle.node_at(each, answer.zxid);
      return !each.starts_with(path) || !node || node->stat.ephemeral_owner != session;
    });
    auto told = znode::jute::decode<znode::GetChildrenResponse>(answer.body.view());
    return told && std::ranges::is_permutation(told->children,
                                               std::vector<std::string_view>(paths.begin(), paths.end()));
  }
  if (type == OpCode::sync) return answer.body.view() == request();
  if (type == OpCode::who_am_i) return answer.body.view() == record_of_identities(identities);
  auto node = chronicle.node_at(path, answer.zxid);
  const znode::Error absent = node ? znode::Error::no_auth : znode::Error::no_node;
  const std::int32_t may = node ? znode_access::granted(node->list, identities) : 0;
  const bool administers = (may & znode::permission::admin) != 0;
  if ((may & znode::permission::read) == 0 && type != OpCode::exists &&
      !(type == OpCode::get_acl && administers))
    node.reset();
  if (type == OpCode::multi_read) return answer.body.view() == records_of_many(path, node, absent);
  if (!node) return answer.error == absent;
  for (auto& entry : node->list) {
    std::string& id = entry.identity.id;
    if (!administers && entry.identity.scheme == "digest") id = id.substr(0, id.find(':')) + ":x";
  }
  return answer.error == znode::Error::ok && answer.body.view() == record_of(*this, *node, paths);
}

}  // namespace quorate::sim
