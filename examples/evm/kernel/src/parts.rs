//! Joins the parts of a long transaction. They wait in the storage, because a level can end between two of them.

use crate::host::Host;
use evm_chain::limits::TRANSACTION_BYTES;
use evm_chain::transaction::Refusal;

const PATH: &str = "/evm/parts";

pub fn begin(host: &impl Host, part: &[u8]) {
    host.delete(PATH);
    host.write(PATH, 0, part);
}

pub fn append(host: &impl Host, part: &[u8]) -> Result<(), Refusal> {
    let size = host.size(PATH).ok_or(Refusal("a part of a transaction came without the first one".into()))?;
    if size + part.len() > TRANSACTION_BYTES {
        host.delete(PATH);
        return Err(Refusal(format!("oversized data: the parts exceed {TRANSACTION_BYTES} bytes")));
    }
    host.write(PATH, size, part);
    Ok(())
}

pub fn finish(host: &impl Host, part: &[u8]) -> Result<Vec<u8>, Refusal> {
    append(host, part)?;
    let transaction = host.read(PATH).unwrap_or_default();
    host.delete(PATH);
    Ok(transaction)
}
