//! One transaction of a stored block. The others are skipped, and not decoded.

use super::Snapshot;
use crate::error::Result;
use alloy_consensus::Header;
use alloy_primitives::B256;
use alloy_rlp::Decodable;
use evm_chain::block::{Block, Change, Executed};
use evm_chain::forced;
use evm_chain::storage::Key;

/// The fields of `Executed` before its logs.
const FIELDS_BEFORE_LOGS: usize = 6;

pub struct Excerpt {
    /// It has only that transaction, and of its changes only the one that tells whether the transaction was forced.
    pub block: Block,
    /// In the whole block.
    pub index: usize,
    /// How many logs the block has before that transaction's.
    pub logs_before: u64,
}

/// Returns the contents of the next item, and moves past it.
fn take<'a>(items: &mut &'a [u8]) -> alloy_rlp::Result<&'a [u8]> {
    let length = alloy_rlp::Header::decode(items)?.payload_length;
    items.split_off(..length).ok_or(alloy_rlp::Error::InputTooShort)
}

fn decode(mut encoded: &[u8], index: usize) -> alloy_rlp::Result<Option<Excerpt>> {
    let mut fields = take(&mut encoded)?;
    let header = Header::decode(&mut fields)?;
    let (mut transactions, mut logs_before) = (take(&mut fields)?, 0);
    for _ in 0..index {
        if transactions.is_empty() {
            break;
        }
        let mut earlier = take(&mut transactions)?;
        for _ in 0..FIELDS_BEFORE_LOGS {
            take(&mut earlier)?;
        }
        let mut logs = take(&mut earlier)?;
        while !logs.is_empty() {
            take(&mut logs)?;
            logs_before += 1;
        }
    }
    if transactions.is_empty() {
        return Ok(None);
    }
    let transactions = vec![Executed::decode(&mut transactions)?];
    Ok(Some(Excerpt { block: Block { header, transactions, deposits: vec![], changes: vec![] }, index, logs_before }))
}

impl Snapshot {
    /// None if the block has fewer transactions.
    pub fn excerpt(&self, number: u64, index: usize) -> Result<Option<Excerpt>> {
        let Some(mut excerpt) = self.decode(number, |encoded| decode(encoded, index))? else { return Ok(None) };
        let key = Key::Slot(forced::fee_address(excerpt.block.transactions[0].hash()), B256::ZERO);
        let fate = self.last_change(key, number..=number)?;
        excerpt.block.changes.extend(fate.map(|new| Change { key, old: Default::default(), new }));
        Ok(Some(excerpt))
    }
}
