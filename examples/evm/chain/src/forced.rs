//! Transactions whose fee was paid on L1.
//!
//! **Invariant: once `FEE` is at a transaction's `fee_address`, the message `Message::Forced` runs that transaction,
//! and neither the load nor the settings decide whether it runs or succeeds.** The one exception is a second withdrawal
//! in it, which needs a value above `FEE` to be sure. Each paid attempt leaves its `Fate` in the state.
//!
//! The fee is an ordinary deposit, so every bridge that is on L1 already can carry it. The kernel need not know where
//! the message came from: without the fee it does nothing, and with it an earlier copy has the same effect.
//!
//! Anyone can pay for any signed transaction. So a forced one has all of its gas, and pays no more for a withdrawal than
//! otherwise. One that exceeds `limits::FORCED_EXTRA_GAS` does not fail but is refused, and keeps its nonce.

use crate::block::Block;
use crate::state::State;
use crate::storage::{Key, StorageError};
use alloy_primitives::{Address, B256, U256, keccak256};
use alloy_sol_types::{Revert, SolError};
use revm::context::result::ExecutionResult;

/// 1 tez. It is burnt, except for what a withdrawal costs on L1, so the owner of the fee account pays it too.
pub const FEE: U256 = U256::from_limbs([1_000_000_000_000_000_000, 0, 0, 0]);

/// Slot 0 of the fee's address has 256 times the block's number, plus the fate. These further slots have a text: the
/// beginning of a revert's reason, or the sender's next nonce if the transaction has another.
const TEXT_SLOTS: u8 = 3;

/// Numbers, because a change of an error's wording must not change the state. `dsn bridge` has the words.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fate {
    Succeeded = 1,
    Reverted = 2,
    Halted = 3,
    // With these the transaction did not run, and can be forced again.
    Invalid = 4,
    NonceTooLow = 5,
    NonceTooHigh = 6,
    LacksValue = 7,
    TooSlow = 8,
}

/// Nobody has its key. Takes the transaction's hash.
pub fn fee_address(hash: B256) -> Address {
    Address::from_word(keccak256([b"forced".as_slice(), hash.as_slice()].concat()))
}

fn fate_key(hash: B256) -> Key {
    Key::Slot(fee_address(hash), B256::ZERO)
}

fn has_run(word: &[u8]) -> bool {
    word.last().is_some_and(|fate| (Fate::Succeeded as u8..=Fate::Halted as u8).contains(fate))
}

/// Of a transaction in that block. The block must have its changes.
pub fn is_forced(block: &Block, hash: B256) -> bool {
    let found = block.changes.binary_search_by_key(&fate_key(hash), |change| change.key);
    found.is_ok_and(|index| has_run(&block.changes[index].new))
}

/// Also returns the reason of a revert.
pub(crate) fn fate_of(result: &ExecutionResult) -> (Fate, String) {
    match result {
        ExecutionResult::Success { .. } => (Fate::Succeeded, String::new()),
        ExecutionResult::Revert { output, .. } => {
            (Fate::Reverted, Revert::abi_decode(output).map(|revert| revert.reason).unwrap_or_default())
        }
        ExecutionResult::Halt { .. } => (Fate::Halted, String::new()),
    }
}

/// The fate of a transaction that has run stays, so nobody can hide it by paying again.
pub(crate) fn record(state: &mut State, hash: B256, block: u64, fate: Fate, text: &str) -> Result<(), StorageError> {
    if has_run(state.value(fate_key(hash))?) {
        return Ok(());
    }
    state.set(fate_key(hash), B256::from(U256::from(block) << 8 | U256::from(fate as u8)))?;
    let mut parts = text.as_bytes().chunks(32);
    for slot in 1..=TEXT_SLOTS {
        let part = parts.next().unwrap_or_default();
        state.set(Key::Slot(fee_address(hash), B256::with_last_byte(slot)), B256::right_padding_from(part))?;
    }
    Ok(())
}
