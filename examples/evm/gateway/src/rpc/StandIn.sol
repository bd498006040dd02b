// SPDX-License-Identifier: MIT
pragma solidity ^0.8.24;

/// What `eth_getCode` returns for the withdrawal address, which has no code on the chain. A fork or `forge script` then
/// refuses the calls that the chain refuses, and needs as much gas. It takes no fee, and keeps the value.
/// The part `fork` of tests/run.py checks that stand_in.hex is this contract's code.
contract StandIn {
    bytes private constant DIGITS = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
    uint256 private constant SHOWN_SLOT = 2 ** 64 - 1; // see receiver.rs

    modifier takesItsGas() {
        uint256 end = gasleft() - 50_000;
        _;
        while (gasleft() > end) {}
    }

    function withdraw(string calldata receiver) external payable takesItsGas returns (bool) {
        uint256 prefix = prefixOf(bytes(receiver));
        if (prefix == 0x06a1ae || prefix == 0x06a1f1) {
            require(
                isShown(prefix == 0x06a1ae ? 7 : 255),
                "L1 may lack this kind of account: first deposit from one, or withdraw to tz1 to tz4"
            );
        } else {
            require(
                prefix == 0x06a19f || prefix == 0x06a1a1 || prefix == 0x06a1a4 || prefix == 0x06a1a6,
                "the receiver is not a tz address"
            );
        }
        require(
            msg.value > 0 && msg.value % 1e12 == 0,
            "the value must be a positive multiple of 10^12 wei, which is one mutez"
        );
        return true;
    }

    function resend(uint256 number) external payable takesItsGas returns (bool) {
        require(msg.value == 1 ether, "the value must be the fee of 1 tez");
        require(number > 0 && number != SHOWN_SLOT, "no withdrawal has this number");
        return true;
    }

    function isShown(uint256 tag) private view returns (bool shown) {
        assembly {
            shown := and(shr(tag, sload(SHOWN_SLOT)), 1)
        }
    }

    /// 0 unless the text is an address with a valid checksum.
    function prefixOf(bytes calldata text) private pure returns (uint256) {
        if (text.length != 36) return 0;
        bytes memory values = new bytes(256); // of each digit, plus 1
        bytes memory digits = DIGITS;
        uint256 number;
        unchecked {
            for (uint256 i; i < 58; i++) values[uint8(digits[i])] = bytes1(uint8(i + 1));
            for (uint256 i; i < 36; i++) {
                uint256 value = uint8(values[uint8(text[i])]);
                if (value == 0) return 0;
                number = 58 * number + value - 1;
            }
        }
        bytes4 checksum = bytes4(sha256(abi.encodePacked(sha256(abi.encodePacked(uint184(number >> 32))))));
        return checksum == bytes4(uint32(number)) ? number >> 192 : 0;
    }
}
