//! Rust for rollups whose transactions a DSN network orders.
//!
//! An application is a type with this trait; `dsn new-app --language rust` makes a folder for one. What it may do, and what
//! stops a rollup, is explained in `rollup-kernel/application/application.h`, whose interface this is.
//!
//! ```ignore
//! struct Counter;
//!
//! impl dsn::Application for Counter {
//!     fn apply(transaction: &[u8], context: &dsn::Context) { ... }
//! }
//! dsn::application!(Counter);
//! ```
//!
//! An application for wallets has the trait of [`wallet`] instead. A kernel of your own gets certified transactions from `network`.
//!
//! [`table`] and [`state`] keep data, [`migration`] converts it at an upgrade, [`timer`] wakes the application,
//! [`outcome`] tells users what happened, [`token`] handles FA2 tokens and tickets, and [`test`](mod@test) runs an
//! application natively. A search for the name of a C function finds its counterpart. docs/build/rust.md explains the heap and panics.
#![no_std]

#[cfg(any(feature = "std", not(target_arch = "wasm32")))]
extern crate std;

#[cfg(target_arch = "wasm32")]
pub mod network;
pub mod migration;
pub mod outcome;
mod panic;
mod record;
pub mod state;
pub mod table;
#[cfg(not(target_arch = "wasm32"))]
pub mod test;
#[cfg(not(target_arch = "wasm32"))]
mod test_outcome;
pub mod timer;
pub mod token;
mod walk;
mod walk_loss;
mod walk_records;
pub mod wallet;
mod words;
mod writes;

use panic::trapping;

/// The header of a pre-block (common/format/preblock.h).
#[repr(C)]
pub struct Preblock {
    pub epoch: u64,
    pub index: u64,
    pub previous: [u8; 32],
    pub leader: [u8; 32],
    pub round: u64,
    /// In ms since 1970: the time that an application may use.
    pub timestamp: u64,
    pub payload: [u8; 32],
    pub batches: u32,
    pub transactions: u32,
    pub bytes: u64,
    pub delayed: u64,
    pub namespace: u8,
}

/// Where a transaction is.
#[repr(C)]
pub struct Context<'a> {
    pub preblock: &'a Preblock,
    pub batch: u32,
    pub transaction: u32,
    /// Of what came through the bridge: the account that signed on L1. It proves no consent.
    pub source: Option<&'a [u8; 21]>,
}

/// The callbacks of an application with its own format of transactions. Each finds statics and the heap as `init` left them.
pub trait Application {
    /// Gets each [timer] whose time has come. None: the application can set no timers.
    const TIMER: Option<fn(&timer::Timer, &Context)> = None;

    /// The version of the state's layout: 0, 1, 2 and so on.
    const LAYOUT: u32 = 0;

    /// After an upgrade, converts a state whose layout is older. See [`migration`].
    const MIGRATE: Option<fn(&mut migration::Migration) -> bool> = None;

    /// The unit of amounts in events. None: pages show plain numbers.
    const UNIT: Option<&'static wallet::Unit> = None;

    /// At the beginning of a run, without the state: the bytes that the kernel was packed with.
    fn init(_parameters: &[u8]) {}

    /// A panic undoes the transaction.
    fn apply(transaction: &[u8], context: &Context);

    /// A sequencer runs this before it forwards a transaction, and refuses the transaction if this fails. Its writes are
    /// discarded.
    fn admit(_transaction: &[u8], _context: &Context) {}

    /// After the last transaction of a pre-block.
    fn end_block(_preblock: &Preblock) {}

    /// After each of the other callbacks except `init`, as part of it: writes the changes that it has gathered in statics.
    fn save() {}

    /// Tez have come through the bridge, for a `receiver` as in [`wallet::Application::deposit`]. By default or after a panic they go back.
    fn deposit(_receiver: &[u8], mutez: u64, _context: &Context) {
        refund(mutez)
    }

    /// An FA2 token or a ticket has come through the bridge. If this fails, it goes back.
    fn deposit_token(_receiver: &[u8], _token: &token::Token, _amount: u128, _context: &Context) {
        outcome::fail("this rollup takes no tokens")
    }
}

