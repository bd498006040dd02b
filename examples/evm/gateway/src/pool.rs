//! The transactions that the gateway has accepted, and that are in no block yet.

use crate::error::{Code, Result};
use alloy_consensus::Transaction as _;
use alloy_primitives::{Address, B256, Bytes, U256};
use evm_chain::fees::Fees;
use evm_chain::storage::Account;
use evm_chain::transaction::Transaction;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::RangeBounds;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, oneshot};

/// Each transaction counts with its bytes and `ENTRY_BYTES`.
pub const POOL_BYTES: usize = 32 << 20;
const ENTRY_BYTES: usize = 1024;

/// The pool's second half is for senders that have no more than this in it.
pub const SENDER_SHARE_BYTES: usize = 256 << 10;

/// How far a nonce may be ahead of its account's.
pub const NONCES_AHEAD: u64 = 1024;

/// Of a transaction behind a missing nonce. The others wait for as long as the network needs.
pub const LIFETIME: Duration = Duration::from_secs(600);

/// By how much a replacement must raise both prices, as in geth.
const BUMP_PERCENT: u64 = 10;

struct Entry {
    transaction: Arc<Transaction>,
    added: Instant,
    /// The committee may have it, so it cannot be replaced.
    is_sent: bool,
    _on_drop: oneshot::Sender<()>,
}

/// One sender's transactions by their nonces. Each queue has one task that submits them.
#[derive(Default)]
struct Queue {
    entries: BTreeMap<u64, Entry>,
    /// The account's nonce, when it was last read.
    account_nonce: u64,
    /// The first nonce that is missing.
    missing: u64,
    /// The first nonce whose transaction waits for lower fees, if any.
    underpriced: Option<u64>,
    /// Of the entries from the lower of those two on.
    waiting_bytes: usize,
    wake: Arc<Notify>,
}

fn size(transaction: &Transaction) -> usize {
    transaction.raw.len() + ENTRY_BYTES
}

impl Queue {
    fn bytes(&self, nonces: impl RangeBounds<u64>) -> usize {
        self.entries.range(nonces).map(|(_, entry)| size(&entry.transaction)).sum()
    }

    fn recount(&mut self) {
        self.missing = next_nonce(&self.entries.keys().copied().collect::<Vec<_>>(), self.account_nonce);
        self.waiting_bytes = self.bytes(self.first_waiting()..);
    }

    fn first_waiting(&self) -> u64 {
        self.underpriced.unwrap_or(u64::MAX).clamp(self.account_nonce, self.missing)
    }
}

#[derive(Default)]
pub struct Pool {
    queues: HashMap<Address, Queue>,
    by_hash: HashMap<B256, Arc<Transaction>>,
    bytes: usize,
    /// The senders and nonces whose transaction has come or gone since the last save.
    pub unsaved: BTreeSet<(Address, u64)>,
}

pub struct Added {
    /// Ends when the transaction leaves the pool, for any reason.
    pub left: oneshot::Receiver<()>,
    /// For a new queue, whose task the caller must start. It tells that task of further transactions.
    pub new_queue: Option<Arc<Notify>>,
}

impl Pool {
    /// Takes the sender's account in the newest block, and the next block's fees.
    pub fn add(&mut self, transaction: Transaction, account: &Account, fees: &Fees) -> Result<Added> {
        self.check(&transaction, account, fees)?;
        self.make_room(&transaction, account.nonce, fees)?;
        Ok(self.insert(transaction, account))
    }

    /// For a transaction that had its room before a restart.
    pub fn restore(&mut self, transaction: Transaction, account: &Account, fees: &Fees) -> Result<Added> {
        self.check(&transaction, account, fees)?;
        Ok(self.insert(transaction, account))
    }

    fn insert(&mut self, transaction: Transaction, account: &Account) -> Added {
        let (sender, nonce) = (transaction.sender, transaction.nonce());
        self.remove(sender, nonce);
        self.unsaved.insert((sender, nonce));

        let transaction = Arc::new(transaction);
        self.bytes += size(&transaction);
        self.by_hash.insert(*transaction.envelope.tx_hash(), transaction.clone());

        let is_new = !self.queues.contains_key(&sender);
        let queue = self.queues.entry(sender).or_default();
        let (_on_drop, left) = oneshot::channel();
        queue.entries.insert(nonce, Entry { transaction, added: Instant::now(), is_sent: false, _on_drop });
        queue.account_nonce = account.nonce;
        queue.recount();
        queue.wake.notify_one();
        Added { left, new_queue: is_new.then(|| queue.wake.clone()) }
    }

