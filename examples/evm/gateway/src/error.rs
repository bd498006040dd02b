//! Errors, with the JSON-RPC codes that geth gives them.

use alloy_primitives::Bytes;
use evm_chain::storage::StorageError;
use evm_chain::transaction::Refusal;
use jsonrpsee::types::ErrorObjectOwned;

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Code {
    /// geth's code for a refused transaction, and for most other errors.
    Default = -32000,
    /// The sequencer cannot answer now. This code and the next are from EIP-1474.
    Unavailable = -32002,
    LimitExceeded = -32005,
    InvalidParams = -32602,
    Internal = -32603,
    Reverted = 3,
    /// This code and the next are from EIP-7966.
    SyncTimeout = 4,
    SyncNotExecuted = 5,
    Pruned = 4444,
}

#[derive(Debug)]
pub struct Error {
    pub code: Code,
    pub message: String,
    pub data: Option<Bytes>,
}

impl Code {
    pub fn error(self, message: impl Into<String>) -> Error {
        Error { code: self, message: message.into(), data: None }
    }
}

impl Error {
    pub fn pruned() -> Self {
        Code::Pruned.error("pruned history unavailable")
    }

    pub fn with_data(self, data: impl Into<Bytes>) -> Self {
        Self { data: Some(data.into()), ..self }
    }
}

impl From<Error> for ErrorObjectOwned {
    fn from(error: Error) -> Self {
        Self::owned(error.code as i32, error.message, error.data)
    }
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Code::Default.error(refusal.0)
    }
}

impl From<StorageError> for Error {
    fn from(error: StorageError) -> Self {
        Code::Default.error(error.0)
    }
}

macro_rules! internal_errors {
    ($($source:ty => $subject:literal,)+) => {$(
        impl From<$source> for Error {
            fn from(error: $source) -> Self {
                Code::Internal.error(format!("{}: {error}", $subject))
            }
        }
    )+};
}

internal_errors! {
    alloy_rlp::Error => "a block does not have this gateway's format",
    redb::CommitError => "history",
    redb::SetDurabilityError => "history",
    redb::StorageError => "history",
    redb::TableError => "history",
    redb::TransactionError => "history",
    tokio::task::JoinError => "a task failed",
}
