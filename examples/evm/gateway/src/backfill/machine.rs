//! Runs the kernel's own code on a machine in memory. So a rebuild treats every kind of message as the kernel does.

use crate::error::{Code, Result};
use evm_chain::block::{Block, Head};
use evm_chain::config::Config;
use evm_chain::fees::Version;
use evm_chain::storage::Storage;
use evm_kernel::Host;
use std::cell::RefCell;
use std::collections::{HashMap, VecDeque};

// Tezos' internal messages.
const START_OF_LEVEL: [u8; 2] = [0, 1];
const LEVEL_INFO: [u8; 2] = [0, 3];

/// Its storage has only what the kernel keeps outside the blocks, such as the parts of a long transaction.
struct Machine {
    rollup: [u8; 20],
    inbox: RefCell<VecDeque<Vec<u8>>>,
    values: RefCell<HashMap<String, Vec<u8>>>,
}

/// Each version of the rules after the first, with its first block. The newest comes last.
type Versions = Vec<(Version, Option<u64>)>;

pub struct Kernel<'a> {
    machine: Machine,
    config: &'a Config,
    versions: Versions,
    pub head: Head,
    /// Of the last level. The wrapper's time never falls.
    pub seconds: u64,
}

impl<'a> Kernel<'a> {
    pub fn new(config: &'a Config, head: Head, versions: Versions, rollup: [u8; 20], seconds: u64) -> Self {
        let machine = Machine { rollup, inbox: RefCell::default(), values: RefCell::default() };
        Self { machine, config, versions, head, seconds }
    }

    /// Each message begins with the byte that says whether it is external.
    pub fn begin_level(&mut self, seconds: u64, messages: impl IntoIterator<Item = Vec<u8>>) {
        self.seconds = self.seconds.max(seconds);
        let info = [&LEVEL_INFO[..], &self.seconds.to_be_bytes(), &[0; 32]].concat();
        self.machine.inbox.replace([START_OF_LEVEL.to_vec(), info].into_iter().chain(messages).collect());
    }

    pub fn has_messages(&self) -> bool {
        !self.machine.inbox.borrow().is_empty()
    }

    /// One run. The caller must store the block before the next one.
    pub fn run(&mut self, storage: &dyn Storage) -> Result<Option<Block>> {
        let begun =
            self.versions.iter().rfind(|(_, first)| first.is_some_and(|first| first <= self.head.header.number + 1));
        let version = begun.map_or(Version::One, |(version, _)| *version);
        let block = evm_kernel::next_block(&self.machine, storage, self.config, &self.head, version);
        Ok(block.map_err(|reason| Code::Default.error(reason))?.inspect(|block| {
            self.head.header = block.header.clone();
            self.head.deposit_count += block.deposits.len() as u64;
        }))
    }
}

impl Host for Machine {
    fn next_message(&self) -> Option<Vec<u8>> {
        self.inbox.borrow_mut().pop_front()
    }

    fn read(&self, path: &str) -> Option<Vec<u8>> {
        self.values.borrow().get(path).filter(|value| !value.is_empty()).cloned()
    }

    fn size(&self, path: &str) -> Option<usize> {
        self.values.borrow().get(path).map(Vec::len)
    }

    fn has(&self, path: &str) -> bool {
        self.values.borrow().keys().any(|key| key == path || key.starts_with(&format!("{path}/")))
    }

    fn write(&self, path: &str, offset: usize, bytes: &[u8]) {
        let mut values = self.values.borrow_mut();
        let (value, end) = (values.entry(path.into()).or_default(), offset + bytes.len());
        value.resize(value.len().max(end), 0);
        value[offset..end].copy_from_slice(bytes);
    }

    fn delete(&self, path: &str) {
        self.values.borrow_mut().remove(path);
    }

    fn send_to_l1(&self, _: &[u8]) -> bool {
        true
    }

    fn ask_for_reboot(&self) -> bool {
        true
    }

    fn rollup_address(&self) -> [u8; 20] {
        self.rollup
    }

    /// `run` takes the version of the rules from the block's number instead.
    fn install_kernel(&self, _: &[u8; 33]) -> std::result::Result<(), &'static str> {
        Ok(())
    }

    fn debug(&self, _: &str) {}
}
