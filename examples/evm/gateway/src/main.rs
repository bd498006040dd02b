//! Ethereum's JSON-RPC for the example's kernel, on the public API of a DSN sequencer.
//!
//! **This is an unaudited example.**

mod backfill;
mod clients;
mod dev;
mod endpoint;
mod error;
mod finality;
mod flags;
mod flight;
mod follower;
mod history;
mod nonce_reads;
mod pool;
mod prices;
mod rpc;
mod saved_pool;
mod sequencer;
mod server;
mod state;
mod submissions;
mod submit;
#[cfg(test)]
mod tests;
mod ticks;

use alloy_primitives::B256;
use backfill::Backfill;
use clap::Parser;
use clients::Clients;
use dev::Dev;
use error::{Code, Result};
use evm_chain::block::Block;
use evm_chain::config::Config;
use flags::{Endpoints, Flags};
use flight::Flight;
use history::History;
use nonce_reads::NonceReads;
use pool::Pool;
use saved_pool::SavedPool;
use sequencer::Sequencer;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use submissions::Submissions;
use tokio::sync::{Notify, broadcast, oneshot, watch};

/// The C library returns a large call's memory to the system at once, and the next call pays for each page again.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A filter or subscription ends when it falls this far behind.
const BLOCKS_KEPT: usize = 1024;
/// A block counts once more for each such size, which bounds the memory of waiting events.
const BLOCK_UNIT_BYTES: usize = 128 << 10;
const HASHES_KEPT: usize = 16_384;

/// How long a gateway that begins with a new gap tries to close it before it listens.
const BACKFILL_WAIT: Duration = Duration::from_secs(60);
/// And any other, to complete its base.
const CENSUS_WAIT: Duration = Duration::from_secs(2);

/// What all tasks share.
pub struct Gateway {
    config: Config,
    sequencer: Sequencer,
    history: History,
    pool: Mutex<Pool>,
    saved_pool: SavedPool,
    allows_unprotected: AtomicBool,
    /// The history has a new gap, or has lost its base.
    backfill_due: Notify,
    nonce_reads: NonceReads,
    /// The pre-block whose blocks `history` has.
    preblock: watch::Sender<u64>,
    /// When the history last had the sequencer's newest block.
    caught_up: watch::Sender<Instant>,
    chain_events: broadcast::Sender<Event>,
    pool_events: broadcast::Sender<Event>,
    clients: Arc<Clients>,
    filters: rpc::Filters,
    calls: AtomicU64,
    failed_calls: AtomicU64,
    flight: Mutex<Flight>,
    delegation_turn: tokio::sync::Mutex<()>,
    submissions: Mutex<Submissions>,
    dev: Dev,
}

#[derive(Clone)]
pub enum Event {
    Added(Arc<Block>),
    /// By a reorganization.
    Removed(Arc<Block>),
    /// Follows a large block, to take its further places in the queue.
    Padding,
    /// The gateway has missed blocks.
    Gap,
    /// The pool has taken the transaction with this hash.
    Pending(B256),
}

impl Gateway {
    fn new(config: Config, sequencer: Sequencer, history: History, saved_pool: SavedPool) -> Arc<Self> {
        Arc::new(Self {
            config,
            sequencer,
            history,
            pool: Mutex::default(),
            saved_pool,
            allows_unprotected: AtomicBool::new(false),
            backfill_due: Notify::new(),
            nonce_reads: NonceReads::new(),
            preblock: watch::Sender::new(0),
            chain_events: broadcast::Sender::new(BLOCKS_KEPT),
            pool_events: broadcast::Sender::new(HASHES_KEPT),
            caught_up: watch::Sender::new(Instant::now()),
            clients: Clients::new(),
            filters: rpc::Filters::default(),
            calls: AtomicU64::new(0),
            failed_calls: AtomicU64::new(0),
            flight: Mutex::default(),
            delegation_turn: tokio::sync::Mutex::default(),
            submissions: Mutex::default(),
            dev: Dev::default(),
        })
    }

