//! Signers and a chain in memory, for tests.

use crate::block::{Block, Head};
use crate::builder::Builder;
use crate::config::Config;
use crate::fees::{Fees, Version};
use crate::forced;
use crate::message::FORCED;
use crate::storage::{Account, HEAD_PATH, Key, Storage, StorageError, block_path};
use crate::transaction::Transaction;
use crate::withdrawal::{self, WEI_PER_MUTEZ, Withdrawal};
use alloy_consensus::{SignableTransaction, TxEip1559, TxEip7702, TxEnvelope};
use alloy_eips::eip2718::Encodable2718;
use alloy_eips::eip7702::Authorization;
use alloy_primitives::{Address, B256, Bytes, Signature, TxKind, U256, keccak256};
use alloy_sol_types::SolCall;
use secp256k1::{Message, Secp256k1, SecretKey};
use std::collections::BTreeMap;

pub const ALICE: Signer = Signer(1);
pub const BOB: Signer = Signer(2);
/// The first balance of both.
pub const FUNDS: U256 = U256::from_limbs([10_000_000_000_000_000_000, 0, 0, 0]);
pub const BASE_FEE: u64 = 1000;
pub const BYTE_FEE: u64 = 7;
pub const RECEIVER: &str = "tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx";
pub const TZ7: &str = "tz7PGKPpdACJPtA1KuH79VGzbZFGo9ZiJCDh";
pub const TZA: &str = "tzaLujN6bTmPSax3fhvDTqmPqGR54MBwPaxe";
pub const TZA_TAG: u8 = 255;

#[derive(Clone, Copy)]
pub struct Signer(pub u8);

impl Signer {
    fn key(self) -> SecretKey {
        SecretKey::from_byte_array([self.0; 32]).unwrap()
    }

    pub fn address(self) -> Address {
        Address::from_raw_public_key(&self.key().public_key(&Secp256k1::new()).serialize_uncompressed()[1..])
    }

    pub fn signature(self, transaction: &impl SignableTransaction<Signature>) -> Signature {
        self.sign_hash(transaction.signature_hash())
    }

    fn sign_hash(self, hash: B256) -> Signature {
        let message = Message::from_digest(hash.0);
        let (id, compact) = Secp256k1::new().sign_ecdsa_recoverable(message, &self.key()).serialize_compact();
        Signature::from_bytes_and_parity(&compact, i32::from(id) == 1)
    }

    pub fn sign(self, transaction: TxEip1559) -> Bytes {
        let signature = self.signature(&transaction);
        TxEnvelope::from(transaction.into_signed(signature)).encoded_2718().into()
    }
}

pub fn call(nonce: u64, to: Address, wei: u64, input: &[u8]) -> TxEip1559 {
    TxEip1559 {
        chain_id: 42,
        nonce,
        gas_limit: 1_000_000,
        max_fee_per_gas: BASE_FEE.into(),
        to: to.into(),
        value: U256::from(wei),
        input: input.to_vec().into(),
        ..TxEip1559::default()
    }
}

/// Creates a contract with this code, of at most 255 bytes.
pub fn deploy(nonce: u64, code: &[u8]) -> TxEip1559 {
    // PUSH1 size, DUP1, PUSH1 9, PUSH0, CODECOPY, PUSH0, RETURN
    let constructor = [0x60, code.len() as u8, 0x80, 0x60, 9, 0x5f, 0x39, 0x5f, 0xf3];
    TxEip1559 { to: TxKind::Create, ..call(nonce, Address::ZERO, 0, &[&constructor, code].concat()) }
}

/// The same transaction with type 4. Each authorization has its signer, that one's nonce, and the contract.
pub fn delegating(sender: Signer, plain: TxEip1559, authorizations: &[(Signer, u64, Address)]) -> Bytes {
    let sign = |&(signer, nonce, address): &(Signer, u64, Address)| {
        let authorization = Authorization { chain_id: U256::from(plain.chain_id), address, nonce };
        authorization.clone().into_signed(signer.sign_hash(authorization.signature_hash()))
    };
    let authorization_list = authorizations.iter().map(sign).collect();
    let TxEip1559 { chain_id, nonce, gas_limit, max_fee_per_gas, value, input, .. } = plain;
    let to = *plain.to.to().unwrap();
    let unsigned = TxEip7702 {
        chain_id,
        nonce,
        gas_limit,
        max_fee_per_gas,
        to,
        value,
        input,
        authorization_list,
        ..Default::default()
    };
    TxEnvelope::from(unsigned.clone().into_signed(sender.signature(&unsigned))).encoded_2718().into()
}

/// It halts at once, which takes all of its gas.
pub fn burn(nonce: u64, gas_limit: u64) -> TxEip1559 {
    TxEip1559 { gas_limit, input: [0xfe].into(), ..deploy(nonce, b"") }
}

