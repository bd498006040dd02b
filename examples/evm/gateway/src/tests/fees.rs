use super::{CAROL, World, poll_once};
use crate::flight::{self, Demand};
use crate::pool::{POOL_BYTES, Pool};
use crate::prices::machine_milliseconds;
use crate::submissions::PREBLOCK_BYTES;
use alloy_consensus::{SignableTransaction, TxEip1559};
use alloy_primitives::{Address, Bytes, Signature, U64, U256, hex, keccak256};
use evm_chain::fees::Version;
use evm_chain::limits::EXTRA_GAS;
use evm_chain::load::Resource;
use evm_chain::settings::Settings;
use evm_chain::storage::{Account, HEAD_PATH, Key, block_path};
use evm_chain::testing::*;
use evm_chain::transaction::Transaction;
use evm_chain::withdrawal;
use serde_json::{Value, json};
use std::time::Duration;

impl World {
    /// Bytes cost 1,000 gas and a withdrawal 1e9. The chain's time is ahead, so no backlog drains by itself.
    async fn with_l1_costs() -> Self {
        let world = Self::new(100);
        {
            let chain = &mut world.fake().chain;
            chain.config.settings = Settings { byte_fee: 1000 * BASE_FEE, withdrawal_fee: 1, ..chain.config.settings };
            chain.seconds = machine_milliseconds() / 1000 + 100_000;
        }
        world.make_block(&[]);
        world.follow().await;
        world
    }

    /// Makes a block after which the backlog lasts that long.
    fn load(&self, resource: Resource, seconds: u64) {
        let mut block = self.make_block(&[]).block;
        let chain = &mut self.fake().chain;
        let mut fees = chain.fees();
        fees.load.add(resource, seconds * fees.settings.rates()[resource as usize]);
        fees.record(&mut block.header);
        chain.head.header = block.header.clone();
        chain.values.insert(block_path(block.header.number), alloy_rlp::encode(&block));
        chain.values.insert(HEAD_PATH.into(), alloy_rlp::encode(&chain.head));
    }

    fn pass(&self, seconds: u64) {
        self.fake().chain.seconds += seconds;
        self.make_block(&[]);
    }

    async fn number(&self, method: &str, params: Value) -> u64 {
        serde_json::from_value::<U64>(self.result(method, params).await).unwrap().to()
    }

    async fn estimate(&self, transaction: &TxEip1559) -> u64 {
        let TxEip1559 { to, value, input, .. } = transaction;
        self.number("eth_estimateGas", json!([{"from": ALICE.address(), "to": to, "value": value, "data": input}]))
            .await
    }

