//! Inside a transaction, gas is Ethereum's.

use super::{CAROL, chain_with};
use crate::block::Executed;
use crate::fees::Version;
use crate::limits::{EXTRA_GAS, TRANSACTION_GAS};
use crate::load::Resource;
use crate::testing::*;
use alloy_consensus::TxEip1559;
use alloy_primitives::{Address, U256, hex};

/// Each slow precompile, the size of an input of zeros that it accepts, and Ethereum's price for that.
const PRICES: [(u16, u16, u32); 14] = [
    (0x01, 128, 3000),
    (0x05, 96, 500),
    (0x06, 128, 150),
    (0x07, 96, 6000),
    (0x08, 192, 79_000),
    (0x09, 213, 0),
    (0x0b, 256, 375),
    (0x0c, 160, 12_000),
    (0x0d, 512, 600),
    (0x0e, 288, 22_500),
    (0x0f, 384, 70_300),
    (0x10, 64, 5500),
    (0x11, 128, 23_800),
    (0x100, 160, 6900),
];

/// Also returns the transaction's load.
fn run(chain: &Chain, to: Address, gas_limit: u64, input: &[u8]) -> (Executed, u64) {
    let mut chain = Chain { seconds: 100, ..chain.clone() };
    let mut block = chain.make_block(&[ALICE.sign(TxEip1559 { gas_limit, ..call(0, to, 0, input) })]).block;
    (block.transactions.remove(0), chain.fees().load.backlog(Resource::Computation))
}

#[test]
fn a_contract_that_gives_a_precompile_ethereums_price_keeps_working() {
    let works = |version, address: u16, size: u16, gas: u32| {
        // Requires that STATICCALL(gas, address, 0, size, 0, 0) succeeds.
        let code = format!("5f5f61{size:04x}5f61{address:04x}63{gas:08x}fa601357fe5b00");
        let (mut chain, contract) = chain_with(&hex::decode(code).unwrap());
        chain.version = version;
        run(&chain, contract, 5_000_000, b"").0.is_success
    };
    for (address, size, price) in PRICES {
        assert!(works(Version::One, address, size, price) && works(Version::Three, address, size, price), "{address}");
        if price > 0 {
            assert!(!works(Version::Two, address, size, price) && !works(Version::Three, address, size, price - 1));
        }
    }
}

#[test]
fn a_slow_precompile_counts_as_load_and_is_paid_as_far_as_the_gas_limit_goes() {
    let (chain, pairing) = (Chain::default(), Address::with_last_byte(8));
    for (gas_limit, gas_used) in [(66_000, 66_000), (100_000, 100_000), (1_000_000, 3 * 45_000)] {
        let (executed, computation) = run(&chain, pairing, gas_limit, b"");
        assert_eq!((executed.is_success, executed.gas_used, computation), (true, gas_used, 45_000 + 3 * 45_000 / 4));
    }
}

#[test]
fn a_precompile_that_fails_counts_its_price_and_not_all_gas_of_its_call() {
    // Gives the point evaluation 15,000,000 gas and an input of zeros, and goes on.
    let (chain, contract) = chain_with(&hex!("5f5f60c05f600a62e4e1c0fa"));
    let (executed, computation) = run(&chain, contract, TRANSACTION_GAS, b"");
    assert!(executed.is_success);
    assert_eq!(computation - (executed.gas_used - 21_000), 19 * 50_000 / 4);
}

#[test]
fn the_limit_fails_the_whole_transaction_and_no_arithmetic_reaches_it() {
    // Calls p256verify as often as the calldata says, and ignores the results.
    let (chain, contract) = chain_with(&hex!("5f35 5b 5f5f5f5f6101005afa50 60019003 80600257"));
    let calls = |count: u64| run(&chain, contract, TRANSACTION_GAS, &U256::from(count).to_be_bytes_vec()).0.is_success;
    let most = EXTRA_GAS / (16 * 6900);
    assert!(calls(most) && !calls(most + 1));

    // MULMOD with the cheapest operands, while 2,000 gas are left.
    let code = format!("5b5f{}506107d05a115f57", "5f5f09".repeat(80));
    let (chain, contract) = chain_with(&hex::decode(code).unwrap());
    let (executed, computation) = run(&chain, contract, TRANSACTION_GAS, b"");
    assert!(executed.is_success && computation > TRANSACTION_GAS + 4 * TRANSACTION_GAS / 4);
}

#[test]
fn a_precompile_does_no_work_beyond_the_limit() {
    // 580 points in G2 cost 6,838,200 gas, and ten times as much extra gas. The second call would exceed the limit.
    let (chain, contract) = chain_with(&hex::decode("5f5f62028c805f600e5afa50".repeat(2)).unwrap());
    let (executed, computation) = run(&chain, contract, TRANSACTION_GAS, b"");
    assert!(!executed.is_success && computation <= TRANSACTION_GAS + EXTRA_GAS / 4);
}

/// No time passes, so no backlog drains. Each wallet reads the fees just before further transactions of the flood.
#[test]
fn what_wallets_offer_survives_the_heaviest_transactions() {
    // Calls p256verify as often as the calldata says, and then halts, which takes all gas.
    let (mut chain, contract) = chain_with(&hex!("5f35 5b 5f5f5f5f6101005afa50 60019003 80600257 fe"));
    chain.seconds = 100;
    let input = U256::from(EXTRA_GAS / (16 * 6900)).to_be_bytes_vec();
    let mut states = vec![chain.clone()];
    for nonce in 0..12 {
        let heavy =
            TxEip1559 { gas_limit: TRANSACTION_GAS, max_fee_per_gas: 1 << 38, ..call(nonce, contract, 0, &input) };
        assert_eq!(chain.make_block(&[ALICE.sign(heavy)]).refusals, [""; 0]);
        states.push(chain.clone());
    }
    for (count, states) in states.windows(3).enumerate() {
        let (shown, fees) = (states[0].head.header.base_fee_per_gas.unwrap(), states[0].fees());
        // As the gateway suggests it.
        let tip = if fees.backlog_milliseconds() > 4000 { 2 * fees.base_fee() } else { 0 };
        for (wallet, offer, ahead) in [("viem", shown * 6 / 5 + tip, 1), ("ethers", 2 * shown + tip, 2)] {
            let payment = BOB.sign(TxEip1559 { max_fee_per_gas: offer.into(), ..call(1, CAROL, 1, b"") });
            assert_eq!(states[ahead].clone().make_block(&[payment]).refusals, [""; 0], "{wallet} after {count}");
        }
    }
    // The price does not lag behind: it has all of the flood's load, 7.9 s for each transaction.
    assert_eq!(chain.fees().base_fee() / BASE_FEE, 363);
}
