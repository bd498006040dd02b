//! Reads the history.

use super::{ADDRESSES, BLOCKS, BYTES, CHANGES, FINALIZED, NUMBERS, ORPHANS, PLACES, PREBLOCKS, PRUNED_DEPOSITS};
use super::{ROLLUP, UNINDEXED, finalized};
use crate::error::{Code, Error, Result};
use alloy_consensus::{EMPTY_ROOT_HASH, Header};
use alloy_primitives::{Address, B256, Bytes};
use evm_chain::block::Block;
use evm_chain::storage::Key;
use redb::{ReadTransaction, ReadableTable};
use std::ops::RangeInclusive;

/// The history at one moment. Later writes do not change it.
pub struct Snapshot {
    pub(super) reader: ReadTransaction,
    pub oldest: u64,
    pub newest: u64,
}

impl Snapshot {
    pub(super) fn new(reader: ReadTransaction) -> Result<Self> {
        let blocks = reader.open_table(BLOCKS)?;
        let oldest = blocks.first()?.map_or(0, |(number, _)| number.value());
        let newest = blocks.last()?.map_or(0, |(number, _)| number.value());
        Ok(Self { reader, oldest, newest })
    }

    pub fn rollup(&self) -> Result<Option<String>> {
        Ok(self.reader.open_table(ROLLUP)?.get(())?.map(|address| address.value().into()))
    }

    /// The newest block that is known to be finalized, or 0.
    pub fn finalized(&self) -> Result<u64> {
        Ok(self.reader.open_table(FINALIZED)?.last()?.map_or(0, |(number, _)| number.value()))
    }

    /// Takes the number of a block that the history has.
    pub fn is_finalized(&self, number: u64) -> Result<bool> {
        finalized::has_mark_in_segment(&self.reader.open_table(FINALIZED)?, &self.reader.open_table(ORPHANS)?, number)
    }

    /// How many deposits the chain had after that block, unless the last of them is in a gap.
    pub fn deposit_count(&self, number: u64) -> Result<u64> {
        for entry in self.reader.open_table(BLOCKS)?.range(..=number)?.rev() {
            let (number, encoded) = entry?;
            if Block::decode_header(encoded.value())?.withdrawals_root != Some(EMPTY_ROOT_HASH)
                && let Some(last) = self.block(number.value())?.deposits.last()
            {
                return Ok(last.index + 1);
            }
        }
        let pruned = self.reader.open_table(PRUNED_DEPOSITS)?.get(())?.map(|count| count.value());
        Ok(pruned.filter(|_| number > 0).unwrap_or(0))
    }

    pub fn bytes(&self) -> Result<u64> {
        Ok(self.reader.open_table(BYTES)?.get(())?.map_or(0, |bytes| bytes.value()))
    }

    /// The missing blocks right below that one.
    fn gap_below(&self, orphan: u64) -> Result<RangeInclusive<u64>> {
        let blocks = self.reader.open_table(BLOCKS)?;
        let below = blocks.range(..orphan)?.next_back().transpose()?;
        Ok(below.map_or(0, |(number, _)| number.value() + 1)..=orphan - 1)
    }

    fn gap_above(&self, number: u64) -> Result<Option<RangeInclusive<u64>>> {
        let orphans = self.reader.open_table(ORPHANS)?;
        let orphan = orphans.range(number + 1..)?.next().transpose()?;
        orphan.map(|(orphan, _)| self.gap_below(orphan.value())).transpose()
    }

    /// In rising order. If block 0 is missing, the first one has all blocks before the oldest.
    pub fn gaps(&self) -> Result<Vec<RangeInclusive<u64>>> {
        self.reader.open_table(ORPHANS)?.iter()?.map(|orphan| self.gap_below(orphan?.0.value())).collect()
    }

    /// Takes the number of a block that the history has.
    pub fn segment(&self, number: u64) -> Result<RangeInclusive<u64>> {
        let orphans = self.reader.open_table(ORPHANS)?;
        let first = orphans.range(..=number)?.next_back().transpose()?;
        let last = self.gap_above(number)?.map_or(self.newest, |gap| gap.start() - 1);
        Ok(first.map_or(0, |(first, _)| first.value())..=last)
    }

