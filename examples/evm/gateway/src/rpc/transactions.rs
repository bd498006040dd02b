//! The methods that send a transaction, or find one by its hash.

use super::Args;
use super::json::{self, View};
use crate::Gateway;
use crate::error::{Code, Result};
use crate::submit::{self, Accepted};
use alloy_primitives::{B256, U64};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;

// As in geth.
const SYNC_TIMEOUT_DEFAULT: Duration = Duration::from_secs(20);
const SYNC_TIMEOUT_MAX: Duration = Duration::from_secs(60);

pub async fn send(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let Accepted { hash, sender, .. } = submit::accept(&gateway, args.required(0)?).await?;
    let cached_until = gateway.nonce_reads.cached_until(sender);
    tokio::time::sleep_until(cached_until).await;
    Ok(json!(hash))
}

/// EIP-7966.
pub async fn send_sync(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let timeout = match args.optional::<U64>(1)?.unwrap_or_default().to() {
        0 => SYNC_TIMEOUT_DEFAULT,
        milliseconds => Duration::from_millis(milliseconds).min(SYNC_TIMEOUT_MAX),
    };
    let Accepted { hash, left_pool, .. } = submit::accept(&gateway, args.required(0)?).await?;
    let has_left = tokio::time::timeout(timeout, left_pool).await.is_ok();

    let error = match find_receipt(&gateway, hash)? {
        Some(receipt) => return Ok(receipt),
        None if has_left => Code::SyncNotExecuted
            .error("The transaction left the transaction pool and is in no block. Check the nonce and the balance"),
        None => Code::SyncTimeout
            .error(format!("The transaction was added to the transaction pool but wasn't processed in {timeout:?}")),
    };
    Err(error.with_data(hash))
}

pub async fn by_hash(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let hash = args.required(0)?;
    // A transaction enters the history before it leaves the pool, so this order of reads cannot miss it.
    let pooled = gateway.pool().get(hash);
    match gateway.history.snapshot()?.transaction(hash)? {
        Some((block, index)) => Ok(json!(View::new(&block).transaction(index))),
        None => Ok(json!(pooled.map(|pooled| json::pending_transaction(pooled.envelope.clone(), pooled.sender)))),
    }
}

pub async fn receipt(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    Ok(find_receipt(&gateway, args.required(0)?)?.unwrap_or_default())
}

fn find_receipt(gateway: &Gateway, hash: B256) -> Result<Option<Value>> {
    Ok(gateway.history.snapshot()?.transaction(hash)?.map(|(block, index)| View::new(&block).receipt(index)))
}
