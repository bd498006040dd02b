//! How late it can really be when the kernel reads a message.
//!
//! Under DSN a message keeps the time that it had on L1, however long it has waited behind other work. The kernel
//! cannot ask for the real time. So it adds up its own work, at the slowest rates at which the rollup does that work.
//! No setting changes these rates.

use crate::host::Host;

/// When all work so far is done at the latest, in milliseconds.
pub const PATH: &str = "/evm/clock";

// An L1 level of 6 s has 6.4e10 steps, 1,000 runs and 100 outbox messages. A unit of gas takes at most 230 steps.
// The wrapper can undo a level and run it again, of which the kernel sees nothing. So gas counts twice.
const GAS_PER_MILLISECOND: u64 = 20_000;
const BLOCK_MILLISECONDS: u64 = 12;
const MESSAGE_MILLISECONDS: u64 = 60;

fn milliseconds(host: &impl Host, now: u64) -> u64 {
    let stored = host.read(PATH).and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes);
    stored.max(now.saturating_mul(1000))
}

fn add(host: &impl Host, now: u64, work: u64) {
    host.write(PATH, 0, &milliseconds(host, now).saturating_add(work).to_be_bytes());
}

pub fn count_block(host: &impl Host, now: u64, gas: u64) {
    add(host, now, BLOCK_MILLISECONDS + gas.div_ceil(GAS_PER_MILLISECOND));
}

pub fn count_sent(host: &impl Host, now: u64, messages: u64) {
    if messages > 0 {
        add(host, now, messages * MESSAGE_MILLISECONDS);
    }
}

/// In seconds, for a level with the time `now`.
pub fn latest(host: &impl Host, now: u64) -> u64 {
    milliseconds(host, now).div_ceil(1000)
}
