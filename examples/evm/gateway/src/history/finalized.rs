//! Which blocks of the history are finalized, and of which rollup they are.
//!
//! **Invariant: a finalized block leaves the history only by the operator's order.** There are two orders: a limit,
//! which prunes the oldest blocks, and `Limits::may_replace_finalized`. Every other removal passes `release`, in the
//! transaction that removes the block.
//!
//! A block is finalized if it or a later block of its segment has a *mark*. A mark says nothing about a lower segment,
//! which no chain of hashes connects to it yet. A mark is on disk before any client learns of it.

use super::{FINALIZED, History, ORPHANS, ROLLUP, base, header};
use crate::error::{Code, Error, Result};
use alloy_consensus::Header;
use redb::{ReadableTable, WriteTransaction};
use std::sync::atomic::Ordering::Relaxed;

/// The error with which the gateway exits.
pub fn other_chain(reason: impl std::fmt::Display) -> Error {
    Code::OtherChain.error(format!(
        "{reason}; check --sequencer-url, or give a new --data-dir, or pass --delete-contradicted-blocks"
    ))
}

pub fn contradiction(number: u64) -> Error {
    other_chain(format!("the sequencer's chain contradicts the finalized block {number}"))
}

impl History {
    /// Takes the newest header in L1's finalized state. False if the history lacks that block for now.
    pub fn finalize(&self, finalized: &Header, must_sync: bool) -> Result<bool> {
        let (snapshot, number) = (self.snapshot()?, finalized.number);
        match snapshot.header(number) {
            Ok(ours) if ours == *finalized => {}
            Ok(_) if snapshot.is_finalized(number)? && !self.limits.may_replace_finalized => {
                return Err(contradiction(number));
            }
            Err(error) if number <= snapshot.newest => return Err(error),
            _ => return Ok(false),
        }
        if number == 0 || (snapshot.is_finalized(number)? && (!must_sync || number <= self.synced_mark.load(Relaxed))) {
            return Ok(true);
        }
        drop(snapshot);
        let is_marked = self.write(if must_sync { super::SYNC_NOW } else { 0 }, |writer| {
            let is_there = header(writer, number)?.is_some_and(|ours| ours == *finalized);
            if is_there && !is_finalized(writer, number)? {
                let first =
                    writer.open_table(ORPHANS)?.range(..=number)?.next_back().transpose()?.map(|it| it.0.value());
                let mut marks = writer.open_table(FINALIZED)?;
                marks.retain_in(first.unwrap_or(0)..number, |_, _| false)?;
                marks.insert(number, ())?;
            }
            Ok(is_there)
        })?;
        if is_marked && must_sync {
            self.synced_mark.store(number, Relaxed);
        }
        Ok(is_marked)
    }

    /// From now on the history is of that rollup. The numbers get a mark.
    pub fn adopt(&self, rollup: &str, marks: &[u64]) -> Result<()> {
        self.write(super::SYNC_NOW, |writer| {
            let had_another = writer.open_table(ROLLUP)?.insert((), rollup)?.is_some();
            // Another rollup can have the same blocks and another setup.
            if had_another {
                base::set_anchor(writer, None)?;
            }
            for number in marks {
                writer.open_table(FINALIZED)?.insert(number, ())?;
            }
            Ok(())
        })
    }

    /// Fails unless another block may replace this one, which is the last of its segment.
    pub(super) fn release(&self, writer: &WriteTransaction, number: u64) -> Result<()> {
        if number == 0 || !is_finalized(writer, number)? {
            return Ok(());
        }
        if !self.limits.may_replace_finalized {
            return Err(contradiction(number));
        }
        self.synced_mark.store(0, Relaxed);
        let has_parent = header(writer, number - 1)?.is_some();
        let mut marks = writer.open_table(FINALIZED)?;
        marks.remove(number)?;
        if has_parent {
            marks.insert(number - 1, ())?;
        }
        Ok(())
    }
}

fn is_finalized(writer: &WriteTransaction, number: u64) -> Result<bool> {
    has_mark_in_segment(&writer.open_table(FINALIZED)?, &writer.open_table(ORPHANS)?, number)
}

pub(super) fn has_mark_in_segment(
    marks: &impl ReadableTable<u64, ()>,
    orphans: &impl ReadableTable<u64, ()>,
    number: u64,
) -> Result<bool> {
    let Some((mark, _)) = marks.range(number..)?.next().transpose()? else { return Ok(false) };
    Ok(orphans.range(number + 1..mark.value() + 1)?.next().is_none())
}
