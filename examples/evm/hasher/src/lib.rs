//! Takes the place of the crate `foldhash`, which revm's hash maps use and no feature replaces.
//!
//! That crate needs a secret seed, and a kernel has no secret. Whoever knows the seed can write down any number of
//! keys with one hash, and each access then takes time for all of them. This crate uses the standard library's SipHash
//! instead, with a seed that a kernel changes for each transaction. No result of a transaction depends on the seed.

use std::cell::Cell;
use std::hash::{BuildHasher, RandomState};

thread_local! {
    /// It begins at random, except in a kernel.
    static SEED: Cell<u128> = Cell::new(RandomState::new().hash_one(0).into());
}

/// For the maps that this thread makes from now on.
pub fn set_seed(seed: u128) {
    SEED.set(seed);
}

pub mod fast {
    use std::hash::{BuildHasher, DefaultHasher, Hasher};

    pub type FoldHasher<'a> = DefaultHasher;

    #[derive(Clone, Debug)]
    pub struct RandomState(u128);

    impl Default for RandomState {
        fn default() -> Self {
            Self(super::SEED.get())
        }
    }

    impl BuildHasher for RandomState {
        type Hasher = DefaultHasher;

        fn build_hasher(&self) -> DefaultHasher {
            let mut hasher = DefaultHasher::new();
            hasher.write_u128(self.0);
            hasher
        }
    }
}
