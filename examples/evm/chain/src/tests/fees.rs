use super::{CAROL, chain_with, supply};
use crate::block::Block;
use crate::fees::{HEADER_BYTES, Version};
use crate::limits::{TRANSACTION_GAS, VERSION_2_EXTRA_GAS};
use crate::load::{self, Resource};
use crate::settings::Settings;
use crate::storage::{Account, Key};
use crate::testing::*;
use crate::transaction::Transaction;
use crate::withdrawal::{self, WEI_PER_MUTEZ};
use alloy_consensus::TxEip1559;
use alloy_primitives::{Address, B256, Bytes, U256, hex};

pub const GWEI: u64 = 1_000_000_000;
const WITHDRAWAL_GAS: u64 = 85_000_000;

/// With the example's fees. Bob's first transaction has deployed the code, and its load has drained.
pub fn priced_chain(code: &[u8]) -> (Chain, Address) {
    priced_chain_of(Version::NEWEST, code)
}

fn priced_chain_of(version: Version, code: &[u8]) -> (Chain, Address) {
    let mut chain = Chain { version, ..Chain::default() };
    chain.config.settings =
        Settings { base_fee: GWEI, byte_fee: 1000 * GWEI, withdrawal_fee: 85_000, ..chain.config.settings };
    assert!(chain.make_block(&[BOB.sign(paying(1_000_000, 1, deploy(0, code)))]).block.transactions[0].is_success);
    chain.seconds = 100;
    (chain, BOB.address().create(0))
}

pub fn paying(gas_limit: u64, gwei: u64, transaction: TxEip1559) -> TxEip1559 {
    TxEip1559 { gas_limit, max_fee_per_gas: (gwei * GWEI).into(), ..transaction }
}

pub fn gwei(amount: u64) -> U256 {
    U256::from(amount) * U256::from(GWEI)
}

/// Repeats its calldata to the bridge that often, each time with that value.
pub fn withdrawals_of(mutez: u64, count: usize) -> Vec<u8> {
    let wei = u128::from(mutez) * 1_000_000_000_000;
    let call = format!("5f5f365f6f{wei:032x}73{}5af150", hex::encode(withdrawal::ADDRESS));
    hex::decode(format!("365f5f37{}", call.repeat(count))).unwrap()
}

#[test]
fn a_large_transaction_pays_for_its_pages() {
    let fees = priced_chain(b"").0.fees();
    let paid = |bytes| fees.l1_cost(bytes, 0) / U256::from(fees.settings.byte_fee);
    // The size, and what the sequencer posts for it in a pre-block of its own, without the certificate.
    for (bytes, posted) in [(108, 169), (3811, 4012), (4061, 4415), (8311, 8747), (40_112, 41_155)] {
        assert!(paid(bytes) >= U256::from(posted), "{bytes} bytes");
    }
    assert!(paid(2000) + paid(2061) >= U256::from(4415));
    assert_eq!(paid(1800), U256::from(1800 + HEADER_BYTES));
}

#[test]
fn the_gas_pays_for_bytes_and_the_balance_only_for_what_the_limit_lacks() {
    for (gas_limit, tip) in [(500_000, 0), (21_000, 0), (21_000, 99)] {
        let (mut chain, _) = priced_chain(b"");
        let earned = chain.account(chain.config.fee_account).balance;
        let max_priority_fee_per_gas = (tip * GWEI).into();
        let raw = ALICE.sign(TxEip1559 { max_priority_fee_per_gas, ..paying(gas_limit, 100, call(0, CAROL, 0, b"")) });
        let for_bytes = 1000 * (raw.len() + HEADER_BYTES) as u64;
        let expected = match (gas_limit, tip) {
            (500_000, _) => (for_bytes, U256::ZERO),
            (_, 0) => (21_000, gwei(for_bytes - 21_000)),
            _ => (21_000, U256::ZERO),
        };
        let executed = &chain.make_block(&[raw]).block.transactions[0];
        assert_eq!((executed.gas_used, executed.l1_fee), expected);
        let paid = gwei(executed.gas_used * (1 + tip)) + executed.l1_fee;
        assert_eq!(chain.account(ALICE.address()).balance, FUNDS - paid);
        assert_eq!(chain.account(chain.config.fee_account).balance, earned + paid);
    }
}

