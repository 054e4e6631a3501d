// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

// One half of a swap. Its ether goes to the payee for the secret, or back to the payer from the deadline on. Anybody may
// bring that about. Each lock is a contract of its own, so its code and look() tell all that can happen to it.
contract Lock {
    enum State { Open, Claimed, Refunded }

    address payer;
    address payee;
    bytes32 hash;
    uint256 deadline;
    State state;
    bytes32 secret;

    constructor(address itsPayee, bytes32 itsHash, uint256 itsDeadline) payable {
        (payer, payee, hash, deadline) = (msg.sender, itsPayee, itsHash, itsDeadline);
    }

    // The secret has a fixed length: one that fits here also fits into a transaction of the other ledger.
    function claim(bytes32 given) external {
        require(block.timestamp < deadline && sha256(abi.encode(given)) == hash);
        secret = given;
        end(State.Claimed, payee);
    }

    function refund() external {
        require(block.timestamp >= deadline);
        end(State.Refunded, payer);
    }

    function look() external view returns (address, address, bytes32, uint256, State, bytes32, uint256) {
        return (payer, payee, hash, deadline, state, secret, address(this).balance);
    }

    function end(State how, address to) private {
        require(state == State.Open);
        state = how;
        (bool paid, ) = to.call{value: address(this).balance}("");
        require(paid);
    }
}
