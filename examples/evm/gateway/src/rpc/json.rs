//! Turns the kernel's blocks into the objects of Ethereum's API.

use alloy_consensus::transaction::Recovered;
use alloy_consensus::{BlockBody, Transaction as _, TxEnvelope};
use alloy_primitives::{Address, B256, U256};
use alloy_rlp::Encodable;
use alloy_rpc_types_eth as rpc;
use evm_chain::block::Block;
use serde_json::{Value, json};

/// A block with its hash, which every part of it repeats.
pub struct View<'a> {
    block: &'a Block,
    hash: B256,
}

impl<'a> View<'a> {
    pub fn new(block: &'a Block) -> Self {
        Self { block, hash: block.header.hash_slow() }
    }

    pub fn header(&self) -> rpc::Header {
        rpc::Header { hash: self.hash, inner: self.block.header.clone(), total_difficulty: None, size: None }
    }

    pub fn block(&self, with_bodies: bool) -> rpc::Block {
        let Block { header, transactions, deposits, .. } = self.block;
        let withdrawals = Some(deposits.clone().into());
        let body = BlockBody {
            transactions: transactions.iter().map(|each| each.envelope()).collect(),
            ommers: vec![],
            withdrawals: withdrawals.clone(),
        };
        let size = body.into_block(header.clone()).length();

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
            transaction_index: Some(index as u64),
            effective_gas_price: Some(envelope.effective_gas_price(header.base_fee_per_gas)),
            inner: Recovered::new_unchecked(envelope, executed.sender),
        }
    }

    pub fn receipt(&self, index: usize) -> Value {
        let (header, executed) = (&self.block.header, &self.block.transactions[index]);
        let envelope = executed.envelope();
        let mut logs = self.logs_of(index).into_iter();
        let mut receipt = json!(rpc::TransactionReceipt {
            inner: executed.receipt(envelope.tx_type()).map_logs(|_| logs.next()),
            transaction_hash: executed.hash(),
            transaction_index: Some(index as u64),
            block_hash: Some(self.hash),
            block_number: Some(header.number),
            gas_used: executed.gas_used,
            effective_gas_price: envelope.effective_gas_price(header.base_fee_per_gas),
            blob_gas_used: None,
            blob_gas_price: None,
            from: executed.sender,
            to: envelope.to(),
            contract_address: envelope.is_create().then(|| executed.sender.create(envelope.nonce())),
        });
        receipt["l1Fee"] = json!(executed.l1_fee);
        receipt
    }

    pub fn logs(&self) -> impl Iterator<Item = rpc::Log> {
        (0..self.block.transactions.len()).flat_map(|index| self.logs_of(index))
    }

    fn logs_of(&self, index: usize) -> Vec<rpc::Log> {
        let Block { header, transactions, .. } = self.block;
        let first_index: usize = transactions[..index].iter().map(|each| each.logs.len()).sum();
        let transaction_hash = transactions[index].hash();
        let numbered = transactions[index].logs.iter().zip(first_index as u64..);
        numbered
            .map(|(log, log_index)| rpc::Log {
                inner: log.clone(),
                block_hash: Some(self.hash),
                block_number: Some(header.number),
                block_timestamp: Some(header.timestamp),
                transaction_hash: Some(transaction_hash),
                transaction_index: Some(index as u64),
                log_index: Some(log_index),
                removed: false,
            })
            .collect()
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
