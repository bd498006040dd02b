mod delegation;
mod fees;
mod forced;
mod gas;
mod receivers;

use crate::block::Block;
use crate::fees::Version;
use crate::message::{self, Message};
use crate::storage::{Account, Key, Storage};
use crate::testing::*;
use crate::withdrawal::{self, RESEND_FEE, WEI_PER_MUTEZ, Withdrawal};
use crate::{limits, transaction::Transaction};
use alloy_consensus::crypto::SECP256K1N_HALF;
use alloy_consensus::proofs::calculate_transaction_root;
use alloy_consensus::{SignableTransaction, TxEip1559, TxEip2930, TxEnvelope, TxLegacy};
use alloy_eips::eip2718::Encodable2718;
use alloy_primitives::{Address, B256, Bytes, Signature, U256, hex};
use revm::state::{EvmState, EvmStorage};
use std::hash::BuildHasher;

const CAROL: Address = Address::repeat_byte(3);

fn encode(envelope: impl Into<TxEnvelope>) -> Bytes {
    envelope.into().encoded_2718().into()
}

/// Deploys the code as Bob's first transaction.
fn chain_with(code: &[u8]) -> (Chain, Address) {
    let mut chain = Chain::default();
    assert!(chain.make_block(&[BOB.sign(deploy(0, code))]).block.transactions[0].is_success);
    (chain, BOB.address().create(0))
}

fn supply(chain: &Chain) -> U256 {
    let accounts = chain.values.iter().filter(|(path, _)| path.starts_with("/evm/accounts/"));
    accounts.map(|(_, value)| U256::from_be_slice(&value[..32])).sum()
}

#[test]
fn in_version_1_the_fee_account_gets_the_base_fee_the_tip_and_the_l1_fee() {
    let mut chain = Chain { version: Version::One, ..Chain::default() };
    let raw = ALICE.sign(TxEip1559 { max_fee_per_gas: 5000, max_priority_fee_per_gas: 3, ..call(0, CAROL, 500, b"") });
    let fee = U256::from(21_000 * (BASE_FEE + 3) + raw.len() as u64 * BYTE_FEE);
    let block = chain.make_block(&[raw]).block;

    assert_eq!(block.header.gas_used, 21_000);
    assert_eq!(chain.account(chain.config.fee_account).balance, fee);
    assert_eq!(chain.account(CAROL).balance, U256::from(500));
    let balance = FUNDS - fee - U256::from(500);
    assert_eq!(chain.account(ALICE.address()), Account { balance, nonce: 1, code_hash: None });
    assert_eq!(alloy_rlp::decode_exact::<Block>(alloy_rlp::encode(&block)).unwrap(), block);
}

#[test]
fn it_takes_three_types_of_transaction() {
    let (gas_price, gas_limit, to) = (BASE_FEE.into(), 21_000, CAROL.into());
    let legacy = |nonce, chain_id| {
        let unsigned = TxLegacy { chain_id, nonce, gas_price, gas_limit, to, ..TxLegacy::default() };
        encode(unsigned.clone().into_signed(ALICE.signature(&unsigned)))
    };
    let listed = TxEip2930 { chain_id: 42, nonce: 2, gas_price, gas_limit, to, ..TxEip2930::default() };
    let listed = encode(listed.clone().into_signed(ALICE.signature(&listed)));

    let made = Chain::default().make_block(&[
        legacy(0, Some(42)),
        legacy(1, None),
        listed,
        ALICE.sign(call(3, CAROL, 0, b"")),
    ]);
    assert_eq!(made.refusals, [""; 0]);
    let envelopes: Vec<_> = made.block.transactions.iter().map(|each| each.envelope()).collect();
    assert_eq!(made.block.header.transactions_root, calculate_transaction_root(&envelopes));
}

