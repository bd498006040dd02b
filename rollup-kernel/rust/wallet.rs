//! Applications that take calls from wallets: docs/build/calls.md. They refuse all other transactions, unless they have
//! [`Application::APPLY`].
//!
//! ```ignore
//! struct Payments;
//!
//! impl dsn::wallet::Application for Payments {
//!     fn call(call: &dsn::wallet::Call, context: &dsn::Context) { ... }
//! }
//! dsn::wallet_application!(Payments);
//! ```
use crate::migration::Migration;
use crate::outcome::{c_text, fail, fail_if_problem, fail_with};
use crate::timer::Timer;
use crate::token::Token;
use crate::{pass, saving, Bytes, Context, Functions, Passed, Preblock};
use core::marker::PhantomData;

pub use crate::words::Words;

extern "C" {
    fn dsn_can_sign(address: &Address) -> bool;
    fn dsn_signer_problem(address: &Address) -> *const u8;
    fn dsn_fees_total() -> u64;
    fn wallet_address_parse(ret_address: &mut Address, text: Passed) -> bool;
    fn wallet_address_problem(text: Passed) -> *const u8;
    fn wallet_payout_problem(address: &Address, token: Option<&Token>) -> *const u8;
    fn wallet_address_text(ret_text: &mut [u8; 64], address: &Address) -> bool;
    fn text_read_decimal(ret_number: &mut u64, text: Passed, decimals: u32) -> bool;
    fn text_decimal_problem(text: Passed, decimals: u32) -> *const u8;
}

/// An account or contract, in the 22 bytes of `common/wallet/address.h`.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(pub [u8; 22]);

impl Address {
    /// `tz1...`, `KT1...` or `0x...`, with a valid checksum.
    pub fn parse(text: &str) -> Option<Address> {
        let mut address = Address([0; 22]);
        unsafe { wallet_address_parse(&mut address, pass(&Bytes::of(text.as_bytes()))) }.then_some(address)
    }

    /// As `parse`, but fails the call with the cause.
    pub fn require(text: &str) -> Address {
        Address::parse(text).unwrap_or_else(|| unsafe { fail_with(wallet_address_problem(pass(&Bytes::of(text.as_bytes())))) })
    }

    /// True for the kinds of accounts in WALLETS, except burn addresses. What any other address receives can never be moved again.
    #[doc(alias = "dsn_can_sign")]
    pub fn can_sign(&self) -> bool {
        unsafe { dsn_can_sign(self) }
    }

    /// None if the account can sign, or else the cause.
    #[doc(alias = "dsn_signer_problem")]
    pub fn signer_problem(&self) -> Option<&'static str> {
        let problem = unsafe { dsn_signer_problem(self) };
        (!problem.is_null()).then(|| unsafe { c_text(problem) })
    }

    /// Fails the call with the cause unless the account can sign. Call it before you credit an account.
    #[doc(alias = "dsn_require_signer")]
    pub fn require_signer(&self) {
        unsafe { fail_if_problem(dsn_signer_problem(self)) }
    }

    /// Fails the call with the cause if a withdrawal to this address would be lost. `token` is None for tez.
    #[doc(alias = "dsn_require_payable")]
    pub fn require_payable(&self, token: Option<&Token>) {
        unsafe { fail_if_problem(wallet_payout_problem(self, token)) }
    }
}

impl core::fmt::Display for Address {
    fn fmt(&self, formatter: &mut core::fmt::Formatter) -> core::fmt::Result {
        let mut bytes = [0; 64];
        let is_address = unsafe { wallet_address_text(&mut bytes, self) };
        let text = core::str::from_utf8(&bytes).ok().and_then(|text| text.split('\0').next());
        formatter.write_str(text.filter(|_| is_address).unwrap_or("no address"))
    }
}

/// "1.5" with 6 decimals is 1,500,000.
pub fn parse_decimal(text: &str, decimals: u32) -> Option<u64> {
    let mut number = 0;
    unsafe { text_read_decimal(&mut number, pass(&Bytes::of(text.as_bytes())), decimals) }.then_some(number)
}

/// As [`parse_decimal`], but fails the call with the cause.
pub fn require_decimal(text: &str, decimals: u32) -> u64 {
    parse_decimal(text, decimals).unwrap_or_else(|| fail_on_number(text, decimals))
}

