//! The methods that read one value of the state.

use super::{Args, blocks};
use crate::error::Result;
use crate::{Gateway, pool};
use alloy_eips::BlockId;
use alloy_primitives::{Bytes, U64, U256};
use evm_chain::storage::Key;
use serde_json::{Value, json};
use std::sync::Arc;

pub async fn balance(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let state = blocks::state(&gateway, args.optional(1)?).await?;
    Ok(json!(state.account(args.required(0)?).await?.balance))
}

pub async fn nonce(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let (address, block) = (args.required(0)?, args.optional(1)?);
    let mut pooled = vec![];
    if block == Some(BlockId::pending()) {
        gateway.nonce_reads.note(address);
        // A transaction enters the history before it leaves the pool, so this order of reads cannot miss it.
        pooled = gateway.pool().nonces(address);
    }
    let account = blocks::state(&gateway, block).await?.account(address).await?;
    Ok(json!(U64::from(pool::next_nonce(&pooled, account.nonce))))
}

pub async fn code(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let state = blocks::state(&gateway, args.optional(1)?).await?;
    match state.account(args.required(0)?).await?.code_hash {
        Some(hash) => Ok(json!(state.read(Key::Code(hash)).await?)),
        None => Ok(json!(Bytes::new())),
    }
}

pub async fn slot(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let key = Key::Slot(args.required(0)?, args.required::<U256>(1)?.into());
    Ok(json!(blocks::state(&gateway, args.optional(2)?).await?.read(key).await?))
}
