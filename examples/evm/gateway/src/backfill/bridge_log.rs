//! Reads L1's messages for the kernel, and their places among the pre-blocks, from the wrapper's storage.
//!
//! The wrapper logs each transfer, and each L1 level's direct messages, as an *item*. A pre-block orders items, or L1
//! forces them. DSN's docs/spec/kernel.md and common/wrapped/wrapped.h have the formats.

use super::OTHER_SOURCES;
use crate::error::{Code, Result};
use crate::follower::retry;
use crate::sequencer::{Preblock, Sequencer};
use std::rc::Rc;
use tokio::runtime::Handle;

// Offsets in `/dsn/wrapper`, and the option with which `dsn dev` wraps.
const OPTIONS_AT: usize = 12;
const ROLLUP_AT: usize = 48;
const REPLAYS: u8 = 1 << 3;

// Offsets in an item.
const TIME_AT: usize = 32;
const MESSAGES_AT: usize = TIME_AT + 8 + 4 + 32;

pub struct Item {
    pub seconds: u64,
    pub messages: Vec<Vec<u8>>,
}

/// L1 has applied the items up to `last` after that pre-block, and before that transaction of the next one.
struct Forcing {
    after: u64,
    batch: usize,
    transaction: usize,
    last: u64,
}

/// A position in the log. Its functions block.
#[derive(Clone)]
pub struct BridgeLog<'a> {
    sequencer: &'a Sequencer,
    pub rollup: [u8; 20],
    /// An ordered item has the time of its pre-block.
    replays: bool,
    /// `last` rises from one to the next.
    forcings: Rc<[Forcing]>,
    done: u64,
}

fn read(sequencer: &Sequencer, path: &str) -> Result<Option<Vec<u8>>> {
    Handle::current().block_on(retry(|| sequencer.value(path)))
}

fn field<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

fn parse_forcing(bytes: &[u8]) -> Option<Forcing> {
    Some(Forcing {
        after: u64::from_le_bytes(field(bytes, 0)?),
        batch: u32::from_le_bytes(field(bytes, 8)?) as usize,
        transaction: u32::from_le_bytes(field(bytes, 12)?) as usize,
        last: u64::from_le_bytes(field(bytes, 24)?),
    })
}

fn parse_item(bytes: &[u8]) -> Option<Item> {
    let (mut rest, mut messages) = (bytes.get(MESSAGES_AT..)?, vec![]);
    while let Some((length, more)) = rest.split_first_chunk() {
        let message;
        (message, rest) = more.split_at_checked(u16::from_le_bytes(*length).into())?;
        messages.push(message.to_vec());
    }
    Some(Item { seconds: u64::from_le_bytes(field(bytes, TIME_AT)?), messages })
}

impl<'a> BridgeLog<'a> {
    /// At its start.
    pub fn read(sequencer: &'a Sequencer) -> Result<Self> {
        let wrapper = read(sequencer, "/dsn/wrapper")?.unwrap_or_default();
        let count = read(sequencer, "/dsn/forced")?.and_then(|bytes| field(&bytes, 0)).map_or(0, u64::from_be_bytes);
        let forcings = (1..=count).map(|number| {
            let forcing = read(sequencer, &format!("/dsn/forced/{number}"))?.and_then(|bytes| parse_forcing(&bytes));
            forcing.ok_or_else(|| Code::Default.error(format!("the sequencer lacks forcing {number}; {OTHER_SOURCES}")))
        });
        Ok(Self {
            sequencer,
            rollup: field(&wrapper, ROLLUP_AT).unwrap_or_default(),
            replays: wrapper.get(OPTIONS_AT).is_some_and(|options| options & REPLAYS != 0),
            forcings: forcings.collect::<Result<_>>()?,
            done: 0,
        })
    }

    pub fn forces_after(&self, preblock: u64) -> bool {
        self.forcings.iter().any(|forcing| forcing.after == preblock)
    }

    /// To the end of that pre-block, which has ordered the items up to `delayed`.
    pub fn skip_to(&mut self, preblock: u64, delayed: u64) {
        let forced = self.forcings.iter().filter(|forcing| forcing.after < preblock).map(|forcing| forcing.last);
        self.done = forced.fold(delayed, u64::max);
    }

    fn open_forcings(&self) -> &[Forcing] {
        &self.forcings[self.forcings.partition_point(|forcing| forcing.last <= self.done)..]
    }

    /// The last item that L1 has forced right before that pre-block, or 0.
    pub fn forced_before(&self, index: u64) -> u64 {
        let is_before = |it: &&Forcing| (it.after, it.batch, it.transaction) == (index - 1, 0, 0);
        self.open_forcings().iter().take_while(is_before).last().map_or(0, |forcing| forcing.last)
    }

    /// If the next forcing interrupts that pre-block: the number of transactions before it, and its last item.
    pub fn forced_inside(&self, index: u64, preblock: &Preblock) -> Option<(usize, u64)> {
        let forcing = self.open_forcings().first().filter(|forcing| forcing.after == index - 1)?;
        let start = if forcing.batch == 0 { Some(&0) } else { preblock.batch_starts.get(forcing.batch) };
        Some((start.map_or(usize::MAX, |start| start.saturating_add(forcing.transaction)), forcing.last))
    }

    /// None once the items up to `last` are done. `ordered_at` is the time of the pre-block that orders them.
    pub fn next_item(&mut self, last: u64, ordered_at: Option<u64>) -> Result<Option<Item>> {
        if self.done >= last {
            return Ok(None);
        }
        self.done += 1;
        let number = self.done;
        let item = read(self.sequencer, &format!("/dsn/log/{number}"))?.and_then(|bytes| parse_item(&bytes));
        let deleted =
            || Code::Default.error(format!("the rollup has deleted its L1 message {number}; {OTHER_SOURCES}"));
        let Item { seconds, messages } = item.ok_or_else(deleted)?;
        Ok(Some(Item { seconds: ordered_at.filter(|_| self.replays).unwrap_or(seconds), messages }))
    }
}
