//! The client of the sequencer: `GET /v1/state` and `POST /v1/transactions`, and for a rebuild the ordered pre-blocks.

use crate::endpoint::Endpoint;
use crate::error::{Code, Result};
use alloy_primitives::{Bytes, U64};
use alloy_rlp::Decodable;
use evm_chain::block::{Block, Head};
use evm_chain::config::Config;
use evm_chain::message::{self, MESSAGE_BYTES};
use evm_chain::storage::{HEAD_PATH, Key, Stored, UPGRADE_PATH, block_path};
use evm_chain::withdrawal::{QUEUE_PATH, Queue};
use hyper::{Method, StatusCode};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Semaphore;

/// DSN's limit.
const SUBMISSION_BYTES: usize = 256 << 10;

/// A list must fit one level of the kernel.
const SUBMISSION_MESSAGES: usize = 256;

/// L1 can force a deposit or a transaction without a new pre-block, so a wait for one must end this soon.
const WAIT_MS: u32 = 500;

/// Each request takes a connection, and the pool can have thousands of senders. The follower waits for neither limit.
const READS_AT_ONCE: usize = 128;
const SUBMISSIONS_AT_ONCE: usize = 512;

pub struct Sequencer {
    endpoint: Endpoint,
    reads: Semaphore,
    submissions: Semaphore,
}

/// The fields that the gateway needs, of a read and of a submission.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Answer {
    preblock: u64,
    value: Option<Bytes>,
}

#[derive(Deserialize)]
pub struct Rollup {
    pub preblock: u64,
    pub time_ms: u64,
    pub rewinds: u64,
}

#[derive(Deserialize)]
pub struct Preblock {
    /// In milliseconds.
    pub timestamp: u64,
    pub transactions: Vec<Bytes>,
    /// How many items of the bridge's log come before the transactions.
    pub delayed: u64,
    /// The position of each batch's first transaction.
    pub batch_starts: Vec<usize>,
}

/// A page of an observer's list.
#[derive(Deserialize)]
struct Page<T> {
    items: Vec<T>,
    next: Option<u64>,
}

#[derive(Deserialize)]
struct ListedPreblock {
    timestamp: u64,
    delayed: u64,
}

#[derive(Deserialize)]
struct ListedTransaction {
    data: Bytes,
}

/// The kernel that the admin has announced, and the time from which it runs.
#[derive(Serialize)]
pub struct Upgrade {
    root: Bytes,
    timestamp: U64,
}

/// Which state to read.
#[derive(Clone, Copy)]
pub enum At {
    Optimistic,
    /// The optimistic one, once it has this pre-block.
    Preblock(u64),
    Final,
}

impl Sequencer {
    pub fn new(endpoint: Endpoint) -> Self {
        let (reads, submissions) = (Semaphore::new(READS_AT_ONCE), Semaphore::new(SUBMISSIONS_AT_ONCE));
        Self { endpoint, reads, submissions }
    }

    /// The address that its last answer has named. Empty if none has.
    pub fn rollup(&self) -> String {
        self.endpoint.rollup()
    }

    /// Whether its last answer came from `dsn dev`.
    pub fn is_dev(&self) -> bool {
        self.endpoint.is_dev()
    }

    /// Only `dsn dev` has all its fields.
    pub async fn describe(&self) -> Result<Rollup> {
        self.get("/v1/rollup".into()).await
    }

    /// A page of the names below that path, in a state that has that pre-block.
    pub async fn names(&self, path: &str, after: Option<&str>, limit: usize, preblock: u64) -> Result<Vec<String>> {
        let after = after.map(|name| format!("&after_key={name}")).unwrap_or_default();
        self.get(format!("/state/subkeys?path={path}&limit={limit}{after}&after={preblock}&timeout_ms={WAIT_MS}")).await
    }

    async fn get<T: DeserializeOwned>(&self, route: String) -> Result<T> {
        self.endpoint.request(Method::GET, &route, vec![]).await
    }

    /// Returns the value, and the last pre-block in that state.
    async fn read(&self, path: &str, at: At) -> Result<(Option<Vec<u8>>, u64)> {
        let query = match at {
            At::Optimistic => String::new(),
            At::Preblock(index) => format!("&after={index}&timeout_ms={WAIT_MS}"),
            At::Final => "&final=true".into(),
        };
        let answer: Answer = self.get(format!("/v1/state?path={path}{query}")).await?;
        Ok((answer.value.map(Vec::from), answer.preblock))
    }

    pub async fn value(&self, path: &str) -> Result<Option<Vec<u8>>> {
        Ok(self.read(path, At::Optimistic).await?.0)
    }

    pub async fn config(&self) -> Result<Config> {
        let mut values = [const { None }; Config::PATHS.len()];
        for (value, path) in values.iter_mut().zip(Config::PATHS) {
            *value = self.read(path, At::Optimistic).await?.0;
        }
        // The rollup's installer may not have finished.
        Config::parse(values).map_err(|reason| Code::Unavailable.error(reason))
    }

