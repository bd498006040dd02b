//! Reads the state after one block, although the sequencer serves only its newest state.
//!
//! The history has the old and the new value of each key that its blocks change. Any other key has had one value
//! during the block's whole segment, which the history's base has. Until that base is complete, the value comes from
//! the sequencer, which still has it if the block that wrote it is older.

use crate::Gateway;
use crate::error::{Code, Result};
use crate::history::{Snapshot, WholeState};
use alloy_consensus::Header;
use alloy_primitives::{Address, B256, Bytes};
use evm_chain::storage::{Account, Key};
use std::sync::Arc;
use std::time::Duration;

/// How long a read waits for the follower.
const TIMEOUT: Duration = Duration::from_secs(10);

pub struct StateAt {
    gateway: Arc<Gateway>,
    pub header: Header,
    hash: B256,
}

impl StateAt {
    pub fn new(gateway: &Arc<Gateway>, header: Header) -> Self {
        Self { gateway: gateway.clone(), hash: header.hash_slow(), header }
    }

    pub fn latest(gateway: &Arc<Gateway>) -> Result<Self> {
        let snapshot = gateway.history.snapshot()?;
        Ok(Self::new(gateway, snapshot.header(snapshot.newest)?))
    }

    fn snapshot(&self) -> Result<Snapshot> {
        let snapshot = self.gateway.history.snapshot()?;
        let has_block = snapshot.number_of(self.hash)?.is_some();
        has_block.then_some(snapshot).ok_or_else(|| Code::Unavailable.error("hash is not currently canonical"))
    }

    /// For many reads in a short time. None if they may need the sequencer.
    pub fn whole(&self) -> Result<Option<WholeState>> {
        self.snapshot()?.whole_state(self.header.number)
    }

    pub async fn account(&self, address: Address) -> Result<Account> {
        Ok(Account::from_value(&self.read(Key::Account(address)).await?))
    }

    pub async fn read(&self, key: Key) -> Result<Bytes> {
        let mut progress = self.gateway.preblock.subscribe();
        let attempts = async {
            loop {
                if let Some(value) = self.try_read(key).await? {
                    return Ok(value);
                }
                let _ = progress.changed().await;
            }
        };
        let late = |_| Code::Unavailable.error("the gateway is behind the sequencer");
        tokio::time::timeout(TIMEOUT, attempts).await.map_err(late)?
    }

    /// None if the sequencer's value is from a block that the history does not have yet.
    async fn try_read(&self, key: Key) -> Result<Option<Bytes>> {
        let snapshot = self.snapshot()?;
        if let Some(whole) = snapshot.whole_state(self.header.number)? {
            return whole.read(key).map(Some);
        }
        let segment = snapshot.segment(self.header.number)?;
        if let Some(value) = snapshot.value(key, self.header.number, &segment)? {
            return Ok(Some(value));
        }
        let stored = self.gateway.sequencer.stored(key).await?;
        // Block 0 stands for the setup file, and for a key that was never written.
        let is_older = stored.written_in < *segment.start() || stored.written_in == 0;
        if !is_older && *segment.end() < snapshot.newest {
            return Err(snapshot.lacks_blocks_after(self.header.number));
        }
        Ok(is_older.then_some(stored.value))
    }
}
