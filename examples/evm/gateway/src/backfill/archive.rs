//! Reads blocks that the kernel has deleted from a rollup node, which keeps the state of earlier L1 levels.

use super::peers::PAGE_BYTES;
use crate::endpoint::Endpoint;
use crate::error::{Code, Result};
use alloy_primitives::Bytes;
use alloy_rlp::Decodable;
use evm_chain::block::Head;
use evm_chain::storage::{HEAD_PATH, block_path};
use hyper::Method;
use serde::de::DeserializeOwned;
use tokio::runtime::Handle;

/// Each is a request, and the last page may reach below the gap.
const PAGE_BLOCKS: usize = 32;

/// Its functions block.
pub struct Archive<'a> {
    node: &'a Endpoint,
    /// Whose state had the last block.
    level: Option<u32>,
}

impl<'a> Archive<'a> {
    pub fn new(node: &'a Endpoint) -> Self {
        Self { node, level: None }
    }

    /// Like `peers::page`.
    pub fn page(&mut self, last: u64) -> Result<Vec<Bytes>> {
        let mut page = vec![self.block(last)?];
        let mut bytes = 0;
        for number in (1..last).rev().take(PAGE_BLOCKS) {
            let Ok(block) = self.block(number) else { break };
            bytes += block.len();
            page.push(block);
            if bytes > PAGE_BYTES {
                break;
            }
        }
        Ok(page)
    }

    fn get<T: DeserializeOwned>(&self, route: &str) -> Result<T> {
        Handle::current().block_on(self.node.request(Method::GET, route, vec![]))
    }

    fn value(&self, level: u32, path: &str) -> Result<Option<Bytes>> {
        self.get(&format!("/global/block/{level}/durable/wasm_2_0_0/value?key={path}"))
    }

    fn block(&mut self, number: u64) -> Result<Bytes> {
        if let Some(level) = self.level
            && let Some(block) = self.value(level, &block_path(number))?
        {
            return Ok(block);
        }
        let level = *self.level.insert(self.first_level_with(number)?);
        let block = self.value(level, &block_path(number))?;
        block.ok_or_else(|| Code::Default.error(format!("it has no finalized state with block {number}")))
    }

    /// A node answers with an error for a level before the rollup's origination, and for one that it has deleted.
    fn first_level_with(&self, number: u64) -> Result<u32> {
        let (mut low, mut high) = (0, self.get::<u32>("/global/block/finalized/level")?);
        while low < high {
            let middle = low.midpoint(high);
            let head = self.value(middle, HEAD_PATH).ok().flatten().and_then(|it| Head::decode(&mut &it[..]).ok());
            if head.is_some_and(|head| head.header.number >= number) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        Ok(high)
    }
}
