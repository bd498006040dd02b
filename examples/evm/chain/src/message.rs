//! The external messages that the kernel takes.

/// Tezos' limit, without the byte that marks a message as external.
pub const MESSAGE_BYTES: usize = 4095;

// These are transaction types that Ethereum does not use.
const FIRST_PART: u8 = 0x70;
const NEXT_PART: u8 = 0x71;
const LAST_PART: u8 = 0x72;
pub const FORCED: u8 = 0x73;
pub const TICK: u8 = 0x7f;

#[derive(Debug, PartialEq)]
pub enum Message<'a> {
    /// A whole signed transaction.
    Transaction(&'a [u8]),
    FirstPart(&'a [u8]),
    NextPart(&'a [u8]),
    LastPart(&'a [u8]),
    /// A whole signed transaction, whose fee a deposit has paid.
    Forced(&'a [u8]),
    /// Asks for a block, even if it is empty.
    Tick,
}

impl<'a> Message<'a> {
    pub fn parse(bytes: &'a [u8]) -> Self {
        match bytes {
            [FIRST_PART, part @ ..] => Self::FirstPart(part),
            [NEXT_PART, part @ ..] => Self::NextPart(part),
            [LAST_PART, part @ ..] => Self::LastPart(part),
            [FORCED, raw @ ..] => Self::Forced(raw),
            [TICK] => Self::Tick,
            _ => Self::Transaction(bytes),
        }
    }
}

/// The messages that carry a signed transaction.
pub fn split(transaction: &[u8]) -> Vec<Vec<u8>> {
    if transaction.len() <= MESSAGE_BYTES {
        return vec![transaction.to_vec()];
    }
    let parts = transaction.chunks(MESSAGE_BYTES - 1);
    let last = parts.len() - 1;
    let tag = |index| match index {
        0 => FIRST_PART,
        _ if index == last => LAST_PART,
        _ => NEXT_PART,
    };
    parts.enumerate().map(|(index, part)| [&[tag(index)], part].concat()).collect()
}
