//! Where the chain's state is in the rollup's durable storage, and in which form.

use alloy_primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256, hex};
use alloy_rlp::{BufMut, Decodable, Encodable};
use std::fmt;

pub const HEAD_PATH: &str = "/evm/head";

/// The number of the first block that has that version of the rules or a later one, as 8 bytes.
pub const VERSION_2_PATH: &str = "/evm/version_2_from";
/// `dsn bridge` also looks for this text in the kernel's file.
pub const VERSION_3_PATH: &str = "/evm/version_3_from";
pub const VERSION_4_PATH: &str = "/evm/version_4_from";

/// The upgrade that the admin has announced: the hash of its root page, and the end of its notice in seconds as 8 bytes.
pub const UPGRADE_PATH: &str = "/evm/upgrade";

pub fn block_path(number: u64) -> String {
    format!("/evm/blocks/{number}")
}

/// Names one value of the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Key {
    Account(Address),
    Slot(Address, B256),
    /// By its hash.
    Code(B256),
    /// By the block's number modulo 256, which is as far back as `BLOCKHASH` sees.
    BlockHash(u8),
}

/// A value, and the number of the block that wrote it. The gateway needs that number to tell whether the value
/// belongs to the block that it was asked about. For the same reason a value that becomes zero is never deleted.
#[derive(Debug, PartialEq)]
pub struct Stored {
    pub value: Bytes,
    pub written_in: u64,
}

impl Key {
    pub fn block_hash(number: u64) -> Self {
        Self::BlockHash((number % 256) as u8)
    }

    pub fn path(&self) -> String {
        match self {
            Self::Account(address) => format!("/evm/accounts/{}", hex::encode(address)),
            Self::Slot(address, slot) => format!("/evm/slots/{}/{}", hex::encode(address), hex::encode(slot)),
            Self::Code(hash) => format!("/evm/code/{}", hex::encode(hash)),
            Self::BlockHash(index) => format!("/evm/hashes/{index}"),
        }
    }

    /// Code has no fixed size. It needs no block number either, because its key determines it.
    fn value_bytes(&self) -> Option<usize> {
        match self {
            Self::Account(_) => Some(Account::BYTES),
            Self::Slot(..) | Self::BlockHash(_) => Some(32),
            Self::Code(_) => None,
        }
    }

    /// What to write at the key's path.
    pub fn pack(&self, value: &[u8], written_in: u64) -> Vec<u8> {
        match self.value_bytes() {
            Some(_) => [value, &written_in.to_be_bytes()].concat(),
            None => value.to_vec(),
        }
    }

    /// Missing bytes count as zeros, so a test chain's setup file funds an account by writing only its balance.
    pub fn unpack(&self, bytes: Option<Vec<u8>>) -> Stored {
        let mut bytes = bytes.unwrap_or_default();
        let Some(size) = self.value_bytes() else {
            return Stored { value: bytes.into(), written_in: 0 };
        };
        bytes.resize(size + 8, 0);
        let written_in = U256::from_be_slice(&bytes.split_off(size)).to();
        Stored { value: bytes.into(), written_in }
    }

    /// The short form that blocks have. Its length tells the kind.
    pub fn to_bytes(self) -> Vec<u8> {
        match self {
            Self::Account(address) => address.to_vec(),
            Self::Slot(address, slot) => [address.as_slice(), slot.as_slice()].concat(),
            Self::Code(hash) => hash.to_vec(),
            Self::BlockHash(index) => vec![index],
        }
    }
}

impl Encodable for Key {
    fn encode(&self, out: &mut dyn BufMut) {
        self.to_bytes().as_slice().encode(out);
    }
}

impl Decodable for Key {
    fn decode(input: &mut &[u8]) -> alloy_rlp::Result<Self> {
        let bytes = alloy_rlp::Header::decode_bytes(input, false)?;
        match bytes.len() {
            20 => Ok(Self::Account(Address::from_slice(bytes))),
            52 => Ok(Self::Slot(Address::from_slice(&bytes[..20]), B256::from_slice(&bytes[20..]))),
            32 => Ok(Self::Code(B256::from_slice(bytes))),
            1 => Ok(Self::BlockHash(bytes[0])),
            _ => Err(alloy_rlp::Error::UnexpectedLength),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Account {
    pub balance: U256,
    pub nonce: u64,
    pub code_hash: Option<B256>,
}

impl Account {
    const BYTES: usize = 32 + 8 + 32;

    pub fn new(balance: U256, nonce: u64, code_hash: B256) -> Self {
        let has_code = !code_hash.is_zero() && code_hash != KECCAK256_EMPTY;
        Self { balance, nonce, code_hash: has_code.then_some(code_hash) }
    }

    /// Takes the value of a `Key::Account`.
    pub fn from_value(value: &[u8]) -> Self {
        let (balance, nonce, code_hash) = (&value[..32], &value[32..40], &value[40..]);
        Self::new(U256::from_be_slice(balance), U256::from_be_slice(nonce).to(), B256::from_slice(code_hash))
    }

    pub fn to_value(self) -> Bytes {
        let code_hash = self.code_hash.unwrap_or_default();
        [&self.balance.to_be_bytes::<32>()[..], &self.nonce.to_be_bytes(), code_hash.as_slice()].concat().into()
    }
}

/// The state after some block. The kernel reads it from its host, and the gateway from its history or a sequencer.
pub trait Storage {
    /// The `value` of `Key::unpack`.
    fn read(&self, key: Key) -> Result<Bytes, StorageError>;

    /// True only if the slot is zero, and asking this again costs less than remembering it.
    fn is_known_zero(&self, _address: Address, _slot: B256) -> bool {
        false
    }
}

#[derive(Debug, PartialEq)]
pub struct StorageError(pub String);

impl fmt::Display for StorageError {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for StorageError {}
impl revm::database_interface::DBErrorMarker for StorageError {}
