//! Tests of the whole gateway, through its table of methods. The follower moves only when a test says so.

mod base;
mod dev;
mod fake_sequencer;
mod fees;
mod finality;
mod flags;
mod gaps;
mod limits;
mod reading;
mod rebuilding;
mod sending;
mod serving;
mod tracing;

use crate::endpoint::Endpoint;
use crate::history::{History, Limits};
use crate::saved_pool::SavedPool;
use crate::sequencer::Sequencer;
use crate::{Gateway, follower, rpc};
use alloy_primitives::{Address, B128, Bytes};
use evm_chain::block::Block;
use evm_chain::testing::{Chain, Made};
use fake_sequencer::Fake;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard};

const CAROL: Address = Address::repeat_byte(3);
const HISTORY_BYTES: u64 = 400_000;

struct World {
    fake: Arc<Mutex<Fake>>,
    gateway: Arc<Gateway>,
    session: rpc::Session,
    directory: PathBuf,
}

fn new_directory() -> PathBuf {
    std::env::temp_dir().join(format!("evm-gateway-{}", B128::random()))
}

fn endpoint(url: &str) -> Endpoint {
    Endpoint::new(url, url, None, &Default::default())
}

impl World {
    fn new(history_blocks: u64) -> Self {
        Self::open(
            Arc::default(),
            new_directory(),
            Limits { blocks: history_blocks, bytes: HISTORY_BYTES, ..Limits::default() },
        )
    }

    /// A new gateway of the same chain.
    fn another(&self, history_blocks: u64) -> Self {
        Self::open(
            self.fake.clone(),
            new_directory(),
            Limits { blocks: history_blocks, bytes: HISTORY_BYTES, ..Limits::default() },
        )
    }

    fn open(fake: Arc<Mutex<Fake>>, directory: PathBuf, limits: Limits) -> Self {
        let config = Chain::default().config;
        let history = History::open(&directory, limits, &Block::genesis(&config)).unwrap();
        let sequencer = Sequencer::new(endpoint(&fake_sequencer::start(fake.clone())));
        let gateway = Gateway::new(config, sequencer, history, SavedPool::open(&directory).unwrap());
        let client = [127, 0, 0, 1].into();
        let connection = gateway.clients.connect(client);
        let session = rpc::Session { gateway: gateway.clone(), connection, client, is_local: true, socket: None };
        Self { fake, session, gateway, directory }
    }

    fn fake(&self) -> MutexGuard<'_, Fake> {
        self.fake.lock().unwrap()
    }

    fn make_block(&self, transactions: &[Bytes]) -> Made {
        let made = self.fake().chain.make_block(transactions);
        assert_eq!(made.refusals, [""; 0]);
        made
    }

    async fn follow(&self) {
        follower::catch_up(&self.gateway, None).await.unwrap();
    }

    /// Follows until the request has its answer.
    async fn following<T>(&self, request: impl Future<Output = T>) -> T {
        let follow = async {
            loop {
                self.follow().await;
                tokio::time::sleep(std::time::Duration::from_millis(5)).await;
            }
        };
        tokio::select! { answer = request => answer, () = follow => unreachable!() }
    }

    async fn send(&self, message: &Value) -> Value {
        let answer = rpc::handle(&self.session, message.to_string().as_bytes(), &Default::default()).await;
        serde_json::from_slice(answer.unwrap().as_ref()).unwrap()
    }

    async fn request(&self, method: &str, params: Value) -> Value {
        self.send(&json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})).await
    }

    async fn result(&self, method: &str, params: Value) -> Value {
        let response = self.request(method, params).await;
        response.get("result").unwrap_or_else(|| panic!("{method}: {response}")).clone()
    }

    async fn error(&self, method: &str, params: Value) -> Value {
        let response = self.request(method, params).await;
        response.get("error").unwrap_or_else(|| panic!("{method}: {response}")).clone()
    }
}

/// None if the future has to wait.
async fn poll_once<T>(future: impl Future<Output = T>) -> Option<T> {
    tokio::select! { biased; result = future => Some(result), () = async {} => None }
}

impl Drop for World {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}
