//! Makes a block from transactions and deposits. It writes nothing: the finished block lists its changes.

use crate::block::{Block, Executed};
use crate::config::Config;
use crate::evm::{self, Job};
use crate::fees::{Bill, Fees, Usage, Version};
use crate::limits;
use crate::load::{Load, Resource};
use crate::settings::Settings;
use crate::state::State;
use crate::storage::{Key, Storage, StorageError};
use crate::transaction::{Refusal, Transaction, recover_authorities};
use crate::withdrawal::{self, RESEND_FEE, WEI_PER_MUTEZ};
use alloy_consensus::proofs::{calculate_receipt_root, calculate_withdrawals_root, ordered_trie_root_with_encoder};
use alloy_consensus::{Header, ReceiptEnvelope, Transaction as _};
use alloy_eips::eip4895;
use alloy_primitives::{Address, B256, Bloom, U256, keccak256};
use alloy_rlp::Encodable;

const GWEI_PER_MUTEZ: u64 = 1000;

/// What a new key counts as state, besides any code: about its path and its value.
const KEY_BYTES: usize = 128;

pub struct Builder<'a> {
    config: &'a Config,
    state: State<'a>,
    header: Header,
    /// They hold for the whole block.
    fees: Fees,
    /// From the next block on.
    new_settings: Option<Settings>,
    transactions: Vec<Executed>,
    receipts: Vec<ReceiptEnvelope>,
    deposits: Vec<eip4895::Withdrawal>,
    /// As Ethereum counts it.
    gas: u64,
    execution_gas: u64,
    precompile_gas: u64,
    /// A hash of the parent, and of each deposit and transaction since.
    inputs: B256,
}

impl<'a> Builder<'a> {
    pub fn new(
        storage: &'a dyn Storage,
        config: &'a Config,
        parent: &Header,
        version: Version,
    ) -> Result<Self, StorageError> {
        let (mut state, parent_hash) = (State::new(storage), parent.hash_slow());
        state.set(Key::block_hash(parent.number), parent_hash)?;
        let fees = Fees::after(parent, config, version, parent.timestamp);
        let mut header = Header {
            parent_hash,
            number: parent.number + 1,
            timestamp: parent.timestamp,
            state_root: parent.state_root,
            mix_hash: parent_hash,
            base_fee_per_gas: Some(fees.base_fee()),
            ..Block::genesis(config).header
        };
        fees.record(&mut header);
        Ok(Self {
            config,
            state,
            header,
            fees,
            new_settings: None,
            transactions: vec![],
            receipts: vec![],
            deposits: vec![],
            gas: 0,
            execution_gas: 0,
            precompile_gas: 0,
            inputs: parent_hash,
        })
    }

    /// Call it before the first transaction. The time never goes back.
    pub fn advance_time(&mut self, seconds: u64) {
        self.fees.load.drain(seconds.saturating_sub(self.header.timestamp));
        self.header.timestamp = self.header.timestamp.max(seconds);
        self.header.base_fee_per_gas = Some(self.fees.base_fee());
    }

    /// As much of it as a transaction can see.
    pub fn header(&self) -> &Header {
        &self.header
    }

