//! `eth_feeHistory` and `gateway_getFees`.

use super::{Answer, Args, Caller, blocks};
use crate::clients::Work;
use crate::error::{Code, Result};
use crate::prices;
use alloy_primitives::U64;
use alloy_rpc_types_eth::FeeHistory;
use evm_chain::block::Block;
use evm_chain::load::Resource;
use serde_json::json;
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

        let (mut history, mut bytes) = (FeeHistory { oldest_block: first, ..FeeHistory::default() }, 0);
        for number in (first..=last).rev() {
            let (header, size) = snapshot.header_and_size(number)?;
            let base_fee = header.base_fee_per_gas.unwrap_or(0);
            history.oldest_block = number;
            history.base_fee_per_gas.insert(0, base_fee.into());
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
        let next = match snapshot.header(last + 1) {
            Ok(header) => header.base_fee_per_gas.unwrap_or(0),
            Err(_) => prices::after(&snapshot.header(last)?, &caller.gateway).base_fee(),
        };
        history.base_fee_per_gas.push(next.into());
        caller.answer(history)
    });
    answer.await
}

pub fn report(caller: &Caller) -> Result<Answer> {
    let fees = prices::next(&caller.gateway)?;
    let backlog = |resource| U64::from(fees.load.milliseconds(resource));
    caller.answer(json!({
        "version": U64::from(fees.version as u8),
        "settings": fees.settings.to_word(),
        "baseFee": U64::from(fees.base_fee()),
        "byteFee": U64::from(fees.settings.byte_fee),
        "headerFee": fees.l1_cost(0, 0),
        "withdrawalFee": fees.l1_cost(0, 1) - fees.l1_cost(0, 0),
        "backlogMilliseconds": {
            "computation": backlog(Resource::Computation),
            "l1Bytes": backlog(Resource::L1Bytes),
            "newStateBytes": backlog(Resource::NewStateBytes),
            "blockBytes": backlog(Resource::BlockBytes),
            "withdrawals": backlog(Resource::Withdrawals),
        },
    }))
}

/// The tip at each percentile of the block's gas. Tools copy these tips, which buy nothing. So none counts as more than
/// a hundredth of the base fee, or one sender could raise what all others pay.
fn tips(block: &Block, base_fee: u64, percentiles: &[f64]) -> Vec<u128> {
    let (transactions, most) = (block.transactions.iter(), u128::from(base_fee / 100));
    let mut paid: Vec<(u128, u64)> = transactions
        .map(|each| (block.gas_price(&each.envelope()).saturating_sub(base_fee.into()).min(most), each.gas_used))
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
