//! Reads that need no sequencer.

use super::gaps::{pay_carol, unpack};
use super::{CAROL, World, new_directory};
use crate::backfill::census::Census;
use crate::error::{Code, Result};
use crate::history::Limits;
use crate::state::StateAt;
use alloy_primitives::{Address, B256, U256, hex, keccak256};
use evm_chain::storage::{Key, Storage};
use evm_chain::testing::*;
use serde_json::json;
use tokio::task::block_in_place;

const PLANTED: Address = Address::repeat_byte(9);

/// Writes the second word of its input to the slot in the first.
const STORE: [u8; 6] = hex!("6020355f3555");

fn slot(number: u8) -> Key {
    Key::Slot(PLANTED, B256::with_last_byte(number))
}

impl World {
    /// The setup files of early releases could write any key. This one has a contract with three slots.
    fn plant(&self) {
        let account = evm_chain::storage::Account::new(U256::ZERO, 1, keccak256(STORE));
        let values = &mut self.fake().chain.values;
        values.insert(Key::Account(PLANTED).path(), account.to_value().into());
        values.insert(Key::Code(keccak256(STORE)).path(), STORE.into());
        values.extend((0..3).map(|number| (slot(number).path(), vec![7; 32])));
    }

    fn store(&self, slot: u8, value: u8) {
        let nonce = self.fake().chain.account(ALICE.address()).nonce;
        let input = [B256::with_last_byte(slot), B256::with_last_byte(value)].concat();
        self.order(&[ALICE.sign(call(nonce, PLANTED, 0, &input))]);
    }

    fn census(&self) -> Result<()> {
        let mut census = Census::new(self.gateway.clone());
        while block_in_place(|| census.step())? {}
        Ok(())
    }

