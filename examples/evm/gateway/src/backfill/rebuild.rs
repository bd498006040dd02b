//! Rebuilds a gap's blocks by executing the ordered pre-blocks again.
//!
//! That needs the state before the gap, and the sequencer has only its newest. A key that the gap changed, and no known
//! block before it, is assumed to have been zero. That holds unless the setup file wrote it, or the history lacks
//! earlier blocks. Further passes therefore derive such values from the state after the gap. A wrong assumption is
//! safe, because the last block then has another hash.
//!
//! Deposits, new settings and direct messages come from L1, and are in no pre-block. A gap that has one needs another
//! gateway.

use super::Gap;
use super::levels::{Kernel, levels};
use crate::Gateway;
use crate::error::{Code, Error, Result};
use crate::follower::retry;
use crate::history::History;
use crate::state::StateAt;
use alloy_primitives::{B256, Bytes, U256};
use evm_chain::block::Block;
use evm_chain::storage::{Account, Key, Storage, StorageError, VERSION_2_PATH, VERSION_3_PATH};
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
    /// The block after the gap.
    child: Block,
}

pub fn rebuild(gateway: &Arc<Gateway>, gap: &Gap, scratch: &Path) -> Result<()> {
    let task = {
        let snapshot = gateway.history.snapshot()?;
        let known = if *gap.start() > 1 { snapshot.last_preblock(gap.start() - 1)? } else { None };
        let (start, preblock) = match known {
            Some((number, preblock)) if number > 0 => (snapshot.block(number)?, preblock),
            _ => (Block::genesis(&gateway.config), 0),
        };
        Task { gateway, scratch, start, preblock, child: snapshot.block(gap.end() + 1)? }
    };
    let outcome = task.run();
    let _ = std::fs::remove_dir_all(scratch);
    outcome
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
        Err(Code::Default.error(
            "they give other blocks, probably because these have a deposit or a direct message; \
             name a gateway that has them in --peer",
        ))
    }

    /// The value after the gap.
    fn end_value(&self, key: Key) -> Result<Bytes> {
        match self.child.changes.binary_search_by_key(&key, |change| change.key) {
            Ok(index) => Ok(self.child.changes[index].old.clone()),
            Err(_) => Handle::current().block_on(StateAt::new(self.gateway, self.child.header.clone()).read(key)),
        }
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

    /// False if the pre-blocks up to the time of the gap's end make too few blocks.
    fn execute(&self) -> Result<bool> {
        let Task { gateway, start, child, .. } = self.task;
        let first_block = |path| Handle::current().block_on(retry(|| gateway.sequencer.version_from(path)));
        let (version_2_from, version_3_from) = (first_block(VERSION_2_PATH)?, first_block(VERSION_3_PATH)?);
        let mut kernel =
            Kernel { config: &gateway.config, head: start.header.clone(), version_2_from, version_3_from, parts: None };
        loop {
            let read = || Handle::current().block_on(gateway.sequencer.preblocks(self.progress.get().1));
            let preblocks = (1..READ_ATTEMPTS).fold(read(), |result, _| {
                result.or_else(|_| {
                    std::thread::sleep(std::time::Duration::from_secs(1));
                    read()
                })
            })?;
            if preblocks.is_empty() {
                return Ok(false);
            }
            for preblock in preblocks {
                let seconds = preblock.timestamp / 1000;
                if seconds > child.header.timestamp {
                    return Ok(false);
                }
                for level in levels(&preblock.transactions) {
                    let mut messages = level.into_iter();
                    while messages.len() > 0 {
                        let block = kernel.run(self, seconds, &mut messages);
                        if let Some(block) = self.failure.take().map_or(block, Err)? {
                            self.rebuilt.append(&block, None)?;
                        }
                        if kernel.head.number + 1 == child.header.number {
                            return Ok(true);
                        }
                    }
                }
                self.progress.set((kernel.head.number, self.progress.get().1 + 1));
            }
        }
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