#[test]
fn a_refused_transaction_changes_nothing() {
    let plain = || call(1, CAROL, 1, b"");
    let signature = ALICE.signature(&plain());
    let order = SECP256K1N_HALF * U256::from(2) + U256::ONE;
    let mirrored = Signature::new(signature.r(), order - signature.s(), !signature.v());

    let mut chain = Chain::default();
    chain.make_block(&[ALICE.sign(call(0, CAROL, 1, b""))]);
    let too_much = chain.account(ALICE.address()).balance - U256::from(1_000_000 * BASE_FEE - 1);
    let cases = [
        (ALICE.sign(TxEip1559 { nonce: 0, ..plain() }), "nonce too low"),
        (ALICE.sign(TxEip1559 { nonce: 2, ..plain() }), "nonce too high"),
        (ALICE.sign(TxEip1559 { chain_id: 1, ..plain() }), "invalid sender: invalid chain id"),
        (ALICE.sign(TxEip1559 { value: too_much, ..plain() }), "insufficient funds"),
        (ALICE.sign(TxEip1559 { value: U256::MAX, ..plain() }), "insufficient funds"),
        (ALICE.sign(TxEip1559 { gas_limit: 20_999, ..plain() }), "intrinsic gas too low"),
        (ALICE.sign(TxEip1559 { gas_limit: limits::CHARGED_GAS + 1, ..plain() }), "transaction gas limit too high"),
        (ALICE.sign(TxEip1559 { max_fee_per_gas: 999, ..plain() }), "max fee per gas less than block base fee"),
        (ALICE.sign(TxEip1559 { max_priority_fee_per_gas: 1001, ..plain() }), "max priority fee per gas higher"),
        (ALICE.sign(call(1, CAROL, 0, &[1; 30_000])), "insufficient gas for floor data gas cost"),
        (ALICE.sign(call(1, CAROL, 0, &[0; 128 << 10])), "oversized data"),
        (encode(plain().into_signed(mirrored)), "invalid sender"),
        ([&ALICE.sign(plain())[..], &[0]].concat().into(), "rlp"),
        (hex!("03c0").into(), "transaction type not supported"),
        (hex!("05c0").into(), "transaction type not supported"),
        (Bytes::new(), "rlp"),
    ];
    let empty = chain.clone().make_block(&[]).block;
    for (raw, reason) in cases {
        let made = chain.clone().make_block(&[raw]);
        assert!(made.refusals[0].starts_with(reason), "{:?} instead of {reason}", made.refusals);
        assert_eq!(made.block, empty, "{reason}");
    }
}

#[test]
fn blockhash_sees_256_blocks() {
    // Stores BLOCKHASH(calldata) in slot 0.
    let (mut chain, contract) = chain_with(&hex!("5f35405f55"));
    let hashes: Vec<B256> = (2..300).map(|_| chain.make_block(&[]).block.header.hash_slow()).collect();
    for (number, expected) in [(299, hashes[297]), (44, hashes[42]), (43, B256::ZERO), (300, B256::ZERO)] {
        let mut chain = chain.clone();
        chain.make_block(&[ALICE.sign(call(0, contract, 0, &U256::from(number).to_be_bytes_vec()))]);
        assert_eq!(chain.read(Key::Slot(contract, B256::ZERO)).unwrap(), expected[..], "block {number}");
    }
}

#[test]
fn a_withdrawal_burns_exactly_what_l1_pays() {
    let mut chain = Chain::default();
    let made = chain.make_block(&[ALICE.sign(withdraw(0, 25, RECEIVER)), BOB.sign(resend(0, 1))]);
    let (number, mutez) = (U256::ONE, U256::from(25));
    let event =
        |sender, is_resent| Withdrawal { sender, number, receiver: RECEIVER.into(), mutez, isResent: is_resent };
    assert_eq!(made.withdrawals, [event(ALICE.address(), false), event(BOB.address(), true)]);
    assert_eq!(supply(&chain), FUNDS + FUNDS - mutez * WEI_PER_MUTEZ);
    assert!(chain.account(chain.config.fee_account).balance > RESEND_FEE);
    assert_eq!(chain.account(withdrawal::ADDRESS), Account::default());
}

