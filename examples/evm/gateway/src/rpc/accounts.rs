//! The methods that read values of the state.

use super::{Answer, Args, Caller, blocks};
use crate::clients::Use;
use crate::error::{Code, Result};
use crate::pool;
use alloy_eips::BlockId;
use alloy_primitives::{Address, B256, Bytes, U64};
use evm_chain::storage::Key;
use evm_chain::withdrawal;
use serde::Deserialize;
use std::collections::BTreeMap;

/// As in geth.
const SLOTS_MAX: usize = 1024;

/// As in geth, it is hex also without `0x`.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct Slot(B256);

impl TryFrom<String> for Slot {
    type Error = &'static str;

    fn try_from(text: String) -> std::result::Result<Self, Self::Error> {
        let digits = text.strip_prefix("0x").unwrap_or(&text);
        format!("0x{digits:0>64}").parse().map(Self).map_err(|_| "expected a storage key of at most 64 hex digits")
    }
}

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
    let address = args.required(0)?;
    match caller.read(state.account(address)).await?.code_hash {
        None if address == withdrawal::ADDRESS => caller.answer(concat!("0x", include_str!("stand_in.hex"))),
        Some(hash) => caller.answer(caller.read(state.read(Key::Code(hash))).await?),
        None => caller.answer(Bytes::new()),
    }
}

pub async fn slot(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let key = Key::Slot(args.required(0)?, args.required::<Slot>(1)?.0);
    let state = blocks::state(caller, args.optional(2)?).await?;
    caller.answer(caller.read(state.read(key)).await?)
}

pub async fn slots(caller: &Caller, args: Args<'_>) -> Result<Answer> {
    let asked: BTreeMap<Address, Vec<Slot>> = args.required(0)?;
    match asked.values().map(|slots| slots.len().max(1)).sum() {
        0 => return Err(Code::InvalidParams.error("empty request")),
        1..=SLOTS_MAX => {}
        _ => return Err(Code::LimitExceeded.error(format!("too many slots: the limit is {SLOTS_MAX}"))),
    }
    let _values = caller.connection.hold(Use::Request, 128 * asked.values().map(Vec::len).sum::<usize>());
    let (state, mut found) = (blocks::state(caller, args.optional(1)?).await?, BTreeMap::new());
    for (address, slots) in asked {
        let mut values = vec![];
        for Slot(slot) in slots {
            values.push(caller.read(state.read(Key::Slot(address, slot))).await?);
            drop(caller.connection.next_round(caller.client).await);
        }
        found.insert(address, values);
    }
    caller.answer(found)
}