/// Makes a type the application of the kernel. One with [tables](table) lists them: `application!(Game, tables = [SCORES])`.
#[macro_export]
macro_rules! application {
    ($type:ty $(, tables = [$($table:path),+ $(,)?])?) => {
        #[no_mangle]
        #[allow(non_upper_case_globals)]
        pub static application: $crate::Functions =
            $crate::Functions::of::<$type>()$(.with_tables(&[$(Some($table.declaration()),)+ None]))?;
    };
}

/// Declares computation of your own, in WebAssembly instructions, so that the kernel ends its run in time. Only kernels that
/// use `network` need it; see docs/build/kernel.md#work-limits.
#[doc(alias = "dsn_charge")]
pub fn charge(instructions: u32) {
    extern "C" {
        fn dsn_charge(instructions: u32);
    }
    unsafe { dsn_charge(instructions) }
}

/// A message to L1, of 1 to 4,096 bytes.
pub fn outbox_add(message: &[u8]) {
    extern "C" {
        fn outbox_add(message: *const u8, len: u32);
    }
    unsafe { outbox_add(message.as_ptr(), message.len() as u32) }
}

/// Sends tez to L1: debit the account, and pass `&address.0` (docs/build/funds.md). False for no address, 0, or more than the rollup has.
pub fn withdraw(address: &[u8; 22], mutez: u64) -> bool {
    extern "C" {
        fn dsn_withdraw(address: *const u8, mutez: *const u64) -> bool;
    }
    unsafe { dsn_withdraw(address.as_ptr(), &mutez) }
}

/// During a deposit: where a refund goes. In an ordered transaction or a timer it is no address.
pub fn refund_address() -> [u8; 22] {
    extern "C" {
        fn dsn_refund_address() -> *const [u8; 22];
    }
    unsafe { *dsn_refund_address() }
}

/// During a deposit of tez: sends so many to the [`refund_address`], or panics.
pub fn refund(mutez: u64) {
    assert!(withdraw(&refund_address(), mutez));
}

/// BLAKE2b-256, as Tezos uses it.
#[doc(alias = "crypto_hash_one")]
pub fn hash(data: &[u8]) -> [u8; 32] {
    extern "C" {
        fn crypto_hash_one(ret_digest: &mut [u8; 32], data: *const u8, len: usize);
    }
    let mut digest = [0; 32];
    unsafe { crypto_hash_one(&mut digest, data.as_ptr(), data.len()) };
    digest
}

// ---- C ----------------------------------------------------------------------------------------

/// `struct bytes`, which C passes by its address in wasm32, and as two words elsewhere.
#[repr(C)]
#[derive(Clone, Copy)]
pub(crate) struct Bytes {
    data: *const u8,
    len: usize,
}

#[cfg(target_arch = "wasm32")]
pub(crate) type Passed = *const Bytes;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) type Passed = Bytes;

#[cfg(target_arch = "wasm32")]
pub(crate) fn pass(bytes: &Bytes) -> Passed {
    bytes
}
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn pass(bytes: &Bytes) -> Passed {
    *bytes
}

#[cfg(target_arch = "wasm32")]
unsafe fn passed(bytes: &Passed) -> Bytes {
    **bytes
}
#[cfg(not(target_arch = "wasm32"))]
unsafe fn passed(bytes: &Passed) -> Bytes {
    *bytes
}

impl Bytes {
    pub(crate) fn of(slice: &[u8]) -> Bytes {
        Bytes { data: slice.as_ptr(), len: slice.len() }
    }

    unsafe fn view<'a>(self) -> &'a [u8] {
        if self.len == 0 {
            return &[];
        }
        core::slice::from_raw_parts(self.data, self.len)
    }
}