pub(crate) fn fail_on_number(text: &str, decimals: u32) -> ! {
    unsafe { fail_with(text_decimal_problem(pass(&Bytes::of(text.as_bytes())), decimals)) }
}

/// A call that the kernel has verified, and runs once.
pub struct Call<'a> {
    pub sender: Address,
    /// The words that the sender's wallet showed: 1 to 2,048 printable ASCII characters.
    pub action: &'a str,
}

impl<'a> Call<'a> {
    /// For reading the action.
    pub fn words(&self) -> Words<'a> {
        Words(self.action)
    }
}

/// What a call costs, in the application's own unit.
#[repr(C)]
pub struct Fees {
    pub call: u64,
    pub byte: u64,
    pub million_steps: u64,
}

/// What an application adds to its [`Fees`].
#[repr(C)]
pub struct Surcharges {
    /// For checking the signature of a call, by its scheme.
    pub tz1: u64,
    pub tz2: u64,
    pub tz3: u64,
    pub ethereum: u64,
    /// Mutez that the kernel keeps when it refunds tez. They count as fees, so the application's unit must be the mutez.
    pub refund: u64,
}

/// How pages show the application's fees and amounts. It changes no number.
#[doc(alias = "dsn_unit")]
#[repr(C)]
pub struct Unit {
    name: [u8; 16],
    decimals: u8,
    fields: [u8; 111],
}

impl Unit {
    /// `Unit::new("tez", 6, "amount fee")` shows 1,500,000 as 1.5 tez, in fees and in the events' fields `amount` and `fee`. An
    /// `amount` beside a field `token` counts that token instead.
    pub const fn new(name: &str, decimals: u8, fields: &str) -> Unit {
        assert!(!name.is_empty() && name.len() <= 16, "the name of a unit has 1 to 16 bytes");
        assert!(fields.len() <= 111, "the fields of a unit have at most 111 bytes");
        Unit { name: padded(name), decimals, fields: padded(fields) }
    }
}

const fn padded<const N: usize>(text: &str) -> [u8; N] {
    let mut bytes = [0; N];
    let mut i = 0;
    while i < text.len() {
        bytes[i] = text.as_bytes()[i];
        i += 1;
    }
    bytes
}

/// The sum of all fees that were charged before this transaction, modulo 2^64.
#[doc(alias = "dsn_fees_total")]
pub fn fees_total() -> u64 {
    unsafe { dsn_fees_total() }
}

/// The callbacks of an application that takes wallet calls. Each finds statics and the heap as `init` left them.
pub trait Application {
    /// None: calls are free.
    const FEES: Option<&'static Fees> = None;

    /// They count only with `FEES`.
    const SURCHARGES: Option<&'static Surcharges> = None;

    /// The unit of fees and of amounts in events. None: pages show plain numbers.
    const UNIT: Option<&'static Unit> = None;

    /// `call` takes an exit: an action that begins with `withdraw all`. An exit leaves nothing for a fee, so the kernel charges none
    /// if it is forced or succeeds. `call` must therefore charge an exit that is not forced, or fail it.
    const HAS_EXIT: bool = false;

    /// Gets the transactions that are no wallet calls, as [`crate::Application::apply`] does. They pay no fee. None: they are refused.
    const APPLY: Option<fn(&[u8], &Context)> = None;

    /// [`crate::Application::admit`] for the transactions of `APPLY`.
    const ADMIT: Option<fn(&[u8], &Context)> = None;

    /// Gets each [timer](crate::timer) whose time has come. None: the application can set no timers.
    const TIMER: Option<fn(&Timer, &Context)> = None;

    /// The version of the state's layout: 0, 1, 2 and so on.
    const LAYOUT: u32 = 0;

    /// After an upgrade, converts a state whose layout is older. See [`migration`](crate::migration).
    const MIGRATE: Option<fn(&mut Migration) -> bool> = None;

    /// Without the state: the bytes that the kernel was packed with.
    fn init(_parameters: &[u8]) {}

    /// A panic or [`fail`] undoes the call, which is spent and pays its fee.
    fn call(call: &Call, context: &Context);

