use super::{CAROL, World};
use crate::nonce_reads::CLIENT_CACHE_TIME;
use crate::pool::{LIFETIME, NONCES_AHEAD, POOL_BYTES, Pool};
use crate::sequencer::pack;
use alloy_consensus::{SignableTransaction, TxEip1559};
use alloy_primitives::{Address, Bytes, Signature, U256, keccak256};
use evm_chain::storage::Account;
use evm_chain::testing::*;
use evm_chain::transaction::Transaction;
use serde_json::json;
use std::time::Instant;

const SEND: &str = "eth_sendRawTransaction";
const SEND_SYNC: &str = "eth_sendRawTransactionSync";

fn payment(nonce: u64) -> TxEip1559 {
    TxEip1559 { gas_limit: 100_000, ..call(nonce, CAROL, 1, b"") }
}

#[tokio::test(flavor = "multi_thread")]
async fn later_nonces_wait_and_then_go_in_order() {
    let world = World::new(100);
    for nonce in (1..60).rev() {
        world.result(SEND, json!([ALICE.sign(payment(nonce))])).await;
    }
    assert_eq!(world.result("eth_getTransactionCount", json!([ALICE.address(), "pending"])).await, "0x0");
    let held = world.result("eth_getTransactionByHash", json!([keccak256(ALICE.sign(payment(9)))])).await;
    assert_eq!((&held["nonce"], &held["blockHash"]), (&json!("0x9"), &json!(null)));

    let receipt = world.following(world.result(SEND_SYNC, json!([ALICE.sign(payment(0))]))).await;
    assert_eq!((&receipt["status"], &receipt["transactionIndex"]), (&json!("0x1"), &json!("0x0")));
    assert_eq!(world.result("eth_getBalance", json!([CAROL])).await, "0x3c");
    assert_eq!(world.fake().submissions, [60]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_send_answers_when_ethers_has_forgotten_the_nonce() {
    let world = World::new(100);
    let raw = ALICE.sign(payment(0));
    let asked = Instant::now();
    world.result("eth_getTransactionCount", json!([ALICE.address(), "pending"])).await;
    world.result(SEND, json!([raw])).await;
    assert!(asked.elapsed() >= CLIENT_CACHE_TIME);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pending_nonce_counts_the_pool() {
    let world = World::new(100);
    world.fake().to_refuse = usize::MAX;
    for nonce in [0, 1, 3] {
        world.result(SEND, json!([ALICE.sign(payment(nonce))])).await;
    }
    assert_eq!(world.result("eth_getTransactionCount", json!([ALICE.address(), "pending"])).await, "0x2");
    assert_eq!(world.result("eth_getTransactionCount", json!([ALICE.address(), "latest"])).await, "0x0");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_synchronous_call_survives_backpressure_and_reports_a_loss_or_a_timeout() {
    let world = World::new(100);
    world.fake().to_refuse = 1;
    assert_eq!(world.following(world.result(SEND_SYNC, json!([ALICE.sign(payment(0))]))).await["status"], "0x1");

    world.fake().to_lose = 1;
    for (nonce, timeout, code) in [(1, json!(null), 5), (7, json!(1), 4), (8, json!("0x1"), 4)] {
        let raw = ALICE.sign(payment(nonce));
        let error = world.following(world.error(SEND_SYNC, json!([raw, timeout]))).await;
        assert_eq!((&error["code"], &error["data"]), (&json!(code), &json!(keccak256(raw))));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_token_drops_no_transaction() {
    let world = World::new(100);
    world.fake().to_forbid = 2;
    assert_eq!(world.following(world.result(SEND_SYNC, json!([ALICE.sign(payment(0))]))).await["status"], "0x1");
    assert_eq!(world.gateway.submissions().failed, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transaction_whose_hash_was_returned_survives_a_crash() {
    let world = World::new(100);
    world.fake().to_refuse = usize::MAX;
    let replacement = ALICE.sign(TxEip1559 { max_fee_per_gas: 2000, ..payment(2) });
    for raw in [ALICE.sign(payment(2)), replacement.clone(), ALICE.sign(payment(0)), BOB.sign(payment(0))] {
        world.result(SEND, json!([raw])).await;
    }
    assert_eq!(world.error(SEND_SYNC, json!([ALICE.sign(payment(1)), 1])).await["code"], 4);

    // The copy has what a crash would leave.
    let directory = super::new_directory();
    std::fs::create_dir(&directory).unwrap();
    std::fs::copy(world.directory.join("pool-1.redb"), directory.join("pool-1.redb")).unwrap();
    let restarted = World::open(Default::default(), directory, world.gateway.history.limits);
    restarted.make_block(&[BOB.sign(payment(0))]);
    restarted.follow().await;
    crate::submit::restore(&restarted.gateway).await.unwrap();
    let emptied = async {
        while restarted.gateway.pool().size().0 > 0 {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    restarted.following(emptied).await;
    assert_eq!(restarted.result("eth_getTransactionReceipt", json!([keccak256(replacement)])).await["status"], "0x1");
    crate::saved_pool::save(&restarted.gateway).await.unwrap();
    assert_eq!(restarted.gateway.saved_pool.load().await.unwrap(), []);
}

fn add(pool: &mut Pool, transaction: TxEip1559) -> Result<(), String> {
    let chain = Chain::default();
    let transaction = Transaction::decode(ALICE.sign(transaction), &chain.config).unwrap();
    pool.add(transaction, &chain.account(ALICE.address()), &chain.fees()).map(drop).map_err(|error| error.message)
}

#[test]
fn the_pool_refuses_as_geth_does() {
    let pool = &mut Pool::default();
    let priced = |price| TxEip1559 { max_fee_per_gas: price, ..payment(0) };
    let half = |nonce| TxEip1559 { value: FUNDS / U256::from(2), ..payment(nonce) };
    add(pool, priced(1000)).unwrap();
    assert_eq!(add(pool, priced(1000)).unwrap_err(), "already known");
    assert_eq!(add(pool, priced(1099)).unwrap_err(), "replacement transaction underpriced");
    add(pool, priced(1100)).unwrap();
    pool.mark_sent(ALICE.address(), 0..1);
    assert!(add(pool, priced(9000)).unwrap_err().ends_with("already being ordered"));

    add(pool, half(1)).unwrap();
    assert!(add(pool, half(2)).unwrap_err().contains("queued cost"));
    assert!(add(pool, payment(NONCES_AHEAD)).unwrap_err().starts_with("nonce too high"));
}

/// Adds a transaction that counts 128 KiB.
fn add_large(pool: &mut Pool, sender: u8, nonce: u64) -> Result<(), String> {
    let envelope = call(nonce, CAROL, 0, &[sender]).into_signed(Signature::test_signature()).into();
    let (raw, sender) = (vec![0; 127 << 10].into(), Address::repeat_byte(sender));
    let account = Account { balance: FUNDS, ..Account::default() };
    pool.add(Transaction { raw, envelope, sender }, &account, &Chain::default().fees())
        .map(drop)
        .map_err(|it| it.message)
}

#[test]
fn senders_with_a_missing_nonce_cannot_keep_others_out() {
    let pool = &mut Pool::default();
    let held = (1..).take_while(|nonce| add_large(pool, 1, *nonce).is_ok()).count();
    assert_eq!(held, POOL_BYTES / 2 / (128 << 10));
    assert_eq!(add_large(pool, 1, 999).unwrap_err(), "txpool is full");

    for sender in 2..=200 {
        let _ = (1..).try_for_each(|nonce| add_large(pool, sender, nonce));
    }
    assert_eq!(pool.size().1, POOL_BYTES / 4 * 3);
    add(pool, payment(1)).unwrap();
    for sender in 201..=255 {
        (0..2).for_each(|nonce| add_large(pool, sender, nonce).unwrap());
    }
    assert_eq!(pool.nonces(ALICE.address()), [1]);
}

#[test]
fn one_sender_gets_half_of_the_pool_and_evicts_no_smaller_one() {
    let pool = &mut Pool::default();
    add_large(pool, 2, 1).unwrap();
    let held = (0..).take_while(|nonce| add_large(pool, 1, *nonce).is_ok()).count();
    assert_eq!(held, POOL_BYTES / 2 / (128 << 10) - 1);
    assert_eq!(pool.nonces(Address::repeat_byte(2)), [1]);
    add_large(pool, 2, 0).unwrap();
    add(pool, payment(5)).unwrap();
}

#[test]
fn only_a_transaction_behind_a_missing_nonce_expires() {
    let pool = &mut Pool::default();
    [0, 1, 3].into_iter().for_each(|nonce| add(pool, payment(nonce)).unwrap());
    assert!(pool.prune(ALICE.address(), Some(1), Instant::now()));
    assert_eq!(pool.nonces(ALICE.address()), [1, 3]);
    assert!(pool.prune(ALICE.address(), None, Instant::now() + 2 * LIFETIME));
    assert_eq!(pool.nonces(ALICE.address()), [1]);
    assert!(!pool.prune(ALICE.address(), Some(2), Instant::now()));
    assert_eq!(pool.size(), (0, 0));
}

#[test]
fn a_submission_is_one_message_or_a_list_within_dsns_limit() {
    let sized = |sizes: &[usize]| {
        let (submission, count) = pack(&sizes.iter().map(|size| Bytes::from(vec![2; *size])).collect::<Vec<_>>());
        (submission.len(), count)
    };
    assert_eq!(sized(&[2000, 2091]), (2000, 1));
    assert_eq!(sized(&[2000, 2092]), (4096, 2));
    assert_eq!(sized(&[128 << 10, 128 << 10]), ((128 << 10) + 33 * 3, 1));
    assert_eq!(sized(&[100; 300]), (256 * 102, 256));
    assert_eq!(sized(&[vec![100; 255], vec![5000]].concat()), (255 * 102, 255));
}
