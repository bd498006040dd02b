//! The newest blocks and their indexes, on disk. There is at least one block.
//!
//! Blocks with consecutive numbers form a *segment*, in which each is the parent of the next. Between two segments is a
//! *gap* of blocks that the kernel deleted before the gateway had read them. The follower changes the history's newest
//! end, and the backfill closes each gap from above.

mod base;
mod excerpt;
mod finalized;
mod snapshot;
mod whole;

use crate::error::{Code, Error, Result};
use alloy_consensus::{Header, Transaction as _};
use alloy_primitives::Address;
use alloy_rlp::Encodable;
use evm_chain::block::{Block, Executed};
use evm_chain::config::Config;
pub use excerpt::Excerpt;
pub use finalized::{contradiction, other_chain};
use redb::{Database, Durability, ReadableDatabase, ReadableTable, TableDefinition, TableHandle, WriteTransaction};
pub use snapshot::Snapshot;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};
pub use whole::WholeState;

/// A key of the state and a block's number; the old and the new value.
type ChangeKey = (&'static [u8], u64);
type ChangeValues = (&'static [u8], &'static [u8]);

const BLOCKS: TableDefinition<u64, &[u8]> = TableDefinition::new("blocks");
const NUMBERS: TableDefinition<[u8; 32], u64> = TableDefinition::new("block numbers by hash");
const PLACES: TableDefinition<[u8; 32], (u64, u32)> = TableDefinition::new("places of transactions by hash");
/// Of the pruned blocks it keeps each key's last change, because a rebuild needs the whole state.
const CHANGES: TableDefinition<ChangeKey, ChangeValues> = TableDefinition::new("changes");
const BYTES: TableDefinition<(), u64> = TableDefinition::new("size of all blocks");
const ORPHANS: TableDefinition<u64, ()> = TableDefinition::new("blocks whose parent is missing");
/// Blocks that were the sequencer's newest, each with a pre-block after which it was. A rebuild begins at one.
const PREBLOCKS: TableDefinition<u64, u64> = TableDefinition::new("pre-blocks by block number");
const ADDRESSES: TableDefinition<([u8; 20], u64), ()> = TableDefinition::new("blocks by address");
/// The blocks up to this number may be missing from `ADDRESSES`.
const UNINDEXED: TableDefinition<(), u64> = TableDefinition::new("newest block without addresses");
const CHAIN_ID: TableDefinition<(), u64> = TableDefinition::new("chain id");
const FINALIZED: TableDefinition<u64, ()> = TableDefinition::new("marks of finalized blocks");
/// Empty if the sequencer has not named it. There is no entry until a sequencer's chain was compared with the history.
const ROLLUP: TableDefinition<(), &str> = TableDefinition::new("address of the rollup");
const COMMITTEES: TableDefinition<(), u64> = TableDefinition::new("committees that the rollup has had");
const PRUNED_DEPOSITS: TableDefinition<(), u64> = TableDefinition::new("deposits up to the last pruned one");
const BASE: TableDefinition<&[u8], &[u8]> = TableDefinition::new("base");
const BASE_ANCHOR: TableDefinition<(), (u64, bool)> = TableDefinition::new("anchor of the base");

/// The number is the version of the format. Version 3 lacks the last two tables, and version 2 the four before them.
/// Version 1 has no gaps, and lacks five more.
pub const FILE: &str = "history-4.redb";
const EARLIER_FILES: [&str; 3] = ["history-3.redb", "history-2.redb", "history-1.redb"];

/// The operating system caches the file too, and can take that memory back.
const CACHE_BYTES: usize = 8 << 20;

/// A crash loses the blocks since the last sync, and the gateway reads them from the sequencer again.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);
const SYNC_BYTES: usize = 16 << 20;
/// As the size of a write, it makes a sync due.
const SYNC_NOW: usize = SYNC_BYTES + 1;

/// The follower waits while this much is indexed or pruned.
pub const STEP_BYTES: usize = 256 << 10;

/// The chain's limits keep a block below this.
const BLOCK_BYTES: u64 = 5_000_000;

/// What the operator allows the gateway to delete.
#[derive(Clone, Copy)]
pub struct Limits {
    pub blocks: u64,
    pub bytes: u64,
    pub may_replace_finalized: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self { blocks: u64::MAX, bytes: u64::MAX, may_replace_finalized: false }
    }
}

