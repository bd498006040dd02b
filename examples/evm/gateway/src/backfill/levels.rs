//! Turns a pre-block into blocks, as DSN's wrapper and the kernel do. If this differs from them, a rebuild gets other
//! hashes and fails.

use crate::error::Result;
use alloy_consensus::Header;
use alloy_primitives::Bytes;
use evm_chain::block::Block;
use evm_chain::builder::Builder;
use evm_chain::config::Config;
use evm_chain::fees::Version;
use evm_chain::limits::TRANSACTION_BYTES;
use evm_chain::message::{MESSAGE_BYTES, Message};
use evm_chain::storage::Storage;
use evm_chain::transaction::Transaction;

const LIST_PREFIX: &[u8] = b"\0\0dsn.list";
const LEVEL_MESSAGES: usize = 256;

/// Each message counts with three bytes more.
const LEVEL_BYTES: usize = 400_000;

/// None for a submission that the wrapper drops.
fn messages(submission: &[u8]) -> Option<Vec<&[u8]>> {
    let mut list = match submission.strip_prefix(LIST_PREFIX) {
        Some(list) => list,
        None if submission.len() > MESSAGE_BYTES => submission,
        None => return Some(vec![submission]),
    };
    let mut messages = vec![];
    while !list.is_empty() {
        let (length, rest) = list.split_first_chunk()?;
        let message;
        (message, list) = rest.split_at_checked(u16::from_le_bytes(*length).into())?;
        let is_valid = message.len() <= MESSAGE_BYTES && (!message.is_empty() || submission.starts_with(LIST_PREFIX));
        if !is_valid || messages.len() == LEVEL_MESSAGES {
            return None;
        }
        messages.push(message);
    }
    Some(messages)
}

/// The messages of each level that the kernel gets for a pre-block's submissions.
pub fn levels(submissions: &[Bytes]) -> Vec<Vec<&[u8]>> {
    let (mut levels, mut level, mut level_bytes) = (vec![], vec![], 0);
    for messages in submissions.iter().filter_map(|submission| messages(submission)) {
        let bytes: usize = messages.iter().map(|message| 3 + message.len()).sum();
        if level.len() + messages.len() > LEVEL_MESSAGES || level_bytes + bytes > LEVEL_BYTES {
            levels.push(std::mem::take(&mut level));
            level_bytes = 0;
        }
        level.extend(messages);
        level_bytes += bytes;
    }
    levels.push(level);
    levels
}

pub struct Kernel<'a> {
    pub config: &'a Config,
    pub head: Header,
    pub version_2_from: Option<u64>,
    pub version_3_from: Option<u64>,
    /// Of an unfinished long transaction.
    pub parts: Option<Vec<u8>>,
}

impl Kernel<'_> {
    /// One run: takes messages until the block is full. The caller must store the block before the next run.
    pub fn run<'m>(
        &mut self,
        storage: &dyn Storage,
        seconds: u64,
        messages: &mut impl Iterator<Item = &'m [u8]>,
    ) -> Result<Option<Block>> {
        let has_begun = |from: Option<u64>| from.is_some_and(|first| self.head.number + 1 >= first);
        let version = match (has_begun(self.version_2_from), has_begun(self.version_3_from)) {
            (_, true) => Version::Three,
            (true, _) => Version::Two,
            _ => Version::One,
        };
        let mut builder = Builder::new(storage, self.config, &self.head, version)?;
        builder.advance_time(seconds);
        let mut has_tick = false;
        while !builder.is_full()
            && let Some(message) = messages.next()
        {
            let message = Message::parse(message);
            has_tick |= message == Message::Tick;
            if let Message::Forced(raw) = message {
                let _ = builder.force(raw.to_vec().into());
            } else if let Some(raw) = self.join(message) {
                // A refused transaction changes nothing.
                let _ = Transaction::decode(raw.into(), self.config).and_then(|it| builder.execute(it));
            }
        }
        let block = (has_tick || !builder.is_empty()).then(|| builder.finish());
        Ok(block.inspect(|block| self.head = block.header.clone()))
    }

    /// The transaction that this message completes.
    fn join(&mut self, message: Message) -> Option<Vec<u8>> {
        let extend = |parts: Option<Vec<u8>>, part: &[u8]| {
            parts.map(|parts| [&parts[..], part].concat()).filter(|parts| parts.len() <= TRANSACTION_BYTES)
        };
        match message {
            Message::Transaction(raw) => return Some(raw.to_vec()),
            Message::LastPart(part) => return extend(self.parts.take(), part),
            Message::FirstPart(part) => self.parts = Some(part.to_vec()),
            Message::NextPart(part) => self.parts = extend(self.parts.take(), part),
            Message::Forced(_) | Message::Tick => {}
        }
        None
    }
}
