//! The methods that send a transaction, or find one by its hash.

use super::{Answer, Args, Caller, blocks, call, json};
use crate::dev::tools;
use crate::error::{Code, Error, Result};
use crate::prices;
use crate::submit::{self, Accepted};
use alloy_consensus::Transaction as _;
use alloy_primitives::{B256, Bytes, U64};
use evm_chain::limits;
use evm_chain::transaction::Transaction;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

// As in geth.
const SYNC_TIMEOUT_DEFAULT: Duration = Duration::from_secs(20);
const SYNC_TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// One tez. geth has that cap for the whole fee, but here only the tip is the sender's choice.
const TIP_CAP_WEI: u128 = 10u128.pow(18);

async fn check_tip(caller: &Arc<Caller>, transaction: &Transaction) -> Result<()> {
    let fees = prices::next(&caller.gateway)?;
    // A price that was suggested shortly before the base fee fell must still pass.
    let usual = u128::from(fees.base_fee()) + 7 * u128::from(prices::suggested_tip(&fees));
    let tip_per_gas = transaction.price(&fees).saturating_sub(usual);
    let mut gas = transaction.envelope.gas_limit().min(limits::TRANSACTION_GAS);
    if tip_per_gas.saturating_mul(gas.into()) > TIP_CAP_WEI {
        // Many programs set a gas limit far above what they use.
        gas = call::gas_used(caller, transaction).await.unwrap_or(gas);
    }
    let tip = tip_per_gas.saturating_mul(gas.into());
    if tip > TIP_CAP_WEI {
        let tez = tip as f64 / 1e18;
        let message = format!("tx fee ({tez:.2} tez of tip) exceeds the configured cap (1.00 tez); a tip buys nothing");
        return Err(Code::Default.error(message));
    }
    Ok(())
}

async fn accept(caller: &Arc<Caller>, raw: Bytes) -> Result<Accepted> {
    let transaction = caller.read(async { submit::decode(&caller.gateway, raw) }).await?;
    check_tip(caller, &transaction).await?;
    caller.read(submit::accept(&caller.gateway, transaction)).await
}

pub async fn send(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let Accepted { hash, sender, .. } = accept(caller, args.required(0)?).await?;
    caller.needs_save.store(true, Relaxed);
    let cached_until = caller.gateway.nonce_reads.cached_until(sender);
    if caller.gateway.dev.command.get().is_some() {
        // Tests that were written for Hardhat or anvil read the effects without waiting for a receipt.
        tools::wait_for_pool(&caller.gateway, |pool| pool.is_ready(hash)).await;
    }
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
    let Accepted { hash, left_pool, .. } = accept(caller, args.required(0)?).await?;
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
    blocks::answer_of_transaction(
        caller,
        move |snapshot| snapshot.place(hash),
        move |caller, found| match found {
            Some(view) => caller.answer(view.transaction(0)),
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
    blocks::answer_of_transaction(
        caller,
        move |snapshot| snapshot.place(hash),
        move |caller, found| match found {
            Some(view) => caller.answer(view.receipt(0)),
            None => error.map_or_else(|| caller.answer(()), Err),
        },
    )
    .await
}
