//! The newest blocks and their indexes, on disk. They are always one chain without gaps, of at least one block.

use crate::error::{Code, Error, Result};
use alloy_consensus::Header;
use alloy_primitives::{B256, Bytes};
use alloy_rlp::Encodable;
use evm_chain::block::Block;
use evm_chain::storage::Key;
use redb::{Database, Durability, ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};
use std::path::Path;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// A key of the state and a block's number; the old and the new value.
type ChangeKey = (&'static [u8], u64);
type ChangeValues = (&'static [u8], &'static [u8]);

const BLOCKS: TableDefinition<u64, &[u8]> = TableDefinition::new("blocks");
const NUMBERS: TableDefinition<[u8; 32], u64> = TableDefinition::new("block numbers by hash");
const PLACES: TableDefinition<[u8; 32], (u64, u32)> = TableDefinition::new("places of transactions by hash");
const CHANGES: TableDefinition<ChangeKey, ChangeValues> = TableDefinition::new("changes");
const BYTES: TableDefinition<(), u64> = TableDefinition::new("size of all blocks");

/// The number is the version of the format.
const FILE: &str = "history-1.redb";
const CACHE_BYTES: usize = 64 << 20;

/// A crash loses the blocks since the last sync, and the gateway reads them from the sequencer again.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);

pub struct History {
    database: Database,
    blocks_max: u64,
    bytes_max: u64,
    last_sync: Mutex<Instant>,
}

impl History {
    pub fn open(directory: &Path, blocks_max: u64, bytes_max: u64, genesis: &Block) -> Result<Self> {
        let failure = |reason: String| Code::Internal.error(format!("{}: {reason}", directory.display()));
        std::fs::create_dir_all(directory).map_err(|error| failure(error.to_string()))?;
        let database = Database::builder()
            .set_cache_size(CACHE_BYTES)
            .create(directory.join(FILE))
            .map_err(|error| failure(error.to_string()))?;

        let history = Self { database, blocks_max, bytes_max, last_sync: Mutex::new(Instant::now()) };
        history.write(|writer| {
            let is_new = writer.open_table(BLOCKS)?.first()?.is_none();
            if is_new { insert(writer, genesis) } else { Ok(()) }
        })?;
        Ok(history)
    }

    fn write<T>(&self, change: impl FnOnce(&WriteTransaction) -> Result<T>) -> Result<T> {
        let mut writer = self.database.begin_write()?;
        let mut last_sync = self.last_sync.lock().expect("only one task writes");
        if last_sync.elapsed() < SYNC_INTERVAL {
            writer.set_durability(Durability::None)?;
        } else {
            writer.set_quick_repair(true);
            *last_sync = Instant::now();
        }
        let result = change(&writer)?;
        writer.commit()?;
        Ok(result)
    }

    /// The block must be a child of the newest one.
    pub fn append(&self, block: &Block) -> Result<()> {
        self.write(|writer| {
            insert(writer, block)?;
            let oldest = writer.open_table(BLOCKS)?.first()?.map_or(0, |(number, _)| number.value());
            for number in oldest..block.header.number {
                if block.header.number - number < self.blocks_max && bytes(writer)? <= self.bytes_max {
                    break;
                }
                remove(writer, number)?;
            }
            Ok(())
        })
    }

    /// The number must be that of the newest block, and not of the only one.
    pub fn remove_newest(&self, number: u64) -> Result<Block> {
        self.write(|writer| remove(writer, number))
    }

    /// Replaces all blocks by this one.
    pub fn restart(&self, block: &Block) -> Result<()> {
        self.write(|writer| {
            writer.delete_table(BLOCKS)?;
            writer.delete_table(NUMBERS)?;
            writer.delete_table(PLACES)?;
            writer.delete_table(CHANGES)?;
            writer.delete_table(BYTES)?;
            insert(writer, block)
        })
    }

    pub fn snapshot(&self) -> Result<Snapshot> {
        let reader = self.database.begin_read()?;
        let blocks = reader.open_table(BLOCKS)?;
        let oldest = blocks.first()?.map_or(0, |(number, _)| number.value());
        let newest = blocks.last()?.map_or(0, |(number, _)| number.value());
        Ok(Snapshot { reader, oldest, newest })
    }
}

fn bytes(writer: &WriteTransaction) -> Result<u64> {
    Ok(writer.open_table(BYTES)?.get(())?.map_or(0, |bytes| bytes.value()))
}

fn add_bytes(writer: &WriteTransaction, difference: i64) -> Result<()> {
    let sum = bytes(writer)?.saturating_add_signed(difference);
    writer.open_table(BYTES)?.insert((), sum)?;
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
    Ok(())
}

fn remove(writer: &WriteTransaction, number: u64) -> Result<Block> {
    let mut blocks = writer.open_table(BLOCKS)?;
    let block: Block = alloy_rlp::decode_exact(blocks.remove(number)?.ok_or_else(Error::pruned)?.value())?;
    add_bytes(writer, -(block.length() as i64))?;
    writer.open_table(NUMBERS)?.remove(block.header.hash_slow().0)?;
    let (mut places, mut changes) = (writer.open_table(PLACES)?, writer.open_table(CHANGES)?);
    for transaction in &block.transactions {
        places.remove(transaction.hash().0)?;
    }
    for change in &block.changes {
        changes.remove((&change.key.to_bytes()[..], number))?;
    }
    Ok(block)
}

/// The history at one moment. Later writes do not change it.
pub struct Snapshot {
    reader: ReadTransaction,
    pub oldest: u64,
    pub newest: u64,
}

impl Snapshot {
    fn decode<T>(&self, number: u64, decode: fn(&[u8]) -> alloy_rlp::Result<T>) -> Result<T> {
        match self.reader.open_table(BLOCKS)?.get(number)? {
            Some(encoded) => Ok(decode(encoded.value())?),
            None if number < self.oldest => Err(Error::pruned()),
            None => Err(Code::Default.error("header not found")),
        }
    }

    pub fn block(&self, number: u64) -> Result<Block> {
        self.decode(number, |encoded| alloy_rlp::decode_exact(encoded))
    }

    pub fn header(&self, number: u64) -> Result<Header> {
        self.decode(number, Block::decode_header)
    }

    /// The header, and the size of the whole block.
    pub fn header_and_size(&self, number: u64) -> Result<(Header, usize)> {
        self.decode(number, |encoded| Ok((Block::decode_header(encoded)?, encoded.len())))
    }

    pub fn number_of(&self, block_hash: B256) -> Result<Option<u64>> {
        Ok(self.reader.open_table(NUMBERS)?.get(block_hash.0)?.map(|number| number.value()))
    }

    /// The number of the transaction's block, and its index there.
    pub fn place(&self, hash: B256) -> Result<Option<(u64, usize)>> {
        let place = self.reader.open_table(PLACES)?.get(hash.0)?.map(|place| place.value());
        Ok(place.map(|(number, index)| (number, index as usize)))
    }

    /// The key's value after that block, or None if no block of the history changes it.
    pub fn value(&self, key: Key, number: u64) -> Result<Option<Bytes>> {
        let changes = self.reader.open_table(CHANGES)?;
        let key = &key.to_bytes()[..];
        if let Some(last_before) = changes.range((key, 0)..=(key, number))?.next_back() {
            let (_, values) = last_before?;
            let (_, new) = values.value();
            return Ok(Some(Bytes::copy_from_slice(new)));
        }
        if let Some(first_after) = changes.range((key, number)..=(key, u64::MAX))?.next() {
            let (_, values) = first_after?;
            let (old, _) = values.value();
            return Ok(Some(Bytes::copy_from_slice(old)));
        }
        Ok(None)
    }
}
