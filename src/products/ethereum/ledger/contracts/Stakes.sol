// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

// Who validates a chain of stake or of delegates. The genesis puts it at 0x0000000000000000000000000000000000001000.
contract Stakes {
    address constant SYSTEM = 0xffffFFFfFFffffffffffffffFfFFFfffFFFfFFfE;
    uint256 constant MOST_CANDIDATES = 100;
    uint256 constant MOST_WEIGHT = 2 ** 54;
    // After so many reports a stake that has left counts in no quorum, and that is final.
    uint256 constant ROUNDS_TO_LEAVE = 4;

    struct Holder {
        uint256 stake;
        address choice; // whom that stake is for
        uint256 votes; // the stakes that are for this one
        uint256 leaving; // it may still be burnt
        uint256 freeAt;
        uint256 freeRound;
        uint256 missed; // turns since its last block
        bool stands; // as a validator, or a candidate
        bool slashed;
    }

    uint256 public minimumStake;
    uint256 public unbondingSeconds;
    uint256 public missedTurns; // 0: the chain has no delegates
    uint256 public round;
    mapping(address => Holder) public holders;
    address[] candidates;
    mapping(uint64 => address) named; // blocks name a producer by the end of its address

    event Staked(address indexed holder, address indexed choice, uint256 stake);
    event Withdrawn(address indexed holder, uint256 amount);

    // Adds to the sender's stake, and makes the sender a validator or a candidate.
    function stake() external payable {
        Holder storage holder = holders[msg.sender];
        require(msg.sender == tx.origin, "a contract can not sign blocks");
        put(holder.stake == 0 ? msg.sender : holder.choice, holder.stake + msg.value);
        require(holder.stake >= minimumStake, "the stake is below minimumStake");
        holder.missed = 0;
        if (!holder.stands) admit(holder);
    }

    // Adds to the sender's stake, and gives all of it to a candidate.
    function vote(address candidate) external payable {
        require(missedTurns != 0, "only a chain of delegates has votes");
        require(holders[candidate].stands, "that account is no candidate");
        put(candidate, holders[msg.sender].stake + msg.value);
        require(holders[msg.sender].stake != 0, "a vote needs a stake");
    }

    function unstake(uint256 amount) external {
        Holder storage holder = holders[msg.sender];
        require(amount != 0 && amount <= holder.stake, "the amount must be above 0, and at most the stake");
        put(holder.choice, holder.stake - amount);
        holder.leaving += amount;
        holder.freeAt = block.timestamp + unbondingSeconds;
        holder.freeRound = round + ROUNDS_TO_LEAVE;
        if (!holder.stands || holder.stake >= minimumStake) return;
        require(candidates.length > 1, "the last validator can not leave");
        dismiss(msg.sender);
    }

    function withdraw() external {
        Holder storage holder = holders[msg.sender];
        uint256 amount = holder.leaving;
        require(amount != 0, "no stake is leaving");
        require(block.timestamp >= holder.freeAt && round >= holder.freeRound, "the stake is still unbonding");
        holder.leaving = 0;
        emit Withdrawn(msg.sender, amount);
        (bool paid, ) = msg.sender.call{value: amount}("");
        require(paid, "the holder takes no ether");
    }

    // Four numbers for each: its address, its weight in blocks, its votes, and the turns that it has missed.
    function standing() external view returns (uint256[] memory all) {
        uint256 unit = minimumStake < 1000 ? 1 : minimumStake / 1000;
        all = new uint256[](4 * candidates.length);
        for (uint256 i = 0; i < candidates.length; ++i) {
            Holder storage holder = holders[candidates[i]];
            uint256 weight = holder.votes / unit + (missedTurns != 0 ? 1 : 0);
            bool silent = missedTurns != 0 && holder.missed >= missedTurns;
            all[4 * i] = uint160(candidates[i]);
            all[4 * i + 1] = silent ? 0 : weight < MOST_WEIGHT ? weight : MOST_WEIGHT;
            all[4 * i + 2] = holder.votes;
            all[4 * i + 3] = holder.missed;
        }
    }

    // The chain calls these itself. Nobody has the key of SYSTEM.

    modifier system() {
        require(msg.sender == SYSTEM, "only the chain calls this");
        _;
    }

    function setUp(uint256 minimum, uint256 unbonding, uint256 turns) external system {
        (minimumStake, unbondingSeconds, missedTurns) = (minimum, unbonding, turns);
    }

    function miss(uint64 producer) external system {
        ++holders[named[producer]].missed;
    }

    function produce(uint64 producer) external system {
        holders[named[producer]].missed = 0;
    }

    function report() external system {
        ++round;
    }

    function slash(address validator) external system {
        Holder storage holder = holders[validator];
        uint256 amount = holder.stake + holder.leaving;
        holders[holder.choice].votes -= holder.stake;
        holder.stake = holder.leaving = 0;
        holder.slashed = true;
        if (holder.stands) dismiss(validator);
        (bool burnt, ) = address(0).call{value: amount}("");
        require(burnt);
    }

    function put(address choice, uint256 amount) private {
        Holder storage holder = holders[msg.sender];
        require(!holder.slashed, "this account has equivocated");
        holders[holder.choice].votes -= holder.stake;
        holders[choice].votes += amount;
        (holder.choice, holder.stake) = (choice, amount);
        emit Staked(msg.sender, choice, amount);
    }

    function admit(Holder storage holder) private {
        uint64 name = uint64(uint160(msg.sender));
        require(name != 0 && (named[name] == address(0) || named[name] == msg.sender), "use another account");
        named[name] = msg.sender;
        if (candidates.length == MOST_CANDIDATES) {
            address weakest = candidates[0];
            for (uint256 i = 1; i < MOST_CANDIDATES; ++i) {
                if (holders[candidates[i]].votes < holders[weakest].votes) weakest = candidates[i];
            }
            require(holder.votes > holders[weakest].votes, "all 100 places are taken by larger stakes");
            dismiss(weakest);
        }
        candidates.push(msg.sender);
        holder.stands = true;
    }

    function dismiss(address candidate) private {
        uint256 i = 0;
        while (candidates[i] != candidate) ++i;
        candidates[i] = candidates[candidates.length - 1];
        candidates.pop();
        holders[candidate].stands = false;
    }
}
