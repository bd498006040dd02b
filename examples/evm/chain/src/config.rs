//! The values that the rollup's setup file writes below `/evm/config`.

use crate::fees::Version;
use crate::settings::Settings;
use alloy_primitives::{Address, FixedBytes, U256};

/// The hash in a KT1 address.
pub type Contract = FixedBytes<20>;

/// Of executing a withdrawal on L1, in mutez: an entry of the bridge's map `paid`, a new account for the receiver, and
/// the operation's fee.
pub const WITHDRAWAL_FEE: u32 = 85_000;

/// The default of `/evm/config/upgrade_notice`. A committee can hide an announcement for less than four of these days.
pub const NOTICE_SECONDS: u64 = 11 * 24 * 3600;

/// Octez' rollup node keeps up with this, whatever the gas is spent on (the scenario `evm_loads`).
pub const GAS_PER_SECOND: u32 = 5_000_000;
const VERSION_2_GAS_PER_SECOND: u32 = 15_000_000;

/// L1's inbox takes 512 KiB in a block of 6 s.
const BYTES_PER_SECOND: u32 = 64_000;

/// 500 new keys.
const STATE_BYTES_PER_SECOND: u32 = 64_000;

#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    pub chain_id: u64,
    /// Until the admin changes them.
    pub settings: Settings,
    /// Whether the setup file has that setting, whose default depends on the version.
    pub has_gas_per_second: bool,
    /// Gets all fees that are not burnt.
    pub fee_account: Address,
    /// The contract whose tickets are this chain's tez.
    pub ticketer: Option<Contract>,
    /// The contract that may change the settings and upgrade the kernel.
    pub admin: Option<Contract>,
}

impl Config {
    pub const PATHS: [&str; 10] = [
        "/evm/config/chain_id",
        "/evm/config/base_fee",
        "/evm/config/byte_fee",
        "/evm/config/fee_account",
        "/evm/config/ticketer",
        "/evm/config/admin",
        "/evm/config/withdrawal_fee",
        "/evm/config/gas_per_second",
        "/evm/config/bytes_per_second",
        "/evm/config/state_bytes_per_second",
    ];

    /// Takes the values at `PATHS`.
    pub fn parse(values: [Option<Vec<u8>>; 10]) -> Result<Self, String> {
        let [chain_id, base_fee, byte_fee, fee_account, ticketer, admin, withdrawal_fee, gas, bytes, state] = values;
        Ok(Self {
            has_gas_per_second: gas.is_some(),
            chain_id: number("chain_id", chain_id)?.ok_or("/evm/config/chain_id: missing, expected a number")?,
            settings: Settings {
                base_fee: number("base_fee", base_fee)?.ok_or("/evm/config/base_fee: missing, expected a number")?,
                byte_fee: number("byte_fee", byte_fee)?.unwrap_or(0),
                withdrawal_fee: short_number("withdrawal_fee", withdrawal_fee, 0)?.unwrap_or(WITHDRAWAL_FEE),
                gas_per_second: short_number("gas_per_second", gas, 1)?.unwrap_or(GAS_PER_SECOND),
                bytes_per_second: short_number("bytes_per_second", bytes, 1)?.unwrap_or(BYTES_PER_SECOND),
                state_bytes_per_second: short_number("state_bytes_per_second", state, 1)?
                    .unwrap_or(STATE_BYTES_PER_SECOND),
            },
            fee_account: address("fee_account", fee_account)?.unwrap_or_default().into(),
            ticketer: address("ticketer", ticketer)?,
            admin: address("admin", admin)?,
        })
    }

    /// For a block of that version whose parent records no settings.
    pub fn first_settings(&self, version: Version) -> Settings {
        if version >= Version::Three || self.has_gas_per_second {
            return self.settings;
        }
        Settings { gas_per_second: VERSION_2_GAS_PER_SECOND, ..self.settings }
    }
}

fn short_number(name: &str, value: Option<Vec<u8>>, least: u32) -> Result<Option<u32>, String> {
    let shorten = |long: u64| {
        let short = u32::try_from(long).ok().filter(|short| *short >= least);
        short.ok_or_else(|| format!("/evm/config/{name}: got {long}, expected {least} to {}", u32::MAX))
    };
    number(name, value)?.map(shorten).transpose()
}

/// Parses the value at `/evm/config/NAME`.
pub fn number(name: &str, value: Option<Vec<u8>>) -> Result<Option<u64>, String> {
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
