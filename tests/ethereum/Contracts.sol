// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

contract Token {
    event Transfer(address indexed from, address indexed to, uint256 value);
    error TooLittle(uint256 has);

    string public name;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;

    constructor(string memory itsName, uint256 supply) {
        name = itsName;
        balanceOf[msg.sender] = supply;
        emit Transfer(address(0), msg.sender, supply);
    }

    function approve(address spender, uint256 value) external returns (bool) {
        allowance[msg.sender][spender] = value;
        return true;
    }

    function transfer(address to, uint256 value) external returns (bool) {
        return move(msg.sender, to, value);
    }

    function transferFrom(address from, address to, uint256 value) external returns (bool) {
        allowance[from][msg.sender] -= value;
        return move(from, to, value);
    }

    function move(address from, address to, uint256 value) private returns (bool) {
        if (balanceOf[from] < value) revert TooLittle(balanceOf[from]);
        balanceOf[from] -= value;
        balanceOf[to] += value;
        emit Transfer(from, to, value);
        return true;
    }
}

// The payee gets the tokens for the secret. After the deadline the payer may take them back.
contract TimeLock {
    event Claimed(bytes32 indexed hash, bytes32 secret);

    struct Lock {
        address payer;
        address payee;
        uint256 value;
        uint256 deadline;
    }

    Token immutable token;
    mapping(bytes32 => Lock) locks;

    constructor(Token itsToken) {
        token = itsToken;
    }

    function lock(bytes32 hash, address payee, uint256 value, uint256 lasting) external {
        require(locks[hash].payer == address(0), "taken");
        locks[hash] = Lock(msg.sender, payee, value, block.timestamp + lasting);
        token.transferFrom(msg.sender, address(this), value);
    }

    function claim(bytes32 secret) external {
        bytes32 hash = sha256(abi.encode(secret));
        require(block.timestamp < locks[hash].deadline, "no such lock");
        release(hash, locks[hash].payee);
        emit Claimed(hash, secret);
    }

    function refund(bytes32 hash) external {
        require(block.timestamp >= locks[hash].deadline, "too early");
        release(hash, locks[hash].payer);
    }

    function release(bytes32 hash, address to) private {
        uint256 value = locks[hash].value;
        delete locks[hash];
        token.transfer(to, value);
    }
}
