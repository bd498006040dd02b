//! `/readyz` and `/metrics`.

use crate::Gateway;
use crate::error::Result;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

/// The follower hears from an idle sequencer twice a second.
const STALE: Duration = Duration::from_secs(10);

pub fn why_unready(gateway: &Gateway) -> Option<String> {
    let age = gateway.caught_up.borrow().elapsed();
    (age > STALE).then(|| format!("the gateway last had the sequencer's newest block {} s ago", age.as_secs()))
}

/// In Prometheus' text format.
pub fn metrics(gateway: &Gateway) -> Result<String> {
    let Gateway { clients, calls, failed_calls, failed_submissions, .. } = gateway;
    let history = gateway.history.snapshot()?;
    let (pool_transactions, pool_bytes) = gateway.pool().size();
    let missing = history.gaps()?.into_iter().filter(|gap| *gap.start() > 0).map(|gap| gap.end() + 1 - gap.start());
    let metrics = [
        ("ready", "1 if /readyz answers 200.", why_unready(gateway).is_none().into()),
        ("preblock", "The last pre-block that the gateway has followed.", *gateway.preblock.borrow()),
        ("newest_block", "The history's newest block.", history.newest),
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
        ("failed_submissions_total", "Submissions that the sequencer did not take.", failed_submissions.load(Relaxed)),
        ("evictions_total", "Connections closed for lack of memory or places.", clients.evictions.load(Relaxed)),
    ];
    let lines = metrics.map(|(name, help, value): (&str, &str, u64)| {
        let (name, kind) = (format!("evm_gateway_{name}"), if name.ends_with("_total") { "counter" } else { "gauge" });
        format!("# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {value}\n")
    });
    Ok(lines.concat())
}
