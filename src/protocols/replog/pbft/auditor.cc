#include "replog/pbft/auditor.h"

#include <algorithm>
#include <map>
#include <set>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {
namespace {

class Auditor final : public byzantine_log::Auditor {
 public:
  Auditor(const byzantine_log::Settings& settings, std::size_t traitors)
      : byzantine_log::Auditor(settings.initial.voters().size(), traitors),
        options_(options_of(settings)),
        notary_({}, settings.initial.voters(), settings.keys, {settings.domain, {}, options_.window}) {}

  std::string said(NodeId from, bool honest, const Bytes& message) override {
    const auto m = codec::decode<Message>(message);
    if (!m) return {};
    if (const auto* proposed = std::get_if<PrePrepare>(&*m)) {
      const Digest digest = learn(run_of(*proposed));
      return honest ? voted(from, digest) : "";
    }
    if (const auto* view = std::get_if<NewView>(&*m)) {
      for (Run& run : what_follows(*view, options_.interval).runs) learn(std::move(run));
    }
    if (!honest) return {};
    if (const auto* vote = std::get_if<Prepare>(&*m)) return voted(from, vote->run);
    if (const auto* commit = std::get_if<Commit>(&*m)) return committed(from, commit->run);
    if (const auto* change = std::get_if<ViewChange>(&*m)) return changed(*change);
    if (const auto* mark = std::get_if<Checkpoint>(&*m)) marks_[mark->index].insert(from);
    const auto* status = std::get_if<Status>(&*m);
    const bool unfounded = status != nullptr && status->stable && !enough(marks_[status->stable].size());
    return unfounded ? "takes a checkpoint for stable that no quorum reached" : "";
  }

  std::string executed(const Entry& entry) override {
    return chosen_.contains(entry.index) ? "" : "executes a slot that no quorum committed";
  }

 private:
  struct Tally {
    Run run;
    std::set<NodeId> votes;
    std::set<NodeId> commits;
  };
  struct Said {  // by one honest replica
    Epoch left_for;
    std::set<std::pair<Epoch, Index>> votes;
    std::map<Index, Epoch> commits;
  };

  Digest learn(Run run) {
    Digest digest = digest_of(run);
    runs_[digest].run = std::move(run);
    return digest;
  }

  std::string voted(NodeId node, const Digest& digest) {
    Tally& tally = runs_[digest];
    const Run& run = tally.run;  // empty if a primary crashed before its proposal left
    if (!tally.votes.insert(node).second || run.values.empty()) return {};
    Said& said = said_[node];
    if (run.view < said.left_for) return "votes in a view that it gave up";
    for (Index slot = run.first; slot <= run.last(); ++slot) {
      if (!said.votes.emplace(run.view, slot).second) return "votes twice for a slot in one view";
      const auto chosen = chosen_.find(slot);
      if (chosen != chosen_.end() && chosen->second.first < run.view &&
          chosen->second.second != run.values[slot - run.first])
        return "votes against a value that an earlier view committed";
    }
    return {};
  }

  std::string committed(NodeId node, const Digest& digest) {
    Tally& tally = runs_[digest];
    if (!enough(tally.votes.size())) return "commits a run that no quorum voted for";
    if (!tally.commits.insert(node).second) return {};
    const Run& run = tally.run;
    for (std::size_t i = 0; i < run.values.size(); ++i) {
      said_[node].commits[run.first + i] = run.view;
      if (enough(tally.commits.size())) chosen_.try_emplace(run.first + i, run.view, run.values[i]);
    }
    return {};
  }

  std::string changed(const ViewChange& change) {
    Said& said = said_[change.node];
    if (change.view <= said.left_for) return {};
    said.left_for = change.view;
    if (change.view > latest_.next()) return "skips a view that no honest replica gave up";
    latest_ = std::max(latest_, change.view);
    if (!notary_.valid(change)) return "sends a view change that the others must refuse";
    for (const auto& commit : said.commits) {
      const auto covers = [&](const Certificate& each) {
        return each.run.first <= commit.first && commit.first <= each.run.last() &&
               each.run.view >= commit.second;
      };
      if (commit.first > change.stable.index && std::ranges::none_of(change.prepared, covers))
        return "leaves a prepared slot out of its view change";
    }
    return {};
  }

  Options options_;
  Notary notary_;
  std::map<Digest, Tally> runs_;
  std::map<NodeId, Said> said_;
  std::map<Index, std::set<NodeId>> marks_;
  std::map<Index, std::pair<Epoch, Digest>>
      chosen_;  // with the traitors' help a replica may have executed it
  Epoch latest_{1};
};

}  // namespace

std::unique_ptr<byzantine_log::Auditor> make_auditor(const byzantine_log::Settings& settings,
                                                     std::size_t traitors) {
  return std::make_unique<Auditor>(settings, traitors);
}

}  // namespace quorate::pbft
