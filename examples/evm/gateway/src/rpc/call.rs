//! `eth_call`, `eth_estimateGas` and `eth_createAccessList`. They run the kernel's code for a transaction, and keep none
//! of its changes.

use super::caller::Budget;
use super::trace::Subject;
use super::{Answer, Args, Caller, blocks};
use crate::clients::Work;
use crate::error::{Code, Error, Result};
use crate::history::WholeState;
use crate::prices;
use crate::state::StateAt;
use alloy_consensus::Header;
use alloy_eips::BlockId;
use alloy_primitives::{Address, B256, Bytes, TxKind, U64, U256, keccak256};
use alloy_rlp::Encodable;
use alloy_rpc_types_eth::state::StateOverride;
use alloy_rpc_types_eth::{AccessListResult, BlockOverrides, TransactionRequest};
use alloy_sol_types::{Panic, Revert, SolError};
use evm_chain::builder::Builder;
use evm_chain::config::Config;
use evm_chain::evm::Job;
use evm_chain::fees::{Fees, Version};
use evm_chain::load::{PERIOD_SECONDS, Resource, WITHDRAWALS_PER_SECOND};
use evm_chain::state::State;
use evm_chain::storage::{Account, Key, Storage, StorageError};
use evm_chain::{evm, limits, transaction, withdrawal};
use revm::context::result::{ExecutionResult, HaltReason};
use revm::context::{Transaction as _, TxEnv};
use revm::context_interface::either::Either;
use revm_inspectors::access_list::AccessListInspector;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;

/// Without a complete base, a simulation can read thousands of keys from a slow sequencer. The limit is geth's.
/// Unit tests get an hour, so that they pass on a slow machine.
const TIMEOUT: Duration = Duration::from_secs(if cfg!(test) { 3600 } else { 5 });

/// Of the state. Each key counts with `KEY_BYTES` more, and code twice, because revm keeps a copy.
const READ_BYTES: usize = 64 << 20;
const KEY_BYTES: usize = 256;

/// A call may use a whole block's gas. An estimate is for a transaction, and has that limit.
const CALL_GAS: u64 = limits::BLOCK_GAS;

/// An estimate may exceed the least gas by this fraction, which saves most rounds of the search.
const ESTIMATE_TOLERANCE: u64 = 64;

pub async fn call(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let request = Request::new(&args, args.optional(2)?, args.optional(3)?)?;
    simulate(caller, request, |caller, simulation| match simulation.run(u64::MAX)? {
        ExecutionResult::Success { output, .. } => caller.answer(output.into_data()),
        failure => Err(to_error(failure)),
    })
    .await
}

pub async fn estimate_gas(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let mut request = Request::new(&args, args.optional(2)?, args.optional(3)?)?;
    // The newest block of an idle chain can be old, and the transaction will see the present time.
    request.in_next_block |= request.block.is_none_or(|block| block.is_latest());
    // As in geth, a limit that no transaction can have stands for none.
    request.transaction.gas = request.transaction.gas.filter(|gas| *gas >= 21_000);
    simulate(caller, request, |caller, simulation| caller.answer(U64::from(simulation.estimate()?))).await
}

pub async fn access_list(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    simulate(caller, Request::new(&args, args.optional(2)?, None)?, |caller, simulation| {
        let mut inspector = AccessListInspector::new(simulation.transaction.access_list.clone());
        simulation.subject(u64::MAX)?.inspect(&mut inspector)?;
        let access_list = inspector.into_access_list();
        simulation.transaction.access_list = access_list.clone();
        let result = simulation.run(u64::MAX)?;
        let gas_used = U256::from(result.tx_gas_used());
        let error = (!result.is_success()).then(|| to_error(result).message);
        caller.answer(AccessListResult { access_list, gas_used, error })
    })
    .await
}

