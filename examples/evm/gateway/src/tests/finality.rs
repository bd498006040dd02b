//! A finalized block stays, whatever chain the sequencer serves.

use super::gaps::pay_carol;
use super::{CAROL, World, endpoint, new_directory};
use crate::backfill::Backfill;
use crate::error::Code;
use crate::history::{self, Limits};
use crate::{finality, follower};
use evm_chain::block::Block;
use evm_chain::testing::*;
use serde_json::json;

impl World {
    /// Its blocks 1 and 2 are finalized, and block 3 is not.
    async fn finalized(limits: Limits) -> Self {
        let world = Self::open(Default::default(), new_directory(), limits);
        world.order(&[pay_carol(0, 1), pay_carol(1, 1)]);
        world.finalize();
        world.order(&[pay_carol(2, 1)]);
        world.follow().await;
        assert_eq!(world.result("eth_getBlockByNumber", json!(["finalized", false])).await["number"], "0x2");
        world
    }

    fn finalize(&self) {
        let fake = &mut *self.fake();
        fake.finalized = fake.chain.clone();
    }

    /// A chain with the same setup file, whose kernel may have only its newest block.
    fn serve_another_chain(&self, rollup: &'static str, length: u64, has_deleted: bool) {
        let chain = Chain { seconds: 7, ..Chain::default() };
        *self.fake() = super::Fake { chain, rollup: Some(rollup), preblock: length, ..Default::default() };
        (0..length).for_each(|_| drop(self.make_block(&[])));
        if has_deleted && length > 0 {
            self.keep_only_the_newest_block();
        }
    }

    /// On what a crash would leave.
    fn restarted(&self) -> Self {
        let directory = new_directory();
        std::fs::create_dir(&directory).unwrap();
        std::fs::copy(self.directory.join(history::FILE), directory.join(history::FILE)).unwrap();
        Self::open(self.fake.clone(), directory, self.gateway.history.limits)
    }

    async fn refusal(&self) -> Code {
        follower::catch_up(&self.gateway, None).await.unwrap_err().code
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn another_chain_changes_nothing_even_after_a_crash() {
    for rollup in ["sr1other", "sr1ours", ""] {
        for (length, has_deleted) in [(0, false), (1, false), (2, true), (3, false), (9, false), (9, true), (300, true)]
        {
            // Only the address tells a chain that has forgotten every hash of the history.
            if length == 300 && rollup == "sr1ours" {
                continue;
            }
            let first = World::finalized(Limits::default()).await;
            let (world, ours) = (first.restarted(), first.fake().chain.clone());
            world.serve_another_chain(rollup, length, has_deleted);
            let is_undecided = rollup.is_empty() || (length == 0 && rollup == "sr1ours");
            let expected = if is_undecided { Code::Unavailable } else { Code::OtherChain };
            assert_eq!(world.refusal().await, expected, "{rollup} {length}");
            assert_eq!(world.blocks(), first.blocks(), "{rollup} {length}");

            *world.fake() = super::Fake { chain: ours, preblock: 3, ..Default::default() };
            world.follow().await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn it_waits_for_a_sequencer_whose_own_finalized_state_is_the_historys() {
    let world = World::finalized(Limits::default()).await;
    let (finalized, ours) = (world.fake().finalized.clone(), world.blocks());
    world.serve_another_chain("sr1ours", 4, false);
    world.fake().finalized = finalized;
    assert_eq!((world.refusal().await, world.blocks()), (Code::Unavailable, ours));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_history_itself_refuses_to_remove_a_finalized_block() {
    let world = World::finalized(Limits::default()).await;
    let history = &world.gateway.history;
    history.remove_newest(3).unwrap();
    assert_eq!(history.remove_newest(2).unwrap_err().code, Code::OtherChain);

    let short = World::finalized(Limits { blocks: 2, ..Limits::default() }).await;
    short.gateway.history.remove_newest(3).unwrap();
    let genesis = Block::genesis(&short.gateway.config);
    assert_eq!(short.gateway.history.restart(&genesis).unwrap_err().code, Code::OtherChain);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backfill_ends_the_gateway_at_a_finalized_block_of_another_chain() {
    let world = World::finalized(Limits::default()).await;
    let (ours, peer) = (world.blocks(), world.another(1000));
    world.serve_another_chain("sr1ours", 300, false);
    peer.follow().await;
    world.keep_only_the_newest_block();
    world.follow().await;
    let peers = vec![endpoint(&peer.listen().await)];
    let mut backfill = Backfill::new(world.gateway.clone(), peers, None, world.directory.join("rebuild"));
    let ended = tokio::task::spawn_blocking(move || backfill.round()).await.unwrap();
    assert_eq!(ended.unwrap_err().code, Code::OtherChain);
    assert_eq!(world.gateway.history.snapshot().unwrap().block(2).unwrap(), ours[2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_operator_can_order_that_another_chain_replaces_the_history() {
    let world = World::finalized(Limits { may_replace_finalized: true, ..Limits::default() }).await;
    world.serve_another_chain("sr1other", 4, false);
    world.follow().await;
    assert_eq!(world.blocks()[1].header.timestamp, 7);
    assert_eq!(world.gateway.history.snapshot().unwrap().finalized().unwrap(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_become_finalized_although_no_client_asks() {
    let world = World::finalized(Limits::default()).await;
    world.finalize();
    let marked = async {
        while world.gateway.history.snapshot().unwrap().finalized().unwrap() < 3 {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    tokio::select! { () = marked => {}, ended = finality::run(&world.gateway) => panic!("{ended:?}") }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_history_that_names_no_finalized_block_counts_all_as_finalized() {
    for (length, has_deleted) in [(1, false), (3, false), (9, true)] {
        let world = World::new(100);
        let ours = [0, 1].map(|nonce| world.make_block(&[pay_carol(nonce, 1)]).block);
        ours.iter().for_each(|block| world.gateway.history.append(block, None).unwrap());
        world.serve_another_chain("sr1other", length, has_deleted);
        assert_eq!(world.refusal().await, Code::OtherChain);
        assert_eq!(world.blocks()[1..], ours);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_committee_drops_only_the_blocks_that_were_not_finalized() {
    let world = World::finalized(Limits::default()).await;
    world.fake().committees = 1;
    finality::check_committee(&world.gateway).await.unwrap();
    world.fake().preblock = 1000;
    world.order(&[pay_carol(3, 1)]);
    world.follow().await;
    {
        let fake = &mut *world.fake();
        (fake.chain, fake.preblock) = (fake.finalized.clone(), 0);
    }
    assert_eq!(world.refusal().await, Code::Unavailable);
    world.fake().committees = 2;
    world.follow().await;
    assert_eq!(world.result("eth_blockNumber", json!([])).await, "0x2");
    assert_eq!(world.result("eth_getBalance", json!([CAROL])).await, "0x2");
}

/// The file is that of `World::finalized`, with version 2 of the rules. Never write it again.
#[tokio::test(flavor = "multi_thread")]
async fn a_stored_history_of_version_3_opens() {
    let directory = new_directory();
    super::gaps::unpack(&directory, "history-3.redb");
    let world = World::open(Default::default(), directory, Limits::default());
    let snapshot = world.gateway.history.snapshot().unwrap();
    assert_eq!((snapshot.finalized().unwrap(), snapshot.rollup().unwrap()), (2, Some("sr1ours".into())));
    assert_eq!(world.receipt(&pay_carol(2, 1)).await["blockNumber"], "0x3");
}
