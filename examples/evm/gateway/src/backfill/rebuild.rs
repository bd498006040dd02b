//! Rebuilds a gap's blocks by executing the ordered pre-blocks and L1's messages again.
//!
//! That needs the state before the gap, and the sequencer has only its newest. A key that the gap changed, and no known
//! block before it, is assumed to have been zero. That holds unless the setup file wrote it, or the history lacks
//! earlier blocks. Further passes therefore derive such values from the state after the gap. A wrong assumption is
//! safe, because the last block then has another hash.

use super::bridge_log::BridgeLog;
use super::levels::levels;
use super::machine::Kernel;
use super::{Gap, OTHER_SOURCES};
use crate::Gateway;
use crate::error::{Code, Error, Result};
use crate::follower::retry;
use crate::history::History;
use crate::sequencer::Preblock;
use crate::state::StateAt;
use alloy_primitives::{B256, Bytes, U256};
use evm_chain::block::{Block, Head};
use evm_chain::fees::Version;
use evm_chain::storage::{Account, Key, Storage, StorageError};
use revm::bytecode::eip7702::EIP7702_MAGIC_BYTES;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use tokio::runtime::Handle;

/// More than any sender can spend.
const RICH: U256 = U256::from_limbs([0, 0, 1, 0]);

/// The sequencer can be busy for a moment, and a long rebuild should not begin again for that.
const READ_ATTEMPTS: u32 = 4;

/// Bounds the memory of a long rebuild. Further passes cannot correct the assumptions beyond it.
const ASSUMED_MAX: usize = 200_000;

type Values = BTreeMap<Key, Bytes>;

struct Task<'a> {
    gateway: &'a Arc<Gateway>,
    scratch: &'a Path,
    /// The block after which it begins, and that block's pre-block.
    start: Block,
    preblock: u64,
    /// The wrapper's time, and the count of deposits, after that pre-block.
    seconds: u64,
    deposit_count: u64,
    log: BridgeLog<'a>,
    /// The block after the gap.
    child: Block,
}

pub fn rebuild(gateway: &Arc<Gateway>, gap: &Gap, scratch: &Path) -> Result<()> {
    let task = {
        let mut log = BridgeLog::read(&gateway.sequencer)?;
        let (start, preblock) = find_start(gateway, gap, &log)?;
        let mut seconds = start.header.timestamp;
        if preblock > 0
            && let Some(last) = read_preblocks(gateway, preblock - 1)?.first()
        {
            log.skip_to(preblock, last.delayed);
            seconds = seconds.max(if last.transactions.is_empty() { 0 } else { last.timestamp / 1000 });
        }
        let snapshot = gateway.history.snapshot()?;
        let deposit_count = snapshot.deposit_count(start.header.number)?;
        Task { gateway, scratch, start, preblock, seconds, deposit_count, log, child: snapshot.block(gap.end() + 1)? }
    };
    let outcome = task.run();
    let _ = std::fs::remove_dir_all(scratch);
    outcome
}

/// A block before the gap that ends a pre-block, and that pre-block.
fn find_start(gateway: &Gateway, gap: &Gap, log: &BridgeLog) -> Result<(Block, u64)> {
    let (snapshot, mut below) = (gateway.history.snapshot()?, *gap.start());
    while below > 1
        && let Some((number, preblock)) = snapshot.last_preblock(below - 1)?.filter(|(number, _)| *number > 0)
    {
        // The history does not say whether such a block came before the forced items or after them.
        if !log.forces_after(preblock) {
            return Ok((snapshot.block(number)?, preblock));
        }
        below = number;
    }
    Ok((Block::genesis(&gateway.config), 0))
}

fn read_preblocks(gateway: &Gateway, after: u64) -> Result<Vec<Preblock>> {
    let read = || Handle::current().block_on(gateway.sequencer.preblocks(after));
    (1..READ_ATTEMPTS).fold(read(), |result, _| {
        result.or_else(|_| {
            std::thread::sleep(std::time::Duration::from_secs(1));
            read()
        })
    })
}

impl Task<'_> {
    fn run(&self) -> Result<()> {
        let mut assumed = Values::new();
        for number in 1..=3 {
            let pass = Pass::new(self, std::mem::take(&mut assumed))?;
            let is_complete = pass.execute()?;
            if is_complete && pass.store()? {
                // The rebuild of a later gap can begin there.
                let (number, preblock) = pass.progress.get();
                self.gateway.history.note_preblock(number, preblock)?;
                return Ok(());
            }
            assumed = match number {
                1 => pass.with_rich_senders()?,
                2 if is_complete => pass.corrected()?,
                _ => break,
            };
            if assumed.is_empty() {
                break;
            }
        }
        Err(Code::Default.error(format!("they give other blocks; {OTHER_SOURCES}")))
    }

    /// The value after the gap.
    fn end_value(&self, key: Key) -> Result<Bytes> {
        match self.child.changes.binary_search_by_key(&key, |change| change.key) {
            Ok(index) => Ok(self.child.changes[index].old.clone()),
            Err(_) => Handle::current().block_on(StateAt::new(self.gateway, self.child.header.clone()).read(key)),
        }
    }
}

