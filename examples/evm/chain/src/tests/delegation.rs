use super::{CAROL, chain_with, supply};
use crate::fees::Version;
use crate::storage::{Key, Storage};
use crate::testing::*;
use crate::withdrawal;
use alloy_primitives::{Address, B256, U256, hex};

#[test]
fn an_account_runs_the_code_that_it_has_authorized_until_it_revokes_that() {
    // Adds 1 to slot 0.
    let (mut chain, counter) = chain_with(&hex!("60015f54015f55"));
    let count = |chain: &Chain| U256::from_be_slice(&chain.read(Key::Slot(ALICE.address(), B256::ZERO)).unwrap());
    let call_alice = |nonce| call(nonce, ALICE.address(), 0, b"");

    chain.make_block(&[delegating(BOB, call_alice(1), &[(ALICE, 7, CAROL), (ALICE, 0, counter)])]);
    chain.make_block(&[ALICE.sign(call_alice(1))]);
    assert_eq!(count(&chain), U256::from(2));
    let code = chain.read(Key::Code(chain.account(ALICE.address()).code_hash.unwrap())).unwrap();
    assert_eq!(code, [&hex!("ef0100")[..], counter.as_slice()].concat());

    chain.make_block(&[delegating(ALICE, call_alice(2), &[(ALICE, 3, Address::ZERO)])]);
    assert_eq!((count(&chain), chain.account(ALICE.address()).code_hash), (U256::from(2), None));
}

#[test]
fn a_delegation_to_the_bridge_withdraws_nothing() {
    let mut chain = Chain::default();
    let mut request = withdraw(0, 1, RECEIVER);
    request.to = ALICE.address().into();
    let made = chain.make_block(&[delegating(BOB, request, &[(ALICE, 0, withdrawal::ADDRESS)])]);
    assert!(made.block.transactions[0].is_success && made.withdrawals.is_empty());
    assert_eq!(supply(&chain), FUNDS + FUNDS);
}

#[test]
fn an_account_that_spends_its_whole_balance_has_paid_its_fees_before() {
    // Sends its balance to Bob.
    let (mut chain, spender) =
        chain_with(&[&hex!("5f5f5f5f4773")[..], BOB.address().as_slice(), &hex!("5af1")].concat());
    let mut spending = call(0, ALICE.address(), 0, b"");
    spending.gas_limit = 1 << 40;
    assert!(chain.make_block(&[delegating(ALICE, spending, &[(ALICE, 1, spender)])]).block.transactions[0].is_success);
    assert!(chain.account(BOB.address()).balance > FUNDS);
    assert_eq!(supply(&chain), FUNDS + FUNDS);
}

#[test]
fn version_1_and_an_empty_list_refuse_it() {
    let mut old = Chain { version: Version::One, ..Chain::default() };
    let refusals = old.make_block(&[delegating(BOB, call(0, CAROL, 0, b""), &[(ALICE, 0, CAROL)])]).refusals;
    assert!(refusals[0].starts_with("transaction type not supported"));
    let refusals = Chain::default().make_block(&[delegating(BOB, call(0, CAROL, 0, b""), &[])]).refusals;
    assert!(refusals[0].ends_with("empty auth list"));
}
