//! How far the chain's use of each scarce resource is ahead of its target rate, and the price that follows from that.

use std::array;

/// A backlog of this many seconds costs nothing. Each further such period doubles the price.
pub const PERIOD_SECONDS: u64 = 10;

/// L1 takes 100 outbox messages in a block of about 6 s. DSN's wrapper stops all transactions while 1,000 wait for
/// that, so the kernel must send fewer.
pub const WITHDRAWALS_PER_SECOND: u64 = 10;

/// A gateway must be able to read and store blocks at this rate.
pub const BLOCK_BYTES_PER_SECOND: u64 = 1 << 20;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Resource {
    /// Gas beyond each transaction's first 21,000, before refunds, and `Version::extra_gas_load`.
    Computation,
    /// Of signed transactions, which the sequencer posts on L1.
    L1Bytes,
    NewStateBytes,
    /// Mostly logs.
    BlockBytes,
    Withdrawals,
}

impl Resource {
    /// Those that the base fee follows.
    pub const OF_BASE_FEE: [Self; 4] = [Self::Computation, Self::L1Bytes, Self::NewStateBytes, Self::BlockBytes];
}

const COUNT: usize = 5;

/// An amount of each resource, in the order of `Resource`.
pub type Amounts = [u64; COUNT];

/// A header's `extraData` has at most 32 bytes, or libraries refuse it.
const BACKLOG_BYTES: usize = 6;
const BACKLOG_MAX: u64 = (1 << (8 * BACKLOG_BYTES)) - 1;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Load {
    backlogs: Amounts,
    /// For each second. None is zero.
    rates: Amounts,
}

impl Load {
    /// Takes what `to_bytes` has returned, or no bytes for no backlog.
    pub fn new(rates: Amounts, bytes: &[u8]) -> Self {
        let number = |bytes: &[u8]| bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
        Self { backlogs: array::from_fn(|index| bytes.chunks(BACKLOG_BYTES).nth(index).map_or(0, number)), rates }
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        self.backlogs.iter().flat_map(|backlog| backlog.to_be_bytes().into_iter().skip(8 - BACKLOG_BYTES)).collect()
    }

    pub fn backlog(&self, resource: Resource) -> u64 {
        self.backlogs[resource as usize]
    }

    /// How long the backlog takes to drain.
    pub fn milliseconds(&self, resource: Resource) -> u64 {
        self.backlog(resource) * 1000 / self.rates[resource as usize]
    }

    pub fn add(&mut self, resource: Resource, amount: u64) {
        self.backlogs[resource as usize] = self.backlog(resource).saturating_add(amount).min(BACKLOG_MAX);
    }

    /// The backlog of withdrawals drains for `withdrawal_seconds`, and the others for `seconds`.
    pub fn drain(&mut self, seconds: u64, withdrawal_seconds: u64) {
        let mut durations = [seconds; COUNT];
        durations[Resource::Withdrawals as usize] = withdrawal_seconds;
        for ((backlog, rate), seconds) in self.backlogs.iter_mut().zip(self.rates).zip(durations) {
            *backlog = backlog.saturating_sub(rate.saturating_mul(seconds));
        }
    }

    /// Keeps no more of a backlog than costs nothing. An admin could otherwise fill it at a low price or a high rate,
    /// and then block all exits by changing those. The withdrawals' backlog is a real queue, and stays.
    pub fn restart(&mut self, rates: Amounts) {
        self.rates = rates;
        for resource in Resource::OF_BASE_FEE {
            let index = resource as usize;
            self.backlogs[index] = self.backlogs[index].min(PERIOD_SECONDS * rates[index]);
        }
    }
}

/// The price at a backlog of that duration. It rises in a straight line from one doubling to the next.
pub fn price(least: u64, milliseconds: u64) -> u128 {
    const PERIOD: u64 = 1000 * PERIOD_SECONDS;
    const DOUBLINGS_MAX: u64 = 40;
    let excess = milliseconds.saturating_sub(PERIOD).min(DOUBLINGS_MAX * PERIOD);
    (u128::from(least) << (excess / PERIOD)) * u128::from(PERIOD + excess % PERIOD) / u128::from(PERIOD)
}