    /// Returns the head, and the last pre-block in that state.
    pub async fn head(&self, config: &Config, at: At) -> Result<(Head, u64)> {
        match self.read(HEAD_PATH, at).await? {
            (Some(bytes), preblock) => Ok((Head::decode(&mut &bytes[..])?, preblock)),
            (None, preblock) => Ok((Head::genesis(config), preblock)),
        }
    }

    pub async fn block(&self, number: u64) -> Result<Option<Block>> {
        let (bytes, _) = self.read(&block_path(number), At::Optimistic).await?;
        Ok(bytes.map(alloy_rlp::decode_exact).transpose()?)
    }

    /// The first block with the version of the rules that has this path, if there is one.
    pub async fn version_from(&self, path: &str) -> Result<Option<u64>> {
        let (bytes, _) = self.read(path, At::Optimistic).await?;
        Ok(bytes.and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes))
    }

    /// How many committees' chains the rollup has followed.
    pub async fn committee_count(&self) -> Result<u64> {
        Ok(self.get::<Vec<String>>("/state/subkeys?path=/dsn/chains".into()).await?.len() as u64)
    }

    pub async fn upgrade(&self) -> Result<Option<Upgrade>> {
        let _place = self.reads.acquire().await;
        let (bytes, _) = self.read(UPGRADE_PATH, At::Optimistic).await?;
        let parts = bytes.as_deref().and_then(<[u8]>::split_last_chunk::<8>);
        Ok(parts.map(|(root, time)| Upgrade { root: root.to_vec().into(), timestamp: U64::from_be_bytes(*time) }))
    }

    /// How many wait in the kernel for their place in L1's outbox.
    pub async fn waiting_withdrawals(&self) -> Result<u64> {
        let (bytes, _) = self.read(QUEUE_PATH, At::Optimistic).await?;
        let queue = bytes.map(|bytes| Queue::decode(&mut &bytes[..])).transpose()?.unwrap_or_default();
        Ok(queue.end.saturating_sub(queue.first))
    }

    pub async fn stored(&self, key: Key) -> Result<Stored> {
        let _place = self.reads.acquire().await;
        Ok(key.unpack(self.read(&key.path(), At::Optimistic).await?.0))
    }

    /// Returns the pre-block in which the committee has ordered it.
    pub async fn submit(&self, submission: Vec<u8>) -> Result<u64> {
        let _place = self.submissions.acquire().await;
        // These say nothing about the transactions, which must wait until the operator has corrected the token.
        let passing = [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN];
        // Nonces make a copy harmless, so it need not wait for an earlier one that a member may have lost.
        let route = "/v1/transactions?ticket=none";
        let answer = self.endpoint.request_despite::<Answer>(&passing, Method::POST, route, submission);
        Ok(answer.await?.preblock)
    }

    /// Some of the pre-blocks that follow that index. Empty if there is none.
    pub async fn preblocks(&self, after: u64) -> Result<Vec<Preblock>> {
        match self.endpoint.call("sequencer_read", json!({"from": after + 1, "to": after + 100, "places": true})).await
        {
            // An observer has no JSON-RPC.
            Err(error) if error.code != Code::Unavailable => self.observed_preblock(after + 1).await,
            result => result,
        }
    }

    async fn observed_preblock(&self, index: u64) -> Result<Vec<Preblock>> {
        let listed: Page<ListedPreblock> = self.get(format!("/v1/preblocks?after={}&limit=1", index - 1)).await?;
        let Some(&ListedPreblock { timestamp, delayed }) = listed.items.first() else { return Ok(vec![]) };
        let (mut transactions, mut next) = (vec![], Some(0));
        while let Some(position) = next {
            let route = format!("/v1/preblocks/{index}/transactions?data=1&position={position}");
            let page: Page<ListedTransaction> = self.get(route).await?;
            transactions.extend(page.items.into_iter().map(|item| item.data));
            next = page.next.filter(|next| *next > position);
        }
        Ok(vec![Preblock { timestamp, transactions, delayed, batch_starts: vec![] }])
    }
}

/// Puts the first of these signed transactions into one submission, and returns it with their number.
///
/// DSN takes a submission of up to 4,095 bytes as one message, and a longer one as a list of messages. So transactions
/// go one at a time until they fill a list.
pub fn pack(transactions: &[Bytes]) -> (Vec<u8>, usize) {
    let mut list = vec![];
    let mut count = 0;
    let mut message_count = 0;
    for transaction in transactions {
        let size_before = list.len();
        for message in message::split(transaction) {
            list.extend((message.len() as u16).to_le_bytes());
            list.extend(message);
            message_count += 1;
        }
        if list.len() > SUBMISSION_BYTES || message_count > SUBMISSION_MESSAGES {
            list.truncate(size_before);
            break;
        }
        count += 1;
    }
    if list.len() > MESSAGE_BYTES { (list, count) } else { (transactions[0].to_vec(), 1) }
}
