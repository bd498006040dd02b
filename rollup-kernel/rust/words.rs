//! Reads the action of a wallet call, word by word.
use crate::outcome::fail;
use crate::token::{require_amount, Token};
use crate::wallet::{require_decimal, Address};

/// What is left of an action. A method that expects something fails the call with the cause if something else comes.
///
/// ```ignore
/// let mut words = call.words();
/// if words.take("pay") {
///     let mutez = words.number(6);
///     let receiver = words.expect("tez to").address();
///     words.end();
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Words<'a>(pub &'a str);

impl<'a> Words<'a> {
    /// Takes the text up to the next space, and that space. It is empty at the end.
    #[doc(alias = "dsn_take_word")]
    pub fn word(&mut self) -> &'a str {
        let (word, rest) = self.0.split_once(' ').unwrap_or((self.0, ""));
        self.0 = rest;
        word
    }

    /// Takes these words if they come next.
    #[doc(alias = "dsn_take")]
    pub fn take(&mut self, words: &str) -> bool {
        let rest = self.0.strip_prefix(words).and_then(|rest| if rest.is_empty() { Some(rest) } else { rest.strip_prefix(' ') });
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    /// Takes these words, which must come next.
    pub fn expect(&mut self, words: &str) -> &mut Self {
        if !self.take(words) {
            crate::outcome::fail_with_parts(&["expected \"", words, "\""])
        }
        self
    }

    /// "1.5" with 6 decimals is 1,500,000.
    #[doc(alias = "dsn_take_number")]
    pub fn number(&mut self, decimals: u32) -> u64 {
        require_decimal(self.word(), decimals)
    }

    /// An amount of a token, in digits.
    #[doc(alias = "dsn_take_amount")]
    pub fn amount(&mut self) -> u128 {
        require_amount(self.word())
    }

    /// `tz1...`, `KT1...` or `0x...`.
    #[doc(alias = "dsn_take_address")]
    pub fn address(&mut self) -> Address {
        Address::require(self.word())
    }

    /// `KT1...:7` or `KT1...:ticket:HEX`.
    #[doc(alias = "dsn_take_token")]
    pub fn token(&mut self) -> Token {
        Token::parse(self.word()).unwrap_or_else(|| fail("expected a token"))
    }

    /// Nothing must be left, because the user has signed those words too.
    pub fn end(self) {
        if !self.0.is_empty() {
            crate::outcome::fail_with_parts(&["expected the end of the action before \"", self.0, "\""])
        }
    }
}
