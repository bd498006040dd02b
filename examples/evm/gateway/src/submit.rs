//! Takes transactions into the pool, and from there to the sequencer.
//!
//! DSN's members order submissions independently, so a later one can overtake an earlier one. Each sender therefore has
//! one submission in flight. Repeating one is safe, because the kernel refuses a nonce that was used.

use crate::error::{Code, Result};
use crate::pool::Pool;
use crate::state::StateAt;
use crate::{Event, Gateway, follower, sequencer};
use alloy_consensus::Transaction as _;
use alloy_primitives::{Address, B256, Bytes};
use evm_chain::transaction::Transaction;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, oneshot};
use tokio::time::{sleep, timeout};

const RETRY_DELAY: Duration = Duration::from_millis(500);
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(30);

/// A missing nonce can also come through L1 or another gateway, so a queue that waits for one looks this often.
const GAP_INTERVAL: Duration = Duration::from_secs(2);

/// One tez. geth has that cap for the whole fee, but here only the tip is the sender's choice.
const TIP_CAP_WEI: u128 = 10u128.pow(18);

pub struct Accepted {
    pub hash: B256,
    pub sender: Address,
    /// Ends when the transaction has left the pool.
    pub left_pool: oneshot::Receiver<()>,
}

pub async fn accept(gateway: &Arc<Gateway>, raw: Bytes) -> Result<Accepted> {
    let transaction = Transaction::decode(raw, &gateway.config)?;
    if transaction.envelope.chain_id().is_none() && !gateway.allows_unprotected.load(Relaxed) {
        return Err(Code::Default.error("only replay-protected (EIP-155) transactions allowed over RPC"));
    }
    let tip = transaction.envelope.effective_tip_per_gas(gateway.config.base_fee).unwrap_or(0);
    let tip = tip.saturating_mul(transaction.envelope.gas_limit().into());
    if tip > TIP_CAP_WEI {
        let tez = tip as f64 / 1e18;
        let message = format!("tx fee ({tez:.2} tez of tip) exceeds the configured cap (1.00 tez); a tip buys nothing");
        return Err(Code::Default.error(message));
    }
    let (hash, sender) = (*transaction.envelope.tx_hash(), transaction.sender);
    let account = StateAt::latest(gateway)?.account(sender).await?;

    let added = gateway.pool().add(transaction, &account)?;
    if let Some(wake) = added.new_queue {
        tokio::spawn(serve_queue(gateway.clone(), sender, wake));
    }
    let _ = gateway.pool_events.send(Event::Pending(hash));
    Ok(Accepted { hash, sender, left_pool: added.left })
}

/// Takes the saved transactions into the pool again, except those that have run or can no longer run.
pub async fn restore(gateway: &Arc<Gateway>) -> Result<()> {
    for saved in gateway.saved_pool.load().await?.chunk_by(|one, next| one.0 == next.0) {
        let sender = saved[0].0;
        let account = follower::retry(|| async { StateAt::latest(gateway)?.account(sender).await }).await?;
        let mut pool = gateway.pool();
        for (_, nonce, raw) in saved {
            pool.unsaved.insert((sender, *nonce));
            let transaction = Transaction::decode(raw.clone(), &gateway.config).map_err(Into::into);
            match transaction.and_then(|transaction| pool.restore(transaction, &account)) {
                Ok(added) => drop(added.new_queue.map(|wake| tokio::spawn(serve_queue(gateway.clone(), sender, wake)))),
                Err(_) if *nonce < account.nonce => {}
                Err(error) => eprintln!("dropped nonce {nonce} of {sender}: {}", error.message),
            }
        }
    }
    Ok(())
}

async fn account_nonce(gateway: &Arc<Gateway>, sender: Address) -> Result<u64> {
    Ok(StateAt::latest(gateway)?.account(sender).await?.nonce)
}

/// Runs until the sender has no transaction in the pool.
async fn serve_queue(gateway: Arc<Gateway>, sender: Address, wake: Arc<Notify>) {
    // The nonces of the last submission, if it will have no further effect.
    let mut settled = 0..0;
    loop {
        let nonce = account_nonce(&gateway, sender).await;
        let next = {
            let mut pool = gateway.pool();
            if let Ok(nonce) = nonce
                && std::mem::take(&mut settled).contains(&nonce)
            {
                eprintln!("dropped nonce {nonce} of {sender}: it was submitted, but not executed");
                pool.remove(sender, nonce);
                pool.mark_sent(sender, 0..0);
            }
            if !pool.prune(sender, nonce.as_ref().ok().copied(), Instant::now()) {
                return;
            }
            nonce.ok().and_then(|nonce| take_submission(&mut pool, sender, nonce))
        };

        let Some((submission, nonces)) = next else {
            let _ = timeout(GAP_INTERVAL, wake.notified()).await;
            continue;
        };
        match order(&gateway, submission).await {
            Ok(()) => settled = nonces,
            Err(error) if error.code == Code::Unavailable => sleep(RETRY_DELAY).await,
            Err(error) => {
                eprintln!("{}", error.message);
                settled = nonces;
            }
        }
    }
}

fn take_submission(pool: &mut Pool, sender: Address, nonce: u64) -> Option<(Vec<u8>, Range<u64>)> {
    let ready = pool.ready(sender, nonce);
    if ready.is_empty() {
        return None;
    }
    let (submission, count) = sequencer::pack(&ready);
    let nonces = nonce..nonce + count as u64;
    pool.mark_sent(sender, nonces.clone());
    Some((submission, nonces))
}

/// Returns when the history has the submission's effects.
pub async fn order(gateway: &Gateway, submission: Vec<u8>) -> Result<()> {
    let preblock = gateway.sequencer.submit(submission).await?;
    let mut progress = gateway.preblock.subscribe();
    match timeout(FOLLOWER_TIMEOUT, progress.wait_for(|reached| *reached >= preblock)).await {
        Ok(_) => Ok(()),
        Err(_) => Err(Code::Unavailable.error("the gateway is behind the sequencer")),
    }
}