pub struct History {
    database: Database,
    pub limits: Limits,
    unsynced: Mutex<Unsynced>,
    /// A finalized block whose mark is on disk.
    synced_mark: AtomicU64,
}

#[derive(Default)]
struct Unsynced {
    since: Option<Instant>,
    bytes: usize,
}

impl Unsynced {
    fn is_due(&self) -> bool {
        self.bytes > SYNC_BYTES || self.since.is_some_and(|since| since.elapsed() > SYNC_INTERVAL)
    }
}

impl History {
    /// A new history begins with the block `first`.
    pub fn open(directory: &Path, limits: Limits, first: &Block) -> Result<Self> {
        let failure = |reason: String| Code::Internal.error(format!("{}: {reason}", directory.display()));
        std::fs::create_dir_all(directory).map_err(|error| failure(error.to_string()))?;
        let file = directory.join(FILE);
        let earlier = find(directory, "").filter(|found| *found != file);
        let database = Database::builder()
            .set_cache_size(CACHE_BYTES)
            .create(earlier.as_ref().unwrap_or(&file))
            .map_err(|error| failure(error.to_string()))?;
        // An earlier gateway would misread a gap, delete finalized blocks, or leave the base behind. The rename follows
        // the lock, so none is still using the file.
        if let Some(earlier) = earlier {
            std::fs::rename(earlier, file).map_err(|error| failure(error.to_string()))?;
        }

        let history = Self { database, limits, unsynced: Mutex::default(), synced_mark: AtomicU64::new(0) };
        history.write(0, |writer| {
            let has_addresses = writer.list_tables()?.any(|table| table.name() == ADDRESSES.name());
            create_tables(writer)?;
            let Some((oldest, newest)) = ends(writer)? else { return insert(writer, first) };
            if !has_addresses {
                writer.open_table(UNINDEXED)?.insert((), newest)?;
            }
            note_parent(writer, oldest)
        })?;
        Ok(history)
    }

    /// Like `open`. The history of a chain with another id moves to a file of its own, and returns with that chain. The
    /// follower would take all its blocks for replaced ones.
    pub fn of_chain(directory: &Path, limits: Limits, config: &Config) -> Result<Self> {
        let (file, aside) = (directory.join(FILE), |id: u64| directory.join(format!("chain-{id}-{FILE}")));
        let rename = |from: &Path, to: &Path| {
            std::fs::rename(from, to).map_err(|error| Code::Internal.error(format!("{}: {error}", from.display())))
        };
        if find(directory, "").is_none()
            && let Some(found) = find(directory, &format!("chain-{}-", config.chain_id))
        {
            rename(&found, &file)?;
        }
        let history = Self::open(directory, limits, &Block::genesis(config))?;
        let stored = history.write(0, |writer| {
            let mut table = writer.open_table(CHAIN_ID)?;
            let stored = table.get(())?.map_or(config.chain_id, |id| id.value());
            table.insert((), stored)?;
            Ok(stored)
        })?;
        if stored == config.chain_id {
            return Ok(history);
        }
        drop(history);
        if let Some(taken) = find(directory, &format!("chain-{stored}-")) {
            return Err(other_chain(format!("the sequencer has another chain id, and {} exists", taken.display())));
        }
        rename(&file, &aside(stored))?;
        eprintln!("the sequencer has chain {}; chain {stored} is now in {}", config.chain_id, aside(stored).display());
        Self::of_chain(directory, limits, config)
    }

