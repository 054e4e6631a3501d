#include "consul/dns/responder.h"

#include <algorithm>
#include <ctime>
#include <unordered_set>

namespace quorate::api::dns {
namespace {

namespace catalog = models::consul;

constexpr std::size_t kPlainUdp = 512;
constexpr std::size_t kLargestDatagram = 65'507;
constexpr std::size_t kLargestMessage = 65'535;
constexpr int kMostAliases = 3;  // in a chain
constexpr std::size_t kNameServers = 3;

Type type_of(std::string_view address) { return address.size() == 4 ? Type::a : Type::aaaa; }

}  // namespace

class Responder::Answer {
 public:
  Answer(Responder& responder, const catalog::Authorizer& rights, Response& response, std::size_t most,
         std::string_view agent)
      : responder_(responder),
        zone_(responder.zone_),
        rights_(rights),
        response_(response),
        most_(most),
        agent_(agent) {}

  void write(const Request& request) {
    const Meaning meaning = zone_.meaning(request.name);
    const bool exists = look_up(meaning, request.name, request.type, Section::answer);
    // No other server is asked. SERVFAIL makes the client ask its next one.
    if (meaning.kind == Meaning::Kind::foreign || (meaning.kind == Meaning::Kind::reverse && !exists))
      return response_.finish(Rcode::server_failure, false, false);
    const bool empty = response_.count(Section::answer) == 0;
    if (empty && !left_out_ && meaning.kind != Meaning::Kind::reverse) soa(Section::authority, zone_.apex());
    response_.finish(exists ? Rcode::no_error : Rcode::name_error, true,
                     must_retry_ || (left_out_ && (empty || responder_.settings_.enable_truncate)));
  }

 private:
  // False: there is no such name.
  bool look_up(const Meaning& meaning, std::string_view owner, Type type, Section section) {
    using enum Meaning::Kind;
    switch (meaning.kind) {
      case foreign:
      case nothing: return false;
      case branch: break;
      case apex:
        if (type == Type::soa || type == Type::any) soa(section, owner);
        if (type == Type::ns) name_servers(owner);
        break;
      case address: host(owner, meaning.subject, type, section); break;
      case node: return of_node(meaning.subject, owner, type, section);
      case reverse: return section == Section::answer && pointer(meaning.subject, owner, type);
      case service:
      case query: return of_service(meaning, owner, type, section);
    }
    return true;
  }

  // A record without which the answer is wrong.
  void need(Section section, std::string_view owner, Type type, std::string_view data) {
    if (!response_.add(section, owner, type, node_ttl_, data) && section == Section::answer)
      must_retry_ = true;
  }

  void host(std::string_view owner, std::string_view address, Type type, Section section) {
    if (type == type_of(address) || type == Type::any) need(section, owner, type_of(address), address);
  }

