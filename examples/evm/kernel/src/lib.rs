//! A plain Tezos kernel that runs an EVM chain. It knows nothing of DSN.
//!
//! **This is an unaudited example, and must not hold value.**
//!
//! A run first executes messages in memory, and then writes one block. Wherever the machine stops it, the next run
//! has all of that block or none.

mod blocks;
mod clock;
mod host;
mod inbox;
mod micheline;
mod outbox;
mod parts;
mod setup;
#[cfg(test)]
mod tests;
mod upgrade;

use evm_chain::block::{Block, Head};
use evm_chain::builder::Builder;
use evm_chain::config::Config;
use evm_chain::fees::{Fees, Version};
use evm_chain::message::Message;
use evm_chain::storage::Storage;
use evm_chain::transaction::{Refusal, Transaction};
pub use host::Host;
use host::HostStorage;
use inbox::Input;
use upgrade::Moment;

/// An invalid transaction uses no gas, so this limit bounds the work of refusing them.
const MESSAGES_PER_RUN: usize = 500;

/// The block that a run makes.
struct Run<'a, H> {
    host: &'a H,
    config: &'a Config,
    deposit_count: u64,
    builder: Builder<'a>,
    wants_block: bool,
    takes_transactions: bool,
}

impl<H: Host> Run<'_, H> {
    fn read_inbox(&mut self) {
        let mut count = 0;
        while let Some(message) = self.host.next_message() {
            if let Err(Refusal(reason)) = self.take(&message) {
                self.host.debug(&format!("refused: {reason}\n"));
            }
            if inbox::own_transfer(self.host, &message).is_some() {
                self.advance_upgrade(Moment::AfterTransfer);
            }
            count += 1;
            if self.takes_transactions && (self.builder.is_full() || count == MESSAGES_PER_RUN) {
                if self.host.ask_for_reboot() {
                    // The block carries the level's time to the next run.
                    self.wants_block = true;
                    return;
                }
                // Tezos drops what the level's last run leaves unread. A sender can repeat a transaction, but a
                // deposit would be lost.
                self.takes_transactions = false;
            }
        }
    }

    fn advance_upgrade(&self, moment: Moment) {
        if let Err(reason) = upgrade::advance(self.host, self.builder.header().timestamp, moment) {
            self.host.debug(&format!("refused: {reason}\n"));
        }
    }

    fn take(&mut self, message: &[u8]) -> Result<(), Refusal> {
        match inbox::parse(self.host, self.config, message).map_err(|reason| Refusal(reason.into()))? {
            Input::Time(seconds) => {
                self.builder.advance_time(seconds);
                self.advance_upgrade(Moment::StartOfLevel);
            }
            Input::Deposit { receiver, mutez, signer_tag } => {
                self.builder.deposit(self.deposit_count, receiver, mutez)?;
                self.deposit_count += 1;
                if let Some(tag) = signer_tag {
                    self.builder.show_kind(tag)?;
                }
            }
            Input::Upgrade(root) => {
                upgrade::announce(self.host, root, self.builder.header().timestamp).map_err(Refusal)?
            }
            Input::CancelUpgrade => upgrade::cancel(self.host),
            Input::Settings(settings) => self.builder.change_settings(settings)?,
            Input::External(message) if self.takes_transactions => self.take_external(message)?,
            Input::External(_) | Input::Other => {}
        }
        Ok(())
    }

    fn take_external(&mut self, message: Message) -> Result<(), Refusal> {
        match message {
            Message::Transaction(raw) => self.execute(raw.to_vec())?,
            Message::FirstPart(part) => parts::begin(self.host, part),
            Message::NextPart(part) => parts::append(self.host, part)?,
            Message::LastPart(part) => self.execute(parts::finish(self.host, part)?)?,
            Message::Forced(raw) => drop(self.builder.force(raw.to_vec().into())?),
            Message::Tick => self.wants_block = true,
        }
        Ok(())
    }

    fn execute(&mut self, raw: Vec<u8>) -> Result<(), Refusal> {
        self.builder.execute(Transaction::decode(raw.into(), self.config)?)
    }
}

/// Reads messages until the inbox ends or the block is full. A gateway rebuilds blocks with this function, so it may
/// read the chain's state only from `storage`.
pub fn next_block(
    host: &impl Host,
    storage: &dyn Storage,
    config: &Config,
    head: &Head,
    version: Version,
) -> Result<Option<Block>, String> {
    let builder = Builder::new(storage, config, &head.header, version).map_err(|error| error.0)?;

    let deposit_count = head.deposit_count;
    let mut run = Run { host, config, deposit_count, builder, wants_block: false, takes_transactions: true };
    run.read_inbox();
    if !run.wants_block && run.builder.is_empty() {
        return Ok(None);
    }
    clock::count_block(host, run.builder.header().timestamp, run.builder.work());
    Ok(Some(run.builder.finish()))
}

fn run(host: &impl Host) -> Result<(), String> {
    let config = &Config::parse(Config::PATHS.map(|path| host.read(path)))?;
    let head = blocks::recover(host, config)?;
    if head.header.number == 0 {
        setup::check(host, config)?;
    }
    let held = Fees::recorded(&head.header, config).held_withdrawals();
    clock::count_sent(host, head.header.timestamp, outbox::send(host, held));

    if let Some(block) = next_block(host, &HostStorage(host), config, &head, Version::NEWEST)? {
        blocks::write(host, config, head, &block);
        if held > 0 || block.withdrawals().next().is_some() {
            // The next run sends those that are due.
            host.ask_for_reboot();
        }
    }
    Ok(())
}

pub fn entry(_: &mut impl tezos_smart_rollup::host::Runtime) {
    if let Err(reason) = run(&host::Tezos) {
        host::Tezos.debug(&format!("cannot run: {reason}\n"));
    }
}

tezos_smart_rollup::kernel_entry!(entry);