    fn unsynced(&self) -> MutexGuard<'_, Unsynced> {
        self.unsynced.lock().expect("no task panics while it writes")
    }

    fn write<T>(&self, bytes: usize, change: impl FnOnce(&WriteTransaction) -> Result<T>) -> Result<T> {
        let mut writer = self.database.begin_write()?;
        let mut unsynced = self.unsynced();
        unsynced.bytes += bytes;
        if unsynced.is_due() {
            writer.set_quick_repair(true);
            *unsynced = Unsynced::default();
        } else {
            writer.set_durability(Durability::None)?;
            unsynced.since.get_or_insert_with(Instant::now);
        }
        let result = change(&writer)?;
        writer.commit()?;
        Ok(result)
    }

    /// For an idle chain, on which no further write would sync the last blocks.
    pub fn sync_if_due(&self) -> Result<()> {
        let is_due = self.unsynced().is_due();
        if is_due { self.write(0, |_| Ok(())) } else { Ok(()) }
    }

    /// The block must be a child of the newest one, or follow a gap. `preblock` is as for `note_preblock`.
    pub fn append(&self, block: &Block, preblock: Option<u64>) -> Result<()> {
        self.write(block.length(), |writer| {
            insert(writer, block)?;
            if let Some(preblock) = preblock {
                writer.open_table(PREBLOCKS)?.insert(block.header.number, preblock)?;
            }
            self.prune(writer, block)
        })
    }

    /// That block was the sequencer's newest after that pre-block.
    pub fn note_preblock(&self, number: u64, preblock: u64) -> Result<()> {
        self.write(0, |writer| {
            if has(writer, number)? {
                writer.open_table(PREBLOCKS)?.insert(number, preblock)?;
            }
            Ok(())
        })
    }

    /// True if the count has risen. It then forgets the pre-blocks, which are those of an earlier committee.
    pub fn note_committees(&self, count: u64) -> Result<bool> {
        self.write(0, |writer| {
            let mut table = writer.open_table(COMMITTEES)?;
            let known = table.get(())?.map_or(count, |known| known.value());
            table.insert((), known.max(count))?;
            if count > known {
                writer.open_table(PREBLOCKS)?.retain(|_, _| false)?;
            }
            Ok(count > known)
        })
    }

    /// Adds the missing parent of one of its blocks. False if this block is none, or if the limits leave no room.
    pub fn fill(&self, block: &Block) -> Result<bool> {
        self.write(block.length(), |writer| {
            let Header { number, parent_hash, .. } = block.header;
            let child = header(writer, number.saturating_add(1))?;
            if child.is_none_or(|child| child.parent_hash != block.header.hash_slow()) || has(writer, number)? {
                return Ok(false);
            }
            // A reorganization that the gateway did not see has replaced the block below.
            if number > 0 && header(writer, number - 1)?.is_some_and(|below| below.hash_slow() != parent_hash) {
                self.release(writer, number - 1)?;
                remove(writer, number - 1, Removal::Replaced)?;
            }
            insert(writer, block)?;
            self.prune(writer, block)?;
            has(writer, number)
        })
    }

    /// Whether the limits allow the block before the oldest one, whatever its size.
    pub fn has_room(&self, snapshot: &Snapshot) -> Result<bool> {
        let Limits { blocks, bytes, .. } = self.limits;
        Ok(snapshot.newest - snapshot.oldest + 1 < blocks && snapshot.bytes()? + BLOCK_BYTES <= bytes)
    }

    /// Removes little more than that block has added, so a limit that the operator lowers does not stop the follower.
    fn prune(&self, writer: &WriteTransaction, added: &Block) -> Result<()> {
        let mut removed = 0;
        while let Some((oldest, newest)) = ends(writer)?
            && oldest < newest
            && removed < added.length() + STEP_BYTES
            && (newest - oldest >= self.limits.blocks || bytes(writer)? > self.limits.bytes)
        {
            removed += remove(writer, oldest, Removal::Pruned)?.length();
        }
        Ok(())
    }

    /// The number must be that of the newest block, and not of the only one.
    pub fn remove_newest(&self, number: u64) -> Result<Block> {
        self.write(0, |writer| {
            self.release(writer, number)?;
            remove(writer, number, Removal::Replaced)
        })
    }

    /// Replaces the only block by one of another chain.
    pub fn restart(&self, block: &Block) -> Result<()> {
        self.write(block.length(), |writer| {
            if let Some((_, only)) = ends(writer)? {
                self.release(writer, only)?;
            }
            let kept = [CHAIN_ID.name(), ROLLUP.name()];
            let tables: Vec<_> = writer.list_tables()?.filter(|table| !kept.contains(&table.name())).collect();
            for table in tables {
                writer.delete_table(table)?;
            }
            create_tables(writer)?;
            insert(writer, block)
        })
    }

    /// Adds the addresses of some blocks that version 1 has stored. False if none is left.
    pub fn index_addresses(&self) -> Result<bool> {
        let Some(last) = self.snapshot()?.unindexed()? else { return Ok(false) };
        self.write(STEP_BYTES, |writer| {
            let (blocks, mut addresses) = (writer.open_table(BLOCKS)?, writer.open_table(ADDRESSES)?);
            let (mut unindexed, mut bytes) = (writer.open_table(UNINDEXED)?, 0);
            for entry in blocks.range(..=last)?.rev() {
                let (number, encoded) = entry?;
                if bytes > STEP_BYTES {
                    unindexed.insert((), number.value())?;
                    return Ok(true);
                }
                bytes += encoded.value().len();
                for key in address_keys(&alloy_rlp::decode_exact(encoded.value())?) {
                    addresses.insert(key, ())?;
                }
            }
            unindexed.remove(())?;
            Ok(false)
        })
    }

    pub fn snapshot(&self) -> Result<Snapshot> {
        Snapshot::new(self.database.begin_read()?)
    }
}

