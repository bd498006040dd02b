//! The values that no block of the history has written, so that a read need not ask the sequencer.
//!
//! The *base* belongs to one block of the history, its *anchor*. **Invariant: if no block of the anchor's segment
//! changes a key, the key's entry in the base is its value in all those blocks. In a complete base, such a key without
//! an entry is empty.** An entry stays true if a reorganization removes a block above the anchor, because it is never
//! taken from such a block. A pruned anchor leaves its changes in the base, and its child becomes the anchor.

use super::{BASE, BASE_ANCHOR, CHANGES, ChangeKey, ChangeValues, History, Removal, Snapshot, has};
use crate::error::Result;
use alloy_primitives::Bytes;
use evm_chain::block::Block;
use evm_chain::storage::Key;
use redb::{ReadOnlyTable, ReadableTable, ReadableTableMetadata, WriteTransaction};
use std::ops::RangeInclusive;

#[derive(Clone, Copy)]
pub struct Anchor {
    pub number: u64,
    pub is_complete: bool,
}

/// The whole state after one block. It keeps its snapshot open.
pub struct WholeState {
    changes: ReadOnlyTable<ChangeKey, ChangeValues>,
    /// None if it has no entry, as on a real chain whose history begins at block 0.
    base: Option<ReadOnlyTable<&'static [u8], &'static [u8]>>,
    number: u64,
    segment: RangeInclusive<u64>,
}

impl WholeState {
    pub fn read(&self, key: Key) -> Result<Bytes> {
        let (name, first, last) = (&key.to_bytes()[..], *self.segment.start(), *self.segment.end());
        // A key that no block has changed takes only this search.
        let found = self.changes.range((name, first)..)?.next().transpose()?;
        let Some((at, values)) = found.filter(|(at, _)| at.value().0 == name && at.value().1 <= last) else {
            let entry = self.base.as_ref().map(|base| base.get(name)).transpose()?.flatten();
            return Ok(entry.map_or_else(|| empty(key), |value| Bytes::copy_from_slice(value.value())));
        };
        if at.value().1 > self.number {
            return Ok(Bytes::copy_from_slice(values.value().0));
        }
        let newest = self.changes.range((name, first)..=(name, self.number))?.next_back().transpose()?;
        Ok(Bytes::copy_from_slice(newest.map_or(values, |(_, values)| values).value().1))
    }
}

fn empty(key: Key) -> Bytes {
    if matches!(key, Key::Slot(..)) { Bytes::from_static(&[0; 32]) } else { key.unpack(None).value }
}

impl Snapshot {
    pub fn anchor(&self) -> Result<Option<Anchor>> {
        anchor(&self.reader.open_table(BASE_ANCHOR)?)
    }

    pub fn has_in_base(&self, key: Key) -> Result<bool> {
        Ok(self.reader.open_table(BASE)?.get(&key.to_bytes()[..])?.is_some())
    }

    /// Takes the number of a block that the history has. None unless that block's segment has a complete base.
    pub fn whole_state(&self, number: u64) -> Result<Option<WholeState>> {
        let segment = self.segment(number)?;
        if !self.anchor()?.is_some_and(|anchor| anchor.is_complete && segment.contains(&anchor.number)) {
            return Ok(None);
        }
        let (changes, base) = (self.reader.open_table(CHANGES)?, self.reader.open_table(BASE)?);
        Ok(Some(WholeState { changes, base: (!base.is_empty()?).then_some(base), number, segment }))
    }
}

impl History {
    /// Begins an empty base at the first block of the newest segment, unless that segment has one. True if it did.
    pub fn begin_base(&self) -> Result<bool> {
        let snapshot = self.snapshot()?;
        let segment = snapshot.segment(snapshot.newest)?;
        if snapshot.anchor()?.is_some_and(|anchor| segment.contains(&anchor.number)) {
            return Ok(false);
        }
        drop(snapshot);
        self.write(0, |writer| {
            writer.delete_table(BASE)?;
            writer.open_table(BASE)?;
            // The follower may have pruned it meanwhile.
            let number = (*segment.start()).max(super::ends(writer)?.map_or(0, |(oldest, _)| oldest));
            set_anchor(writer, has(writer, number)?.then_some(Anchor { number, is_complete: false }))?;
            Ok(true)
        })
    }

    /// Takes values after the anchor, or after an earlier anchor of this base. `is_last` completes the base.
    pub fn add_to_base(&self, values: &[(Key, Bytes)], is_last: bool) -> Result<()> {
        self.write(values.iter().map(|(_, value)| value.len()).sum(), |writer| {
            let Some(anchor) = anchor(&writer.open_table(BASE_ANCHOR)?)? else { return Ok(()) };
            let mut base = writer.open_table(BASE)?;
            for (key, value) in values {
                let name = &key.to_bytes()[..];
                // An anchor that was pruned meanwhile has left a newer value.
                if *value != empty(*key) && base.get(name)?.is_none() {
                    base.insert(name, &value[..])?;
                }
            }
            set_anchor(writer, Some(Anchor { is_complete: is_last, ..anchor }))
        })
    }

    /// For a chain that may have another setup, which no block's hash shows.
    pub fn forget_base(&self) -> Result<()> {
        self.write(0, |writer| set_anchor(writer, None))
    }
}

fn anchor(table: &impl ReadableTable<(), (u64, bool)>) -> Result<Option<Anchor>> {
    Ok(table.get(())?.map(|entry| entry.value()).map(|(number, is_complete)| Anchor { number, is_complete }))
}

pub(super) fn set_anchor(writer: &WriteTransaction, anchor: Option<Anchor>) -> Result<()> {
    let mut table = writer.open_table(BASE_ANCHOR)?;
    match anchor {
        Some(Anchor { number, is_complete }) => table.insert((), (number, is_complete))?,
        None => table.remove(())?,
    };
    Ok(())
}

/// Keeps the invariant when that block has left the history.
pub(super) fn note_removal(writer: &WriteTransaction, block: &Block, removal: &Removal) -> Result<()> {
    let (number, found) = (block.header.number, anchor(&writer.open_table(BASE_ANCHOR)?)?);
    let Some(anchor) = found.filter(|anchor| anchor.number == number) else { return Ok(()) };
    if matches!(removal, Removal::Replaced) || !has(writer, number + 1)? {
        return set_anchor(writer, None);
    }
    let mut base = writer.open_table(BASE)?;
    for change in &block.changes {
        base.insert(&change.key.to_bytes()[..], &change.new[..])?;
    }
    set_anchor(writer, Some(Anchor { number: number + 1, ..anchor }))
}
