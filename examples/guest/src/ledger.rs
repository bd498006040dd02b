//! The balances: `/balances/ACCOUNT` is a big-endian u64.

use crate::{micheline, Contract, Result};
use tezos_smart_rollup::host::Runtime;
use tezos_smart_rollup::storage::path::RefPath;

const NAME_BYTES_MAX: usize = 40;

/// A copy of one balance. An operation checks everything on copies, and saves them last.
struct Account {
    path: String,
    balance: u64,
}

fn check_name(name: &str) -> Result<()> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if is_plain && (1..=NAME_BYTES_MAX).contains(&name.len()) {
        Ok(())
    } else {
        Err("a name has 1 to 40 letters and digits")
    }
}

impl Account {
    fn load(host: &impl Runtime, name: &str) -> Result<Self> {
        check_name(name)?;
        let path = format!("/balances/{name}");
        let mut bytes = [0; 8];
        // A missing value leaves the zeros.
        let _ = host.store_read_slice(&RefPath::assert_from(path.as_bytes()), 0, &mut bytes);
        Ok(Self { path, balance: u64::from_be_bytes(bytes) })
    }

    fn credit(self, amount: u64) -> Result<Self> {
        let balance = self.balance.checked_add(amount).ok_or("the balance would overflow")?;
        Ok(Self { balance, ..self })
    }

    fn debit(self, amount: u64) -> Result<Self> {
        if amount == 0 {
            return Err("the amount is 0");
        }
        let balance = self.balance.checked_sub(amount).ok_or("the balance is too low")?;
        Ok(Self { balance, ..self })
    }

    fn save(&self, host: &mut impl Runtime) {
        let path = RefPath::assert_from(self.path.as_bytes());
        host.store_write(&path, &self.balance.to_be_bytes(), 0).expect("the path is valid");
    }
}

pub fn deposit(host: &mut impl Runtime, to: &str, amount: u64) -> Result<()> {
    Account::load(host, to)?.credit(amount)?.save(host);
    host.write_debug(&format!("{to} deposits {amount}\n"));
    Ok(())
}

pub fn pay(host: &mut impl Runtime, from: &str, to: &str, amount: u64) -> Result<()> {
    if from == to {
        return Err("the accounts are the same");
    }
    let payer = Account::load(host, from)?.debit(amount)?;
    let payee = Account::load(host, to)?.credit(amount)?;

    payer.save(host);
    payee.save(host);
    host.write_debug(&format!("{from} pays {amount} to {to}\n"));
    Ok(())
}

pub fn withdraw(host: &mut impl Runtime, ticketer: &Contract, from: &str, address: &str, amount: u64) -> Result<()> {
    check_name(address)?;
    let payer = Account::load(host, from)?.debit(amount)?;

    host.write_output(&micheline::withdrawal(ticketer, address, amount)).map_err(|_| "the outbox is full")?;
    payer.save(host);
    host.write_debug(&format!("{from} withdraws {amount} to {address}\n"));
    Ok(())
}