#[test]
fn in_version_2_nobody_paid_for_a_header() {
    let raw = ALICE.sign(paying(1_000_000, 1, call(0, CAROL, 0, b"")));
    let paid_bytes = [Version::Two, Version::Three].map(|version| {
        let mut chain = Chain { version, ..priced_chain(b"").0 };
        chain.make_block(std::slice::from_ref(&raw)).block.header.gas_used as usize / 1000
    });
    assert_eq!(paid_bytes, [raw.len(), raw.len() + 128]);
}

#[test]
fn a_whole_balance_can_be_sent() {
    let (chain, _) = priced_chain(b"");
    let send = |value| ALICE.sign(TxEip1559 { value, ..paying(260_000, 1, call(0, CAROL, 0, b"")) });
    assert_eq!(chain.clone().make_block(&[send(FUNDS - gwei(260_000))]).refusals, [""; 0]);
    assert_eq!(chain.clone().make_block(&[send(FUNDS - gwei(259_999))]).refusals.len(), 1);
}

#[test]
fn the_price_doubles_with_each_period_after_the_first() {
    let prices = [0, 10_000, 15_000, 20_000, 30_000, 110_000].map(|milliseconds| load::price(100, milliseconds));
    assert_eq!(prices, [100, 100, 150, 200, 400, 102_400]);
    assert!(load::price(u64::MAX, u64::MAX) > u64::MAX.into());
}

#[test]
fn each_resource_raises_the_base_fee_until_its_backlog_drains() {
    let floods = [
        (Resource::Computation, &hex!("fe")[..], 0, 1_000_000 - 21_000),
        (Resource::L1Bytes, &[], 5000, 5000),
        // 30 new slots
        (Resource::NewStateBytes, &hex!("601e 5b 808055 60019003 80600257"), 0, 30 * 128),
        // A log of 20,000 bytes
        (Resource::BlockBytes, &hex!("614e205fa0"), 0, 20_000),
    ];
    for (resource, code, padding, amount) in floods {
        let (mut chain, contract) = priced_chain(code);
        chain.make_block(&[]);
        let mut fees = chain.fees();
        fees.load.add(resource, 10 * fees.settings.rates()[resource as usize] - fees.load.backlog(resource));
        fees.record(&mut chain.head.header);
        let made = chain.make_block(&[ALICE.sign(paying(1_000_000, 1, call(0, contract, 0, &vec![0; padding])))]);
        assert_eq!(made.refusals, [""; 0]);
        let added = chain.fees().load.backlog(resource) - fees.load.backlog(resource);
        assert!((amount..amount + 2000).contains(&added), "{resource:?}: {added}");

        let payment = BOB.sign(paying(200_000, 1, call(1, CAROL, 1, b"")));
        assert!(chain.clone().make_block(std::slice::from_ref(&payment)).refusals[0].starts_with("max fee per gas"));
        chain.seconds += 1;
        assert_eq!(chain.make_block(&[payment]).block.transactions.len(), 1, "{resource:?}");
    }
}

/// Within one second, Alice repeats a request up to 100 times. Returns how many of them 1 tez has paid for.
fn bought_with_one_tez(version: Version, request: fn(u64) -> TxEip1559) -> u64 {
    let (mut chain, _) = priced_chain(b"");
    if version == Version::One {
        chain.version = version;
        chain.head.header.extra_data = Bytes::new();
    }
    for count in 0..100 {
        let made = chain.make_block(&[ALICE.sign(request(count))]);
        assert_eq!(made.refusals, [""; 0]);
        if FUNDS - chain.account(ALICE.address()).balance > gwei(GWEI) {
            return count;
        }
    }
    100
}

#[test]
fn in_version_1_one_tez_bought_a_minute_of_computation_or_withdrawals_that_cost_the_operator_more() {
    let rate = u64::from(Chain::default().config.first_settings(Version::Two).gas_per_second);
    let computation = |nonce| paying(TRANSACTION_GAS, 100, burn(nonce, 0));
    let seconds = |version| bought_with_one_tez(version, computation) * TRANSACTION_GAS / rate;
    assert!(seconds(Version::One) > 60 && seconds(Version::NEWEST) < 40);

    // Each costs 0.085 tez on L1.
    let withdrawal = |nonce| paying(100_000, 1, withdraw(nonce, 1, RECEIVER));
    assert_eq!(bought_with_one_tez(Version::One, withdrawal), 100);
    assert_eq!(bought_with_one_tez(Version::NEWEST, withdrawal), 11);
}

