use super::*;
use dsn::test;
use std::collections::BTreeSet;

const USERS: u8 = 4;
const OPERATOR_USER: u8 = 3;
const START_MUTEZ: u64 = 200_000_000;
const START_TOKENS: u128 = 100;
const GOLD: &str = "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0";
const SILVER: &str = "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:1";

fn token(name: &str) -> Token {
    Token::parse(name).unwrap()
}

fn begin() {
    test::begin(&test::address(OPERATOR_USER).0);
    for user in (0..USERS).map(test::address) {
        assert!(test::deposit(&user.0, START_MUTEZ));
        assert!(test::deposit_token(&user.0, &token(GOLD), START_TOKENS));
        assert!(test::deposit_token(&user.0, &token(SILVER), START_TOKENS));
    }
}

fn gold_of(user: u8) -> u128 {
    TOKENS.get(&Holding { owner: test::address(user), token: token(GOLD) }).unwrap()
}

/// The events of the last outcome, in short.
fn events() -> Vec<String> {
    let line = |event: &test::EmittedEvent| match event.name.as_str() {
        "trade" => format!("{} from {} at {}", &event["amount"], &event["with"], &event["price"]),
        name => format!("{name} {} with {}", &event["order"], &event["left"]),
    };
    test::outcome().events.iter().map(line).collect()
}

fn trade(user: u8, verb: &str, amount: u32, tez: u32) -> Vec<String> {
    assert!(test::wallet_call(user, &format!("{verb} {amount} of {GOLD} at {tez} tez for 60 s")), "{}", test::reason());
    events()
}

#[test]
fn the_best_price_trades_first_and_then_the_oldest_order() {
    for (waiting, taking, best, worst) in [("sell", "buy", 1, 3), ("buy", "sell", 3, 1)] {
        begin();
        for tez in [2, best, 2, worst] {
            trade(0, waiting, 5, tez);
        }
        let first = format!("5 from 2 at {best}000000");
        let rest = ["filled 2 with 0", "5 from 1 at 2000000", "filled 1 with 0", "2 from 3 at 2000000", "filled 5 with 0"];
        assert_eq!(trade(1, taking, 12, 2), [&[first.as_str()][..], &rest].concat());
        assert_eq!(trade(1, taking, 4, 2), ["3 from 3 at 2000000", "filled 3 with 0", "opened 6 with 1"]);
    }
}

#[test]
fn an_order_returns_its_funds_when_it_is_cancelled_or_expires() {
    begin();
    trade(0, "sell", 30, 1);
    trade(0, "sell", 20, 2);
    assert!(!test::wallet_call(1, "cancel 1"));
    assert!(test::wallet_call(0, "cancel 1"));
    assert_eq!(gold_of(0), 80);
    assert_eq!(test::pass_time(59_999), 0);
    assert_eq!(test::pass_time(1), 1);
    assert_eq!(events(), ["expired 2 with 20"]);
    assert_eq!(gold_of(0), 100);
}

#[test]
fn a_call_has_a_limited_number_of_trades() {
    begin();
    for _ in 0..=TRADES_MAX {
        trade(0, "sell", 1, 1);
    }
    assert_eq!(trade(1, "buy", 20, 1).last().unwrap(), "dropped 18 with 4");
    assert_eq!((gold_of(1), ORDERS.count()), (116, 1));
}

#[test]
fn a_full_book_still_trades_and_cancels() {
    begin();
    let buy = format!("buy 1 of {GOLD} at 0.001 tez for 60 s");
    for user in (0..ORDERS_MAX).map(|order| USERS + (order % 200) as u8) {
        assert!(test::deposit(&test::address(user).0, 2 * ORDER_BOND) && test::wallet_call(user, &buy));
    }
    assert!(!test::wallet_call(1, &buy));
    assert_eq!(test::reason(), "the book is full");
    assert!(test::wallet_call(1, &format!("sell 1 of {GOLD} at 0.001 tez for 60 s")));
    assert!(test::wallet_call(USERS + 1, "cancel 2"));
    assert!(test::wallet_call(1, &buy));
}

