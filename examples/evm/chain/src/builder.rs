//! Makes a block from transactions and deposits. It writes nothing: the finished block lists its changes.

use crate::block::{Block, Executed};
use crate::config::{Config, WITHDRAWAL_FEE};
use crate::evm::{self, Job, Outcome};
use crate::fees::{Bill, Fees, Usage, Version};
use crate::forced::{self, Fate};
use crate::limits;
use crate::load::{Load, Resource};
use crate::receiver;
use crate::settings::Settings;
use crate::state::State;
use crate::storage::{Key, Storage, StorageError};
use crate::transaction::{Refusal, Transaction, recover_authorities};
use crate::withdrawal::{self, WEI_PER_MUTEZ};
use alloy_consensus::proofs::{calculate_receipt_root, calculate_withdrawals_root, ordered_trie_root_with_encoder};
use alloy_consensus::{Header, ReceiptEnvelope, Transaction as _};
use alloy_eips::eip4895;
use alloy_primitives::{Address, B256, Bloom, Bytes, Log, U256, keccak256};
use alloy_rlp::Encodable;
use revm::context::TxEnv;
use std::cmp::Ordering;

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
    /// The parts of `execution_gas` and of the transactions' bytes that raise prices. Forced transactions are in
    /// neither, because a fixed fee must not buy a price that doubles again and again.
    priced_gas: u64,
    priced_bytes: u64,
    /// It is not among the transactions, but changes the state. So it ends the block, or no trace could repeat the rest.
    has_refused_forced: bool,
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
            priced_gas: 0,
            priced_bytes: 0,
            has_refused_forced: false,
            inputs: parent_hash,
        })
    }

    /// Call it before the first transaction. The time never goes back.
    pub fn advance_time(&mut self, seconds: u64) {
        self.fees.drain(seconds.saturating_sub(self.header.timestamp));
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
        self.transactions.is_empty()
            && self.deposits.is_empty()
            && self.new_settings.is_none()
            && !self.has_refused_forced
    }

    /// Whether the heaviest transaction might not fit. A caller that stops here never has to put one back.
    pub fn is_full(&self) -> bool {
        self.has_refused_forced
            || self.gas + limits::TRANSACTION_GAS > limits::BLOCK_GAS
            || self.header.gas_used > limits::CHARGED_GAS
            || self.execution_gas + limits::TRANSACTION_GAS > limits::BLOCK_EXECUTION_GAS
            || self.precompile_gas + limits::TRANSACTION_PRECOMPILE_GAS > limits::BLOCK_PRECOMPILE_GAS
    }

    /// In gas, all that the block has computed, whether it raises prices or not.
    pub fn work(&self) -> u64 {
        /// Mostly for the signature.
        const BASE_GAS: u64 = 40_000;
        let refused = u64::from(self.has_refused_forced) * (limits::TRANSACTION_GAS + limits::FORCED_EXTRA_GAS);
        self.execution_gas + BASE_GAS * self.transactions.len() as u64 + refused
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

    /// Takes the tag of the L1 account that has signed a deposit.
    pub fn show_kind(&mut self, tag: u8) -> Result<(), StorageError> {
        receiver::show(&mut self.state, tag, self.fees.version)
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

        let mut withdrawals_max = usize::MAX;
        if fees.version == Version::Two {
            let spare = transaction.budget(fees, env.gas_price) - fees.l1_cost(transaction.raw.len(), 0);
            withdrawals_max = spare.checked_div(fees.withdrawal_fee()).unwrap_or(U256::MAX).saturating_to();
        }
        // revm takes only the fee for the execution's gas in advance, and the transaction must not spend the rest.
        self.state.debit(sender, self.reserve(transaction))?;
        let result = run(Job { withdrawals_max, ..self.job(env) });
        self.state.set_account(sender, account)?;
        Ok(result)
    }

    fn job(&mut self, transaction: TxEnv) -> Job<'_, 'a> {
        let Self { config, state, header, fees, .. } = self;
        let rules = evm::rules(config);
        Job { config, state, rules, header, fees, transaction, is_forced: false, withdrawals_max: usize::MAX }
    }

    /// The transaction as `force` runs it.
    pub fn forced_job(&mut self, transaction: &Transaction) -> Job<'_, 'a> {
        let mut env = transaction.to_env();
        recover_authorities(&mut env);
        (env.gas_price, env.gas_priority_fee) = (0, env.gas_priority_fee.map(|_| 0));
        Job { is_forced: true, ..self.job(env) }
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
        let mut outcome = self.try_out(&transaction, |job| job.run())??;
        self.state.commit(std::mem::take(&mut outcome.accounts))?;

        let extra_gas = outcome.billed_extra_gas(self.fees.version).min(transaction.envelope.gas_limit());
        let usage = Usage {
            gas: outcome.result.tx_gas_used().max(extra_gas),
            bytes: transaction.raw.len(),
            withdrawals: self.fees.billed_withdrawals(transaction.is_direct(), withdrawal::count(logs(&outcome))),
        };
        let Bill { gas_used, l1_fee, .. } = self.charge(&transaction, usage, outcome.paid_gas)?;
        let extra_load = self.fees.version.extra_gas_load(outcome.extra_gas.used);
        self.priced_gas += execution_gas(&outcome) - outcome.extra_gas.used + extra_load;
        self.priced_bytes += usage.bytes as u64;
        let price = self.fees.withdrawal_price(transaction.is_direct(), false);
        Ok(self.add(transaction, outcome, price, gas_used, l1_fee)?)
    }

    /// Runs a transaction whose fee a deposit has paid, and records its fate. Without that fee it changes nothing.
    pub fn force(&mut self, raw: Bytes) -> Result<Fate, Refusal> {
        let hash = keccak256(&raw);
        let address = forced::fee_address(hash);
        if self.fees.version < Version::Three || self.state.account(address)?.balance < forced::FEE {
            return Err(Refusal(format!("no deposit has paid the fee of forced transaction {hash}")));
        }
        self.reseed(&raw);
        let (fate, text) = match self.try_forced(raw)? {
            Ok((transaction, mut outcome)) => {
                self.state.commit(std::mem::take(&mut outcome.accounts))?;
                if withdrawal::count(logs(&outcome)) > 0 {
                    self.state.credit(self.config.fee_account, U256::from(WITHDRAWAL_FEE) * WEI_PER_MUTEZ)?;
                }
                let (fate, gas_used) = (forced::fate_of(&outcome.result), outcome.result.tx_gas_used());
                let price = self.fees.withdrawal_price(transaction.is_direct(), true);
                self.add(transaction, outcome, price, gas_used, U256::ZERO)?;
                fate
            }
            Err(refused) => {
                self.has_refused_forced = true;
                refused
            }
        };
        // No code can run at that address, so the fee is still there.
        self.state.debit(address, forced::FEE)?;
        forced::record(&mut self.state, hash, self.header.number, fate, &text)?;
        Ok(fate)
    }

    /// Changes nothing.
    fn try_forced(&mut self, raw: Bytes) -> Result<Result<(Transaction, Outcome), (Fate, String)>, StorageError> {
        let refuse = |fate| Err((fate, String::new()));
        let Ok(transaction) = Transaction::decode(raw, self.config) else { return Ok(refuse(Fate::Invalid)) };
        let account = self.state.account(transaction.sender)?;
        Ok(match transaction.nonce().cmp(&account.nonce) {
            Ordering::Less => Err((Fate::NonceTooLow, account.nonce.to_string())),
            Ordering::Greater => Err((Fate::NonceTooHigh, account.nonce.to_string())),
            Ordering::Equal if account.balance < transaction.envelope.value() => refuse(Fate::LacksValue),
            Ordering::Equal => match self.forced_job(&transaction).run() {
                Ok(outcome) if outcome.extra_gas.is_exceeded() => refuse(Fate::TooSlow),
                Ok(outcome) => Ok((transaction, outcome)),
                Err(_) => refuse(Fate::Invalid),
            },
        })
    }

    /// Settles the withdrawals of a transaction that has run and paid, and lists it in the block.
    fn add(
        &mut self,
        transaction: Transaction,
        outcome: Outcome,
        price: withdrawal::Price,
        gas_used: u64,
        l1_fee: U256,
    ) -> Result<(), StorageError> {
        let earned = withdrawal::settle(&mut self.state, logs(&outcome), price)?;
        self.state.credit(self.config.fee_account, earned)?;
        self.header.gas_used += gas_used;
        self.gas += outcome.result.tx_gas_used();
        self.execution_gas += execution_gas(&outcome);
        self.precompile_gas += outcome.precompile_gas;

        let Transaction { raw, envelope, sender } = transaction;
        let (is_success, cumulative_gas_used) = (outcome.result.is_success(), self.header.gas_used);
        let logs = if is_success { outcome.result.into_logs() } else { vec![] };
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

        fees.load.add(Resource::Computation, self.priced_gas);
        fees.load.add(Resource::L1Bytes, self.priced_bytes);
        add_sizes(&mut fees.load, &block);
        if let Some(settings) = self.new_settings {
            fees.settings = settings;
            fees.load.restart(settings.rates());
        }
        fees.record(&mut block.header);
        block
    }
}

fn logs(outcome: &Outcome) -> &[Log] {
    if outcome.result.is_success() { outcome.result.logs() } else { &[] }
}

fn execution_gas(outcome: &Outcome) -> u64 {
    outcome.computation.saturating_sub(21_000)
}

fn add_sizes(load: &mut Load, block: &Block) {
    load.add(Resource::BlockBytes, block.length() as u64);
    for executed in &block.transactions {
        load.add(Resource::Withdrawals, withdrawal::count(&executed.logs) as u64);
    }
    for change in block.changes.iter().filter(|change| change.old.iter().all(|byte| *byte == 0)) {
        let code_bytes = if matches!(change.key, Key::Code(_)) { change.new.len() } else { 0 };
        load.add(Resource::NewStateBytes, (KEY_BYTES + code_bytes) as u64);
    }
}