    fn check(&self, transaction: &Transaction, account: &Account, fees: &Fees) -> Result<()> {
        let refuse = |message: String| Err(Code::Default.error(message));
        let (sender, nonce) = (transaction.sender, transaction.nonce());
        if self.by_hash.contains_key(transaction.envelope.tx_hash()) {
            return refuse("already known".into());
        }
        // It may wait for the end of a load, but not for fees that the chain never has.
        transaction.check_fees(&fees.without_load())?;
        transaction.check_sender(account, fees)?;
        if nonce - account.nonce >= NONCES_AHEAD {
            let next = account.nonce;
            return refuse(format!("nonce too high: tx nonce {nonce}, next nonce {next}, limit {NONCES_AHEAD} ahead"));
        }

        let mut queued = U256::ZERO;
        for (&other_nonce, other) in self.entries(sender, account.nonce) {
            if other_nonce != nonce {
                queued = queued.saturating_add(other.transaction.cost(fees));
            } else if other.is_sent {
                return refuse(format!("replacement transaction underpriced: nonce {nonce} is already being ordered"));
            } else if !outbids(transaction, &other.transaction) {
                return refuse("replacement transaction underpriced".into());
            }
        }
        let (balance, cost) = (account.balance, transaction.cost(fees));
        if queued > balance - cost {
            let overshot = queued - (balance - cost);
            return refuse(format!(
                "insufficient funds for gas * price + value: balance {balance}, queued cost {queued}, \
                 tx cost {cost}, overshot {overshot}"
            ));
        }
        Ok(())
    }

    /// Only waiting transactions are evicted, and only from a sender that has more of them.
    fn make_room(&mut self, transaction: &Transaction, account_nonce: u64, fees: &Fees) -> Result<()> {
        let (sender, nonce) = (transaction.sender, transaction.nonce());
        let underpriced = self.queues.get(&sender).and_then(|queue| queue.underpriced).unwrap_or(u64::MAX);
        let missing = underpriced.clamp(account_nonce, next_nonce(&self.nonces(sender), account_nonce));
        let is_waiting = nonce > missing || transaction.check_fees(fees).is_err();
        let (alike, replaced) = self.queues.get(&sender).map_or((0, 0), |queue| {
            let alike =
                if is_waiting { queue.bytes(missing.min(nonce)..) } else { queue.bytes(account_nonce..missing) };
            (alike, queue.bytes(nonce..=nonce))
        });
        let own = alike.saturating_sub(replaced) + size(transaction);
        let bound = match own > SENDER_SHARE_BYTES {
            true => POOL_BYTES / 2,
            false if is_waiting => POOL_BYTES / 4 * 3,
            false => POOL_BYTES,
        };
        let least = if is_waiting || own > SENDER_SHARE_BYTES { own } else { 0 };
        while self.bytes - replaced + size(transaction) > bound {
            let others = self.queues.iter().filter(|(other, queue)| **other != sender && queue.waiting_bytes > least);
            let largest = others.max_by_key(|(_, queue)| queue.waiting_bytes);
            let last = largest.and_then(|(other, queue)| Some((*other, *queue.entries.last_key_value()?.0)));
            let (other, last) = last.ok_or_else(|| Code::Default.error("txpool is full"))?;
            self.remove(other, last);
        }
        Ok(())
    }

    fn entries(&self, sender: Address, from_nonce: u64) -> impl Iterator<Item = (&u64, &Entry)> {
        self.queues.get(&sender).into_iter().flat_map(move |queue| queue.entries.range(from_nonce..))
    }

    /// Each with its transaction, if the pool has one.
    pub fn take_unsaved(&mut self) -> Vec<((Address, u64), Option<Bytes>)> {
        let unsaved = std::mem::take(&mut self.unsaved).into_iter();
        let raw = |(sender, nonce)| Some(self.transaction(sender, nonce)?.raw.clone());
        unsaved.map(|key| (key, raw(key))).collect()
    }

    /// The number of transactions, and their bytes.
    pub fn size(&self) -> (usize, usize) {
        (self.by_hash.len(), self.bytes)
    }

    pub fn get(&self, hash: B256) -> Option<Arc<Transaction>> {
        self.by_hash.get(&hash).cloned()
    }

