use super::limits::subscribe;
use super::{CAROL, World, endpoint};
use crate::backfill::Backfill;
use crate::history::{self, History};
use crate::{follower, server};
use alloy_consensus::TxEip1559;
use alloy_primitives::{Address, Bytes, U256, hex, keccak256};
use evm_chain::block::Block;
use evm_chain::fees::Version;
use evm_chain::storage::{HEAD_PATH, block_path};
use evm_chain::testing::*;
use serde_json::{Value, json};

/// Adds 1 to slot 0.
const COUNTER: [u8; 7] = hex!("60015f54015f55");

pub fn pay_carol(nonce: u64, wei: u64) -> Bytes {
    ALICE.sign(call(nonce, CAROL, wei, b""))
}

impl World {
    /// Each transaction gets a pre-block and a block of its own.
    pub fn order(&self, transactions: &[Bytes]) {
        for transaction in transactions {
            self.fake().order(transaction);
        }
    }

    /// As the kernel does when its blocks take too much room.
    pub fn keep_only_the_newest_block(&self) {
        let chain = &mut self.fake().chain;
        chain.head.oldest_stored = chain.head.header.number;
        (1..chain.head.oldest_stored).for_each(|number| drop(chain.values.remove(&block_path(number))));
        chain.values.insert(HEAD_PATH.into(), alloy_rlp::encode(&chain.head));
    }

    /// Returns the first and last block of each gap that remains.
    pub async fn backfill(&self, peers: &[String]) -> Vec<(u64, u64)> {
        self.backfill_from(peers, None).await
    }

    pub async fn backfill_from(&self, peers: &[String], rollup_node: Option<&str>) -> Vec<(u64, u64)> {
        let peers = peers.iter().map(|url| endpoint(url)).collect();
        let mut backfill =
            Backfill::new(self.gateway.clone(), peers, rollup_node.map(endpoint), self.directory.join("rebuild"));
        tokio::task::spawn_blocking(move || backfill.round()).await.unwrap().unwrap();
        self.gateway.history.snapshot().unwrap().gaps().unwrap().into_iter().map(|gap| gap.into_inner()).collect()
    }

    pub async fn receipt(&self, transaction: &Bytes) -> Value {
        self.result("eth_getTransactionReceipt", json!([keccak256(transaction)])).await
    }

    pub async fn listen(&self) -> String {
        let address = server::start(self.gateway.clone(), ([127, 0, 0, 1], 0).into(), Default::default()).await;
        format!("http://{}", address.unwrap())
    }

