//! The contract calls that send tez back to L1.
//!
//! L1 lets an outbox message expire if nobody executes it. So each withdrawal has a number and stays in the storage of
//! `ADDRESS`, and anyone can have it sent again. The bridge contract pays each number once.

use crate::fees::Version;
use crate::receiver::{self, Kind, SHOWN_SLOT};
use crate::state::State;
use crate::storage::StorageError;
use alloy_primitives::{Address, B256, Log, LogData, U256, address};
use alloy_rlp::{RlpDecodable, RlpEncodable};
use alloy_sol_types::{SolCall, SolEvent, sol};
use revm::context::JournalTr;

pub const ADDRESS: Address = address!("ff00000000000000000000000000000000000001");
pub const GAS: u64 = 50_000;
pub const WEI_PER_MUTEZ: U256 = U256::from_limbs([1_000_000_000_000, 0, 0, 0]);

/// 1 tez, for the fee account. A needless copy for more tickets than the rollup has cannot be executed, and the
/// operator's node tries it in every block until it expires. So cheap copies could delay other withdrawals.
pub const RESEND_FEE: U256 = U256::from_limbs([1_000_000_000_000_000_000, 0, 0, 0]);

pub const QUEUE_PATH: &str = "/evm/outbox/queue";

/// The outbox messages with the numbers `first..end` wait in the kernel.
#[derive(Default, RlpEncodable, RlpDecodable)]
pub struct Queue {
    pub first: u64,
    pub end: u64,
    /// The last block that added some.
    pub block: u64,
}

/// What the withdrawals of one transaction pay from their values, in wei. These are whole mutez.
#[derive(Clone, Copy, Default)]
pub struct Price {
    pub first: U256,
    pub further: U256,
    /// Of each fee, the fee account gets this much. The rest is burnt.
    pub earned_max: U256,
}

impl Price {
    /// Of the withdrawal that follows these logs of its transaction.
    fn after(&self, logs: &[Log]) -> U256 {
        if self.first == self.further || count(logs) == 0 { self.first } else { self.further }
    }
}

sol! {
    /// Both return a value, because Solidity otherwise refuses to call an address that has no code.
    function withdraw(string receiver) external payable returns (bool);
    function resend(uint256 number) external payable returns (bool);

    /// Asks for one outbox message. The rollup burns the tez only for a number's first event.
    #[derive(Debug, PartialEq)]
    event Withdrawal(address indexed sender, uint256 indexed number, string receiver, uint256 mutez, bool isResent);
}

/// The selector, the string's offset and length, and its 36 characters in two words.
const CALL_BYTES: usize = 4 + 4 * 32;

/// Withdrawals count from 1. The slot of each number has the receiver's bytes, and then the mutez.
const COUNT_SLOT: U256 = U256::ZERO;

pub(crate) enum Failure {
    Revert(&'static str),
    Storage(String),
}

impl<E: std::error::Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Storage(error.to_string())
    }
}

fn require(condition: bool, reason: &'static str) -> Result<(), Failure> {
    condition.then_some(()).ok_or(Failure::Revert(reason))
}

/// Serves a plain call, whose value the EVM has already moved to `ADDRESS`. All its effects are in the journal, so a
/// revert of any enclosing call undoes them.
pub(crate) fn call(
    journal: &mut impl JournalTr,
    version: Version,
    sender: Address,
    wei: U256,
    input: &[u8],
    price: Price,
) -> Result<(), Failure> {
    let fee = price.after(journal.logs());
    // The caller has signed for no fee, and others can raise it until it takes almost any value.
    require(fee <= RESEND_FEE, "the withdrawal fee exceeds 1 tez at present")?;
    // Base58 takes quadratic time, so a longer string must not reach it.
    let input = &input[..input.len().min(CALL_BYTES)];
    let data = if let Ok(call) = withdrawCall::abi_decode(input) {
        withdraw(journal, version, sender, wei, fee, call.receiver)?
    } else if let Ok(call) = resendCall::abi_decode(input) {
        require(wei == RESEND_FEE, "the value must be the fee of 1 tez")?;
        resend(journal, sender, call.number)?
    } else {
        return Err(Failure::Revert("expected withdraw(string) with a tz address, or resend(uint256)"));
    };
    journal.log(Log { address: ADDRESS, data });
    Ok(())
}

