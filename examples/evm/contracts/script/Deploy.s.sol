// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

import {Collectible} from "../src/Collectible.sol";
import {Token} from "../src/Token.sol";

/// The part of forge-std that this script needs.
interface Vm {
    function startBroadcast() external;
}

/// Deploys both contracts, and gives the second funded account 100 tokens and NFT 1.
contract Deploy {
    Vm constant VM = Vm(address(uint160(uint256(keccak256("hevm cheat code")))));
    address constant FRIEND = 0x70997970C51812dc3A010C7d01b50e0d17dc79C8;

    function run() external returns (Token token, Collectible collectible) {
        VM.startBroadcast();
        token = new Token();
        collectible = new Collectible();
        require(token.transfer(FRIEND, 100 ether));
        collectible.mint(FRIEND, 1);
    }
}