#[test]
fn what_load_adds_to_a_price_is_burnt() {
    let (mut chain, _) = priced_chain(b"");
    let mut nonce = 0;
    while chain.fees().base_fee() == GWEI {
        chain.make_block(&[ALICE.sign(paying(TRANSACTION_GAS, 1, burn(nonce, 0)))]);
        nonce += 1;
    }
    let (base_fee, before, earned) = (chain.fees().base_fee(), supply(&chain), chain.account(chain.config.fee_account));
    chain.make_block(&[ALICE.sign(paying(1_000_000, 2, burn(nonce, 0)))]);
    assert_eq!(chain.account(chain.config.fee_account).balance, earned.balance + gwei(1_000_000));
    assert_eq!(supply(&chain), before - U256::from(1_000_000 * (base_fee - GWEI)));
}

#[test]
fn a_withdrawal_pays_its_cost_on_l1_also_with_ethereums_gas_limit() {
    for gas_limit in [100_000, 2 * WITHDRAWAL_GAS] {
        let (mut chain, _) = priced_chain(b"");
        let raw = ALICE.sign(paying(gas_limit, 1, withdraw(0, 1, RECEIVER)));
        let cost = gwei(WITHDRAWAL_GAS + 1000 * (raw.len() + HEADER_BYTES) as u64);
        let made = chain.make_block(&[raw]);
        assert_eq!((made.withdrawals.len(), made.block.transactions[0].l1_fee.is_zero()), (1, gas_limit > 100_000));
        assert_eq!(chain.account(ALICE.address()).balance, FUNDS - WEI_PER_MUTEZ - cost);
    }
}

#[test]
fn in_version_2_a_contracts_withdrawals_must_fit_the_gas_limit() {
    let (mut chain, contract) = priced_chain(&withdrawals_of(1, 3));
    chain.version = Version::Two;
    let request = |gas_limit| TxEip1559 { to: contract.into(), ..paying(gas_limit, 1, withdraw(0, 3, RECEIVER)) };
    let enough = 3 * WITHDRAWAL_GAS + 1000 * ALICE.sign(request(3 * WITHDRAWAL_GAS)).len() as u64;
    let made = chain.clone().make_block(&[ALICE.sign(request(enough))]);
    assert_eq!((made.withdrawals.len(), made.block.header.gas_used), (3, enough));

    let (mut chain, before) = (chain.clone(), supply(&chain));
    let made = chain.make_block(&[delegating(ALICE, request(enough - 1), &[(BOB, 1, CAROL)])]);
    let executed = &made.block.transactions[0];
    assert!(!executed.is_success && made.withdrawals.is_empty() && executed.gas_used < 1_000_000);
    assert_eq!(chain.account(ALICE.address()).balance, FUNDS - gwei(executed.gas_used));
    assert_eq!((chain.account(ALICE.address()).nonce, chain.account(BOB.address()).nonce), (1, 2));
    assert_eq!((supply(&chain), chain.account(contract).balance), (before, U256::ZERO));
}

#[test]
fn a_contracts_withdrawal_pays_from_its_value_and_only_that_call_can_revert() {
    for (mutez, paid) in [(85_000, vec![]), (85_007, vec![7; 3])] {
        let (mut chain, contract) = priced_chain(&withdrawals_of(mutez, 3));
        let (before, earned) = (supply(&chain), chain.account(chain.config.fee_account).balance);
        let request = TxEip1559 { to: contract.into(), ..paying(500_000, 1, withdraw(0, 3 * mutez, RECEIVER)) };
        let made = chain.make_block(&[ALICE.sign(request)]);
        let executed = &made.block.transactions[0];
        assert!(executed.is_success && executed.gas_used < 500_000 && executed.l1_fee.is_zero());
        assert_eq!(made.withdrawals.iter().map(|each| each.mutez.to()).collect::<Vec<u64>>(), paid);
        let fees = gwei(executed.gas_used + paid.len() as u64 * WITHDRAWAL_GAS);
        assert_eq!(chain.account(chain.config.fee_account).balance, earned + fees);
        assert_eq!(supply(&chain), before - U256::from(paid.iter().sum::<u64>()) * WEI_PER_MUTEZ);
        assert_eq!(chain.account(withdrawal::ADDRESS), Account::default());
    }
}

