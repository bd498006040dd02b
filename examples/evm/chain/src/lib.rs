//! The rules and formats of an EVM chain. The kernel makes blocks with this library, and the gateway checks and
//! simulates transactions with it, so both follow the same rules.
//!
//! **This is an unaudited example.**

pub mod block;
pub mod builder;
pub mod config;
pub mod evm;
pub mod fees;
pub mod forced;
pub mod limits;
pub mod load;
pub mod message;
mod precompiles;
pub mod receiver;
pub mod settings;
mod signature;
mod slow_opcodes;
pub mod state;
pub mod storage;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
pub mod transaction;
pub mod withdrawal;

#[cfg(test)]
mod tests;
