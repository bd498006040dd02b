//! The limits of a transaction and a block. The README derives them from the steps that a run of the kernel may take.

/// geth's limit.
pub const TRANSACTION_BYTES: usize = 128 * 1024;

/// Of a transaction's execution (EIP-7825).
pub const TRANSACTION_GAS: u64 = 1 << 24;

/// Of a transaction's gas limit, which also pays its costs on L1.
pub const CHARGED_GAS: u64 = 1 << 49;

/// Of the execution of a block's transactions.
pub const BLOCK_GAS: u64 = 30_000_000;

/// Of the gas beyond each transaction's first 21,000, before refunds. Only that gas can buy slow operations.
pub const BLOCK_EXECUTION_GAS: u64 = TRANSACTION_GAS + 1_500_000;

/// Of a transaction's slow opcodes and precompiles. No arithmetic reaches it within `TRANSACTION_GAS`.
pub const EXTRA_GAS: u64 = 90_000_000;

/// A forced transaction's fee is fixed, so this bounds the work that the fee buys.
pub const FORCED_EXTRA_GAS: u64 = 12_000_000;

/// Version 2 of the rules counts only opcodes.
pub const VERSION_2_EXTRA_GAS: u64 = 12_000_000;

/// Version 1 of the rules has Ethereum's prices for precompiles, and so limits their gas.
pub const TRANSACTION_PRECOMPILE_GAS: u64 = 1_500_000;
pub const BLOCK_PRECOMPILE_GAS: u64 = 1_750_000;
