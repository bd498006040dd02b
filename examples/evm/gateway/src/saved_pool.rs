//! Keeps the pool on disk, so that a transaction whose hash was returned survives a restart.

use crate::Gateway;
use crate::error::{Code, Result};
use alloy_primitives::{Address, Bytes};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;

/// The number is the version of the format.
const FILE: &str = "pool-1.redb";
const TRANSACTIONS: TableDefinition<([u8; 20], u64), &[u8]> = TableDefinition::new("transactions by sender and nonce");
const CACHE_BYTES: usize = 4 << 20;

/// For the changes that no caller waits for.
const INTERVAL: Duration = Duration::from_secs(1);

pub struct SavedPool(Arc<Mutex<Database>>);

impl SavedPool {
    pub fn open(directory: &Path) -> Result<Self> {
        let file = directory.join(FILE);
        let database = Database::builder().set_cache_size(CACHE_BYTES).create(&file);
        let database = database.map_err(|error| Code::Internal.error(format!("{}: {error}", file.display())))?;
        let writer = database.begin_write()?;
        writer.open_table(TRANSACTIONS)?;
        writer.commit()?;
        Ok(Self(Arc::new(Mutex::new(database))))
    }

    /// In the order of their senders and nonces.
    pub async fn load(&self) -> Result<Vec<(Address, u64, Bytes)>> {
        let table = self.0.lock().await.begin_read()?.open_table(TRANSACTIONS)?;
        let mut transactions = vec![];
        for entry in table.iter()? {
            let (key, raw) = entry?;
            transactions.push((key.value().0.into(), key.value().1, Bytes::copy_from_slice(raw.value())));
        }
        Ok(transactions)
    }
}

/// Returns when the disk has every earlier change of the pool. Callers that wait together share one sync.
pub async fn save(gateway: &Arc<Gateway>) -> Result<()> {
    let (database, gateway) = (gateway.saved_pool.0.clone().lock_owned().await, gateway.clone());
    if gateway.pool().unsaved.is_empty() {
        return Ok(());
    }
    let saved = tokio::task::spawn_blocking(move || {
        let changes = gateway.pool().take_unsaved();
        write(&database, &changes).inspect_err(|_| gateway.pool().unsaved.extend(changes.iter().map(|(key, _)| *key)))
    });
    saved.await?
}

fn write(database: &Database, changes: &[((Address, u64), Option<Bytes>)]) -> Result<()> {
    let writer = database.begin_write()?;
    let mut table = writer.open_table(TRANSACTIONS)?;
    for ((sender, nonce), raw) in changes {
        match raw {
            Some(raw) => table.insert((sender.into_array(), *nonce), &raw[..])?,
            None => table.remove((sender.into_array(), *nonce))?,
        };
    }
    drop(table);
    Ok(writer.commit()?)
}

/// Returns only if the disk fails.
pub async fn run(gateway: &Arc<Gateway>) -> Result<()> {
    loop {
        tokio::time::sleep(INTERVAL).await;
        save(gateway).await?;
    }
}