/// Why a pass gives the kernel no further level.
enum Stop {
    /// It has reached the gap's last block, or the time of the next one.
    Ended,
    Failed(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

/// One execution of the pre-blocks.
struct Pass<'a> {
    task: &'a Task<'a>,
    rebuilt: History,
    /// The newest block after the last finished pre-block, and that pre-block.
    progress: Cell<(u64, u64)>,
    /// The values at the start that are not certain.
    assumed: RefCell<Values>,
    /// Of the accounts that existed at the start.
    code_hashes: RefCell<BTreeSet<B256>>,
    /// Why a read failed. The builder takes that for an invalid transaction.
    failure: Cell<Option<Error>>,
}

impl<'a> Pass<'a> {
    fn new(task: &'a Task, assumed: Values) -> Result<Self> {
        let _ = std::fs::remove_dir_all(task.scratch);
        let rebuilt = History::open(task.scratch, task.gateway.history.limits, &task.start)?;
        let progress = Cell::new((task.start.header.number, task.preblock));
        Ok(Self {
            task,
            rebuilt,
            progress,
            assumed: assumed.into(),
            code_hashes: RefCell::default(),
            failure: Cell::new(None),
        })
    }

    /// False if the messages up to the time of the gap's end make too few blocks.
    fn execute(&self) -> Result<bool> {
        let Task { gateway, start, seconds, deposit_count, log, .. } = self.task;
        let first_block = |path| Handle::current().block_on(retry(|| gateway.sequencer.version_from(path)));
        let versions = Version::PATHS.into_iter().map(|(version, path)| Ok((version, first_block(path)?)));
        let versions = versions.collect::<Result<_>>()?;
        let head =
            Head { header: start.header.clone(), deposit_count: *deposit_count, ..Head::genesis(&gateway.config) };
        let mut kernel = Kernel::new(&gateway.config, head, versions, log.rollup, *seconds);
        match self.feed(&mut kernel, &mut log.clone()) {
            Err(Stop::Failed(error)) => Err(error),
            Ok(()) | Err(Stop::Ended) => Ok(kernel.head.header.number + 1 == self.task.child.header.number),
        }
    }

    /// Gives the kernel its levels in the wrapper's order, until there is no further pre-block.
    fn feed(&self, kernel: &mut Kernel, log: &mut BridgeLog) -> std::result::Result<(), Stop> {
        let (mut index, mut preblocks) = (self.task.preblock, Vec::new().into_iter());
        loop {
            self.feed_items(kernel, log.forced_before(index + 1), log, None)?;
            if preblocks.len() == 0 {
                preblocks = read_preblocks(self.task.gateway, index)?.into_iter();
            }
            let Some(preblock) = preblocks.next() else { return Ok(()) };
            index += 1;
            let seconds = preblock.timestamp / 1000;
            self.feed_items(kernel, preblock.delayed, log, Some(seconds))?;
            let mut position = 0;
            loop {
                let forced = log.forced_inside(index, &preblock);
                let end = forced.map_or(usize::MAX, |(place, _)| place).clamp(position, preblock.transactions.len());
                for level in levels(&preblock.transactions[position..end]) {
                    kernel.begin_level(seconds, level.into_iter().map(|external| [&[1], external].concat()));
                    self.run_level(kernel)?;
                }
                let Some((_, last)) = forced else { break };
                self.feed_items(kernel, last, log, None)?;
                position = end;
            }
            self.progress.set((kernel.head.header.number, index));
        }
    }

    /// Those up to `last`, each in a level of its own. `ordered_at` is the time of the pre-block that orders them.
    fn feed_items(
        &self,
        kernel: &mut Kernel,
        last: u64,
        log: &mut BridgeLog,
        ordered_at: Option<u64>,
    ) -> std::result::Result<(), Stop> {
        while let Some(item) = log.next_item(last, ordered_at)? {
            kernel.begin_level(item.seconds, item.messages);
            self.run_level(kernel)?;
        }
        Ok(())
    }

