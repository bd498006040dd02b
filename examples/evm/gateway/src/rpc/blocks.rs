//! Finds the block that a request names, and answers the methods about one block.

use super::json::{List, View};
use super::{Answer, Args, Caller};
use crate::backfill::peers;
use crate::clients::Work;
use crate::error::{Code, Result};
use crate::history::Snapshot;
use crate::sequencer::At;
use crate::state::StateAt;
use alloy_eips::{BlockId, BlockNumberOrTag as Tag};
use alloy_primitives::U64;
use alloy_rlp::Encodable;
use std::sync::Arc;
use tokio::task::block_in_place;

/// An answer from a larger block takes too long for the threads that serve all connections.
const SMALL_BLOCK_BYTES: usize = 32 << 10;
/// And so does the search for one transaction in a block above this.
const SEARCHED_BLOCK_BYTES: usize = 256 << 10;

/// Replaces the tags for which the sequencer must be asked by their block's number.
pub async fn pin(caller: &Caller, tag: Tag) -> Result<Tag> {
    if !matches!(tag, Tag::Finalized | Tag::Safe) {
        return Ok(tag);
    }
    let gateway = &caller.gateway;
    let header = caller.read(gateway.sequencer.head(&gateway.config, At::Final)).await?.0.header;
    // Until the follower has seen a reorganization, the history has another block at that number.
    if !block_in_place(|| gateway.history.finalize(&header, true))? {
        return Err(Code::Unavailable.error(format!("{tag} block not found")));
    }
    Ok(Tag::Number(header.number))
}

pub async fn pin_id(caller: &Caller, id: BlockId) -> Result<BlockId> {
    match id {
        BlockId::Number(tag) => Ok(pin(caller, tag).await?.into()),
        BlockId::Hash(_) => Ok(id),
    }
}

/// Takes a result of `pin`. The number can be above the newest block's. `pending` is the newest block, because the next
/// one is unknown until the committee has ordered it.
pub fn resolve(snapshot: &Snapshot, tag: Tag) -> Result<u64> {
    match tag {
        Tag::Number(number) => Ok(number),
        Tag::Earliest => snapshot.earliest(),
        _ => Ok(snapshot.newest),
    }
}

/// None if the chain has no such block yet.
pub fn find(snapshot: &Snapshot, id: BlockId) -> Result<Option<u64>> {
    match id {
        BlockId::Hash(hash) => snapshot.number_of(hash.block_hash),
        BlockId::Number(tag) => Ok(Some(resolve(snapshot, tag)?).filter(|number| *number <= snapshot.newest)),
    }
}

pub async fn state(caller: &Caller, id: Option<BlockId>) -> Result<StateAt> {
    let id = pin_id(caller, id.unwrap_or_default()).await?;
    let snapshot = caller.gateway.history.snapshot()?;
    let number = find(&snapshot, id)?.ok_or_else(|| Code::Default.error("header not found"))?;
    Ok(StateAt::new(&caller.gateway, snapshot.header(number)?))
}

/// Answers from a view that has only the transaction whose block and index `locate` returns.
pub async fn answer_of_transaction(
    caller: &Arc<Caller>,
    locate: impl Fn(&Snapshot) -> Result<Option<(u64, usize)>> + Send + 'static,
    answer: impl FnOnce(&Caller, Option<View>) -> Result<Answer> + Send + 'static,
) -> Result<Answer> {
    {
        let _room = caller.connection.room().await;
        let snapshot = caller.gateway.history.snapshot()?;
        let Some((number, index)) = locate(&snapshot)? else { return answer(caller, None) };
        if snapshot.size(number)? <= SEARCHED_BLOCK_BYTES
            && let excerpt = snapshot.excerpt(number, index)?
            && excerpt.as_ref().is_none_or(|excerpt| excerpt.block.length() <= SMALL_BLOCK_BYTES)
        {
            return answer(caller, excerpt.as_ref().map(View::of_excerpt));
        }
    }
    let answered = caller.spawn(Work::Block, move |caller| {
        let snapshot = caller.gateway.history.snapshot()?;
        let Some((number, index)) = locate(&snapshot)? else { return answer(caller, None) };
        answer(caller, snapshot.excerpt(number, index)?.as_ref().map(View::of_excerpt))
    });
    answered.await
}

/// The answer is null if the chain has no such block.
pub async fn answer_about(
    caller: &Arc<Caller>,
    id: BlockId,
    answer: impl FnOnce(&Caller, View) -> Result<Answer> + Send + 'static,
) -> Result<Answer> {
    let id = pin_id(caller, id).await?;
    {
        let _room = caller.connection.room().await;
        let snapshot = caller.gateway.history.snapshot()?;
        let Some(number) = find(&snapshot, id)? else { return caller.answer(()) };
        if snapshot.size(number)? <= SMALL_BLOCK_BYTES {
            return answer(caller, View::new(&snapshot.block(number)?));
        }
    }
    let answered = caller.spawn(Work::Block, move |caller| {
        let snapshot = caller.gateway.history.snapshot()?;
        let Some(number) = find(&snapshot, id)? else { return caller.answer(()) };
        answer(caller, View::new(&snapshot.block(number)?))
    });
    answered.await
}

pub async fn block(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let with_bodies = args.optional(1)?.unwrap_or(false);
    answer_about(caller, args.required(0)?, move |caller, view| caller.answer(view.block(with_bodies))).await
}

/// execution-apis asks for null as the pending header.
pub async fn header(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    match args.required::<BlockId>(0)? {
        BlockId::Number(Tag::Pending) => caller.answer(()),
        id => answer_about(caller, id, |caller, view| caller.answer(view.header())).await,
    }
}

pub async fn transaction_count(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    answer_about(caller, args.required(0)?, |caller, view| caller.answer(U64::from(view.block.transactions.len())))
        .await
}

pub async fn raw_blocks(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let last = args.required::<U64>(0)?.to();
    caller
        .spawn(Work::Block, move |caller| caller.answer(peers::page(&caller.gateway.history.snapshot()?, last)?))
        .await
}

pub async fn uncle_count(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    answer_about(caller, args.required(0)?, |caller, _| caller.answer(U64::ZERO)).await
}

pub async fn transaction(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let index: usize = args.required::<U64>(1)?.saturating_to();
    let id = pin_id(caller, args.required(0)?).await?;
    let locate = move |snapshot: &Snapshot| Ok(find(snapshot, id)?.map(|number| (number, index)));
    answer_of_transaction(caller, locate, |caller, found| caller.answer(found.map(|view| view.transaction(0)))).await
}

pub async fn receipts(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    answer_about(caller, args.required(0)?, |caller, view| {
        caller.answer(List(|| (0..view.block.transactions.len()).map(move |index| view.receipt(index))))
    })
    .await
}