/// Of a signed transaction's execution, if it were the first in the next block.
pub async fn gas_used(caller: &Arc<Caller>, signed: &transaction::Transaction) -> Result<u64> {
    let request = TransactionRequest::from_transaction_with_sender(signed.envelope.clone(), signed.sender);
    let state = blocks::state(caller, None).await?;
    let (turn, caller) = (caller.turn(Work::Job).await, caller.clone());
    tokio::task::spawn_blocking(move || {
        let _turn = turn;
        Overridden::serve(&caller, state, StateOverride::default(), |storage| {
            let mut simulation = Simulation::new(&caller.gateway.config, storage, request, true)?;
            Ok(simulation.run(limits::TRANSACTION_GAS)?.tx_gas_used())
        })
    })
    .await?
}

pub struct Request {
    transaction: TransactionRequest,
    block: Option<BlockId>,
    in_next_block: bool,
    overrides: StateOverride,
}

impl Request {
    /// The first two arguments are the transaction and the block.
    pub fn new(args: &Args, state: Option<StateOverride>, block: Option<BlockOverrides>) -> Result<Box<Self>> {
        if block.is_some_and(|changed| changed != BlockOverrides::default()) {
            return Err(Code::InvalidParams.error("block overrides are not supported"));
        }
        let (transaction, block) = (args.required(0)?, args.optional(1)?);
        let in_next_block = block == Some(BlockId::pending());
        Ok(Box::new(Self { transaction, block, in_next_block, overrides: state.unwrap_or_default() }))
    }
}

pub async fn simulate(
    caller: &Arc<Caller>,
    request: Box<Request>,
    job: impl FnOnce(&Caller, &mut Simulation) -> Result<Answer> + Send + 'static,
) -> Result<Answer> {
    let state = blocks::state(caller, request.block).await?;
    let simulated = caller.spawn(Work::Job, move |caller| {
        let Request { transaction, in_next_block, overrides, .. } = *request;
        Overridden::serve(caller, state, overrides, |storage| {
            job(caller, &mut Simulation::new(&caller.gateway.config, storage, transaction, in_next_block)?)
        })
    });
    simulated.await
}

/// A block's state with a request's overrides. revm cannot wait asynchronously, so a read blocks the thread.
pub struct Overridden {
    state: StateAt,
    whole: Option<WholeState>,
    /// Of a next block.
    seconds: u64,
    overrides: StateOverride,
    budget: Budget,
    /// Why a read failed. revm would return only the message, without the code.
    failure: Cell<Option<Error>>,
}

impl Overridden {
    pub fn serve<T>(
        caller: &Caller,
        state: StateAt,
        overrides: StateOverride,
        job: impl FnOnce(&Self) -> Result<T>,
    ) -> Result<T> {
        let budget = Budget::new(caller, TIMEOUT, READ_BYTES);
        let (whole, seconds) = (state.whole()?, prices::seconds_now(&caller.gateway));
        let storage = Self { state, whole, seconds, overrides, budget, failure: Cell::new(None) };
        let result = job(&storage);
        storage.failure.take().map_or(result, Err)
    }

    fn value(&self, key: Key) -> Result<Bytes> {
        if let Key::Slot(address, slot) = key
            && let Some(changed) = self.overrides.get(&address)
        {
            // `state` replaces all slots, and `stateDiff` only those that it names.
            if let Some(slots) = &changed.state {
                return Ok(slots.get(&slot).copied().unwrap_or(B256::ZERO).into());
            }
            if let Some(value) = changed.state_diff.as_ref().and_then(|slots| slots.get(&slot)) {
                return Ok((*value).into());
            }
        }
        match &self.whole {
            Some(whole) => whole.read(key),
            None => Handle::current().block_on(self.state.read(key)),
        }
    }

