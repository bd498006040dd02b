//! Turns the gateway's events into the JSON of a subscription or a filter.

use super::json::View;
use super::logs;
use crate::error::Result;
use crate::{Event, Gateway};
use alloy_primitives::{B128, U128};
use alloy_rpc_types_eth::{Filter, Log};
use evm_chain::block::Block;
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use tokio::sync::broadcast::Receiver;

pub enum Feed {
    Headers,
    BlockHashes,
    Logs(Box<Filter>),
    PendingHashes,
}

/// One block can have 48,000 logs, so each item is built only when it is needed.
type Items<'a> = Box<dyn Iterator<Item = Box<RawValue>> + Send + 'a>;

impl Feed {
    pub fn logs(filter: Filter) -> Result<Self> {
        Ok(Self::Logs(logs::check(filter)?.into()))
    }

    /// About what it takes in memory.
    pub fn bytes(&self) -> usize {
        4096 + if let Self::Logs(filter) = self { logs::filter_bytes(filter) } else { 0 }
    }

    pub fn listen(&self, gateway: &Gateway) -> Receiver<Event> {
        match self {
            Self::PendingHashes => gateway.pool_events.subscribe(),
            _ => gateway.chain_events.subscribe(),
        }
    }

    pub fn items<'a>(&'a self, event: &'a Event) -> Items<'a> {
        let item = match (self, event) {
            (Self::Logs(filter), Event::Added(block)) => return log_items(block, filter, false),
            (Self::Logs(filter), Event::Removed(block)) => return log_items(block, filter, true),
            (Self::Headers, Event::Added(block)) => Some(to_json(View::new(block).header())),
            (Self::BlockHashes, Event::Added(block)) => Some(to_json(block.header.hash_slow())),
            (Self::PendingHashes, Event::Pending(hash)) => Some(to_json(hash)),
            _ => None,
        };
        Box::new(item.into_iter())
    }
}

fn to_json(value: impl Serialize) -> Box<RawValue> {
    to_raw_value(&value).expect("headers, hashes and logs are valid JSON")
}

fn log_items<'a>(block: &'a Block, filter: &'a Filter, removed: bool) -> Items<'a> {
    let range = filter.get_from_block().unwrap_or(0)..=filter.get_to_block().unwrap_or(u64::MAX);
    // A test of the bloom filter would hash each of up to 5,000 addresses and topics, for each block.
    if !range.contains(&block.header.number) || block.header.logs_bloom.is_zero() {
        return Box::new(std::iter::empty());
    }
    Box::new(View::new(block).logs(filter).map(move |log| to_json(Log { removed, ..log })))
}

/// Whoever knows an id can poll or end its feed, so ids are random.
pub fn new_id() -> U128 {
    B128::random().into()
}
