//! Ethereum's precompiles at this chain's prices, and the one for withdrawals.

use crate::config::Config;
use crate::fees::Version;
use crate::signature::Libsecp256k1;
use crate::withdrawal::{self, Failure};
use crate::{evm, limits};
use alloy_primitives::map::AddressSet;
use alloy_primitives::{Address, B256, U256};
use alloy_sol_types::{Revert, SolError};
use revm::context::{Cfg, ContextTr};
use revm::handler::{EthPrecompiles, PrecompileProvider, precompile_output_to_interpreter_result};
use revm::interpreter::{CallInputs, InterpreterResult};
use revm::precompile::{PrecompileHalt, PrecompileOutput, install_crypto};

/// How many times Ethereum's gas a precompile costs. Ethereum prices them for native code, and in WebAssembly most take
/// far more steps for their gas than an opcode does.
fn price_factor(address: Address) -> u64 {
    match u16::from_be_bytes([address[18], address[19]]) {
        0x01 => 4,   // ecrecover
        0x05 => 5,   // modexp
        0x06 => 7,   // bn254: addition
        0x07 => 5,   // multiplication
        0x08 => 4,   // pairing
        0x09 => 2,   // blake2f
        0x0a => 20,  // point evaluation
        0x0b => 7,   // BLS12-381: addition in G1
        0x0c => 7,   // multiplication in G1
        0x0d => 6,   // addition in G2
        0x0e => 11,  // multiplication in G2
        0x0f => 8,   // pairing
        0x10 => 7,   // map to G1
        0x11 => 6,   // map to G2
        0x100 => 17, // p256verify
        _ => 1,
    }
}

/// Serves one transaction.
pub struct Precompiles {
    ethereum: EthPrecompiles,
    has_bridge: bool,
    version: Version,
    /// Only for version 1: by Ethereum's precompiles, also in calls that were reverted later.
    pub gas_used: u64,
}

impl Precompiles {
    pub fn new(config: &Config, version: Version) -> Self {
        install_crypto(Libsecp256k1);
        Self { ethereum: EthPrecompiles::new(evm::SPEC), has_bridge: config.ticketer.is_some(), version, gas_used: 0 }
    }

    fn withdraw(&self, context: &mut impl ContextTr, call: &CallInputs) -> Result<PrecompileOutput, String> {
        if call.gas_limit < withdrawal::GAS {
            return Ok(PrecompileOutput::halt(PrecompileHalt::OutOfGas, call.reservoir));
        }
        let done = if !self.has_bridge {
            Err(Failure::Revert("this rollup has no bridge"))
        } else if !call.scheme.is_call() || call.is_static {
            // DELEGATECALL and CALLCODE have a value, but do not move it here.
            Err(Failure::Revert("a withdrawal needs a plain call"))
        } else {
            let input = call.input.bytes(context);
            withdrawal::call(context.journal_mut(), call.caller, call.call_value(), &input)
        };
        match done {
            Ok(()) => Ok(PrecompileOutput::new(withdrawal::GAS, B256::from(U256::ONE).into(), call.reservoir)),
            Err(Failure::Revert(reason)) => {
                Ok(PrecompileOutput::revert(withdrawal::GAS, Revert::from(reason).abi_encode().into(), call.reservoir))
            }
            Err(Failure::Storage(error)) => Err(error),
        }
    }
}

impl<C: ContextTr> PrecompileProvider<C> for Precompiles {
    type Output = InterpreterResult;

    fn set_spec(&mut self, _: <C::Cfg as Cfg>::Spec) -> bool {
        false
    }

    fn run(&mut self, context: &mut C, call: &CallInputs) -> Result<Option<InterpreterResult>, String> {
        let output = if call.bytecode_address == withdrawal::ADDRESS {
            self.withdraw(context, call)?
        } else if let Some(precompile) = self.ethereum.precompiles.get(&call.bytecode_address) {
            let input = call.input.as_bytes(context);
            let execute = |gas| precompile.execute(&input, gas, call.reservoir).map_err(|error| error.to_string());
            if self.version == Version::One {
                let allowed = call.gas_limit.min(limits::TRANSACTION_PRECOMPILE_GAS - self.gas_used);
                let output = execute(allowed)?;
                // A precompile that fails does not say how much it had done.
                self.gas_used += if output.is_halt() { allowed } else { output.gas_used.min(allowed) };
                output
            } else {
                let factor = price_factor(call.bytecode_address);
                let output = execute(call.gas_limit / factor)?;
                PrecompileOutput { gas_used: output.gas_used.saturating_mul(factor), ..output }
            }
        } else {
            return Ok(None);
        };
        Ok(Some(precompile_output_to_interpreter_result(output, call.gas_limit)))
    }

    fn warm_addresses(&self) -> &AddressSet {
        self.ethereum.warm_addresses()
    }
}
