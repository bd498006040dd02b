"""Contracts that each use as much as they can of one resource, as the data of the transactions that create them."""

from examples.evm.tests.evm import WITHDRAWALS, word

TZA_ACCOUNT = "tzaLujN6bTmPSax3fhvDTqmPqGR54MBwPaxe"
TEZOS_ACCOUNT = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx"
GAS = 1 << 24  # the most that an execution gets


def creation(code):
    """The data of a transaction that deploys that code, which is hex."""
    return f"0x61{len(code) // 2:04x}80600a5f395ff3{code}"


# MULMOD with a modulus of 23 bytes, which is its slowest case, until the gas runs out.
COMPUTATION = creation("5b" + ("76" + "c5" * 23 + "444409" * 12 + "50") * 20 + "5f56")

# ecrecover of a valid signature, while it has 50,000 gas.
RECOVERIES = creation("445f52601b60205260016040524460011c606052" + "5b5f5f60805f60015afa5061c3505a11601457")

# p256verify with the curve's generator as the key, while it has 50,000 gas.
VERIFICATIONS = creation("445f524460011c6020524460021c604052"
                         "7f6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296606052"
                         "7f4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5608052"
                         "5b5f5f60a05f6101005afa5061c3505a11605957")

# 20 logs of 100,000 bytes.
LOGS = creation("620186a05fa0" * 20)

# While it has 50,000 gas, it writes the slot (block number << 64) + gas.
STORAGE = creation("5b60014360401b5a01555a61c350105f5700")

# Passes its data to the bridge, with 1 tez each time, until it has none or a call fails.
WITHDRAWING = creation(f"365f5f375b5f5f365f670de0b6b3a764000073{WITHDRAWALS[2:]}5af1470260045700")

# withdraw(TEZOS_ACCOUNT)
WITHDRAW = "0x31fb67c2" + word(32) + word(36) + TEZOS_ACCOUNT.encode().hex() + "00" * 28
