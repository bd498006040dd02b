//! Recovers signers with libsecp256k1.

use alloy_eips::eip7702::{RecoveredAuthority, RecoveredAuthorization, SignedAuthorization};
use alloy_primitives::{Address, B256, Signature};
use revm::precompile::{Crypto, PrecompileHalt};
use secp256k1::ecdsa::{RecoverableSignature, RecoveryId};
use secp256k1::{Message, Secp256k1};

fn recover(compact: &[u8], recovery_id: u8, hash: B256) -> Result<Address, secp256k1::Error> {
    let signature = RecoverableSignature::from_compact(compact, RecoveryId::try_from(i32::from(recovery_id))?)?;
    let key = Secp256k1::verification_only().recover_ecdsa(Message::from_digest(hash.0), &signature)?;
    Ok(Address::from_raw_public_key(&key.serialize_uncompressed()[1..]))
}

/// A transaction's signature must have the lower of its two values of `s` (EIP-2).
pub fn signer(signature: &Signature, hash: B256) -> Option<Address> {
    if signature.normalize_s().is_some() {
        return None;
    }
    recover(&signature.as_bytes()[..64], signature.v().into(), hash).ok()
}

/// An authorization with an invalid signature is skipped (EIP-7702).
pub fn authority(signed: &SignedAuthorization) -> RecoveredAuthorization {
    let address = signed.signature().ok().and_then(|signature| signer(&signature, signed.signature_hash()));
    let authority = address.map_or(RecoveredAuthority::Invalid, RecoveredAuthority::Valid);
    RecoveredAuthorization::new_unchecked(signed.inner().clone(), authority)
}

/// For the precompile `ecrecover`. revm's own binding of the library needs random numbers, which a kernel lacks.
#[derive(Debug)]
pub struct Libsecp256k1;

impl Crypto for Libsecp256k1 {
    fn secp256k1_ecrecover(&self, compact: &[u8; 64], id: u8, hash: &[u8; 32]) -> Result<[u8; 32], PrecompileHalt> {
        let address = recover(compact, id, hash.into()).map_err(|_| PrecompileHalt::Secp256k1RecoverFailed)?;
        Ok(address.into_word().0)
    }
}
