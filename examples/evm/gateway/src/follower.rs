//! Keeps the history equal to the sequencer's chain. Nothing else writes to the history.

use crate::error::{Code, Result};
use crate::sequencer::At;
use crate::{BLOCK_UNIT_BYTES, Event, Gateway};
use alloy_rlp::Encodable;
use evm_chain::block::{Block, Head};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;
use tokio::time::Instant;

const RETRY_DELAY: Duration = Duration::from_millis(200);

/// Repeats the attempt while the sequencer is unavailable, and logs each new reason.
pub async fn retry<T, F: Future<Output = Result<T>>>(attempt: impl Fn() -> F) -> Result<T> {
    let mut logged = String::new();
    loop {
        match attempt().await {
            Err(error) if error.code == Code::Unavailable => {
                if error.message != logged {
                    eprintln!("waiting: {}", error.message);
                    logged = error.message;
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
            result => return result,
        }
    }
}

/// Returns only with an error that waiting cannot cure.
pub async fn run(gateway: &Gateway) -> Result<()> {
    loop {
        let next = *gateway.preblock.borrow() + 1;
        let began = Instant::now();
        let awaited = gateway.sequencer.head(&gateway.config, At::Preblock(next)).await.ok();
        if awaited.is_none() {
            // Either no pre-block came in time, or the sequencer refused to wait. The second must not make a busy loop.
            tokio::time::sleep_until(began + RETRY_DELAY).await;
        }
        if catch_up(gateway, awaited).await.is_err() {
            retry(|| catch_up(gateway, None)).await?;
        }
    }
}

/// Takes the sequencer's head and pre-block, if the caller has just read them.
pub async fn catch_up(gateway: &Gateway, mut known: Option<(Head, u64)>) -> Result<()> {
    loop {
        let (head, preblock) = match known.take() {
            Some(known) => known,
            None => gateway.sequencer.head(&gateway.config, At::Optimistic).await?,
        };
        if move_to(gateway, &head).await? {
            gateway.preblock.send_replace(preblock);
            gateway.caught_up.send_replace(std::time::Instant::now());
            return Ok(());
        }
    }
}

/// Adds and removes blocks until `head` is the newest. False if the sequencer's chain may no longer have it.
async fn move_to(gateway: &Gateway, head: &Head) -> Result<bool> {
    let head_hash = head.header.hash_slow();
    loop {
        let snapshot = gateway.history.snapshot()?;
        let (oldest, newest) = (snapshot.oldest, snapshot.newest);
        let newest_hash = snapshot.header(newest)?.hash_slow();
        drop(snapshot);
        if newest_hash == head_hash {
            return Ok(true);
        }
        if newest + 1 < head.oldest_stored {
            restart(gateway, head).await?;
            return Ok(false);
        }

        if newest < head.header.number {
            let Some(block) = gateway.sequencer.block(newest + 1).await? else { return Ok(false) };
            if block.header.parent_hash == newest_hash {
                block_in_place(|| gateway.history.append(&block))?;
                announce(gateway, Event::Added(without_changes(block)));
                continue;
            }
        }

        // The sequencer's chain lacks our newest block, or it has changed since we read `head`.
        if gateway.sequencer.block(newest).await?.is_some_and(|block| block.header.hash_slow() == newest_hash) {
            return Ok(false);
        }
        if newest == oldest {
            restart(gateway, head).await?;
            return Ok(false);
        }
        let block = block_in_place(|| gateway.history.remove_newest(newest))?;
        eprintln!("reorganization: removed block {newest}, {newest_hash}");
        announce(gateway, Event::Removed(without_changes(block)));
    }
}

/// Begins again with the oldest block that the kernel has.
async fn restart(gateway: &Gateway, head: &Head) -> Result<()> {
    if gateway.sequencer.config().await? != gateway.config {
        return Err(Code::Internal.error("the sequencer now has a chain with another /evm/config; start again"));
    }
    let mut block = gateway.sequencer.block(head.oldest_stored).await?;
    if head.oldest_stored == 1 {
        let genesis = Block::genesis(&gateway.config);
        if block.is_some_and(|first| first.header.parent_hash != genesis.header.hash_slow()) {
            return Err(Code::Internal.error("the kernel has another block 0; expected the same version of `chain`"));
        }
        block = Some(genesis);
    }
    if let Some(block) = block {
        block_in_place(|| gateway.history.restart(&block))?;
        eprintln!("the history does not connect to the sequencer's blocks, and now begins at {}", block.header.number);
        announce(gateway, Event::Gap);
    }
    Ok(())
}

/// Events stay in memory until every filter has seen them, and none needs the changes.
fn without_changes(block: Block) -> Arc<Block> {
    Arc::new(Block { changes: vec![], ..block })
}

fn announce(gateway: &Gateway, event: Event) {
    let padding = match &event {
        Event::Added(block) | Event::Removed(block) => {
            let logs: usize = block.transactions.iter().map(|each| each.logs.len()).sum();
            (block.length() + logs * size_of::<alloy_primitives::Log>()) / BLOCK_UNIT_BYTES
        }
        _ => 0,
    };
    for event in [event].into_iter().chain(vec![Event::Padding; padding]) {
        // The only error is that nobody listens.
        let _ = gateway.chain_events.send(event);
    }
}
