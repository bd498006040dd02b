//! A chain on `dsn dev`, whose time can jump and whose blocks can be taken back.
//!
//! `dsn advance` and `dsn rewind` tell the gateway nothing. So before it answers a request for such a chain, it asks the
//! sequencer for the time and the number of rewinds, and follows any change. For another chain nothing here runs.

mod clock;
mod command;
pub mod tools;

use crate::error::{Code, Result};
use crate::sequencer::At;
use crate::{Gateway, prices, submit};
pub use clock::Clock;
use evm_chain::message::TICK;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tokio::time::timeout;

/// After this time a request gets its answer from the history, as when the sequencer is down.
const ASK_TIMEOUT: Duration = Duration::from_secs(5);
const FOLLOW_TIMEOUT: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_secs(1);

#[derive(Default)]
pub struct Dev {
    pub clock: Clock,
    /// `--dev-command`.
    pub command: OnceLock<PathBuf>,
    /// Requests wait for it while the chain changes.
    seen: Mutex<Seen>,
    pub quiet: tools::Quiet,
}

#[derive(Default)]
struct Seen {
    /// When the last question to the sequencer began.
    asked: Option<Instant>,
    /// None before the first answer.
    rewinds: Option<u64>,
    preblock: u64,
    snapshots: tools::Snapshots,
}

/// Who has changed the chain, if it has changed.
#[derive(Clone, Copy, PartialEq)]
enum Author {
    Gateway,
    Other,
}

/// Returns when the gateway has followed every advance and rewind that had ended before the call.
pub async fn keep_up(gateway: &Gateway) -> Result<()> {
    if !gateway.sequencer.is_dev() {
        return Ok(());
    }
    let now = Instant::now();
    let mut seen = gateway.dev.seen.lock().await;
    // Requests that wait together share one question.
    if seen.asked.is_some_and(|asked| asked > now) {
        return Ok(());
    }
    let asked = Instant::now();
    if let Ok(status) = ask(gateway).await {
        follow(gateway, &mut seen, status, Author::Other).await?;
    }
    seen.asked = Some(asked);
    Ok(())
}

/// For subscribers and the pool, which send no request.
pub async fn run(gateway: Arc<Gateway>) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        // The follower has logged why it is behind.
        let _ = keep_up(&gateway).await;
    }
}

struct Status {
    rewinds: u64,
    preblock: u64,
    ahead: clock::Ahead,
}

async fn ask(gateway: &Gateway) -> Result<Status> {
    let before = prices::machine_milliseconds();
    let late = |_| Code::Unavailable.error("the sequencer does not answer");
    let rollup = timeout(ASK_TIMEOUT, gateway.sequencer.describe()).await.map_err(late)??;
    let ahead = clock::Ahead::of(rollup.time_ms, before..=prices::machine_milliseconds());
    Ok(Status { rewinds: rollup.rewinds, preblock: rollup.preblock, ahead })
}

/// It notes a change last, so the next request repeats what an interrupted one has begun.
async fn follow(gateway: &Gateway, seen: &mut Seen, status: Status, author: Author) -> Result<()> {
    if seen.rewinds.is_some_and(|rewinds| rewinds != status.rewinds) {
        gateway.pool().clear();
        reach_head(gateway).await?;
        if author == Author::Other {
            seen.snapshots.clear();
            if let Some(command) = gateway.dev.command.get() {
                if let Err(error) = command::run(command, &["fund"]).await {
                    eprintln!("{}", error.message);
                }
                reach_head(gateway).await?;
            }
        }
    } else if seen.rewinds.is_some() && author == Author::Other && gateway.dev.clock.is_passed_by(status.ahead) {
        // A call sees the time of the newest block. A gateway that may not submit still gets the time for estimates.
        let _ = timeout(FOLLOW_TIMEOUT, submit::order(gateway, vec![TICK])).await;
    }
    gateway.dev.clock.set(status.ahead);
    (seen.rewinds, seen.preblock) = (Some(status.rewinds), status.preblock);
    Ok(())
}

/// Until the history ends with the sequencer's newest block.
async fn reach_head(gateway: &Gateway) -> Result<()> {
    let mut rounds = gateway.caught_up.subscribe();
    let reached = async {
        loop {
            if let Ok((head, preblock)) = gateway.sequencer.head(&gateway.config, At::Optimistic).await
                && preblock == *gateway.preblock.borrow()
                && gateway.history.snapshot().and_then(|it| it.header(it.newest)).is_ok_and(|it| it == head.header)
            {
                return;
            }
            let _ = rounds.changed().await;
        }
    };
    let late = |_| Code::Unavailable.error("the gateway has not followed `dsn rewind` yet; its log says why");
    timeout(FOLLOW_TIMEOUT, reached).await.map_err(late)
}