#[test]
fn resending_needs_a_withdrawal_and_the_fee() {
    let mut chain = Chain::default();
    chain.make_block(&[BOB.sign(withdraw(0, 25, RECEIVER))]);
    let [underpaid, overpaid] = [U256::ZERO, RESEND_FEE + U256::ONE].map(|value| TxEip1559 { value, ..resend(0, 1) });
    for transaction in [resend(0, 0), resend(0, 2), underpaid, overpaid] {
        let made = chain.clone().make_block(&[ALICE.sign(transaction)]);
        assert!(!made.block.transactions[0].is_success && made.withdrawals.is_empty());
    }
}

#[test]
fn a_bad_withdrawal_reverts() {
    let cases = [
        withdraw(0, 0, RECEIVER),
        TxEip1559 { value: WEI_PER_MUTEZ + U256::ONE, ..withdraw(0, 1, RECEIVER) },
        withdraw(0, 1, &RECEIVER.replace('x', "y")),
        withdraw(0, 1, "sr1RYurGZtN8KNSpkMcCt9CgWeUaNkzsAfXf"),
        withdraw(0, 1, "KT1Q9AtWDGeEooPTJkqDzTPCiPKdDiJHsmuL"),
        withdraw(0, 1, &"z".repeat(10_000)),
        TxEip1559 { input: Bytes::new(), ..withdraw(0, 1, RECEIVER) },
        TxEip1559 { gas_limit: 60_000, ..withdraw(0, 1, RECEIVER) },
    ];
    for transaction in cases {
        let mut chain = Chain::default();
        let made = chain.make_block(&[ALICE.sign(transaction)]);
        assert!(!made.block.transactions[0].is_success && made.withdrawals.is_empty());
        assert_eq!(chain.account(withdrawal::ADDRESS), Account::default());
        assert_eq!(supply(&chain), FUNDS + FUNDS);
    }
}

#[test]
fn a_contract_withdraws_only_with_a_plain_call_that_stays() {
    // Each forwards its calldata to the withdrawal address.
    let forward = |value: &str, opcode: &str, end: &str| {
        let address = hex::encode(withdrawal::ADDRESS);
        hex::decode(format!("365f5f37 5f5f365f {value} 73{address} 5a {opcode} {end}").replace(' ', "")).unwrap()
    };
    let cases = [
        ("CALL", forward("34", "f1", "00"), 1),
        ("CALL and REVERT", forward("34", "f1", "5f5ffd"), 0),
        ("CALLCODE", forward("34", "f2", "00"), 0),
        ("DELEGATECALL", forward("", "f4", "00"), 0),
        ("STATICCALL", forward("", "fa", "00"), 0),
    ];
    for (name, code, count) in cases {
        let (mut chain, contract) = chain_with(&code);
        let made = chain.make_block(&[ALICE.sign(TxEip1559 { to: contract.into(), ..withdraw(0, 1, RECEIVER) })]);
        assert_eq!(made.withdrawals.len(), count, "{name}");
        assert_eq!(supply(&chain), FUNDS + FUNDS - U256::from(count) * WEI_PER_MUTEZ, "{name}");
        assert_eq!(chain.make_block(&[ALICE.sign(resend(1, 1))]).withdrawals.len(), count, "{name}");
    }

    // The caller of the first kind of contract reverts, and its own caller goes on.
    let (mut chain, reverting) = chain_with(&forward("34", "f1", "5f5ffd"));
    let outer = hex::decode(format!("365f5f375f5f365f3473{}5af100", hex::encode(reverting))).unwrap();
    let request = TxEip1559 { to: BOB.address().create(1).into(), ..withdraw(0, 1, RECEIVER) };
    let made = chain.make_block(&[BOB.sign(deploy(1, &outer)), ALICE.sign(request)]);
    assert!(made.block.transactions[1].is_success && made.withdrawals.is_empty());
    assert_eq!(chain.make_block(&[ALICE.sign(resend(1, 1))]).withdrawals, []);
}

