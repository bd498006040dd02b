//! The fees that the chain's next block will have, and the price to suggest for it.

use crate::Gateway;
use crate::error::Result;
use alloy_consensus::Header;
use evm_chain::config::Config;
use evm_chain::fees::{Fees, Version};
use evm_chain::load::PERIOD_SECONDS;
use std::time::SystemTime;

/// From this backlog on, the heaviest transaction raises the base fee by more than the 20% that viem adds.
const TIP_MILLISECONDS: u64 = 4000;

pub fn machine_milliseconds() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}

/// The network's time.
pub fn seconds_now(gateway: &Gateway) -> u64 {
    gateway.dev.clock.milliseconds() / 1000
}

/// Of a block that follows this one now.
pub fn after(header: &Header, gateway: &Gateway) -> Fees {
    at(header, &gateway.config, seconds_now(gateway))
}

pub fn at(parent: &Header, config: &Config, seconds: u64) -> Fees {
    Fees::after(parent, config, Version::of(parent), seconds)
}

pub fn next(gateway: &Gateway) -> Result<Fees> {
    let snapshot = gateway.history.snapshot()?;
    Ok(after(&snapshot.header(snapshot.newest)?, gateway))
}

/// A tip buys no earlier place. But while the base fee can rise, a tip keeps a transaction above it. Before
/// version 3, one transaction raises it less.
pub fn suggested_tip(fees: &Fees) -> u64 {
    let (from, times) = if fees.version >= Version::Three { (TIP_MILLISECONDS, 2) } else { (500 * PERIOD_SECONDS, 1) };
    if fees.backlog_milliseconds() > from { fees.base_fee().saturating_mul(times) } else { 0 }
}

pub fn suggested_price(fees: &Fees) -> u128 {
    u128::from(fees.base_fee()) + u128::from(suggested_tip(fees))
}
