//! Decides whether a signed transaction is valid. The reasons have geth's wording, because tools look for it.

use crate::config::Config;
use crate::evm::SPEC;
use crate::storage::{Account, StorageError};
use crate::{limits, signature};
use alloy_consensus::{Transaction as _, TxEnvelope};
use alloy_eips::eip2718::{Decodable2718, Encodable2718};
use alloy_primitives::{Address, Bytes, U256};
use revm::context::TxEnv;
use revm::context_interface::cfg::gas::calculate_initial_tx_gas_for_tx;
use revm::primitives::eip3860::MAX_INITCODE_SIZE;

/// Why a transaction cannot run.
#[derive(Debug, PartialEq)]
pub struct Refusal(pub String);

impl From<StorageError> for Refusal {
    fn from(error: StorageError) -> Self {
        Self(error.0)
    }
}

macro_rules! require {
    ($condition:expr, $($reason:tt)+) => {
        if !$condition {
            return Err(Refusal(format!($($reason)+)));
        }
    };
}

/// A transaction that has passed every check that needs no state.
#[derive(Debug)]
pub struct Transaction {
    pub raw: Bytes,
    pub envelope: TxEnvelope,
    pub sender: Address,
    pub l1_fee: U256,
}

impl Transaction {
    pub fn decode(raw: Bytes, config: &Config) -> Result<Self, Refusal> {
        let (size, limit) = (raw.len(), limits::TRANSACTION_BYTES);
        require!(size <= limit, "oversized data: transaction size {size}, limit {limit}");
        if let Some(kind @ 3..0x80) = raw.first() {
            return Err(Refusal(format!("transaction type not supported: type {kind}, expected 0, 1 or 2")));
        }
        let envelope = TxEnvelope::decode_2718_exact(&raw).map_err(|error| Refusal(format!("rlp: {error}")))?;
        // The transaction's hash is that of `raw`, so each transaction may have only one encoding.
        require!(envelope.encoded_2718() == raw[..], "rlp: non-canonical encoding");

        if let Some(id) = envelope.chain_id() {
            let ours = config.chain_id;
            require!(id == ours, "invalid sender: invalid chain id for signer: have {id} want {ours}");
        }
        check_gas(&to_env(&envelope, Address::ZERO), config.base_fee)?;
        let sender = signature::signer(envelope.signature(), envelope.signature_hash())
            .ok_or_else(|| Refusal("invalid sender: invalid transaction v, r, s values".into()))?;
        Ok(Self { raw, envelope, sender, l1_fee: config.l1_fee(size) })
    }

    pub fn nonce(&self) -> u64 {
        self.envelope.nonce()
    }

    /// The most that the transaction can take from its sender.
    pub fn cost(&self) -> U256 {
        let gas = U256::from(self.envelope.gas_limit()) * U256::from(self.envelope.max_fee_per_gas());
        self.envelope.value().saturating_add(gas).saturating_add(self.l1_fee)
    }

    /// Allows a later nonce, which a pool can hold.
    pub fn check_sender(&self, account: &Account) -> Result<(), Refusal> {
        let (next, nonce) = (account.nonce, self.nonce());
        require!(nonce >= next, "nonce too low: next nonce {next}, tx nonce {nonce}");
        require!(nonce < u64::MAX, "nonce has max value");
        require!(account.code_hash.is_none(), "sender not an eoa: address {}", self.sender);
        let (balance, cost) = (account.balance, self.cost());
        require!(
            balance >= cost,
            "insufficient funds for gas * price + value: balance {balance}, tx cost {cost}, overshot {}",
            cost - balance
        );
        Ok(())
    }

    pub fn to_env(&self) -> TxEnv {
        to_env(&self.envelope, self.sender)
    }
}

/// The checks of gas and its price, which also apply to a simulated call.
pub fn check_gas(transaction: &TxEnv, base_fee: u64) -> Result<(), Refusal> {
    let (gas, cap) = (transaction.gas_limit, limits::TRANSACTION_GAS);
    require!(gas <= cap, "transaction gas limit too high (cap: {cap}, tx: {gas})");
    let size = transaction.data.len();
    require!(
        transaction.kind.is_call() || size <= MAX_INITCODE_SIZE,
        "max initcode size exceeded: code size {size}, limit {MAX_INITCODE_SIZE}"
    );

    let (price, tip) = (transaction.gas_price, transaction.gas_priority_fee.unwrap_or(0));
    require!(tip <= price, "max priority fee per gas higher than max fee per gas");
    require!(
        price >= base_fee.into(),
        "max fee per gas less than block base fee: maxFeePerGas: {price}, baseFee: {base_fee}"
    );

    let needed = calculate_initial_tx_gas_for_tx(transaction, SPEC, None);
    let (intrinsic, floor) = (needed.initial_total_gas(), needed.floor_gas());
    require!(gas >= intrinsic, "intrinsic gas too low: gas {gas}, minimum needed {intrinsic}");
    require!(gas >= floor, "insufficient gas for floor data gas cost: gas {gas}, minimum needed {floor}");
    Ok(())
}

fn to_env(envelope: &TxEnvelope, sender: Address) -> TxEnv {
    TxEnv {
        tx_type: envelope.tx_type().into(),
        caller: sender,
        gas_limit: envelope.gas_limit(),
        gas_price: envelope.max_fee_per_gas(),
        gas_priority_fee: envelope.max_priority_fee_per_gas(),
        kind: envelope.kind(),
        value: envelope.value(),
        data: envelope.input().clone(),
        nonce: envelope.nonce(),
        chain_id: envelope.chain_id(),
        access_list: envelope.access_list().cloned().unwrap_or_default(),
        ..TxEnv::default()
    }
}
