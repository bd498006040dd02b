//! `/readyz` and `/metrics`.

use crate::error::Result;
use crate::{Gateway, flight};
use evm_chain::withdrawal::WEI_PER_MUTEZ;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

/// The follower hears from an idle sequencer twice a second.
const STALE: Duration = Duration::from_secs(10);

pub fn why_unready(gateway: &Gateway) -> Option<String> {
    let age = gateway.caught_up.borrow().elapsed();
    let stale =
        (age > STALE).then(|| format!("the gateway last had the sequencer's newest block {} s ago", age.as_secs()));
    stale.or_else(|| gateway.submissions().why_unready(Instant::now()))
}

/// In Prometheus' text format.
pub fn metrics(gateway: &Gateway) -> Result<String> {
    let Gateway { clients, calls, failed_calls, .. } = gateway;
    let (failed, submitted_bytes, unpaid_bytes, fees_mutez) = {
        let all = gateway.submissions();
        (all.failed, all.bytes, all.unpaid_bytes, all.fees_wei / WEI_PER_MUTEZ.to::<u128>())
    };
    let (is_ready, waiting) = (why_unready(gateway).is_none(), flight::lock(gateway).waiting());
    let history = gateway.history.snapshot()?;
    let (pool_transactions, pool_bytes) = gateway.pool().size();
    let missing = history.gaps()?.into_iter().filter(|gap| *gap.start() > 0).map(|gap| gap.end() + 1 - gap.start());
    let metrics = [
        ("ready", "1 if /readyz answers 200.", is_ready.into()),
        ("preblock", "The last pre-block that the gateway has followed.", *gateway.preblock.borrow()),
        ("newest_block", "The history's newest block.", history.newest),
        ("finalized_block", "The newest block that the gateway knows to be finalized.", history.finalized()?),
        ("history_bytes", "The size of the history's blocks, without their indexes.", history.bytes()?),
        ("oldest_block", "The history's oldest block.", history.oldest),
        ("missing_blocks", "Blocks between those two that the history lacks.", missing.sum()),
        ("pool_transactions", "Transactions that are in no block yet.", pool_transactions as u64),
        ("pool_bytes", "What they count towards the pool's limit.", pool_bytes as u64),
        ("connections", "Open connections.", clients.connections() as u64),
        ("held_bytes", "Requests, answers and subscriptions in memory.", clients.held.load(Relaxed) as u64),
        ("running_jobs", "Simulations and searches that run now.", clients.running_jobs() as u64),
        ("filters", "Installed filters.", gateway.filters.count() as u64),
        ("calls_total", "JSON-RPC calls.", calls.load(Relaxed)),
        ("failed_calls_total", "JSON-RPC calls that got an error.", failed_calls.load(Relaxed)),
        ("failed_submissions_total", "Submissions that the sequencer did not take.", failed),
        ("waiting_submissions", "Submissions that wait for those in flight.", waiting as u64),
        ("submitted_bytes_total", "Bytes that the sequencer took, and posts on L1.", submitted_bytes),
        ("unpaid_bytes_total", "Those of ticks and of refused transactions.", unpaid_bytes),
        ("byte_fees_mutez_total", "What senders have paid for the submitted bytes.", fees_mutez as u64),
        ("evictions_total", "Connections closed for lack of memory or places.", clients.evictions.load(Relaxed)),
    ];
    let lines = metrics.map(|(name, help, value): (&str, &str, u64)| {
        let (name, kind) = (format!("evm_gateway_{name}"), if name.ends_with("_total") { "counter" } else { "gauge" });
        format!("# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}\n")
    });
    Ok(lines.concat())
}
