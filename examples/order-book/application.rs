//! An exchange of tokens for tez, with a limit order book for each token. The actions are
//!
//! ```text
//! buy 5 of TOKEN at 1.5 tez for 60 s
//! sell 5 of TOKEN at 1.5 tez for 60 s
//! cancel 7
//! withdraw 2 tez to ADDRESS
//! withdraw 5 of TOKEN to ADDRESS
//! withdraw all tez [and TOKEN]... to ADDRESS
//! collect fees
//! ```
//!
//! An amount counts the token's smallest units, and a price is for one of them. Users bring tez and tokens with
//! `dsn bridge deposit`, and calls cost a fee in tez. Fees go to the operator, whose 22 bytes are the parameters.
//!
//! An order trades with the best prices first, and at one price with the oldest order first. The waiting order sets the price.
//! What is left then waits in the book, with its funds locked, until it is filled, is cancelled or expires.
//! An order that would need more than 16 trades makes those, and its rest is dropped.
//!
//! At most 10,000 orders wait, which bounds the work of their timers. Each also locks 0.1 tez, so filling the book takes 1,000 tez.
//! An order that would have to wait in a full book fails. So does an account's 65th, because `withdraw all` must cancel them all.
//!
//! Apart from an outcome's own fee, these events show each change of a balance:
//!
//! | Event | Change |
//! |---|---|
//! | `deposit`, `income` | `to` gets `amount`. |
//! | `withdrawal` | `from` pays `amount` and `fee`. |
//! | `trade` | The sender is on the `side`, and exchanges `amount` for `cost`. `owner` gets the sender's part, and pays from its order. |
//! | `opened` | `owner` locks `mutez`, and for a sale also `left`. |
//! | `filled`, `cancelled`, `expired` | `owner` gets those back. |
use dsn::outcome::{emit, fail, require, Event};
use dsn::timer::{self, Timer};
use dsn::token::{mul_div, Rounding, Token};
use dsn::wallet::{fees_total, Address, Application, Call, Fees, Surcharges, Unit, Words};
use dsn::{state, Context};

const DECIMALS: u32 = 6;
const TRADES_MAX: usize = 16; // of one call, which bounds its work
const ORDERS_MAX: u64 = 10_000;
const ORDER_BOND: u64 = 100_000;
const SECONDS_MAX: u64 = 30 * 24 * 3600;
const WITHDRAWAL_FEE: u64 = 100_000;
const EXECUTION_COST: u64 = 50_000; // of a withdrawal or a refund, on L1
const ACCOUNT_ORDERS_MAX: usize = 64; // the events of an exit must fit into an outcome

/// The bridge's fee for a forced call is worth 10 withdrawals. One is kept for the tez, even if there are none, because anyone can
/// give an account a mutez.
const EXIT_FREE_TOKENS: usize = 9;

dsn::record! {
    /// The type `tez` tells the API and the explorer that the number is mutez.
    struct Balance { free: u64 as "tez" }

    struct Holding { owner: Address, token: Token }

    /// The price is for one unit of the token.
    struct Order { id: u64, owner: Address, token: Token, is_buy: bool, price: u64 as "tez", left: u128, timer: u64 }

    /// On each side of a token's book, the order that trades next has the lowest place.
    struct Place { token: Token, is_buy: bool, rank: u64, id: u64 }

    struct Owned { owner: Address, id: u64 }
}

dsn::tables! {
    static TEZ: Table<Address, Balance> = "tez";
    static TOKENS: Table<Holding, u128> = "tokens";
    static ORDERS: Table<u64, Order> = "orders";
    static BOOK: Table<Place, ()> = "book";
    static OWNED: Table<Owned, ()> = "owned";
    static OWNED_COUNT: Table<Address, u64> = "owned_count";
}

// ---- balances ----

#[derive(Clone, Copy)]
enum Funds {
    Tez(u64),
    Tokens(Token, u128),
}

impl Funds {
    fn add_to(self, event: Event) -> Event {
        match self {
            Funds::Tez(mutez) => event.number("amount", mutez),
            Funds::Tokens(token, amount) => event.amount("amount", amount).token("token", &token),
        }
    }
}

fn free_tez(owner: Address) -> u64 {
    TEZ.get(&owner).map_or(0, |balance| balance.free)
}

