//! The values that the rollup's setup file writes below `/evm/config`.

use alloy_primitives::{Address, FixedBytes, U256};

/// The hash in a KT1 address.
pub type Contract = FixedBytes<20>;

#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    pub chain_id: u64,
    /// Wei for each unit of gas.
    pub base_fee: u64,
    /// Wei for each byte of a signed transaction, which pays for posting it on L1.
    pub byte_fee: u64,
    /// Gets all fees.
    pub fee_account: Address,
    /// The contract whose tickets are this chain's tez.
    pub ticketer: Option<Contract>,
    /// The contract that may upgrade the kernel.
    pub admin: Option<Contract>,
}

impl Config {
    pub const PATHS: [&str; 6] = [
        "/evm/config/chain_id",
        "/evm/config/base_fee",
        "/evm/config/byte_fee",
        "/evm/config/fee_account",
        "/evm/config/ticketer",
        "/evm/config/admin",
    ];

    /// Takes the values at `PATHS`.
    pub fn parse(values: [Option<Vec<u8>>; 6]) -> Result<Self, String> {
        let [chain_id, base_fee, byte_fee, fee_account, ticketer, admin] = values;
        Ok(Self {
            chain_id: number("chain_id", chain_id)?.ok_or("/evm/config/chain_id: missing, expected a number")?,
            base_fee: number("base_fee", base_fee)?.ok_or("/evm/config/base_fee: missing, expected a number")?,
            byte_fee: number("byte_fee", byte_fee)?.unwrap_or(0),
            fee_account: address("fee_account", fee_account)?.unwrap_or_default().into(),
            ticketer: address("ticketer", ticketer)?,
            admin: address("admin", admin)?,
        })
    }

    pub fn l1_fee(&self, transaction_bytes: usize) -> U256 {
        U256::from(self.byte_fee) * U256::from(transaction_bytes)
    }
}

fn number(name: &str, value: Option<Vec<u8>>) -> Result<Option<u64>, String> {
    match value {
        Some(bytes) if bytes.len() > 8 => Err(format!("/evm/config/{name}: {} bytes, expected at most 8", bytes.len())),
        Some(bytes) => Ok(Some(U256::from_be_slice(&bytes).to())),
        None => Ok(None),
    }
}

fn address(name: &str, value: Option<Vec<u8>>) -> Result<Option<FixedBytes<20>>, String> {
    match value {
        Some(bytes) if bytes.len() != 20 => Err(format!("/evm/config/{name}: {} bytes, expected 20", bytes.len())),
        Some(bytes) => Ok(Some(FixedBytes::from_slice(&bytes))),
        None => Ok(None),
    }
}
