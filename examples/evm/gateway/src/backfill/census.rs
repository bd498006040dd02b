//! Completes the history's base, by going through the names of the sequencer's state once.
//!
//! The kernel never deletes a value. So each page may come from another state, and still no name is missing that the
//! anchor's state has. Only a value that no block of the segment changes takes a request of its own.

use crate::Gateway;
use crate::error::{Code, Error, Result};
use crate::state::StateAt;
use alloy_primitives::{Address, Bytes};
use evm_chain::storage::Key;
use std::sync::Arc;
use tokio::runtime::Handle;

const PAGE_NAMES: usize = 1000;

#[derive(Clone, Copy)]
enum Folder {
    Accounts,
    Contracts,
    Slots(Address),
    Code,
    Hashes,
}

impl Folder {
    fn path(self) -> String {
        match self {
            Self::Accounts => "/evm/accounts".into(),
            Self::Contracts => "/evm/slots".into(),
            Self::Slots(address) => format!("/evm/slots/{address:x}"),
            Self::Code => "/evm/code".into(),
            Self::Hashes => "/evm/hashes".into(),
        }
    }

    fn key(self, name: &str) -> Option<Key> {
        match self {
            Self::Accounts => name.parse().ok().map(Key::Account),
            Self::Contracts => None,
            Self::Slots(address) => name.parse().ok().map(|slot| Key::Slot(address, slot)),
            Self::Code => name.parse().ok().map(Key::Code),
            Self::Hashes => name.parse().ok().map(Key::BlockHash),
        }
    }
}

fn changed() -> Error {
    Code::Unavailable.error("the chain has changed")
}

/// Its functions block. A history has only one, because nothing else may begin a base while it adds to one.
pub struct Census {
    gateway: Arc<Gateway>,
    /// The folders that remain, each with the last name that is done.
    folders: Vec<(Folder, Option<String>)>,
    page_names: usize,
}

impl Census {
    pub fn new(gateway: Arc<Gateway>) -> Self {
        Self { gateway, folders: vec![], page_names: PAGE_NAMES }
    }

    /// Takes one page. False if the newest segment has a complete base.
    pub fn step(&mut self) -> Result<bool> {
        let history = &self.gateway.history;
        let is_new = history.begin_base()?;
        if history.snapshot()?.anchor()?.is_some_and(|anchor| anchor.is_complete) {
            return Ok(false);
        }
        if is_new || self.folders.is_empty() {
            self.folders =
                [Folder::Accounts, Folder::Contracts, Folder::Code, Folder::Hashes].map(|it| (it, None)).into();
        }
        let (folder, after) = self.folders[self.folders.len() - 1].clone();
        let (path, preblock) = (folder.path(), self.anchors_preblock()?);
        let listed = self.gateway.sequencer.names(&path, after.as_deref(), self.page_names, preblock);
        let names = match Handle::current().block_on(listed) {
            // The sequencer's `--max-subkeys` is lower.
            Err(error) if error.code != Code::Unavailable && self.page_names > 1 => {
                self.page_names /= 10;
                return Ok(true);
            }
            names => names?,
        };
        if history.snapshot()?.rollup()? != Some(self.gateway.sequencer.rollup()) {
            return Err(changed());
        }
        let keys = names.iter().filter_map(|name| folder.key(name));
        // A read fails if the follower has just pruned the anchor.
        let values = keys
            .filter_map(|key| self.value(key).or_else(|_| self.value(key)).transpose())
            .collect::<Result<Vec<_>>>()?;

        let mut folders = self.folders[..self.folders.len() - 1].to_vec();
        if names.len() >= self.page_names {
            folders.push((folder, names.last().cloned()));
        }
        if let Folder::Contracts = folder {
            folders.extend(names.iter().filter_map(|name| Some((Folder::Slots(name.parse().ok()?), None))));
        }
        history.add_to_base(&values, folders.is_empty())?;
        self.folders = folders;
        Ok(true)
    }

    /// One from which on the sequencer's state has the anchor. A sequencer that is behind would list too few names.
    fn anchors_preblock(&self) -> Result<u64> {
        let snapshot = self.gateway.history.snapshot()?;
        let anchor = snapshot.anchor()?.ok_or_else(changed)?;
        let noted = snapshot.last_preblock(snapshot.newest)?.filter(|(number, _)| *number >= anchor.number);
        noted.map(|(_, preblock)| preblock).ok_or_else(changed)
    }

    /// None if the base has the key.
    fn value(&self, key: Key) -> Result<Option<(Key, Bytes)>> {
        let snapshot = self.gateway.history.snapshot()?;
        let anchor = snapshot.anchor()?.ok_or_else(changed)?;
        if snapshot.has_in_base(key)? {
            return Ok(None);
        }
        if let Some(value) = snapshot.value(key, anchor.number, &snapshot.segment(anchor.number)?)? {
            return Ok(Some((key, value)));
        }
        let state = StateAt::new(&self.gateway, snapshot.header(anchor.number)?);
        drop(snapshot);
        Ok(Some((key, Handle::current().block_on(state.read(key))?)))
    }
}