#[test]
fn what_load_adds_to_the_fee_of_a_contracts_withdrawal_or_copy_is_burnt() {
    let (mut chain, contract) = priced_chain(&withdrawals_of(1_000_000, 1));
    chain.make_block(&[BOB.sign(paying(100_000, 1, withdraw(1, 1, RECEIVER)))]);
    let run = |backlog: u64, request: TxEip1559| {
        let (mut chain, mut fees) = (chain.clone(), chain.fees());
        fees.load.add(Resource::Withdrawals, backlog - 1);
        fees.record(&mut chain.head.header);
        let (before, request) = (supply(&chain), TxEip1559 { to: contract.into(), ..paying(500_000, 1, request) });
        let made = chain.make_block(&[ALICE.sign(request)]);
        (made.withdrawals.first().map(|each| each.mutez.to()), ((before - supply(&chain)) / WEI_PER_MUTEZ).to::<u64>())
    };
    assert_eq!(run(200, withdraw(0, 1_000_000, RECEIVER)), (Some(830_000), 830_000 + 85_000));
    assert_eq!(run(200, resend(0, 1)), (Some(1), 85_000));
    assert_eq!([withdraw(0, 1_000_000, RECEIVER), resend(0, 1)].map(|request| run(500, request)), [(None, 0); 2]);
}

#[test]
fn no_queue_takes_more_than_1_tez_from_a_contracts_withdrawal() {
    let (chain, contract) = priced_chain(&withdrawals_of(9_000_000, 1));
    let request = TxEip1559 { to: contract.into(), ..paying(500_000, 1, withdraw(0, 9_000_000, RECEIVER)) };
    // The fee is 0.9996, 1.0064 and 8.16 tez.
    for (backlog, paid) in [(447, Some(8_000_400)), (448, None), (750, None)] {
        let (mut chain, mut fees) = (chain.clone(), chain.fees());
        fees.load.add(Resource::Withdrawals, backlog);
        fees.record(&mut chain.head.header);
        chain.seconds = 0;
        let made = chain.make_block(&[ALICE.sign(request.clone())]);
        assert!(made.block.transactions[0].is_success);
        assert_eq!(made.withdrawals.first().map(|each| each.mutez.to()), paid, "{backlog}");
        assert_eq!(chain.account(contract).balance, if paid.is_some() { U256::ZERO } else { request.value });
    }
}

#[test]
fn a_sweep_with_21000_gas_needs_a_price_that_covers_its_bytes() {
    let (chain, _) = priced_chain(b"");
    let sweep = |price| {
        let unsigned =
            TxEip1559 { value: FUNDS - gwei(21_000 * price), ..paying(21_000, price, call(0, CAROL, 0, b"")) };
        chain.clone().make_block(&[ALICE.sign(unsigned)]).refusals
    };
    assert!(sweep(1)[0].ends_with("take the limit from eth_estimateGas"));
    assert_eq!(sweep(12), [""; 0]);
}

#[test]
fn many_withdrawals_raise_only_their_own_fee() {
    let (mut chain, contract) = priced_chain(&withdrawals_of(1_000_000, 3));
    chain.values.insert(Key::Account(ALICE.address()).path(), vec![1; 32]);
    let flood = |nonce| TxEip1559 { to: contract.into(), ..paying(1 << 30, 1, withdraw(nonce, 3_000_000, RECEIVER)) };
    chain.make_block(&(0..100).map(|nonce| ALICE.sign(flood(nonce))).collect::<Vec<_>>());
    let fees = chain.fees();
    assert_eq!((fees.base_fee(), fees.withdrawal_fee()), (GWEI, gwei(4 * WITHDRAWAL_GAS)));

    let exit = |gas_limit| BOB.sign(paying(gas_limit, 1, withdraw(1, 1, RECEIVER)));
    let refusals = chain.clone().make_block(&[exit(4 * WITHDRAWAL_GAS)]).refusals;
    assert!(refusals[0].starts_with("insufficient gas for the withdrawal fee"));
    let before = supply(&chain);
    assert_eq!(chain.make_block(&[exit(5 * WITHDRAWAL_GAS)]).withdrawals.len(), 1);
    assert_eq!(supply(&chain), before - WEI_PER_MUTEZ - gwei(3 * WITHDRAWAL_GAS));
}

