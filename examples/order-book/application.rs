//! An exchange of tokens for tez, with a limit order book for each token. The actions are
//!
//! ```text
//! buy 5 of TOKEN at 1.5 tez for 60 s
//! sell 5 of TOKEN at 1.5 tez for 60 s
//! cancel 7
//! withdraw 2 tez to ADDRESS
//! withdraw 5 of TOKEN to ADDRESS
//! ```
//!
//! An amount counts the token's smallest units, and a price is for one of them. Users bring tez and tokens with
//! `dsn bridge deposit`, and every call costs a fee in tez.
//!
//! An order trades with the best prices first, and at one price with the oldest order first. The waiting order sets the price.
//! What is left then waits in the book, with its funds locked, until it is filled, is cancelled or expires.
//! An order that would need more than 16 trades makes those, and its rest is dropped.
//!
//! At most 10,000 orders wait, which bounds the work of their timers. Each also locks 0.1 tez, so filling the book takes 1,000 tez.
//! An order that would have to wait in a full book fails.
use dsn::outcome::{emit, fail, require};
use dsn::timer::{self, Timer};
use dsn::token::Token;
use dsn::wallet::{Address, Application, Call, Fees, Surcharges, Words};
use dsn::{state, Context};

const DECIMALS: u32 = 6;
const TRADES_MAX: usize = 16; // of one call, which bounds its work
const ORDERS_MAX: u64 = 10_000;
const ORDER_BOND: u64 = 100_000;
const SECONDS_MAX: u64 = 30 * 24 * 3600;
const WITHDRAWAL_FEE: u64 = 100_000; // nobody gets it, so nobody can fill the outbox for free

dsn::record! {
    /// The type `tez` tells the API and the explorer that the number is mutez.
    struct Balance { free: u64 as "tez" }

    struct Holding { owner: Address, token: Token }

    /// The price is for one unit of the token.
    struct Order { id: u64, owner: Address, token: Token, is_buy: bool, price: u64 as "tez", left: u128, timer: u64 }

    /// On each side of a token's book, the order that trades next has the lowest place.
    struct Place { token: Token, is_buy: bool, rank: u64, id: u64 }
}

dsn::tables! {
    static TEZ: Table<Address, Balance> = "tez";
    static TOKENS: Table<Holding, u128> = "tokens";
    static ORDERS: Table<u64, Order> = "orders";
    static BOOK: Table<Place, ()> = "book";
}

// ---- balances ----

#[derive(Clone, Copy)]
enum Funds {
    Tez(u64),
    Tokens(Token, u128),
}

/// All balances together are funds that exist, so none overflows.
fn credit(owner: Address, funds: Funds) {
    match funds {
        Funds::Tez(mutez) => TEZ.put(&owner, &Balance { free: TEZ.get(&owner).map_or(0, |balance| balance.free) + mutez }),
        Funds::Tokens(token, amount) => {
            let holding = Holding { owner, token };
            TOKENS.put(&holding, &(TOKENS.get(&holding).unwrap_or(0) + amount))
        }
    }
}

fn debit(owner: Address, funds: Funds) {
    match funds {
        Funds::Tez(mutez) => {
            let left = TEZ.get(&owner).and_then(|balance| balance.free.checked_sub(mutez));
            TEZ.put(&owner, &Balance { free: left.unwrap_or_else(|| fail("too few tez")) })
        }
        Funds::Tokens(token, amount) => {
            let holding = Holding { owner, token };
            let left = TOKENS.get(&holding).and_then(|balance| balance.checked_sub(amount));
            TOKENS.put(&holding, &left.unwrap_or_else(|| fail("too few tokens")))
        }
    }
}

// ---- the book ----

impl Order {
    /// What the owner gives, and what the owner gets, for so many tokens at this order's price.
    fn sides(&self, amount: u128) -> (Funds, Funds) {
        let cost = amount.checked_mul(self.price.into()).and_then(|mutez| mutez.try_into().ok());
        let tez = Funds::Tez(cost.unwrap_or_else(|| fail("the order is worth more tez than exist")));
        let tokens = Funds::Tokens(self.token, amount);
        if self.is_buy { (tez, tokens) } else { (tokens, tez) }
    }

    fn locked(&self) -> Funds {
        self.sides(self.left).0
    }

    /// A buyer's rank is better the more the buyer pays.
    fn place(&self) -> Place {
        let rank = if self.is_buy { u64::MAX - self.price } else { self.price };
        Place { token: self.token, is_buy: self.is_buy, rank, id: self.id }
    }

    /// The first order on the other side whose price is this one's or better.
    fn best_match(&self) -> Option<Order> {
        let worst = Order { is_buy: !self.is_buy, id: u64::MAX, ..*self }.place();
        let (place, ()) = BOOK.range(Place { rank: 0, id: 0, ..worst }..=worst).next()?;
        ORDERS.get(&place.id)
    }

    fn trade(&mut self, mut waiting: Order) {
        let amount = self.left.min(waiting.left);
        let (given, taken) = waiting.sides(amount);
        debit(self.owner, taken);
        credit(self.owner, given); // out of the waiting order's locked funds
        credit(waiting.owner, taken);
        emit("trade").number("order", self.id).number("with", waiting.id).address("owner", &waiting.owner)
            .token("token", &self.token).amount("amount", amount).number("price", waiting.price);

        self.left -= amount;
        waiting.left -= amount;
        if waiting.left == 0 { waiting.close("filled") } else { ORDERS.put(&waiting.id, &waiting) }
    }

