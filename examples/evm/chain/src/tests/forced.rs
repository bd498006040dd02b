use super::fees::{GWEI, gwei, paying, priced_chain, withdrawals_of};
use super::{CAROL, supply};
use crate::fees::Version;
use crate::forced::{self, FEE, Fate};
use crate::limits::TRANSACTION_GAS;
use crate::load::Resource;
use crate::settings::Settings;
use crate::storage::{Account, Key, Storage};
use crate::testing::*;
use crate::withdrawal::WEI_PER_MUTEZ;
use alloy_consensus::TxEip1559;
use alloy_primitives::{B256, Bytes, U256, hex, keccak256};

/// The stored fate, and its text.
fn fate(chain: &Chain, raw: &[u8]) -> (u8, String) {
    let slot = |number| chain.read(Key::Slot(forced::fee_address(keccak256(raw)), B256::with_last_byte(number)));
    let text = [1, 2, 3].map(|number| slot(number).unwrap()).concat();
    (slot(0).unwrap()[31], String::from_utf8(text).unwrap().trim_end_matches('\0').into())
}

fn force(chain: &mut Chain, raw: &[u8]) -> Made {
    chain.pay_for(raw);
    chain.make_block(&[forcing(raw)])
}

/// The admin's highest settings, and backlogs of an hour.
fn raise_every_price(chain: &mut Chain) {
    let mut fees = chain.fees();
    fees.settings =
        Settings { base_fee: 100 * GWEI, byte_fee: 10_000 * GWEI, withdrawal_fee: 1_000_000, ..fees.settings };
    for resource in Resource::OF_BASE_FEE.into_iter().chain([Resource::Withdrawals]) {
        fees.load.add(resource, 3600 * fees.settings.rates()[resource as usize]);
    }
    fees.record(&mut chain.head.header);
}

#[test]
fn no_price_keeps_a_whole_balance_from_leaving() {
    let mutez: u64 = (FUNDS / WEI_PER_MUTEZ).to();
    for (is_dear, is_direct, price) in (0..8).map(|bits| (bits & 1 > 0, bits & 2 > 0, bits / 4 * 2)) {
        let (mut chain, contract) = priced_chain(&withdrawals_of(mutez, 1));
        if is_dear {
            raise_every_price(&mut chain);
        }
        let exit = paying(200_000, price, withdraw(0, mutez, RECEIVER));
        let raw = ALICE.sign(if is_direct { exit } else { TxEip1559 { to: contract.into(), ..exit } });
        let before = supply(&chain);
        let made = force(&mut chain, &raw);
        assert_eq!(made.withdrawals.iter().map(|each| each.mutez.to()).collect::<Vec<u64>>(), [mutez]);
        assert_eq!(chain.account(ALICE.address()), Account { nonce: 1, ..Account::default() });
        assert_eq!(fate(&chain, &raw), (Fate::Succeeded as u8, String::new()));
        assert_eq!(made.block.gas_price(&made.block.transactions[0].envelope()), 0);
        // Of the fee, only the withdrawal's cost on L1 is left.
        assert_eq!(supply(&chain), before - FUNDS + U256::from(85_000) * WEI_PER_MUTEZ);
    }
}

#[test]
fn a_copy_that_comes_before_the_fee_changes_nothing() {
    let (mut chain, _) = priced_chain(b"");
    let raw = ALICE.sign(paying(200_000, 0, withdraw(0, 5, RECEIVER)));
    let address = forced::fee_address(keccak256(&raw));
    chain.values.insert(Key::Account(address).path(), (FEE - U256::ONE).to_be_bytes_vec());
    let made = chain.clone().make_block(&[forcing(&raw), raw.clone()]);
    assert_eq!((made.refusals.len(), made.block), (2, chain.clone().make_block(&[]).block));
    assert_eq!(force(&mut chain, &raw).withdrawals.len(), 1);
}

#[test]
fn in_version_2_a_higher_base_fee_cancelled_an_exit() {
    let (mut chain, _) = priced_chain(b"");
    chain.version = Version::Two;
    let raw = ALICE.sign(paying(100_000_000, 2, withdraw(0, 5, RECEIVER)));
    assert_eq!(chain.clone().make_block(std::slice::from_ref(&raw)).withdrawals.len(), 1);
    raise_every_price(&mut chain);
    chain.pay_for(&raw);
    assert_eq!(chain.make_block(&[forcing(&raw), raw]).refusals.len(), 2);
}

