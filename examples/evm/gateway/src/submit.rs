//! Takes transactions into the pool, and from there to the sequencer.
//!
//! DSN's members order submissions independently, so a later one can overtake an earlier one. Each sender therefore has
//! one submission in flight. Repeating one is safe, because the kernel refuses a nonce that was used.

use crate::error::{Code, Result};
use crate::flight::{self, Demand};
use crate::pool::Pool;
use crate::state::StateAt;
use crate::submissions::PREBLOCK_BYTES;
use crate::{Event, Gateway, follower, prices, sequencer};
use alloy_consensus::Transaction as _;
use alloy_primitives::{Address, B256, Bytes};
use evm_chain::fees::{Fees, HEADER_BYTES, Version};
use evm_chain::limits;
use evm_chain::message::TICK;
use evm_chain::storage::Account;
use evm_chain::transaction::Transaction;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, oneshot};
use tokio::time::{sleep, timeout};

const RETRY_DELAY: Duration = Duration::from_millis(500);
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(30);
const REFUSAL_DELAY_MAX: Duration = Duration::from_secs(60);

/// Fees fall with time, and a missing nonce can also come through L1 or another gateway. So a waiting queue looks this
/// often.
const WAIT_INTERVAL: Duration = Duration::from_secs(2);

/// All other senders wait while a submission runs, so it has no more gas than one transaction may use.
const SUBMISSION_GAS: u64 = limits::TRANSACTION_GAS;

pub struct Accepted {
    pub hash: B256,
    pub sender: Address,
    /// Ends when the transaction has left the pool.
    pub left_pool: oneshot::Receiver<()>,
}

pub fn decode(gateway: &Gateway, raw: Bytes) -> Result<Transaction> {
    let transaction = Transaction::decode(raw, &gateway.config)?;
    if transaction.envelope.chain_id().is_none() && !gateway.allows_unprotected.load(Relaxed) {
        return Err(Code::Default.error("only replay-protected (EIP-155) transactions allowed over RPC"));
    }
    Ok(transaction)
}

pub async fn accept(gateway: &Arc<Gateway>, transaction: Transaction) -> Result<Accepted> {
    let fees = prices::next(gateway)?;
    let (hash, sender) = (*transaction.envelope.tx_hash(), transaction.sender);
    let account = StateAt::latest(gateway)?.account(sender).await?;

    let added = gateway.pool().add(transaction, &account, &fees)?;
    if let Some(wake) = added.new_queue {
        tokio::spawn(serve_queue(gateway.clone(), sender, wake));
    }
    let _ = gateway.pool_events.send(Event::Pending(hash));
    Ok(Accepted { hash, sender, left_pool: added.left })
}

/// Takes the saved transactions into the pool again, except those that have run or can no longer run.
pub async fn restore(gateway: &Arc<Gateway>) -> Result<()> {
    let fees = prices::next(gateway)?;
    for saved in gateway.saved_pool.load().await?.chunk_by(|one, next| one.0 == next.0) {
        let sender = saved[0].0;
        let account = follower::retry(|| async { StateAt::latest(gateway)?.account(sender).await }).await?;
        let mut pool = gateway.pool();
        for (_, nonce, raw) in saved {
            pool.unsaved.insert((sender, *nonce));
            let transaction = Transaction::decode(raw.clone(), &gateway.config).map_err(Into::into);
            match transaction.and_then(|transaction| pool.restore(transaction, &account, &fees)) {
                Ok(added) => drop(added.new_queue.map(|wake| tokio::spawn(serve_queue(gateway.clone(), sender, wake)))),
                Err(_) if *nonce < account.nonce => {}
                Err(error) => eprintln!("dropped nonce {nonce} of {sender}: {}", error.message),
            }
        }
    }
    Ok(())
}

