// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;

/// Reaches the rules of the EVM that a token does not. It logs what it sees, so that receipts show any difference.
contract Workload {
    error Refused(uint256 code);

    event Called(bool success, bytes output, uint256 gasLeft);
    event Seen(uint256 indexed value);

    receive() external payable {}

    function store(uint256 slot, uint256 value) public {
        assembly { sstore(slot, value) }
    }

    function note(uint256 value) external {
        emit Seen(value);
    }

    /// The slot must be empty at the start of each transaction.
    function countTransient() external {
        uint256 count;
        assembly {
            count := tload(0)
            tstore(0, add(count, 1))
        }
        emit Seen(count);
    }

    function fail(uint256 kind) external {
        store(kind, 99);
        emit Seen(kind);
        require(kind != 0, "as asked");
        if (kind == 1) revert Refused(7);
        assert(kind != 2);
        if (kind == 3) assembly { invalid() }
        while (true) kind++;
    }

    /// kind: 0 call, 1 delegatecall, 2 staticcall. With `undo`, it reverts afterwards.
    function relay(uint256 kind, address to, uint256 gasLimit, bytes calldata data, bool undo) external payable {
        (bool success, bytes memory output) = kind == 0 ? to.call{gas: gasLimit, value: msg.value}(data)
            : kind == 1 ? to.delegatecall{gas: gasLimit}(data) : to.staticcall{gas: gasLimit}(data);
        emit Called(success, output, gasleft());
        require(!undo, "undone");
    }

    /// Without a salt it uses CREATE. With `run`, it calls the new contract in the same transaction.
    function create(uint256 salt, bytes memory code, bool run) external payable {
        address made;
        assembly {
            switch salt
            case 0 { made := create(callvalue(), add(code, 32), mload(code)) }
            default { made := create2(callvalue(), add(code, 32), mload(code), salt) }
        }
        emit Seen(uint160(made));
        if (run) {
            (bool success, bytes memory output) = made.call{gas: 300_000}("");
            emit Called(success, output, gasleft());
        }
    }

    function inspect(address account) external {
        emit Called(account.balance > 0, abi.encode(account.codehash, account.code.length), gasleft());
    }

    function hashOf(uint256 number) external view returns (bytes32) {
        return blockhash(number);
    }
}
