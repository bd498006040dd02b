//! Turns the kernel's blocks into the objects of Ethereum's API.

use crate::history::Excerpt;
use alloy_consensus::transaction::Recovered;
use alloy_consensus::{BlockBody, ReceiptEnvelope, Transaction as _, TxEnvelope};
use alloy_primitives::{Address, B256, Log, U256};
use alloy_rlp::Encodable;
use alloy_rpc_types_eth as rpc;
use evm_chain::block::Block;
use serde::{Serialize, Serializer};

/// A list whose items are built while it is serialized, so that the limit of an answer also ends that work.
pub struct List<F>(pub F);

impl<F: Fn() -> I, I: Iterator<Item: Serialize>> Serialize for List<F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0())
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Receipt {
    #[serde(flatten)]
    ethereum: rpc::TransactionReceipt,
    l1_fee: U256,
}

/// A block with its hash, which every part of it repeats.
#[derive(Clone, Copy)]
pub struct View<'a> {
    pub block: &'a Block,
    hash: B256,
    /// How many transactions and logs an excerpt lacks before its own.
    skipped: (u64, u64),
}

impl<'a> View<'a> {
    pub fn new(block: &'a Block) -> Self {
        Self { block, hash: block.header.hash_slow(), skipped: (0, 0) }
    }

    /// The methods take its transaction as index 0.
    pub fn of_excerpt(excerpt: &'a Excerpt) -> Self {
        Self { skipped: (excerpt.index as u64, excerpt.logs_before), ..Self::new(&excerpt.block) }
    }

    pub fn header(&self) -> rpc::Header {
        rpc::Header { hash: self.hash, inner: self.block.header.clone(), total_difficulty: None, size: None }
    }

    /// As Ethereum's nodes exchange it.
    pub fn ethereum_block(&self) -> alloy_consensus::Block<TxEnvelope> {
        let Block { header, transactions, deposits, .. } = self.block;
        let transactions = transactions.iter().map(|each| each.envelope()).collect();
        BlockBody { transactions, ommers: vec![], withdrawals: Some(deposits.clone().into()) }
            .into_block(header.clone())
    }

    pub fn block(&self, with_bodies: bool) -> rpc::Block {
        let Block { transactions, deposits, .. } = self.block;
        let (size, withdrawals) = (self.ethereum_block().length(), Some(deposits.clone().into()));
        let transactions = if with_bodies {
            rpc::BlockTransactions::Full((0..transactions.len()).map(|index| self.transaction(index)).collect())
        } else {
            rpc::BlockTransactions::Hashes(transactions.iter().map(|each| each.hash()).collect())
        };
        let header = rpc::Header { size: Some(U256::from(size)), ..self.header() };
        rpc::Block { header, uncles: vec![], transactions, withdrawals }
    }

    pub fn transaction(&self, index: usize) -> rpc::Transaction {
        let (header, executed) = (&self.block.header, &self.block.transactions[index]);
        let envelope = executed.envelope();
        rpc::Transaction {
            block_hash: Some(self.hash),
            block_number: Some(header.number),
            block_timestamp: Some(header.timestamp),
            transaction_index: Some(self.skipped.0 + index as u64),
            effective_gas_price: Some(self.block.gas_price(&envelope)),
            inner: Recovered::new_unchecked(envelope, executed.sender),
        }
    }

    pub fn receipt(&self, index: usize) -> Receipt {
        let executed = &self.block.transactions[index];
        let first_index: u64 = self.block.transactions[..index].iter().map(|each| each.logs.len() as u64).sum();
        let (numbered, hash) = (executed.logs.iter().zip(first_index..), executed.hash());
        self.receipt_with(index, numbered.map(|(log, number)| self.log(log.clone(), index, hash, number)).collect())
    }

    pub fn receipt_without_logs(&self, index: usize) -> Receipt {
        self.receipt_with(index, vec![])
    }

    fn receipt_with(&self, index: usize, logs: Vec<rpc::Log>) -> Receipt {
        let (header, executed) = (&self.block.header, &self.block.transactions[index]);
        let envelope = executed.envelope();
        let (status, cumulative_gas_used) = (executed.is_success.into(), executed.cumulative_gas_used);
        let receipt = alloy_consensus::Receipt { status, cumulative_gas_used, logs };
        let ethereum = rpc::TransactionReceipt {
            inner: ReceiptEnvelope::from_typed(envelope.tx_type(), receipt.with_bloom()),
            transaction_hash: executed.hash(),
            transaction_index: Some(self.skipped.0 + index as u64),
            block_hash: Some(self.hash),
            block_number: Some(header.number),
            gas_used: executed.gas_used,
            effective_gas_price: self.block.gas_price(&envelope),
            blob_gas_used: None,
            blob_gas_price: None,
            from: executed.sender,
            to: envelope.to(),
            contract_address: envelope.is_create().then(|| executed.sender.create(envelope.nonce())),
        };
        Receipt { ethereum, l1_fee: executed.l1_fee }
    }

    pub fn logs(self, filter: &'a rpc::Filter) -> impl Iterator<Item = rpc::Log> + Send {
        let mut next_index = 0;
        self.block.transactions.iter().enumerate().flat_map(move |(index, executed)| {
            let numbered = executed.logs.iter().zip(next_index..);
            next_index += executed.logs.len() as u64;
            let mut hash = None;
            numbered.filter(|(log, _)| filter.matches(log)).map(move |(log, log_index)| {
                self.log(log.clone(), index, *hash.get_or_insert_with(|| executed.hash()), log_index)
            })
        })
    }

    fn log(&self, inner: Log, transaction_index: usize, transaction_hash: B256, log_index: u64) -> rpc::Log {
        rpc::Log {
            inner,
            block_hash: Some(self.hash),
            block_number: Some(self.block.header.number),
            block_timestamp: Some(self.block.header.timestamp),
            transaction_hash: Some(transaction_hash),
            transaction_index: Some(self.skipped.0 + transaction_index as u64),
            log_index: Some(self.skipped.1 + log_index),
            removed: false,
        }
    }
}

pub fn pending_transaction(envelope: TxEnvelope, sender: Address) -> rpc::Transaction {
    rpc::Transaction {
        block_hash: None,
        block_number: None,
        block_timestamp: None,
        transaction_index: None,
        effective_gas_price: Some(envelope.max_fee_per_gas()),
        inner: Recovered::new_unchecked(envelope, sender),
    }
}
