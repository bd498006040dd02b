//! The payments of examples/payments, without `collect fees`. The actions are
//!
//! ```text
//! pay 1.5 tez to ADDRESS
//! withdraw 2 tez to ADDRESS
//! pay 500 of TOKEN to ADDRESS
//! withdraw 500 of TOKEN to ADDRESS
//! ```
#![cfg_attr(target_arch = "wasm32", no_std)]

use dsn::outcome::{emit, fail, require};
use dsn::token::{self, Token};
use dsn::wallet::{require_decimal, Address, Application, Call, Fees, Surcharges};
use dsn::Context;

const DECIMALS: u32 = 6;
const WITHDRAWAL_MIN: u64 = 1_000_000; // room in the outbox is scarce
const WITHDRAWAL_FEE: u64 = 100_000; // nobody gets it, so nobody can fill the outbox for free
const NOT_PAYABLE: &str = "the receiver is the bridge, or of a kind that L1 may not accept yet";

dsn::record! {
    struct Account { account: Address }
    struct Balance { balance: u64 as "tez" }
    struct Holding { account: Address, token: Token }
    struct Amount { amount: u128 }
}

// Only a rollup that began with the example of release 0.2.0 needs `moved_from`.
dsn::tables! {
    static BALANCES: Table<Account, Balance> = "balance", moved_from = "balance";
    static HOLDINGS: Table<Holding, Amount> = "token", moved_from = "token";
}

struct Payments;

fn balance_of(&account: &Address) -> u64 {
    BALANCES.get(&Account { account }).map_or(0, |row| row.balance)
}

/// All balances together are tez that exist, so none overflows.
fn credit(account: &Address, mutez: u64) {
    account.require_signer();
    BALANCES.put(&Account { account: *account }, &Balance { balance: balance_of(account) + mutez });
}

fn debit(account: &Address, mutez: u64, reason: &str) {
    let balance = balance_of(account).checked_sub(mutez).unwrap_or_else(|| fail(reason));
    BALANCES.put(&Account { account: *account }, &Balance { balance });
}

/// Stores what `change` makes of the account's balance of the token.
fn update(account: &Address, token: &Token, change: impl FnOnce(u128) -> Option<u128>) {
    let key = Holding { account: *account, token: *token };
    account.require_signer();
    let amount = change(HOLDINGS.get(&key).map_or(0, |row| row.amount)).unwrap_or_else(|| fail("the balance is too low"));
    HOLDINGS.put(&key, &Amount { amount });
}

