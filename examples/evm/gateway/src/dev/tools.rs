//! What Ethereum's test tools ask of a chain, done with ticks, `dsn advance` and `dsn rewind`.

use super::{Author, Seen, ask, command, follow, reach_head};
use crate::error::{Code, Result};
use crate::pool::Pool;
use crate::{Gateway, submit};
use evm_chain::message::TICK;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::sync::{Mutex, MutexGuard};
use tokio::time::{sleep, timeout};

/// Tests count blocks. So for this time after each of their requests, the gateway asks for no optional block.
const QUIET_TIME: Duration = Duration::from_secs(60);

const POOL_TIMEOUT: Duration = Duration::from_secs(20);
const POOL_INTERVAL: Duration = Duration::from_millis(2);

/// The clock runs on during an advance, which waits for a block of L1. An advance to a given time therefore stops this
/// much before it, and the gateway waits for the rest.
const MARGIN_MILLISECONDS: u64 = 1500;

/// The oldest one goes.
const SNAPSHOTS_MAX: usize = 10_000;

/// The end of the quiet time. A tick holds the lock, so none is on its way once a test has it.
#[derive(Default)]
pub struct Quiet(Mutex<Option<Instant>>);

impl Quiet {
    /// None during the quiet time.
    pub async fn permit_tick(&self) -> Option<MutexGuard<'_, Option<Instant>>> {
        Some(self.0.lock().await).filter(|end| end.is_none_or(|end| end < Instant::now()))
    }

    async fn begin(&self) {
        *self.0.lock().await = Some(Instant::now() + QUIET_TIME);
    }
}

#[derive(Default)]
pub struct Snapshots {
    last_id: u64,
    preblocks: BTreeMap<u64, u64>,
    /// The pre-block to which the last revert has returned, and the newest one afterwards. A rewind adds a handover.
    reverted: Option<(u64, u64)>,
}

impl Snapshots {
    pub(super) fn clear(&mut self) {
        *self = Self { last_id: self.last_id, ..Self::default() };
    }
}

/// It holds up all other requests.
pub struct Tools<'a> {
    gateway: &'a Gateway,
    command: &'a Path,
    seen: MutexGuard<'a, Seen>,
}

/// Waits while the pool has transactions that can run. They may be held up for good, so it is no error if they stay.
pub async fn wait_for_pool(gateway: &Gateway, is_busy: impl Fn(&Pool) -> bool) {
    let emptied = async {
        while is_busy(&gateway.pool()) {
            sleep(POOL_INTERVAL).await;
        }
    };
    let _ = timeout(POOL_TIMEOUT, emptied).await;
}

impl<'a> Tools<'a> {
    /// Returns when the history has all that was sent before.
    pub async fn take(gateway: &'a Gateway, command: &'a Path) -> Result<Self> {
        gateway.dev.quiet.begin().await;
        let mut tools = Self { gateway, command, seen: gateway.dev.seen.lock().await };
        wait_for_pool(gateway, Pool::has_ready).await;
        tools.follow(Author::Other).await?;
        Ok(tools)
    }

    async fn follow(&mut self, author: Author) -> Result<()> {
        follow(self.gateway, &mut self.seen, ask(self.gateway).await?, author).await
    }

    /// It makes no block.
    pub async fn advance(&mut self, seconds: u64) -> Result<()> {
        if seconds > 0 {
            command::run(self.command, &["advance", &format!("{seconds}s")]).await?;
            self.follow(Author::Gateway).await?;
        }
        Ok(())
    }

    /// Returns as that second begins, or at once if the running clock has passed that moment.
    pub async fn advance_to(&mut self, seconds: u64) -> Result<()> {
        let newest = self.gateway.history.snapshot().and_then(|it| it.header(it.newest))?.timestamp;
        if seconds < newest {
            let message = format!("timestamp {seconds} is lower than the previous block's timestamp {newest}");
            return Err(Code::InvalidParams.error(message));
        }
        let clock = &self.gateway.dev.clock;
        let remaining = || seconds.saturating_mul(1000).saturating_sub(clock.milliseconds());
        self.advance(remaining().saturating_sub(MARGIN_MILLISECONDS) / 1000).await?;
        sleep(Duration::from_millis(remaining())).await;
        Ok(())
    }

    pub async fn mine(&mut self) -> Result<()> {
        self.gateway.dev.quiet.begin().await;
        submit::order(self.gateway, vec![TICK]).await
    }

    /// The pre-block to which a rewind must return for the present state.
    fn place(&self) -> u64 {
        let unchanged = self.seen.snapshots.reverted.filter(|(_, newest)| *newest == self.seen.preblock);
        unchanged.map_or(self.seen.preblock, |(kept, _)| kept)
    }

    pub fn snapshot(&mut self) -> u64 {
        let (place, snapshots) = (self.place(), &mut self.seen.snapshots);
        snapshots.last_id += 1;
        snapshots.preblocks.insert(snapshots.last_id, place);
        if snapshots.preblocks.len() > SNAPSHOTS_MAX {
            snapshots.preblocks.pop_first();
        }
        snapshots.last_id
    }

    /// It ends that snapshot and the later ones. False if there is none with that id.
    pub async fn revert(&mut self, id: u64) -> Result<bool> {
        let Some(&kept) = self.seen.snapshots.preblocks.get(&id) else { return Ok(false) };
        self.gateway.pool().clear();
        if kept != self.place() {
            command::run(self.command, &["rewind", &kept.to_string()]).await?;
            self.follow(Author::Gateway).await?;
            self.seen.snapshots.reverted = Some((kept, self.seen.preblock));
            self.gateway.dev.quiet.begin().await;
        }
        self.seen.snapshots.preblocks.split_off(&id);
        reach_head(self.gateway).await.map(|()| true)
    }
}
