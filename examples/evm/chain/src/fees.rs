//! The prices of a block, and what a transaction pays at them.
//!
//! A transaction pays the largest of three amounts: its execution's gas, its extra gas, and what it costs on L1. Its
//! `gasUsed` rises to cover the others, as with the floor of EIP-7623. So execution has the gas that it has on Ethereum.
//!
//! A header records the backlogs and the settings after its block. The next block's prices need no state.

use crate::config::{Config, WITHDRAWAL_FEE};
use crate::load::{self, Load, PERIOD_SECONDS, Resource, WITHDRAWALS_PER_SECOND};
use crate::settings::Settings;
use crate::storage::{VERSION_2_PATH, VERSION_3_PATH, VERSION_4_PATH};
use crate::withdrawal::{self, WEI_PER_MUTEZ};
use crate::{forced, limits};
use alloy_consensus::Header;
use alloy_primitives::U256;

/// What each transaction pays for besides its own bytes: a pre-block's header, and a share of a certificate.
pub const HEADER_BYTES: usize = 128;

/// What a transaction of that size pays for besides those. A pre-block above about 4,000 bytes goes to L1 as pages,
/// which take about 230 bytes more, and 75 for each 4 KiB. Three smaller transactions cover that with `HEADER_BYTES`.
pub fn page_bytes(bytes: usize) -> usize {
    if bytes > 1800 { 192 + bytes / 50 } else { 0 }
}

/// With more, slow precompiles fill the sequencer's time at the target rate, and so at the minimum price. With less,
/// one transaction raises the base fee beyond what wallets have offered.
const EXTRA_GAS_PER_LOAD: u64 = 4;

/// Of the chain's rules. The kernel makes blocks of the newest, but a gateway also executes old blocks again, and can
/// serve an old kernel.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub enum Version {
    /// Fixed prices, a byte fee on top of the gas, a budget for precompiles, and no EIP-7702.
    One = 1,
    /// Precompiles cost a multiple of their gas, the gas limit pays for all withdrawals, and nothing can be forced.
    Two = 2,
    /// A withdrawal can pay only tz1 to tz4. Time alone lowers its fee, even while the queue stands.
    Three = 3,
    Four = 4,
}

impl Version {
    pub const NEWEST: Self = Self::Four;

    /// Each version after the first, with the path that has the number of its first block.
    pub const PATHS: [(Self, &str); 3] =
        [(Self::Two, VERSION_2_PATH), (Self::Three, VERSION_3_PATH), (Self::Four, VERSION_4_PATH)];

    /// Block 0 is the same for all versions.
    pub fn of(header: &Header) -> Self {
        match header.extra_data.first() {
            None if header.number > 0 => Self::One,
            Some(2) => Self::Two,
            Some(3) => Self::Three,
            _ => Self::NEWEST,
        }
    }

    /// How much of a transaction's extra gas counts as load.
    ///
    /// Version 3 allows far more extra gas, so only a part counts. A cap on the base fee's rise would not do: a flood
    /// would then build its backlog at prices that lag behind, and leave the full price to others.
    pub fn extra_gas_load(self, extra_gas: u64) -> u64 {
        if self >= Self::Three { extra_gas / EXTRA_GAS_PER_LOAD } else { extra_gas }
    }

    /// The paths that get the number of a block of this version, after that parent.
    pub fn begun_paths(self, parent: &Header) -> impl Iterator<Item = &'static str> + use<> {
        let before = if parent.number == 0 { Self::One } else { Self::of(parent) };
        Self::PATHS.into_iter().filter(move |(version, _)| before < *version && *version <= self).map(|(_, path)| path)
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Fees {
    pub version: Version,
    pub settings: Settings,
    pub load: Load,
}

/// What a transaction has used.
#[derive(Clone, Copy)]
pub struct Usage {
    /// As Ethereum counts it, or the extra gas that it pays for if that is more.
    pub gas: u64,
    pub bytes: usize,
    /// See `Fees::billed_withdrawals`.
    pub withdrawals: usize,
}

/// The sender pays `gas_used` times its price, and `l1_fee`.
pub struct Bill {
    pub gas_used: u64,
    /// What the gas limit had no room for.
    pub l1_fee: U256,
    /// The part that is due to load. If the fee account got it, its owner could raise prices without limit.
    pub burnt: U256,
}

impl Fees {
    /// For a block of that version and time.
    pub fn after(parent: &Header, config: &Config, version: Version, seconds: u64) -> Self {
        let (settings, backlogs) = match (parent.extra_data.split_first(), parent.parent_beacon_block_root) {
            (Some((_, backlogs)), Some(word)) => (Settings::from_word(word), backlogs),
            _ => (config.first_settings(version), &[][..]),
        };
        let mut fees = Self { version, settings, load: Load::new(settings.rates(), backlogs) };
        fees.drain(seconds.saturating_sub(parent.timestamp));
        fees
    }

