//! Runs one transaction on revm.

use crate::config::Config;
use crate::precompiles::Precompiles;
use crate::state::State;
use crate::storage::StorageError;
use crate::transaction::Refusal;
use alloy_consensus::Header;
use alloy_primitives::{Address, U256};
use revm::context::result::{EVMError, ExecutionResult, InvalidTransaction};
use revm::context::{BlockEnv, CfgEnv, TxEnv};
use revm::primitives::hardfork::SpecId;
use revm::state::EvmState;
use revm::{Context, ExecuteEvm, InspectEvm, Inspector, MainBuilder, MainContext};

pub const SPEC: SpecId = SpecId::OSAKA;

pub type EvmContext<'a, 's> = Context<BlockEnv, TxEnv, CfgEnv, &'a mut State<'s>>;

pub struct Outcome {
    pub result: ExecutionResult,
    /// For `State::commit`.
    pub accounts: EvmState,
    pub precompile_gas: u64,
}

/// The settings for a signed transaction. A simulation relaxes them.
pub fn rules(config: &Config) -> CfgEnv {
    CfgEnv::new_with_spec(SPEC).with_chain_id(config.chain_id)
}

/// Runs the transaction as part of the block with that header. It does not change `state`.
pub fn run(
    state: &mut State,
    config: &Config,
    rules: CfgEnv,
    header: &Header,
    transaction: TxEnv,
) -> Result<Outcome, Refusal> {
    let (sender, nonce) = (transaction.caller, transaction.nonce);
    let mut evm = context(state, rules, header).build_mainnet().with_precompiles(Precompiles::new(config));
    let done = evm.transact(transaction).map_err(|error| refusal(error, sender, nonce))?;
    Ok(Outcome { result: done.result, accounts: done.state, precompile_gas: evm.precompiles.gas_used })
}

/// The same as `run`, for the gateway's traces.
pub fn inspect<'a, 's>(
    state: &'a mut State<'s>,
    config: &Config,
    rules: CfgEnv,
    header: &Header,
    transaction: TxEnv,
    inspector: impl Inspector<EvmContext<'a, 's>>,
) -> Result<Outcome, Refusal> {
    let (sender, nonce) = (transaction.caller, transaction.nonce);
    let evm = context(state, rules, header).build_mainnet_with_inspector(inspector);
    let mut evm = evm.with_precompiles(Precompiles::new(config));
    let done = evm.inspect_tx(transaction).map_err(|error| refusal(error, sender, nonce))?;
    Ok(Outcome { result: done.result, accounts: done.state, precompile_gas: evm.precompiles.gas_used })
}

fn context<'a, 's>(state: &'a mut State<'s>, rules: CfgEnv, header: &Header) -> EvmContext<'a, 's> {
    let block = BlockEnv {
        number: U256::from(header.number),
        beneficiary: header.beneficiary,
        timestamp: U256::from(header.timestamp),
        gas_limit: header.gas_limit,
        basefee: header.base_fee_per_gas.unwrap_or(0),
        prevrandao: Some(header.mix_hash),
        ..BlockEnv::default()
    };
    Context::mainnet().with_db(state).with_cfg(rules).with_block(block)
}

fn refusal(error: EVMError<StorageError>, sender: Address, nonce: u64) -> Refusal {
    Refusal(match error {
        EVMError::Transaction(InvalidTransaction::NonceTooHigh { state, .. }) => {
            format!("nonce too high: address {sender}, tx: {nonce} state: {state}")
        }
        EVMError::Transaction(InvalidTransaction::LackOfFundForMaxFee { fee, balance }) => {
            format!("insufficient funds for gas * price + value: address {sender} have {balance} want {fee}")
        }
        error => error.to_string(),
    })
}
