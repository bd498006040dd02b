//! The methods that answer in Ethereum's binary encodings.

use super::{Answer, Args, Caller, blocks};
use crate::error::Result;
use alloy_eips::eip2718::Encodable2718;
use alloy_primitives::Bytes;
use evm_chain::block::Executed;
use std::sync::Arc;

pub async fn header(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    blocks::answer_about(caller, args.required(0)?, |caller, view| {
        caller.answer(Bytes::from(alloy_rlp::encode(&view.block.header)))
    })
    .await
}

pub async fn block(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    blocks::answer_about(caller, args.required(0)?, |caller, view| {
        caller.answer(Bytes::from(alloy_rlp::encode(view.ethereum_block())))
    })
    .await
}

pub async fn receipts(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    blocks::answer_about(caller, args.required(0)?, |caller, view| {
        let encode = |each: &Executed| Bytes::from(each.receipt(each.envelope().tx_type()).encoded_2718());
        caller.answer(view.block.transactions.iter().map(encode).collect::<Vec<_>>())
    })
    .await
}

pub async fn transaction(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let hash = args.required(0)?;
    let pooled = caller.gateway.pool().get(hash);
    blocks::answer_of_transaction(
        caller,
        move |snapshot| snapshot.place(hash),
        move |caller, found| match found {
            Some(view) => caller.answer(&view.block.transactions[0].raw),
            None => caller.answer(pooled.as_ref().map(|it| &it.raw)),
        },
    )
    .await
}
