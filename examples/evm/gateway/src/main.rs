//! Ethereum's JSON-RPC for the example's kernel, on the public API of a DSN sequencer.
//!
//! **This is an unaudited example.**

mod clients;
mod error;
mod flags;
mod follower;
mod history;
mod nonce_reads;
mod pool;
mod rpc;
mod sequencer;
mod server;
mod state;
mod submit;
#[cfg(test)]
mod tests;
mod ticks;

use alloy_primitives::B256;
use clients::Clients;
use error::Result;
use evm_chain::block::Block;
use evm_chain::config::Config;
use flags::Flags;
use history::History;
use nonce_reads::NonceReads;
use pool::Pool;
use sequencer::Sequencer;
use std::process::ExitCode;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Instant;
use tokio::sync::{broadcast, watch};

/// A filter or subscription ends when it falls this far behind.
const BLOCKS_KEPT: usize = 1024;
/// A block counts once more for each such size, which bounds the memory of waiting events.
const BLOCK_UNIT_BYTES: usize = 128 << 10;
const HASHES_KEPT: usize = 16_384;

/// What all tasks share.
pub struct Gateway {
    config: Config,
    sequencer: Sequencer,
    history: History,
    pool: Mutex<Pool>,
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
    fn new(config: Config, sequencer: Sequencer, history: History) -> Arc<Self> {
        Arc::new(Self {
            config,
            sequencer,
            history,
            pool: Mutex::default(),
            nonce_reads: NonceReads::new(),
            preblock: watch::Sender::new(0),
            chain_events: broadcast::Sender::new(BLOCKS_KEPT),
            pool_events: broadcast::Sender::new(HASHES_KEPT),
            caught_up: watch::Sender::new(Instant::now()),
            clients: Clients::new(),
            filters: rpc::Filters::default(),
            calls: AtomicU64::new(0),
            failed_calls: AtomicU64::new(0),
        })
    }

    fn pool(&self) -> MutexGuard<'_, Pool> {
        self.pool.lock().expect("no task panics while it has the pool")
    }
}

async fn serve(flags: Flags) -> Result<()> {
    let sequencer = Sequencer::new(&flags.sequencer, flags.authorization);
    let config = follower::retry(|| sequencer.config()).await?;
    let history = History::open(&flags.data, flags.history_blocks, flags.history_bytes, &Block::genesis(&config))?;
    let gateway = Gateway::new(config, sequencer, history);

    follower::retry(|| follower::catch_up(&gateway, None)).await?;
    let address = server::start(gateway.clone(), flags.listen, flags.proxies).await?;
    println!("listening on http://{address}");

    tokio::spawn(ticks::run(gateway.clone(), flags.empty_blocks));
    follower::run(&gateway).await
}

#[tokio::main]
async fn main() -> ExitCode {
    let flags = match Flags::parse(std::env::args().skip(1)) {
        Ok(Some(flags)) => flags,
        Ok(None) => {
            print!("{}", flags::USAGE);
            return ExitCode::SUCCESS;
        }
        Err(reason) => {
            eprintln!("evm-gateway: {reason}");
            return ExitCode::from(2);
        }
    };
    match serve(flags).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("evm-gateway: {}", error.message);
            ExitCode::FAILURE
        }
    }
}