/// A sender's next transactions.
struct Submission {
    transactions: Vec<Arc<Transaction>>,
    bytes: Vec<u8>,
    demand: Demand,
    fees: Fees,
    /// The newest block when they were chosen, and the sender's account in it.
    after: u64,
    account: Account,
}

/// A submission that will have no further effect.
struct Settled {
    nonces: Range<u64>,
    /// The newest block before it was sent.
    after: u64,
}

/// What a queue's next step depends on.
struct Situation {
    newest: u64,
    account: Account,
    fees: Fees,
    /// The highest that they can be without further work.
    late_fees: Fees,
    reserve: u64,
}

impl Situation {
    async fn read(gateway: &Arc<Gateway>, sender: Address) -> Result<Self> {
        let state = StateAt::latest(gateway)?;
        let fees = prices::after(&state.header, gateway);
        let account = state.account(sender).await?;
        let (late_fees, reserve) = (flight::fees(gateway)?, flight::lock(gateway).reserve);
        Ok(Self { newest: state.header.number, account, fees, late_fees, reserve })
    }
}

/// Runs until the sender has no transaction in the pool.
async fn serve_queue(gateway: Arc<Gateway>, sender: Address, wake: Arc<Notify>) {
    let mut settled = None;
    let mut refusal_delay = RETRY_DELAY;
    loop {
        let situation = Situation::read(&gateway, sender).await.ok();
        if let Some(Situation { account, .. }) = &situation
            && let Some(Settled { nonces, after }) = settled.take()
        {
            gateway.pool().mark_sent(sender, 0..0);
            let skipped = gateway.pool().transaction(sender, account.nonce).filter(|it| nonces.contains(&it.nonce()));
            match skipped {
                None => refusal_delay = RETRY_DELAY,
                Some(skipped) if has_met_higher_fees(&gateway, &skipped, after) => {
                    // The operator pays L1 for each attempt.
                    sleep(refusal_delay).await;
                    refusal_delay = REFUSAL_DELAY_MAX.min(2 * refusal_delay);
                    continue;
                }
                Some(_) => {
                    eprintln!("dropped nonce {} of {sender}: it was submitted, but not executed", account.nonce);
                    gateway.pool().remove(sender, account.nonce);
                }
            }
        }
        let next = {
            let mut pool = gateway.pool();
            if !pool.prune(sender, situation.as_ref().map(|it| it.account.nonce), Instant::now()) {
                return;
            }
            situation.and_then(|situation| choose(&mut pool, sender, &situation))
        };

        let Some(submission) = next else {
            let _ = timeout(WAIT_INTERVAL, wake.notified()).await;
            continue;
        };
        match send(&gateway, sender, submission).await {
            Some(sent) => settled = Some(sent),
            None => sleep(RETRY_DELAY).await,
        }
    }
}

/// Whether the kernel may have refused it for its price, at some time after that block.
fn has_met_higher_fees(gateway: &Gateway, transaction: &Transaction, after: u64) -> bool {
    let Ok(snapshot) = gateway.history.snapshot() else { return true };
    let is_too_high = |header| transaction.check_fees(&Fees::recorded(&header, &gateway.config)).is_err();
    (after..=snapshot.newest).any(|number| snapshot.header(number).map_or(true, is_too_high))
}

fn choose(pool: &mut Pool, sender: Address, situation: &Situation) -> Option<Submission> {
    let Situation { newest, account, fees, late_fees, reserve } = situation;
    let mut ready = pool.ready(sender, fees);
    if let Err(refusal) = ready.first()?.check_sender(account, fees) {
        eprintln!("dropped nonce {} of {sender}: {}", account.nonce, refusal.0);
        pool.remove(sender, account.nonce);
        return None;
    }
    // Code can spend the balance of its account (EIP-7702). The later transactions would then be posted for free.
    if account.code_hash.is_some() {
        ready.truncate(1);
    }
    let (mut raws, mut gas, mut demands) = (vec![], 0, vec![Demand::of_sender(account)]);
    for transaction in &ready {
        gas += transaction.envelope.gas_limit().min(limits::TRANSACTION_GAS);
        let demand = demands[raws.len()].then(transaction, late_fees);
        if gas > SUBMISSION_GAS || !(raws.is_empty() || demand.is_covered(late_fees, *reserve)) {
            break;
        }
        raws.push(transaction.raw.clone());
        demands.push(demand);
        if transaction.envelope.is_eip7702() {
            break;
        }
    }
    let (bytes, count) = sequencer::pack(&raws);
    ready.truncate(count);
    let (demand, fees, after, account) = (demands[count], *fees, *newest, *account);
    Some(Submission { transactions: ready, bytes, demand, fees, after, account })
}

