//! Asks for empty blocks. An idle network makes no blocks, but tools wait for confirmations of a transaction, contracts
//! see the time of the newest block, and waiting withdrawals leave only as that time advances.
//!
//! No sender pays for a tick, so each has a reason that bounds how often it comes.

use crate::error::Result;
use crate::{Gateway, prices, submit};
use evm_chain::message::TICK;
use std::sync::Arc;
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_millis(200);
const FAILURE_DELAY: Duration = Duration::from_secs(2);

/// The chain's time counts in seconds.
const UPDATE_INTERVAL: Duration = Duration::from_secs(1);

/// The newest block of the last round. Another gateway's tick thus delays this one's.
struct Seen {
    number: u64,
    since: Instant,
    /// The kernel's queue was found empty after that block.
    has_no_withdrawals: bool,
}

/// With `idle_seconds` of 0 it asks only for confirmations, for waiting withdrawals, and for a changed base fee.
pub async fn run(gateway: Arc<Gateway>, empty_blocks: u8, idle_seconds: u32) {
    let idle_time = if idle_seconds == 0 { Duration::MAX } else { Duration::from_secs(idle_seconds.into()) };
    let mut seen = Seen { number: u64::MAX, since: Instant::now(), has_no_withdrawals: false };
    loop {
        tokio::time::sleep(INTERVAL).await;
        // The follower reports a failing sequencer, and the next round tries again.
        if tick_if_idle(&gateway, empty_blocks.into(), idle_time, &mut seen).await.is_err() {
            tokio::time::sleep(FAILURE_DELAY).await;
        }
    }
}

async fn tick_if_idle(gateway: &Gateway, empty_blocks: u64, idle_time: Duration, seen: &mut Seen) -> Result<()> {
    let newest = gateway.history.snapshot()?.newest;
    let fresh = |number| Seen { number, since: Instant::now(), has_no_withdrawals: false };
    if seen.number != newest {
        *seen = fresh(newest);
        return Ok(());
    }
    let permit = gateway.dev.quiet.permit_tick().await;
    if (permit.is_some() && (seen.since.elapsed() >= idle_time || lacks_confirmations(gateway, empty_blocks)?))
        // Block 0 has the time 0, and scripts compute deadlines from the newest block's time.
        || (newest == 0 && (empty_blocks > 0 || idle_time < Duration::MAX))
        || (seen.since.elapsed() >= UPDATE_INTERVAL && is_outdated(gateway, seen).await?)
    {
        submit::order(gateway, vec![TICK]).await?;
        *seen = fresh(newest + 1);
    }
    Ok(())
}

/// Whether withdrawals wait, or the base fee has doubled, halved or reached its minimum. Libraries take that fee from
/// the newest block.
async fn is_outdated(gateway: &Gateway, seen: &mut Seen) -> Result<bool> {
    let header = gateway.history.snapshot()?.header(seen.number)?;
    let fees = prices::after(&header, gateway);
    let (shown, next) = (header.base_fee_per_gas.unwrap_or(0), fees.base_fee());
    if shown != next && (shown.max(next) / 2 >= shown.min(next) || next == fees.settings.base_fee) {
        return Ok(true);
    }
    seen.has_no_withdrawals = seen.has_no_withdrawals || gateway.sequencer.waiting_withdrawals().await? == 0;
    Ok(!seen.has_no_withdrawals)
}

fn lacks_confirmations(gateway: &Gateway, empty_blocks: u64) -> Result<bool> {
    let snapshot = gateway.history.snapshot()?;
    for number in snapshot.segment(snapshot.newest)?.rev().take(empty_blocks as usize) {
        if snapshot.header(number)?.gas_used > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}