    fn pool(&self) -> MutexGuard<'_, Pool> {
        self.pool.lock().expect("no task panics while it has the pool")
    }

    fn submissions(&self) -> MutexGuard<'_, Submissions> {
        self.submissions.lock().expect("no task panics while it has the counts")
    }
}

async fn serve(flags: Flags, endpoints: Endpoints) -> Result<()> {
    let sequencer = Sequencer::new(endpoints.sequencer);
    let config = follower::retry(|| sequencer.config()).await?;
    if flags.dev_command.is_some() && !sequencer.is_dev() {
        return Err(Code::Default.error("--dev-command: the sequencer is not that of a `dsn dev`"));
    }
    let history = History::of_chain(&flags.data_dir, flags.limits(), &config)?;
    if sequencer.is_dev() || flags.limits().may_replace_finalized {
        history.forget_base()?;
    }
    // Blocks that the follower prunes then leave their values in the base, which saves a request for each.
    if history.snapshot()?.anchor()?.is_none() {
        history.begin_base()?;
    }
    let gateway = Gateway::new(config, sequencer, history, SavedPool::open(&flags.data_dir)?);
    gateway.allows_unprotected.store(flags.allows_unprotected, Ordering::Relaxed);
    if let Some(command) = &flags.dev_command {
        gateway.dev.command.get_or_init(|| command.clone());
    }

    let before = gateway.history.snapshot()?.newest;
    follower::retry(|| follower::catch_up(&gateway, None)).await?;
    finality::check_committee(&gateway).await?;
    let has_new_gap = gateway.history.snapshot()?.gaps()?.iter().any(|gap| *gap.end() > before);
    let (first_round, backfill_tried) = oneshot::channel();
    let backfill =
        Backfill::new(gateway.clone(), endpoints.peers, endpoints.rollup_node, flags.data_dir.join("rebuild"));
    let (backfill_ends, backfill_ended) = oneshot::channel();
    let runtime = tokio::runtime::Handle::current();
    std::thread::spawn(move || {
        let _runtime = runtime.enter();
        let _ = backfill_ends.send(backfill.run(first_round));
    });

    let listen = async {
        dev::keep_up(&gateway).await?;
        submit::restore(&gateway).await?;
        if has_new_gap || !gateway.history.snapshot()?.anchor()?.is_some_and(|anchor| anchor.is_complete) {
            let _ = tokio::time::timeout(if has_new_gap { BACKFILL_WAIT } else { CENSUS_WAIT }, backfill_tried).await;
        }
        let address = server::start(gateway.clone(), flags.http_listen, flags.proxies()).await?;
        println!("listening on http://{address}");
        tokio::spawn(ticks::run(gateway.clone(), flags.empty_blocks.unwrap_or(0), flags.idle_seconds()));
        tokio::spawn(dev::run(gateway.clone()));
        saved_pool::run(&gateway).await
    };
    let follow = tokio::spawn({
        let gateway = gateway.clone();
        async move { follower::run(&gateway).await }
    });
    let finalize = tokio::spawn({
        let gateway = gateway.clone();
        async move { finality::run(&gateway).await }
    });
    tokio::select! {
        failure = listen => failure,
        failure = follow => failure?,
        failure = finalize => failure?,
        Ok(error) = backfill_ended => Err(error),
    }
}

#[tokio::main]
async fn main() -> ExitCode {
    let flags =
        Flags::try_parse().map_err(|error| if error.use_stderr() { flags::one_line(&error) } else { error.exit() });
    let (endpoints, flags) = match flags.and_then(|flags| Ok((flags.endpoints()?, flags))) {
        Ok(parsed) => parsed,
        Err(reason) => {
            eprintln!("evm-gateway: {reason}");
            return ExitCode::from(2);
        }
    };
    match serve(flags, endpoints).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("evm-gateway: {}", error.message);
            // The backfill's thread would panic if the runtime ended before it.
            std::process::exit(1)
        }
    }
}
