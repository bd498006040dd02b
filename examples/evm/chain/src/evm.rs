//! Runs one transaction on revm.

use crate::config::Config;
use crate::fees::{Fees, Version};
use crate::precompiles::Precompiles;
use crate::state::State;
use crate::storage::StorageError;
use crate::transaction::Refusal;
use crate::{limits, slow_opcodes, withdrawal};
use alloy_consensus::Header;
use alloy_primitives::{Address, Bytes, U256};
use alloy_sol_types::{Revert, SolError};
use revm::context::result::{EVMError, ExecutionResult, InvalidTransaction, ResultAndState};
use revm::context::{BlockEnv, CfgEnv, Evm, Journal, TxEnv};
use revm::handler::EthFrame;
use revm::handler::instructions::EthInstructions;
use revm::interpreter::interpreter::EthInterpreter;
use revm::primitives::hardfork::SpecId;
use revm::state::EvmState;
use revm::{Context, ExecuteEvm, InspectEvm, Inspector, MainBuilder, MainContext};

pub const SPEC: SpecId = SpecId::OSAKA;

/// What a transaction's slow opcodes and precompiles count beyond their gas. Above the limit it fails as a whole, so no
/// call can make only another one fail.
#[derive(Clone, Copy)]
pub struct ExtraGas {
    pub(crate) used: u64,
    pub(crate) limit: u64,
}

impl ExtraGas {
    pub(crate) fn is_exceeded(&self) -> bool {
        self.used > self.limit
    }
}

pub type EvmContext<'a, 's> = Context<BlockEnv, TxEnv, CfgEnv, &'a mut State<'s>, Journal<&'a mut State<'s>>, ExtraGas>;

type Machine<'a, 's, I> =
    Evm<EvmContext<'a, 's>, I, EthInstructions<EthInterpreter, EvmContext<'a, 's>>, Precompiles, EthFrame>;

/// A transaction, and all that it runs on. Running it does not change the state.
pub struct Job<'a, 's> {
    pub config: &'a Config,
    pub state: &'a mut State<'s>,
    pub rules: CfgEnv,
    pub header: &'a Header,
    pub fees: &'a Fees,
    pub transaction: TxEnv,
    /// Its fee was paid on L1, so it has no price.
    pub is_forced: bool,
    /// Only for version 2: how many withdrawals its gas limit pays for. With more, it fails as a whole.
    pub withdrawals_max: usize,
}

pub struct Outcome {
    pub result: ExecutionResult,
    /// For `State::commit`.
    pub accounts: EvmState,
    /// The gas for which the sender has paid in `accounts`.
    pub paid_gas: u64,
    /// Gas before refunds, with the extra gas.
    pub computation: u64,
    pub extra_gas: ExtraGas,
    pub precompile_gas: u64,
}

impl Outcome {
    /// The extra gas, if the rules charge it.
    pub fn billed_extra_gas(&self, version: Version) -> u64 {
        if version >= Version::Three { self.extra_gas.used } else { 0 }
    }
}

/// The settings for a signed transaction. A simulation relaxes them.
pub fn rules(config: &Config) -> CfgEnv {
    CfgEnv::new_with_spec(SPEC).with_chain_id(config.chain_id)
}

impl<'a, 's> Job<'a, 's> {
    pub fn run(self) -> Result<Outcome, Refusal> {
        self.execute((), |machine, transaction| machine.transact(transaction))
    }

    /// The same as `run`, for the gateway's traces.
    pub fn inspect(self, inspector: impl Inspector<EvmContext<'a, 's>>) -> Result<Outcome, Refusal> {
        self.execute(inspector, |machine, transaction| machine.inspect_tx(transaction))
    }

    fn execute<I>(
        self,
        inspector: I,
        transact: impl FnOnce(&mut Machine<'a, 's, I>, TxEnv) -> Result<ResultAndState, EVMError<StorageError>>,
    ) -> Result<Outcome, Refusal> {
        let Self { config, state, rules, header, fees, transaction, is_forced, withdrawals_max } = self;
        let (version, mut block) = (fees.version, block(header));
        let mut limit = if version >= Version::Three { limits::EXTRA_GAS } else { limits::VERSION_2_EXTRA_GAS };
        if is_forced {
            (block.basefee, limit) = (0, limits::FORCED_EXTRA_GAS);
        }
        let price = fees.withdrawal_price(transaction.kind == withdrawal::ADDRESS.into(), is_forced);
        let extra_gas = ExtraGas { used: 0, limit };
        let context = Context::mainnet().with_db(state).with_cfg(rules).with_block(block).with_chain(extra_gas);
        let machine = context.build_mainnet_with_inspector(inspector);
        let mut machine = machine.with_precompiles(Precompiles::new(config, version, price));
        if version != Version::One {
            slow_opcodes::install(machine.instruction.instruction_table_mut());
        }

        let sender = transaction.caller;
        let done = transact(&mut machine, transaction).map_err(|error| refusal(error, sender))?;
        let (gas, paid_gas) = (*done.result.gas(), done.result.tx_gas_used());
        let (extra_gas, precompile_gas) = (machine.ctx.chain, machine.precompiles.gas_used);
        let computation = paid_gas.max(gas.total_gas_spent()) + extra_gas.used;
        let (result, accounts) = (done.result, done.state);
        let outcome = Outcome { result, accounts, paid_gas, computation, extra_gas, precompile_gas };
        let reason = if extra_gas.is_exceeded() && version == Version::Two {
            "the transaction has too many slow opcodes"
        } else if extra_gas.is_exceeded() {
            "the transaction has too many slow operations"
        } else if outcome.result.is_success() && withdrawal::count(outcome.result.logs()) > withdrawals_max {
            "the gas limit does not cover the fees of the withdrawals"
        } else {
            return Ok(outcome);
        };

        // A call that is sure to fail leaves what any failed transaction leaves: its nonce and its delegations.
        let (kind, data, value) = (withdrawal::ADDRESS.into(), Bytes::new(), U256::ZERO);
        let failing = TxEnv { kind, data, value, ..machine.ctx.tx.clone() };
        let done = machine.transact(failing).map_err(|error| refusal(error, sender))?;
        let result = ExecutionResult::Revert { gas, logs: vec![], output: Revert::from(reason).abi_encode().into() };
        Ok(Outcome { result, accounts: done.state, paid_gas: done.result.tx_gas_used(), ..outcome })
    }
}

fn block(header: &Header) -> BlockEnv {
    BlockEnv {
        number: U256::from(header.number),
        beneficiary: header.beneficiary,
        timestamp: U256::from(header.timestamp),
        gas_limit: header.gas_limit,
        basefee: header.base_fee_per_gas.unwrap_or(0),
        prevrandao: Some(header.mix_hash),
        ..BlockEnv::default()
    }
}

fn refusal(error: EVMError<StorageError>, sender: Address) -> Refusal {
    Refusal(match error {
        EVMError::Transaction(InvalidTransaction::LackOfFundForMaxFee { fee, balance }) => {
            format!("insufficient funds for gas * price + value: address {sender} have {balance} want {fee}")
        }
        error => error.to_string(),
    })
}
