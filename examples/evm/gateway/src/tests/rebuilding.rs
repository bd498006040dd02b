//! Gaps with messages from L1, without another gateway.

use super::gaps::pay_carol;
use super::{CAROL, World, fake_sequencer};
use alloy_primitives::{Address, Bytes, hex, keccak256};
use evm_chain::fees::Version;
use evm_chain::testing::*;
use serde_json::json;

const ROLLUP: [u8; 20] = [0x55; 20];
const DAVE: Signer = Signer(4);

impl World {
    fn wrapped(replays: bool) -> Self {
        let world = Self::new(100);
        let mut wrapper = vec![0; 504];
        wrapper[12] = if replays { 8 } else { 0 };
        wrapper[48..68].copy_from_slice(&ROLLUP);
        world.set("/dsn/wrapper", wrapper);
        world
    }

    fn set(&self, path: &str, value: Vec<u8>) {
        self.fake().chain.values.insert(path.into(), value);
    }

    fn log_item(&self, number: u64, seconds: u64, message: &[u8]) {
        let length = (message.len() as u16).to_le_bytes();
        self.set(
            &format!("/dsn/log/{number}"),
            [&[0; 32][..], &seconds.to_le_bytes(), &[0; 36], &length, message].concat(),
        );
    }

    /// Logs the transfer as that item, and makes its block.
    fn deposit(&self, number: u64, seconds: u64, receiver: Address) {
        self.signed_deposit(number, seconds, receiver, 0);
    }

    fn signed_deposit(&self, number: u64, seconds: u64, receiver: Address, signer_tag: u8) {
        let ticket = format!("07070a0000001601{}000707030b003f", "aa".repeat(20));
        let parameter = format!("050507070a00000014{}{ticket}", hex::encode(receiver));
        let route = [&[0xaa; 20][..], &[signer_tag; 21], &ROLLUP].concat();
        self.log_item(number, seconds, &[&[0, 0][..], &hex::decode(parameter).unwrap(), &route].concat());
        self.fake().chain.deposit(receiver, 63, signer_tag);
    }

    fn force(&self, number: u64, (after, batch, transaction): (u64, u32, u32), last: u64) {
        let place = [batch.to_le_bytes(), transaction.to_le_bytes()].concat();
        self.set(
            &format!("/dsn/forced/{number}"),
            [&after.to_le_bytes()[..], &place, &[0; 8], &last.to_le_bytes()].concat(),
        );
        self.set("/dsn/forced", number.to_be_bytes().into());
    }

    /// One pre-block, at the chain's time.
    fn order_after(&self, delayed: u64, transaction: &Bytes) {
        let fake = &mut *self.fake();
        fake.order(transaction);
        fake.fields.insert(fake.preblock, json!({"delayed": delayed, "timestamp": 1000 * fake.chain.seconds}));
    }

    /// Each of the gateways has a gap before the newest block, and must close it.
    async fn expect_rebuilds(&self, stopped: Vec<World>) {
        self.follow().await;
        self.keep_only_the_newest_block();
        for (number, world) in stopped.into_iter().chain([self.another(100)]).enumerate() {
            world.follow().await;
            assert_eq!(world.backfill(&[]).await, [], "gateway {number}");
            assert_eq!(world.blocks(), self.blocks());
        }
    }

    async fn stopped_here(&self) -> World {
        let world = self.another(100);
        world.follow().await;
        world
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rebuilds_and_traces_see_from_which_block_a_tza_account_is_a_receiver() {
    let world = World::wrapped(false);
    let exits = [0, 1, 2].map(|nonce| ALICE.sign(withdraw(nonce, 1, TZA)));
    world.fake().chain.version = Version::Three;
    world.signed_deposit(1, 0, CAROL, TZA_TAG);
    world.order_after(1, &exits[0]);
    let mut stopped = vec![world.stopped_here().await];
    world.fake().chain.version = Version::Four;
    world.order_after(1, &exits[1]);
    world.signed_deposit(2, 0, CAROL, TZA_TAG);
    world.order_after(2, &exits[2]);
    stopped.push(world.stopped_here().await);
    for nonce in 3..5 {
        world.order_after(2, &ALICE.sign(withdraw(nonce, 1, TZA)));
    }
    world.expect_rebuilds(stopped).await;

    let mut reasons = vec![];
    for exit in exits {
        let trace = world.result("debug_traceTransaction", json!([keccak256(exit), {"tracer": "callTracer"}])).await;
        reasons.push(trace["revertReason"].as_str().map(|reason| reason[..16].to_owned()));
    }
    assert_eq!(json!(reasons), json!(["the receiver is ", "L1 may lack this", null]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_has_the_items_that_pre_blocks_order() {
    for replays in [false, true] {
        let world = World::wrapped(replays);
        let mut stopped = vec![];
        world.order_after(0, &pay_carol(0, 1));
        for round in 0..2 {
            stopped.push(world.stopped_here().await);
            let (on_l1, ordered) = (10 * round + 5, 10 * round + 9);
            world.fake().chain.seconds = if replays { ordered } else { on_l1 };
            world.deposit(2 * round + 1, on_l1, DAVE.address());
            // A direct message with an earlier time, which the wrapper raises.
            let direct = DAVE.sign(call(round, CAROL, 1, b""));
            world.log_item(2 * round + 2, 1, &[&[1], &direct[..]].concat());
            world.make_block(&[direct]);
            world.fake().chain.seconds = ordered;
            world.order_after(2 * round + 2, &pay_carol(round + 1, 1));
        }
        world.expect_rebuilds(stopped).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_has_the_items_that_l1_forces() {
    let world = World::wrapped(false);
    world.order_after(0, &pay_carol(0, 1));
    let mut stopped = vec![world.stopped_here().await];
    for number in 1..=2 {
        world.deposit(number, 0, DAVE.address());
        world.force(number, (1, 0, 0), number);
        stopped.push(world.stopped_here().await);
    }
    world.order_after(0, &pay_carol(1, 1));
    stopped.push(world.stopped_here().await);

    // Inside the second batch of pre-block 3.
    let payments = [2, 3, 4].map(|nonce| pay_carol(nonce, 1));
    world.make_block(&payments[..2]);
    world.deposit(3, 0, CAROL);
    world.force(3, (2, 1, 1), 3);
    world.order(&payments[2..]);
    world.fake().fields.insert(3, json!({"transactions": payments, "batch_starts": [0, 1]}));

    // After the last pre-block.
    world.deposit(4, 0, CAROL);
    world.deposit(5, 0, CAROL);
    world.force(4, (3, 0, 0), 5);
    world.expect_rebuilds(stopped).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollup_nodes_earlier_states_supply_what_no_rebuild_can() {
    let first = World::wrapped(false);
    for number in 0..50 {
        first.deposit(number + 1, 0, CAROL);
        first.set(&format!("/dsn/log/{}", number + 1), vec![]);
        first.follow().await;
        if number % 7 == 0 {
            let state = first.fake().chain.clone();
            first.fake().levels.extend([state.clone(), state]);
            first.keep_only_the_newest_block();
        }
    }
    first.force(1, (0, 0, 0), 50);
    let world = first.another(100);
    world.follow().await;
    assert_eq!(world.backfill(&[]).await, [(1, 49)]);
    assert_eq!(world.backfill_from(&[], Some(&fake_sequencer::start(first.fake.clone()))).await, []);
    assert_eq!(world.blocks(), first.blocks());
}
