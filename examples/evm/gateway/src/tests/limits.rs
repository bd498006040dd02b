use super::{CAROL, World, poll_once};
use crate::clients::{BACKLOG_BYTES, CALLS_PER_ROUND, CONNECTIONS, Clients, HELD_BYTES, TASK_BYTES, Use, Work};
use crate::rpc::{self, Session, Socket};
use crate::server::{self, Proxies, Subnets};
use crate::{BLOCKS_KEPT, Event};
use alloy_consensus::TxEip1559;
use alloy_primitives::{Address, U256, hex, keccak256};
use evm_chain::testing::*;
use serde_json::{Value, json};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

fn ip(last: u8) -> IpAddr {
    [10, 0, 0, last].into()
}

fn request(id: Value, method: &str, params: Value) -> Value {
    json!({"jsonrpc": "2.0", "id": id, "method": method, "params": params})
}

/// The arguments of a call to a contract with that code.
fn run(code: &str) -> Value {
    json!([{"to": CAROL}, "latest", {CAROL.to_string(): {"code": code}}])
}

#[tokio::test(flavor = "multi_thread")]
async fn any_number_or_string_is_an_id() {
    let world = World::new(100);
    for id in [json!(-1), json!(0.5), json!("x"), json!(null), json!(u64::MAX)] {
        let answer = world.send(&request(id.clone(), "eth_chainId", json!([]))).await;
        assert_eq!(answer, json!({"jsonrpc": "2.0", "id": id, "result": "0x2a"}));
    }
    for invalid in [request(json!([1]), "eth_chainId", json!([])), json!({"id": 1}), json!([]), json!(7)] {
        assert_eq!(world.send(&invalid).await["error"]["code"], -32600, "{invalid}");
    }
    let notification = json!({"jsonrpc": "2.0", "method": "eth_chainId"});
    let answers = world.send(&json!([notification, 7, request(json!(2), "net_peerCount", json!(null))])).await;
    assert_eq!((&answers[0]["error"]["code"], &answers[1]["result"]), (&json!(-32600), &json!("0x0")));
    assert_eq!(world.send(&json!(vec![0; 1001])).await["error"]["code"], -32010);
    assert_eq!(world.error("eth_call", json!([vec![0; 200_000]])).await["code"], -32007);
}

