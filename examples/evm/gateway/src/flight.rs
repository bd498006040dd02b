//! Decides when a submission may go to the sequencer, so that the kernel refuses none of it. The operator would pay L1
//! for those bytes, and no sender would.
//!
//! The committee can order the submissions in flight in any way. **Invariant: each transaction in flight offers at
//! least the base fee that would follow if all the others came first, and used all that their gas allows.** It cannot
//! cover the work of other gateways.
//!
//! Slow operations count several times their gas, so that would leave room for few payments. They are therefore left
//! out while the *reserve* could pay for the whole flight: what earlier senders have paid beyond their bytes.
//!
//! With EIP-7702, one sender's transaction can use another's nonce, or spend its balance. So a submission that has an
//! authorization or a delegated sender is alone in flight, unless the reserve could pay for the whole flight.

use crate::error::Result;
use crate::submissions::PREBLOCK_BYTES;
use crate::{Gateway, prices};
use alloy_consensus::Transaction as _;
use evm_chain::fees::Fees;
use evm_chain::limits::{EXTRA_GAS, TRANSACTION_GAS};
use evm_chain::load::{self, Resource};
use evm_chain::storage::Account;
use evm_chain::transaction::Transaction;
use std::array;
use std::collections::BTreeMap;
use std::sync::MutexGuard;
use tokio::sync::oneshot;

/// No operation has more extra gas for each unit of its gas.
const EXTRA_GAS_PER_GAS: u64 = 20;

/// A new slot counts 128 bytes, and takes 20,000 gas. Other new state takes more gas for a byte.
const GAS_PER_STATE_BYTE: u64 = 150;
/// Of a log.
const GAS_PER_BLOCK_BYTE: u64 = 8;
/// Bounds what a block and a transaction add without further gas: the header, and the changes of four keys.
const FIXED_BYTES: u64 = 2048;
const FIXED_STATE_BYTES: u64 = 512;

/// No price rises any further at a backlog of this duration.
const MILLISECONDS_MAX: u64 = 1 << 20;

/// In bytes. The first reserve is the operator's own, and lets a sender's payments share a submission from the start.
const FIRST_RESERVE: u64 = 16 << 10;
const RESERVE_MAX: u64 = 64 << 10;

/// The last one is the computation again, with the slowest operations.
const RESOURCES: [Resource; 5] =
    [Resource::Computation, Resource::L1Bytes, Resource::NewStateBytes, Resource::BlockBytes, Resource::Computation];

type Amounts = [u64; RESOURCES.len()];

/// Of some transactions, in any number of submissions.
#[derive(Clone, Copy)]
pub struct Demand {
    /// The most that they add to the backlogs.
    work: Amounts,
    /// Each offer suffices while the backlogs, with all of `work`, stay within this.
    limit: Amounts,
    /// What the operator loses if the kernel refuses them all.
    bytes: u64,
    submissions: usize,
    /// One has an authorization, or a sender with code.
    has_delegation: bool,
}

impl Demand {
    pub const NONE: Self = Self { work: [0; _], limit: [u64::MAX; _], bytes: 0, submissions: 0, has_delegation: false };

    /// Of that sender's submission, before its first transaction.
    pub fn of_sender(account: &Account) -> Self {
        Self { has_delegation: account.code_hash.is_some(), ..Self::NONE }
    }

    /// With a further transaction at the end of the same submission.
    pub fn then(self, transaction: &Transaction, fees: &Fees) -> Self {
        let gas = transaction.envelope.gas_limit().min(TRANSACTION_GAS).saturating_sub(21_000);
        let bytes = transaction.raw.len() as u64;
        let added = [
            gas,
            bytes,
            FIXED_STATE_BYTES + gas / GAS_PER_STATE_BYTE,
            FIXED_BYTES + bytes + gas / GAS_PER_BLOCK_BYTE,
            gas + fees.version.extra_gas_load(EXTRA_GAS.min(EXTRA_GAS_PER_GAS * gas)),
        ];
        let milliseconds = longest_backlog(transaction.envelope.max_fee_per_gas(), fees.settings.base_fee);
        let covered = RESOURCES.map(|it| match milliseconds {
            // Any backlog, with room for the sums below.
            MILLISECONDS_MAX => u64::MAX / 2,
            // `Load::milliseconds` rounds down.
            _ => ((milliseconds + 1) * fees.settings.rates()[it as usize] - 1) / 1000,
        });
        Self {
            work: array::from_fn(|at| self.work[at] + added[at]),
            limit: array::from_fn(|at| self.limit[at].min(covered[at]) + added[at]),
            bytes: self.bytes.max(PREBLOCK_BYTES) + bytes,
            submissions: 1,
            has_delegation: self.has_delegation || transaction.envelope.is_eip7702(),
        }
    }

