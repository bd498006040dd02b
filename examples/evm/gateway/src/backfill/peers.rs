//! Copies blocks from another gateway.

use crate::Gateway;
use crate::endpoint::Endpoint;
use crate::error::{Code, Result};
use crate::history::Snapshot;
use alloy_consensus::proofs::{calculate_receipt_root, calculate_withdrawals_root, ordered_trie_root_with_encoder};
use alloy_consensus::{Header, Transaction as _};
use alloy_primitives::{Bytes, U64, keccak256};
use evm_chain::block::Block;
use evm_chain::config::Config;
use evm_chain::fees::{Fees, Usage, Version};
use evm_chain::transaction::Transaction;
use evm_chain::withdrawal::count;
use serde_json::json;
use tokio::runtime::Handle;

pub const METHOD: &str = "gateway_getRawBlocks";

pub const PAGE_BYTES: usize = 2 << 20;

/// The answer of `METHOD`: that block and those before it, the newest first. Checking a block needs its parent's
/// header, so a page has at least two if the history has them.
pub fn page(snapshot: &Snapshot, last: u64) -> Result<Vec<Bytes>> {
    let mut page = vec![snapshot.encoded(last)?];
    let mut bytes = page[0].len();
    for number in (*snapshot.segment(last)?.start()..last).rev() {
        page.push(snapshot.encoded(number)?);
        bytes += page[page.len() - 1].len();
        if bytes > PAGE_BYTES {
            break;
        }
    }
    Ok(page)
}

pub fn ask(peer: &Endpoint, last: u64) -> Result<Vec<Bytes>> {
    Handle::current().block_on(peer.call(METHOD, json!([U64::from(last)])))
}

/// Copies that block and those before it, until the gap is closed or the history is full. `source` answers like `page`.
pub fn copy(gateway: &Gateway, mut next: u64, mut source: impl FnMut(u64) -> Result<Vec<Bytes>>) -> Result<()> {
    let genesis = Block::genesis(&gateway.config);
    while next > 0 {
        let page = source(next)?;
        let asked = next;
        for (index, encoded) in page.iter().enumerate() {
            let block: Block = alloy_rlp::decode_exact(encoded)?;
            let snapshot = gateway.history.snapshot()?;
            if block.header.hash_slow() != snapshot.header(next + 1)?.parent_hash {
                return Err(Code::Default.error(format!("its block {next} is of another chain")));
            }
            let theirs = page.get(index + 1).map(|parent| Block::decode_header(parent)).transpose()?;
            let candidates = [theirs, snapshot.header(next - 1).ok(), Some(genesis.header.clone())];
            let parent = candidates.into_iter().flatten().find(|it| it.hash_slow() == block.header.parent_hash);
            let Some(parent) = parent else { break };
            if !has_its_body(&block, &parent, &gateway.config) {
                return Err(Code::Default.error(format!("its block {next} does not match its header")));
            }
            if !gateway.history.fill(&block)? || gateway.history.snapshot()?.header(next - 1).is_ok() {
                return Ok(());
            }
            next -= 1;
            if next == 0 {
                break;
            }
        }
        if next == asked {
            return Err(Code::Default.error(format!("it lacks block {}", next - 1)));
        }
    }
    gateway.history.fill(&genesis).map(drop)
}

/// Whether the header determines everything else that the block says.
fn has_its_body(block: &Block, parent: &Header, config: &Config) -> bool {
    let Block { header, transactions, deposits, changes } = block;
    let fees = Fees::after(parent, config, Version::of(header), header.timestamp);
    let (mut receipts, mut gas) = (vec![], 0);
    for executed in transactions {
        let Ok(transaction) = Transaction::decode(executed.raw.clone(), config) else { return false };
        let withdrawals = fees.billed_withdrawals(transaction.is_direct(), count(&executed.logs));
        let usage = Usage { gas: executed.gas_used, bytes: executed.raw.len(), withdrawals };
        let bill = fees.bill(usage, transaction.envelope.gas_limit(), transaction.price(&fees));
        let l1_fee =
            if evm_chain::forced::is_forced(block, executed.hash()) { Default::default() } else { bill.l1_fee };
        if (transaction.sender, l1_fee) != (executed.sender, executed.l1_fee)
            || executed.cumulative_gas_used.checked_sub(gas) != Some(executed.gas_used)
        {
            return false;
        }
        gas = executed.cumulative_gas_used;
        receipts.push(executed.receipt(transaction.envelope.tx_type()));
    }
    header.transactions_root == ordered_trie_root_with_encoder(transactions, |each, out| out.extend(&each.raw[..]))
        && header.receipts_root == calculate_receipt_root(&receipts)
        && header.withdrawals_root == Some(calculate_withdrawals_root(deposits))
        && header.state_root == keccak256([parent.state_root.as_slice(), &alloy_rlp::encode(changes)].concat())
}