#[tokio::test(flavor = "multi_thread")]
async fn small_methods_and_arguments_are_as_in_geth() {
    let world = World::new(100);
    assert_eq!(world.result("web3_sha3", json!(["0x01"])).await, json!(keccak256([1])));
    assert_eq!(world.result("eth_getUncleCountByBlockNumber", json!(["0x0"])).await, "0x0");
    assert_eq!(world.result("eth_getUncleCountByBlockNumber", json!(["0x1"])).await, json!(null));
    assert_eq!(world.error("eth_newFilter", json!([{"fromBlock": "0x2", "toBlock": "0x1"}])).await["code"], -32602);
    assert_eq!(world.result("eth_estimateGas", json!([{"to": CAROL, "gas": "0x0"}])).await, "0x5208");
    assert_eq!(world.result("eth_call", json!([{"to": CAROL}, "latest", {}, {}])).await, "0x");
    assert_eq!(world.error("eth_call", json!([{"to": CAROL}, "latest", {}, {"time": "0x1"}])).await["code"], -32602);
    assert_eq!(world.result("eth_call", json!([{"to": CAROL, "blobVersionedHashes": []}])).await, "0x");
    let moved =
        json!([{"to": CAROL}, "latest", {Address::with_last_byte(4).to_string(): {"movePrecompileToAddress": CAROL}}]);
    assert_eq!(world.error("eth_call", moved).await["code"], -32602);
    let both = json!([{"to": CAROL}, "latest", {CAROL.to_string(): {"state": {}, "stateDiff": {}}}]);
    assert!(world.error("eth_call", both).await["message"].as_str().unwrap().contains("both"));

    // Reading at 3,200,000 takes 19.8 million gas for the memory.
    assert_eq!(world.result("eth_call", run("0x6230d40051")).await, "0x");
    let error = world.error("eth_estimateGas", run("0x6230d40051")).await;
    assert_eq!(error["message"], "gas required exceeds allowance (16777216)");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tip_counts_for_the_gas_that_the_transaction_uses() {
    const TEZ: u128 = 10u128.pow(18);
    let world = World::new(100);
    world.fake().to_refuse = usize::MAX;
    let payment = TxEip1559 { gas_limit: 100_000, ..call(0, CAROL, 0, b"") };
    for (signer, transaction, gas) in [(ALICE, payment, 21_000), (BOB, burn(0, 100_000), 100_000)] {
        let tipping = |tip: u128| {
            let max_fee_per_gas = tip + u128::from(BASE_FEE);
            json!([signer.sign(TxEip1559 { max_fee_per_gas, max_priority_fee_per_gas: tip, ..transaction.clone() })])
        };
        let error = world.error("eth_sendRawTransaction", tipping(TEZ / gas + 1)).await;
        assert!(error["message"].as_str().unwrap().contains("exceeds the configured cap"), "{error}");
        world.result("eth_sendRawTransaction", tipping(TEZ / gas)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_stops_when_its_client_has_gone() {
    let world = World::new(100);
    world.session.connection.closed().cancel();
    for (method, params) in [("eth_call", json!([{"to": CAROL}])), ("eth_getLogs", json!([{}]))] {
        let error = world.error(method, params).await;
        assert!(error["message"].as_str().unwrap().contains("execution aborted"), "{error}");
    }
}

#[tokio::test]
async fn one_connection_or_client_gets_only_its_share_of_jobs() {
    let clients = Clients::new();
    let connections: Vec<_> = (0..5).map(|_| clients.connect(ip(1))).collect();
    let mut turns = vec![];
    for (connection, client, share) in [(0, 1, 2), (1, 1, 2), (2, 1, 2), (3, 1, 0), (4, 2, 2), (3, 3, 0)] {
        let before = turns.len();
        while let Some(turn) = poll_once(connections[connection].turn(ip(client), Work::Job)).await {
            turns.push(turn);
        }
        assert_eq!(turns.len() - before, share, "connection {connection}");
    }
    assert!(poll_once(connections[0].turn(ip(1), Work::Block)).await.is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn each_method_that_asks_the_sequencer_waits_for_its_turn() {
    let world = World::new(100);
    let mut turns = vec![];
    while let Some(turn) = poll_once(world.session.connection.turn(world.session.client, Work::Read)).await {
        turns.push(turn);
    }
    for (method, params) in
        [("gateway_getUpgrade", json!([])), ("eth_getStorageValues", json!([{CAROL.to_string(): ["0x0"]}]))]
    {
        let answer = tokio::time::timeout(std::time::Duration::from_millis(200), world.request(method, params));
        assert!(answer.await.is_err(), "{method}");
    }
}

#[tokio::test]
async fn more_connections_give_a_client_no_more_calls() {
    let world = World::new(100);
    let batch = json!(vec![request(json!(1), "eth_chainId", json!([])); 50]);
    for _ in 0..200 {
        let connection = world.gateway.clients.connect(ip(1));
        let (session, text) = (Session { connection, client: ip(1), ..world.session.clone() }, batch.to_string());
        tokio::spawn(async move { rpc::handle(&session, text.as_bytes(), &Default::default()).await });
    }
    let (session, text) = (world.session.clone(), batch.to_string());
    let modest = tokio::spawn(async move {
        rpc::handle(&session, text.as_bytes(), &Default::default()).await;
        session.gateway.calls.load(Relaxed)
    });
    let calls = modest.await.unwrap() as usize;
    assert!(calls <= 50 * 2 * CALLS_PER_ROUND, "{calls} calls ran during 50 of another client");
}

#[tokio::test]
async fn each_open_request_of_http_2_counts() {
    let world = World::new(100);
    let address = server::start(world.gateway.clone(), ([127, 0, 0, 1], 0).into(), Default::default()).await.unwrap();
    let mut link = tokio::net::TcpStream::connect(address).await.unwrap();
    // After the preface and the settings come 50 POSTs without an end, and a GET of /index.html.
    let mut frames = [&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &hex!("000000 04 00 00000000")].concat();
    for stream in 0..50 {
        frames.extend([0, 0, 3, 1, 4, 0, 0, 0, 2 * stream + 1, 0x83, 0x86, 0x84]);
    }
    frames.extend([0, 0, 3, 1, 5, 0, 0, 0, 101, 0x82, 0x86, 0x85]);
    link.write_all(&frames).await.unwrap();
    let mut answered = vec![];
    while !answered.ends_with(b"/metrics\n") {
        answered.push(link.read_u8().await.unwrap());
    }
    assert!(world.gateway.clients.held.load(Relaxed) >= 50 * TASK_BYTES);
}

#[tokio::test]
async fn a_connection_gets_no_work_done_while_its_answers_wait() {
    let connection = Clients::new().connect(ip(1));
    let unsent = connection.hold(Use::Unsent, BACKLOG_BYTES);
    let mut turn = Box::pin(connection.turn(ip(1), Work::Job));
    assert!(poll_once(&mut turn).await.is_none());
    drop(unsent);
    assert!(poll_once(&mut turn).await.is_some());
}

#[test]
fn the_client_that_has_the_most_loses_a_connection() {
    let clients = Clients::new();
    let connections = [1, 1, 1, 2].map(|last| clients.connect(ip(last)));
    let percents = [20, 30, 20, 35];
    let _holds: Vec<_> = (0..4).map(|n| connections[n].hold(Use::Other, HELD_BYTES / 100 * percents[n])).collect();
    assert_eq!(connections.each_ref().map(|each| each.closed().is_cancelled()), [false, true, false, false]);

    let clients = Clients::new();
    let (other, socket) = (clients.connect(ip(2)), clients.connect(ip(1)));
    socket.note_upgrade();
    let flood: Vec<_> = (0..CONNECTIONS).map(|_| clients.connect(ip(1))).collect();
    assert_eq!(flood.iter().filter(|each| each.closed().is_cancelled()).count(), 2);
    assert!(!other.closed().is_cancelled() && !socket.closed().is_cancelled());
}

#[test]
fn only_a_trusted_proxy_names_the_client() {
    let proxies = Proxies { trusted: "127.0.0.1".parse().unwrap(), skipped: "10.0.0.0/8".parse().unwrap() };
    for (peer, forwarded, client) in [
        ("192.0.2.1", "192.0.2.2", "192.0.2.1"),
        ("127.0.0.1", "192.0.2.3, 192.0.2.2:80, 10.1.2.3", "192.0.2.2"),
        ("::ffff:127.0.0.1", "[2001:db8::1:2]", "2001:db8::"),
        ("127.0.0.1", "192.0.2.3, unknown", "127.0.0.1"),
    ] {
        let headers = [("x-forwarded-for".parse().unwrap(), forwarded.parse().unwrap())].into_iter().collect();
        assert_eq!(proxies.client(peer.parse().unwrap(), &headers).to_string(), client);
    }
    assert!(["", "10.0.0.0/33", "localhost"].iter().all(|list| list.parse::<Subnets>().is_err()));
}

#[test]
fn a_user_in_the_proxies_subnet_cannot_choose_an_address() {
    let headers = [("x-forwarded-for".parse().unwrap(), "192.0.2.1, 10.0.0.9".parse().unwrap())].into_iter().collect();
    for (list, client) in [
        ("10.0.0.0/8", "10.0.0.9"),
        ("10.0.0.0/8,10.1.0.0/8", "10.0.0.9"),
        ("127.0.0.1,0.0.0.0/0", "10.0.0.9"),
        ("127.0.0.1,::/0", "10.0.0.9"),
        ("10.0.0.9", "192.0.2.1"),
        ("10.0.0.0/8,127.0.0.1", "10.0.0.9"),
    ] {
        let proxies = Proxies { trusted: list.parse().unwrap(), ..Default::default() };
        assert_eq!(proxies.client(ip(9), &headers).to_string(), client, "{list}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn one_connection_cannot_take_all_filters() {
    let mut world = World::new(100);
    let early = world.result("eth_newBlockFilter", json!([])).await;
    let large =
        json!([{"address": (0..1000u64).map(|n| Address::from_word(U256::from(n).into())).collect::<Vec<_>>()}]);
    world.session.connection = world.gateway.clients.connect(world.session.client);
    while world.request("eth_newFilter", large.clone()).await.get("error").is_none() {
        assert!(world.gateway.filters.count() < 400, "filters count without their addresses");
    }
    world.session.connection = world.gateway.clients.connect(world.session.client);
    world.result("eth_newFilter", large).await;
    assert_eq!(world.result("eth_getFilterChanges", json!([early])).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poll_leaves_further_large_blocks_to_the_next() {
    let world = World::new(100);
    let filter = world.result("eth_newFilter", json!([{}])).await;
    for nonce in 0..3 {
        // Logs 600,000 bytes.
        let input = hex!("620927c05fa0").into();
        world.make_block(&[ALICE.sign(TxEip1559 { input, gas_limit: 6_000_000, ..deploy(nonce, b"") })]);
    }
    world.follow().await;
    for count in [2, 1, 0] {
        assert_eq!(world.result("eth_getFilterChanges", json!([filter])).await.as_array().unwrap().len(), count);
    }
}

pub async fn subscribe(world: &World, params: Value) -> (Session, UnboundedReceiver<rpc::Answer>) {
    let (outbox, sent) = unbounded_channel();
    let connection = world.gateway.clients.connect(ip(1));
    let session = Session { connection, socket: Some(Arc::new(Socket::new(outbox))), ..world.session.clone() };
    let answered = Default::default();
    rpc::handle(&session, request(json!(1), "eth_subscribe", params).to_string().as_bytes(), &answered).await;
    answered.cancel();
    (session, sent)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subscription_that_falls_behind_closes_its_socket() {
    let world = World::new(100);
    let (session, mut sent) = subscribe(&world, json!(["newHeads"])).await;
    let block = Arc::new(world.make_block(&[]).block);
    world.follow().await;
    sent.recv().await.unwrap();

    let unsent = session.connection.hold(Use::Unsent, BACKLOG_BYTES);
    for _ in 0..BLOCKS_KEPT + 2 {
        let _ = world.gateway.chain_events.send(Event::Added(block.clone()));
    }
    assert!(sent.is_empty());
    drop(unsent);
    session.connection.closed().cancelled().await;
}
