//! A token with the signed calls of release 74df9e1. An account is a public key, and one token is one deposited mutez.
#![cfg_attr(target_arch = "wasm32", no_std)]

use dsn::wallet::Address;
use dsn::{state, Application, Context};

const KEY_BYTES: usize = 32;
const WITHDRAWAL_MIN: u64 = 1_000_000; // room in the outbox is scarce

struct Token;

/// All balances together are tez that exist, so none overflows.
fn credit(account: &[u8], amount: u64) {
    state::put_u64("balance", account, state::get_u64("balance", account) + amount);
}

/// No signature is valid for a key of zeros.
fn is_key(bytes: &[u8]) -> bool {
    bytes.len() == KEY_BYTES && bytes.iter().any(|byte| *byte != 0)
}

/// A forced call has paid the bridge, so it can withdraw a balance of any size.
fn withdraw(to: &[u8], amount: u64, is_forced: bool) -> bool {
    match to.try_into() {
        Ok(address) => {
            Address(address).require_payable(None);
            (is_forced || amount >= WITHDRAWAL_MIN) && dsn::withdraw(&address, amount)
        }
        Err(_) => false,
    }
}

impl Application for Token {
    fn deposit(receiver: &[u8], mutez: u64, _context: &Context) {
        if is_key(receiver) {
            credit(receiver, mutez);
        } else {
            assert!(dsn::withdraw(&dsn::refund_address(), mutez));
        }
    }

    /// A call says: amount u64, big-endian | to: a key here, or an address on Tezos.
    fn apply(transaction: &[u8], context: &Context) {
        let call = match dsn::call_open(transaction) {
            Some(call) if call.data.len() >= 8 => call,
            _ => return,
        };
        let (amount, to) = call.data.split_at(8);
        let amount = u64::from_be_bytes(amount.try_into().unwrap());
        let balance = state::get_u64("balance", &call.sender);

        if amount == 0 || amount > balance {
            return;
        }
        state::put_u64("balance", &call.sender, balance - amount);
        if is_key(to) {
            credit(to, amount);
        } else if !withdraw(to, amount, context.source.is_some()) {
            credit(&call.sender, amount);
        }
    }
}

dsn::application!(Token);

#[cfg(test)]
mod tests {
    use dsn::{state, test};

    const ALICE: u8 = 0;
    const BOB: u8 = 1;

    fn send(from: u8, amount: u64, to: &[u8]) {
        assert!(test::call(from, &[&amount.to_be_bytes(), to].concat()));
    }

    #[test]
    fn transfers_and_withdraws() {
        let (alice, bob, on_tezos) = (test::key(ALICE), test::key(BOB), test::address(BOB).0);

        test::begin(&[]);
        assert!(test::deposit(&alice, 5_000_000));
        send(ALICE, 2_000_000, &bob);
        send(BOB, 2_000_001, &alice); // more than he has
        send(BOB, 1_500_000, &on_tezos);
        send(ALICE, 1, &[0; 32]);
        assert!(!test::call(ALICE, &[&1_000_000u64.to_be_bytes()[..], &[0; 22]].concat())); // a burn address
        assert_eq!(state::get_u64("balance", &alice), 3_000_000);
        assert_eq!(state::get_u64("balance", &bob), 500_000);
        assert_eq!(test::withdrawn(&on_tezos), 1_500_000);

        let rest = [&500_000u64.to_be_bytes()[..], &on_tezos].concat();
        assert!(test::call(BOB, &rest));
        assert_eq!(test::withdrawn(&on_tezos), 1_500_000);
        assert!(test::force(&test::sign(BOB, u64::MAX, &rest)));
        assert_eq!((test::withdrawn(&on_tezos), state::get_u64("balance", &bob)), (2_000_000, 0));
    }
}