    fn apply_to_accounts(&self, state: &mut State) -> Result<()> {
        for (&address, changed) in &self.overrides {
            if changed.state.is_some() && changed.state_diff.is_some() {
                return Err(Code::Default.error(format!("account {address} has both 'state' and 'stateDiff'")));
            }
            if changed.move_precompile_to.is_some() {
                return Err(Code::InvalidParams.error("movePrecompileToAddress is not supported"));
            }
            let old = state.account(address)?;
            let mut code_hash = old.code_hash.unwrap_or_default();
            if let Some(code) = &changed.code {
                code_hash = keccak256(code);
                state.set(Key::Code(code_hash), code.clone())?;
            }
            let (balance, nonce) = (changed.balance.unwrap_or(old.balance), changed.nonce.unwrap_or(old.nonce));
            state.set_account(address, Account::new(balance, nonce, code_hash))?;
        }
        Ok(())
    }
}

impl Storage for Overridden {
    fn read(&self, key: Key) -> std::result::Result<Bytes, StorageError> {
        let counted = |value: Bytes| self.budget.spend(KEY_BYTES + 2 * value.len()).map(|()| value);
        self.value(key).and_then(counted).map_err(|error| {
            let message = error.message.clone();
            self.failure.set(Some(error));
            StorageError(message)
        })
    }

    fn is_known_zero(&self, address: Address, slot: B256) -> bool {
        self.overrides.get(&address).is_none_or(|changed| changed.state.is_none() && changed.state_diff.is_none())
            && self.whole.as_ref().is_some_and(|whole| whole.is_unwritten(Key::Slot(address, slot)))
    }
}

pub struct Simulation<'a> {
    config: &'a Config,
    budget: &'a Budget,
    state: State<'a>,
    header: Header,
    fees: Fees,
    /// With the most gas that the request and the sender's balance allow.
    transaction: TxEnv,
}

impl<'a> Simulation<'a> {
    fn new(config: &'a Config, storage: &'a Overridden, request: TransactionRequest, is_next: bool) -> Result<Self> {
        let chosen = &storage.state.header;
        let (mut state, mut header, fees) = if is_next {
            let mut builder = Builder::new(storage, config, chosen, Version::of(chosen))?;
            builder.advance_time(storage.seconds);
            builder.into_parts()
        } else {
            (State::new(storage), chosen.clone(), Fees::recorded(chosen, config))
        };
        storage.apply_to_accounts(&mut state)?;

        let has_gas = request.gas.is_some();
        let mut transaction = to_env(request, config)?;
        transaction::check_type(transaction.tx_type, fees.version)?;
        if transaction.gas_price == 0 {
            // As in geth, a call without a price pays no fee.
            header.base_fee_per_gas = Some(0);
        } else if !has_gas {
            let spare = state.account(transaction.caller)?.balance.saturating_sub(transaction.value);
            let affordable: u64 = (spare / U256::from(transaction.gas_price)).saturating_to();
            // With less than the cheapest transaction's gas, the error should be about the balance.
            transaction.gas_limit = affordable.clamp(21_000, transaction.gas_limit);
        }
        let mut simulation = Self { config, budget: &storage.budget, state, header, fees, transaction };
        // The check of the gas bounds the number of authorizations.
        simulation.subject(u64::MAX)?;
        transaction::recover_authorities(&mut simulation.transaction);
        if simulation.is_direct() && simulation.run(u64::MAX)?.is_success() {
            simulation.check_l1_cost()?;
        }
        Ok(simulation)
    }

    fn is_direct(&self) -> bool {
        self.transaction.kind == withdrawal::ADDRESS.into()
    }

    /// The kernel refuses a transaction whose sender cannot pay this cost besides the value.
    fn check_l1_cost(&mut self) -> Result<()> {
        let (sender, value) = (self.transaction.caller, self.transaction.value);
        let cost = self.fees.l1_cost(signed_size(&self.transaction), self.is_direct().into());
        let (have, want) = (self.state.account(sender)?.balance, value.saturating_add(cost));
        if have >= want || self.fees.version == Version::One {
            return Ok(());
        }
        Err(Code::Default.error(format!(
            "insufficient funds for gas * price + value: address {sender} have {have} want {want}, \
             of which {cost} are fees on L1"
        )))
    }

