//! Writes a block and its changes, and deletes the oldest blocks.

use crate::host::Host;
use alloy_rlp::Decodable;
use evm_chain::block::{Block, Head};
use evm_chain::config::Config;
use evm_chain::storage::{HEAD_PATH, block_path};

pub fn read_head(host: &impl Host, config: &Config) -> Result<Head, String> {
    match host.read(HEAD_PATH) {
        // The end of an earlier, longer value can follow.
        Some(bytes) => Head::decode(&mut &bytes[..]).map_err(|error| format!("{HEAD_PATH}: {error}")),
        None => Ok(Head::genesis(config)),
    }
}

pub fn write(host: &impl Host, mut head: Head, block: Block, stored_bytes_max: u64) {
    let number = block.header.number;
    for change in &block.changes {
        host.write(&change.key.path(), 0, &change.key.pack(&change.new, number));
    }

    let encoded = alloy_rlp::encode(&block);
    host.write(&block_path(number), 0, &encoded);
    head.stored_bytes += encoded.len() as u64;
    while head.stored_bytes > stored_bytes_max && head.oldest_stored < number {
        let path = block_path(head.oldest_stored);
        head.stored_bytes -= host.size(&path).unwrap_or(0) as u64;
        host.delete(&path);
        head.oldest_stored += 1;
    }

    head.header = block.header;
    host.write(HEAD_PATH, 0, &alloy_rlp::encode(&head));
}
