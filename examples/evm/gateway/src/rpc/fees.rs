//! `eth_feeHistory`.

use super::{Args, blocks, heavy};
use crate::Gateway;
use crate::error::{Code, Result};
use alloy_consensus::Transaction as _;
use alloy_primitives::U64;
use alloy_rpc_types_eth::FeeHistory;
use evm_chain::block::Block;
use serde_json::{Value, json};
use std::sync::Arc;

// As in geth.
const BLOCKS_MAX: u64 = 1024;
const PERCENTILES_MAX: usize = 100;

pub async fn history(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let count = args.required::<U64>(0)?.to::<u64>().min(BLOCKS_MAX);
    let percentiles: Vec<f64> = args.optional(2)?.unwrap_or_default();
    let are_in_range = percentiles.iter().all(|percentile| (0.0..=100.0).contains(percentile));
    if percentiles.len() > PERCENTILES_MAX || !are_in_range || !percentiles.is_sorted() {
        let expected = format!("at most {PERCENTILES_MAX} rising numbers from 0 to 100");
        return Err(Code::Default.error(format!("invalid reward percentile: expected {expected}")));
    }

    let snapshot = gateway.history.snapshot()?;
    let (last, head) = (blocks::resolve(&gateway, &snapshot, args.required(1)?).await?, snapshot.newest);
    if last > head {
        return Err(Code::Default.error(format!("request beyond head block: requested {last}, head {head}")));
    }
    let first = (last + 1).saturating_sub(count).max(snapshot.oldest.min(last));

    heavy(move || {
        let base_fee = gateway.config.base_fee;
        let mut history = FeeHistory { oldest_block: first, ..FeeHistory::default() };
        for number in first..=last {
            let header = snapshot.header(number)?;
            history.gas_used_ratio.push(header.gas_used as f64 / header.gas_limit as f64);
            if !percentiles.is_empty() {
                history.reward.get_or_insert_default().push(tips(&snapshot.block(number)?, base_fee, &percentiles));
            }
        }
        // The list includes the next block.
        history.base_fee_per_gas = vec![base_fee.into(); history.gas_used_ratio.len() + 1];
        Ok(json!(history))
    })
    .await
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