    fn run(&mut self, gas_limit: u64) -> Result<ExecutionResult> {
        Ok(self.subject(gas_limit)?.run()?.result)
    }

    /// With that gas, or with the request's if that is less.
    pub fn subject(&mut self, gas_limit: u64) -> Result<Subject<'_, 'a>> {
        let gas_limit = gas_limit.min(self.transaction.gas_limit);
        self.budget.spend(0)?;
        let capped = TxEnv { gas_limit: gas_limit.min(limits::TRANSACTION_GAS), ..self.transaction.clone() };
        transaction::check_price(capped.gas_price, self.header.base_fee_per_gas.unwrap_or(0))?;
        transaction::check_gas(&capped)?;
        let transaction = TxEnv { gas_limit, ..capped };
        let mut rules = evm::rules(self.config);
        rules.tx_gas_limit_cap = Some(CALL_GAS);
        rules.disable_nonce_check = true;
        // The sender may be a contract.
        rules.disable_eip3607 = true;
        let Self { config, state, header, fees, .. } = self;
        Ok(Subject(Job {
            config,
            state,
            rules,
            header,
            fees,
            transaction,
            is_forced: false,
            withdrawals_max: usize::MAX,
        }))
    }

    /// The gas limit that pays for the execution, its extra gas, and the costs on L1. The execution gets the gas for
    /// those too, and can act on it. So the answer is always a limit with which a run has succeeded.
    fn estimate(&mut self) -> Result<u64> {
        let mut enough = self.transaction.gas_limit.min(limits::TRANSACTION_GAS);
        let outcome = self.subject(enough)?.run()?;
        let extra_gas = outcome.billed_extra_gas(self.fees.version);
        let (spent, withdrawals) = match outcome.result {
            ExecutionResult::Success { gas, logs, .. } => (
                gas.total_gas_spent().max(gas.tx_gas_used()),
                self.fees.billed_withdrawals(self.is_direct(), withdrawal::count(&logs)),
            ),
            ExecutionResult::Halt { reason: HaltReason::OutOfGas(_), .. } => {
                return Err(Code::Default.error(format!("gas required exceeds allowance ({enough})")));
            }
            failure => return Err(to_error(failure)),
        };
        let least = spent.max(extra_gas).max(self.l1_gas(withdrawals)?);
        let mut too_little = least.min(limits::TRANSACTION_GAS);
        if too_little == enough {
            return Ok(least);
        }
        self.transaction.gas_limit = enough.max(too_little);
        match self.run(too_little)? {
            ExecutionResult::Success { .. } => return Ok(least),
            failure if too_little > enough => return Err(to_error(failure)),
            _ => {}
        }
        // A call passes on only 63/64 of its gas (EIP-150), so a transaction can need more than it spends.
        while enough - too_little > enough / ESTIMATE_TOLERANCE {
            let gas = too_little.midpoint(enough).min(2 * too_little);
            if self.run(gas)?.is_success() {
                enough = gas;
            } else {
                too_little = gas;
            }
        }
        Ok(enough)
    }

    /// The gas that pays the costs on L1, with that many withdrawals.
    fn l1_gas(&mut self, withdrawals: usize) -> Result<u64> {
        if self.fees.version == Version::One {
            return Ok(0);
        }
        if self.transaction.gas_price > 0 {
            self.check_l1_cost()?;
        }
        // Until the transaction runs, more withdrawals may come. A direct one then waits, but in version 2 a contract's
        // would fail.
        let mut fees = self.fees;
        let periods = if self.is_direct() { 1 } else { 2 };
        fees.load.add(Resource::Withdrawals, periods * PERIOD_SECONDS * WITHDRAWALS_PER_SECOND);
        // The base fee may fall by half.
        let base_fee = u128::from(fees.settings.base_fee.max(fees.base_fee() / 2));
        let price = base_fee.max(self.transaction.effective_gas_price(base_fee));
        let gas = fees.l1_cost(signed_size(&self.transaction), withdrawals).div_ceil(U256::from(price.max(1)));
        Ok(gas.saturating_to::<u64>().min(limits::CHARGED_GAS))
    }
}

