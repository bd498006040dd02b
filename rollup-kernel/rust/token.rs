//! FA2 tokens and tickets: docs/build/bridge.md#tokens. Amounts are in a token's smallest unit. The total of each token in the
//! rollup is below 2^120.
use crate::wallet::fail_on_number;
use crate::{pass, state, Bytes, Passed};

extern "C" {
    fn token_parse(ret_token: &mut Token, text: Passed) -> bool;
    fn token_text(ret_text: &mut [u8; 96], token: &Token) -> bool;
    fn dsn_deposited_token(ret_token: &mut Token, ret_amount: &mut [u8; 16]) -> bool;
    fn dsn_withdraw_token(address: &[u8; 22], token: &Token, amount: &[u8; 16]) -> bool;
    fn dsn_amount_mul_div(ret_quotient: &mut Amount, a: &Amount, b: &Amount, divisor: &Amount, rounding: Rounding) -> u32;
}

/// `dsn_amount`, little-endian.
#[repr(C, align(16))]
struct Amount([u8; 16]);

/// The 41 bytes of `common/wallet/token.h`.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub [u8; 41]);

impl Token {
    /// `KT1...:7` or `KT1...:ticket:HEX`.
    pub fn parse(text: &str) -> Option<Token> {
        let mut token = Token([0; 41]);
        unsafe { token_parse(&mut token, pass(&Bytes::of(text.as_bytes()))) }.then_some(token)
    }
}

impl core::fmt::Display for Token {
    fn fmt(&self, formatter: &mut core::fmt::Formatter) -> core::fmt::Result {
        let mut bytes = [0; 96];
        let is_token = unsafe { token_text(&mut bytes, self) };
        formatter.write_str(if is_token { unsafe { crate::outcome::c_text(bytes.as_ptr()) } } else { "no token" })
    }
}

/// An amount in digits. Anything else fails the call with the cause.
pub fn require_amount(text: &str) -> u128 {
    text.parse().ok().filter(|_| !text.starts_with('+')).unwrap_or_else(|| fail_on_number(text, 0))
}

/// Round against the user: down for what the user gets, and up for what the user pays.
#[repr(C)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rounding {
    Down,
    Up,
}

/// Why [`mul_div`] has no result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MulDivError {
    DivisionByZero,
    /// The rounded quotient is 2^128 or more.
    TooLarge,
}

/// `a * b / divisor`, for a price, a share or a swap. The product has 256 bits, so it cannot overflow.
#[doc(alias("dsn_mul_div", "dsn_amount_mul_div"))]
pub fn mul_div(a: u128, b: u128, divisor: u128, rounding: Rounding) -> Result<u128, MulDivError> {
    let [mut quotient, a, b, divisor] = [0, a, b, divisor].map(|number| Amount(number.to_le_bytes()));
    match unsafe { dsn_amount_mul_div(&mut quotient, &a, &b, &divisor, rounding) } {
        0 => Ok(u128::from_le_bytes(quotient.0)),
        1 => Err(MulDivError::DivisionByZero),
        _ => Err(MulDivError::TooLarge),
    }
}

/// As [`crate::withdraw`] does for tez. A token may be worthless, so charge for its withdrawal in tez.
#[doc(alias("withdraw_token", "dsn_withdraw_token"))]
pub fn withdraw(address: &[u8; 22], token: &Token, amount: u128) -> bool {
    unsafe { dsn_withdraw_token(address, token, &amount.to_le_bytes()) }
}

/// In a kernel of your own, during a deposit: its token and amount, or None for tez.
pub fn deposited() -> Option<(Token, u128)> {
    let (mut token, mut amount) = (Token([0; 41]), [0; 16]);
    let is_token = unsafe { dsn_deposited_token(&mut token, &mut amount) };
    is_token.then_some((token, u128::from_le_bytes(amount)))
}

/// An amount in the state, as 16 bytes big-endian; 0 when there is none.
#[doc(alias = "state_get_amount")]
pub fn get_amount(name: &str, key: &[u8]) -> u128 {
    let mut value = [0; 16];
    state::get(name, key, &mut value);
    u128::from_be_bytes(value)
}

/// Writes what [`get_amount`] reads.
#[doc(alias = "state_put_amount")]
pub fn put_amount(name: &str, key: &[u8], amount: u128) {
    state::put(name, key, &amount.to_be_bytes())
}

/// `struct dsn_deposit`.
#[repr(C, align(16))]
pub(crate) struct RawDeposit {
    pub amount: [u8; 16],
    pub receiver: Bytes,
    pub token: Token,
}
