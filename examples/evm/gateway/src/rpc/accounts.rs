//! The methods that read one value of the state.

use super::{Answer, Args, Caller, blocks};
use crate::clients::Use;
use crate::error::Result;
use crate::pool;
use alloy_eips::BlockId;
use alloy_primitives::{Bytes, U64, U256};
use evm_chain::storage::Key;

pub async fn balance(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let state = blocks::state(caller, args.optional(1)?).await?;
    caller.answer(caller.read(state.account(args.required(0)?)).await?.balance)
}

pub async fn nonce(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let (address, block) = (args.required(0)?, args.optional(1)?);
    let mut pooled = vec![];
    if block == Some(BlockId::pending()) {
        caller.gateway.nonce_reads.note(address);
        // A transaction enters the history before it leaves the pool, so this order of reads cannot miss it.
        pooled = caller.gateway.pool().nonces(address);
    }
    let _pooled = caller.connection.hold(Use::Request, size_of_val(&pooled[..]));
    let state = blocks::state(caller, block).await?;
    caller.answer(U64::from(pool::next_nonce(&pooled, caller.read(state.account(address)).await?.nonce)))
}

pub async fn code(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let state = blocks::state(caller, args.optional(1)?).await?;
    match caller.read(state.account(args.required(0)?)).await?.code_hash {
        Some(hash) => caller.answer(caller.read(state.read(Key::Code(hash))).await?),
        None => caller.answer(Bytes::new()),
    }
}

pub async fn slot(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let key = Key::Slot(args.required(0)?, args.required::<U256>(1)?.into());
    let state = blocks::state(caller, args.optional(2)?).await?;
    caller.answer(caller.read(state.read(key)).await?)
}
