#include "replog/hotstuff/auditor.h"

#include <algorithm>
#include <map>
#include <set>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {
namespace {

// A replica's vote or wish to itself is on no link, so each count allows for one more.
class Auditor final : public byzantine_log::Auditor {
 public:
  Auditor(const byzantine_log::Settings& settings, std::size_t traitors)
      : byzantine_log::Auditor(settings.initial.voters().size(), traitors),
        notary_({}, settings.initial.voters(), settings.keys,
                {settings.domain, {}, Epoch(1), options_of(settings).turn}) {}

  std::string said(NodeId from, bool honest, const Bytes& message) override {
    const auto m = codec::decode<Message>(message);
    if (!m) return {};
    if (const auto* proposal = std::get_if<Proposal>(&*m)) return proposed(from, honest, proposal->block);
    if (!honest) return {};
    if (const auto* vote = std::get_if<Vote>(&*m)) return voted(from, *vote);
    if (const auto* wish = std::get_if<NewView>(&*m)) {
      Epoch& wanted = said_[from].wanted;
      wanted = std::max(wanted, wish->view);
      Epoch& least = wishes_[wish->view].try_emplace(from, wish->highest.view).first->second;
      least = std::min(least, wish->highest.view);
    }
    return {};
  }

  std::string executed(const Entry& entry) override {
    return entry.epoch <= decided_ ? "" : "executes a block without three certified blocks in a row";
  }

 private:
  struct Tally {
    Epoch view;  // none unless the leader of that view proposed the block
    Digest parent;
    std::set<NodeId> votes;
  };
  struct Said {  // by one honest replica
    Epoch voted;
    Epoch locked;
    Epoch wanted;
  };

  std::string proposed(NodeId from, bool honest, const Bytes& encoded) {
    const Block block = codec::decode<Block>(encoded).value_or(Block{});
    if (from == notary_.leader(block.view)) {
      Tally& tally = blocks_[digest_of(encoded)];
      tally.view = block.view;
      tally.parent = block.justify.block;
    }
    if (!honest) return {};
    if (!notary_.proves(block.justify)) return "proposes a block that the others must refuse";
    if (block.justify.view.next() == block.view) return {};
    const auto heeded = std::ranges::count_if(wishes_[block.view], [&](const auto& wish) {
      return wish.first != from && wish.second <= block.justify.view;
    });
    return enough(static_cast<std::size_t>(heeded) + 1)
               ? ""
               : "proposes below the highest certificate of every quorum";
  }

  std::string voted(NodeId node, const Vote& vote) {
    Tally& block = blocks_[vote.block];
    if (!block.votes.insert(node).second) return {};
    if (block.view != vote.view)  // a leader may crash before its proposal leaves
      return node == notary_.leader(vote.view) ? "" : "votes for a block that the leader did not propose";
    const Tally& parent = blocks_[block.parent];
    const Epoch grandparent = blocks_[parent.parent].view;
    Said& said = said_[node];
    if (vote.view <= said.voted) return "votes twice in a view";
    if (parent.view < said.locked) return "votes against its lock";
    if (!certified_.contains(vote.view.prev()) && !enough(wishes_[vote.view].size() + 1))
      return "votes in a view that no quorum began";
    if (vote.view < said.wanted && parent.view > wishes_[said.wanted][node])
      return "votes on a later certificate than it told the next leader";
    said.voted = vote.view;
    said.locked = std::max(said.locked, grandparent);
    if (!enough(block.votes.size() + 1)) return {};
    certified_.insert(vote.view);
    if (grandparent + 2 == vote.view) decided_ = std::max(decided_, grandparent);
    return {};
  }

  Notary notary_;
  std::map<Digest, Tally> blocks_;
  std::map<NodeId, Said> said_;
  std::map<Epoch, std::map<NodeId, Epoch>> wishes_;  // the view of the certificate that each told
  std::set<Epoch> certified_{Epoch()};               // with the traitors' help
  Epoch decided_;
};

}  // namespace

std::unique_ptr<byzantine_log::Auditor> make_auditor(const byzantine_log::Settings& settings,
                                                     std::size_t traitors) {
  return std::make_unique<Auditor>(settings, traitors);
}

}  // namespace quorate::hotstuff