    /// With other submissions.
    fn beside(self, other: Self) -> Self {
        Self {
            work: array::from_fn(|at| self.work[at] + other.work[at]),
            limit: array::from_fn(|at| self.limit[at].min(other.limit[at])),
            bytes: self.bytes + other.bytes,
            submissions: self.submissions + other.submissions,
            has_delegation: self.has_delegation || other.has_delegation,
        }
    }

    pub fn is_covered(&self, fees: &Fees, reserve: u64) -> bool {
        let is_paid = self.bytes <= reserve;
        if self.has_delegation && self.submissions > 1 && !is_paid {
            return false;
        }
        let mut resources = RESOURCES.into_iter().enumerate().take(RESOURCES.len() - usize::from(is_paid));
        resources.all(|(at, resource)| fees.load.backlog(resource) + self.work[at] <= self.limit[at])
    }
}

/// The milliseconds up to which the base fee stays within the offer.
fn longest_backlog(offer: u128, least: u64) -> u64 {
    let (mut low, mut high) = (0, MILLISECONDS_MAX);
    while low < high {
        let middle = (low + high).div_ceil(2);
        (low, high) = if load::price(least, middle) <= offer { (middle, high) } else { (low, middle - 1) };
    }
    low
}

/// The submissions by the order of their arrival. Each sender has at most one.
pub struct Flight {
    pub reserve: u64,
    arrivals: u64,
    sent: BTreeMap<u64, Demand>,
    waiting: BTreeMap<u64, (Demand, oneshot::Sender<()>)>,
}

impl Default for Flight {
    fn default() -> Self {
        Self { reserve: FIRST_RESERVE, arrivals: 0, sent: BTreeMap::new(), waiting: BTreeMap::new() }
    }
}

impl Flight {
    /// For a submission that has had its effects.
    pub fn settle(&mut self, paid_bytes: u64, posted_bytes: u64) {
        self.reserve = (self.reserve + paid_bytes).saturating_sub(posted_bytes).min(RESERVE_MAX);
    }

    /// A submission may overtake the first waiting one only if the two can be in flight together. So that one waits for
    /// no later arrival.
    fn admit(&mut self, fees: &Fees) {
        let mut sent = self.sent.values().copied().fold(Demand::NONE, Demand::beside);
        let mut first_and_later: Option<Demand> = None;
        for (number, (demand, admitted)) in std::mem::take(&mut self.waiting) {
            let with_first = first_and_later.map(|them| them.beside(demand));
            if sent.beside(demand).is_covered(fees, self.reserve)
                && with_first.is_none_or(|them| them.is_covered(fees, self.reserve))
            {
                (sent, first_and_later) = (sent.beside(demand), with_first);
                self.sent.insert(number, demand);
                let _ = admitted.send(());
            } else if demand.is_covered(fees, self.reserve) {
                let later = self.sent.range(number..).map(|(_, later)| *later);
                first_and_later.get_or_insert_with(|| later.fold(demand, Demand::beside));
                self.waiting.insert(number, (demand, admitted));
            }
        }
    }

    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }
}

/// Counts a submission as in flight. Drop it when the history has its effects.
pub struct Place<'a> {
    gateway: &'a Gateway,
    number: u64,
}

pub fn lock(gateway: &Gateway) -> MutexGuard<'_, Flight> {
    gateway.flight.lock().expect("no task panics while it has the submissions")
}

/// A pre-block's time can be a second behind the gateway's, and its backlogs so much longer.
pub fn fees(gateway: &Gateway) -> Result<Fees> {
    let snapshot = gateway.history.snapshot()?;
    Ok(prices::at(&snapshot.header(snapshot.newest)?, &gateway.config, prices::seconds_now(gateway).saturating_sub(1)))
}

/// It reads the fees under the lock, so they have the effects of every submission that has left.
fn change(gateway: &Gateway, change: impl FnOnce(&mut Flight)) {
    let mut flight = lock(gateway);
    change(&mut flight);
    if !flight.waiting.is_empty() {
        match fees(gateway) {
            Ok(fees) => flight.admit(&fees),
            Err(_) => flight.waiting.clear(),
        }
    }
}

/// None if the fees have meanwhile risen beyond the offers.
pub async fn enter(gateway: &Gateway, demand: Demand) -> Option<Place<'_>> {
    // Only one of these waits at a time. Otherwise a payment could wait for a round trip of each.
    let _turn = if demand.has_delegation { Some(gateway.delegation_turn.lock().await) } else { None };
    let ((admitted, admission), mut place) = (oneshot::channel(), Place { gateway, number: 0 });
    change(gateway, |flight| {
        flight.arrivals += 1;
        place.number = flight.arrivals;
        flight.waiting.insert(place.number, (demand, admitted));
    });
    admission.await.ok().map(|()| place)
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        change(self.gateway, |flight| {
            flight.sent.remove(&self.number);
            flight.waiting.remove(&self.number);
        });
    }
}
