//! What the gateway's submissions have cost and earned, and whether the sequencer takes them.

use crate::error::{Code, Error};
use std::time::{Duration, Instant};

/// Of a pre-block with one batch, as the sequencer posts it without the transactions.
pub const PREBLOCK_BYTES: u64 = 64;

/// Backpressure for a moment should not take the gateway out of a load balancer.
const FAILING: Duration = Duration::from_secs(5);

/// A failure no longer counts if no attempt follows. One attempt can take 30 s.
const FORGOTTEN: Duration = Duration::from_secs(45);

#[derive(Default)]
pub struct Submissions {
    pub failed: u64,
    /// Each submission counts as a pre-block of its own.
    pub bytes: u64,
    /// Of ticks, and of transactions that are in no block afterwards.
    pub unpaid_bytes: u64,
    /// What the executed transactions have paid for their bytes.
    pub fees_wei: u128,
    /// Since the last success.
    failure: Option<Failure>,
}

struct Failure {
    reason: String,
    /// When the first attempt began that counts for readiness.
    since: Option<Instant>,
    last: Instant,
}

impl Submissions {
    pub fn note_success(&mut self, bytes: usize) {
        self.bytes += bytes as u64 + PREBLOCK_BYTES;
        self.failure = None;
    }

    /// Logs each new reason. A gateway that has only ever tried ticks may be meant only for reading.
    pub fn note_failure(&mut self, error: &Error, is_tick: bool, began: Instant) {
        self.failed += 1;
        let earlier = self.failure.take();
        if earlier.as_ref().is_none_or(|earlier| earlier.reason != error.message) {
            eprintln!("cannot submit: {}", error.message);
        }
        let counts = error.code == Code::Unavailable && (!is_tick || self.bytes > 0);
        let since =
            earlier.filter(|it| it.last.elapsed() < FORGOTTEN).and_then(|it| it.since).or(counts.then_some(began));
        self.failure = Some(Failure { reason: error.message.clone(), since, last: Instant::now() });
    }

    pub fn why_unready(&self, now: Instant) -> Option<String> {
        let Failure { reason, since, last } = self.failure.as_ref()?;
        let age = now.saturating_duration_since((*since)?);
        let is_unready = age > FAILING && now.saturating_duration_since(*last) < FORGOTTEN;
        is_unready.then(|| format!("the gateway could not submit for {} s: {reason}", age.as_secs()))
    }
}
