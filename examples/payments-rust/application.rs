//! The payments of examples/payments. The actions are
//!
//! ```text
//! pay 1.5 tez to ADDRESS
//! withdraw 2 tez to ADDRESS
//! pay 500 of TOKEN to ADDRESS
//! withdraw 500 of TOKEN to ADDRESS
//! withdraw all tez [and TOKEN]... to ADDRESS
//! collect fees
//! ```
//!
//! Fees go to the owner, whose 22 bytes are the parameters. Each change of a balance is an outcome's fee, or the `amount` or `fee`
//! of an event.
#![cfg_attr(target_arch = "wasm32", no_std)]

use dsn::outcome::{emit, fail, require, Event};
use dsn::token::{self, Token};
use dsn::wallet::{fees_total, require_decimal, Address, Application, Call, Fees, Surcharges, Unit, Words};
use dsn::{state, Context};

const DECIMALS: u32 = 6;
const WITHDRAWAL_MIN: u64 = 1_000_000; // room in the outbox is scarce
const WITHDRAWAL_FEE: u64 = 100_000;
const EXECUTION_COST: u64 = 50_000; // of a withdrawal or a refund, on L1

/// The bridge's fee for a forced call is worth 10 withdrawals. One is kept for the tez, even if there are none, because anyone can
/// give an account a mutez.
const EXIT_FREE_TOKENS: usize = 9;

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

// ---- fees ----

static mut OWNER: Option<Address> = None;

/// Fees stay uncollected unless the owner could spend them.
fn owner() -> Option<Address> {
    // SAFETY: a kernel has one thread, and only `init` writes it.
    unsafe { OWNER }.filter(Address::can_sign)
}

fn pay_owner(owner: &Address, mutez: u64) {
    credit(owner, mutez);
    emit("income").address("to", owner).number("amount", mutez);
}

fn collect_fees() {
    let owner = owner().unwrap_or_else(|| fail("this rollup has no owner that can sign calls"));
    pay_owner(&owner, fees_total().wrapping_sub(state::get_u64("collected", &[])));
    state::put_u64("collected", &[], fees_total());
}

// ---- payments and withdrawals ----

#[derive(Clone, Copy)]
enum Funds {
    Tez(u64),
    Tokens(Token, u128),
}

/// Debits the funds, and begins the event.
fn take(name: &str, from: &Address, to: &Address, funds: Funds) -> Event {
    let event = emit(name).address("from", from).address("to", to);
    match funds {
        Funds::Tez(mutez) => {
            debit(from, mutez, "the balance is too low");
            event.number("amount", mutez)
        }
        Funds::Tokens(token, amount) => {
            require(amount > 0, "the amount is at least 1");
            update(from, &token, |balance| balance.checked_sub(amount));
            event.amount("amount", amount).token("token", &token)
        }
    }
}

fn pay(from: &Address, to: &Address, funds: Funds) {
    take("payment", from, to, funds);
    match funds {
        Funds::Tez(mutez) => credit(to, mutez),
        Funds::Tokens(token, amount) => update(to, &token, |balance| balance.checked_add(amount)),
    }
}

/// The owner gets what the execution costs. Nobody gets the rest of the fee, so that the owner too pays for room in the outbox.
fn withdraw(from: &Address, to: &Address, funds: Funds, fee: u64) {
    take("withdrawal", from, to, funds).number("fee", fee);
    let is_sent = match funds {
        Funds::Tez(mutez) => {
            to.require_payable(None);
            dsn::withdraw(&to.0, mutez)
        }
        Funds::Tokens(token, amount) => {
            to.require_payable(Some(&token));
            token::withdraw(&to.0, &token, amount)
        }
    };
    if fee > 0 {
        debit(from, fee, "a withdrawal costs 0.1 tez");
        if let Some(owner) = owner() {
            pay_owner(&owner, EXECUTION_COST);
        }
    }
    require(is_sent, NOT_PAYABLE);
}

