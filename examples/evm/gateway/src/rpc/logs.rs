//! Searches the history for logs.

use super::caller::Budget;
use super::json::View;
use super::{Answer, Caller, blocks};
use crate::clients::{Use, Work};
use crate::error::{Code, Error, Result};
use alloy_rpc_types_eth::{Filter, FilterBlockOption};
use std::sync::Arc;
use std::time::Duration;

const BLOCKS_MAX: u64 = 100_000;
const RESULTS_MAX: usize = 10_000;
const RESULT_BYTES_MAX: usize = 10 << 20;
const READ_BYTES: usize = 512 << 20;
const TIMEOUT: Duration = Duration::from_secs(10);

/// As in geth.
const ALTERNATIVES_MAX: usize = 1000;

pub fn check(filter: Filter) -> Result<Filter> {
    if filter.address.len() > ALTERNATIVES_MAX || filter.topics.iter().any(|topic| topic.len() > ALTERNATIVES_MAX) {
        return Err(Code::Default.error("exceed max addresses or topics per search position"));
    }
    if filter.get_from_block().zip(filter.get_to_block()).is_some_and(|(first, last)| first > last) {
        return Err(Code::InvalidParams.error("invalid block range params"));
    }
    Ok(filter)
}

pub async fn search(caller: &Arc<Caller>, mut filter: Filter) -> Result<Answer> {
    if let FilterBlockOption::Range { from_block, to_block } = &mut filter.block_option {
        for tag in [from_block, to_block] {
            *tag = Some(blocks::pin(caller, tag.unwrap_or_default()).await?);
        }
    }
    // `eth_getFilterLogs` has a short request, and a filter of any size.
    let _filter = caller.connection.hold(Use::Request, filter_bytes(&filter));
    caller.spawn(Work::Job, move |caller| run(caller, &filter)).await
}

/// About what a filter takes in memory.
pub fn filter_bytes(filter: &Filter) -> usize {
    100 * (filter.address.len() + filter.topics.iter().map(|topic| topic.len()).sum::<usize>())
}

fn run(caller: &Caller, filter: &Filter) -> Result<Answer> {
    let snapshot = caller.gateway.history.snapshot()?;
    let (first, last) = match filter.block_option {
        FilterBlockOption::AtBlockHash(hash) => {
            let number = snapshot.number_of(hash)?.ok_or_else(|| Code::Default.error("unknown block"))?;
            (number, number)
        }
        FilterBlockOption::Range { from_block, to_block } => {
            let resolve = |tag: Option<_>| blocks::resolve(&snapshot, tag.unwrap_or_default());
            (resolve(from_block)?, resolve(to_block)?)
        }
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

    let budget = Budget::new(caller, TIMEOUT, READ_BYTES);
    let (mut found, mut bytes) = (vec![], 0);
    for number in first..=last {
        let (header, size) = snapshot.header_and_size(number)?;
        budget.spend(size).map_err(|Error { message, .. }| {
            Code::LimitExceeded.error(format!("block range too large: {message} at block {number}"))
        })?;
        if header.logs_bloom.is_zero() || !filter.matches_bloom(header.logs_bloom) {
            continue;
        }
        for log in View::new(&snapshot.block(number)?).logs(filter) {
            bytes += log.data().data.len();
            found.push(log);
            // A client cannot ask for less than one block.
            if first < last && (found.len() > RESULTS_MAX || bytes > RESULT_BYTES_MAX) {
                let limits = format!("{RESULTS_MAX} results or {RESULT_BYTES_MAX} bytes");
                return Err(Code::LimitExceeded.error(format!("query returned more than {limits} at block {number}")));
            }
        }
    }
    caller.answer(found)
}