    /// For the time between two blocks. The outbox takes one period's withdrawals in a level, however late that comes.
    /// So the backlog falls by no more, and `held_withdrawals` is the real length of the kernel's queue.
    pub fn drain(&mut self, seconds: u64) {
        let counted = if self.version >= Version::Four { seconds.min(PERIOD_SECONDS) } else { seconds };
        self.load.drain(seconds, counted);
    }

    /// For a further block with the same time and version.
    pub fn recorded(header: &Header, config: &Config) -> Self {
        Self::after(header, config, Version::of(header), 0)
    }

    pub fn record(&self, header: &mut Header) {
        if self.version != Version::One {
            header.extra_data = [&[self.version as u8], &self.load.to_bytes()[..]].concat().into();
            header.parent_beacon_block_root = Some(self.settings.to_word());
            header.gas_limit = 2 * limits::CHARGED_GAS;
        }
    }

    /// The longest backlog among those that the base fee follows.
    pub fn backlog_milliseconds(&self) -> u64 {
        Resource::OF_BASE_FEE.map(|resource| self.load.milliseconds(resource)).into_iter().fold(0, u64::max)
    }

    pub fn base_fee(&self) -> u64 {
        load::price(self.settings.base_fee, self.backlog_milliseconds()).try_into().unwrap_or(u64::MAX)
    }

    /// In wei. What the load adds does not depend on the settings, so none of them makes a long queue cheap.
    pub fn withdrawal_fee(&self) -> U256 {
        let raised = load::price(WITHDRAWAL_FEE.into(), self.load.milliseconds(Resource::Withdrawals));
        U256::from(raised - u128::from(WITHDRAWAL_FEE) + u128::from(self.settings.withdrawal_fee)) * WEI_PER_MUTEZ
    }

    /// How many withdrawals must stay in the kernel's queue for now.
    pub fn held_withdrawals(&self) -> u64 {
        self.load.backlog(Resource::Withdrawals).saturating_sub(PERIOD_SECONDS * WITHDRAWALS_PER_SECOND)
    }

    pub fn without_load(&self) -> Self {
        Self { load: Load::new(self.settings.rates(), &[]), ..*self }
    }

    /// What a transaction of that size pays at least.
    pub fn l1_cost(&self, bytes: usize, withdrawals: usize) -> U256 {
        let overhead = if self.version >= Version::Three { HEADER_BYTES + page_bytes(bytes) } else { 0 };
        let for_bytes = U256::from(self.settings.byte_fee) * U256::from(bytes + overhead);
        match self.version {
            Version::One => for_bytes,
            _ => for_bytes + self.withdrawal_fee() * U256::from(withdrawals),
        }
    }

    /// How many of a transaction's withdrawals its sender pays for. `is_direct`: it is itself the call that withdraws.
    pub fn billed_withdrawals(&self, is_direct: bool, withdrawals: usize) -> usize {
        if is_direct || self.version < Version::Three { withdrawals } else { 0 }
    }

    /// What the other withdrawals of a transaction pay from their values.
    pub fn withdrawal_price(&self, is_direct: bool, is_forced: bool) -> withdrawal::Price {
        let (fee, least) = (self.withdrawal_fee(), U256::from(self.settings.withdrawal_fee) * WEI_PER_MUTEZ);
        if is_forced {
            let earned_max = least.min(U256::from(WITHDRAWAL_FEE) * WEI_PER_MUTEZ);
            withdrawal::Price { first: U256::ZERO, further: fee.min(forced::FEE), earned_max }
        } else if self.billed_withdrawals(is_direct, 1) == 0 {
            withdrawal::Price { first: fee, further: fee, earned_max: least }
        } else {
            withdrawal::Price::default()
        }
    }

    /// `price` is the transaction's effective one, and so at least the base fee.
    pub fn bill(&self, usage: Usage, gas_limit: u64, price: u128) -> Bill {
        let l1_cost = self.l1_cost(usage.bytes, usage.withdrawals);
        if self.version == Version::One {
            return Bill { gas_used: usage.gas, l1_fee: l1_cost, burnt: U256::ZERO };
        }
        let (gas, price) = (U256::from(usage.gas), U256::from(price));
        let l1_gas = l1_cost.div_ceil(price.max(U256::ONE)).min(U256::from(gas_limit));
        let gas_used = gas.max(l1_gas);

        let quiet_price = price.saturating_sub(U256::from(self.base_fee().saturating_sub(self.settings.base_fee)));
        let quiet_l1_cost = self.without_load().l1_cost(usage.bytes, usage.withdrawals);
        Bill {
            gas_used: gas_used.to(),
            l1_fee: l1_cost.saturating_sub(gas_used * price),
            burnt: l1_cost.max(gas * price) - quiet_l1_cost.max(gas * quiet_price),
        }
    }
}
