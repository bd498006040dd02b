//! An application's tests, natively (tests/application/testing.h). There is one rollup at a time.
//!
//! These tests check no signatures of wallets. Unlike a kernel, they do not reset statics between callbacks. The step limit counts
//! only the work of tables and timers here (docs/build/kernel.md#the-step-limit). docs/build/funds.md has a whole test.
use crate::token::{RawDeposit, Token};
use crate::wallet::Address;
use crate::{pass, Bytes, Passed};
use std::ffi::{CStr, CString};
use std::os::raw::c_char;
use std::string::String;
use std::vec::Vec;

pub use crate::test_outcome::{emitted, outcome, EmittedEvent, Outcome};

#[repr(C, align(16))]
struct Amount([u8; 16]);

extern "C" {
    static mut test_preblock: crate::Preblock;
    fn test_begin(parameters: Passed);
    fn test_put_earlier(name: *const u8, key: *const u8, key_len: usize, value: *const u8, len: usize);
    fn test_apply(transaction: *const u8, len: usize) -> bool;
    fn dsn_test_force(transaction: *const u8, len: usize) -> bool;
    fn test_end_block() -> bool;
    fn test_pass_time(ms: u64) -> u32;
    fn test_migrate(from: u32) -> u32;
    fn test_deposit(receiver: Passed, mutez: u64) -> bool;
    fn test_withdrawn(address: *const u8) -> u64;
    fn test_deposit_token(deposit: &RawDeposit) -> bool;
    fn test_withdrawn_token(ret_amount: &mut Amount, address: *const u8, token: &Token);
    fn test_address(user: u8) -> Address;
    fn test_wallet_call(user: u8, action: *const u8) -> bool;
    fn dsn_test_forced_call(user: u8, action: *const u8) -> bool;
    fn test_reason() -> *const c_char;
    fn test_message(number: u64, ret_message: *mut u8, capacity: usize) -> usize;
}

/// A new rollup, with nothing in its state.
#[doc(alias = "test_begin")]
pub fn begin(parameters: &[u8]) {
    unsafe { test_begin(pass(&Bytes::of(parameters))) }
}

/// Writes a value as `state::put` of an earlier kernel did, for a table with `moved_from`.
#[doc(alias = "test_put_earlier")]
pub fn put_earlier(name: &str, key: &[u8], value: &[u8]) {
    let name = CString::new(name).expect("a name has no zero byte");
    unsafe { test_put_earlier(name.as_ptr().cast(), key.as_ptr(), key.len(), value.as_ptr(), value.len()) }
}

/// False when the application panicked, and so did nothing.
#[doc(alias = "test_apply")]
pub fn apply(transaction: &[u8]) -> bool {
    unsafe { test_apply(transaction.as_ptr(), transaction.len()) }
}

/// The same for a transaction that is forced through L1.
#[doc(alias = "dsn_test_force")]
pub fn force(transaction: &[u8]) -> bool {
    unsafe { dsn_test_force(transaction.as_ptr(), transaction.len()) }
}

/// The same for the end of the pre-block. The next one is a second later.
#[doc(alias = "test_end_block")]
pub fn end_block() -> bool {
    unsafe { test_end_block() }
}

/// The timestamp of the pre-block at hand, in ms since 1970.
pub fn time() -> u64 {
    unsafe { test_preblock.timestamp }
}

/// Changes that timestamp.
#[doc(alias = "test_preblock")]
pub fn set_time(ms: u64) {
    unsafe { test_preblock.timestamp = ms }
}

/// Ends the pre-block, begins one that is `ms` later, and runs the timers that are due then. Returns how many ran.
#[doc(alias = "test_pass_time")]
pub fn pass_time(ms: u64) -> u32 {
    unsafe { test_pass_time(ms) }
}

/// Takes the state for one of the layout `from`, and [migrates](crate::migration) it as an upgrade would. Returns how many calls
/// that took, or why it failed. Before it, write the old state with the functions for states and tables.
#[doc(alias = "test_migrate")]
pub fn migrate(from: u32) -> Result<u32, String> {
    match unsafe { test_migrate(from) } {
        0 => Err(reason()),
        calls => Ok(calls),
    }
}

/// Message `number` to L1, from 1 on, of the pre-blocks that have ended.
#[doc(alias = "test_message")]
pub fn message(number: u64) -> Option<Vec<u8>> {
    let mut message = [0; 4096];
    let len = unsafe { test_message(number, message.as_mut_ptr(), message.len()) };
    (len > 0).then(|| message[..len].to_vec())
}

/// [`apply`] for a deposit. For a user's account, `receiver` is `&test::address(user).0`.
#[doc(alias = "test_deposit")]
pub fn deposit(receiver: &[u8], mutez: u64) -> bool {
    unsafe { test_deposit(pass(&Bytes::of(receiver)), mutez) }
}

/// Mutez that were withdrawn to an address so far, such as `&test::address(user).0`.
#[doc(alias = "test_withdrawn")]
pub fn withdrawn(address: &[u8; 22]) -> u64 {
    unsafe { test_withdrawn(address.as_ptr()) }
}

/// [`deposit`] for a token.
#[doc(alias = "test_deposit_token")]
pub fn deposit_token(receiver: &[u8], token: &Token, amount: u128) -> bool {
    let deposit = RawDeposit { amount: amount.to_le_bytes(), receiver: Bytes::of(receiver), token: *token };
    unsafe { test_deposit_token(&deposit) }
}

/// [`withdrawn`] for a token.
#[doc(alias = "test_withdrawn_token")]
pub fn withdrawn_token(address: &[u8; 22], token: &Token) -> u128 {
    let mut amount = Amount([0; 16]);
    unsafe { test_withdrawn_token(&mut amount, address.as_ptr(), token) };
    u128::from_le_bytes(amount.0)
}

/// Each of the users 0 to 255 has a tz1 account,
#[doc(alias("test_address", "test_address_text"))]
pub fn address(user: u8) -> Address {
    unsafe { test_address(user) }
}

/// which makes wallet calls. False when the call was not applied.
#[doc(alias("test_wallet_call", "test_wallet_callf"))]
pub fn wallet_call(user: u8, action: &str) -> bool {
    let action = CString::new(action).expect("an action has no zero byte");
    unsafe { test_wallet_call(user, action.as_ptr().cast()) }
}

/// The same for a call that is forced through L1.
#[doc(alias = "dsn_test_forced_call")]
pub fn forced_call(user: u8, action: &str) -> bool {
    let action = CString::new(action).expect("an action has no zero byte");
    unsafe { dsn_test_forced_call(user, action.as_ptr().cast()) }
}

/// Why the last transaction or deposit was not applied.
#[doc(alias = "test_reason")]
pub fn reason() -> String {
    unsafe { CStr::from_ptr(test_reason()) }.to_string_lossy().into_owned()
}
