// /ui on the clients' port of one keyspace: the files of the page, and the calls below /ui/api/ that it and
// `quorate doctor` make. It runs on the keyspace's lane.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "config/config.h"
#include "dashboard/subject.h"
#include "http/access.h"

namespace quorate::node {
class Lane;
}

namespace quorate::server {

class Observatory;

class DashboardPages final : public http::Handler {
 public:
  static constexpr std::string_view path = "/ui";

  struct Place {  // all of it outlives the pages
    Observatory& observatory;
    node::Lane& lane;
    const Config& node_config;
    const Keyspace& config;
    bool runs_pool = false;                  // its admins see the health of all keyspaces
    std::function<std::string()> trouble{};  // see Logbook::show()
  };

  DashboardPages(const Place& place, std::unique_ptr<dashboard::Subject> subject);
  ~DashboardPages() override;

  [[nodiscard]] static bool claims(std::string_view asked) {
    return asked.starts_with(path) && (asked.size() == path.size() || asked[path.size()] == '/');
  }
  void handle(http::Exchange& exchange) override;

 private:
  class Call;
  using CallPtr = boost::intrusive_ptr<Call>;

  [[nodiscard]] bool refused(http::Exchange& exchange);
  void admit(const CallPtr& call);

  // calls.cc
  void dispatch(const CallPtr& call);
  void session(const CallPtr& call);
  void overview(const CallPtr& call);
  void record(const CallPtr& call);
  void list(const CallPtr& call);
  void item(const CallPtr& call);
  void changes(const CallPtr& call);
  void edit(const CallPtr& call);
  void dev(const CallPtr& call);
  void answer_aside(const CallPtr& call, std::move_only_function<std::string()> make);
  [[nodiscard]] bool sees_all(const dashboard::Viewer& viewer) const;
  [[nodiscard]] bool allows_edits() const;

  const Place place_;
  std::unique_ptr<dashboard::Subject> subject_;
  http::Access access_;
  std::shared_ptr<std::size_t> open_calls_ = std::make_shared<std::size_t>(0);
  std::deque<std::pair<std::string, std::string>> bookmarks_;  // for where a list goes on, if that is secret
};

}  // namespace quorate::server
