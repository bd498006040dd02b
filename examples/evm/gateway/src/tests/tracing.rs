use super::{CAROL, World};
use alloy_consensus::{SignableTransaction, TxEip1559, TxEnvelope, TxLegacy};
use alloy_eips::eip2718::Encodable2718;
use alloy_primitives::{Address, Bytes, hex, keccak256};
use evm_chain::testing::*;
use evm_chain::withdrawal;
use serde_json::{Value, json};

/// Adds 1 to slot 0, and returns the sum.
const COUNTER: [u8; 14] = hex!("60015f5401805f555f5260205ff3");

fn calls() -> Value {
    json!({"tracer": "callTracer"})
}

fn lowercase(address: Address) -> String {
    format!("{address:#x}")
}

async fn trace_code(world: &World, code: &str) -> Value {
    let options = json!({"tracer": "callTracer", "stateOverrides": {CAROL.to_string(): {"code": code}}});
    world.request("debug_traceCall", json!([{"to": CAROL}, "latest", options])).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trace_sees_the_earlier_transactions_of_its_block() {
    let world = World::new(100);
    let counter = ALICE.address().create(0);
    let count = |nonce| ALICE.sign(call(nonce, counter, 0, b""));
    let made = world.make_block(&[ALICE.sign(deploy(0, &COUNTER)), count(1), count(2), count(3)]);
    world.follow().await;

    let trace = world.result("debug_traceTransaction", json!([keccak256(count(2)), calls()])).await;
    assert_eq!(trace["output"], format!("0x{:064x}", 2));
    assert_eq!(trace["gasUsed"], format!("{:#x}", made.block.transactions[2].gas_used));
    let before =
        world.result("debug_traceTransaction", json!([keccak256(count(2)), {"tracer": "prestateTracer"}])).await;
    let expected = json!({format!("0x{:064x}", 0): format!("0x{:064x}", 1)});
    assert_eq!(before[lowercase(counter)]["storage"], expected);
    assert_eq!(before[lowercase(counter)]["code"], json!(Bytes::from(COUNTER)));

    for (method, id) in
        [("debug_traceBlockByNumber", json!("0x1")), ("debug_traceBlockByHash", json!(made.block.header.hash_slow()))]
    {
        for (options, third) in [(calls(), &trace), (json!({"tracer": "prestateTracer"}), &before)] {
            let traces = world.result(method, json!([id, options])).await;
            assert_eq!(traces.as_array().unwrap().len(), 4);
            assert_eq!(traces[2], json!({"txHash": keccak256(count(2)), "result": third}));
        }
    }
    let list = world.result("eth_createAccessList", json!([{"to": counter}])).await;
    assert_eq!(list["accessList"], json!([{"address": counter, "storageKeys": [format!("0x{:064x}", 0)]}]));
    // The list costs 2,400 + 1,900, and makes the slot's first read cheaper by 2,000.
    assert_eq!(list["gasUsed"], format!("{:#x}", made.block.transactions[2].gas_used + 2300));

    let next = world.result("debug_traceCall", json!([{"to": counter}, "latest", calls()])).await;
    assert_eq!(next["output"], format!("0x{:064x}", 4));
    assert_eq!(world.error("debug_traceTransaction", json!([keccak256(count(2))])).await["code"], -32602);
    let unknown = world.error("debug_traceTransaction", json!([keccak256(count(9)), calls()])).await;
    assert_eq!(unknown["message"], "transaction not found");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_traces_of_a_block_are_whole_or_an_error() {
    let world = World::new(100);
    // Passes 65,536 bytes to Carol, that many times.
    let spam = |nonce, times: u8| {
        let code =
            [&[0x60, times][..], &hex!("5b 5f5f620100005f 73"), CAROL.as_slice(), &hex!("5afa50 60019003 80600257")];
        ALICE.sign(TxEip1559 { input: code.concat().into(), ..deploy(nonce, b"") })
    };
    world.make_block(&[spam(0, 1), spam(1, 200)]);
    world.make_block(&[spam(2, 100), spam(3, 100)]);
    world.follow().await;
    for (block, code) in [("0x1", -32005), ("0x2", -32008), ("0x0", -32000), ("0x3", -32000)] {
        assert_eq!(world.error("debug_traceBlockByNumber", json!([block, calls()])).await["code"], code, "{block}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_state_diff_has_the_real_balances() {
    let world = World::new(100);
    world.make_block(&[BOB.sign(call(0, CAROL, 1, b""))]);
    let raw = ALICE.sign(withdraw(0, 3, RECEIVER));
    world.make_block(std::slice::from_ref(&raw));
    world.follow().await;
    let options = json!({"tracer": "prestateTracer", "tracerConfig": {"diffMode": true}});
    let diff = world.result("debug_traceTransaction", json!([keccak256(raw), options])).await;
    for address in [ALICE.address(), world.gateway.config.fee_account] {
        for (side, block) in [("pre", "0x1"), ("post", "0x2")] {
            let balance = world.result("eth_getBalance", json!([address, block])).await;
            assert_eq!(diff[side][lowercase(address)]["balance"], balance, "{side} of {address}");
        }
    }
    assert_eq!(diff["post"][lowercase(withdrawal::ADDRESS)]["balance"], json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_self_destruct_names_its_contract_and_receiver() {
    let world = World::new(100);
    // To itself, and to the sender.
    for (code, receiver) in [("0x30ff", CAROL), ("0x33ff", ALICE.address())] {
        let options = json!({"tracer": "callTracer", "stateOverrides": {CAROL.to_string(): {"code": code}}});
        let request = json!({"from": ALICE.address(), "to": CAROL, "value": "0x7"});
        let last = &world.result("debug_traceCall", json!([request, "latest", options])).await["calls"][0];
        assert_eq!(json!([last["from"], last["to"], last["value"]]), json!([CAROL, receiver, "0x7"]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trace_may_be_deep_but_not_large() {
    let world = World::new(100);
    // Passes 1,000,000 bytes to an empty account, for ever.
    assert_eq!(trace_code(&world, "0x5b5f5f620f42405f60ff5afa505f56").await["error"]["code"], -32005);

    // Calls itself with all its gas. The answer is too deep for the parser of these tests.
    let options = json!({"tracer": "callTracer", "stateOverrides": {CAROL.to_string(): {"code": "0x5f5f5f5f305afa"}}});
    let params = json!([{"to": CAROL}, "latest", options]);
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": "debug_traceCall", "params": params}).to_string();
    let answer = crate::rpc::handle(&world.session, request.as_bytes(), &Default::default()).await.unwrap();
    assert!(str::from_utf8(answer.as_ref()).unwrap().matches("STATICCALL").count() > 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_search_pages_through_whole_blocks_in_both_directions() {
    let world = World::new(100);
    let pay = |nonce| ALICE.sign(call(nonce, CAROL, 1, b""));
    for block in [vec![pay(0)], vec![BOB.sign(call(0, BOB.address(), 0, b""))], vec![pay(1), pay(2)], vec![pay(3)]] {
        world.make_block(&block);
    }
    world.follow().await;
    for (direction, from, nonces, first, last) in [
        ("Before", 0, json!(["0x3", "0x2", "0x1"]), true, false),
        ("Before", 3, json!(["0x0"]), false, true),
        ("After", 0, json!(["0x2", "0x1", "0x0"]), false, true),
        ("After", 3, json!(["0x3"]), true, false),
    ] {
        let page = world.result(&format!("ots_searchTransactions{direction}"), json!([CAROL, from, 2])).await;
        let found: Value = page["txs"].as_array().unwrap().iter().map(|each| each["nonce"].clone()).collect();
        assert_eq!((found, &page["firstPage"], &page["lastPage"]), (nonces, &json!(first), &json!(last)));
    }
    let found = world.result("ots_getTransactionBySenderAndNonce", json!([ALICE.address(), 2])).await;
    assert_eq!(found, json!(keccak256(pay(2))));
    assert_eq!(world.result("ots_getTransactionBySenderAndNonce", json!([ALICE.address(), 4])).await, json!(null));
    let page = world.result("ots_getBlockTransactions", json!([3, 1, 1])).await;
    assert_eq!(page["fullblock"]["transactions"][0]["nonce"], "0x1");

    world.fake().chain = Chain::default();
    world.follow().await;
    assert_eq!(world.result("ots_searchTransactionsBefore", json!([CAROL, 0, 2])).await["txs"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transaction_without_a_chain_id_needs_the_flag() {
    let world = World::new(100);
    let legacy = TxLegacy { gas_price: BASE_FEE.into(), gas_limit: 21_000, to: CAROL.into(), ..Default::default() };
    let signature = ALICE.signature(&legacy);
    let params = json!([Bytes::from(TxEnvelope::from(legacy.into_signed(signature)).encoded_2718())]);
    assert!(world.error("eth_sendRawTransaction", params.clone()).await["message"].to_string().contains("only replay"));
    world.gateway.allows_unprotected.store(true, std::sync::atomic::Ordering::Relaxed);
    assert_eq!(world.following(world.result("eth_sendRawTransactionSync", params)).await["status"], "0x1");
}
