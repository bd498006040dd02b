//! Divides a pre-block's submissions into the kernel's levels, as DSN's wrapper does. If this differs from the wrapper,
//! a rebuild gets other hashes and fails.

use alloy_primitives::Bytes;
use evm_chain::message::MESSAGE_BYTES;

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
        if !is_valid {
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
    levels.retain(|level| !level.is_empty());
    levels
}