    /// In rising order.
    pub fn nonces(&self, sender: Address) -> Vec<u64> {
        self.entries(sender, 0).map(|(nonce, _)| *nonce).collect()
    }

    /// The sender's transactions that can run next at these fees, in order. The others count as waiting from now on.
    pub fn ready(&mut self, sender: Address, fees: &Fees) -> Vec<Arc<Transaction>> {
        let Some(queue) = self.queues.get_mut(&sender) else { return vec![] };
        let is_underpriced = |(_, entry): &(&u64, &Entry)| entry.transaction.check_fees(fees).is_err();
        queue.underpriced = queue.entries.iter().find(is_underpriced).map(|(nonce, _)| *nonce);
        queue.recount();
        let ready = queue.entries.range(queue.account_nonce..queue.first_waiting());
        ready.map(|(_, entry)| entry.transaction.clone()).collect()
    }

    /// Whether it has that transaction, and waits neither for a nonce nor for lower fees.
    pub fn is_ready(&self, hash: B256) -> bool {
        self.by_hash.get(&hash).is_some_and(|it| it.nonce() < self.queues[&it.sender].first_waiting())
    }

    pub fn has_ready(&self) -> bool {
        self.queues.values().any(|queue| queue.entries.range(..queue.first_waiting()).next().is_some())
    }

    /// The queues' tasks end by themselves.
    pub fn clear(&mut self) {
        for sender in self.queues.keys().copied().collect::<Vec<_>>() {
            self.remove_all(sender, self.nonces(sender));
        }
    }

    pub fn transaction(&self, sender: Address, nonce: u64) -> Option<Arc<Transaction>> {
        Some(self.queues.get(&sender)?.entries.get(&nonce)?.transaction.clone())
    }

    /// Marks these nonces as sent, and the sender's other ones as not sent.
    pub fn mark_sent(&mut self, sender: Address, nonces: std::ops::Range<u64>) {
        for (nonce, entry) in self.queues.get_mut(&sender).into_iter().flat_map(|queue| &mut queue.entries) {
            entry.is_sent = nonces.contains(nonce);
        }
    }

    pub fn remove(&mut self, sender: Address, nonce: u64) {
        self.remove_all(sender, [nonce]);
    }

    fn remove_all(&mut self, sender: Address, nonces: impl IntoIterator<Item = u64>) {
        let Some(queue) = self.queues.get_mut(&sender) else { return };
        for entry in nonces.into_iter().filter_map(|nonce| queue.entries.remove(&nonce)) {
            self.unsaved.insert((sender, entry.transaction.nonce()));
            self.bytes -= size(&entry.transaction);
            self.by_hash.remove(entry.transaction.envelope.tx_hash());
        }
        queue.recount();
    }

    /// Removes the sender's used nonces and expired transactions. False if that ends the queue, and with it its task.
    pub fn prune(&mut self, sender: Address, account_nonce: Option<u64>, now: Instant) -> bool {
        let Some(queue) = self.queues.get_mut(&sender) else { return false };
        queue.account_nonce = account_nonce.unwrap_or(queue.account_nonce);
        queue.recount();
        let is_over = |(nonce, entry): &(&u64, &Entry)| {
            **nonce < queue.account_nonce || (**nonce > queue.missing && now - entry.added > LIFETIME)
        };
        let nonces: Vec<u64> = queue.entries.iter().filter(is_over).map(|(nonce, _)| *nonce).collect();
        self.remove_all(sender, nonces);
        let has_entries = self.entries(sender, 0).next().is_some();
        if !has_entries {
            self.queues.remove(&sender);
        }
        has_entries
    }
}

/// The first nonce from the account's on that is not among `pooled`, which are in rising order.
pub fn next_nonce(pooled: &[u64], account_nonce: u64) -> u64 {
    pooled.iter().fold(account_nonce, |next, &nonce| if nonce == next { next + 1 } else { next })
}

fn outbids(new: &Transaction, old: &Transaction) -> bool {
    let is_bumped =
        |new: u128, old: u128| U256::from(new) * U256::from(100) >= U256::from(old) * U256::from(100 + BUMP_PERCENT);
    is_bumped(new.envelope.max_fee_per_gas(), old.envelope.max_fee_per_gas())
        && is_bumped(new.envelope.priority_fee_or_price(), old.envelope.priority_fee_or_price())
}