    /// Takes the fee from the sender, or fails. An application with `FEES` needs it.
    fn charge(_call: &Call, _fee: u64) {
        fail("the application has fees, but cannot charge them")
    }

    /// After the last transaction of a pre-block.
    fn end_block(_preblock: &Preblock) {}

    /// After each of the other callbacks except `init`, as part of it: writes the changes that it has gathered in statics.
    fn save() {}

    /// Tez have come through the bridge. If this fails, they go back.
    ///
    /// `receiver` is 0 to 256 bytes of the depositor's choice. For an address, `dsn bridge` and the clients send the 22 bytes of an
    /// [`Address`], not its text. docs/build/funds.md has an example.
    fn deposit(_receiver: &[u8], _mutez: u64, _context: &Context) {
        fail("this rollup takes no deposits")
    }

    /// The same for an FA2 token or a ticket.
    fn deposit_token(_receiver: &[u8], _token: &Token, _amount: u128, _context: &Context) {
        fail("this rollup takes no tokens")
    }
}

/// Makes a type with [`wallet::Application`](crate::wallet::Application) the application of the kernel.
///
/// One with [tables](crate::table) lists them: `wallet_application!(Exchange, tables = [BALANCES, ORDERS], accounts = BALANCES)`.
/// `accounts` is optional. It names a table by address in which most calls change their sender's row. The kernel then keeps the ids
/// of calls in the same pages, which saves a rollup node much of its work.
#[macro_export]
macro_rules! wallet_application {
    ($type:ty $(, tables = [$($table:path),+ $(,)?] $(, accounts = $accounts:path)?)?) => {
        #[no_mangle]
        #[allow(non_upper_case_globals)]
        pub static application: $crate::Functions = $crate::Functions::for_wallets::<$type>()
            $(.with_tables(&[$(Some($table.declaration()),)+ None])$(.with_accounts(&$accounts))?)?;
    };
}

/// `struct dsn_call`.
#[repr(C)]
pub(crate) struct RawCall {
    sender: Address,
    action: Bytes,
}

impl RawCall {
    /// The kernel has checked that the action is ASCII.
    unsafe fn view(&self) -> Call<'_> {
        Call { sender: self.sender, action: core::str::from_utf8_unchecked(self.action.view()) }
    }
}

/// The callbacks that both traits have.
struct Shared<T>(PhantomData<T>);

impl<T: Application> crate::Application for Shared<T> {
    const TIMER: Option<fn(&Timer, &Context)> = T::TIMER;
    const LAYOUT: u32 = T::LAYOUT;
    const MIGRATE: Option<fn(&mut Migration) -> bool> = T::MIGRATE;
    const UNIT: Option<&'static Unit> = T::UNIT;

    fn init(parameters: &[u8]) {
        T::init(parameters)
    }

    fn apply(transaction: &[u8], context: &Context) {
        if let Some(apply) = T::APPLY {
            apply(transaction, context)
        }
    }

    fn admit(transaction: &[u8], context: &Context) {
        if let Some(admit) = T::ADMIT {
            admit(transaction, context)
        }
    }

    fn save() {
        T::save()
    }

    fn end_block(preblock: &Preblock) {
        T::end_block(preblock)
    }

    fn deposit(receiver: &[u8], mutez: u64, context: &Context) {
        T::deposit(receiver, mutez, context)
    }

    fn deposit_token(receiver: &[u8], token: &Token, amount: u128, context: &Context) {
        T::deposit_token(receiver, token, amount, context)
    }
}

impl Functions {
    pub const fn for_wallets<T: Application>() -> Functions {
        let shared = Functions::of::<Shared<T>>();
        Functions {
            apply: if T::APPLY.is_some() { shared.apply } else { None },
            admit: if T::ADMIT.is_some() { shared.admit } else { None },
            call: Some(call::<T>),
            charge: Some(charge::<T>),
            fees: T::FEES,
            surcharges: T::SURCHARGES,
            has_exit: T::HAS_EXIT,
            ..shared
        }
    }
}

unsafe extern "C" fn call<T: Application>(call: &RawCall, context: &Context) {
    saving(T::save, || T::call(&call.view(), context))
}

unsafe extern "C" fn charge<T: Application>(call: &RawCall, fee: u64) {
    saving(T::save, || T::charge(&call.view(), fee))
}
