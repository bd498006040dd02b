//! Asks for empty blocks. An idle network makes no blocks, but tools wait for confirmations of a transaction.

use crate::error::Result;
use crate::{Gateway, submit};
use evm_chain::message::TICK;
use std::sync::Arc;
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(200);

pub async fn run(gateway: Arc<Gateway>, empty_blocks: u8) {
    let mut last_seen = None;
    loop {
        tokio::time::sleep(INTERVAL).await;
        // The follower reports a failing sequencer, and the next round tries again.
        let _ = tick_if_idle(&gateway, empty_blocks.into(), &mut last_seen).await;
    }
}

async fn tick_if_idle(gateway: &Gateway, empty_blocks: u64, last_seen: &mut Option<u64>) -> Result<()> {
    let newest = gateway.history.snapshot()?.newest;
    if last_seen.replace(newest) == Some(newest) && lacks_confirmations(gateway, empty_blocks)? {
        submit::order(gateway, vec![TICK]).await?;
        *last_seen = Some(newest + 1);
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