/// All balances together are funds that exist, so none overflows.
fn credit(owner: Address, funds: Funds) {
    match funds {
        Funds::Tez(mutez) => TEZ.put(&owner, &Balance { free: free_tez(owner) + mutez }),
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

fn receive(event: &str, to: Address, funds: Funds) {
    credit(to, funds);
    funds.add_to(emit(event).address("to", &to));
}

// ---- fees ----

static mut OPERATOR: Option<Address> = None;

/// Fees stay uncollected unless the operator could spend them.
fn operator() -> Option<Address> {
    // SAFETY: a kernel has one thread, and only `init` writes it.
    unsafe { OPERATOR }.filter(Address::can_sign)
}

fn collect_fees() {
    let operator = operator().unwrap_or_else(|| fail("this rollup has no operator that can sign calls"));
    receive("income", operator, Funds::Tez(fees_total().wrapping_sub(state::get_u64("collected", &[]))));
    state::put_u64("collected", &[], fees_total());
}

// ---- the book ----

impl Order {
    /// In mutez.
    fn cost(&self, amount: u128) -> u64 {
        let cost = mul_div(amount, self.price.into(), 1, Rounding::Up).ok().and_then(|mutez| mutez.try_into().ok());
        cost.unwrap_or_else(|| fail("the order is worth more tez than exist"))
    }

    fn side(&self) -> &'static str {
        if self.is_buy { "buy" } else { "sell" }
    }

    /// What the owner gives, and what the owner gets, for so many tokens at this order's price.
    fn sides(&self, amount: u128) -> (Funds, Funds) {
        let (tez, tokens) = (Funds::Tez(self.cost(amount)), Funds::Tokens(self.token, amount));
        if self.is_buy { (tez, tokens) } else { (tokens, tez) }
    }

    fn locked(&self) -> Funds {
        self.sides(self.left).0
    }

    /// With the bond.
    fn locked_mutez(&self) -> u64 {
        ORDER_BOND + if self.is_buy { self.cost(self.left) } else { 0 }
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
            .token("token", &self.token).amount("amount", amount).number("price", waiting.price)
            .text("side", self.side()).number("cost", waiting.cost(amount));

        self.left -= amount;
        waiting.left -= amount;
        if waiting.left == 0 { waiting.close("filled") } else { ORDERS.put(&waiting.id, &waiting) }
    }

    fn open(mut self, expiry: u64) {
        require(ORDERS.count() < ORDERS_MAX, "the book is full");
        let count = OWNED_COUNT.get(&self.owner).unwrap_or(0);
        require(count < ACCOUNT_ORDERS_MAX as u64, "an account has at most 64 orders");
        debit(self.owner, self.locked());
        debit(self.owner, Funds::Tez(ORDER_BOND));
        self.timer = timer::set(expiry, &self.id.to_be_bytes());
        ORDERS.put(&self.id, &self);
        BOOK.put(&self.place(), &());
        OWNED.put(&Owned { owner: self.owner, id: self.id }, &());
        OWNED_COUNT.put(&self.owner, &(count + 1));
        self.report("opened", self.locked_mutez());
    }

    fn close(self, event: &str) {
        credit(self.owner, self.locked());
        credit(self.owner, Funds::Tez(ORDER_BOND));
        timer::cancel(self.timer);
        ORDERS.delete(&self.id);
        BOOK.delete(&self.place());
        if OWNED.delete(&Owned { owner: self.owner, id: self.id }) {
            OWNED_COUNT.put(&self.owner, &(OWNED_COUNT.get(&self.owner).unwrap_or(0) - 1));
        }
        self.report(event, self.locked_mutez());
    }

    fn report(&self, event: &str, mutez: u64) {
        emit(event).number("order", self.id).address("owner", &self.owner).amount("left", self.left)
            .token("token", &self.token).text("side", self.side()).number("mutez", mutez);
    }

    /// After TRADES_MAX trades the rest is dropped if it still matches, because orders in the book must not match each other.
    fn submit(mut self, expiry: u64) {
        for _ in 0..TRADES_MAX {
            match self.best_match() {
                Some(waiting) => self.trade(waiting),
                None => return self.open(expiry),
            }
            if self.left == 0 {
                return self.report("filled", 0);
            }
        }
        if self.best_match().is_some() { self.report("dropped", 0) } else { self.open(expiry) }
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

/// The operator gets what the execution costs. Nobody gets the rest of the fee, so that the operator too pays for room in the outbox.
fn send(owner: Address, to: Address, funds: Funds, fee: u64) {
    to.require_payable(if let Funds::Tokens(token, _) = &funds { Some(token) } else { None });
    funds.add_to(emit("withdrawal").address("from", &owner).address("to", &to)).number("fee", fee);
    if fee > 0 {
        debit(owner, Funds::Tez(fee));
    }
    debit(owner, funds);
    let is_sent = match funds {
        Funds::Tez(mutez) => dsn::withdraw(&to.0, mutez),
        Funds::Tokens(token, amount) => dsn::token::withdraw(&to.0, &token, amount),
    };
    require(is_sent, "the amount is 0, or the bridge cannot pay this receiver");
    if let Some(operator) = operator().filter(|_| fee > 0) {
        receive("income", operator, Funds::Tez(EXECUTION_COST));
    }
}

fn withdraw(owner: Address, words: &mut Words) {
    let mut amount = Words(words.word());
    let token = words.take("of").then(|| words.token());
    let to = words.expect(if token.is_some() { "to" } else { "tez to" }).address();
    let funds = match token {
        Some(token) => Funds::Tokens(token, amount.amount()),
        None => Funds::Tez(amount.number(DECIMALS)),
    };
    send(owner, to, funds, WITHDRAWAL_FEE)
}

/// Orders from before an upgrade to a kernel with OWNED are not in that table, and have the lowest ids. Reading a full book of them
/// takes about half of the Makefile's STEP_LIMIT. None is left after 30 days.
fn orders_of(owner: Address) -> impl Iterator<Item = Order> {
    let unlisted = ORDERS.iter().take((ORDERS.count() - OWNED.count()) as usize).map(|(_, order)| order);
    let listed = OWNED.range(Owned { owner, id: 0 }..=Owned { owner, id: u64::MAX }).filter_map(|(key, ())| ORDERS.get(&key.id));
    unlisted.filter(move |order| order.owner == owner).chain(listed)
}

/// Cancels the owner's orders, and withdraws its tez and the named tokens.
///
/// The sender names the tokens, because anyone can give an account worthless ones. An ordered exit pays for each withdrawal, and must
/// make one, because it pays no other fee. A forced one leaves the tokens that it cannot pay for.
fn withdraw_all(owner: Address, words: &mut Words, is_forced: bool) {
    require(words.take("tez"), "expected \"withdraw all tez [and TOKEN]... to ADDRESS\"");
    let named: Vec<Token> = std::iter::from_fn(|| words.take("and").then(|| words.token())).collect();
    let to = words.expect("to").address();

    let mut orders = orders_of(owner);
    orders.by_ref().take(ACCOUNT_ORDERS_MAX).for_each(|order| order.close("cancelled"));
    let mut is_partial = orders.next().is_some();

    let mut count = 0;
    for token in named {
        let amount = TOKENS.get(&Holding { owner, token }).unwrap_or(0);
        let fee = if is_forced && count < EXIT_FREE_TOKENS { 0 } else { WITHDRAWAL_FEE };
        if amount == 0 {
            continue;
        }
        if is_forced && free_tez(owner) < fee {
            is_partial = true;
            break;
        }
        send(owner, to, Funds::Tokens(token, amount), fee);
        count += 1;
    }
    if is_partial {
        emit("partial_exit");
    }

    let fee = if is_forced { 0 } else { WITHDRAWAL_FEE };
    let mutez = free_tez(owner).saturating_sub(fee);
    require(mutez > 0 || count > 0, "there is nothing to withdraw");
    if mutez > 0 {
        send(owner, to, Funds::Tez(mutez), fee);
    }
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
        Some(&Surcharges { tz1: 0, tz2: 3, tz3: 82, ethereum: 5, refund: EXECUTION_COST });
    const TIMER: Option<fn(&Timer, &Context)> = Some(expire);
    const UNIT: Option<&'static Unit> = Some(&Unit::new("tez", DECIMALS as u8, "amount fee price cost"));
    const HAS_EXIT: bool = true;

    fn init(parameters: &[u8]) {
        // SAFETY: a kernel has one thread.
        unsafe { OPERATOR = parameters.try_into().ok().map(Address) }
    }

    fn call(call: &Call, context: &Context) {
        let mut words = call.words();
        match words.word() {
            "buy" => order(call.sender, true, &mut words, context.preblock.timestamp),
            "sell" => order(call.sender, false, &mut words, context.preblock.timestamp),
            "cancel" => cancel(call.sender, words.number(0)),
            "withdraw" if words.take("all") => withdraw_all(call.sender, &mut words, context.source.is_some()),
            "withdraw" => withdraw(call.sender, &mut words),
            "collect" if words.take("fees") => collect_fees(),
            _ => fail("expected buy, sell, cancel or withdraw"),
        }
        words.end();
    }

    fn charge(call: &Call, fee: u64) {
        debit(call.sender, Funds::Tez(fee))
    }

    fn deposit(to: &[u8], mutez: u64, _context: &Context) {
        receive("deposit", receiver(to), Funds::Tez(mutez))
    }

    fn deposit_token(to: &[u8], token: &Token, amount: u128, _context: &Context) {
        receive("deposit", receiver(to), Funds::Tokens(*token, amount))
    }
}

dsn::wallet_application!(Exchange, tables = [TEZ, TOKENS, OWNED, OWNED_COUNT, ORDERS, BOOK], accounts = TEZ);

#[cfg(test)]
mod tests;