/// The file with that prefix and the highest version.
fn find(directory: &Path, prefix: &str) -> Option<PathBuf> {
    let names = [FILE].into_iter().chain(EARLIER_FILES);
    names.map(|name| directory.join(format!("{prefix}{name}"))).find(|file| file.exists())
}

/// Those that `insert` may not open. A snapshot cannot create a table.
fn create_tables(writer: &WriteTransaction) -> Result<()> {
    writer.open_table(PREBLOCKS)?;
    writer.open_table(ADDRESSES)?;
    writer.open_table(UNINDEXED)?;
    writer.open_table(FINALIZED)?;
    writer.open_table(ROLLUP)?;
    writer.open_table(PRUNED_DEPOSITS)?;
    writer.open_table(BASE)?;
    writer.open_table(BASE_ANCHOR)?;
    Ok(())
}

/// Under which a search finds the transaction: its sender, its receiver or new contract, and each log's contract.
pub fn addresses(executed: &Executed) -> impl Iterator<Item = Address> {
    let envelope = executed.envelope();
    let receiver = envelope.to().unwrap_or_else(|| executed.sender.create(envelope.nonce()));
    [executed.sender, receiver].into_iter().chain(executed.logs.iter().map(|log| log.address))
}

fn address_keys(block: &Block) -> BTreeSet<([u8; 20], u64)> {
    block.transactions.iter().flat_map(addresses).map(|address| (address.into_array(), block.header.number)).collect()
}

/// The numbers of the oldest and the newest block.
fn ends(writer: &WriteTransaction) -> Result<Option<(u64, u64)>> {
    let blocks = writer.open_table(BLOCKS)?;
    Ok(blocks.first()?.zip(blocks.last()?).map(|((oldest, _), (newest, _))| (oldest.value(), newest.value())))
}

