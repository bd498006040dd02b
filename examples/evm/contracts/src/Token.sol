// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

import {ERC20} from "@openzeppelin/contracts/token/ERC20/ERC20.sol";

/// An ERC-20 token whose creator gets a million.
contract Token is ERC20("Token", "TOK") {
    constructor() {
        _mint(msg.sender, 1_000_000 ether);
    }
}
