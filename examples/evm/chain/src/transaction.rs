//! Decides whether a signed transaction is valid. The reasons have geth's wording, because tools look for it.

use crate::config::Config;
use crate::evm::SPEC;
use crate::fees::{Fees, Version};
use crate::storage::{Account, StorageError};
use crate::{limits, signature, withdrawal};
use alloy_consensus::{Transaction as _, TxEnvelope};
use alloy_eips::eip2718::{Decodable2718, Encodable2718};
use alloy_primitives::{Address, Bytes, U256};
use revm::context::TxEnv;
use revm::context_interface::cfg::gas::calculate_initial_tx_gas_for_tx;
use revm::context_interface::either::Either;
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

/// A transaction that has passed every check that needs neither state nor prices.
#[derive(Debug)]
pub struct Transaction {
    pub raw: Bytes,
    pub envelope: TxEnvelope,
    pub sender: Address,
}

impl Transaction {
    pub fn decode(raw: Bytes, config: &Config) -> Result<Self, Refusal> {
        let (size, limit) = (raw.len(), limits::TRANSACTION_BYTES);
        require!(size <= limit, "oversized data: transaction size {size}, limit {limit}");
        if let Some(kind @ (3 | 5..0x80)) = raw.first() {
            return Err(Refusal(format!("transaction type not supported: type {kind}, expected 0, 1, 2 or 4")));
        }
        let envelope = TxEnvelope::decode_2718_exact(&raw).map_err(|error| Refusal(format!("rlp: {error}")))?;
        // The transaction's hash is that of `raw`, so each transaction may have only one encoding.
        require!(envelope.encoded_2718() == raw[..], "rlp: non-canonical encoding");

        if let Some(id) = envelope.chain_id() {
            let ours = config.chain_id;
            require!(id == ours, "invalid sender: invalid chain id for signer: have {id} want {ours}");
        }
        check_gas(&to_env(&envelope, Address::ZERO))?;
        let sender = signature::signer(envelope.signature(), envelope.signature_hash())
            .ok_or_else(|| Refusal("invalid sender: invalid transaction v, r, s values".into()))?;
        Ok(Self { raw, envelope, sender })
    }

    pub fn nonce(&self) -> u64 {
        self.envelope.nonce()
    }

    /// What it pays for each unit of gas.
    pub fn price(&self, fees: &Fees) -> u128 {
        self.envelope.effective_gas_price(Some(fees.base_fee()))
    }

    /// Whether it calls the withdrawal address itself.
    pub fn is_direct(&self) -> bool {
        self.envelope.to() == Some(withdrawal::ADDRESS)
    }

    /// Its cost on L1, as far as that is known before it runs.
    fn known_l1_cost(&self, fees: &Fees) -> U256 {
        fees.l1_cost(self.raw.len(), self.is_direct().into())
    }

    /// The most that it pays in fees at that price. Many tools compute a gas limit as for Ethereum, so the balance pays
    /// what such a limit lacks. That never includes a price that load has raised, nor a contract's withdrawals.
    pub fn budget(&self, fees: &Fees, price: u128) -> U256 {
        let for_gas = U256::from(self.envelope.gas_limit()) * U256::from(price);
        let for_l1 = self.known_l1_cost(&fees.without_load());
        match fees.version {
            Version::One => for_gas + for_l1,
            _ => for_gas.max(for_l1),
        }
    }

    /// The balance that its sender needs.
    pub fn cost(&self, fees: &Fees) -> U256 {
        self.envelope.value().saturating_add(self.budget(fees, self.envelope.max_fee_per_gas()))
    }

    /// Whether a block with these fees can take it.
    pub fn check_fees(&self, fees: &Fees) -> Result<(), Refusal> {
        let cap = match fees.version {
            Version::One => limits::TRANSACTION_GAS,
            _ => limits::CHARGED_GAS,
        };
        let gas = self.envelope.gas_limit();
        require!(gas <= cap, "transaction gas limit too high (cap: {cap}, tx: {gas})");
        check_type(self.envelope.tx_type().into(), fees.version)?;
        check_price(self.envelope.max_fee_per_gas(), fees.base_fee())?;
        let (have, want) = (self.budget(fees, self.price(fees)), self.known_l1_cost(fees));
        require!(have >= want, "insufficient gas for the withdrawal fee: have {have} wei, want {want}");
        Ok(())
    }

    /// Allows a later nonce, which a pool can hold.
    pub fn check_sender(&self, account: &Account, fees: &Fees) -> Result<(), Refusal> {
        let (next, nonce) = (account.nonce, self.nonce());
        require!(nonce >= next, "nonce too low: next nonce {next}, tx nonce {nonce}");
        require!(nonce < u64::MAX, "nonce has max value");
        let (balance, cost) = (account.balance, self.cost(fees));
        if balance >= cost {
            return Ok(());
        }
        let for_gas = U256::from(self.envelope.gas_limit()) * U256::from(self.envelope.max_fee_per_gas());
        let advice = if self.envelope.value().saturating_add(for_gas) <= balance {
            "; the cost includes fees on L1 that the gas limit lacks, so take the limit from eth_estimateGas"
        } else {
            ""
        };
        Err(Refusal(format!(
            "insufficient funds for gas * price + value: balance {balance}, tx cost {cost}, overshot {}{advice}",
            cost - balance
        )))
    }

    /// It has only the gas for the execution.
    pub fn to_env(&self) -> TxEnv {
        to_env(&self.envelope, self.sender)
    }
}

/// Recovers the signer of each authorization. That is slow, so call it only for a transaction that will pay.
pub fn recover_authorities(transaction: &mut TxEnv) {
    for authorization in &mut transaction.authorization_list {
        if let Either::Left(signed) = authorization {
            *authorization = Either::Right(signature::authority(signed));
        }
    }
}

pub fn check_type(kind: u8, version: Version) -> Result<(), Refusal> {
    require!(kind < 3 || version != Version::One, "transaction type not supported: type {kind}, expected 0, 1 or 2");
    Ok(())
}

pub fn check_price(price: u128, base_fee: u64) -> Result<(), Refusal> {
    require!(
        price >= base_fee.into(),
        "max fee per gas less than block base fee: maxFeePerGas: {price}, baseFee: {base_fee}"
    );
    Ok(())
}

/// The checks of gas, which also apply to a simulated call.
pub fn check_gas(transaction: &TxEnv) -> Result<(), Refusal> {
    let gas = transaction.gas_limit;
    require!(
        transaction.tx_type != 4 || !transaction.authorization_list.is_empty(),
        "EIP-7702 transaction with empty auth list"
    );
    let size = transaction.data.len();
    require!(
        transaction.kind.is_call() || size <= MAX_INITCODE_SIZE,
        "max initcode size exceeded: code size {size}, limit {MAX_INITCODE_SIZE}"
    );

    let (price, tip) = (transaction.gas_price, transaction.gas_priority_fee.unwrap_or(0));
    require!(tip <= price, "max priority fee per gas higher than max fee per gas");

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
        gas_limit: envelope.gas_limit().min(limits::TRANSACTION_GAS),
        gas_price: envelope.max_fee_per_gas(),
        gas_priority_fee: envelope.max_priority_fee_per_gas(),
        kind: envelope.kind(),
        value: envelope.value(),
        data: envelope.input().clone(),
        nonce: envelope.nonce(),
        chain_id: envelope.chain_id(),
        access_list: envelope.access_list().cloned().unwrap_or_default(),
        authorization_list: envelope.authorization_list().into_iter().flatten().cloned().map(Either::Left).collect(),
        ..TxEnv::default()
    }
}
