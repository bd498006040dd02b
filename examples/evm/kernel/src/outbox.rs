//! Sends withdrawals to L1 in order. Those beyond the rate that L1 can take wait in a queue.

use crate::host::Host;
use crate::micheline;
use alloy_rlp::Decodable;
use evm_chain::block::Block;
use evm_chain::config::Contract;
use evm_chain::withdrawal::{QUEUE_PATH, Queue, Withdrawal};

fn message_path(number: u64) -> String {
    format!("/evm/outbox/{number}")
}

pub fn read_queue(host: &impl Host) -> Queue {
    match host.read(QUEUE_PATH) {
        Some(bytes) => Queue::decode(&mut &bytes[..]).expect("the kernel wrote the queue"),
        None => Queue::default(),
    }
}

/// Adds the block's withdrawals to the queue, unless it has them already.
pub fn add(host: &impl Host, ticketer: &Contract, block: &Block) {
    if block.withdrawals().next().is_none() {
        return;
    }
    let mut queue = read_queue(host);
    if queue.block == block.header.number {
        return;
    }
    for Withdrawal { number, receiver, mutez, .. } in block.withdrawals() {
        host.write(&message_path(queue.end), 0, &micheline::withdrawal(ticketer, number.to(), &receiver, mutez.to()));
        queue.end += 1;
    }
    host.write(QUEUE_PATH, 0, &alloy_rlp::encode(Queue { block: block.header.number, ..queue }));
}

/// Sends all but the last `held` messages, as far as the outbox takes them. Nothing can undo or safely repeat that, so
/// call it before any transaction, while the run has steps to spare. Returns how many have left.
pub fn send(host: &impl Host, held: u64) -> u64 {
    let mut queue = read_queue(host);
    let first = queue.first;
    while queue.first + held < queue.end {
        let path = message_path(queue.first);
        if !host.send_to_l1(&host.read(&path).expect("the queue has no gaps")) {
            break;
        }
        host.delete(&path);
        queue.first += 1;
    }
    if queue.first != first {
        host.write(QUEUE_PATH, 0, &alloy_rlp::encode(&queue));
    }
    queue.first - first
}