    fn open(mut self, expiry: u64) {
        require(ORDERS.count() < ORDERS_MAX, "the book is full");
        debit(self.owner, self.locked());
        debit(self.owner, Funds::Tez(ORDER_BOND));
        self.timer = timer::set(expiry, &self.id.to_be_bytes());
        ORDERS.put(&self.id, &self);
        BOOK.put(&self.place(), &());
        self.report("opened");
    }

    fn close(self, event: &str) {
        credit(self.owner, self.locked());
        credit(self.owner, Funds::Tez(ORDER_BOND));
        timer::cancel(self.timer);
        ORDERS.delete(&self.id);
        BOOK.delete(&self.place());
        self.report(event);
    }

    fn report(&self, event: &str) {
        emit(event).number("order", self.id).address("owner", &self.owner).amount("left", self.left);
    }

    /// After TRADES_MAX trades the rest is dropped if it still matches, because orders in the book must not match each other.
    fn submit(mut self, expiry: u64) {
        for _ in 0..TRADES_MAX {
            match self.best_match() {
                Some(waiting) => self.trade(waiting),
                None => return self.open(expiry),
            }
            if self.left == 0 {
                return self.report("filled");
            }
        }
        if self.best_match().is_some() { self.report("dropped") } else { self.open(expiry) }
    }
}

// ---- actions ----

fn order(owner: Address, is_buy: bool, words: &mut Words, now: u64) {
    let left = words.amount();
    let token = words.expect("of").token();
    let price = words.expect("at").number(DECIMALS);
    let seconds = words.expect("tez for").number(0);
    words.expect("s");
    require(left > 0 && price > 0, "the amount and the price must be above 0");
    require((1..=SECONDS_MAX).contains(&seconds), "an order lasts from 1 s to 30 days");

    let id = state::get_u64("last_order", &[]) + 1;
    state::put_u64("last_order", &[], id);
    Order { id, owner, token, is_buy, price, left, timer: 0 }.submit(now + 1000 * seconds);
}

fn cancel(owner: Address, id: u64) {
    let order = ORDERS.get(&id).filter(|order| order.owner == owner);
    order.unwrap_or_else(|| fail("you have no such order")).close("cancelled");
}

fn withdraw(owner: Address, words: &mut Words) {
    let amount = words.word();
    let token = words.take("of").then(|| words.token());
    let to = words.expect(if token.is_some() { "to" } else { "tez to" }).address();
    to.require_payable(token.as_ref());
    debit(owner, Funds::Tez(WITHDRAWAL_FEE));
    let is_sent = if let Some(token) = token {
        let amount = Words(amount).amount();
        debit(owner, Funds::Tokens(token, amount));
        dsn::token::withdraw(&to.0, &token, amount)
    } else {
        let mutez = Words(amount).number(DECIMALS);
        debit(owner, Funds::Tez(mutez));
        dsn::withdraw(&to.0, mutez)
    };
    require(is_sent, "the amount is 0, or the bridge cannot pay this receiver");
}

fn receiver(bytes: &[u8]) -> Address {
    let address = Address(bytes.try_into().unwrap_or_else(|_| fail("the receiver is no address")));
    address.require_signer();
    address
}

fn expire(timer: &Timer, _context: &Context) {
    let id = u64::from_be_bytes(timer.data.try_into().expect("an order's id"));
    ORDERS.get(&id).expect("closing an order cancels its timer").close("expired");
}

struct Exchange;

impl Application for Exchange {
    /// The price of a call also covers the expiry of its order, because a timer pays no fee.
    const FEES: Option<&'static Fees> = Some(&Fees { call: 50, byte: 1, million_steps: 10 });
    const SURCHARGES: Option<&'static Surcharges> =
        Some(&Surcharges { tz1: 0, tz2: 3, tz3: 82, ethereum: 5, refund: 50_000 });
    const TIMER: Option<fn(&Timer, &Context)> = Some(expire);

    fn call(call: &Call, context: &Context) {
        let mut words = call.words();
        match words.word() {
            "buy" => order(call.sender, true, &mut words, context.preblock.timestamp),
            "sell" => order(call.sender, false, &mut words, context.preblock.timestamp),
            "cancel" => cancel(call.sender, words.number(0)),
            "withdraw" => withdraw(call.sender, &mut words),
            _ => fail("expected buy, sell, cancel or withdraw"),
        }
        words.end();
    }

    fn charge(call: &Call, fee: u64) {
        debit(call.sender, Funds::Tez(fee))
    }

    fn deposit(to: &[u8], mutez: u64, _context: &Context) {
        credit(receiver(to), Funds::Tez(mutez))
    }

    fn deposit_token(to: &[u8], token: &Token, amount: u128, _context: &Context) {
        credit(receiver(to), Funds::Tokens(*token, amount))
    }
}

dsn::wallet_application!(Exchange, tables = [TEZ, TOKENS, ORDERS, BOOK], accounts = TEZ);

#[cfg(test)]
mod tests;
