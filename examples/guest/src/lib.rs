//! A ledger for one kind of ticket. It is a plain Tezos kernel, and knows nothing of DSN.
//!
//! The rollup's type is `or (pair string (ticket unit)) bytes`. It takes these messages:
//!
//! | Message | Effect |
//! |---|---|
//! | the transfer `Left (Pair ACCOUNT TICKET)` | Credits a ticket of the contract in `/config/ticketer`. A space and any memo may follow ACCOUNT. |
//! | the transfer `Right HASH` | From the contract in `/config/admin`: installs the kernel with that root page. |
//! | the external message `pay FROM TO AMOUNT` | Moves an amount between two accounts. |
//! | the external message `withdraw FROM ADDRESS AMOUNT` | Calls the ticketer's `withdraw` with `Pair ADDRESS TICKET`. |
//!
//! **It is an example, and must not hold value.** It does not check:
//!
//! - Signatures or nonces. Anyone can spend from any account, and repeat any message.
//! - Which rollup an external message is for, or whether its sender pays for the work.
//! - That a withdrawal's address exists. L1 would refuse the call, and the tickets would be lost.
//! - Whether it could return a deposit that it refuses. It keeps the ticket.
//! - Its ticks. It reads a whole level in one run, which a full inbox could make too long.

mod ledger;
mod micheline;
mod upgrade;

use micheline::Reader;
use tezos_smart_rollup::core_unsafe::smart_rollup_core::{ReadInputMessageInfo, SmartRollupCore};
use tezos_smart_rollup::core_unsafe::MAX_INPUT_MESSAGE_SIZE;
use tezos_smart_rollup::host::Runtime;
use tezos_smart_rollup::storage::path::RefPath;

/// The error says why a message is refused.
type Result<T> = core::result::Result<T, &'static str>;

/// The hash in a KT1 address.
type Contract = [u8; 20];

const INTERNAL: u8 = 0;
const EXTERNAL: u8 = 1;
const TRANSFER: u8 = 0;

/// A transfer ends with its sender, the account that signed the operation, and the rollup.
const ROUTE_BYTES: usize = 20 + 21 + 20;

const ADMIN: RefPath = RefPath::assert_from(b"/config/admin");
const TICKETER: RefPath = RefPath::assert_from(b"/config/ticketer");

fn configured(host: &impl Runtime, path: &RefPath) -> Result<Contract> {
    let mut contract = Contract::default();
    match host.store_read_slice(path, 0, &mut contract) {
        Ok(len) if len == contract.len() => Ok(contract),
        _ => Err("/config lacks a contract"),
    }
}

fn take_transfer(host: &mut impl Runtime, transfer: &[u8]) -> Result<()> {
    let (parameter, route) = transfer.split_at(transfer.len().saturating_sub(ROUTE_BYTES));
    if !route.ends_with(&host.reveal_metadata().raw_rollup_address) {
        return Ok(()); // All rollups share one inbox.
    }
    let mut reader = Reader::new(parameter);
    if reader.accept(micheline::RIGHT) {
        if !route.starts_with(&configured(host, &ADMIN)?) {
            return Err("only the admin may upgrade");
        }
        return upgrade::install(host, reader.bytes()?);
    }
    reader.expect(micheline::LEFT)?;
    reader.expect(micheline::PAIR)?;
    let account = reader.string()?.split(' ').next().unwrap_or_default();
    let amount = reader.ticket(&configured(host, &TICKETER)?)?;
    ledger::deposit(host, account, amount)
}

fn take_command(host: &mut impl Runtime, command: &[u8]) -> Result<()> {
    let amount = |word: &str| word.parse::<u64>().map_err(|_| "the amount is no number");
    let text = core::str::from_utf8(command).unwrap_or_default();

    match text.split(' ').collect::<Vec<_>>()[..] {
        ["pay", from, to, word] => ledger::pay(host, from, to, amount(word)?),
        ["withdraw", from, address, word] => {
            let ticketer = configured(host, &TICKETER)?;
            ledger::withdraw(host, &ticketer, from, address, amount(word)?)
        }
        _ => Err("expected `pay FROM TO AMOUNT` or `withdraw FROM ADDRESS AMOUNT`"),
    }
}

/// `Runtime::read_input` does the same, but needs the crate's default features.
fn next_message<'a>(host: &impl SmartRollupCore, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
    let mut info = ReadInputMessageInfo { level: 0, id: 0 };
    // SAFETY: the host writes only to `info`, and at most `buffer.len()` bytes to `buffer`.
    let len = unsafe { host.read_input(&mut info, buffer.as_mut_ptr(), buffer.len()) };
    (len > 0).then(|| &buffer[..len as usize])
}

pub fn run(host: &mut impl SmartRollupCore) {
    let mut buffer = vec![0; MAX_INPUT_MESSAGE_SIZE];

    while let Some(message) = next_message(host, &mut buffer) {
        let result = match message {
            [INTERNAL, TRANSFER, transfer @ ..] => take_transfer(host, transfer),
            [EXTERNAL, command @ ..] => take_command(host, command),
            _ => Ok(()),
        };
        if let Err(reason) = result {
            Runtime::write_debug(host, &format!("refused: {reason}\n"));
        }
    }
}

tezos_smart_rollup::kernel_entry!(run);
