//! Sends withdrawals to L1 in order. A level's outbox takes 100 messages, so the others wait in a queue.

use crate::host::Host;
use crate::micheline;
use alloy_rlp::{Decodable, RlpDecodable, RlpEncodable};
use evm_chain::config::Contract;
use evm_chain::withdrawal::Withdrawal;

const QUEUE_PATH: &str = "/evm/outbox/queue";

/// The messages with the numbers `first..end` wait.
#[derive(Clone, Copy, Default, PartialEq, RlpEncodable, RlpDecodable)]
struct Queue {
    first: u64,
    end: u64,
}

fn message_path(number: u64) -> String {
    format!("/evm/outbox/{number}")
}

/// Adds the withdrawals to the queue, and sends as many messages as the outbox takes.
pub fn send(host: &impl Host, ticketer: &Contract, withdrawals: &[Withdrawal]) {
    let before = match host.read(QUEUE_PATH) {
        Some(bytes) => Queue::decode(&mut &bytes[..]).expect("the kernel wrote the queue"),
        None => Queue::default(),
    };
    let mut queue = before;

    for Withdrawal { receiver, mutez, .. } in withdrawals {
        host.write(&message_path(queue.end), 0, &micheline::withdrawal(ticketer, receiver, mutez.to()));
        queue.end += 1;
    }
    while queue.first < queue.end {
        let path = message_path(queue.first);
        if !host.send_to_l1(&host.read(&path).expect("the queue has no gaps")) {
            break;
        }
        host.delete(&path);
        queue.first += 1;
    }

    if queue != before {
        host.write(QUEUE_PATH, 0, &alloy_rlp::encode(queue));
    }
}
