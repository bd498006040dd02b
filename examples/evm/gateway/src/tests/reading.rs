use super::{CAROL, World};
use crate::history::{History, Limits};
use alloy_consensus::proofs::{calculate_transaction_root, ordered_trie_root_with_encoder};
use alloy_consensus::{TxEip1559, TxEnvelope};
use alloy_primitives::{Bytes, U256, hex, keccak256};
use alloy_sol_types::{Revert, SolError};
use evm_chain::block::Block;
use evm_chain::config::Config;
use evm_chain::testing::*;
use evm_chain::withdrawal;
use serde_json::json;
use std::time::Duration;

/// For an answer that must not come.
const WAIT: Duration = Duration::from_millis(100);

fn pay_carol(nonce: u64, wei: u64) -> Bytes {
    ALICE.sign(call(nonce, CAROL, wei, b""))
}

#[tokio::test(flavor = "multi_thread")]
async fn it_answers_for_each_block_of_its_history() {
    let world = World::new(3);
    for transactions in [vec![BOB.sign(call(0, CAROL, 1, b""))], vec![], vec![], vec![pay_carol(0, 2)], vec![]] {
        world.make_block(&transactions);
    }
    world.follow().await;
    for (block, balance) in [("0x3", "0x1"), ("0x4", "0x3"), ("latest", "0x3")] {
        assert_eq!(world.result("eth_getBalance", json!([CAROL, block])).await, balance);
    }
    assert_eq!(world.result("eth_getTransactionCount", json!([BOB.address(), "0x3"])).await, "0x1");
    assert_eq!(world.error("eth_getBalance", json!([CAROL, "0x2"])).await["code"], 4444);
    assert_eq!(world.error("eth_getLogs", json!([{"fromBlock": "0x0"}])).await["code"], 4444);
    assert_eq!(world.error("eth_getBalance", json!([CAROL, "0x6"])).await["message"], "header not found");
    assert_eq!(world.result("eth_getBlockByNumber", json!(["0x6", false])).await, json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn headers_and_capabilities_show_what_the_history_has() {
    for (limit, oldest) in [(3, "0x3"), (u64::MAX, "0x0")] {
        let world = World::new(limit);
        for _ in 0..5 {
            world.make_block(&[]);
            world.follow().await;
        }
        let mut header = world.result("eth_getBlockByNumber", json!(["0x5", false])).await;
        let of_body = ["size", "transactions", "uncles", "withdrawals"];
        header.as_object_mut().unwrap().retain(|name, _| !of_body.contains(&name.as_str()));
        assert_eq!(world.result("eth_getHeaderByNumber", json!(["latest"])).await, header);
        assert_eq!(world.result("eth_getHeaderByHash", json!([header["hash"]])).await, header);
        assert_eq!(world.result("eth_getHeaderByHash", json!([keccak256("")])).await, json!(null));
        for unknown in ["0x6", "pending"] {
            assert_eq!(world.result("eth_getHeaderByNumber", json!([unknown])).await, json!(null));
        }

        let mut kept = json!({"disabled": false, "oldestBlock": oldest});
        if limit == 3 {
            kept["deleteStrategy"] = json!({"type": "window", "retentionBlocks": "0x3"});
            assert_eq!(world.error("eth_getHeaderByNumber", json!(["0x2"])).await["code"], 4444);
        }
        let (head, disabled) = (json!({"number": "0x5", "hash": header["hash"]}), json!({"disabled": true}));
        let expected = json!({"head": head, "state": kept, "tx": kept, "logs": kept, "receipts": kept, "blocks": kept,
                              "stateproofs": disabled});
        assert_eq!(world.result("eth_capabilities", json!([])).await, expected);
        assert_eq!(world.result("eth_getHeaderByNumber", json!([oldest])).await["number"], oldest);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_configuration_has_the_names_of_eip_7910() {
    let world = World::new(100);
    let config = world.result("eth_config", json!([])).await;
    let current = &config["current"];
    let names: Vec<_> = current["precompiles"].as_object().unwrap().keys().map(String::as_str).collect();
    let expected = "BLAKE2F BLS12_G1ADD BLS12_G1MSM BLS12_G2ADD BLS12_G2MSM BLS12_MAP_FP2_TO_G2 BLS12_MAP_FP_TO_G1 \
                    BLS12_PAIRING_CHECK BN254_ADD BN254_MUL BN254_PAIRING ECREC ID KZG_POINT_EVALUATION MODEXP \
                    P256VERIFY RIPEMD160 SHA256 TEZOS_WITHDRAWAL";
    assert_eq!(names.join(" "), expected);
    assert_eq!(current["precompiles"]["P256VERIFY"], format!("0x{:040x}", 0x100));
    assert_eq!((&current["chainId"], &current["activationTime"]), (&json!("0x2a"), &json!(0)));
    assert_eq!((config.get("next"), config.get("last")), (Some(&json!(null)), Some(&json!(null))));

    // EIP-2124: the CRC-32 of the first block's hash.
    let hash = Block::genesis(&world.gateway.config).header.hash_slow();
    let shift = |crc: u32, _| (crc >> 1) ^ ((crc & 1) * 0xedb8_8320);
    let crc = hash.iter().fold(u32::MAX, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), shift));
    assert_eq!(current["forkId"], format!("0x{:08x}", !crc));
}

#[tokio::test(flavor = "multi_thread")]
async fn large_blocks_take_more_of_the_history_and_of_the_events() {
    let world = World::new(100);
    let filter = world.result("eth_newBlockFilter", json!([])).await;
    for nonce in 0..3 {
        // Logs 150,000 bytes.
        let input = hex!("620249f05fa0").into();
        world.make_block(&[ALICE.sign(TxEip1559 { input, gas_limit: 2_000_000, ..deploy(nonce, b"") })]);
    }
    world.make_block(&[]);
    world.follow().await;
    assert_eq!(world.result("eth_getBlockByNumber", json!(["earliest", false])).await["number"], "0x2");
    assert_eq!(world.gateway.chain_events.len(), 3 * 2 + 1);
    assert_eq!(world.result("eth_getFilterChanges", json!([filter])).await.as_array().unwrap().len(), 4);
}

#[test]
fn a_lower_limit_prunes_a_little_with_each_block() {
    let (mut chain, directory) = (Chain::default(), super::new_directory());
    let limits = Limits::default();
    let mut history = History::open(&directory, limits, &Block::genesis(&chain.config)).unwrap();
    for nonce in 0..6 {
        // Logs 150,000 bytes.
        let input = hex!("620249f05fa0").into();
        let made = chain.make_block(&[ALICE.sign(TxEip1559 { input, gas_limit: 2_000_000, ..deploy(nonce, b"") })]);
        history.append(&made.block, None).unwrap();
    }
    history.limits.blocks = 2;
    for oldest in [3, 5, 7, 9, 10] {
        history.append(&chain.make_block(&[]).block, None).unwrap();
        assert_eq!(history.snapshot().unwrap().oldest, oldest);
    }
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
fn a_sequencer_of_another_chain_discards_no_history() {
    let (mut chain, directory) = (Chain::default(), super::new_directory());
    let (ours, other) = (chain.config.clone(), Config { chain_id: 7, ..chain.config.clone() });
    let open = |config| History::of_chain(&directory, Limits::default(), config).unwrap();
    let newest = |history: History| history.snapshot().and_then(|it| it.block(it.newest)).unwrap();
    let block = chain.make_block(&[pay_carol(0, 1)]).block;
    open(&ours).append(&block, None).unwrap();
    for _ in 0..2 {
        assert_eq!(newest(open(&other)), Block::genesis(&other));
        assert_eq!(newest(open(&ours)), block);
    }
    std::fs::remove_dir_all(directory).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn raw_answers_have_the_hashes_of_the_block() {
    let world = World::new(100);
    let raws = [pay_carol(0, 1), BOB.sign(deploy(0, b""))];
    let header = world.make_block(&raws).block.header;
    world.follow().await;
    let raw = async |method, id| serde_json::from_value::<Bytes>(world.result(method, json!([id])).await).unwrap();
    assert_eq!(keccak256(raw("debug_getRawHeader", json!("0x1")).await), header.hash_slow());
    assert_eq!(raw("debug_getRawTransaction", json!(keccak256(&raws[1]))).await, raws[1]);
    let block: alloy_consensus::Block<TxEnvelope> =
        alloy_rlp::decode_exact(raw("debug_getRawBlock", json!("latest")).await).unwrap();
    assert_eq!(
        (calculate_transaction_root(&block.body.transactions), &block.header),
        (header.transactions_root, &header)
    );
    let receipts: Vec<Bytes> =
        serde_json::from_value(world.result("debug_getRawReceipts", json!(["0x1"])).await).unwrap();
    assert_eq!(ordered_trie_root_with_encoder(&receipts, |each, out| out.extend(&each[..])), header.receipts_root);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_storage_key_is_hex_of_up_to_32_bytes() {
    let world = World::new(100);
    // Stores 7 in slot 16.
    world.make_block(&[ALICE.sign(TxEip1559 { input: hex!("6007601055").into(), ..deploy(0, b"") })]);
    world.follow().await;
    let (contract, word) = (ALICE.address().create(0), |number: u8| format!("0x{number:064x}"));
    for key in ["0x10", "10", "0x010", &word(16)] {
        assert_eq!(world.result("eth_getStorageAt", json!([contract, key])).await, word(7), "{key}");
    }
    for key in ["0xg", "0x1_0", &(word(0) + "0")] {
        assert_eq!(world.error("eth_getStorageAt", json!([contract, key])).await["code"], -32602, "{key}");
    }
    let address = format!("{contract:#x}");
    let values = world.result("eth_getStorageValues", json!([{&address: ["0x0", "0x10"]}])).await;
    assert_eq!(values, json!({&address: [word(0), word(7)]}));
    assert_eq!(world.error("eth_getStorageValues", json!([{}])).await["code"], -32602);
    assert_eq!(world.error("eth_getStorageValues", json!([{address: vec!["0x0"; 1025]}])).await["code"], -32005);
}

#[tokio::test(flavor = "multi_thread")]
async fn it_uses_no_value_from_a_block_that_it_lacks() {
    // The block either stays, or a reorganization removes it before the gateway has seen it.
    for stays in [true, false] {
        let world = World::new(100);
        world.make_block(&[pay_carol(0, 5)]);
        let mut read = Box::pin(world.result("eth_getBalance", json!([CAROL, "0x0"])));
        assert!(tokio::time::timeout(WAIT, &mut read).await.is_err(), "it answered with the newer state");
        if !stays {
            world.fake().chain = Chain::default();
        }
        assert_eq!(world.following(read).await, "0x0");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reorganization_replaces_receipts_and_removes_logs() {
    let world = World::new(100);
    world.make_block(&[]);
    let fork = world.fake().chain.clone();
    world.fake().finalized = fork.clone();
    let filter = world.result("eth_newFilter", json!([{"address": withdrawal::ADDRESS}])).await;
    let (kept, lost) = (BOB.sign(withdraw(0, 1, RECEIVER)), pay_carol(0, 5));
    let old = world.make_block(&[kept.clone(), lost.clone()]).block.header.hash_slow();
    world.follow().await;

    world.fake().chain = fork;
    world.make_block(&[]);
    let new = world.make_block(std::slice::from_ref(&kept)).block.header.hash_slow();
    world.follow().await;

    let changes = world.result("eth_getFilterChanges", json!([filter])).await;
    let seen: Vec<_> =
        changes.as_array().unwrap().iter().map(|log| json!([log["blockHash"], log["removed"]])).collect();
    assert_eq!(seen, [json!([old, false]), json!([old, true]), json!([new, false])]);
    assert_eq!(world.result("eth_getTransactionReceipt", json!([keccak256(kept)])).await["blockHash"], json!(new));
    assert_eq!(world.result("eth_getTransactionReceipt", json!([keccak256(lost)])).await, json!(null));
    assert_eq!(world.result("eth_getBlockByHash", json!([old, false])).await, json!(null));
    assert_eq!(world.result("eth_getBalance", json!([CAROL])).await, "0x0");
    assert_eq!(world.result("eth_getBlockByNumber", json!(["finalized", false])).await["number"], "0x1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_fails_if_a_reorganization_removes_its_block() {
    let world = World::new(100);
    world.make_block(&[]);
    world.follow().await;

    // The call has to wait for Carol's account, which a block of the new chain has written.
    world.fake().chain = Chain::default();
    world.make_block(&[pay_carol(0, 5)]);
    let mut call = Box::pin(world.error("eth_call", json!([{"to": CAROL}, "0x1"])));
    assert!(tokio::time::timeout(WAIT, &mut call).await.is_err(), "it answered with the other chain's state");
    assert_eq!(world.following(call).await["code"], -32002);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_revert_has_its_reason_and_data() {
    let world = World::new(100);
    let request = json!({"to": withdrawal::ADDRESS, "data": withdraw(0, 0, "nobody").input});
    let reason = "the receiver is not a tz address";
    let data = Bytes::from(Revert::from(reason).abi_encode());
    for method in ["eth_call", "eth_estimateGas"] {
        let expected = json!({"code": 3, "message": format!("execution reverted: {reason}"), "data": data});
        assert_eq!(world.error(method, json!([request])).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_estimate_is_enough_and_close() {
    let world = World::new(100);
    assert_eq!(world.result("eth_estimateGas", json!([{"to": CAROL}])).await, "0x5208");

    // Reverts unless 100,000 gas are left, and uses almost none.
    world.make_block(&[BOB.sign(deploy(0, &hex!("620186a05a11600c575f5ffd5b")))]);
    world.follow().await;
    let estimate = world.result("eth_estimateGas", json!([{"to": BOB.address().create(0)}])).await;
    let estimate: u64 = serde_json::from_value::<U256>(estimate).unwrap().to();
    assert!((121_006..123_000).contains(&estimate), "{estimate}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_takes_overrides() {
    // Returns slot 0.
    let overrides = json!({CAROL.to_string(): {
        "code": "0x5f545f5260205ff3",
        "stateDiff": {format!("0x{:064x}", 0): format!("0x{:064x}", 9)},
    }});
    let output = World::new(100).result("eth_call", json!([{"to": CAROL}, "latest", overrides])).await;
    assert_eq!(output, format!("0x{:064x}", 9));
}

#[tokio::test(flavor = "multi_thread")]
async fn one_transaction_of_a_block_has_the_answers_of_the_whole_block() {
    // The second block is too large for the threads that serve connections.
    for log_bytes in [1u32, 70_000] {
        let world = World::new(100);
        let logging = |nonce, logs: usize| {
            let log = [&[0x62][..], &log_bytes.to_be_bytes()[1..], &hex!("5fa0")].concat();
            ALICE.sign(TxEip1559 { input: log.repeat(logs).into(), gas_limit: 2_000_000, ..deploy(nonce, b"") })
        };
        let forced = BOB.sign(call(0, CAROL, 1, b""));
        world.fake().chain.pay_for(&forced);
        world.make_block(&[logging(0, 2), pay_carol(1, 1), forcing(&forced), logging(2, 1), logging(3, 2)]);
        world.follow().await;
        let receipts = world.result("eth_getBlockReceipts", json!(["latest"])).await;
        assert_eq!(
            (&receipts[2]["effectiveGasPrice"], &receipts[4]["logs"][1]["logIndex"]),
            (&json!("0x0"), &json!("0x4"))
        );
        let transactions = &world.result("eth_getBlockByNumber", json!(["latest", true])).await["transactions"];
        for index in 0..7 {
            let placed = json!(["latest", format!("{index:#x}")]);
            assert_eq!(world.result("eth_getTransactionByBlockNumberAndIndex", placed).await, transactions[index]);
            let Some(hash) = transactions[index].get("hash") else { continue };
            assert_eq!(world.result("eth_getTransactionReceipt", json!([hash])).await, receipts[index]);
            assert_eq!(world.result("eth_getTransactionByHash", json!([hash])).await, transactions[index]);
        }
    }
}
