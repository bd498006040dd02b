//! As much of Tezos' binary Micheline as deposits, upgrades and withdrawals need.

use evm_chain::config::Contract;

type Result<T> = std::result::Result<T, &'static str>;

pub const LEFT: &[u8] = &[5, 5];
pub const RIGHT: &[u8] = &[5, 8];
pub const PAIR: &[u8] = &[7, 7];
const UNIT: &[u8] = &[3, 11];
const UNIT_TYPE: &[u8] = &[3, 108];
const TICKET: &[u8] = &[9, 157];
const INT: &[u8] = &[0];
const STRING: &[u8] = &[1];
const BYTES: &[u8] = &[10];

/// The first byte of an outbox message that lists contract calls.
const BATCH: &[u8] = &[0];

const UNEXPECTED: &str = "the parameter has another type";

fn address(contract: &Contract) -> Vec<u8> {
    [&[1], contract.as_slice(), &[0]].concat()
}

pub struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub fn new(rest: &'a [u8]) -> Self {
        Self { rest }
    }

    pub fn rest(&self) -> &'a [u8] {
        self.rest
    }

    fn take(&mut self, len: usize) -> Result<&'a [u8]> {
        let taken = self.rest.get(..len).ok_or(UNEXPECTED)?;
        self.rest = &self.rest[len..];
        Ok(taken)
    }

    /// Skips the tag if it comes next.
    pub fn accept(&mut self, tag: &[u8]) -> bool {
        self.rest.starts_with(tag) && self.take(tag.len()).is_ok()
    }

    pub fn expect(&mut self, tag: &[u8]) -> Result<()> {
        self.accept(tag).then_some(()).ok_or(UNEXPECTED)
    }

    fn sized(&mut self, tag: &[u8]) -> Result<&'a [u8]> {
        self.expect(tag)?;
        let len = self.take(4)?.try_into().map_err(|_| UNEXPECTED)?;
        self.take(u32::from_be_bytes(len) as usize)
    }

    pub fn bytes(&mut self) -> Result<&'a [u8]> {
        self.sized(BYTES)
    }

    /// The first byte has the lowest 6 bits and each further one 7. Bit 7 says that another byte follows.
    fn nat(&mut self) -> Result<u64> {
        self.expect(INT)?;
        let mut byte = self.take(1)?[0];
        let mut value = u64::from(byte & 0x3f);
        for shift in (6..62).step_by(7) {
            if byte < 0x80 {
                break;
            }
            byte = self.take(1)?[0];
            value |= u64::from(byte & 0x7f) << shift;
        }
        (byte < 0x80).then_some(value).ok_or("the amount is too large")
    }

    /// The amount of a `ticket unit`, which L1 sends as `Pair TICKETER (Pair Unit AMOUNT)`.
    pub fn ticket(&mut self, ticketer: &Contract) -> Result<u64> {
        self.expect(PAIR)?;
        if self.bytes()? != address(ticketer) {
            return Err("the ticket is of another contract");
        }
        self.expect(PAIR)?;
        self.expect(UNIT)?;
        self.nat()
    }
}

fn sized(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_be_bytes(), bytes].concat()
}

fn nat(value: u64) -> Vec<u8> {
    let mut bytes = vec![value as u8 & 0x3f];
    let mut rest = value >> 6;
    while rest > 0 {
        let last = bytes.len() - 1;
        bytes[last] |= 0x80;
        bytes.push(rest as u8 & 0x7f);
        rest >>= 7;
    }
    [INT, &bytes].concat()
}

/// The outbox message that calls the ticketer's `withdraw` with
/// `Pair NUMBER (Pair RECEIVER (Ticket TICKETER unit Unit AMOUNT))`.
pub fn withdrawal(ticketer: &Contract, number: u64, receiver: &str, amount: u64) -> Vec<u8> {
    let contract = address(ticketer);
    let arguments = [BYTES, &sized(&contract), UNIT_TYPE, UNIT, &nat(amount)].concat();
    let no_annotations = sized(b"");
    let ticket = [TICKET, &sized(&arguments), &no_annotations].concat();
    let parameter = [PAIR, &nat(number), PAIR, STRING, &sized(receiver.as_bytes()), &ticket].concat();
    let call = [parameter, contract, sized(b"withdraw")].concat();

    [BATCH, &sized(&call)].concat()
}
