//! The methods of Hardhat and anvil, which exist only with `--dev-command`.

use super::{Answer, Args, Caller};
use crate::dev::tools::Tools;
use crate::error::{Code, Result};
use alloy_primitives::U64;
use std::path::Path;

pub const PREFIXES: [&str; 3] = ["evm_", "hardhat_", "anvil_"];

/// Each block takes a round of the committee.
const BLOCKS_MAX: u64 = 10_000;

/// Hardhat's network helpers refuse a node whose version does not begin with the name of one that they know.
pub const VERSION: &str = concat!("anvil-like evm-gateway/v", env!("CARGO_PKG_VERSION"));

/// Tools send these as numbers, or as strings in hex or decimal.
fn number(args: &Args, index: usize) -> Result<Option<u64>> {
    Ok(args.optional::<U64>(index)?.map(|number| number.to()))
}

pub async fn dispatch(caller: &Caller, command: &Path, method: &str, args: Args<'_>) -> Result<Answer> {
    let (gateway, first) = (&caller.gateway, || args.required::<U64>(0).map(|number| number.to::<u64>()));
    let tools = || Tools::take(gateway, command);
    match method {
        "hardhat_getAutomine" | "anvil_getAutomine" => caller.answer(true),
        "evm_snapshot" => caller.answer(U64::from(tools().await?.snapshot())),
        "evm_revert" => {
            let id = first()?;
            caller.answer(tools().await?.revert(id).await?)
        }
        "evm_increaseTime" => {
            let seconds = first()?;
            tools().await?.advance(seconds).await?;
            caller.answer(gateway.dev.clock.seconds_ahead())
        }
        "evm_setNextBlockTimestamp" => {
            let time = first()?;
            caller.answer(tools().await?.advance_to(time).await?)
        }
        "evm_mine" => {
            let (time, mut tools) = (number(&args, 0)?, tools().await?);
            if let Some(time) = time {
                tools.advance_to(time).await?;
            }
            tools.mine().await?;
            caller.answer("0x0")
        }
        "hardhat_mine" | "anvil_mine" => {
            let (count, interval) = (number(&args, 0)?.unwrap_or(1), number(&args, 1)?.unwrap_or(1));
            if count > BLOCKS_MAX {
                return Err(Code::LimitExceeded.error(format!("too many blocks: the limit is {BLOCKS_MAX}")));
            }
            mine(tools().await?, caller, count, interval).await?;
            caller.answer(true)
        }
        _ => Err(Code::MethodNotFound.error(format!(
            "Method not found: {method:.100}; this chain can only advance, mine, take snapshots and revert"
        ))),
    }
}

/// The tools' default interval is 1, for which each block would wait a second. It counts as none.
async fn mine(mut tools: Tools<'_>, caller: &Caller, count: u64, interval: u64) -> Result<()> {
    for index in 0..count {
        if index > 0 && interval > 1 {
            let time = caller.gateway.history.snapshot().and_then(|it| it.header(it.newest))?.timestamp;
            tools.advance_to(time.saturating_add(interval)).await?;
        }
        tools.mine().await?;
    }
    Ok(())
}
