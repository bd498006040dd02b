//! The methods that send a transaction, or find one by its hash.

use super::{Answer, Args, Caller, blocks, json};
use crate::error::{Code, Error, Result};
use crate::submit::{self, Accepted};
use alloy_primitives::{B256, U64};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

// As in geth.
const SYNC_TIMEOUT_DEFAULT: Duration = Duration::from_secs(20);
const SYNC_TIMEOUT_MAX: Duration = Duration::from_secs(60);

pub async fn send(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let Accepted { hash, sender, .. } = caller.read(submit::accept(&caller.gateway, args.required(0)?)).await?;
    caller.needs_save.store(true, Relaxed);
    let cached_until = caller.gateway.nonce_reads.cached_until(sender);
    tokio::time::sleep_until(cached_until).await;
    caller.answer(hash)
}

/// EIP-7966.
pub async fn send_sync(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let timeout = match args.optional::<U64>(1)?.unwrap_or_default().to() {
        0 => SYNC_TIMEOUT_DEFAULT,
        milliseconds => Duration::from_millis(milliseconds).min(SYNC_TIMEOUT_MAX),
    };
    let newest = caller.gateway.history.snapshot()?.newest;
    let Accepted { hash, left_pool, .. } = caller.read(submit::accept(&caller.gateway, args.required(0)?)).await?;
    let settled = async {
        let _ = left_pool.await;
        while may_be_in_gap(caller, hash, newest).unwrap_or(false) {
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    };
    let error = if tokio::time::timeout(timeout, settled).await.is_ok() {
        Code::SyncNotExecuted
            .error("The transaction left the transaction pool and is in no block. Check the nonce and the balance")
    } else {
        caller.needs_save.store(true, Relaxed);
        Code::SyncTimeout
            .error(format!("The transaction was added to the transaction pool but wasn't processed in {timeout:?}"))
    };
    receipt_or(caller, hash, Some(error.with_data(hash))).await
}

/// Whether the history lacks the transaction, and also some block after that one.
fn may_be_in_gap(caller: &Caller, hash: B256, after: u64) -> Result<bool> {
    let snapshot = caller.gateway.history.snapshot()?;
    Ok(snapshot.place(hash)?.is_none() && snapshot.gaps()?.iter().any(|gap| *gap.start() > 0 && *gap.end() > after))
}

pub async fn by_hash(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let hash = args.required(0)?;
    // A transaction enters the history before it leaves the pool, so this order of reads cannot miss it.
    let pooled = caller.gateway.pool().get(hash);
    blocks::answer_from(
        caller,
        move |snapshot| snapshot.place(hash),
        move |caller, found| match found {
            Some((view, index)) => caller.answer(view.transaction(index)),
            None => caller.answer(pooled.map(|it| json::pending_transaction(it.envelope.clone(), it.sender))),
        },
    )
    .await
}

pub async fn receipt(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    receipt_or(caller, args.required(0)?, None).await
}

/// Without a receipt, the answer is that error, or else null.
async fn receipt_or(caller: &Arc<Caller>, hash: B256, error: Option<Error>) -> Result<Answer> {
    blocks::answer_from(
        caller,
        move |snapshot| snapshot.place(hash),
        move |caller, found| match found {
            Some((view, index)) => caller.answer(view.receipt(index)),
            None => error.map_or_else(|| caller.answer(()), Err),
        },
    )
    .await
}
