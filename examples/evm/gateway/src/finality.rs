//! Learns which blocks L1 has finalized, and compares the sequencer's chain with them before the follower changes
//! anything. `history/finalized.rs` has the invariant.

use crate::Gateway;
use crate::error::{Code, Result};
use crate::history::{contradiction, other_chain};
use crate::sequencer::At;
use alloy_primitives::B256;
use evm_chain::block::Head;
use evm_chain::storage::Key;
use std::time::Duration;
use tokio::task::block_in_place;

const INTERVAL: Duration = Duration::from_secs(1);

/// The follower's request holds one connection, so a request that comes this often keeps a second one open for the
/// next transaction. DSN's servers close a connection after 30 s of silence.
const IDLE_ROUNDS: u32 = 4;

/// What the sequencer's chain says about one of the history's blocks.
#[derive(PartialEq)]
enum Verdict {
    Has,
    Contradicts,
    /// It ends before that block, and agrees so far.
    Behind,
    /// The kernel has deleted the block and its hash.
    Forgotten,
}

/// Marks blocks that no client asks about. Returns only with an error that waiting cannot cure.
pub async fn run(gateway: &Gateway) -> Result<()> {
    let mut round = 0;
    loop {
        tokio::time::sleep(INTERVAL).await;
        round = (round + 1) % IDLE_ROUNDS;
        let is_done = gateway.history.snapshot().and_then(|it| it.is_finalized(it.newest))?;
        if (!is_done || round == 0)
            && let Ok((head, _)) = gateway.sequencer.head(&gateway.config, At::Final).await
            && let Err(error) = block_in_place(|| gateway.history.finalize(&head.header, false))
            && error.code != Code::Pruned
        {
            return Err(error);
        }
    }
}

/// Fails if the sequencer serves another rollup than the history's, unless that has the same blocks.
///
/// A history of version 2 names neither its rollup nor its finalized blocks. All its blocks count as finalized, except
/// for those that the sequencer's chain has too.
pub async fn check_rollup(gateway: &Gateway, head: &Head) -> Result<()> {
    let (snapshot, served) = (gateway.history.snapshot()?, gateway.sequencer.rollup());
    let (known, newest) = (snapshot.rollup()?, snapshot.newest);
    if served.is_empty() {
        return Err(Code::Unavailable.error("the sequencer's answer lacks the header DSN-Rollup"));
    }
    if known.as_ref() == Some(&served) {
        return Ok(());
    }
    let mut marks = vec![];
    if known.is_none() {
        marks.extend(snapshot.gaps()?.iter().filter(|gap| *gap.start() > 1).map(|gap| gap.start() - 1));
    }
    drop(snapshot);
    if newest > 0 && !gateway.history.limits.may_replace_finalized {
        match (compare(gateway, head, newest).await?, known) {
            (Verdict::Has, _) => {}
            (_, Some(known)) if known.is_empty() => {}
            (_, Some(known)) => {
                return Err(other_chain(format!(
                    "the sequencer serves rollup {served}, and the history is of {known}"
                )));
            }
            (Verdict::Forgotten, None) => marks.push(newest),
            (Verdict::Behind, None) => return Err(behind()),
            (Verdict::Contradicts, None) => {
                return Err(other_chain(format!("the sequencer's chain lacks block {newest}, which may be finalized")));
            }
        }
    }
    block_in_place(|| gateway.history.adopt(&served, &marks))
}

/// For a chain that lacks the history's newest block. Fails if it also lacks the newest finalized one, so that such a
/// chain removes no block at all: L1 may have finalized more than the gateway knows.
pub async fn check_chain(gateway: &Gateway, head: &Head) -> Result<()> {
    let (finalized, oldest) = gateway.history.snapshot().and_then(|it| Ok((it.finalized()?, it.oldest)))?;
    if finalized == 0 || finalized < oldest || gateway.history.limits.may_replace_finalized {
        return Ok(());
    }
    match compare(gateway, head, finalized).await? {
        Verdict::Has | Verdict::Forgotten => Ok(()),
        Verdict::Contradicts => {
            // A sequencer that has not yet seen what L1 forced will take back its own blocks.
            let theirs = gateway.sequencer.head(&gateway.config, At::Final).await?.0.header;
            let agrees = theirs.number >= finalized
                && gateway.history.snapshot()?.header(theirs.number).is_ok_and(|ours| ours == theirs);
            Err(if agrees { behind() } else { contradiction(finalized) })
        }
        Verdict::Behind => Err(behind()),
    }
}

/// Whether the rollup has replaced its committee since the last call. The old one's blocks that L1 has not applied will
/// then never come back, and the new one counts its pre-blocks from 1.
pub async fn check_committee(gateway: &Gateway) -> Result<bool> {
    let Ok(count) = gateway.sequencer.committee_count().await else { return Ok(false) };
    block_in_place(|| gateway.history.note_committees(count))
}

pub fn behind() -> crate::error::Error {
    Code::Unavailable.error("the sequencer is behind the gateway's history")
}

async fn compare(gateway: &Gateway, head: &Head, number: u64) -> Result<Verdict> {
    let ours = |number| gateway.history.snapshot()?.header(number);
    if head.header.number < number {
        let differs = ours(head.header.number).is_ok_and(|ours| ours != head.header);
        return Ok(if differs { Verdict::Contradicts } else { Verdict::Behind });
    }
    let theirs = if number == head.header.number {
        Some(head.header.hash_slow())
    } else if let Some(block) = gateway.sequencer.block(number).await? {
        Some(block.header.hash_slow())
    } else {
        remembered_hash(gateway, head, number).await?
    };
    Ok(match theirs {
        Some(hash) if hash == ours(number)?.hash_slow() => Verdict::Has,
        Some(_) => Verdict::Contradicts,
        // The chain has changed since the caller read `head`.
        None if number >= head.oldest_stored => Verdict::Behind,
        None => Verdict::Forgotten,
    })
}

/// The hash of a block that the kernel has deleted. The state has it for `BLOCKHASH` during the next 256 blocks, and
/// the block that overwrites it has it as an old value.
pub async fn remembered_hash(gateway: &Gateway, head: &Head, number: u64) -> Result<Option<B256>> {
    let (key, overwritten_in) = (Key::block_hash(number), number + 257);
    let value = if overwritten_in > head.header.number {
        Some(gateway.sequencer.stored(key).await?).filter(|it| it.written_in == number + 1).map(|it| it.value)
    } else {
        let changes = gateway.sequencer.block(overwritten_in).await?.map(|block| block.changes);
        changes.into_iter().flatten().find(|change| change.key == key).map(|change| change.old)
    };
    Ok(value.and_then(|value| B256::try_from(&value[..]).ok()))
}
