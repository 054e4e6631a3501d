// A node's share of a pool: keyspaces that are created and dropped at run time, on nodes that come and go.
// It is a group of its node, and has no I/O. docs/design/pool.md tells how its parts fit.
//
//   config.recall = cluster::Pool::recall(of_pool);
//   config.groups.push_back({cluster::Pool::group, [&](node::Node& node, KeyspaceId id, Recovered recovered)
//   {
//     return std::make_unique<cluster::Pool>(node, id, of_pool, recovered);
//   }});
#pragma once

#include "cluster/calls.h"
#include "cluster/config.h"
#include "cluster/copy.h"
#include "cluster/founding.h"
#include "cluster/hosting.h"
#include "cluster/planner.h"
#include "cluster/pulse.h"
#include "cluster/roles.h"
#include "cluster/router.h"
#include "cluster/site.h"
#include "cluster/sleep.h"
#include "cluster/steward.h"
#include "cluster/survey.h"
#include "node/group.h"
#include "node/seating.h"

namespace quorate::cluster {

class Pool final : public node::Group, private node::Seating {
 public:
  static constexpr const char* group = "/pool";
  [[nodiscard]] static node::Recall recall(const Config& config);

  Pool(node::Node& node, KeyspaceId id, Config config, const Recovered& recovered);
  void listen(Listener* listener) { site_.listener = listener; }  // null: nobody

  [[nodiscard]] bool founded() const { return site_.atlas.version() != 0; }
  [[nodiscard]] const Atlas& atlas() const { return site_.atlas; }  // may lag behind the directory
  [[nodiscard]] const Pulse& pulse() const { return pulse_; }
  // The one here, or null.
  [[nodiscard]] node::Keyspace* replica(Serial serial) const { return site_.replica(serial); }
  // Whether a seat of this node has the data to serve clients, and is not about to be cut off.
  [[nodiscard]] bool may_serve(const Seat& seat) const {
    return seat.stage == Stage::voting || (seat.stage == Stage::joining && roles_.caught_up(seat.id));
  }

  // Each `done` is called once. None of these may be called from within a keyspace.
  // The pool is there, with the keyspaces of this node's file, and the atlas shows every change that was done
  // before this call. A cluster that has no pool founds one.
  void refresh(Done done);
  void change(Change change, Done done);  // the atlas shows it when it is done
  void survey(Survey::Surveyed done) { survey_.ask(std::move(done)); }
  void route(Router::Route route, Router::Routed done);
  void replace_file(const Adopt& file);  // this node has read a keyspace of its configuration again
  // What this node tells the pool of itself. At first that is Config::machine.
  [[nodiscard]] const Machine& machine() const { return machine_; }
  void describe_as(Machine machine) { machine_ = std::move(machine); }
  // For the listener there.
  void tell(NodeId to, Bytes message) { site_.send(to, Aside{std::move(message)}); }

  // For the node.
  void start() override;
  void receive(NodeId from, const Bytes& frame) override;
  void timer(TimerId id) override;
  void persisted(Ticket upto) override;
  bool turn() override { return false; }
  void close() override;

 private:
  [[nodiscard]] bool is_seat(NodeId member) const override { return site_.atlas.is_seat(member); }
  [[nodiscard]] NodeId node_of(NodeId member) const override { return site_.atlas.node_of(member); }
  [[nodiscard]] node::Io::Addresses nodes() const override;
  [[nodiscard]] std::string key_of(NodeId node) const override;
  void carry(const node::Keyspace& from, NodeId to, Bytes frame) override;
  void changed(node::Keyspace& keyspace) override;
  void woke(node::Keyspace& keyspace) override { sleep_.woke(keyspace); }
  bool failed(node::Keyspace& keyspace) override { return hosting_.failed(keyspace); }
  void link_lost(NodeId node) override;

  void receive_unfounded(NodeId from, Envelope& envelope);
  void deliver(NodeId from, const Carried& carried);
  void follow_atlas(Version before);
  void standing_changed(NodeId node, Pulse::Standing standing);
  void settle();
  void tend();
  void describe_self();
  [[nodiscard]] bool has_files() const;

  Site site_;
  Machine machine_ = site_.config.machine;
  Copy copy_{site_};
  Pulse pulse_{site_, [this](NodeId node, Pulse::Standing standing) { standing_changed(node, standing); }};
  Calls calls_{site_, pulse_};
  Founding founding_{site_, copy_};
  Hosting hosting_{site_, calls_};
  Steward steward_{site_, calls_, pulse_};
  Planner planner_{site_, calls_, pulse_};
  Roles roles_{site_, pulse_};
  Sleep sleep_{site_, pulse_};
  Survey survey_{site_, pulse_, hosting_};
  Router router_{site_, pulse_};
  std::vector<std::pair<Instant, Done>> until_files_;  // with their deadlines
  std::set<NodeId> of_other_pools_;
  Version settled_ = 0;
  bool describing_ = false;
  bool closed_ = false;
};

}  // namespace quorate::cluster
