//! Asks for empty blocks. An idle network makes no blocks, but tools wait for confirmations of a transaction, and
//! contracts see the time of the newest block.

use crate::error::Result;
use crate::{Gateway, submit};
use evm_chain::message::TICK;
use std::sync::Arc;
use std::time::{Duration, Instant};

const INTERVAL: Duration = Duration::from_millis(200);

/// With `idle_seconds` of 0 it asks only for confirmations.
pub async fn run(gateway: Arc<Gateway>, empty_blocks: u8, idle_seconds: u32) {
    let idle_time = if idle_seconds == 0 { Duration::MAX } else { Duration::from_secs(idle_seconds.into()) };
    let mut seen = (u64::MAX, Instant::now());
    loop {
        tokio::time::sleep(INTERVAL).await;
        // The follower reports a failing sequencer, and the next round tries again.
        let _ = tick_if_idle(&gateway, empty_blocks.into(), idle_time, &mut seen).await;
    }
}

/// `seen` is the newest block of the last round, and since when it is. Another gateway's tick thus delays this one's.
async fn tick_if_idle(
    gateway: &Gateway,
    empty_blocks: u64,
    idle_time: Duration,
    seen: &mut (u64, Instant),
) -> Result<()> {
    let newest = gateway.history.snapshot()?.newest;
    if seen.0 != newest {
        *seen = (newest, Instant::now());
    } else if seen.1.elapsed() >= idle_time || lacks_confirmations(gateway, empty_blocks)? {
        submit::order(gateway, vec![TICK]).await?;
        *seen = (newest + 1, Instant::now());
    }
    Ok(())
}

fn lacks_confirmations(gateway: &Gateway, empty_blocks: u64) -> Result<bool> {
    let snapshot = gateway.history.snapshot()?;
    // Block 0 has the time 0, and scripts compute deadlines from the newest block's time.
    if snapshot.newest == 0 {
        return Ok(empty_blocks > 0);
    }
    for number in snapshot.segment(snapshot.newest)?.rev().take(empty_blocks as usize) {
        if snapshot.header(number)?.gas_used > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}
