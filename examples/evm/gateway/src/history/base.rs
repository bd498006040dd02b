//! The values that no block of the history has written, so that a read need not ask the sequencer.
//!
//! The *base* belongs to one block of the history, its *anchor*. **Invariant: if no block of the anchor's segment
//! changes a key, the key's entry in the base is its value in all those blocks. In a complete base, such a key without
//! an entry is empty.** An entry stays true if a reorganization removes a block above the anchor, because it is never
//! taken from such a block. A pruned anchor leaves its changes in the base, and its child becomes the anchor.

use super::{BASE, BASE_ANCHOR, History, Removal, Snapshot, has};
use crate::error::Result;
use alloy_primitives::Bytes;
use evm_chain::block::Block;
use evm_chain::storage::Key;
use redb::{ReadableTable, WriteTransaction};

#[derive(Clone, Copy)]
pub struct Anchor {
    pub number: u64,
    pub is_complete: bool,
}

pub(super) fn empty(key: Key) -> Bytes {
    if matches!(key, Key::Slot(..)) { Bytes::from_static(&[0; 32]) } else { key.unpack(None).value }
}

impl Snapshot {
    pub fn anchor(&self) -> Result<Option<Anchor>> {
        anchor(&self.reader.open_table(BASE_ANCHOR)?)
    }

    pub fn has_in_base(&self, key: Key) -> Result<bool> {
        Ok(self.reader.open_table(BASE)?.get(&key.to_bytes()[..])?.is_some())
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