/// None if the sender's queue must choose again.
async fn send(gateway: &Arc<Gateway>, sender: Address, submission: Submission) -> Option<Settled> {
    let Submission { transactions, bytes, demand, fees, after, account } = submission;
    let _place = flight::enter(gateway, demand).await?;
    // A submission that has left the flight meanwhile may have used the sender's nonce or balance.
    if gateway.history.snapshot().ok()?.newest != after {
        let now = StateAt::latest(gateway).ok()?.account(sender).await.ok()?;
        if now.nonce != account.nonce || now.balance < account.balance {
            return None;
        }
    }
    let nonces = transactions[0].nonce()..transactions[0].nonce() + transactions.len() as u64;
    {
        let mut pool = gateway.pool();
        // The sender can replace a transaction while it waits for its place.
        if transactions.iter().any(|transaction| pool.get(*transaction.envelope.tx_hash()).is_none()) {
            return None;
        }
        pool.mark_sent(sender, nonces.clone());
    }
    match order(gateway, bytes).await {
        Ok(()) => drop(count_fees(gateway, &transactions, &fees)),
        Err(error) if error.code == Code::Unavailable => return None,
        Err(_) => {}
    }
    Some(Settled { nonces, after })
}

fn count_fees(gateway: &Gateway, transactions: &[Arc<Transaction>], fees: &Fees) -> Result<()> {
    let snapshot = gateway.history.snapshot()?;
    let header_bytes = if fees.version >= Version::Three { HEADER_BYTES } else { 0 };
    let (mut paid_bytes, mut posted_bytes) = (0, PREBLOCK_BYTES);
    for (index, transaction) in transactions.iter().enumerate() {
        let (has_run, bytes) = (snapshot.place(*transaction.envelope.tx_hash())?.is_some(), transaction.raw.len());
        let mut all = gateway.submissions();
        posted_bytes += bytes as u64;
        if has_run {
            paid_bytes += (bytes + header_bytes) as u64;
            all.fees_wei = all.fees_wei.saturating_add(fees.l1_cost(bytes, 0).saturating_to());
        } else {
            all.unpaid_bytes += bytes as u64 + if index == 0 { PREBLOCK_BYTES } else { 0 };
        }
    }
    flight::lock(gateway).settle(paid_bytes, posted_bytes);
    Ok(())
}

/// Returns when the history has the submission's effects.
pub async fn order(gateway: &Gateway, submission: Vec<u8>) -> Result<()> {
    let (bytes, is_tick, began) = (submission.len(), submission == [TICK], Instant::now());
    let submitted = gateway.sequencer.submit(submission).await;
    let preblock = submitted.inspect_err(|error| gateway.submissions().note_failure(error, is_tick, began))?;
    gateway.submissions().note_success(bytes);
    if is_tick {
        gateway.submissions().unpaid_bytes += bytes as u64 + PREBLOCK_BYTES;
    }
    let mut progress = gateway.preblock.subscribe();
    match timeout(FOLLOWER_TIMEOUT, progress.wait_for(|reached| *reached >= preblock)).await {
        Ok(_) => Ok(()),
        Err(_) => Err(Code::Unavailable.error("the gateway is behind the sequencer")),
    }
}