#[test]
fn no_change_of_the_settings_turns_a_cheap_backlog_into_high_fees() {
    let (mut chain, _) = priced_chain(b"");
    let mut fees = chain.fees();
    fees.settings = Settings { base_fee: GWEI / 1000, withdrawal_fee: 0, gas_per_second: 1 << 29, ..fees.settings };
    fees.load.add(Resource::Computation, 1 << 34);
    fees.load.add(Resource::Withdrawals, 400);
    fees.record(&mut chain.head.header);
    chain.seconds = 0;
    assert_eq!(chain.fees().withdrawal_fee(), gwei(7 * WITHDRAWAL_GAS));

    let dear = Settings { base_fee: 100 * GWEI, withdrawal_fee: 1_000_000, gas_per_second: 1_000_000, ..fees.settings };
    let mut builder = chain.builder();
    builder.change_settings(dear).unwrap();
    chain.head.header = builder.finish().header;
    assert_eq!((chain.fees().base_fee(), chain.fees().withdrawal_fee()), (100 * GWEI, gwei(GWEI + 7 * WITHDRAWAL_GAS)));
}

/// The files for versions 1 and 2 are from releases 0.3.0 and 0.4.0.
#[test]
fn the_former_versions_make_their_golden_blocks() {
    let golden: [&[u8]; 2] = [include_bytes!("golden/block-1.rlp"), include_bytes!("golden/block-2.rlp")];
    for (version, golden) in [Version::One, Version::Two].into_iter().zip(golden) {
        let golden: Block = alloy_rlp::decode_exact(golden).unwrap();
        let transactions: Vec<Bytes> = golden.transactions.iter().map(|each| each.raw.clone()).collect();
        let made = Chain { version, ..Chain::default() }.make_block(&transactions);
        assert_eq!((Version::of(&golden.header), &made.block), (version, &golden));
    }
}

/// It has each way to pay for a withdrawal, a slow precompile, and a forced transaction of each kind of fate.
fn varied_block(version: Version) -> Block {
    let (mut chain, contract) = priced_chain_of(version, &withdrawals_of(100_000, 2));
    let through_contract = |nonce| TxEip1559 { to: contract.into(), ..withdraw(nonce, 200_000, RECEIVER) };
    let ordinary = [withdraw(0, 7, RECEIVER), through_contract(1), call(2, Address::with_last_byte(8), 0, &[0; 192])];
    let forced = [through_contract(3), withdraw(4, 1, "nobody"), call(9, CAROL, 0, b"")].map(|each| ALICE.sign(each));
    let mut messages = ordinary.map(|each| ALICE.sign(paying(1_000_000, 1, each))).to_vec();
    for raw in &forced {
        chain.pay_for(raw);
        messages.push(forcing(raw));
    }
    if version >= Version::Four {
        chain.deposit(CAROL, 1, TZA_TAG);
        messages.extend([withdraw(5, 7, TZA), withdraw(6, 7, TZ7)].map(|each| ALICE.sign(paying(1_000_000, 1, each))));
    }
    chain.make_block(&messages).block
}

#[test]
fn version_3_makes_its_golden_block() {
    let block = varied_block(Version::Three);
    assert_eq!((Version::of(&block.header), block.transactions.len()), (Version::Three, 5));
    assert_eq!(alloy_rlp::decode_exact::<Block>(include_bytes!("golden/block-3.rlp")).unwrap(), block);
}

/// It also has a withdrawal to a kind of account that L1 has shown, and one to another kind.
#[test]
fn version_4_makes_its_golden_block() {
    let block = varied_block(Version::Four);
    assert_eq!((Version::of(&block.header), block.transactions.len()), (Version::Four, 7));
    assert_eq!(block.withdrawals().last().unwrap().receiver, TZA);
    assert_eq!(alloy_rlp::decode_exact::<Block>(include_bytes!("golden/block-4.rlp")).unwrap(), block);
}

#[test]
fn a_failed_precompile_takes_nothing_from_the_next_call() {
    // Calls ecAdd with a bad point and 1,500,000 gas, and then requires that the identity succeeds.
    let code = hex!("60015f52 5f5f60805f60066216e360fa50 5f5f60205f6004611000fa 602057fe 5b00");
    for (version, is_success) in [(Version::One, false), (Version::Two, true), (Version::Three, true)] {
        let (mut chain, contract) = chain_with(&code);
        chain.version = version;
        chain.head.header.extra_data = Bytes::new();
        let made = chain.make_block(&[ALICE.sign(TxEip1559 { gas_limit: 2_000_000, ..call(0, contract, 0, b"") })]);
        assert_eq!(made.block.transactions[0].is_success, is_success);
    }
}

