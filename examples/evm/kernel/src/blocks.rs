//! Writes a block and its changes, and deletes the oldest blocks.
//!
//! The machine can stop a run at any write, and undoes nothing. So the block comes first, and the head last. The writes
//! between them follow from the block, and the next run repeats them if it finds a whole block after the head.

use crate::host::Host;
use crate::outbox;
use alloy_rlp::{Decodable, Encodable};
use evm_chain::block::{Block, Head};
use evm_chain::config::{self, Config};
use evm_chain::fees::{Fees, Version};
use evm_chain::load::Resource;
use evm_chain::storage::{HEAD_PATH, block_path};

/// The default of `/evm/config/stored_bytes`.
const STORED_BYTES: u64 = 64 << 20;

/// Bounds a run's work when a large backlog has drained.
const DELETIONS_MAX: u64 = 4096;

/// Returns the head, after it has completed or deleted a block that a stopped run has left.
pub fn recover(host: &impl Host, config: &Config) -> Result<Head, String> {
    let head = match host.read(HEAD_PATH) {
        // The end of an earlier, longer value can follow.
        Some(bytes) => Head::decode(&mut &bytes[..]).map_err(|error| format!("{HEAD_PATH}: {error}"))?,
        None => Head::genesis(config),
    };
    let path = block_path(head.header.number + 1);
    match host.read(&path).map(alloy_rlp::decode_exact) {
        Some(Ok(block)) => return Ok(apply(host, config, head, &block)),
        Some(Err(_)) => host.delete(&path),
        None => {}
    }
    Ok(head)
}

pub fn write(host: &impl Host, config: &Config, head: Head, block: &Block) {
    host.write(&block_path(block.header.number), 0, &alloy_rlp::encode(block));
    apply(host, config, head, block);
}

fn apply(host: &impl Host, config: &Config, mut head: Head, block: &Block) -> Head {
    let number = block.header.number;
    for change in &block.changes {
        host.write(&change.key.path(), 0, &change.key.pack(&change.new, number));
    }
    if let Some(ticketer) = &config.ticketer {
        outbox::add(host, ticketer, block);
    }

    for path in Version::of(&block.header).begun_paths(&head.header) {
        host.write(path, 0, &number.to_be_bytes());
    }

    // A sequencer shows its state only after a whole pre-block, which can make any amount of blocks. With the backlog
    // on top, a gateway that reads at the target rate finds each of them.
    let setting = config::number("stored_bytes", host.read("/evm/config/stored_bytes")).ok().flatten();
    let backlog = Fees::recorded(&block.header, config).load.backlog(Resource::BlockBytes);
    let stored_bytes_max = setting.unwrap_or(STORED_BYTES).saturating_add(backlog);

    let oldest = head.oldest_stored;
    head.header = block.header.clone();
    head.deposit_count += block.deposits.len() as u64;
    head.stored_bytes += block.length() as u64;
    while head.stored_bytes > stored_bytes_max && head.oldest_stored < number.min(oldest + DELETIONS_MAX) {
        head.stored_bytes -= host.size(&block_path(head.oldest_stored)).unwrap_or(0) as u64;
        head.oldest_stored += 1;
    }
    // It is short enough for one host call.
    host.write(HEAD_PATH, 0, &alloy_rlp::encode(&head));

    for number in oldest..head.oldest_stored {
        host.delete(&block_path(number));
    }
    head
}
