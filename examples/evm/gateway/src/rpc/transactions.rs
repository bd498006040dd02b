//! The methods that send a transaction, or find one by its hash.

use super::{Answer, Args, Caller, blocks, json};
use crate::error::{Code, Error, Result};
use crate::submit::{self, Accepted};
use alloy_primitives::{B256, U64};
use std::sync::Arc;
use std::time::Duration;

// As in geth.
const SYNC_TIMEOUT_DEFAULT: Duration = Duration::from_secs(20);
const SYNC_TIMEOUT_MAX: Duration = Duration::from_secs(60);

pub async fn send(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let Accepted { hash, sender, .. } = caller.read(submit::accept(&caller.gateway, args.required(0)?)).await?;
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
    let Accepted { hash, left_pool, .. } = caller.read(submit::accept(&caller.gateway, args.required(0)?)).await?;
    let has_left = tokio::time::timeout(timeout, left_pool).await.is_ok();

    let error = if has_left {
        Code::SyncNotExecuted
            .error("The transaction left the transaction pool and is in no block. Check the nonce and the balance")
    } else {
        Code::SyncTimeout
            .error(format!("The transaction was added to the transaction pool but wasn't processed in {timeout:?}"))
    };
    receipt_or(caller, hash, Some(error.with_data(hash))).await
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