fn has(writer: &WriteTransaction, number: u64) -> Result<bool> {
    Ok(writer.open_table(BLOCKS)?.get(number)?.is_some())
}

fn header(writer: &WriteTransaction, number: u64) -> Result<Option<Header>> {
    Ok(writer.open_table(BLOCKS)?.get(number)?.map(|block| Block::decode_header(block.value())).transpose()?)
}

fn bytes(writer: &WriteTransaction) -> Result<u64> {
    Ok(writer.open_table(BYTES)?.get(())?.map_or(0, |bytes| bytes.value()))
}

fn add_bytes(writer: &WriteTransaction, difference: i64) -> Result<()> {
    let sum = bytes(writer)?.saturating_add_signed(difference);
    writer.open_table(BYTES)?.insert((), sum)?;
    Ok(())
}

/// Corrects the entry of that number in `ORPHANS`.
fn note_parent(writer: &WriteTransaction, number: u64) -> Result<()> {
    let mut orphans = writer.open_table(ORPHANS)?;
    if number > 0 && has(writer, number)? && !has(writer, number - 1)? {
        orphans.insert(number, ())?;
    } else {
        orphans.remove(number)?;
    }
    Ok(())
}

fn insert(writer: &WriteTransaction, block: &Block) -> Result<()> {
    add_bytes(writer, block.length() as i64)?;
    let number = block.header.number;
    writer.open_table(BLOCKS)?.insert(number, &alloy_rlp::encode(block)[..])?;
    writer.open_table(NUMBERS)?.insert(block.header.hash_slow().0, number)?;
    let (mut places, mut changes) = (writer.open_table(PLACES)?, writer.open_table(CHANGES)?);
    for (index, transaction) in block.transactions.iter().enumerate() {
        places.insert(transaction.hash().0, (number, index as u32))?;
    }
    for change in &block.changes {
        changes.insert((&change.key.to_bytes()[..], number), (&change.old[..], &change.new[..]))?;
    }
    let mut addresses = writer.open_table(ADDRESSES)?;
    for key in address_keys(block) {
        addresses.insert(key, ())?;
    }
    note_parent(writer, number)?;
    note_parent(writer, number + 1)
}

enum Removal {
    Pruned,
    Replaced,
}

fn remove(writer: &WriteTransaction, number: u64, removal: Removal) -> Result<Block> {
    let block: Block =
        alloy_rlp::decode_exact(writer.open_table(BLOCKS)?.remove(number)?.ok_or_else(Error::pruned)?.value())?;
    add_bytes(writer, -(block.length() as i64))?;
    writer.open_table(NUMBERS)?.remove(block.header.hash_slow().0)?;
    writer.open_table(PREBLOCKS)?.remove(number)?;
    writer.open_table(FINALIZED)?.remove(number)?;
    if let (Removal::Pruned, Some(last)) = (&removal, block.deposits.last()) {
        writer.open_table(PRUNED_DEPOSITS)?.insert((), last.index + 1)?;
    }
    let (mut places, mut changes) = (writer.open_table(PLACES)?, writer.open_table(CHANGES)?);
    for hash in block.transactions.iter().map(|transaction| transaction.hash().0) {
        // After a reorganization in a gap, a later block can have the same transaction.
        if places.get(hash)?.is_some_and(|place| place.value().0 == number) {
            places.remove(hash)?;
        }
    }
    for change in &block.changes {
        let key = &change.key.to_bytes()[..];
        match removal {
            Removal::Pruned => changes.retain_in((key, 0)..(key, number), |_, _| false)?,
            Removal::Replaced => drop(changes.remove((key, number))?),
        }
    }
    let mut addresses = writer.open_table(ADDRESSES)?;
    for key in address_keys(&block) {
        addresses.remove(key)?;
    }
    note_parent(writer, number)?;
    note_parent(writer, number + 1)?;
    base::note_removal(writer, &block, &removal)?;
    Ok(block)
}