    pub fn state(&mut self) -> &mut State<'a> {
        &mut self.state
    }

    /// For a simulation in this block.
    pub fn into_parts(self) -> (State<'a>, Header, Fees) {
        (self.state, self.header, self.fees)
    }

    pub fn is_empty(&self) -> bool {
        self.transactions.is_empty() && self.deposits.is_empty() && self.new_settings.is_none()
    }

    /// Whether the heaviest transaction might not fit. A caller that stops here never has to put one back.
    pub fn is_full(&self) -> bool {
        self.gas + limits::TRANSACTION_GAS > limits::BLOCK_GAS
            || self.header.gas_used > limits::CHARGED_GAS
            || self.execution_gas + limits::TRANSACTION_GAS > limits::BLOCK_EXECUTION_GAS
            || self.precompile_gas + limits::TRANSACTION_PRECOMPILE_GAS > limits::BLOCK_PRECOMPILE_GAS
    }

    pub fn change_settings(&mut self, settings: Settings) -> Result<(), Refusal> {
        settings.check_bounds().map_err(Refusal)?;
        self.new_settings = Some(settings);
        Ok(())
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

    /// Gives the transaction to `run` as it would run next, and changes nothing.
    pub fn try_out<T>(&mut self, transaction: &Transaction, run: impl FnOnce(Job) -> T) -> Result<T, Refusal> {
        let (sender, fees) = (transaction.sender, &self.fees);
        let account = self.state.account(sender)?;
        transaction.check_fees(fees)?;
        transaction.check_sender(&account, fees)?;
        let (nonce, next) = (transaction.nonce(), account.nonce);
        if nonce > next {
            return Err(Refusal(format!("nonce too high: address {sender}, tx: {nonce} state: {next}")));
        }
        let mut env = transaction.to_env();
        recover_authorities(&mut env);
        // `check_sender` has checked the balance for the highest price. revm must not do that again after the debit below.
        env.gas_price = transaction.price(fees);
        env.gas_priority_fee = env.gas_priority_fee.map(|tip| tip.min(env.gas_price));

        let for_withdrawals = transaction.budget(fees, env.gas_price) - fees.l1_cost(transaction.raw.len(), 0);
        let withdrawals_max = for_withdrawals.checked_div(fees.l1_cost(0, 1)).unwrap_or(U256::MAX).saturating_to();
        // revm takes only the fee for the execution's gas in advance, and the transaction must not spend the rest.
        self.state.debit(sender, self.reserve(transaction))?;
        let (config, state, header) = (self.config, &mut self.state, &self.header);
        let result = run(Job { config, state, rules: evm::rules(config), header, transaction: env, withdrawals_max });
        self.state.set_account(sender, account)?;
        Ok(result)
    }

    /// The part of a transaction's budget that revm does not know of.
    fn reserve(&self, transaction: &Transaction) -> U256 {
        let price = transaction.price(&self.fees);
        let gas = transaction.envelope.gas_limit().min(limits::TRANSACTION_GAS);
        transaction.budget(&self.fees, price) - U256::from(gas) * U256::from(price)
    }

    /// Takes the state in which revm has charged `paid_gas`, and given its tip to the fee account.
    fn charge(&mut self, transaction: &Transaction, usage: Usage, paid_gas: u64) -> Result<Bill, StorageError> {
        let price = transaction.price(&self.fees);
        let bill = self.fees.bill(usage, transaction.envelope.gas_limit(), price);
        let total = U256::from(bill.gas_used) * U256::from(price) + bill.l1_fee;
        self.state.credit(transaction.sender, self.reserve(transaction) + U256::from(paid_gas) * U256::from(price))?;
        self.state.debit(transaction.sender, total)?;
        self.state.credit(self.config.fee_account, total - bill.burnt)?;
        let tip = price - u128::from(self.fees.base_fee());
        self.state.debit(self.config.fee_account, U256::from(paid_gas) * U256::from(tip))?;
        Ok(bill)
    }

    /// A refused transaction changes nothing.
    pub fn execute(&mut self, transaction: Transaction) -> Result<(), Refusal> {
        self.reseed(&transaction.raw);
        let outcome = self.try_out(&transaction, |job| job.run())??;
        self.state.commit(outcome.accounts)?;

        let (is_success, gas) = (outcome.result.is_success(), outcome.result.tx_gas_used());
        let logs = if is_success { outcome.result.into_logs() } else { vec![] };
        let usage = Usage { gas, bytes: transaction.raw.len(), withdrawals: withdrawal::count(&logs) };
        let Bill { gas_used, l1_fee, .. } = self.charge(&transaction, usage, outcome.paid_gas)?;
        self.header.gas_used += gas_used;
        self.gas += gas;
        self.execution_gas += outcome.computation.saturating_sub(21_000);
        self.precompile_gas += outcome.precompile_gas;

        for request in logs.iter().filter_map(withdrawal::from_log) {
            if request.isResent {
                self.state.debit(withdrawal::ADDRESS, RESEND_FEE)?;
                self.state.credit(self.config.fee_account, RESEND_FEE)?;
            } else {
                self.state.debit(withdrawal::ADDRESS, request.mutez * WEI_PER_MUTEZ)?;
            }
        }

        let Transaction { raw, envelope, sender } = transaction;
        let cumulative_gas_used = self.header.gas_used;
        let executed = Executed { raw, sender, is_success, gas_used, cumulative_gas_used, l1_fee, logs };
        self.receipts.push(executed.receipt(envelope.tx_type()));
        self.transactions.push(executed);
        Ok(())
    }

    pub fn finish(self) -> Block {
        let Self { state, header, mut fees, transactions, receipts, deposits, .. } = self;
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
        let mut block = Block { header, transactions, deposits, changes };

        fees.load.add(Resource::Computation, self.execution_gas);
        add_sizes(&mut fees.load, &block);
        if let Some(settings) = self.new_settings {
            fees.settings = settings;
            fees.load.restart(settings.rates());
        }
        fees.record(&mut block.header);
        block
    }
}

fn add_sizes(load: &mut Load, block: &Block) {
    load.add(Resource::BlockBytes, block.length() as u64);
    for executed in &block.transactions {
        load.add(Resource::L1Bytes, executed.raw.len() as u64);
        load.add(Resource::Withdrawals, withdrawal::count(&executed.logs) as u64);
    }
    for change in block.changes.iter().filter(|change| change.old.iter().all(|byte| *byte == 0)) {
        let code_bytes = if matches!(change.key, Key::Code(_)) { change.new.len() } else { 0 };
        load.add(Resource::NewStateBytes, (KEY_BYTES + code_bytes) as u64);
    }
}
