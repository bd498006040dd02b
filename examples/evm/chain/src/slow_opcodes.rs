//! Ethereum prices its opcodes for native code, and a few take far more steps in WebAssembly than their gas pays for.
//!
//! Those have extra gas here, which no call frame sees, so that contracts use exactly Ethereum's gas.

use crate::evm::EvmContext;
use revm::bytecode::opcode::*;
use revm::interpreter::instructions::InstructionTable;
use revm::interpreter::interpreter::EthInterpreter;
use revm::interpreter::{Instruction, InstructionContext, InstructionExecResult, InstructionResult, instruction_table};

/// For each 32 bytes.
const HASHED_WORD_GAS: u64 = 7;
const LOADED_WORD_GAS: u64 = 18;

pub fn install(table: &mut InstructionTable<EthInterpreter, EvmContext>) {
    let mut replace = |opcode: u8, function| table[opcode as usize] = Instruction::new(function);
    replace(MULMOD, counted::<MULMOD, 52>);
    replace(ADDMOD, counted::<ADDMOD, 15>);
    replace(DIV, counted::<DIV, 15>);
    replace(SDIV, counted::<SDIV, 15>);
    replace(MOD, counted::<MOD, 15>);
    replace(SMOD, counted::<SMOD, 15>);
    replace(SELFBALANCE, counted::<SELFBALANCE, 20>);
    replace(KECCAK256, counted::<KECCAK256, 40>);
    // These are slow only when they load code.
    replace(CALL, counted::<CALL, 0>);
    replace(CALLCODE, counted::<CALLCODE, 0>);
    replace(DELEGATECALL, counted::<DELEGATECALL, 0>);
    replace(STATICCALL, counted::<STATICCALL, 0>);
    replace(EXTCODESIZE, counted::<EXTCODESIZE, 0>);
    replace(EXTCODECOPY, counted::<EXTCODECOPY, 0>);
}

fn counted<const OPCODE: u8, const GAS: u64>(
    InstructionContext { interpreter, host }: InstructionContext<EvmContext, EthInterpreter>,
) -> InstructionExecResult {
    if host.chain.is_exceeded() {
        return Err(InstructionResult::OutOfGas);
    }
    let hashed_bytes = if OPCODE == KECCAK256 { interpreter.stack.peek(1)?.saturating_to::<u64>() } else { 0 };
    host.journaled_state.database.loaded_code_bytes = 0;
    let result = const { instruction_table()[OPCODE as usize] }.execute(InstructionContext { interpreter, host });

    host.chain.used += LOADED_WORD_GAS * host.journaled_state.database.loaded_code_bytes.div_ceil(32) as u64;
    if result.is_ok() {
        host.chain.used += GAS + HASHED_WORD_GAS * hashed_bytes.div_ceil(32);
    }
    result
}
