//! The state while transactions run. It reads each key once, and keeps all changes in memory.

use crate::block::Change;
use crate::storage::{Account, Key, Storage, StorageError};
use alloy_primitives::{Address, B256, Bytes, KECCAK256_EMPTY, U256};
use revm::state::{AccountInfo, Bytecode, EvmState};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

type Result<T> = std::result::Result<T, StorageError>;

pub struct State<'a> {
    storage: &'a dyn Storage,
    /// Every key that was written, or read from the storage.
    values: BTreeMap<Key, Change>,
    /// Code whose jump destinations are known.
    analyzed: BTreeMap<B256, Bytecode>,
    /// It also counts code that was known, so that a transaction's result does not depend on earlier ones.
    pub(crate) loaded_code_bytes: usize,
}

impl<'a> State<'a> {
    pub fn new(storage: &'a dyn Storage) -> Self {
        Self { storage, values: BTreeMap::new(), analyzed: BTreeMap::new(), loaded_code_bytes: 0 }
    }

    pub(crate) fn value(&mut self, key: Key) -> Result<&mut Bytes> {
        let change = match self.values.entry(key) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let old = self.storage.read(key)?;
                entry.insert(Change { key, new: old.clone(), old })
            }
        };
        Ok(&mut change.new)
    }

    pub fn set(&mut self, key: Key, value: impl Into<Bytes>) -> Result<()> {
        *self.value(key)? = value.into();
        Ok(())
    }

    pub fn account(&mut self, address: Address) -> Result<Account> {
        Ok(Account::from_value(self.value(Key::Account(address))?))
    }

    pub fn set_account(&mut self, address: Address, account: Account) -> Result<()> {
        self.set(Key::Account(address), account.to_value())
    }

    pub fn credit(&mut self, address: Address, wei: U256) -> Result<()> {
        let account = self.account(address)?;
        self.set_account(address, Account { balance: account.balance.saturating_add(wei), ..account })
    }

    /// The caller knows that the balance is high enough.
    pub fn debit(&mut self, address: Address, wei: U256) -> Result<()> {
        let account = self.account(address)?;
        let balance = account.balance.checked_sub(wei).expect("the balance covers the debit");
        self.set_account(address, Account { balance, ..account })
    }

    /// Applies what a transaction did.
    pub fn commit(&mut self, accounts: EvmState) -> Result<()> {
        for (address, account) in accounts.into_iter().filter(|(_, account)| account.is_touched()) {
            // Only the transaction that creates a contract can destroy it (EIP-6780), so it has no stored slots.
            if account.is_selfdestructed() {
                self.set_account(address, Account::default())?;
                continue;
            }
            let info = &account.info;
            let may_be_new = |code: &&Bytecode| (account.is_created() || code.is_eip7702()) && !code.is_empty();
            if let Some(code) = info.code.as_ref().filter(may_be_new) {
                self.set(Key::Code(info.code_hash), code.original_bytes())?;
            }
            for (slot, value) in account.changed_storage_slots() {
                self.set(Key::Slot(address, (*slot).into()), B256::from(value.present_value))?;
            }
            self.set_account(address, Account::new(info.balance, info.nonce, info.code_hash))?;
        }
        Ok(())
    }

    /// In the order of their keys.
    pub fn into_changes(self) -> Vec<Change> {
        self.values.into_values().filter(|change| change.old != change.new).collect()
    }
}

impl revm::Database for State<'_> {
    type Error = StorageError;

    fn basic(&mut self, address: Address) -> Result<Option<AccountInfo>> {
        let account = self.account(address)?;
        Ok((account != Account::default()).then(|| AccountInfo {
            balance: account.balance,
            nonce: account.nonce,
            code_hash: account.code_hash.unwrap_or(KECCAK256_EMPTY),
            code: None,
            ..AccountInfo::default()
        }))
    }

    fn code_by_hash(&mut self, hash: B256) -> Result<Bytecode> {
        if !self.analyzed.contains_key(&hash) {
            let code = self.value(Key::Code(hash))?.clone();
            let code = Bytecode::new_eip7702_raw(code.clone()).unwrap_or_else(|_| Bytecode::new_legacy(code));
            self.analyzed.insert(hash, code);
        }
        self.loaded_code_bytes = self.loaded_code_bytes.saturating_add(self.analyzed[&hash].len());
        Ok(self.analyzed[&hash].clone())
    }

    fn storage(&mut self, address: Address, slot: U256) -> Result<U256> {
        let (slot, key) = (slot.into(), Key::Slot(address, slot.into()));
        if self.storage.is_known_zero(address, slot) && !self.values.contains_key(&key) {
            return Ok(U256::ZERO);
        }
        Ok(U256::from_be_slice(self.value(key)?))
    }

    fn block_hash(&mut self, number: u64) -> Result<B256> {
        Ok(B256::from_slice(self.value(Key::block_hash(number))?))
    }
}
