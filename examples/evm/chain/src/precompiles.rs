//! Ethereum's precompiles with their extra gas, and the one for withdrawals.

use crate::config::Config;
use crate::evm::ExtraGas;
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
use revm::precompile::bls12_381_const::{DISCOUNT_TABLE_G1_MSM, DISCOUNT_TABLE_G2_MSM};
use revm::precompile::bls12_381_utils::msm_required_gas;
use revm::precompile::{PrecompileHalt, PrecompileOutput, install_crypto};

/// How many times its gas a precompile counts. Ethereum prices them for native code, and in WebAssembly most take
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

/// Ethereum's price for an input of that size, of the precompiles that can fail after they have begun their work. A
/// failure takes all of the call's gas, which says nothing about that work.
fn known_price(address: Address, bytes: usize) -> u64 {
    match u16::from_be_bytes([address[18], address[19]]) {
        0x06 => 150,
        0x07 => 6000,
        0x08 => 45_000 + 34_000 * (bytes / 192) as u64,
        0x0a => 50_000,
        0x0b => 375,
        0x0c => msm_required_gas(bytes / 160, &DISCOUNT_TABLE_G1_MSM, 12_000),
        0x0d => 600,
        0x0e => msm_required_gas(bytes / 288, &DISCOUNT_TABLE_G2_MSM, 22_500),
        0x0f => 37_700 + 32_600 * (bytes / 384) as u64,
        0x10 => 5500,
        0x11 => 23_800,
        _ => 0,
    }
}

/// Runs a precompile at Ethereum's price, and adds its extra gas. It does no work beyond the transaction's limit.
fn run_counted(
    extra: &mut ExtraGas,
    call: &CallInputs,
    input_bytes: usize,
    execute: impl FnOnce(u64) -> Result<PrecompileOutput, String>,
) -> Result<PrecompileOutput, String> {
    let weight = price_factor(call.bytecode_address) - 1;
    let allowed = extra.limit.saturating_sub(extra.used).checked_div(weight).unwrap_or(u64::MAX).min(call.gas_limit);
    let (output, price) = (execute(allowed)?, known_price(call.bytecode_address, input_bytes));
    match output.halt_reason() {
        None => extra.used += weight * output.gas_used,
        Some(reason) if !reason.is_oog() => extra.used += weight * price.min(allowed),
        Some(_) if allowed < call.gas_limit && price <= call.gas_limit => extra.used = extra.limit + 1,
        Some(_) => {}
    }
    Ok(output)
}

/// Serves one transaction.
pub struct Precompiles {
    ethereum: EthPrecompiles,
    has_bridge: bool,
    version: Version,
    withdrawal_price: withdrawal::Price,
    /// Only for version 1: by Ethereum's precompiles, also in calls that were reverted later.
    pub gas_used: u64,
}

impl Precompiles {
    pub fn new(config: &Config, version: Version, withdrawal_price: withdrawal::Price) -> Self {
        install_crypto(Libsecp256k1);
        Self {
            ethereum: EthPrecompiles::new(evm::SPEC),
            has_bridge: config.ticketer.is_some(),
            version,
            withdrawal_price,
            gas_used: 0,
        }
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
            let (version, price) = (self.version, self.withdrawal_price);
            withdrawal::call(context.journal_mut(), version, call.caller, call.call_value(), &input, price)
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

impl<C: ContextTr<Chain = ExtraGas>> PrecompileProvider<C> for Precompiles {
    type Output = InterpreterResult;

    fn set_spec(&mut self, _: <C::Cfg as Cfg>::Spec) -> bool {
        false
    }

    fn run(&mut self, context: &mut C, call: &CallInputs) -> Result<Option<InterpreterResult>, String> {
        let output = if call.bytecode_address == withdrawal::ADDRESS {
            self.withdraw(context, call)?
        } else if let Some(precompile) = self.ethereum.precompiles.get(&call.bytecode_address) {
            let mut extra = *context.chain();
            let input = call.input.as_bytes(context);
            let execute = |gas| precompile.execute(&input, gas, call.reservoir).map_err(|error| error.to_string());
            let output = if self.version == Version::One {
                let allowed = call.gas_limit.min(limits::TRANSACTION_PRECOMPILE_GAS - self.gas_used);
                let output = execute(allowed)?;
                // A precompile that fails does not say how much it had done.
                self.gas_used += if output.is_halt() { allowed } else { output.gas_used.min(allowed) };
                output
            } else if self.version == Version::Two {
                let factor = price_factor(call.bytecode_address);
                let output = execute(call.gas_limit / factor)?;
                PrecompileOutput { gas_used: output.gas_used.saturating_mul(factor), ..output }
            } else {
                run_counted(&mut extra, call, input.len(), execute)?
            };
            drop(input);
            *context.chain_mut() = extra;
            output
        } else {
            return Ok(None);
        };
        Ok(Some(precompile_output_to_interpreter_result(output, call.gas_limit)))
    }

    fn warm_addresses(&self) -> &AddressSet {
        self.ethereum.warm_addresses()
    }
}