#[test]
fn each_paid_attempt_leaves_its_fate() {
    // Repeats MULMOD until the gas runs out.
    let (mut chain, slow) = priced_chain(&hex!("5b 5f5f5f0950 5f56"));
    chain.make_block(&[ALICE.sign(paying(200_000, 1, call(0, CAROL, 0, b"")))]);
    let sign = |transaction| ALICE.sign(TxEip1559 { max_fee_per_gas: 0, ..transaction });
    let cases = [
        (sign(withdraw(1, 5, "nobody")), Fate::Reverted, "the receiver is not a tz address"),
        (sign(burn(1, 100_000)), Fate::Halted, ""),
        (Bytes::from("junk"), Fate::Invalid, ""),
        (sign(TxEip1559 { chain_id: 1, ..call(1, CAROL, 0, b"") }), Fate::Invalid, ""),
        (sign(call(0, CAROL, 0, b"")), Fate::NonceTooLow, "1"),
        (sign(call(2, CAROL, 0, b"")), Fate::NonceTooHigh, "1"),
        (sign(TxEip1559 { value: FUNDS, ..call(1, CAROL, 0, b"") }), Fate::LacksValue, ""),
        (sign(TxEip1559 { gas_limit: TRANSACTION_GAS, ..call(1, slow, 0, b"") }), Fate::TooSlow, ""),
    ];
    for (raw, expected, text) in cases {
        let (mut chain, before) = (chain.clone(), supply(&chain));
        let has_run = matches!(expected, Fate::Reverted | Fate::Halted);
        chain.pay_for(&raw);
        let mut builder = chain.builder();
        assert_eq!(builder.force(raw.clone()), Ok(expected));
        assert_eq!((builder.is_empty(), builder.is_full()), (false, !has_run), "{expected:?}");

        let block = chain.make_block(&[forcing(&raw)]).block;
        assert_eq!(fate(&chain, &raw), (expected as u8, text.into()));
        assert_eq!((block.transactions.len(), forced::is_forced(&block, keccak256(&raw))), (has_run.into(), has_run));
        assert_eq!((chain.account(ALICE.address()).nonce, supply(&chain)), (1 + u64::from(has_run), before));
    }
}

#[test]
fn a_refused_transaction_can_be_forced_again_and_a_success_cannot_be_hidden() {
    let (mut chain, _) = priced_chain(b"");
    let [first, second] = [0, 1].map(|nonce| ALICE.sign(paying(21_000, 0, call(nonce, CAROL, 1, b""))));
    for raw in [&second, &first, &second, &second] {
        force(&mut chain, raw);
    }
    assert_eq!(fate(&chain, &second), (Fate::Succeeded as u8, String::new()));
    assert_eq!(chain.account(CAROL).balance, U256::from(2));
}

#[test]
fn a_further_withdrawal_pays_at_most_the_fixed_fee_from_its_value() {
    for (is_dear, fee) in [(false, 85_000), (true, 1_000_000)] {
        let (mut chain, contract) = priced_chain(&withdrawals_of(1_000_001, 2));
        if is_dear {
            raise_every_price(&mut chain);
        }
        let earned = chain.account(chain.config.fee_account).balance;
        let made =
            force(&mut chain, &ALICE.sign(TxEip1559 { to: contract.into(), ..withdraw(0, 2_000_002, RECEIVER) }));
        let paid: Vec<u64> = made.withdrawals.iter().map(|each| each.mutez.to()).collect();
        assert_eq!(paid, [1_000_001, 1_000_001 - fee]);
        assert_eq!(chain.account(chain.config.fee_account).balance, earned + gwei(2 * 85_000_000));
    }
}

#[test]
fn a_flood_of_forced_computation_burns_its_fees_and_raises_no_price() {
    let (mut chain, _) = priced_chain(b"");
    let (before, earned) = (supply(&chain), chain.account(chain.config.fee_account));
    for nonce in 0..20 {
        assert_eq!(force(&mut chain, &ALICE.sign(burn(nonce, TRANSACTION_GAS))).block.header.gas_used, TRANSACTION_GAS);
    }
    assert_eq!((supply(&chain), chain.account(chain.config.fee_account)), (before, earned));
    assert_eq!(chain.fees().base_fee(), GWEI);
}