#[test]
fn in_version_1_precompiles_have_a_budget_and_fill_a_block() {
    let chain = Chain { version: Version::One, ..Chain::default() };
    // With a modulus of 1 KiB, `modexp` costs 32,768 gas for each bit of the exponent. A zero modulus saves the work.
    let modexp = |bits: u64| {
        let input = [U256::ZERO, U256::from(32), U256::from(1024), U256::ONE << bits];
        let input = input.map(|word| word.to_be_bytes::<32>()).concat();
        ALICE.sign(TxEip1559 { gas_limit: limits::TRANSACTION_GAS, ..call(0, Address::with_last_byte(5), 0, &input) })
    };
    let budget = limits::TRANSACTION_PRECOMPILE_GAS / 32_768;
    assert!(chain.clone().make_block(&[modexp(budget)]).block.transactions[0].is_success);
    assert!(!chain.clone().make_block(&[modexp(budget + 1)]).block.transactions[0].is_success);

    let mut builder = chain.builder();
    builder.execute(Transaction::decode(modexp(budget), &chain.config).unwrap()).unwrap();
    assert!(builder.is_full());
}

#[test]
fn only_gas_for_execution_fills_a_block_early() {
    let chain = Chain::default();
    let is_full_after = |transactions: Vec<TxEip1559>| {
        let mut builder = chain.builder();
        for transaction in transactions {
            builder.execute(Transaction::decode(ALICE.sign(transaction), &chain.config).unwrap()).unwrap();
        }
        builder.is_full()
    };
    let room = 21_000 + limits::BLOCK_EXECUTION_GAS - limits::TRANSACTION_GAS;
    assert!(!is_full_after(vec![burn(0, room)]) && is_full_after(vec![burn(0, room + 1)]));
    assert!(!is_full_after((0..=room / 21_000).map(|nonce| call(nonce, CAROL, 1, b"")).collect()));
}

#[test]
fn each_input_changes_the_hashes_of_revms_maps() {
    let hashes_after = |mutez: u64, wei: [u64; 2]| {
        let chain = Chain::default();
        let mut builder = chain.builder();
        builder.deposit(0, CAROL, mutez).unwrap();
        for (nonce, wei) in (0..).zip(wei) {
            let raw = ALICE.sign(call(nonce, CAROL, wei, b""));
            builder.execute(Transaction::decode(raw, &chain.config).unwrap()).unwrap();
        }
        [EvmState::default().hasher().hash_one(CAROL), EvmStorage::default().hasher().hash_one(U256::ONE)]
    };
    // Only the crate in `hasher` gives equal hashes here.
    let hashes = hashes_after(1, [1, 1]);
    assert_eq!(hashes_after(1, [1, 1]), hashes);
    for others in [hashes_after(2, [1, 1]), hashes_after(1, [2, 1]), hashes_after(1, [1, 2])] {
        assert!(others.iter().all(|other| !hashes.contains(other)));
    }
}

#[test]
fn ecrecover_finds_the_signer() {
    // Stores ecrecover(calldata) in slot 0.
    let (mut chain, contract) = chain_with(&hex!("365f5f37 60205f365f60015afa 5f515f55"));
    let signed = call(0, CAROL, 0, b"");
    let signature = BOB.signature(&signed);
    let words =
        [signed.signature_hash().into(), U256::from(27 + u8::from(signature.v())), signature.r(), signature.s()];
    chain.make_block(&[ALICE.sign(call(0, contract, 0, &words.map(|word| word.to_be_bytes::<32>()).concat()))]);
    assert_eq!(chain.read(Key::Slot(contract, B256::ZERO)).unwrap(), BOB.address().into_word()[..]);
}

#[test]
fn a_long_transaction_splits_into_parts() {
    assert_eq!(message::split(&[2; 4095]), [[2; 4095]]);
    let parts = message::split(&[2; 2 * 4094 + 1]);
    let parsed: Vec<_> = parts.iter().map(|part| Message::parse(part)).collect();
    assert_eq!(parsed, [Message::FirstPart(&[2; 4094]), Message::NextPart(&[2; 4094]), Message::LastPart(&[2])]);
}