    async fn until(&self, condition: impl Fn(&Self) -> bool) {
        let wait = async {
            while !condition(self) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        self.following(wait).await;
    }
}

/// Passes its calldata and value to the bridge.
fn forwarder() -> Vec<u8> {
    hex::decode(format!("365f5f375f5f365f3473{}5af1", hex::encode(withdrawal::ADDRESS))).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_estimate_times_the_price_bounds_the_cost() {
    let world = World::with_l1_costs().await;
    world.make_block(&[BOB.sign(deploy(0, &forwarder()))]);
    let forwarded = TxEip1559 { to: BOB.address().create(0).into(), ..withdraw(2, 2, RECEIVER) };
    for transaction in [call(0, CAROL, 1, &[7; 3000]), withdraw(1, 1, RECEIVER), forwarded] {
        world.follow().await;
        let (gas_limit, value) = (world.estimate(&transaction).await, transaction.value);
        let before = world.fake().chain.account(ALICE.address()).balance;
        let executed = &world.make_block(&[ALICE.sign(TxEip1559 { gas_limit, ..transaction })]).block.transactions[0];
        assert!(executed.is_success && executed.gas_used > 200_000);
        let paid = before - value - world.fake().chain.account(ALICE.address()).balance;
        assert_eq!(paid, U256::from(executed.gas_used * BASE_FEE));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_estimate_uses_the_requests_price_and_has_room_for_a_higher_withdrawal_fee() {
    let world = World::with_l1_costs().await;
    let at = |price: u64| json!([{"from": ALICE.address(), "data": Bytes::from([0; 3000]), "to": CAROL, "gasPrice": U64::from(price)}]);
    let gas = world.number("eth_estimateGas", at(BASE_FEE)).await;
    assert_eq!(world.number("eth_estimateGas", at(10 * BASE_FEE)).await, gas / 10);

    let exit = withdraw(0, 1, RECEIVER);
    world.load(Resource::Withdrawals, 10);
    world.follow().await;
    let gas_limit = world.estimate(&exit).await;
    world.load(Resource::Withdrawals, 10);
    assert_eq!(world.make_block(&[ALICE.sign(TxEip1559 { gas_limit, ..exit })]).withdrawals.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_simulation_answers_for_a_sender_that_cannot_pay_l1() {
    let world = World::with_l1_costs().await;
    let TxEip1559 { to, input, .. } = withdraw(0, 1, RECEIVER);
    let exit = |value: U256| json!([{"from": ALICE.address(), "to": to, "data": input, "value": value}]);
    let (value, price) = (FUNDS - U256::from(21_000 * BASE_FEE), U64::from(BASE_FEE));
    let sweep = json!([{"from": ALICE.address(), "to": CAROL, "value": value, "gasPrice": price}]);
    for (method, params) in [("eth_estimateGas", exit(FUNDS)), ("eth_call", exit(FUNDS)), ("eth_estimateGas", sweep)] {
        let error = world.error(method, params).await;
        assert!(error["message"].as_str().unwrap().ends_with("are fees on L1"), "{method}: {error}");
    }
    world.result("eth_estimateGas", exit(FUNDS - U256::from(2) * withdrawal::WEI_PER_MUTEZ)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limit_of_extra_gas_is_the_same_in_calls_estimates_traces_and_blocks() {
    const REASON: &str = "the transaction has too many slow operations";
    let world = World::new(100);
    // Calls p256verify as often as the calldata says, and ignores the results.
    world.make_block(&[BOB.sign(deploy(0, &hex!("5f35 5b 5f5f5f5f6101005afa50 60019003 80600257")))]);
    world.follow().await;
    let (to, most, tracer) = (BOB.address().create(0), EXTRA_GAS / (16 * 6900), json!({"tracer": "callTracer"}));
    let calls = |nonce, count: u64| call(nonce, to, 0, &U256::from(count).to_be_bytes_vec());

    let request = json!({"to": to, "data": calls(0, most + 1).input});
    for method in ["eth_call", "eth_estimateGas"] {
        assert_eq!(world.error(method, json!([request])).await["message"], format!("execution reverted: {REASON}"));
    }
    assert_eq!(world.result("debug_traceCall", json!([request, "latest", tracer])).await["revertReason"], REASON);

    let gas_limit = world.estimate(&calls(0, most)).await;
    let raws = [calls(0, most), calls(1, most + 1)].map(|each| ALICE.sign(TxEip1559 { gas_limit, ..each }));
    let executed = world.make_block(&raws).block.transactions;
    assert_eq!((executed[0].is_success, executed[0].gas_used, executed[1].is_success), (true, gas_limit, false));
    world.follow().await;
    assert_eq!(
        world.result("debug_traceTransaction", json!([keccak256(&raws[1]), tracer])).await["revertReason"],
        REASON
    );
}

/// The costs on L1 and the extra gas raise an estimate above the request's gas, and the execution gets all of it.
#[tokio::test(flavor = "multi_thread")]
async fn an_estimate_is_a_limit_with_which_the_transaction_has_succeeded() {
    let cases = [
        // Reverts with more than 100,000 gas.
        (&hex!("620186a05a11600a57005b5f5ffd")[..], 100_000, "execution reverted"),
        // Calls p256verify while it has 50,000 gas.
        (&hex!("5b5f5f5f5f6101005afa5061c3505a115f57"), 1_000_000, "too many slow operations"),
    ];
    for (code, gas, reason) in cases {
        let world = World::with_l1_costs().await;
        world.make_block(&[BOB.sign(deploy(0, code))]);
        world.follow().await;
        let request = json!([{"from": ALICE.address(), "to": BOB.address().create(0), "gas": U64::from(gas)}]);
        world.result("eth_call", request.clone()).await;
        assert!(world.error("eth_estimateGas", request).await["message"].as_str().unwrap().ends_with(reason));
    }

    // Reverts with 100,000 to 400,000 gas, and so with just the gas that pays for its bytes.
    let world = World::with_l1_costs().await;
    world.make_block(&[BOB.sign(deploy(0, &hex!("620186a05a1162061a805a1016601157005b5f5ffd")))]);
    world.follow().await;
    let transaction = call(0, BOB.address().create(0), 0, b"");
    let gas_limit = world.estimate(&transaction).await;
    assert!(world.make_block(&[ALICE.sign(TxEip1559 { gas_limit, ..transaction })]).block.transactions[0].is_success);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trace_has_the_gas_of_its_receipt() {
    let world = World::with_l1_costs().await;
    let raw = ALICE.sign(TxEip1559 { gas_limit: 1 << 30, ..call(0, CAROL, 1, b"") });
    let gas_used = world.make_block(std::slice::from_ref(&raw)).block.transactions[0].gas_used;
    world.follow().await;
    let trace = world.result("debug_traceTransaction", json!([keccak256(raw), {"tracer": "callTracer"}])).await;
    assert!(gas_used > 21_000);
    assert_eq!([&trace["gas"], &trace["gasUsed"]], [&json!("0x40000000"), &json!(U64::from(gas_used))]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forced_transaction_has_a_receipt_and_a_trace_and_comes_from_a_peer() {
    let first = World::with_l1_costs().await;
    let exit = ALICE.sign(withdraw(0, 1, RECEIVER));
    let payment = BOB.sign(call(0, CAROL, 1, b""));
    first.fake().chain.pay_for(&exit);
    first.make_block(&[forcing(&exit), payment.clone()]);
    first.make_block(&[]);
    first.follow().await;
    first.keep_only_the_newest_block();
    let world = first.another(100);
    world.follow().await;
    assert_eq!(world.backfill(&[first.listen().await]).await, []);
    for (raw, price) in [(exit, 0), (payment, BASE_FEE)] {
        let receipt = world.result("eth_getTransactionReceipt", json!([keccak256(&raw)])).await;
        assert_eq!([&receipt["status"], &receipt["effectiveGasPrice"]], [&json!("0x1"), &json!(U64::from(price))]);
        let trace = world.result("debug_traceTransaction", json!([keccak256(&raw), {"tracer": "callTracer"}])).await;
        assert_eq!((&trace["gasUsed"], &trace["error"]), (&receipt["gasUsed"], &Value::Null));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn in_version_2_a_trace_shows_that_the_gas_did_not_cover_a_withdrawal() {
    let world = World::with_l1_costs().await;
    world.fake().chain.version = Version::Two;
    let raw = ALICE.sign(TxEip1559 { to: BOB.address().create(0).into(), ..withdraw(0, 1, RECEIVER) });
    world.make_block(&[BOB.sign(deploy(0, &forwarder())), raw.clone()]);
    world.follow().await;
    let trace = world.result("debug_traceTransaction", json!([keccak256(raw), {"tracer": "callTracer"}])).await;
    assert_eq!(trace["revertReason"], "the gas limit does not cover the fees of the withdrawals");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_suggested_price_follows_the_load() {
    let world = World::with_l1_costs().await;
    assert_eq!(world.number("eth_gasPrice", json!([])).await, BASE_FEE);
    // The chain's test of what wallets offer assumes this threshold.
    for (version, milliseconds, tip) in [
        (Version::Three, 4000, 0),
        (Version::Three, 4001, 2 * BASE_FEE),
        (Version::Two, 5000, 0),
        (Version::Two, 5001, BASE_FEE),
    ] {
        let mut fees = Chain::default().fees();
        fees.version = version;
        fees.load.add(Resource::Computation, milliseconds * u64::from(fees.settings.gas_per_second) / 1000);
        assert_eq!(crate::prices::suggested_tip(&fees), tip);
    }
    world.load(Resource::Computation, 30);
    world.follow().await;
    assert_eq!(world.number("eth_gasPrice", json!([])).await, 12 * BASE_FEE);
    assert_eq!(world.number("eth_maxPriorityFeePerGas", json!([])).await, 8 * BASE_FEE);
    world.pass(10);
    world.follow().await;
    let history = world.result("eth_feeHistory", json!([2, "latest"])).await;
    assert_eq!(history["baseFeePerGas"], json!([1000, 2000, 2000].map(U64::from)));
    assert_eq!(world.result("gateway_getFees", json!([])).await["backlogMilliseconds"]["computation"], "0x4e20");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transaction_that_meets_a_higher_fee_waits_until_that_falls() {
    for (resource, transaction) in
        [(Resource::Computation, call(0, CAROL, 1, b"")), (Resource::Withdrawals, withdraw(0, 1, RECEIVER))]
    {
        let world = World::with_l1_costs().await;
        // The gateway has not seen this block when it submits.
        world.load(resource, 30);
        let raw = ALICE.sign(transaction);
        world.result("eth_sendRawTransaction", json!([raw])).await;
        while world.fake().submissions.is_empty() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let other = world.following(world.result("eth_sendRawTransactionSync", json!([bob_pays(), 60_000]))).await;
        assert_eq!((&other["status"], world.gateway.pool().nonces(ALICE.address())), (&json!("0x1"), vec![0]));

        // A block takes no more than 100 withdrawals from their queue.
        for _ in 0..3 {
            world.pass(10);
        }
        world.until(|world| world.gateway.pool().size().0 == 0).await;
        assert_eq!(world.result("eth_getTransactionReceipt", json!([keccak256(raw)])).await["status"], "0x1");
        assert_eq!(world.fake().submissions, [1, 1, 1]);
    }
}

/// The committee orders all that is in flight, and each gets a block of its own.
#[tokio::test(flavor = "multi_thread")]
async fn no_transaction_of_a_burst_is_submitted_and_then_refused_for_its_price() {
    let bytes = TxEip1559 { gas_limit: 230_000, ..call(0, CAROL, 0, &[0; 3900]) };
    for (transaction, rates) in [(bytes, (u32::MAX, 1000)), (burn(0, 4_000_000), (1_000_000, u32::MAX))] {
        let world = World::new(100);
        let senders = (10..30).map(Signer);
        {
            let chain = &mut world.fake().chain;
            (chain.config.settings.gas_per_second, chain.config.settings.bytes_per_second) = rates;
            chain.seconds = machine_milliseconds() / 1000 + 100_000;
            chain.values.extend(senders.clone().map(|it| (Key::Account(it.address()).path(), FUNDS.to_be_bytes_vec())));
        }
        world.make_block(&[]);
        world.follow().await;
        for sender in senders {
            world.result("eth_sendRawTransaction", json!([sender.sign(transaction.clone())])).await;
        }
        let executed = |world: &World| world.blocks().iter().map(|block| block.transactions.len()).sum::<usize>();
        world.until(|world| world.gateway.pool().size().0 <= 17).await;
        assert_eq!((world.fake().submissions.len(), executed(&world)), (3, 3));

        while world.gateway.pool().size().0 > 14 {
            world.pass(100);
            world.following(tokio::time::sleep(Duration::from_millis(300))).await;
        }
        let all = world.gateway.submissions();
        assert!(all.unpaid_bytes == 0 && all.fees_wei > 0, "{} bytes are unpaid", all.unpaid_bytes);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_heavy_submission_waits_for_low_offers_in_flight_but_not_for_later_ones() {
    let world = World::with_l1_costs().await;
    world.load(Resource::Computation, 10);
    world.follow().await;
    let (gateway, fees) = (&*world.gateway, flight::fees(&world.gateway).unwrap());
    let demand = |gas_limit, price: u64| {
        let raw = ALICE.sign(TxEip1559 { gas_limit, max_fee_per_gas: price.into(), ..call(0, CAROL, 0, b"") });
        Demand::NONE.then(&Transaction::decode(raw, &gateway.config).unwrap(), &fees)
    };
    let (low, heavy) = (demand(21_000, BASE_FEE), demand(16_000_000, 1000 * BASE_FEE));
    let first = flight::enter(gateway, low).await.unwrap();
    let (mut second, mut third) = (Box::pin(flight::enter(gateway, heavy)), Box::pin(flight::enter(gateway, low)));
    assert!(poll_once(&mut second).await.is_none() && poll_once(&mut third).await.is_none());
    let _light = flight::enter(gateway, demand(21_000, 1000 * BASE_FEE)).await.unwrap();
    drop(first);
    let second = second.await.unwrap();
    assert!(poll_once(&mut third).await.is_none());

    world.load(Resource::Computation, 5);
    world.follow().await;
    drop(second);
    assert!(third.await.is_none(), "the fee has risen beyond its offer");
}

#[tokio::test(flavor = "multi_thread")]
async fn beyond_the_reserve_every_transaction_counts_as_one_of_the_slowest() {
    let world = World::with_l1_costs().await;
    let (gateway, fees) = (&*world.gateway, flight::fees(&world.gateway).unwrap());
    // As slow operations, its gas takes 7.7 of the 10 s that raise no price, and otherwise 3.2.
    let raw = ALICE.sign(TxEip1559 { gas_limit: 16_000_000, ..call(0, CAROL, 0, b"") });
    let demand = Demand::NONE.then(&Transaction::decode(raw.clone(), &gateway.config).unwrap(), &fees);
    for (paid_for, expected) in [(0, 2), (3, 3), (9, 4)] {
        flight::lock(gateway).reserve = paid_for * (raw.len() as u64 + PREBLOCK_BYTES);
        let mut places = vec![];
        while let Some(place) = poll_once(tokio::task::unconstrained(flight::enter(gateway, demand))).await {
            places.push(place.unwrap());
        }
        assert_eq!(places.len(), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ticks_and_refused_transactions_count_as_unpaid() {
    let world = World::new(100);
    let raw = ALICE.sign(call(0, CAROL, 1, b""));
    world.fake().to_lose = 2;
    world.following(crate::submit::order(&world.gateway, vec![evm_chain::message::TICK])).await.unwrap();
    world.following(world.error("eth_sendRawTransactionSync", json!([raw]))).await;
    world.following(world.result("eth_sendRawTransactionSync", json!([raw]))).await;
    let lost = raw.len() + 2 * PREBLOCK_BYTES as usize - evm_chain::fees::HEADER_BYTES;
    assert_eq!(flight::lock(&world.gateway).reserve, flight::Flight::default().reserve - lost as u64);
    let (all, size) = (world.gateway.submissions(), raw.len() as u64 + PREBLOCK_BYTES);
    assert_eq!((all.unpaid_bytes, all.bytes - all.unpaid_bytes), (1 + PREBLOCK_BYTES + size, size));
    assert_eq!(U256::from(all.fees_wei), world.fake().chain.fees().l1_cost(raw.len(), 0));
}

/// The committee has ordered Bob's transaction, and the gateway has not seen its block when Alice's comes.
#[tokio::test(flavor = "multi_thread")]
async fn no_transaction_is_submitted_whose_nonce_or_balance_another_sender_takes() {
    // Sends its whole balance to the caller.
    let (code, contract) = (hex!("5f5f5f5f47335af1"), BOB.address().create(0));
    let payment = |nonce| ALICE.sign(call(nonce, CAROL, 1, b""));
    let delegation = delegating(ALICE, call(0, CAROL, 0, b""), &[(ALICE, 1, contract)]);
    let cases = [
        (payment(0), delegating(BOB, call(1, CAROL, 0, b""), &[(ALICE, 1, CAROL)]), payment(1)),
        (delegation, BOB.sign(call(1, ALICE.address(), 0, b"")), payment(2)),
    ];
    for (before, taking, taken) in cases {
        let world = World::new(100);
        world.make_block(&[BOB.sign(deploy(0, &code)), before]);
        world.follow().await;
        flight::lock(&world.gateway).reserve = 0;
        for (count, raw) in [(1, taking), (2, taken)] {
            world.result("eth_sendRawTransaction", json!([raw])).await;
            while world.fake().submissions.len() + flight::lock(&world.gateway).waiting() < count {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        world.until(|world| world.gateway.pool().size().0 == 0).await;
        assert_eq!((world.fake().submissions.len(), world.gateway.submissions().unpaid_bytes), (1, 0));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn delegated_senders_share_a_flight_within_the_reserve_and_delay_others_by_at_most_two_rounds() {
    let world = World::with_l1_costs().await;
    let (gateway, fees) = (&*world.gateway, flight::fees(&world.gateway).unwrap());
    let transaction = Transaction::decode(bob_pays(), &gateway.config).unwrap();
    let enter = |code_hash| {
        let demand = Demand::of_sender(&Account { code_hash, ..Account::default() }).then(&transaction, &fees);
        Box::pin(tokio::task::unconstrained(flight::enter(gateway, demand)))
    };
    let code = Some(keccak256("code"));
    let together = [poll_once(enter(code)).await, poll_once(enter(code)).await, poll_once(enter(None)).await];
    assert!(together.into_iter().all(|place| place.flatten().is_some()));

    flight::lock(gateway).reserve = 0;
    let first = enter(code).await.unwrap();
    let (mut second, mut third, mut plain) = (enter(code), enter(code), enter(None));
    for waiting in [&mut second, &mut third, &mut plain] {
        assert!(poll_once(waiting).await.is_none());
    }
    drop(first);
    let second = second.await.unwrap();
    assert!(poll_once(&mut third).await.is_none());
    drop(second);
    assert!(poll_once(plain).await.flatten().is_some());
}

#[test]
fn at_a_base_fee_of_0_an_offer_covers_any_backlog() {
    let chain = Chain::default();
    let mut fees = chain.fees();
    fees.settings.base_fee = 0;
    fees.load.add(Resource::Computation, u64::MAX);
    let transaction = Transaction::decode(bob_pays(), &chain.config).unwrap();
    assert!(Demand::NONE.then(&transaction, &fees).is_covered(&fees, 0));
}

fn bob_pays() -> Bytes {
    BOB.sign(TxEip1559 { max_fee_per_gas: (8 * BASE_FEE).into(), ..call(0, CAROL, 1, b"") })
}

#[test]
fn transactions_that_wait_for_lower_fees_cannot_keep_others_out() {
    let (pool, quiet) = (&mut Pool::default(), Chain::default().fees());
    let mut busy = quiet;
    busy.load.add(Resource::Computation, 35 * u64::from(quiet.settings.gas_per_second));
    let add = |pool: &mut Pool, sender: u16, price: u64, fees| {
        let unsigned = TxEip1559 { max_fee_per_gas: price.into(), ..call(0, CAROL, sender.into(), b"") };
        let envelope = unsigned.into_signed(Signature::test_signature()).into();
        let (raw, sender) = (vec![0; 127 << 10].into(), Address::left_padding_from(&sender.to_be_bytes()));
        let account = Account { balance: FUNDS, ..Account::default() };
        pool.add(Transaction { raw, envelope, sender }, &account, fees).map(|_| sender)
    };
    let senders: Vec<_> = (0..).map_while(|sender| add(pool, sender, BASE_FEE, &quiet).ok()).collect();
    assert_eq!(pool.size().1, POOL_BYTES);
    assert!(senders.iter().all(|sender| pool.ready(*sender, &busy).is_empty()));
    assert!(add(pool, 1000, BASE_FEE, &busy).is_err());
    add(pool, 1001, 100 * BASE_FEE, &busy).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_submission_has_the_gas_of_one_transaction_and_ends_with_a_delegation() {
    let world = World::new(100);
    let large = |nonce| TxEip1559 { gas_limit: 5_000_000, ..call(nonce, CAROL, 1, &[0; 3000]) };
    for nonce in (0..8).rev() {
        let raw = if nonce == 4 { delegating(ALICE, large(4), &[(ALICE, 5, CAROL)]) } else { ALICE.sign(large(nonce)) };
        world.result("eth_sendRawTransaction", json!([raw])).await;
    }
    world.until(|world| world.gateway.pool().size().0 == 0).await;
    // The delegation has used nonce 5.
    assert_eq!(world.fake().submissions, [3, 2, 1, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gateway_serves_rebuilds_and_traces_every_version() {
    let first = World::new(100);
    let payments = [0, 1, 2, 3, 4, 5].map(|nonce| ALICE.sign(call(nonce, CAROL, 1, b"")));
    first.fake().chain.version = Version::One;
    first.order(&payments[..2]);
    first.follow().await;
    let authorizing = delegating(BOB, call(0, CAROL, 0, b""), &[(BOB, 1, CAROL)]);
    let refusal = first.error("eth_sendRawTransaction", json!([authorizing])).await;
    assert!(refusal["message"].as_str().unwrap().starts_with("transaction type not supported"));

    first.fake().chain.version = Version::Two;
    first.order(&[payments[2].clone(), authorizing, payments[3].clone()]);
    first.fake().chain.version = Version::Three;
    first.order(&payments[4..5]);
    first.fake().chain.version = Version::Four;
    first.order(&payments[5..]);
    first.order(&[BOB.sign(call(2, CAROL, 1, b""))]);
    first.follow().await;
    first.keep_only_the_newest_block();
    for peers in [vec![], vec![first.listen().await]] {
        let world = first.another(100);
        world.follow().await;
        assert_eq!(world.backfill(&peers).await, []);
        assert_eq!(world.blocks(), first.blocks());
        for payment in &payments {
            let trace = world.result("debug_traceTransaction", json!([keccak256(payment), {"tracer": "callTracer"}]));
            assert_eq!(trace.await["gasUsed"], "0x5208");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_base_fee_and_waiting_withdrawals_get_a_block() {
    let world = World::with_l1_costs().await;
    tokio::spawn(crate::ticks::run(world.gateway.clone(), 0, 0));
    world.load(Resource::Computation, 30);
    world.until(|world| world.fake().chain.head.header.base_fee_per_gas == Some(4 * BASE_FEE)).await;

    let queue = withdrawal::Queue { first: 0, end: 1, block: 1 };
    world.fake().chain.values.insert(withdrawal::QUEUE_PATH.into(), alloy_rlp::encode(queue));
    let number = world.make_block(&[]).block.header.number;
    world.until(|world| world.fake().chain.head.header.number == number + 2).await;
}
