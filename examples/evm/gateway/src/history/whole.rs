//! Reads the state after one block from the history's changes and its complete base.

use super::base::empty;
use super::{BASE, CHANGES, ChangeKey, ChangeValues, Snapshot};
use crate::error::Result;
use alloy_primitives::Bytes;
use evm_chain::storage::Key;
use redb::{ReadOnlyTable, ReadableTable, ReadableTableMetadata};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::{Bound, RangeInclusive};

/// Finding a range takes further searches, which are wasted if few of a call's reads share a range.
const UNWRITTEN_RANGES_MAX: usize = 1024;

const AFTER_ALL_KEYS: [u8; 64] = [0xff; 64];

/// It keeps its snapshot open.
pub struct WholeState {
    changes: ReadOnlyTable<ChangeKey, ChangeValues>,
    /// None if it has no entry, as on a real chain whose history begins at block 0.
    base: Option<ReadOnlyTable<&'static [u8], &'static [u8]>>,
    number: u64,
    segment: RangeInclusive<u64>,
    /// Ranges in which neither table has a key: from the key after a range to the key before it.
    unwritten: RefCell<BTreeMap<Vec<u8>, Vec<u8>>>,
}

impl WholeState {
    pub fn read(&self, key: Key) -> Result<Bytes> {
        let (name, first, last) = (&key.to_bytes()[..], *self.segment.start(), *self.segment.end());
        let found = self.changes.range((name, first)..)?.next().transpose()?;
        let Some((at, values)) = found.filter(|(at, _)| at.value().0 == name && at.value().1 <= last) else {
            return self.read_base(key, name);
        };
        if at.value().1 > self.number {
            return Ok(Bytes::copy_from_slice(values.value().0));
        }
        let newest = self.changes.range((name, first)..=(name, self.number))?.next_back().transpose()?;
        Ok(Bytes::copy_from_slice(newest.map_or(values, |(_, values)| values).value().1))
    }

    /// True if earlier reads have shown that the key is empty.
    pub fn is_unwritten(&self, key: Key) -> bool {
        let (name, ranges) = (key.to_bytes(), self.unwritten.borrow());
        let mut later = ranges.range::<Vec<u8>, _>((Bound::Excluded(&name), Bound::Unbounded));
        later.next().is_some_and(|(_, before)| *before < name)
    }

    fn read_base(&self, key: Key, name: &[u8]) -> Result<Bytes> {
        if let Some(value) = self.base.as_ref().map(|base| base.get(name)).transpose()?.flatten() {
            return Ok(Bytes::copy_from_slice(value.value()));
        }
        if matches!(key, Key::Slot(..)) && self.unwritten.borrow().len() < UNWRITTEN_RANGES_MAX {
            self.note_range(name)?;
        }
        Ok(empty(key))
    }

    /// The range ends at `name` itself if another segment changes that key.
    fn note_range(&self, name: &[u8]) -> Result<()> {
        let earlier = self.changes.range(..(name, 0))?.next_back().transpose()?;
        let later = self.changes.range((name, 0)..)?.next().transpose()?;
        let mut before = earlier.map_or_else(Vec::new, |(at, _)| at.value().0.to_vec());
        let mut after = later.map_or_else(|| AFTER_ALL_KEYS.to_vec(), |(at, _)| at.value().0.to_vec());
        if let Some(base) = &self.base {
            if let Some((at, _)) = base.range(..name)?.next_back().transpose()? {
                before = before.max(at.value().to_vec());
            }
            if let Some((at, _)) = base.range(name..)?.next().transpose()? {
                after = after.min(at.value().to_vec());
            }
        }
        self.unwritten.borrow_mut().insert(after, before);
        Ok(())
    }
}

impl Snapshot {
    /// Takes the number of a block that the history has. None unless that block's segment has a complete base.
    pub fn whole_state(&self, number: u64) -> Result<Option<WholeState>> {
        let segment = self.segment(number)?;
        if !self.anchor()?.is_some_and(|anchor| anchor.is_complete && segment.contains(&anchor.number)) {
            return Ok(None);
        }
        let (changes, base) = (self.reader.open_table(CHANGES)?, self.reader.open_table(BASE)?);
        let base = (!base.is_empty()?).then_some(base);
        Ok(Some(WholeState { changes, base, number, segment, unwritten: RefCell::default() }))
    }
}
