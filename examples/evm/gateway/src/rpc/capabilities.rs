//! `eth_config` (EIP-7910) and `eth_capabilities`: the chain's rules, and which blocks this gateway has.

use super::{Answer, Caller};
use crate::error::Result;
use alloy_eips::eip7840::BlobParams;
use alloy_primitives::{FixedBytes, U64};
use evm_chain::block::Block;
use evm_chain::{evm, withdrawal};
use revm::precompile::{PrecompileSpecId, Precompiles};
use serde_json::json;
use std::collections::BTreeMap;

/// Every block has Osaka's rules, so the chain has had no fork, and has none scheduled.
pub fn config(caller: &Caller) -> Result<Answer> {
    let config = &caller.gateway.config;
    let mut fork_hash = flate2::Crc::new();
    fork_hash.update(Block::genesis(config).header.hash_slow().as_slice());
    let ethereum = Precompiles::new(PrecompileSpecId::from_spec_id(evm::SPEC)).inner();
    let named = ethereum.iter().map(|(address, precompile)| (precompile.id().name(), *address));
    let precompiles: BTreeMap<_, _> = named.chain([("TEZOS_WITHDRAWAL", withdrawal::ADDRESS)]).collect();
    let current = json!({
        "activationTime": 0,
        "blobSchedule": {"baseFeeUpdateFraction": BlobParams::osaka().update_fraction as u64, "max": 0, "target": 0},
        "chainId": U64::from(config.chain_id),
        "forkId": FixedBytes(fork_hash.sum().to_be_bytes()),
        "precompiles": precompiles,
        "systemContracts": {},
    });
    caller.answer(json!({"current": current, "next": null, "last": null}))
}

/// A router takes every block from `oldestBlock` on for served, so that is the first one above any gap.
pub fn report(caller: &Caller) -> Result<Answer> {
    let history = &caller.gateway.history;
    let snapshot = history.snapshot()?;
    let (newest, window) = (snapshot.newest, history.limits.blocks);
    let mut kept = json!({"disabled": false, "oldestBlock": U64::from(*snapshot.segment(newest)?.start())});
    if window != u64::MAX {
        kept["deleteStrategy"] = json!({"type": "window", "retentionBlocks": U64::from(window)});
    }
    caller.answer(json!({
        "head": {"number": U64::from(newest), "hash": snapshot.header(newest)?.hash_slow()},
        "state": kept,
        "tx": kept,
        "logs": kept,
        "receipts": kept,
        "blocks": kept,
        "stateproofs": {"disabled": true},
    }))
}
