//! Ethereum prices its opcodes for native code, and a few take far more steps in WebAssembly than their gas pays for.
//!
//! Those have extra gas here. A transaction gets the first `limits::FREE_EXTRA_GAS` of it for free, so that ordinary
//! contracts use exactly Ethereum's gas. Beyond that, the call that runs such an opcode pays.

use crate::evm::EvmContext;
use crate::limits::FREE_EXTRA_GAS;
use revm::bytecode::opcode::*;
use revm::interpreter::instructions::InstructionTable;
use revm::interpreter::interpreter::EthInterpreter;
use revm::interpreter::{Instruction, InstructionContext, InstructionExecResult, InstructionResult, instruction_table};
use revm::primitives::eip170::MAX_CODE_SIZE;

/// For each 32 bytes.
const HASHED_WORD_GAS: u64 = 7;
const LOADED_WORD_GAS: u64 = 18;

type Step<'i, 'a, 's> = InstructionContext<'i, EvmContext<'a, 's>, EthInterpreter>;

/// The context's `chain` counts the transaction's extra gas.
pub fn install(table: &mut InstructionTable<EthInterpreter, EvmContext>) {
    let mut replace = |opcode: u8, function| table[opcode as usize] = Instruction::new(function);
    replace(MULMOD, computing::<MULMOD, 52>);
    replace(ADDMOD, computing::<ADDMOD, 15>);
    replace(DIV, computing::<DIV, 15>);
    replace(SDIV, computing::<SDIV, 15>);
    replace(MOD, computing::<MOD, 15>);
    replace(SMOD, computing::<SMOD, 15>);
    replace(SELFBALANCE, computing::<SELFBALANCE, 20>);
    replace(KECCAK256, computing::<KECCAK256, 40>);
    replace(CALL, loading::<CALL>);
    replace(CALLCODE, loading::<CALLCODE>);
    replace(DELEGATECALL, loading::<DELEGATECALL>);
    replace(STATICCALL, loading::<STATICCALL>);
    replace(EXTCODESIZE, loading::<EXTCODESIZE>);
    replace(EXTCODECOPY, loading::<EXTCODECOPY>);
}

fn as_on_ethereum<const OPCODE: u8>(step: Step) -> InstructionExecResult {
    const { instruction_table()[OPCODE as usize] }.execute(step)
}

/// The part of further extra gas that is not free.
fn due(context: &EvmContext, gas: u64) -> u64 {
    gas.min((context.chain + gas).saturating_sub(FREE_EXTRA_GAS))
}

fn computing<const OPCODE: u8, const GAS: u64>(Step { interpreter, host }: Step) -> InstructionExecResult {
    let hashed_bytes = if OPCODE == KECCAK256 { interpreter.stack.peek(1)?.saturating_to::<u64>() } else { 0 };
    as_on_ethereum::<OPCODE>(Step { interpreter, host })?;
    let gas = GAS + HASHED_WORD_GAS * hashed_bytes.div_ceil(32);
    let is_paid = interpreter.gas.record_regular_cost(due(host, gas));
    host.chain += gas;
    if is_paid { Ok(()) } else { Err(InstructionResult::OutOfGas) }
}

/// A call passes its gas on before the code's size is known. So it pays for the largest code, and gets the rest back.
fn loading<const OPCODE: u8>(Step { interpreter, host }: Step) -> InstructionExecResult {
    let gas_for = |bytes: usize| LOADED_WORD_GAS * bytes.div_ceil(32) as u64;
    let advance = due(host, gas_for(MAX_CODE_SIZE));
    if !interpreter.gas.record_regular_cost(advance) {
        return Err(InstructionResult::OutOfGas);
    }
    host.journaled_state.database.loaded_code_bytes = 0;
    let result = as_on_ethereum::<OPCODE>(Step { interpreter, host });
    let gas = gas_for(host.journaled_state.database.loaded_code_bytes);
    interpreter.gas.erase_cost(advance.saturating_sub(due(host, gas)));
    host.chain += gas;
    result
}