    /// Takes the chain after each block. Returns how many values the gateway has asked for.
    async fn check_newest_segment(&self, chains: &[Chain]) -> usize {
        let (snapshot, before) = (self.gateway.history.snapshot().unwrap(), self.fake().key_reads);
        let accounts = [ALICE.address(), BOB.address(), CAROL, PLANTED].map(Key::Account);
        let others = [Key::Code(keccak256(STORE)), Key::Code(B256::ZERO), Key::BlockHash(1), Key::BlockHash(200)];
        for number in snapshot.segment(snapshot.newest).unwrap() {
            let state = StateAt::new(&self.gateway, snapshot.header(number).unwrap());
            for key in (0..8).map(slot).chain(accounts).chain(others) {
                let expected = chains[number as usize].read(key).unwrap();
                assert_eq!(state.read(key).await.unwrap(), expected, "{key:?} in block {number}");
            }
            if let Some(whole) = state.whole().unwrap() {
                (0..8).for_each(|each| drop(whole.read(slot(each)).unwrap()));
                assert!(whole.is_unwritten(slot(200)));
                for key in (0..8).map(slot).filter(|key| whole.is_unwritten(*key)) {
                    assert_eq!(chains[number as usize].read(key).unwrap()[..], [0; 32], "{key:?} in block {number}");
                }
            }
        }
        self.fake().key_reads - before
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_asks_for_no_slot() {
    let world = World::new(100);
    world.order(&[pay_carol(0, 1)]);
    world.follow().await;
    world.census().unwrap();
    world.fake().key_reads = 0;
    // Reads the slots below the number in its input.
    let reader = json!({CAROL.to_string(): {"code": "0x5f355b600190038054508060025700"}});
    let request = json!({"from": BOB.address(), "to": CAROL, "value": "0x1", "data": B256::from(U256::from(300))});
    assert_eq!(world.result("eth_call", json!([request, "latest", reader])).await, "0x");
    world.result("eth_estimateGas", json!([request, "latest", reader])).await;
    world.result("debug_traceTransaction", json!([keccak256(pay_carol(0, 1)), {"tracer": "prestateTracer"}])).await;
    assert_eq!(world.result("eth_getBalance", json!([BOB.address()])).await, json!(FUNDS));
    assert_eq!(world.fake().key_reads, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_sees_a_value_between_empty_slots() {
    let world = World::new(100);
    world.plant();
    world.store(5, 4);
    world.follow().await;
    world.census().unwrap();
    // Reads the slots 9 and 4, and returns slot 5 plus slot 7.
    let code = "0x6009546004546005546007540160005260205ff3";
    let word = |number| B256::with_last_byte(number).to_string();
    for (changed, sum) in [(json!({"code": code}), 4), (json!({"code": code, "stateDiff": {word(7): word(2)}}), 6)] {
        let params = json!([{"to": PLANTED}, "latest", {PLANTED.to_string(): changed}]);
        assert_eq!(world.result("eth_call", params).await, word(sum));
    }
}

/// Blocks, reorganizations, pruning, gaps and their closing come between any two pages of the census.
#[tokio::test(flavor = "multi_thread")]
async fn every_value_is_right_whatever_happens_to_the_history() {
    for seed in 0..9u8 {
        let mut random = keccak256([seed]);
        let mut below = |bound: u8| {
            random = keccak256(random);
            random[0] % bound
        };
        let world = World::new([1, 3, 100][usize::from(seed % 3)]);
        world.plant();
        world.fake().max_subkeys = Some(if seed < 6 { 10 } else { 1 });
        let (mut chains, mut census) = (vec![world.fake().chain.clone()], Census::new(world.gateway.clone()));
        world.follow().await;
        for round in 0..20 {
            let snapshot = world.gateway.history.snapshot().unwrap();
            let (action, kept) = (below(8), chains.len().saturating_sub(2));
            let may_reorganize = snapshot.segment(snapshot.newest).unwrap().contains(&(kept as u64));
            drop(snapshot);
            if action == 0 && may_reorganize {
                chains.truncate(kept + 1);
                world.fake().chain = chains[kept].clone();
            }
            for _ in 0..if action == 1 { 3 } else { 1 } {
                world.store(below(6), below(3));
                chains.push(world.fake().chain.clone());
            }
            if action == 1 {
                world.keep_only_the_newest_block();
            }
            world.follow().await;
            if action == 2 {
                world.backfill(&[]).await;
            }
            for _ in 0..below(5) {
                block_in_place(|| census.step()).unwrap();
            }
            if round % 4 == 0 {
                world.check_newest_segment(&chains).await;
            }
        }
        while block_in_place(|| census.step()).unwrap() {}
        assert_eq!(world.check_newest_segment(&chains).await, 0, "seed {seed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sequencer_that_is_behind_completes_no_base() {
    let world = World::new(1);
    let empty = world.fake().chain.clone();
    world.order(&[pay_carol(0, 1), BOB.sign(call(0, BOB.address(), 0, b""))]);
    world.follow().await;
    let whole = std::mem::replace(&mut world.fake().chain, empty);
    world.fake().preblock = 0;
    assert_eq!(world.census().unwrap_err().code, Code::Unavailable);
    world.fake().chain = whole;
    world.fake().preblock = 2;
    world.census().unwrap();
    assert_eq!(world.result("eth_getBalance", json!([CAROL])).await, "0x1");
}

#[tokio::test(flavor = "multi_thread")]
async fn another_rollup_with_the_same_blocks_has_its_own_setup() {
    let world = World::new(100);
    world.follow().await;
    world.census().unwrap();
    world.plant();
    world.fake().rollup = Some("sr1other");
    world.follow().await;
    assert_eq!(world.result("eth_getCode", json!([PLANTED])).await, hex::encode_prefixed(STORE));
}

/// The file has blocks 2 and 3 of this chain, and a complete base. Never write it again.
#[tokio::test(flavor = "multi_thread")]
async fn a_stored_history_of_version_4_opens() {
    let first = World::new(2);
    first.plant();
    let mut chains = vec![first.fake().chain.clone()];
    for number in 2..5 {
        first.store(number, 1);
        chains.push(first.fake().chain.clone());
    }
    let directory = new_directory();
    unpack(&directory, "history-4.redb");
    let world = World::open(first.fake.clone(), directory, Limits::default());
    assert_eq!(world.gateway.history.snapshot().map(|it| (it.oldest, it.newest)).unwrap(), (2, 3));
    assert_eq!(world.check_newest_segment(&chains).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_history_of_version_3_gets_its_base() {
    let directory = new_directory();
    unpack(&directory, "history-3.redb");
    let world = World::open(Default::default(), directory, Limits::default());
    for block in world.blocks() {
        let (number, mut fake) = (block.header.number, world.fake());
        fake.chain.values.extend(block.changes.iter().map(|it| (it.key.path(), it.key.pack(&it.new, number))));
        fake.preblock = number;
    }
    world.census().unwrap();
    world.fake().key_reads = 0;
    for (account, block, balance) in [(CAROL, "0x2", U256::from(2)), (BOB.address(), "0x3", FUNDS)] {
        assert_eq!(world.result("eth_getBalance", json!([account, block])).await, json!(balance));
    }
    assert_eq!(world.result("eth_getBalance", json!([ALICE.address(), "0x0"])).await, json!(FUNDS));
    assert_eq!(world.fake().key_reads, 0);
}