#[test]
fn in_version_2_a_slow_precompile_costs_a_multiple_of_ethereums_gas() {
    let chain = Chain { version: Version::Two, ..Chain::default() };
    let pairing = |gas_limit| ALICE.sign(TxEip1559 { gas_limit, ..call(0, Address::with_last_byte(8), 0, b"") });
    let gas = 21_000 + 4 * 45_000;
    let executed = &chain.clone().make_block(&[pairing(gas + 9)]).block.transactions[0];
    assert_eq!((executed.is_success, executed.gas_used), (true, gas));
    assert!(!chain.clone().make_block(&[pairing(gas - 1)]).block.transactions[0].is_success);
}

#[test]
fn in_version_2_slow_opcodes_have_ethereums_gas_until_they_fail_the_whole_transaction() {
    // Repeats MULMOD as often as the calldata says, with 42 gas a round.
    let (mut chain, inner) = chain_with(&hex!("5f35 5b 5f5f5f0950 60019003 80600257"));
    // Passes its calldata on, and succeeds whatever that call does.
    let outer = hex::decode(format!("365f5f375f5f365f5f73{}5af1", hex::encode(inner))).unwrap();
    chain.make_block(&[BOB.sign(deploy(1, &outer))]);
    chain.version = Version::Two;
    let run = |rounds: u64| {
        let (mut chain, input) = (chain.clone(), U256::from(rounds).to_be_bytes_vec());
        let transaction = TxEip1559 { gas_limit: TRANSACTION_GAS, ..call(0, BOB.address().create(1), 0, &input) };
        let executed = chain.make_block(&[ALICE.sign(transaction)]).block.transactions.remove(0);
        (executed.is_success, executed.gas_used, chain.fees().load.backlog(Resource::Computation))
    };
    let [few, many, too_many] = [70_001, 230_001, 231_001].map(run);
    assert_eq!((many.1 - few.1, many.2 - few.2), (160_000 * 42, 160_000 * (42 + 52)));
    assert!(many.0 && !too_many.0);
}

#[test]
fn loaded_code_counts_as_computation() {
    // Calls as many addresses as the calldata says, from 0x1001 on. Each has 24 KiB of code, which stops at once.
    let (mut chain, contract) = chain_with(&hex!("5f35 5b 5f5f5f5f84611000015afa50 60019003 80600257"));
    let code_hash = B256::repeat_byte(1);
    chain.values.insert(Key::Code(code_hash).path(), vec![0; 24 << 10]);
    for number in 0x1001..0x1400u16 {
        let address = Address::left_padding_from(&number.to_be_bytes());
        let account = Account { code_hash: Some(code_hash), ..Account::default() };
        chain.values.insert(Key::Account(address).path(), account.to_value().into());
    }
    let succeeds = |version, calls: u64| {
        let input = U256::from(calls).to_be_bytes_vec();
        let raw = ALICE.sign(TxEip1559 { gas_limit: TRANSACTION_GAS, ..call(0, contract, 0, &input) });
        Chain { version, ..chain.clone() }.make_block(&[raw]).block.transactions[0].is_success
    };
    let most = VERSION_2_EXTRA_GAS / (18 * 768);
    assert!(succeeds(Version::Two, most) && !succeeds(Version::Two, most + 1) && succeeds(Version::Three, most + 1));
}

/// The gateway makes only these two checks, and the operator pays L1 for a transaction that the kernel refuses.
#[test]
fn a_transaction_that_passes_the_checks_runs() {
    let (chain, _) = priced_chain(b"");
    let (fees, account) = (chain.fees(), chain.account(ALICE.address()));
    let requests = [call(0, CAROL, 0, b""), withdraw(0, 1, RECEIVER)];
    for (gas_limit, price, tip) in [(30_000, 2, 0), (30_000, 9, 1), (100_000, 2, 0), (1 << 25, 5, 0), (1 << 28, 3, 3)] {
        for request in requests.clone() {
            let max_priority_fee_per_gas = (tip * GWEI).into();
            let unsigned = TxEip1559 { max_priority_fee_per_gas, value: FUNDS, ..paying(gas_limit, price, request) };
            let decode = |unsigned| Transaction::decode(ALICE.sign(unsigned), &chain.config).unwrap();
            let value = FUNDS - (decode(unsigned.clone()).cost(&fees) - FUNDS);
            let transaction = decode(TxEip1559 { value, ..unsigned });
            assert_eq!(transaction.check_fees(&fees).and(transaction.check_sender(&account, &fees)), Ok(()));
            assert_eq!(chain.builder().execute(transaction), Ok(()), "{gas_limit} gas at {price} gwei");
        }
    }
}