    pub fn blocks(&self) -> Vec<Block> {
        let snapshot = self.gateway.history.snapshot().unwrap();
        (snapshot.oldest..=snapshot.newest).map(|number| snapshot.block(number).unwrap()).collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gap_discards_nothing_and_gives_no_wrong_answer() {
    let world = World::new(100);
    world.order(&[pay_carol(0, 1), BOB.sign(call(0, BOB.address(), 0, b""))]);
    world.follow().await;
    let receipt = world.receipt(&pay_carol(0, 1)).await;
    let filter = world.result("eth_newBlockFilter", json!([])).await;
    let (subscriber, _sent) = subscribe(&world, json!(["newHeads"])).await;

    let dave = Address::repeat_byte(4);
    world.order(&[pay_carol(1, 2), ALICE.sign(call(2, dave, 9, b"")), BOB.sign(call(1, BOB.address(), 0, b""))]);
    world.keep_only_the_newest_block();
    world.follow().await;

    assert_eq!(world.receipt(&pay_carol(0, 1)).await, receipt);
    for (block, balance) in [("0x0", "0x0"), ("0x2", "0x1"), ("0x5", "0x3")] {
        assert_eq!(world.result("eth_getBalance", json!([CAROL, block])).await, balance);
    }
    for (method, params) in [
        ("eth_getBalance", json!([dave, "0x2"])),
        ("eth_getBlockByNumber", json!(["0x3", false])),
        ("eth_getLogs", json!([{"fromBlock": "earliest"}])),
    ] {
        let expected = json!({"code": 4444, "message": "pruned history unavailable: the gateway lacks blocks 3 to 4"});
        assert_eq!(world.error(method, params).await, expected);
    }
    assert_eq!(world.error("eth_getFilterChanges", json!([filter])).await["message"], "filter not found");
    subscriber.connection.closed().cancelled().await;

    assert_eq!(world.backfill(&[]).await, []);
    assert_eq!(world.result("eth_getBalance", json!([dave, "0x2"])).await, "0x0");
    assert_eq!(world.receipt(&pay_carol(1, 2)).await["blockNumber"], "0x3");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_gateway_rebuilds_every_block_and_derives_the_first_balances() {
    let first = World::new(100);
    let counter = ALICE.address().create(0);
    first.order(&[
        ALICE.sign(deploy(0, &COUNTER)),
        ALICE.sign(call(1, BOB.address(), 5, b"")),
        Bytes::from_static(b"junk"),
        BOB.sign(call(0, counter, 0, b"")),
        Bytes::from_static(&[evm_chain::message::TICK]),
        BOB.sign(deploy(1, &COUNTER)),
        pay_carol(2, 1),
    ]);
    first.follow().await;
    first.keep_only_the_newest_block();

    let second = first.another(100);
    second.follow().await;
    assert_eq!(second.result("eth_getBlockByNumber", json!(["earliest", false])).await["number"], "0x6");
    assert_eq!(second.backfill(&[]).await, []);
    assert_eq!(second.fake().slot_reads, 0, "it asks for the slots of a contract that did not exist");
    assert_eq!(second.blocks(), first.blocks());
    assert_eq!(second.result("eth_getBalance", json!([BOB.address(), "earliest"])).await, json!(FUNDS));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebuild_has_the_state_that_pruned_blocks_wrote() {
    let world = World::new(4);
    let count = |nonce| ALICE.sign(call(nonce, ALICE.address().create(0), 0, b""));
    world.order(&[ALICE.sign(deploy(0, &COUNTER)), count(1), count(2)]);
    world.order(&(0..5).map(|nonce| BOB.sign(call(nonce, CAROL, 1, b""))).collect::<Vec<_>>());
    world.follow().await;
    world.order(&[count(3), count(4)]);
    world.keep_only_the_newest_block();
    world.follow().await;
    assert_eq!(world.receipt(&count(3)).await, json!(null));
    assert_eq!(world.backfill(&[]).await, [(0, 6)]);
    assert_eq!(world.receipt(&count(3)).await["blockNumber"], "0x9");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_peer_supplies_blocks_that_came_from_l1() {
    let first = World::new(100);
    let second = first.another(100);
    first.order(&[pay_carol(0, 1)]);
    second.follow().await;
    first.make_block(&[BOB.sign(withdraw(0, 1, RECEIVER))]);
    first.order(&[pay_carol(1, 1), pay_carol(2, 1)]);
    first.follow().await;
    first.keep_only_the_newest_block();

    let third = first.another(100);
    for (world, gap) in [(&second, (2, 3)), (&third, (1, 3))] {
        world.follow().await;
        assert_eq!(world.backfill(&[]).await, [gap]);
        assert_eq!(world.backfill(&[first.listen().await]).await, []);
        assert_eq!(world.blocks(), first.blocks());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_peer_cannot_change_any_part_of_a_block() {
    let forgeries: [fn(&mut Block); 9] = [
        |block| block.header.timestamp += 1,
        |block| block.transactions[0].raw = pay_carol(0, 2),
        |block| block.transactions[0].sender = CAROL,
        |block| block.transactions[0].is_success = false,
        |block| block.transactions[0].gas_used += 1,
        |block| block.transactions[0].l1_fee += U256::ONE,
        |block| block.transactions[0].logs.push(Default::default()),
        |block| block.deposits.push(Default::default()),
        |block| drop(block.changes.pop()),
    ];
    let world = World::new(100);
    let real = world.make_block(&[pay_carol(0, 1)]).block;
    world.make_block(&[]);
    world.keep_only_the_newest_block();
    world.follow().await;
    for (number, forge) in forgeries.into_iter().chain([(|_| {}) as fn(&mut Block)]).enumerate() {
        let (peer, mut block) = (world.another(100), real.clone());
        forge(&mut block);
        peer.gateway.history.append(&block, None).unwrap();
        assert_eq!(world.backfill(&[peer.listen().await]).await.is_empty(), block == real, "forgery {number}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_that_were_replaced_during_a_gap_do_not_stay() {
    // The state remembers the hashes of 256 blocks. Beyond that only the backfill finds the reorganization.
    for length in [3, 256, 300] {
        let peer = World::new(1000);
        let world = peer.another(1000);
        peer.order(&[pay_carol(0, 1)]);
        let fork = peer.fake().chain.clone();
        let (lost, moved) = (pay_carol(1, 5), BOB.sign(call(0, CAROL, 1, b"")));
        peer.make_block(&[lost.clone(), moved.clone()]);
        world.follow().await;

        peer.fake().chain = fork;
        (0..length).for_each(|_| drop(peer.make_block(&[])));
        peer.make_block(std::slice::from_ref(&moved));
        peer.make_block(&[]);
        peer.follow().await;
        peer.keep_only_the_newest_block();
        world.follow().await;
        assert_eq!(world.receipt(&lost).await.is_null(), length < 300, "{length}");

        assert_eq!(world.backfill(&[peer.listen().await]).await, []);
        assert_eq!(world.blocks(), peer.blocks());
        assert_eq!(world.receipt(&lost).await, json!(null));
        assert_eq!(world.receipt(&moved).await, peer.receipt(&moved).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sequencer_that_is_behind_removes_no_block() {
    // The shorter history has pruned the sequencer's head.
    for world in [World::new(100), World::new(2)] {
        let mut earlier = vec![];
        for nonce in 0..3 {
            earlier.push(world.fake().chain.clone());
            world.order(&[pay_carol(nonce, 1)]);
        }
        world.follow().await;
        for (preblock, chain) in earlier.into_iter().enumerate().rev() {
            world.fake().chain = chain;
            world.fake().preblock = preblock as u64;
            assert!(follower::catch_up(&world.gateway, None).await.unwrap_err().message.contains("behind"));
            assert_eq!(world.result("eth_blockNumber", json!([])).await, "0x3");
        }
        // Now it is a new network.
        world.fake().ordered.clear();
        world.follow().await;
        assert_eq!(world.result("eth_blockNumber", json!([])).await, "0x0");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn blocks_of_pre_blocks_that_were_never_certified_are_removed() {
    for (count, are_removed) in [(1, true), (16, true), (17, false)] {
        let world = World::new(100);
        world.order(&[pay_carol(0, 1)]);
        let certified = world.fake().chain.clone();
        for nonce in 1..=count {
            world.order(&[pay_carol(nonce, 1)]);
            world.follow().await;
        }
        // The sequencer has restarted. With more than its limit missing, its members are behind.
        world.fake().chain = certified;
        world.fake().preblock = 1;
        world.fake().ordered.truncate(1);
        assert_eq!(follower::catch_up(&world.gateway, None).await.is_ok(), are_removed);
        let newest = if are_removed { 1 } else { 1 + count };
        assert_eq!(world.result("eth_blockNumber", json!([])).await, format!("{newest:#x}"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_synchronous_send_does_not_call_a_transaction_in_a_gap_lost() {
    let world = World::new(100);
    world.fake().to_refuse = usize::MAX;
    let raw = ALICE.sign(TxEip1559 { gas_limit: 21_000, ..call(0, CAROL, 1, b"") });
    let elsewhere = async {
        while world.gateway.pool().size().0 == 0 {
            tokio::task::yield_now().await;
        }
        world.order(&[raw.clone(), pay_carol(1, 1)]);
        world.keep_only_the_newest_block();
        world.follow().await;
        while world.gateway.pool().size().0 > 0 {
            tokio::time::sleep(std::time::Duration::from_millis(10)).await;
        }
        world.backfill(&[]).await
    };
    let (receipt, _) = tokio::join!(world.result("eth_sendRawTransactionSync", json!([raw, 60_000])), elsewhere);
    assert_eq!(receipt["blockNumber"], "0x1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_history_of_version_1_opens_and_gets_its_earlier_blocks_back() {
    let first = World::new(100);
    first.order(&[pay_carol(0, 1), pay_carol(1, 1), pay_carol(2, 1)]);
    first.follow().await;
    first.keep_only_the_newest_block();

    // It began again with block 3.
    let directory = super::new_directory();
    drop(History::open(&directory, first.gateway.history.limits, &first.blocks()[3]).unwrap());
    std::fs::rename(directory.join(history::FILE), directory.join("history-1.redb")).unwrap();
    let database = redb::Database::open(directory.join("history-1.redb")).unwrap();
    let writer = database.begin_write().unwrap();
    let kept = ["blocks", "block numbers by hash", "places of transactions by hash", "changes", "size of all blocks"];
    for table in writer.list_tables().unwrap().filter(|table| !kept.contains(&redb::TableHandle::name(table))) {
        writer.delete_table(table).unwrap();
    }
    writer.commit().unwrap();
    drop(database);

    let world = World::open(first.fake.clone(), directory, Default::default());
    assert!(!world.directory.join("history-1.redb").exists());
    assert_eq!(world.result("eth_getBalance", json!([CAROL, "earliest"])).await, "0x3");
    assert_eq!(world.error("ots_searchTransactionsBefore", json!([CAROL, 0, 9])).await["code"], -32002);
    while world.gateway.history.index_addresses().unwrap() {}
    assert_eq!(world.result("ots_searchTransactionsBefore", json!([CAROL, 0, 9])).await["txs"][0]["nonce"], "0x2");
    assert_eq!(world.backfill(&[]).await, []);
    assert_eq!(world.blocks(), first.blocks());
}

pub fn unpack(directory: &std::path::Path, golden: &str) {
    let packed = format!("{}/src/tests/golden/{golden}.gz", env!("CARGO_MANIFEST_DIR"));
    let unpacked = std::process::Command::new("gzip").args(["-dc", &packed]).output().unwrap();
    std::fs::create_dir_all(directory).unwrap();
    std::fs::write(directory.join(golden), unpacked.stdout).unwrap();
}

/// The files have blocks 0, 1 and 3 of this chain, and Alice's nonce 4 in the pool. Never write them again.
#[tokio::test(flavor = "multi_thread")]
async fn a_stored_directory_of_version_2_opens() {
    let first = World::new(100);
    first.fake().chain.version = Version::One;
    first.order(&[pay_carol(0, 1)]);
    first.follow().await;
    first.order(&[pay_carol(1, 1), pay_carol(2, 1)]);
    first.keep_only_the_newest_block();

    let directory = super::new_directory();
    unpack(&directory, "history-2.redb");
    unpack(&directory, "pool-1.redb");
    let world = World::open(first.fake.clone(), directory, first.gateway.history.limits);
    let snapshot = world.gateway.history.snapshot().unwrap();
    assert_eq!((snapshot.gaps().unwrap(), snapshot.last_preblock(2).unwrap()), (vec![2..=2], Some((1, 1))));
    assert_eq!(world.receipt(&pay_carol(0, 1)).await["blockNumber"], "0x1");
    assert_eq!(world.result("ots_searchTransactionsBefore", json!([CAROL, 0, 9])).await["txs"][1]["nonce"], "0x0");
    assert_eq!(world.gateway.saved_pool.load().await.unwrap(), [(ALICE.address(), 4, pay_carol(4, 1))]);
    assert_eq!(world.backfill(&[]).await, []);
    assert_eq!(world.result("eth_getBalance", json!([CAROL, "0x2"])).await, "0x2");
}