#[test]
fn a_forced_exit_takes_the_funds_in_orders() {
    let user = test::address(0);
    begin();
    trade(0, "sell", 30, 2);
    trade(0, "buy", 150, 1);
    trade(1, "buy", 1, 1);
    let mutez = free_tez(user) + 150_000_000 + 2 * ORDER_BOND;
    assert!(test::forced_call(0, &format!("withdraw all tez and {GOLD} to {user}")));
    assert_eq!((test::withdrawn(&user.0), test::withdrawn_token(&user.0, &token(GOLD))), (mutez, START_TOKENS));
    assert_eq!((free_tez(user), gold_of(0), ORDERS.count()), (0, 0, 1));
}

#[test]
fn an_order_cannot_overflow() {
    begin();
    assert!(!test::wallet_call(0, &format!("buy {} of {GOLD} at 4 tez for 60 s", 1u128 << 120)));
    assert_eq!(test::reason(), "the order is worth more tez than exist");
}

/// Each deposited unit is in a balance or an order, was withdrawn, or was paid as a fee that the operator has not got.
fn check_funds(fees: u64) {
    let users = || (0..USERS).map(test::address);
    let orders = || ORDERS.iter().map(|(_, order)| order);

    let free: u64 = TEZ.iter().map(|(_, balance)| balance.free).sum();
    let locked: u64 = orders().filter(|order| order.is_buy).map(|order| order.left as u64 * order.price).sum();
    let withdrawn: u64 = users().map(|user| test::withdrawn(&user.0)).sum();
    assert_eq!(free + locked + ORDERS.count() * ORDER_BOND + withdrawn + fees, u64::from(USERS) * START_MUTEZ);

    for token in [GOLD, SILVER].map(token) {
        let free: u128 = TOKENS.iter().filter(|(holding, _)| holding.token == token).map(|(_, amount)| amount).sum();
        let locked: u128 = orders().filter(|order| !order.is_buy && order.token == token).map(|order| order.left).sum();
        let withdrawn: u128 = users().map(|user| test::withdrawn_token(&user.0, &token)).sum();
        assert_eq!(free + locked + withdrawn, u128::from(USERS) * START_TOKENS);
    }
    assert!(orders().all(|order| BOOK.get(&order.place()).is_some() && order.best_match().is_none()));
    assert_eq!([BOOK.count(), OWNED.count(), OWNED_COUNT.iter().map(|(_, count)| count).sum()], [ORDERS.count(); 3]);
}

#[test]
fn random_calls_conserve_funds() {
    let mut seen = BTreeSet::new();
    for seed in 1..=3u64 {
        let (mut state, mut fees) = (seed, 0);
        let mut random = |below: u64| {
            state = state.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            (state >> 33) % below
        };
        println!("seed {seed}");
        begin();
        for _ in 0..300 {
            let (user, token, amount) = (random(USERS.into()) as u8, [GOLD, SILVER][random(2) as usize], random(40));
            let action = match random(20) {
                0 => format!("withdraw 0.{amount} tez to {}", test::address(user)),
                1 => format!("withdraw {} of {token} to {}", amount / 8, test::address(user)),
                2 => "collect fees".to_string(),
                3..=5 => format!("cancel {}", state::get_u64("last_order", &[]).saturating_sub(random(5))),
                n => format!("{} {amount} of {token} at 1.{} tez for {} s", ["buy", "sell"][n as usize % 2], random(9), random(30)),
            };
            if test::wallet_call(user, &action) && action.starts_with("withdraw") {
                fees += WITHDRAWAL_FEE;
            }
            let outcome = test::outcome();
            assert_ne!(outcome.cause, "trap", "{action}: {}", outcome.reason);
            fees += outcome.fee;
            for income in outcome.events.iter().filter(|event| event.name == "income") {
                fees -= income["amount"].parse::<u64>().unwrap();
            }
            seen.extend(outcome.events.into_iter().map(|event| event.name).chain([outcome.reason]));
            test::pass_time(random(1500));
            check_funds(fees);
        }
        test::pass_time(30_000);
        assert_eq!(ORDERS.count(), 0);
        check_funds(fees);
    }
    assert!(["trade", "cancelled", "income", "too few tez", "too few tokens"].iter().all(|&name| seen.contains(name)), "{seen:?}");
}
