//! Runs one transaction on revm.

use crate::config::Config;
use crate::precompiles::Precompiles;
use crate::state::State;
use crate::transaction::Refusal;
use alloy_consensus::Header;
use alloy_primitives::U256;
use revm::context::result::{EVMError, ExecutionResult, InvalidTransaction};
use revm::context::{BlockEnv, CfgEnv, TxEnv};
use revm::primitives::hardfork::SpecId;
use revm::state::EvmState;
use revm::{Context, ExecuteEvm, MainBuilder, MainContext};

pub const SPEC: SpecId = SpecId::OSAKA;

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
    let block = BlockEnv {
        number: U256::from(header.number),
        beneficiary: header.beneficiary,
        timestamp: U256::from(header.timestamp),
        gas_limit: header.gas_limit,
        basefee: header.base_fee_per_gas.unwrap_or(0),
        prevrandao: Some(header.mix_hash),
        ..BlockEnv::default()
    };
    let (sender, nonce) = (transaction.caller, transaction.nonce);
    let context = Context::mainnet().with_db(state).with_cfg(rules).with_block(block);
    let mut evm = context.build_mainnet().with_precompiles(Precompiles::new(config));

    match evm.transact(transaction) {
        Ok(done) => Ok(Outcome { result: done.result, accounts: done.state, precompile_gas: evm.precompiles.gas_used }),
        Err(EVMError::Transaction(InvalidTransaction::NonceTooHigh { state, .. })) => {
            Err(Refusal(format!("nonce too high: address {sender}, tx: {nonce} state: {state}")))
        }
        Err(EVMError::Transaction(InvalidTransaction::LackOfFundForMaxFee { fee, balance })) => Err(Refusal(format!(
            "insufficient funds for gas * price + value: address {sender} have {balance} want {fee}"
        ))),
        Err(error) => Err(Refusal(error.to_string())),
    }
}
