//! Blocks as the kernel stores them, in RLP.

use crate::config::Config;
use crate::storage::Key;
use crate::{forced, limits, withdrawal};
use alloy_consensus::{EMPTY_ROOT_HASH, Header, Receipt, ReceiptEnvelope, Transaction as _, TxEnvelope, TxType};
use alloy_eips::eip2718::Decodable2718;
use alloy_eips::eip4895::Withdrawal;
use alloy_eips::eip7685::EMPTY_REQUESTS_HASH;
use alloy_primitives::{Address, B256, Bytes, Log, U256, keccak256};
use alloy_rlp::{Decodable, RlpDecodable, RlpEncodable};

#[derive(Clone, Debug, PartialEq, RlpEncodable, RlpDecodable)]
pub struct Block {
    pub header: Header,
    pub transactions: Vec<Executed>,
    /// Ethereum calls a credit from its other layer a withdrawal (EIP-4895).
    pub deposits: Vec<Withdrawal>,
    pub changes: Vec<Change>,
}

/// A transaction and its result.
#[derive(Clone, Debug, PartialEq, RlpEncodable, RlpDecodable)]
pub struct Executed {
    pub raw: Bytes,
    pub sender: Address,
    pub is_success: bool,
    pub gas_used: u64,
    pub cumulative_gas_used: u64,
    /// What the sender has paid besides its gas.
    pub l1_fee: U256,
    pub logs: Vec<Log>,
}

/// A value before and after a block.
#[derive(Clone, Debug, PartialEq, RlpEncodable, RlpDecodable)]
pub struct Change {
    pub key: Key,
    pub old: Bytes,
    pub new: Bytes,
}

/// The value at `HEAD_PATH`. A chain that has only block 0 has none.
#[derive(Clone, Debug, PartialEq, RlpEncodable, RlpDecodable)]
pub struct Head {
    pub header: Header,
    /// The storage has the blocks from this number to the header's, which take `stored_bytes`.
    pub oldest_stored: u64,
    pub stored_bytes: u64,
    pub deposit_count: u64,
}

impl Head {
    pub fn genesis(config: &Config) -> Self {
        Self { header: Block::genesis(config).header, oldest_stored: 1, stored_bytes: 0, deposit_count: 0 }
    }
}

impl Block {
    /// Block 0 follows from the configuration, and is never stored.
    pub fn genesis(config: &Config) -> Self {
        let header = Header {
            beneficiary: config.fee_account,
            state_root: keccak256(config.chain_id.to_be_bytes()),
            gas_limit: limits::BLOCK_GAS,
            base_fee_per_gas: Some(config.settings.base_fee),
            withdrawals_root: Some(EMPTY_ROOT_HASH),
            blob_gas_used: Some(0),
            excess_blob_gas: Some(0),
            parent_beacon_block_root: Some(B256::ZERO),
            requests_hash: Some(EMPTY_REQUESTS_HASH),
            ..Header::default()
        };
        Self { header, transactions: vec![], deposits: vec![], changes: vec![] }
    }

    /// The outbox messages that this block asks for.
    pub fn withdrawals(&self) -> impl Iterator<Item = withdrawal::Withdrawal> {
        self.transactions.iter().flat_map(|each| &each.logs).filter_map(withdrawal::from_log)
    }

    /// What one of its transactions has paid for each unit of gas.
    pub fn gas_price(&self, envelope: &TxEnvelope) -> u128 {
        let is_forced = forced::is_forced(self, *envelope.tx_hash());
        if is_forced { 0 } else { envelope.effective_gas_price(self.header.base_fee_per_gas) }
    }

    /// Decodes no more of a block than its header.
    pub fn decode_header(mut encoded: &[u8]) -> alloy_rlp::Result<Header> {
        Header::decode(&mut alloy_rlp::Header::decode_bytes(&mut encoded, true)?)
    }
}

impl Executed {
    pub fn hash(&self) -> B256 {
        keccak256(&self.raw)
    }

    pub fn envelope(&self) -> TxEnvelope {
        TxEnvelope::decode_2718_exact(&self.raw).expect("the kernel stores only valid transactions")
    }

    pub fn receipt(&self, kind: TxType) -> ReceiptEnvelope {
        let (status, cumulative_gas_used) = (self.is_success.into(), self.cumulative_gas_used);
        ReceiptEnvelope::from_typed(kind, Receipt { status, cumulative_gas_used, logs: self.logs.clone() })
    }
}
