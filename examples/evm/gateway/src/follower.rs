//! Keeps the history equal to the sequencer's chain. Nothing else changes the history's newest end.

use crate::error::{Code, Result};
use crate::finality::{self, remembered_hash};
use crate::sequencer::At;
use crate::{BLOCK_UNIT_BYTES, Event, Gateway};
use alloy_primitives::B256;
use alloy_rlp::Encodable;
use evm_chain::block::{Block, Head};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::block_in_place;
use tokio::time::Instant;

const RETRY_DELAY: Duration = Duration::from_millis(200);

/// A sequencer executes at most so many before their certificates.
const UNCERTIFIED_PREBLOCKS: u64 = 16;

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
            if gateway.sequencer.is_dev() {
                // It may have started again with another setup file.
                block_in_place(|| gateway.history.forget_base())?;
                gateway.backfill_due.notify_one();
            }
        }
        block_in_place(|| gateway.history.sync_if_due())?;
    }
}

/// Takes the sequencer's head and pre-block, if the caller has just read them.
pub async fn catch_up(gateway: &Gateway, mut known: Option<(Head, u64)>) -> Result<()> {
    loop {
        let (head, preblock) = match known.take() {
            Some(known) => known,
            None => gateway.sequencer.head(&gateway.config, At::Optimistic).await?,
        };
        finality::check_rollup(gateway, &head).await?;
        if move_to(gateway, &head, preblock).await? {
            gateway.preblock.send_replace(preblock);
            gateway.caught_up.send_replace(std::time::Instant::now());
            return Ok(());
        }
    }
}

/// Adds and removes blocks until `head` is the newest. False if the sequencer's chain may no longer have it.
async fn move_to(gateway: &Gateway, head: &Head, preblock: u64) -> Result<bool> {
    let head_hash = head.header.hash_slow();
    loop {
        let snapshot = gateway.history.snapshot()?;
        let (oldest, newest) = (snapshot.oldest, snapshot.newest);
        let newest_hash = snapshot.header(newest)?.hash_slow();
        let noted = snapshot.last_preblock(newest)?;
        let is_on_another_chain = snapshot.header(head.header.number).is_ok_and(|ours| ours != head.header);
        drop(snapshot);
        if noted.is_some_and(|(_, noted)| preblock < noted) && finality::check_committee(gateway).await? {
            continue;
        }
        if newest_hash == head_hash {
            // A new committee counts its pre-blocks from 1 again.
            if noted.is_none_or(|(number, noted)| number < newest || noted > preblock) {
                block_in_place(|| gateway.history.note_preblock(newest, preblock))?;
            }
            return Ok(true);
        }
        if let Some((_, noted)) = noted
            && preblock < noted
            && head.header.number < newest
            && !is_on_another_chain
            && !was_never_certified(gateway, head, preblock, noted).await
        {
            return Err(finality::behind());
        }
        if newest + 1 < head.oldest_stored {
            finality::check_chain(gateway, head).await?;
            if remembered_hash(gateway, head, newest).await?.is_none_or(|hash| hash == newest_hash) {
                skip_gap(gateway, head, newest).await?;
            } else if newest == oldest {
                restart(gateway, head).await?;
            } else {
                remove_newest(gateway, newest, newest_hash)?;
            }
            return Ok(false);
        }

        if newest < head.header.number {
            let Some(block) = gateway.sequencer.block(newest + 1).await? else { return Ok(false) };
            if block.header.parent_hash == newest_hash {
                let preblock = (block.header == head.header).then_some(preblock);
                block_in_place(|| gateway.history.append(&block, preblock))?;
                announce(gateway, Event::Added(without_changes(block)));
                continue;
            }
        }

        // The sequencer's chain lacks our newest block, or it has changed since we read `head`.
        if gateway.sequencer.block(newest).await?.is_some_and(|block| block.header.hash_slow() == newest_hash) {
            return Ok(false);
        }
        finality::check_chain(gateway, head).await?;
        if newest == oldest {
            restart(gateway, head).await?;
            return Ok(false);
        }
        remove_newest(gateway, newest, newest_hash)?;
    }
}

/// Whether a sequencer at `preblock` will not reach `noted` by catching up. Either its network is new, or `noted` came
/// from a faulty member in `--own-node-url`.
async fn was_never_certified(gateway: &Gateway, head: &Head, preblock: u64, noted: u64) -> bool {
    if gateway.sequencer.is_dev() {
        // `dsn rewind` deletes any number of them, and the sequencer then replays the others.
        return gateway.sequencer.preblocks(preblock).await.is_ok_and(|later| later.is_empty());
    }
    if head.header.number > 0 && noted - preblock > UNCERTIFIED_PREBLOCKS {
        return false;
    }
    // A true pre-block's certificate may still be on its way.
    let awaited = gateway.sequencer.head(&gateway.config, At::Preblock(noted)).await;
    !awaited.is_ok_and(|(_, reached)| reached >= noted)
        && gateway.sequencer.preblocks(noted - 1).await.is_ok_and(|found| found.is_empty())
}

fn remove_newest(gateway: &Gateway, number: u64, hash: B256) -> Result<()> {
    let block = block_in_place(|| gateway.history.remove_newest(number))?;
    eprintln!("reorganization: removed block {number}, {hash}");
    announce(gateway, Event::Removed(without_changes(block)));
    Ok(())
}

async fn check_config(gateway: &Gateway) -> Result<()> {
    if gateway.sequencer.config().await? != gateway.config {
        return Err(Code::Internal.error("the sequencer now has a chain with another /evm/config; start again"));
    }
    Ok(())
}

/// Goes on with the oldest block that the kernel has, and leaves those before it to the backfill.
async fn skip_gap(gateway: &Gateway, head: &Head, newest: u64) -> Result<()> {
    check_config(gateway).await?;
    let Some(block) = gateway.sequencer.block(head.oldest_stored).await? else { return Ok(()) };
    block_in_place(|| gateway.history.append(&block, None))?;
    eprintln!("the kernel has deleted blocks {} to {}, which the history lacks", newest + 1, head.oldest_stored - 1);
    announce(gateway, Event::Gap);
    gateway.backfill_due.notify_one();
    Ok(())
}

/// The history's only block is of another chain. Begins again with the oldest block that the kernel has.
async fn restart(gateway: &Gateway, head: &Head) -> Result<()> {
    check_config(gateway).await?;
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
        gateway.backfill_due.notify_one();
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
