//! Finds the block that a request names, and answers the methods about one block.

use super::Args;
use super::json::View;
use crate::Gateway;
use crate::error::{Code, Result};
use crate::history::Snapshot;
use crate::sequencer::At;
use crate::state::StateAt;
use alloy_eips::{BlockId, BlockNumberOrTag as Tag};
use alloy_primitives::U64;
use evm_chain::block::Block;
use serde_json::{Value, json};
use std::sync::Arc;

/// The number can be above the newest block's. `pending` is the newest block, because the next one is unknown until
/// the committee has ordered it.
pub async fn resolve(gateway: &Gateway, snapshot: &Snapshot, tag: Tag) -> Result<u64> {
    match tag {
        Tag::Number(number) => Ok(number),
        Tag::Latest | Tag::Pending => Ok(snapshot.newest),
        Tag::Earliest => Ok(snapshot.oldest),
        Tag::Finalized | Tag::Safe => {
            let header = gateway.sequencer.head(&gateway.config, At::Final).await?.0.header;
            // Until the follower has seen a reorganization, the history has another block at that number.
            if header.number > snapshot.newest || snapshot.header(header.number)? != header {
                return Err(Code::Unavailable.error(format!("{tag} block not found")));
            }
            Ok(header.number)
        }
    }
}

/// None if the chain has no such block yet.
async fn find(gateway: &Gateway, snapshot: &Snapshot, id: BlockId) -> Result<Option<u64>> {
    match id {
        BlockId::Hash(hash) => snapshot.number_of(hash.block_hash),
        BlockId::Number(tag) => Ok(Some(resolve(gateway, snapshot, tag).await?).filter(|n| *n <= snapshot.newest)),
    }
}

pub async fn state(gateway: &Arc<Gateway>, id: Option<BlockId>) -> Result<StateAt> {
    let snapshot = gateway.history.snapshot()?;
    let number = find(gateway, &snapshot, id.unwrap_or_default()).await?;
    let number = number.ok_or_else(|| Code::Default.error("header not found"))?;
    Ok(StateAt::new(gateway, snapshot.header(number)?))
}

/// The block that the first argument names.
async fn named(gateway: &Gateway, args: &Args) -> Result<Option<Block>> {
    let snapshot = gateway.history.snapshot()?;
    find(gateway, &snapshot, args.required(0)?).await?.map(|number| snapshot.block(number)).transpose()
}

pub async fn number(gateway: Arc<Gateway>, _: Args) -> Result<Value> {
    Ok(json!(U64::from(gateway.history.snapshot()?.newest)))
}

pub async fn block(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let with_bodies = args.optional(1)?.unwrap_or(false);
    Ok(json!(named(&gateway, &args).await?.map(|block| View::new(&block).block(with_bodies))))
}

pub async fn transaction_count(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    Ok(json!(named(&gateway, &args).await?.map(|block| U64::from(block.transactions.len()))))
}

pub async fn transaction(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let index: usize = args.required::<U64>(1)?.saturating_to();
    let block = named(&gateway, &args).await?.filter(|block| index < block.transactions.len());
    Ok(json!(block.map(|block| View::new(&block).transaction(index))))
}

pub async fn receipts(gateway: Arc<Gateway>, args: Args) -> Result<Value> {
    let Some(block) = named(&gateway, &args).await? else { return Ok(Value::Null) };
    let view = View::new(&block);
    Ok((0..block.transactions.len()).map(|index| view.receipt(index)).collect())
}
