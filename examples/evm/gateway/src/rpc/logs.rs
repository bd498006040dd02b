//! Searches the history for logs.

use super::json::View;
use super::{Args, blocks, heavy};
use crate::Gateway;
use crate::error::{Code, Result};
use alloy_rpc_types_eth::{Filter, FilterBlockOption, Log};
use evm_chain::block::Block;
use serde_json::{Value, json};
use std::sync::Arc;

const BLOCKS_MAX: u64 = 100_000;
pub const RESULTS_MAX: usize = 10_000;
const RESULT_BYTES_MAX: usize = 10 << 20;

/// As in geth.
const ALTERNATIVES_MAX: usize = 1000;

pub fn check(filter: Filter) -> Result<Filter> {
    if filter.address.len() > ALTERNATIVES_MAX || filter.topics.iter().any(|topic| topic.len() > ALTERNATIVES_MAX) {
        return Err(Code::Default.error("exceed max addresses or topics per search position"));
    }
    Ok(filter)
}

/// Ignores the filter's range of blocks.
pub fn matching(block: &Block, filter: &Filter) -> Vec<Log> {
    if !filter.matches_bloom(block.header.logs_bloom) {
        return vec![];
    }
    View::new(block).logs().filter(|log| filter.matches(&log.inner)).collect()
}

pub async fn get(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    search(&gateway, check(args.required(0)?)?).await
}

pub async fn search(gateway: &Gateway, filter: Filter) -> Result<Value> {
    let snapshot = gateway.history.snapshot()?;
    let (first, last) = match filter.block_option {
        FilterBlockOption::AtBlockHash(hash) => {
            let number = snapshot.number_of(hash)?.ok_or_else(|| Code::Default.error("unknown block"))?;
            (number, number)
        }
        FilterBlockOption::Range { from_block, to_block } => (
            blocks::resolve(gateway, &snapshot, from_block.unwrap_or_default()).await?,
            blocks::resolve(gateway, &snapshot, to_block.unwrap_or_default()).await?,
        ),
    };
    if first > last {
        return Err(Code::InvalidParams.error("invalid block range params"));
    }
    if last > snapshot.newest {
        return Err(Code::InvalidParams.error("block range extends beyond current head block"));
    }
    if last - first >= BLOCKS_MAX {
        return Err(Code::LimitExceeded.error(format!("exceed maximum block range {BLOCKS_MAX}")));
    }

    heavy(move || {
        let (mut found, mut bytes) = (vec![], 0);
        for number in first..=last {
            let header = snapshot.header(number)?;
            if header.logs_bloom.is_zero() || !filter.matches_bloom(header.logs_bloom) {
                continue;
            }
            let logs = matching(&snapshot.block(number)?, &filter);
            bytes += logs.iter().map(|log| log.data().data.len()).sum::<usize>();
            found.extend(logs);
            // A client cannot ask for less than one block.
            if first < last && (found.len() > RESULTS_MAX || bytes > RESULT_BYTES_MAX) {
                let limits = format!("{RESULTS_MAX} results or {RESULT_BYTES_MAX} bytes");
                return Err(Code::LimitExceeded.error(format!("query returned more than {limits} at block {number}")));
            }
        }
        Ok(json!(found))
    })
    .await
}