  void soa(Section section, std::string_view owner) {
    std::string data = "\2ns" + zone_.apex() + "\12hostmaster" + zone_.apex();
    for (const auto number : {static_cast<std::uint32_t>(std::time(nullptr)), 3600U, 600U, 86'400U, 0U})
      append32(data, number);
    response_.add(section, owner, Type::soa, 0, data);
  }

  void name_servers(std::string_view owner) {
    const auto roster = responder_.rosters_.find(
        {Meaning::Kind::service, std::string(catalog::server_service)}, rights_, agent_);
    if (!roster) return;
    std::vector<const Target*> servers;
    for (std::size_t i = 0; i < std::min(kNameServers, roster->srv.targets.size()); ++i) {
      const Target& server = roster->targets[roster->srv.draw(i, responder_.rng_)];
      if (std::ranges::count(servers, server.name(), &Target::name) != 0) continue;
      servers.push_back(&server);
      need(Section::answer, owner, Type::ns, server.name());
    }
    for (const Target* server : servers) {
      if (!server->address.empty()) host(server->name(), server->address, Type::any, Section::additional);
    }
  }

  // A host name within the domain is followed, since no resolver is asked.
  void alias(std::string_view owner, std::string_view to, Type type, Section section, std::uint32_t ttl) {
    if (section != Section::answer) return;
    if (!response_.add(section, owner, Type::cname, ttl, to)) {
      must_retry_ = true;
      return;
    }
    followed_.emplace_back(owner);
    const bool loops =
        std::ranges::any_of(followed_, [&](const Name& each) { return catalog::same_name(each, to); });
    if (type != Type::cname && !loops && followed_.size() <= kMostAliases)
      look_up(zone_.meaning(to), to, type, section);
  }

  bool of_node(const std::string& name, std::string_view owner, Type type, Section section) {
    const auto* found = responder_.model_.catalog().host(name);
    if (found == nullptr || !rights_.reads(catalog::Resource::node, found->node.name)) return false;
    const bool wants_address = type == Type::a || type == Type::aaaa || type == Type::any;
    if (const auto address = address_bytes(found->node.address); !address.empty()) {
      host(owner, address, type, section);
    } else if (const auto to = name_of(found->node.address); to && (wants_address || type == Type::cname)) {
      alias(owner, *to, type, section, node_ttl_);
      return true;
    }
    if (section != Section::answer) return true;
    const bool wants_text = type == Type::txt || type == Type::any;
    if (!wants_text && response_.count(Section::answer) == 0) return true;
    for (const auto& text : texts_of(found->node))
      need(wants_text ? Section::answer : Section::additional, owner, Type::txt, text);
    return true;
  }

  bool pointer(const std::string& address, std::string_view owner, Type type) {
    const auto& all = responder_.model_.catalog();
    std::optional<Name> name;
    for (const auto* each : all.hosts_at(address)) {
      if (!name && rights_.reads(catalog::Resource::node, each->node.name))
        name = zone_.name(each->node.name, "node");
    }
    if (!name) {
      for (const auto* each : all.instances_at(address)) {
        if (!name && rights_.sees(each->node(), each->service))
          name = zone_.name(each->service.name, "service");
      }
    }
    if (name && (type == Type::ptr || type == Type::any)) need(Section::answer, owner, Type::ptr, *name);
    return name.has_value();
  }

  // "b.web.service.consul" exists if a tag is "a.b".
  [[nodiscard]] bool ends_a_tag(const Meaning& meaning) const {
    const auto* offer = meaning.tag.empty() ? nullptr : responder_.model_.catalog().offer(meaning.subject);
    if (offer == nullptr) return false;
    const std::string ending = "." + meaning.tag;
    return std::ranges::any_of(offer->spellings, [&](const auto& spelling) {
      return rights_.reads(catalog::Resource::service, spelling.first) &&
             std::ranges::any_of(spelling.second.tags, [&](const auto& tag) {
               return catalog::lower(tag.first).ends_with(ending);
             });
    });
  }

  bool of_service(const Meaning& meaning, std::string_view owner, Type type, Section section) {
    const auto roster = responder_.rosters_.find(meaning, rights_, agent_);
    if (!roster) return ends_a_tag(meaning);
    if (type == Type::srv) {
      services(*roster, owner);
    } else if (roster->addresses.targets.empty()) {  // a name with addresses can not be an alias too
      alias(owner, roster->targets[roster->aliases.draw(0, responder_.rng_)].name(), type, section,
            roster->ttl);
    } else if (type == Type::a || type == Type::aaaa || type == Type::any) {
      addresses(*roster, owner, type, section);
    }
    return true;
  }

  void addresses(Roster& roster, std::string_view owner, Type type, Section section) {
    Pool& pool = type == Type::a ? roster.v4 : type == Type::aaaa ? roster.v6 : roster.addresses;
    for (std::size_t i = 0; i < pool.targets.size(); ++i) {
      const std::string& address = roster.targets[pool.draw(i, responder_.rng_)].address;
      if (i < most_ && response_.add(section, owner, type_of(address), roster.ttl, address)) continue;
      left_out_ = left_out_ || section == Section::answer;
      return;
    }
  }

  // Each SRV record leaves room for its target's address: HAProxy takes no server without one.
  void services(Roster& roster, std::string_view owner) {
    std::vector<const Target*> shown;  // one for each name
    std::unordered_set<std::string_view> names;
    std::size_t reserved = 0;
    for (std::size_t i = 0; i < roster.srv.targets.size(); ++i) {
      const Target& target = roster.targets[roster.srv.draw(i, responder_.rng_)];
      const bool fresh = !names.contains(target.name());
      const std::size_t size = Response::pointer + Response::record_head + target.srv.size();
      if (fresh && !target.address.empty()) {
        const bool reached = response_.size() + size <= Response::farthest;
        reserved += (reached ? Response::pointer : target.name().size()) + Response::record_head +
                    target.address.size();
      }
      if (i == most_ || size + reserved > response_.room() ||
          !response_.add(Section::answer, owner, Type::srv, roster.ttl, target.srv)) {
        left_out_ = true;
        break;
      }
      if (names.insert(target.name()).second) shown.push_back(&target);
    }
    for (const Target* target : shown) {
      if (!target->address.empty())
        response_.add(Section::additional, target->name(), type_of(target->address), roster.ttl,
                      target->address);
    }
    std::unordered_set<const Labelled*> told;
    for (const Target* target : shown) {
      if (target->address.empty())
        look_up(zone_.meaning(target->name()), target->name(), Type::any, Section::additional);
      if (!target->labelled || !told.insert(target->labelled.get()).second) continue;
      for (const auto& text : target->labelled->texts)
        response_.add(Section::additional, target->labelled->node, Type::txt, roster.ttl, text);
    }
  }

  Responder& responder_;
  const Zone& zone_;
  const catalog::Authorizer& rights_;
  Response& response_;
  const std::size_t most_;  // instances
  const std::string_view agent_;
  const std::uint32_t node_ttl_ = ttl_seconds(responder_.settings_.node_ttl);
  std::vector<Name> followed_;
  bool left_out_ = false;    // some instances
  bool must_retry_ = false;  // over TCP
};

Responder::Responder(const catalog::ConsulModel& model, Settings settings, std::uint64_t seed)
    : model_(model),
      settings_(std::move(settings)),
      zone_(settings_),
      rosters_(model, settings_, zone_),
      rng_(seed) {}

bool Responder::respond(std::string_view packet, Over over, std::string& out, std::string_view agent) {
  const auto request = parse_request(packet);
  if (!request) return false;
  ++queries_;
  const std::size_t limit = over == Over::tcp ? kLargestMessage
                                              : std::clamp<std::size_t>(request->edns_size.value_or(0),
                                                                        kPlainUdp, kLargestDatagram);
  Response response(*request, limit, out);
  const auto rights = model_.authorizer(settings_.caller);
  if (request->problem != Rcode::no_error) {
    response.finish(request->problem, false, false);
  } else if (!rights || model_.catalog().hosts().empty() ||
             (settings_.may_answer && !settings_.may_answer())) {
    // A node that has not got the catalog yet must not deny that names exist.
    response.finish(Rcode::server_failure, false, false);
  } else {
    const bool few = limit == kPlainUdp && settings_.udp_answer_limit != 0;
    Answer(*this, *rights, response, few ? settings_.udp_answer_limit : SIZE_MAX,
           agent.empty() ? settings_.node : agent)
        .write(*request);
  }
  return true;
}

}  // namespace quorate::api::dns
