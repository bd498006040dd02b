//! The payments of examples/payments, without `collect fees`. Balances are in mutez. The actions are
//!
//! ```text
//! pay 1.5 tez to ADDRESS
//! withdraw 2 tez to ADDRESS
//! ```
#![cfg_attr(target_arch = "wasm32", no_std)]

use dsn::outcome::{emit, fail, require};
use dsn::wallet::{parse_decimal, Address, Application, Call, Fees};
use dsn::{state, Context};

const DECIMALS: u32 = 6;
const WITHDRAWAL_MIN: u64 = 1_000_000; // room in the outbox is scarce

struct Payments;

/// All balances together are tez that exist, so none overflows.
fn credit(account: &Address, mutez: u64) {
    require(account.can_sign(), "the receiver cannot sign calls");
    state::put_u64("balance", &account.0, state::get_u64("balance", &account.0) + mutez);
}

fn debit(account: &Address, mutez: u64, reason: &str) {
    let left = state::get_u64("balance", &account.0).checked_sub(mutez).unwrap_or_else(|| fail(reason));
    state::put_u64("balance", &account.0, left);
}

fn parse(action: &str) -> Option<(&str, u64, Address)> {
    let (verb, rest) = action.split_once(' ')?;
    let (amount, rest) = rest.split_once(' ')?;
    Some((verb, parse_decimal(amount, DECIMALS)?, Address::parse(rest.strip_prefix("tez to ")?)?))
}

impl Application for Payments {
    const FEES: Option<&'static Fees> = Some(&Fees { call: 20, byte: 1, million_steps: 10 });

    fn deposit(receiver: &[u8], mutez: u64, _context: &Context) {
        let to = Address(receiver.try_into().unwrap_or_else(|_| fail("the receiver is no address")));
        credit(&to, mutez);
        emit("deposit").address("to", &to).number("amount", mutez);
    }

    fn charge(call: &Call, fee: u64) {
        debit(&call.sender, fee, "the balance does not cover the fee");
    }

    fn call(call: &Call, _context: &Context) {
        let (verb, mutez, to) = parse(call.action).unwrap_or_else(|| fail("expected VERB AMOUNT tez to ADDRESS"));

        debit(&call.sender, mutez, "the balance is too low");
        let event = match verb {
            "pay" => {
                credit(&to, mutez);
                "payment"
            }
            "withdraw" => {
                require(mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
                require(dsn::withdraw(&to.0, mutez), "the receiver is no address on Tezos");
                "withdrawal"
            }
            _ => fail("expected pay or withdraw"),
        };
        emit(event).address("from", &call.sender).address("to", &to).number("amount", mutez);
    }
}

dsn::wallet_application!(Payments);

#[cfg(test)]
mod tests {
    use dsn::{state, test};

    const ALICE: u8 = 0;
    const BOB: u8 = 1;

    #[test]
    fn pays_and_withdraws() {
        let (alice, bob) = (test::address(ALICE), test::address(BOB));

        test::begin(&[]);
        assert!(test::deposit(&alice.0, 5_000_000));
        assert!(test::wallet_call(ALICE, &format!("pay 1.5 tez to {bob}")));
        assert_eq!(state::get_u64("balance", &bob.0), 1_500_000);
        assert!(!test::wallet_call(BOB, &format!("pay 2 tez to {alice}")));
        assert_eq!(test::reason(), "the balance is too low");
        assert!(test::wallet_call(ALICE, &format!("withdraw 2 tez to {alice}")));
        assert_eq!(test::withdrawn(&alice.0), 2_000_000);
    }
}