fn send_tez(from: &Address, to: &Address, mutez: u64, is_payment: bool) {
    debit(from, mutez, "the balance is too low");
    if is_payment {
        credit(to, mutez);
    } else {
        require(mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
        to.require_payable(None);
        debit(from, WITHDRAWAL_FEE, "a withdrawal costs 0.1 tez");
        require(dsn::withdraw(&to.0, mutez), NOT_PAYABLE);
    }
}

fn send_token(from: &Address, to: &Address, token: &Token, amount: u128, is_payment: bool) {
    require(amount > 0, "the amount is at least 1");
    update(from, token, |balance| balance.checked_sub(amount));
    if is_payment {
        update(to, token, |balance| balance.checked_add(amount));
    } else {
        to.require_payable(Some(token));
        debit(from, WITHDRAWAL_FEE, "a withdrawal costs 0.1 tez");
        require(token::withdraw(&to.0, token, amount), NOT_PAYABLE);
    }
}

/// None if the action has other words.
fn act(from: &Address, action: &str) -> Option<()> {
    let (verb, rest) = action.split_once(' ')?;
    let (amount, rest) = rest.split_once(' ')?;
    let (asset, to) = rest.split_once(" to ")?;
    let to = Address::require(to);
    let (is_payment, name) = match verb {
        "pay" => (true, "payment"),
        "withdraw" => (false, "withdrawal"),
        _ => return None,
    };
    let event = emit(name).address("from", from).address("to", &to);
    if let Some(name) = asset.strip_prefix("of ") {
        let (amount, token) = (token::require_amount(amount), Token::parse(name)?);
        send_token(from, &to, &token, amount, is_payment);
        event.amount("amount", amount).token("token", &token);
    } else {
        let mutez = require_decimal(amount, DECIMALS);
        require(asset == "tez", "expected \"tez\" or \"of\" after the amount");
        send_tez(from, &to, mutez, is_payment);
        event.number("amount", mutez);
    }
    Some(())
}

fn receiver_of(bytes: &[u8]) -> Address {
    Address(bytes.try_into().unwrap_or_else(|_| fail("the receiver is no address")))
}

impl Application for Payments {
    const FEES: Option<&'static Fees> = Some(&Fees { call: 20, byte: 1, million_steps: 10 });
    const SURCHARGES: Option<&'static Surcharges> =
        Some(&Surcharges { tz1: 0, tz2: 3, tz3: 82, ethereum: 5, refund: 50_000 });

    fn deposit(receiver: &[u8], mutez: u64, _context: &Context) {
        let to = receiver_of(receiver);
        credit(&to, mutez);
        emit("deposit").address("to", &to).number("amount", mutez);
    }

    fn deposit_token(receiver: &[u8], token: &Token, amount: u128, _context: &Context) {
        let to = receiver_of(receiver);
        update(&to, token, |balance| balance.checked_add(amount));
        emit("deposit").address("to", &to).amount("amount", amount).token("token", token);
    }

    fn charge(call: &Call, fee: u64) {
        debit(&call.sender, fee, "the balance does not cover the fee");
    }

    fn call(call: &Call, _context: &Context) {
        require(act(&call.sender, call.action).is_some(), "expected VERB AMOUNT tez to ADDRESS, or of TOKEN to ADDRESS");
    }
}

dsn::wallet_application!(Payments, tables = [BALANCES, HOLDINGS], accounts = BALANCES);

#[cfg(test)]
mod tests {
    use super::balance_of;
    use dsn::test;
    use dsn::token::Token;

    const ALICE: u8 = 0;
    const BOB: u8 = 1;

    #[test]
    fn pays_and_withdraws() {
        let (alice, bob) = (test::address(ALICE), test::address(BOB));

        test::begin(&[]);
        assert!(test::deposit(&alice.0, 5_000_000));
        assert!(test::wallet_call(ALICE, &format!("pay 1.5 tez to {bob}")));
        assert_eq!(balance_of(&bob), 1_500_000);
        assert!(!test::wallet_call(BOB, &format!("pay 2 tez to {alice}")));
        assert_eq!(test::reason(), "the balance is too low");
        assert!(test::wallet_call(ALICE, &format!("withdraw 2 tez to {alice}")));
        assert_eq!(test::withdrawn(&alice.0), 2_000_000);
        assert_eq!(balance_of(&alice) / 1000, 1399); // less 0.1 tez and the fees of two calls

        let name = "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0";
        let (token, amount) = (Token::parse(name).unwrap(), 7 << 100);
        assert!(test::deposit_token(&alice.0, &token, amount));
        assert!(test::wallet_call(ALICE, &format!("pay {amount} of {name} to {bob}")));
        assert!(!test::wallet_call(ALICE, &format!("withdraw 1 of {name} to {alice}")));
        assert!(test::wallet_call(BOB, &format!("withdraw {amount} of {name} to {bob}")));
        assert_eq!(test::withdrawn_token(&bob.0, &token), amount);
    }

    #[test]
    fn keeps_the_balances_of_an_earlier_kernel() {
        let (alice, bob) = (test::address(ALICE), test::address(BOB));

        test::begin(&[]);
        test::put_earlier("balance", &alice.0, &5_000_000u64.to_be_bytes());
        assert!(test::wallet_call(ALICE, &format!("pay 4 tez to {bob}")));
        assert_eq!((balance_of(&alice) / 1000, balance_of(&bob)), (999, 4_000_000));
    }
}
