//! Notes when a client last asked for a sender's pending nonce.
//!
//! ethers repeats that answer for 250 ms without asking again, and a receipt comes sooner. It would then sign the
//! sender's next transaction with a used nonce. So `eth_sendRawTransaction` submits at once, but answers only when that
//! time is over. `eth_sendRawTransactionSync`, which ethers does not call, never waits for it.

use alloy_primitives::Address;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::Instant;

pub const CLIENT_CACHE_TIME: Duration = Duration::from_millis(250);

/// Senders that share a slot can only delay each other's answers, by at most `CLIENT_CACHE_TIME`.
const SLOTS: usize = 1 << 16;

pub struct NonceReads(Mutex<Vec<Instant>>);

fn slot(sender: Address) -> usize {
    u16::from_be_bytes([sender[18], sender[19]]).into()
}

impl NonceReads {
    pub fn new() -> Self {
        Self(Mutex::new(vec![Instant::now(); SLOTS]))
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Instant>> {
        self.0.lock().expect("no task panics while it has the times")
    }

    pub fn note(&self, sender: Address) {
        self.lock()[slot(sender)] = Instant::now() + CLIENT_CACHE_TIME;
    }

    /// Until when a client may repeat the sender's nonce.
    pub fn cached_until(&self, sender: Address) -> Instant {
        self.lock()[slot(sender)]
    }
}