/// `struct application`. Its `save` stays empty, because each callback here calls that of the trait.
#[doc(hidden)]
#[repr(C)]
pub struct Functions {
    init: unsafe extern "C" fn(Passed),
    apply: Option<unsafe extern "C" fn(Passed, &Context)>,
    end_block: unsafe extern "C" fn(&Preblock),
    save: Option<unsafe extern "C" fn()>,
    deposit: unsafe extern "C" fn(Passed, u64, &Context),
    call: Option<unsafe extern "C" fn(&wallet::RawCall, &Context)>,
    charge: Option<unsafe extern "C" fn(&wallet::RawCall, u64)>,
    fees: Option<&'static wallet::Fees>,
    admit: Option<unsafe extern "C" fn(Passed, &Context)>,
    deposit_token: unsafe extern "C" fn(&token::RawDeposit, &Context),
    surcharges: Option<&'static wallet::Surcharges>,
    tables: Option<&'static Option<&'static table::Declaration>>,
    accounts: Option<&'static table::Declaration>,
    timer: Option<unsafe extern "C" fn(&timer::RawTimer, &Context)>,
    layout: u32,
    migrate: Option<unsafe extern "C" fn(*mut migration::Migration) -> bool>,
    has_exit: bool,
    unit: Option<&'static wallet::Unit>,
}

/// In Rust 1.63, a `const fn` cannot mention a type with `&mut`.
struct Migrates<T>(core::marker::PhantomData<T>);

impl<T: Application> Migrates<T> {
    const YES: bool = T::MIGRATE.is_some();
}

impl Functions {
    pub const fn of<T: Application>() -> Functions {
        Functions {
            init: init::<T>,
            apply: Some(apply::<T>),
            end_block: end_block::<T>,
            save: None,
            deposit: deposit::<T>,
            call: None,
            charge: None,
            fees: None,
            admit: Some(admit::<T>),
            deposit_token: deposit_token::<T>,
            surcharges: None,
            tables: None,
            accounts: None,
            timer: if T::TIMER.is_some() { Some(wake::<T>) } else { None },
            layout: T::LAYOUT,
            migrate: if Migrates::<T>::YES { Some(migrate::<T>) } else { None },
            has_exit: false,
            unit: T::UNIT,
        }
    }

    /// The list ends with None.
    pub const fn with_tables(self, tables: &'static [Option<&'static table::Declaration>]) -> Functions {
        assert!(tables[tables.len() - 1].is_none());
        assert!(tables.len() <= 32 + 1, "an application has at most 32 tables");
        Functions { tables: Some(&tables[0]), ..self }
    }

    pub const fn with_accounts<K: table::Record, V: table::Record>(self, table: &'static table::Table<K, V>) -> Functions {
        assert!(matches!(K::FIELDS, [field] if field.is_address()), "the key of `accounts` must be one address");
        Functions { accounts: Some(table.declaration()), ..self }
    }
}

fn saving(save: impl FnOnce(), callback: impl FnOnce()) {
    trapping(|| {
        callback();
        save()
    })
}

unsafe extern "C" fn init<T: Application>(parameters: Passed) {
    panic::install();
    trapping(|| T::init(passed(&parameters).view()))
}

unsafe extern "C" fn apply<T: Application>(transaction: Passed, context: &Context) {
    saving(T::save, || T::apply(passed(&transaction).view(), context))
}

unsafe extern "C" fn admit<T: Application>(transaction: Passed, context: &Context) {
    saving(T::save, || T::admit(passed(&transaction).view(), context))
}

unsafe extern "C" fn deposit<T: Application>(receiver: Passed, mutez: u64, context: &Context) {
    saving(T::save, || T::deposit(passed(&receiver).view(), mutez, context))
}

unsafe extern "C" fn deposit_token<T: Application>(deposit: &token::RawDeposit, context: &Context) {
    saving(T::save, || T::deposit_token(deposit.receiver.view(), &deposit.token, u128::from_le_bytes(deposit.amount), context))
}

unsafe extern "C" fn wake<T: Application>(timer: &timer::RawTimer, context: &Context) {
    if let Some(callback) = T::TIMER {
        saving(T::save, || callback(&timer.view(), context))
    }
}

unsafe extern "C" fn migrate<T: Application>(migration: *mut migration::Migration) -> bool {
    let mut is_done = false;
    if let Some(callback) = T::MIGRATE {
        trapping(|| {
            walk_loss::begin_call(&*migration);
            is_done = callback(&mut *migration);
            T::save();
            walk_loss::end_call(&*migration, is_done)
        })
    }
    is_done
}

unsafe extern "C" fn end_block<T: Application>(preblock: &Preblock) {
    saving(T::save, || T::end_block(preblock))
}