/// None if the action has other words.
fn send(from: &Address, action: &str) -> Option<()> {
    let (verb, rest) = action.split_once(' ')?;
    let (amount, rest) = rest.split_once(' ')?;
    let (asset, to) = rest.split_once(" to ")?;
    let to = Address::require(to);
    let funds = if let Some(name) = asset.strip_prefix("of ") {
        Funds::Tokens(Token::parse(name)?, token::require_amount(amount))
    } else {
        let mutez = require_decimal(amount, DECIMALS);
        require(asset == "tez", "expected \"tez\" or \"of\" after the amount");
        require(verb != "withdraw" || mutez >= WITHDRAWAL_MIN, "a withdrawal is at least 1 tez");
        Funds::Tez(mutez)
    };
    match verb {
        "pay" => pay(from, &to, funds),
        "withdraw" => withdraw(from, &to, funds, WITHDRAWAL_FEE),
        _ => return None,
    }
    Some(())
}

// ---- exits ----

/// The sender names the tokens, because anyone can give an account worthless ones. An ordered exit pays for each withdrawal, and must
/// make one, because it pays no other fee. A forced one leaves the tokens that it cannot pay for.
fn withdraw_all(from: &Address, mut words: Words, is_forced: bool) {
    require(words.take("tez"), "expected \"withdraw all tez [and TOKEN]... to ADDRESS\"");
    let mut names = Words(words.0);
    while words.take("and") {
        words.token();
    }
    let to = words.expect("to").address();
    words.end();

    let mut tokens = 0;
    while names.take("and") {
        let token = names.token();
        let amount = HOLDINGS.get(&Holding { account: *from, token }).map_or(0, |row| row.amount);
        let fee = if is_forced && tokens < EXIT_FREE_TOKENS { 0 } else { WITHDRAWAL_FEE };
        if amount == 0 {
            continue;
        }
        if is_forced && balance_of(from) < fee {
            emit("partial_exit");
            break;
        }
        withdraw(from, &to, Funds::Tokens(token, amount), fee);
        tokens += 1;
    }

    let fee = if is_forced { 0 } else { WITHDRAWAL_FEE };
    let mutez = balance_of(from).saturating_sub(fee);
    require(mutez > 0 || tokens > 0, "there is nothing to withdraw");
    if mutez > 0 {
        withdraw(from, &to, Funds::Tez(mutez), fee);
    }
}

// ---- callbacks ----

fn receiver_of(bytes: &[u8]) -> Address {
    Address(bytes.try_into().unwrap_or_else(|_| fail("the receiver is no address")))
}

impl Application for Payments {
    const FEES: Option<&'static Fees> = Some(&Fees { call: 20, byte: 1, million_steps: 10 });
    const SURCHARGES: Option<&'static Surcharges> =
        Some(&Surcharges { tz1: 0, tz2: 3, tz3: 82, ethereum: 5, refund: EXECUTION_COST });
    const UNIT: Option<&'static Unit> = Some(&Unit::new("tez", DECIMALS as u8, "amount fee"));
    const HAS_EXIT: bool = true;

    fn init(parameters: &[u8]) {
        // SAFETY: a kernel has one thread.
        unsafe { OWNER = parameters.try_into().ok().map(Address) }
    }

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

    fn call(call: &Call, context: &Context) {
        let mut words = call.words();
        if call.action == "collect fees" {
            collect_fees()
        } else if words.take("withdraw all") {
            withdraw_all(&call.sender, words, context.source.is_some())
        } else {
            require(send(&call.sender, call.action).is_some(), "expected VERB AMOUNT tez to ADDRESS, or of TOKEN to ADDRESS")
        }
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
    fn exits_without_tez() {
        let alice = test::address(ALICE);
        let name = "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0";
        let (token, exit) = (Token::parse(name).unwrap(), format!("withdraw all tez and {name} to {alice}"));

        test::begin(&[]);
        assert!(test::deposit_token(&alice.0, &token, 7));
        assert!(!test::wallet_call(ALICE, &exit));
        assert!(test::forced_call(ALICE, &exit));
        assert_eq!(test::withdrawn_token(&alice.0, &token), 7);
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