pub fn withdraw(nonce: u64, mutez: u64, receiver: &str) -> TxEip1559 {
    let input = withdrawal::withdrawCall { receiver: receiver.into() }.abi_encode();
    TxEip1559 { value: U256::from(mutez) * WEI_PER_MUTEZ, ..call(nonce, withdrawal::ADDRESS, 0, &input) }
}

pub fn resend(nonce: u64, number: u64) -> TxEip1559 {
    let input = withdrawal::resendCall { number: U256::from(number) }.abi_encode();
    TxEip1559 { value: withdrawal::RESEND_FEE, ..call(nonce, withdrawal::ADDRESS, 0, &input) }
}

pub fn forcing(raw: &[u8]) -> Bytes {
    [&[FORCED], raw].concat().into()
}

/// The durable storage after the setup file. Withdrawals have no fee, and the first balances need no deposit.
pub fn setup() -> BTreeMap<String, Vec<u8>> {
    let config = [
        vec![42],
        BASE_FEE.to_be_bytes().to_vec(),
        vec![BYTE_FEE as u8],
        vec![0xfe; 20],
        vec![0xaa; 20],
        vec![0xbb; 20],
        vec![0],
    ];
    let funds = [ALICE, BOB].map(|signer| (Key::Account(signer.address()).path(), FUNDS.to_be_bytes_vec()));
    let unbacked = ("/evm/config/unbacked".into(), vec![1]);
    Config::PATHS.map(String::from).into_iter().zip(config).chain(funds).chain([unbacked]).collect()
}

#[derive(Clone)]
pub struct Chain {
    pub config: Config,
    pub head: Head,
    /// Of the next block.
    pub version: Version,
    pub seconds: u64,
    /// By their paths.
    pub values: BTreeMap<String, Vec<u8>>,
}

/// A block, with what else its builder returned.
pub struct Made {
    pub block: Block,
    pub withdrawals: Vec<Withdrawal>,
    pub refusals: Vec<String>,
}

impl Default for Chain {
    fn default() -> Self {
        let values = setup();
        let config = Config::parse(Config::PATHS.map(|path| values.get(path).cloned())).unwrap();
        Self { head: Head::genesis(&config), config, version: Version::NEWEST, seconds: 0, values }
    }
}

impl Chain {
    pub fn account(&self, address: Address) -> Account {
        Account::from_value(&self.read(Key::Account(address)).unwrap())
    }

    /// Of the next block.
    pub fn fees(&self) -> Fees {
        Fees::after(&self.head.header, &self.config, self.version, self.seconds)
    }

    pub fn builder(&self) -> Builder<'_> {
        let mut builder = Builder::new(self, &self.config, &self.head.header, self.version).unwrap();
        builder.advance_time(self.seconds);
        builder
    }

    /// Makes a block that deposits the fee of a forced transaction.
    pub fn pay_for(&mut self, raw: &[u8]) -> Block {
        self.deposit(forced::fee_address(keccak256(raw)), 1_000_000, 0)
    }

    /// Makes a block with that deposit.
    pub fn deposit(&mut self, receiver: Address, mutez: u64, signer_tag: u8) -> Block {
        let mut builder = self.builder();
        builder.deposit(self.head.deposit_count, receiver, mutez).unwrap();
        builder.show_kind(signer_tag).unwrap();
        let block = builder.finish();
        self.store(&block);
        block
    }

    /// A transaction can also be the message that `forcing` returns.
    pub fn make_block(&mut self, transactions: &[Bytes]) -> Made {
        let mut builder = self.builder();
        let mut execute = |raw: &Bytes| match raw.first() {
            Some(&FORCED) => builder.force(raw.slice(1..)).map(drop),
            _ => builder.execute(Transaction::decode(raw.clone(), &self.config)?),
        };
        let refusals = transactions.iter().filter_map(|raw| execute(raw).err()).map(|refusal| refusal.0).collect();
        let block = builder.finish();
        self.store(&block);
        Made { withdrawals: block.withdrawals().collect(), block, refusals }
    }

    fn store(&mut self, block: &Block) {
        let number = block.header.number;
        self.values
            .extend(block.changes.iter().map(|change| (change.key.path(), change.key.pack(&change.new, number))));
        self.values.insert(block_path(number), alloy_rlp::encode(block));
        for path in self.version.begun_paths(&self.head.header) {
            self.values.insert(path.into(), number.to_be_bytes().to_vec());
        }
        self.head.header = block.header.clone();
        self.head.deposit_count += block.deposits.len() as u64;
        self.values.insert(HEAD_PATH.into(), alloy_rlp::encode(&self.head));
    }
}

impl Storage for Chain {
    fn read(&self, key: Key) -> Result<Bytes, StorageError> {
        Ok(key.unpack(self.values.get(&key.path()).cloned()).value)
    }
}
