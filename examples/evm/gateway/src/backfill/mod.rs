//! Closes the history's gaps, with the blocks of other gateways or of a rollup node's earlier states, or by executing
//! the ordered pre-blocks and L1's messages again.
//!
//! No source is trusted. A block enters the history only as the parent of one that is there, so a chain of hashes
//! leads from it to a block that the sequencer has served.

mod archive;
mod bridge_log;
pub mod census;
mod levels;
mod machine;
pub mod peers;
mod rebuild;

use crate::Gateway;
use crate::endpoint::Endpoint;
use crate::error::{Code, Error, Result};
use census::Census;
use evm_chain::block::Block;
use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

const RETRY_DELAY: Duration = Duration::from_secs(10);
const CENSUS_DELAY: Duration = Duration::from_secs(2);

const OTHER_SOURCES: &str = "name an archive rollup node in --rollup-node-url, or a gateway that has them in --peer";

type Gap = RangeInclusive<u64>;

/// Its functions block, so it needs a thread of its own.
pub struct Backfill {
    gateway: Arc<Gateway>,
    peers: Vec<Endpoint>,
    rollup_node: Option<Endpoint>,
    /// For the blocks of a rebuild, until their hashes are checked.
    scratch: PathBuf,
    /// The last failure for each gap's last block and each source, and whether it would only repeat.
    failures: HashMap<(u64, String), (String, bool)>,
}

impl Backfill {
    pub fn new(gateway: Arc<Gateway>, peers: Vec<Endpoint>, rollup_node: Option<Endpoint>, scratch: PathBuf) -> Self {
        Self { gateway, peers, rollup_node, scratch, failures: HashMap::new() }
    }

    /// Drops `first_round` when it has tried every gap and the base once. Between rounds it completes the base, and the
    /// index of addresses. Returns only if the sequencer's chain contradicts a finalized block.
    pub fn run(mut self, first_round: oneshot::Sender<()>) -> Error {
        let (mut first_round, mut census, mut logged) = (Some(first_round), Census::new(self.gateway.clone()), None);
        loop {
            match self.round() {
                Err(error) if error.code == Code::OtherChain => return error,
                Err(error) => eprintln!("backfill: {}", error.message),
                Ok(()) => {}
            }
            let mut next_round = Instant::now() + RETRY_DELAY;
            while Instant::now() < next_round {
                match census.step() {
                    Ok(true) => continue,
                    Ok(false) => {}
                    Err(error) if error.code == Code::Unavailable => next_round = Instant::now() + CENSUS_DELAY,
                    Err(error) if logged.as_ref() == Some(&error.message) => {}
                    Err(error) => eprintln!("cannot list the state: {}", logged.insert(error.message)),
                }
                break;
            }
            first_round.take();
            while Instant::now() < next_round && self.gateway.history.index_addresses().unwrap_or(false) {}
            let _ = Handle::current().block_on(timeout_at(next_round, self.gateway.backfill_due.notified()));
        }
    }

    fn gaps(&self) -> Result<Vec<Gap>> {
        let snapshot = self.gateway.history.snapshot()?;
        let has_room = self.gateway.history.has_room(&snapshot)?;
        Ok(snapshot.gaps()?.into_iter().filter(|gap| *gap.start() > 0 || has_room).collect())
    }

    pub fn round(&mut self) -> Result<()> {
        let gateway = self.gateway.clone();
        for peer in 0..self.peers.len() {
            for gap in self.gaps()?.into_iter().rev() {
                let outcome = peers::copy(&gateway, *gap.end(), |last| peers::ask(&self.peers[peer], last));
                self.report(&gap, self.peers[peer].name.clone(), outcome, false)?;
            }
        }
        for gap in self.gaps()?.into_iter().rev() {
            let Some(node) = &self.rollup_node else { break };
            let mut archive = archive::Archive::new(node);
            let outcome = peers::copy(&gateway, *gap.end(), |last| archive.page(last));
            self.report(&gap, node.name.clone(), outcome, false)?;
        }
        // A rebuild needs the state before its gap, so the lowest comes first.
        for gap in self.gaps()? {
            let source = String::from("the pre-blocks");
            if *gap.end() == 0 {
                gateway.history.fill(&Block::genesis(&gateway.config))?;
            } else if !self.failures.get(&(*gap.end(), source.clone())).is_some_and(|(_, is_final)| *is_final) {
                let outcome = rebuild::rebuild(&gateway, &gap, &self.scratch);
                let is_final = outcome.as_ref().is_err_and(|error| error.code != Code::Unavailable);
                self.report(&gap, source, outcome, is_final)?;
            }
        }
        let gaps = self.gaps()?;
        self.failures.retain(|(last, _), _| gaps.iter().any(|gap| gap.end() == last));
        Ok(())
    }

    fn report(&mut self, gap: &Gap, source: String, outcome: Result<()>, is_final: bool) -> Result<()> {
        let blocks = format!("blocks {} to {}", gap.start(), gap.end());
        match outcome {
            Ok(()) => {
                eprintln!("restored {blocks} from {source}");
                // The later gaps now have more of their state.
                self.failures.retain(|(last, _), _| last < gap.end());
            }
            Err(error) if error.code == Code::OtherChain => return Err(error),
            Err(error) => {
                let earlier = self.failures.insert((*gap.end(), source.clone()), (error.message.clone(), is_final));
                if earlier.is_none_or(|(message, _)| message != error.message) {
                    eprintln!("cannot restore {blocks} from {source}: {}", error.message);
                }
            }
        }
        Ok(())
    }
}
