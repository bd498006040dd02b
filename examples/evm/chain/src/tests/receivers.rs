use super::{CAROL, supply};
use crate::fees::Version;
use crate::forced;
use crate::storage::{Key, Storage};
use crate::testing::*;
use alloy_primitives::{B256, U256, keccak256};

#[test]
fn before_version_4_a_signers_kind_changes_nothing() {
    for version in [Version::One, Version::Two, Version::Three] {
        let mut chain = Chain { version, ..Chain::default() };
        assert_eq!(chain.clone().deposit(CAROL, 1, 0), chain.deposit(CAROL, 1, TZA_TAG));
        assert_eq!(chain.make_block(&[ALICE.sign(withdraw(0, 1, TZA))]).withdrawals, []);

        chain.version = Version::Four;
        assert_eq!(chain.make_block(&[ALICE.sign(withdraw(1, 1, TZA))]).withdrawals, []);
        chain.deposit(CAROL, 1, TZA_TAG);
        assert_eq!(chain.make_block(&[ALICE.sign(withdraw(2, 1, TZA))]).withdrawals[0].receiver, TZA);
    }
}

#[test]
fn a_forced_exit_to_an_unshown_kind_keeps_its_value_and_records_the_whole_reason() {
    let reason_in = |version| {
        let (mut chain, raw) = (Chain { version, ..Chain::default() }, ALICE.sign(withdraw(0, 5, TZA)));
        chain.pay_for(&raw);
        chain.make_block(&[forcing(&raw)]);
        assert_eq!((supply(&chain), chain.account(ALICE.address()).balance), (FUNDS * U256::from(2), FUNDS));
        let slot = |slot| chain.read(Key::Slot(forced::fee_address(keccak256(&raw)), B256::with_last_byte(slot)));
        let text: Vec<u8> = (1..=3).flat_map(|number| slot(number).unwrap()).filter(|byte| *byte != 0).collect();
        String::from_utf8(text).unwrap()
    };
    assert_eq!(reason_in(Version::Three), "the receiver is not a tz address");
    assert!(reason_in(Version::Four).ends_with("first deposit from one, or withdraw to tz1 to tz4"));
}