    fn run_level(&self, kernel: &mut Kernel) -> std::result::Result<(), Stop> {
        let child = &self.task.child.header;
        if kernel.seconds > child.timestamp {
            return Err(Stop::Ended);
        }
        while kernel.has_messages() {
            let block = kernel.run(self);
            if let Some(block) = self.failure.take().map_or(block, Err)? {
                self.rebuilt.append(&block, None)?;
            }
            if kernel.head.header.number + 1 == child.number {
                return Err(Stop::Ended);
            }
        }
        Ok(())
    }

    /// Moves the blocks into the gateway's history. False if they are not the missing ones.
    fn store(&self) -> Result<bool> {
        let rebuilt = self.rebuilt.snapshot()?;
        if rebuilt.header(rebuilt.newest)?.hash_slow() != self.task.child.header.parent_hash {
            return Ok(false);
        }
        for number in (rebuilt.oldest..=rebuilt.newest).rev() {
            if !self.task.gateway.history.fill(&rebuilt.block(number)?)? {
                break;
            }
        }
        Ok(true)
    }

    /// With these values no sender lacks funds, so the next pass executes the real transactions.
    fn with_rich_senders(&self) -> Result<Values> {
        let mut values = self.assumed.take();
        for (key, value) in values.iter_mut().filter(|(key, _)| matches!(key, Key::Account(_))) {
            let (start, end) = (Account::from_value(value), Account::from_value(&self.task.end_value(*key)?));
            let code = end.code_hash.map(|hash| self.task.end_value(Key::Code(hash))).transpose()?;
            if end.nonce > start.nonce && code.is_none_or(|code| code.starts_with(EIP7702_MAGIC_BYTES)) {
                *value = Account { balance: RICH, ..start }.to_value();
            }
        }
        Ok(values)
    }

    /// The values at the start that lead to the real ones at the end.
    fn corrected(&self) -> Result<Values> {
        let (mut values, rebuilt) = (self.assumed.take(), self.rebuilt.snapshot()?);
        for (&key, value) in &mut values {
            match rebuilt.last_change(key, 0..=u64::MAX)? {
                None => *value = self.task.end_value(key)?,
                Some(reached) if matches!(key, Key::Account(_)) => {
                    let end = self.task.end_value(key)?;
                    let [start, reached, end] = [&*value, &reached, &end].map(|value| Account::from_value(value));
                    let balance = start.balance.wrapping_add(end.balance).wrapping_sub(reached.balance);
                    *value = Account { balance, ..start }.to_value();
                }
                Some(_) => {}
            }
        }
        Ok(values)
    }

    fn value(&self, key: Key) -> Result<Bytes> {
        if let Some(value) = self.rebuilt.snapshot()?.last_change(key, 0..=u64::MAX)? {
            return Ok(value);
        }
        let value = self.start_value(key)?;
        if let Key::Account(_) = key {
            self.code_hashes.borrow_mut().extend(Account::from_value(&value).code_hash);
        }
        Ok(value)
    }

    fn start_value(&self, key: Key) -> Result<Bytes> {
        if let Some(value) = self.assumed.borrow().get(&key) {
            return Ok(value.clone());
        }
        let (gateway, start) = (self.task.gateway, self.task.start.header.number);
        let last_known = {
            let history = gateway.history.snapshot()?;
            if start >= history.oldest
                && let Some(value) = history.value(key, start, &history.segment(start)?)?
            {
                return Ok(value);
            }
            history.last_change(key, 0..=start)?
        };
        // Stored code does not say which block wrote it. It is new unless an account has had it.
        if let Key::Code(hash) = key
            && !self.code_hashes.borrow().contains(&hash)
        {
            return Ok(last_known.unwrap_or_default());
        }
        // Most slots are of contracts that the gap has created, and each would cost a request.
        if let Key::Slot(address, _) = key
            && let Some(account) = self.assumed.borrow().get(&Key::Account(address))
            && let Account { nonce: 0, code_hash: None, .. } = Account::from_value(account)
        {
            return Ok(last_known.unwrap_or_else(|| key.unpack(None).value));
        }
        let stored = Handle::current().block_on(retry(|| gateway.sequencer.stored(key)))?;
        if stored.written_in <= start {
            return Ok(stored.value);
        }
        let value = last_known.unwrap_or_else(|| key.unpack(None).value);
        if self.assumed.borrow().len() < ASSUMED_MAX {
            self.assumed.borrow_mut().insert(key, value.clone());
        }
        Ok(value)
    }
}

impl Storage for Pass<'_> {
    fn read(&self, key: Key) -> std::result::Result<Bytes, StorageError> {
        self.value(key).map_err(|error| {
            let message = error.message.clone();
            self.failure.set(Some(error));
            StorageError(message)
        })
    }
}
