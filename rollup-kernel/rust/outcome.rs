//! What an application tells its users about a transaction: docs/build/calls.md#outcomes.
use crate::token::Token;
use crate::wallet::Address;

const NAME_BYTES_MAX: usize = 32;
const REASON_BYTES_MAX: usize = 200;

extern "C" {
    fn dsn_set_failure(reason: *const u8, len: u32);
    fn dsn_emit(name: *const u8);
    fn dsn_emit_number(field: *const u8, number: u64);
    fn dsn_emit_text(field: *const u8, text: *const u8, len: u32);
    fn dsn_emit_address(field: *const u8, address: &Address);
    fn dsn_emit_token(field: *const u8, token: &Token);
    fn dsn_emit_amount_bytes(field: *const u8, little_endian: &[u8; 16]);
    fn dsn_debug_text(line: *const u8, len: u32);
    fn dsn_debug_number(label: *const u8, number: u64);
}

/// With a zero at the end.
fn c_name(name: &str) -> [u8; NAME_BYTES_MAX + 1] {
    let mut bytes = [0; NAME_BYTES_MAX + 1];
    assert!(name.len() <= NAME_BYTES_MAX, "the name of an event or a field has at most 32 bytes");
    bytes[..NAME_BYTES_MAX][..name.len()].copy_from_slice(name.as_bytes());
    bytes
}

/// Ends the callback and undoes its writes, withdrawals and events. The user sees the reason.
#[doc(alias("dsn_fail", "dsn_set_failure"))]
pub fn fail(reason: &str) -> ! {
    unsafe { dsn_set_failure(reason.as_ptr(), reason.len() as u32) };
    #[cfg(target_arch = "wasm32")]
    core::arch::wasm32::unreachable();
    #[cfg(not(target_arch = "wasm32"))]
    {
        // Unlike `panic!`, this collects no backtrace, which would slow a test with many failures.
        std::eprintln!("failed: {reason}");
        std::panic::resume_unwind(std::boxed::Box::new(std::string::String::from(reason)))
    }
}

/// As many bytes of the parts as fit before a final zero, and their number.
fn joined(parts: &[&str]) -> ([u8; REASON_BYTES_MAX + 1], usize) {
    let (mut bytes, mut len) = ([0; REASON_BYTES_MAX + 1], 0);
    for byte in parts.iter().flat_map(|part| part.bytes()).take(REASON_BYTES_MAX) {
        bytes[len] = byte;
        len += 1;
    }
    (bytes, len)
}

/// [`fail`] with the concatenation, without a heap.
pub(crate) fn fail_with_parts(parts: &[&str]) -> ! {
    let (bytes, len) = joined(parts);
    let valid = core::str::from_utf8(&bytes[..len]).map_or_else(|error| error.valid_up_to(), str::len);
    fail(unsafe { core::str::from_utf8_unchecked(&bytes[..valid]) })
}

/// A text from the C library: ASCII that ends with a zero.
pub(crate) unsafe fn c_text<'a>(text: *const u8) -> &'a str {
    let mut len = 0;
    // Volatile, because the compiler would otherwise call strlen, which a kernel lacks.
    while text.add(len).read_volatile() != 0 {
        len += 1;
    }
    core::str::from_utf8_unchecked(core::slice::from_raw_parts(text, len))
}

/// [`fail`] for such a text.
pub(crate) unsafe fn fail_with(reason: *const u8) -> ! {
    fail(c_text(reason))
}

/// The same, unless the reason is null.
pub(crate) unsafe fn fail_if_problem(reason: *const u8) {
    if !reason.is_null() {
        fail_with(reason)
    }
}

/// Calls [`fail`] unless the condition holds.
#[doc(alias = "dsn_require")]
pub fn require(condition: bool, reason: &str) {
    if !condition {
        fail(reason)
    }
}

/// A line for the author. It is public, and stays in the outcome after a failure.
#[doc(alias("dsn_debug", "dsn_debug_text"))]
pub fn debug(line: &str) {
    unsafe { dsn_debug_text(line.as_ptr(), line.len() as u32) }
}

/// The line "LABEL NUMBER", for an application without `format!`. The label is cut after 200 bytes.
#[doc(alias = "dsn_debug_number")]
pub fn debug_number(label: &str, number: u64) {
    unsafe { dsn_debug_number(joined(&[label]).0.as_ptr(), number) }
}

/// The event that was begun last. Names of events and fields have at most 32 bytes.
pub struct Event(());

/// Begins an event: `emit("payment").address("to", &to).number("amount", 5);`
#[doc(alias = "dsn_emit")]
pub fn emit(name: &str) -> Event {
    unsafe { dsn_emit(c_name(name).as_ptr()) };
    Event(())
}

impl Event {
    /// Adds a field, as the other methods do.
    #[doc(alias = "dsn_emit_number")]
    pub fn number(self, field: &str, number: u64) -> Event {
        unsafe { dsn_emit_number(c_name(field).as_ptr(), number) };
        self
    }

    #[doc(alias = "dsn_emit_text")]
    pub fn text(self, field: &str, value: &str) -> Event {
        unsafe { dsn_emit_text(c_name(field).as_ptr(), value.as_ptr(), value.len() as u32) };
        self
    }

    /// Users find the outcome by this address.
    #[doc(alias = "dsn_emit_address")]
    pub fn address(self, field: &str, address: &Address) -> Event {
        unsafe { dsn_emit_address(c_name(field).as_ptr(), address) };
        self
    }

    #[doc(alias = "dsn_emit_token")]
    pub fn token(self, field: &str, token: &Token) -> Event {
        unsafe { dsn_emit_token(c_name(field).as_ptr(), token) };
        self
    }

    /// Of a token.
    #[doc(alias("dsn_emit_amount", "dsn_emit_amount_bytes"))]
    pub fn amount(self, field: &str, amount: u128) -> Event {
        unsafe { dsn_emit_amount_bytes(c_name(field).as_ptr(), &amount.to_le_bytes()) };
        self
    }
}