    /// Every new history has block 0, so that one counts only if block 1 follows.
    pub fn earliest(&self) -> Result<u64> {
        Ok(self.gap_above(0)?.filter(|gap| *gap.start() == 1).map_or(self.oldest, |gap| gap.end() + 1))
    }

    /// The error for an answer that needs the first gap above that number.
    pub fn lacks_blocks_after(&self, number: u64) -> Error {
        match self.gap_above(number) {
            Ok(Some(gap)) => {
                let (first, last) = gap.into_inner();
                Code::Pruned.error(format!("pruned history unavailable: the gateway lacks blocks {first} to {last}"))
            }
            Ok(None) => Error::pruned(),
            Err(error) => error,
        }
    }

    pub(super) fn decode<T>(&self, number: u64, decode: impl FnOnce(&[u8]) -> alloy_rlp::Result<T>) -> Result<T> {
        match self.reader.open_table(BLOCKS)?.get(number)? {
            Some(encoded) => Ok(decode(encoded.value())?),
            None if number < self.oldest => Err(Error::pruned()),
            None if number < self.newest => Err(self.lacks_blocks_after(number)),
            None => Err(Code::Default.error("header not found")),
        }
    }

    pub fn encoded(&self, number: u64) -> Result<Bytes> {
        self.decode(number, |encoded| Ok(Bytes::copy_from_slice(encoded)))
    }

    pub fn block(&self, number: u64) -> Result<Block> {
        self.decode(number, |encoded| alloy_rlp::decode_exact(encoded))
    }

    pub fn header(&self, number: u64) -> Result<Header> {
        self.decode(number, Block::decode_header)
    }

    pub fn size(&self, number: u64) -> Result<usize> {
        self.decode(number, |encoded| Ok(encoded.len()))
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

    pub(super) fn unindexed(&self) -> Result<Option<u64>> {
        Ok(self.reader.open_table(UNINDEXED)?.get(())?.map(|number| number.value()))
    }

    /// The nearest block before or after that one in which a transaction has the address among its `addresses`.
    pub fn next_block_of(&self, address: Address, from: u64, is_backwards: bool) -> Result<Option<u64>> {
        if let Some(number) = self.unindexed()? {
            return Err(Code::Unavailable.error(format!("the gateway is still indexing the blocks up to {number}")));
        }
        let (addresses, key) = (self.reader.open_table(ADDRESSES)?, |number| (address.into_array(), number));
        let entry = if is_backwards {
            addresses.range(key(0)..key(from))?.next_back()
        } else {
            addresses.range(key(from.saturating_add(1))..=key(u64::MAX))?.next()
        };
        Ok(entry.transpose()?.map(|(key, _)| key.value().1))
    }

    /// The last block up to that number whose pre-block is known, and that pre-block.
    pub fn last_preblock(&self, number: u64) -> Result<Option<(u64, u64)>> {
        let preblocks = self.reader.open_table(PREBLOCKS)?;
        let last = preblocks.range(..=number)?.next_back().transpose()?;
        Ok(last.map(|(number, preblock)| (number.value(), preblock.value())))
    }

    /// What the last of these blocks that changes the key has written. It also sees each key's last pruned change.
    pub fn last_change(&self, key: Key, numbers: RangeInclusive<u64>) -> Result<Option<Bytes>> {
        let (changes, key) = (self.reader.open_table(CHANGES)?, &key.to_bytes()[..]);
        let last = changes.range((key, *numbers.start())..=(key, *numbers.end()))?.next_back().transpose()?;
        Ok(last.map(|(_, values)| Bytes::copy_from_slice(values.value().1)))
    }

    /// The key's value after that block, or None if no block of its segment changes it.
    pub fn value(&self, key: Key, number: u64, segment: &RangeInclusive<u64>) -> Result<Option<Bytes>> {
        if let Some(value) = self.last_change(key, *segment.start()..=number)? {
            return Ok(Some(value));
        }
        let (changes, key) = (self.reader.open_table(CHANGES)?, &key.to_bytes()[..]);
        let first_after = changes.range((key, number)..=(key, *segment.end()))?.next().transpose()?;
        Ok(first_after.map(|(_, values)| Bytes::copy_from_slice(values.value().0)))
    }
}