/// The most bytes that the transaction can have once it is signed. A wallet that sends a whole balance estimates with
/// another value, and chooses the nonce and the prices later.
fn signed_size(transaction: &TxEnv) -> usize {
    /// The type, the length, the nonce, two prices, the gas, the receiver, the value and the signature.
    const FIELD_BYTES: usize = 1 + 4 + 5 + 2 * 9 + 8 + 21 + 13 + 67;
    /// With the length of their list.
    const AUTHORIZATION_BYTES: usize = 4 + 2 + 9 + 21 + 9 + 67;
    let TxEnv { chain_id, data, access_list, authorization_list, .. } = transaction;
    let lists = access_list.length() + authorization_list.len() * AUTHORIZATION_BYTES;
    FIELD_BYTES + chain_id.unwrap_or(0).length() + data.length() + lists
}

fn to_env(request: TransactionRequest, config: &Config) -> Result<TxEnv> {
    let refuse = |message: String| Err(Code::Default.error(message));
    if request.blob_versioned_hashes.is_some_and(|hashes| !hashes.is_empty()) {
        return refuse("transaction type not supported: expected type 0, 1, 2 or 4".into());
    }
    if request.gas_price.is_some() && request.max_fee_per_gas.or(request.max_priority_fee_per_gas).is_some() {
        return refuse("both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified".into());
    }
    if let Some(id) = request.chain_id.filter(|id| *id != config.chain_id) {
        return refuse(format!("chainId does not match node's (have={id}, want={})", config.chain_id));
    }
    let data = request.input.try_into_unique_input().map_err(|error| Code::Default.error(error.to_string()))?;

    // Type 2 can express types 0 and 1.
    let tx_type = if request.authorization_list.is_some() { 4 } else { 2 };
    let gas_price = request.gas_price.or(request.max_fee_per_gas).unwrap_or(0);
    let tip = request.gas_price.or(request.max_priority_fee_per_gas).unwrap_or(0);
    Ok(TxEnv {
        tx_type,
        caller: request.from.unwrap_or_default(),
        gas_limit: request.gas.unwrap_or(u64::MAX).min(CALL_GAS),
        gas_price,
        gas_priority_fee: Some(tip.min(gas_price)),
        kind: request.to.unwrap_or(TxKind::Create),
        value: request.value.unwrap_or_default(),
        data: data.unwrap_or_default(),
        chain_id: Some(config.chain_id),
        access_list: request.access_list.unwrap_or_default(),
        authorization_list: request.authorization_list.into_iter().flatten().map(Either::Left).collect(),
        ..TxEnv::default()
    })
}

fn to_error(failure: ExecutionResult) -> Error {
    if let ExecutionResult::Halt { reason, .. } = failure {
        return Code::Default.error(match reason {
            HaltReason::OutOfGas(_) => "out of gas".into(),
            HaltReason::InvalidFEOpcode => "invalid opcode: INVALID".into(),
            HaltReason::OpcodeNotFound | HaltReason::NotActivated => "invalid opcode".into(),
            other => other.to_string(),
        });
    }
    let output = failure.into_output().unwrap_or_default();
    let reason = match (Revert::abi_decode(&output), Panic::abi_decode(&output)) {
        (Ok(revert), _) => format!(": {}", revert.reason),
        (_, Ok(panic)) => format!(": {}", panic.as_geth_str()),
        _ => String::new(),
    };
    Code::Reverted.error(format!("execution reverted{reason}")).with_data(output)
}
