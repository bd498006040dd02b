//! The kinds of L1 account that a withdrawal can pay.
//!
//! **Invariant: no withdrawal is accepted for a kind of account that L1 has not shown.** L1 cannot execute such a
//! message, and the rollup has burnt its tez by then. A kernel cannot ask which kinds its network has. But each deposit
//! names the account that signed it, which proves that L1 has that kind.

use crate::fees::Version;
use crate::state::State;
use crate::storage::{Key, StorageError};
use crate::withdrawal::ADDRESS;
use alloy_primitives::{B256, U256};

/// The prefix of its base58 form, and the account's hash.
pub(crate) const BYTES: usize = 3 + 20;

/// Of `ADDRESS`. Bit N says that an account with the tag N has signed a deposit. It is in that storage so that a fork's
/// stand-in can read it, and no withdrawal gets this number.
pub const SHOWN_SLOT: U256 = U256::from_limbs([u64::MAX, 0, 0, 0]);

/// tz1, tz2, tz3 and tz4. The kernel cannot see whether a KT1 exists and takes tez, so paying one could lose it.
const ALWAYS: [[u8; 3]; 4] = [[6, 161, 159], [6, 161, 161], [6, 161, 164], [6, 161, 166]];

/// tz7 and tza, each with the tag of its binary form. tz5 is left out, because protocol 027 abolishes it.
const ONCE_SHOWN: [([u8; 3], u8); 2] = [([6, 161, 174], 7), ([6, 161, 241], 255)];

pub(crate) enum Kind {
    Always,
    /// With its bit of `SHOWN_SLOT`.
    OnceShown(usize),
    Never,
}

impl Kind {
    pub(crate) fn of(receiver: &[u8], version: Version) -> Self {
        let is = |prefix: &[u8; 3]| receiver.len() == BYTES && receiver.starts_with(prefix);
        match ONCE_SHOWN.iter().find(|(prefix, _)| is(prefix)) {
            Some(&(_, tag)) if version >= Version::Four => Self::OnceShown(tag.into()),
            _ if ALWAYS.iter().any(is) => Self::Always,
            _ => Self::Never,
        }
    }
}

/// Takes the tag of the account that has signed a deposit.
pub(crate) fn show(state: &mut State, tag: u8, version: Version) -> Result<(), StorageError> {
    if version < Version::Four || !ONCE_SHOWN.iter().any(|(_, known)| *known == tag) {
        return Ok(());
    }
    let key = Key::Slot(ADDRESS, SHOWN_SLOT.into());
    let shown = U256::from_be_slice(state.value(key)?) | U256::ONE << tag;
    state.set(key, B256::from(shown))
}
