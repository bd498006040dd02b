// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

import {ERC721} from "@openzeppelin/contracts/token/ERC721/ERC721.sol";

/// An ERC-721 NFT that only its creator can mint.
contract Collectible is ERC721("Collectible", "NFT") {
    address public immutable minter = msg.sender;

    function mint(address to, uint256 id) external {
        require(msg.sender == minter, "only the creator mints");
        _safeMint(to, id);
    }
}
