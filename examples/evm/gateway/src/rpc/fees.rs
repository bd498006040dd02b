//! `eth_feeHistory`.

use super::{Answer, Args, Caller, blocks};
use crate::clients::Work;
use crate::error::{Code, Result};
use alloy_consensus::Transaction as _;
use alloy_primitives::U64;
use alloy_rpc_types_eth::FeeHistory;
use evm_chain::block::Block;
use std::sync::Arc;

// As in geth.
const BLOCKS_MAX: u64 = 1024;
const PERCENTILES_MAX: usize = 100;

/// The answer leaves out older blocks once it has read this much.
const READ_BYTES: usize = 64 << 20;

pub async fn history(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let count = args.required::<U64>(0)?.to::<u64>().min(BLOCKS_MAX);
    let percentiles: Vec<f64> = args.optional(2)?.unwrap_or_default();
    let are_in_range = percentiles.iter().all(|percentile| (0.0..=100.0).contains(percentile));
    if percentiles.len() > PERCENTILES_MAX || !are_in_range || !percentiles.is_sorted() {
        let expected = format!("at most {PERCENTILES_MAX} rising numbers from 0 to 100");
        return Err(Code::Default.error(format!("invalid reward percentile: expected {expected}")));
    }

    let last = blocks::pin(caller, args.required(1)?).await?;
    let answer = caller.spawn(Work::Job, move |caller| {
        let snapshot = caller.gateway.history.snapshot()?;
        let (last, head) = (blocks::resolve(&snapshot, last)?, snapshot.newest);
        if last > head {
            return Err(Code::Default.error(format!("request beyond head block: requested {last}, head {head}")));
        }
        let first = (last + 1).saturating_sub(count).max(*snapshot.segment(last)?.start());

        let base_fee = caller.gateway.config.base_fee;
        let (mut history, mut bytes) = (FeeHistory { oldest_block: first, ..FeeHistory::default() }, 0);
        for number in (first..=last).rev() {
            let (header, size) = snapshot.header_and_size(number)?;
            history.oldest_block = number;
            history.gas_used_ratio.insert(0, header.gas_used as f64 / header.gas_limit as f64);
            if !percentiles.is_empty() {
                let tips = tips(&snapshot.block(number)?, base_fee, &percentiles);
                history.reward.get_or_insert_default().insert(0, tips);
            }
            bytes += size;
            if bytes > READ_BYTES {
                break;
            }
        }
        // The list includes the next block.
        history.base_fee_per_gas = vec![base_fee.into(); history.gas_used_ratio.len() + 1];
        caller.answer(history)
    });
    answer.await
}

/// The tip at each percentile of the block's gas.
fn tips(block: &Block, base_fee: u64, percentiles: &[f64]) -> Vec<u128> {
    let transactions = block.transactions.iter();
    let mut paid: Vec<(u128, u64)> = transactions
        .map(|each| (each.envelope().effective_tip_per_gas(base_fee).unwrap_or(0), each.gas_used))
        .collect();
    paid.sort_unstable();

    let tip_at = |percentile: &f64| {
        let threshold = (block.header.gas_used as f64 * percentile / 100.0) as u64;
        let mut gas = 0;
        for (tip, gas_used) in &paid {
            gas += gas_used;
            if gas >= threshold {
                return *tip;
            }
        }
        0
    };
    percentiles.iter().map(tip_at).collect()
}
