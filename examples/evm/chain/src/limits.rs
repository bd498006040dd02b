//! The limits of a transaction and a block. The README derives them from the steps that a run of the kernel may take.

/// geth's limit.
pub const TRANSACTION_BYTES: usize = 128 * 1024;

/// EIP-7825.
pub const TRANSACTION_GAS: u64 = 1 << 24;

pub const BLOCK_GAS: u64 = 30_000_000;

/// Of the gas beyond each transaction's first 21,000, before refunds. Only that gas can buy slow operations.
pub const BLOCK_EXECUTION_GAS: u64 = TRANSACTION_GAS + 1_500_000;

/// Ethereum prices its precompiles for native code. In WebAssembly they take far more steps for their gas than any
/// opcode, so their gas has limits of its own.
pub const TRANSACTION_PRECOMPILE_GAS: u64 = 1_500_000;
pub const BLOCK_PRECOMPILE_GAS: u64 = 1_750_000;

/// The kernel deletes its oldest blocks beyond this size.
pub const STORED_BLOCK_BYTES: u64 = 64 << 20;
