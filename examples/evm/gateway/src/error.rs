//! Errors, with the JSON-RPC codes that geth gives them.

use alloy_primitives::Bytes;
use evm_chain::storage::StorageError;
use evm_chain::transaction::Refusal;
use serde::{Serialize, Serializer};

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Code {
    /// geth's code for a refused transaction, and for most other errors.
    Default = -32000,
    /// The sequencer cannot answer now. This code and the next are from EIP-1474.
    Unavailable = -32002,
    /// The sequencer's chain is not the history's. The gateway exits.
    OtherChain = -32003,
    LimitExceeded = -32005,
    TooManySubscriptions = -32006,
    RequestTooLarge = -32007,
    ResponseTooLarge = -32008,
    BatchTooLarge = -32010,
    Parse = -32700,
    InvalidRequest = -32600,
    MethodNotFound = -32601,
    InvalidParams = -32602,
    Internal = -32603,
    Reverted = 3,
    /// This code and the next are from EIP-7966.
    SyncTimeout = 4,
    SyncNotExecuted = 5,
    Pruned = 4444,
}

#[derive(Debug, Serialize)]
pub struct Error {
    pub code: Code,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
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

impl Serialize for Code {
    fn serialize<S: Serializer>(&self, serializer: S) -> std::result::Result<S::Ok, S::Error> {
        serializer.serialize_i32(*self as i32)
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
    redb::CommitError => "the data directory",
    redb::SetDurabilityError => "the data directory",
    redb::StorageError => "the data directory",
    redb::TableError => "the data directory",
    redb::TransactionError => "the data directory",
    tokio::task::JoinError => "a task failed",
}
