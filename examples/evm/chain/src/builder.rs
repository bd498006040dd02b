//! Makes a block from transactions and deposits. It writes nothing: the finished block lists its changes.

use crate::block::{Block, Executed};
use crate::config::Config;
use crate::state::State;
use crate::storage::{Key, Storage, StorageError};
use crate::transaction::{Refusal, Transaction};
use crate::withdrawal::{self, RESEND_FEE, WEI_PER_MUTEZ};
use crate::{evm, limits};
use alloy_consensus::proofs::{calculate_receipt_root, calculate_withdrawals_root, ordered_trie_root_with_encoder};
use alloy_consensus::{Header, ReceiptEnvelope};
use alloy_eips::eip4895;
use alloy_primitives::{Address, B256, Bloom, U256, keccak256};

const GWEI_PER_MUTEZ: u64 = 1000;

pub struct Builder<'a> {
    config: &'a Config,
    state: State<'a>,
    header: Header,
    transactions: Vec<Executed>,
    receipts: Vec<ReceiptEnvelope>,
    deposits: Vec<eip4895::Withdrawal>,
    execution_gas: u64,
    precompile_gas: u64,
    /// A hash of the parent, and of each deposit and transaction since.
    inputs: B256,
}

/// Begins the block after `parent` in `state`, and returns as much of its header as a transaction can see.
pub fn begin_block(state: &mut State, config: &Config, parent: &Header) -> Result<Header, StorageError> {
    let parent_hash = parent.hash_slow();
    state.set(Key::block_hash(parent.number), parent_hash)?;
    Ok(Header {
        parent_hash,
        number: parent.number + 1,
        timestamp: parent.timestamp,
        state_root: parent.state_root,
        mix_hash: parent_hash,
        ..Block::genesis(config).header
    })
}

impl<'a> Builder<'a> {
    pub fn new(storage: &'a dyn Storage, config: &'a Config, parent: &Header) -> Result<Self, StorageError> {
        let mut state = State::new(storage);
        let header = begin_block(&mut state, config, parent)?;
        Ok(Self {
            config,
            state,
            inputs: header.parent_hash,
            header,
            transactions: vec![],
            receipts: vec![],
            deposits: vec![],
            execution_gas: 0,
            precompile_gas: 0,
        })
    }

    /// Call it before the first transaction. The time never goes back.
    pub fn advance_time(&mut self, seconds: u64) {
        self.header.timestamp = self.header.timestamp.max(seconds);
    }

    /// What the next transaction would see.
    pub fn state_and_header(&mut self) -> (&mut State<'a>, &Header) {
        (&mut self.state, &self.header)
    }

    pub fn is_empty(&self) -> bool {
        self.transactions.is_empty() && self.deposits.is_empty()
    }

    /// Whether the heaviest transaction might not fit. A caller that stops here never has to put one back.
    pub fn is_full(&self) -> bool {
        self.header.gas_used + limits::TRANSACTION_GAS > limits::BLOCK_GAS
            || self.execution_gas + limits::TRANSACTION_GAS > limits::BLOCK_EXECUTION_GAS
            || self.precompile_gas + limits::TRANSACTION_PRECOMPILE_GAS > limits::BLOCK_PRECOMPILE_GAS
    }

    /// The seed of revm's hash maps depends on all that a transaction can read, so nobody can prepare colliding keys.
    fn reseed(&mut self, input: &[u8]) {
        self.inputs = keccak256([self.inputs.as_slice(), input].concat());
        foldhash::set_seed(U256::from_be_bytes(self.inputs.0).wrapping_to());
    }

    /// `index` counts the chain's deposits.
    pub fn deposit(&mut self, index: u64, receiver: Address, mutez: u64) -> Result<(), Refusal> {
        let gwei = mutez.checked_mul(GWEI_PER_MUTEZ).ok_or(Refusal("the deposit exceeds all tez that exist".into()))?;
        self.reseed(&[receiver.as_slice(), &mutez.to_be_bytes()].concat());
        self.state.credit(receiver, U256::from(mutez) * WEI_PER_MUTEZ)?;
        self.deposits.push(eip4895::Withdrawal { index, validator_index: 0, address: receiver, amount: gwei });
        Ok(())
    }

    /// A refused transaction changes nothing.
    pub fn execute(&mut self, transaction: Transaction) -> Result<(), Refusal> {
        let Transaction { sender, l1_fee, .. } = transaction;
        let account = self.state.account(sender)?;
        transaction.check_sender(&account)?;
        self.reseed(&transaction.raw);

        // The L1 fee comes first, or the transaction could spend it.
        self.state.debit(sender, l1_fee)?;
        let rules = evm::rules(self.config);
        let outcome = match evm::run(&mut self.state, self.config, rules, &self.header, transaction.to_env()) {
            Ok(outcome) => outcome,
            Err(refusal) => {
                self.state.set_account(sender, account)?;
                return Err(refusal);
            }
        };
        self.state.commit(outcome.accounts)?;

        // revm has paid the tip to the fee account, and burnt the base fee.
        let gas_used = outcome.result.tx_gas_used();
        let base_fee = U256::from(gas_used) * U256::from(self.config.base_fee);
        self.state.credit(self.config.fee_account, base_fee + l1_fee)?;
        self.header.gas_used += gas_used;
        self.execution_gas += gas_used.max(outcome.result.gas().total_gas_spent()).saturating_sub(21_000);
        self.precompile_gas += outcome.precompile_gas;

        let is_success = outcome.result.is_success();
        let logs = if is_success { outcome.result.into_logs() } else { vec![] };
        for request in logs.iter().filter_map(withdrawal::from_log) {
            if request.isResent {
                self.state.debit(withdrawal::ADDRESS, RESEND_FEE)?;
                self.state.credit(self.config.fee_account, RESEND_FEE)?;
            } else {
                self.state.debit(withdrawal::ADDRESS, request.mutez * WEI_PER_MUTEZ)?;
            }
        }

        let cumulative_gas_used = self.header.gas_used;
        let executed =
            Executed { raw: transaction.raw, sender, is_success, gas_used, cumulative_gas_used, l1_fee, logs };
        self.receipts.push(executed.receipt(transaction.envelope.tx_type()));
        self.transactions.push(executed);
        Ok(())
    }

    pub fn finish(self) -> Block {
        let Self { state, header, transactions, receipts, deposits, .. } = self;
        let changes = state.into_changes();
        let header = Header {
            // Tezos already commits to the whole storage, so a running hash replaces Ethereum's trie.
            state_root: keccak256([header.state_root.as_slice(), &alloy_rlp::encode(&changes)].concat()),
            transactions_root: ordered_trie_root_with_encoder(&transactions, |each, out| out.extend(&each.raw[..])),
            receipts_root: calculate_receipt_root(&receipts),
            withdrawals_root: Some(calculate_withdrawals_root(&deposits)),
            logs_bloom: receipts.iter().fold(Bloom::ZERO, |bloom, receipt| bloom | *receipt.logs_bloom()),
            ..header
        };
        Block { header, transactions, deposits, changes }
    }
}
