//! A chain on `dsn dev`. The part `testing` of tests/run.py has the real one, and the real tools.

use super::gaps::pay_carol;
use super::{CAROL, World, new_directory};
use crate::history::Limits;
use crate::prices::machine_milliseconds;
use alloy_primitives::{U64, keccak256};
use serde_json::{Value, json};

const DAY: u64 = 86_400;

async fn dev_world() -> World {
    let limits = Limits { may_replace_finalized: true, ..Limits::default() };
    let world = World::open(Default::default(), new_directory(), limits);
    world.fake().dev = Some((0, 0));
    world.follow().await;
    world.result("eth_chainId", json!([])).await;
    world
}

#[tokio::test(flavor = "multi_thread")]
async fn the_methods_for_tests_need_their_flag() {
    for world in [World::new(100), dev_world().await] {
        for method in ["evm_mine", "evm_snapshot", "evm_revert", "evm_increaseTime", "hardhat_mine", "anvil_mine"] {
            assert_eq!(world.error(method, json!([1])).await["code"], -32601);
        }
        assert!(world.result("web3_clientVersion", json!([])).await.as_str().unwrap().starts_with("evm-gateway/"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_request_after_an_advance_has_its_time() {
    let (world, expected) = (dev_world().await, machine_milliseconds() / 1000 + DAY);
    // The fake takes no tick. The estimate must be right without one.
    world.fake().to_forbid = 1;
    world.fake().dev = Some((0, DAY + 3600));
    // Reverts before that time.
    let locked = json!({"data": format!("0x63{expected:08x}4210600b57005b5f5ffd")});
    world.result("eth_estimateGas", json!([locked])).await;
    assert_eq!(world.fake().to_forbid, 0, "it has asked for no block");
    world.result("eth_chainId", json!([])).await;
    assert_eq!(world.fake().submissions, [0; 0], "it has asked for a block without an advance");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_request_after_a_long_rewind_has_its_chain() {
    let world = dev_world().await;
    world.order(&[pay_carol(0, 1)]);
    let kept = world.fake().chain.clone();
    world.order(&(1..20).map(|nonce| pay_carol(nonce, 1)).collect::<Vec<_>>());
    world.follow().await;
    let waiting = world.result("eth_sendRawTransaction", json!([pay_carol(21, 1)])).await;
    {
        let mut fake = world.fake();
        (fake.chain, fake.preblock, fake.dev) = (kept, 1, Some((1, 0)));
        fake.ordered.truncate(1);
    }
    let request = world.result("eth_getTransactionReceipt", json!([keccak256(pay_carol(1, 1))]));
    let mut request = Box::pin(request);
    assert!(tokio::time::timeout(std::time::Duration::from_millis(100), &mut request).await.is_err());
    assert_eq!(world.following(request).await, Value::Null);
    assert_eq!(world.result("eth_getBalance", json!([CAROL])).await, json!(U64::ONE));
    assert_eq!(world.result("eth_getTransactionByHash", json!([waiting])).await, Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_removes_no_block() {
    let world = dev_world().await;
    let first = world.fake().chain.clone();
    world.order(&[pay_carol(0, 1), pay_carol(1, 1)]);
    world.follow().await;
    world.fake().chain = first;
    world.fake().preblock = 0;
    assert!(crate::follower::catch_up(&world.gateway, None).await.is_err());
    assert_eq!(world.blocks().len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn bad_arguments_and_a_failed_command_get_one_line() {
    let world = dev_world().await;
    world.gateway.dev.command.set("/nonexistent/program".into()).unwrap();
    for (method, params, code, words) in [
        ("evm_increaseTime", json!([]), -32602, "missing value"),
        ("evm_increaseTime", json!([-1]), -32602, "invalid argument 0"),
        ("evm_increaseTime", json!([1.5]), -32602, "invalid argument 0"),
        ("evm_increaseTime", json!([5]), -32603, "--dev-command /nonexistent/program: No such file"),
        ("hardhat_mine", json!(["0x2711"]), -32005, "the limit is 10000"),
        ("hardhat_setBalance", json!([CAROL, "0x1"]), -32601, "can only advance"),
    ] {
        let error = world.error(method, params).await;
        assert!(error["code"] == code && error["message"].as_str().unwrap().contains(words), "{method}: {error}");
    }
    assert_eq!(world.result("evm_revert", json!(["0x9"])).await, false);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_foreign_page_cannot_use_the_methods_for_tests() {
    let world = dev_world().await;
    world.gateway.dev.command.set("/nonexistent/program".into()).unwrap();
    let url = world.listen().await;
    let call = br#"{"jsonrpc":"2.0","id":1,"method":"evm_snapshot"}"#;
    for (origin, is_served) in [
        ("", true),
        ("http://localhost:3000", true),
        ("http://127.0.0.1", true),
        ("http://[::1]:3000", true),
        ("https://example.org", false),
        ("http://localhost.example.org", false),
        ("null", false),
    ] {
        let header = if origin.is_empty() { String::new() } else { format!("Origin: {origin}\r\n") };
        let answer = String::from_utf8(super::serving::exchange(&url, "POST /", &header, call).await.1).unwrap();
        assert!(answer.contains(if is_served { "result" } else { "of this machine" }), "{origin}: {answer}");
    }
}