fn withdraw(
    journal: &mut impl JournalTr,
    version: Version,
    sender: Address,
    wei: U256,
    fee: U256,
    receiver: String,
) -> Result<LogData, Failure> {
    let bytes = bs58::decode(&receiver).with_check(None).into_vec().unwrap_or_default();
    match Kind::of(&bytes, version) {
        Kind::Always => {}
        // A forced transaction's outcome has room for 96 bytes.
        Kind::OnceShown(bit) => require(
            journal.sload(ADDRESS, SHOWN_SLOT)?.data.bit(bit),
            "L1 may lack this kind of account: first deposit from one, or withdraw to tz1 to tz4",
        )?,
        Kind::Never => return Err(Failure::Revert("the receiver is not a tz address")),
    }
    let (mutez, fraction) = wei.div_rem(WEI_PER_MUTEZ);
    let is_whole = !mutez.is_zero() && fraction.is_zero();
    require(is_whole, "the value must be a positive multiple of 10^12 wei, which is one mutez")?;
    require(mutez <= U256::from(i64::MAX), "the value exceeds Tezos' largest amount")?;
    require(wei > fee, "the value must exceed the withdrawal fee")?;
    let mutez = mutez - fee / WEI_PER_MUTEZ;

    let number = journal.sload(ADDRESS, COUNT_SLOT)?.data + U256::ONE;
    journal.sstore(ADDRESS, COUNT_SLOT, number)?;
    journal.sstore(ADDRESS, number, U256::from_be_bytes(B256::right_padding_from(&bytes).0) | mutez)?;
    Ok(Withdrawal { sender, number, receiver, mutez, isResent: false }.encode_log_data())
}

fn resend(journal: &mut impl JournalTr, sender: Address, number: U256) -> Result<LogData, Failure> {
    let stored: [u8; 32] = journal.sload(ADDRESS, number)?.data.to_be_bytes();
    require(![COUNT_SLOT, SHOWN_SLOT].contains(&number) && stored != [0; 32], "no withdrawal has this number")?;
    let (receiver, mutez) = stored.split_at(receiver::BYTES);
    let (receiver, mutez) = (bs58::encode(receiver).with_check().into_string(), U256::from_be_slice(mutez));
    Ok(Withdrawal { sender, number, receiver, mutez, isResent: true }.encode_log_data())
}

/// Takes the values of a transaction's calls out of `ADDRESS`. Returns the part that the fee account gets.
pub(crate) fn settle(state: &mut State, logs: &[Log], price: Price) -> Result<U256, StorageError> {
    let mut earned = U256::ZERO;
    for (index, request) in logs.iter().filter_map(from_log).enumerate() {
        let fee = if index == 0 { price.first } else { price.further };
        let (leaving, kept) =
            if request.isResent { (U256::ZERO, RESEND_FEE) } else { (request.mutez * WEI_PER_MUTEZ, fee) };
        state.debit(ADDRESS, leaving + kept)?;
        earned += kept - fee.saturating_sub(price.earned_max);
    }
    Ok(earned)
}

/// How many outbox messages these logs ask for.
pub fn count(logs: &[Log]) -> usize {
    logs.iter().filter(|log| log.address == ADDRESS).count()
}

/// No contract can have `ADDRESS`, so only `call` makes logs with it.
pub(crate) fn from_log(log: &Log) -> Option<Withdrawal> {
    (log.address == ADDRESS).then(|| Withdrawal::decode_log_data(&log.data).expect("`call` made this log"))
}
