//! The least prices and the target rates. The setup file has the first ones, and the admin can change them.

use crate::load::{Amounts, BLOCK_BYTES_PER_SECOND, WITHDRAWALS_PER_SECOND};
use alloy_primitives::{B256, U256};

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Settings {
    /// Wei for each unit of gas.
    pub base_fee: u64,
    /// Wei for each byte of a signed transaction, which pays for posting it on L1.
    pub byte_fee: u64,
    /// Mutez for each outbox message, which pays for executing it on L1.
    pub withdrawal_fee: u32,
    pub gas_per_second: u32,
    pub bytes_per_second: u32,
    pub state_bytes_per_second: u32,
}

impl Settings {
    /// The fields in their order, big-endian. Headers and the admin's message have this form.
    pub fn from_word(word: B256) -> Self {
        let field = |start: usize, size: usize| U256::from_be_slice(&word[start..start + size]);
        Self {
            base_fee: field(0, 8).to(),
            byte_fee: field(8, 8).to(),
            withdrawal_fee: field(16, 4).to(),
            gas_per_second: field(20, 4).to(),
            bytes_per_second: field(24, 4).to(),
            state_bytes_per_second: field(28, 4).to(),
        }
    }

    pub fn to_word(self) -> B256 {
        let long = [self.base_fee, self.byte_fee].map(u64::to_be_bytes);
        let short = [self.withdrawal_fee, self.gas_per_second, self.bytes_per_second, self.state_bytes_per_second];
        B256::from_slice(&[long.as_flattened(), short.map(u32::to_be_bytes).as_flattened()].concat())
    }

    pub fn rates(&self) -> Amounts {
        let [gas, bytes, state] = [self.gas_per_second, self.bytes_per_second, self.state_bytes_per_second];
        [gas.into(), bytes.into(), state.into(), BLOCK_BYTES_PER_SECOND, WITHDRAWALS_PER_SECOND]
    }

    /// New settings apply without a notice, so ordinary transactions must stay possible with any of them.
    pub fn check_bounds(&self) -> Result<(), String> {
        const GWEI: u64 = 1_000_000_000;
        let bounds = [
            // The usual keyless deployments are signed for 100 gwei.
            ("base_fee", self.base_fee, GWEI / 1000, 100 * GWEI),
            ("byte_fee", self.byte_fee, 0, 10_000 * GWEI),
            ("withdrawal_fee", self.withdrawal_fee.into(), 0, 1_000_000),
            ("gas_per_second", self.gas_per_second.into(), 1_000_000, 1_000_000_000),
            ("bytes_per_second", self.bytes_per_second.into(), 4000, 100_000_000),
            ("state_bytes_per_second", self.state_bytes_per_second.into(), 10_000, 100_000_000),
        ];
        match bounds.iter().find(|(_, value, least, most)| value < least || value > most) {
            Some((name, value, least, most)) => Err(format!("{name}: got {value}, expected {least} to {most}")),
            None => Ok(()),
        }
    }
}
