//! The client of the sequencer: `GET /v1/state` and `POST /v1/transactions`. The gateway uses no other part of DSN.

use crate::error::{Code, Result};
use alloy_primitives::Bytes;
use alloy_rlp::Decodable;
use evm_chain::block::{Block, Head};
use evm_chain::config::Config;
use evm_chain::message::{self, MESSAGE_BYTES};
use evm_chain::storage::{HEAD_PATH, Key, Stored, block_path};
use http_body_util::{BodyExt, Full, Limited};
use hyper::header::{AUTHORIZATION, HeaderValue};
use hyper::{Method, Request, StatusCode};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use serde::Deserialize;
use std::time::Duration;
use tokio::sync::Semaphore;

const TIMEOUT: Duration = Duration::from_secs(30);

/// Above the largest block in hex.
const ANSWER_BYTES: usize = 32 << 20;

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
    url: String,
    authorization: Option<HeaderValue>,
    client: Client<HttpConnector, Full<hyper::body::Bytes>>,
    reads: Semaphore,
    submissions: Semaphore,
}

/// The fields that the gateway needs, of all answers and errors.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Answer {
    preblock: u64,
    value: Option<Bytes>,
    message: String,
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
    pub fn new(url: &str, authorization: Option<HeaderValue>) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let client = Client::builder(TokioExecutor::new()).build(connector);
        let (reads, submissions) = (Semaphore::new(READS_AT_ONCE), Semaphore::new(SUBMISSIONS_AT_ONCE));
        Self { url: url.trim_end_matches('/').into(), authorization, client, reads, submissions }
    }

    async fn exchange(&self, method: Method, route: &str, body: Vec<u8>) -> Exchanged {
        let mut request = Request::builder().method(method).uri(format!("{}{route}", self.url));
        if let Some(authorization) = &self.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        let (head, body) = self.client.request(request.body(body.into())?).await?.into_parts();
        Ok((head.status, Limited::new(body, ANSWER_BYTES).collect().await?.to_bytes()))
    }

    /// An error has the code `Unavailable` if the same request may succeed later.
    async fn request(&self, method: Method, route: &str, body: Vec<u8>) -> Result<Answer> {
        let unavailable = |reason: String| Code::Unavailable.error(format!("sequencer: {reason}"));
        let (status, body) = tokio::time::timeout(TIMEOUT, self.exchange(method, route, body))
            .await
            .map_err(|_| unavailable(format!("no answer in {TIMEOUT:?}")))?
            .map_err(|error| unavailable(error.to_string()))?;

        let answer = serde_json::from_slice::<Answer>(&body);
        if status.is_success() {
            return answer.map_err(|error| unavailable(format!("the answer is not DSN's: {error}")));
        }
        let reason = format!("{status}: {}", answer.unwrap_or_default().message);
        if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS {
            return Err(unavailable(reason));
        }
        Err(Code::Internal.error(format!("sequencer: {reason}")))
    }

    /// Returns the value, and the last pre-block in that state.
    async fn read(&self, path: &str, at: At) -> Result<(Option<Vec<u8>>, u64)> {
        let query = match at {
            At::Optimistic => String::new(),
            At::Preblock(index) => format!("&after={index}&timeout_ms={WAIT_MS}"),
            At::Final => "&final=true".into(),
        };
        let answer = self.request(Method::GET, &format!("/v1/state?path={path}{query}"), vec![]).await?;
        Ok((answer.value.map(Vec::from), answer.preblock))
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

    pub async fn stored(&self, key: Key) -> Result<Stored> {
        let _place = self.reads.acquire().await;
        Ok(key.unpack(self.read(&key.path(), At::Optimistic).await?.0))
    }

    /// Returns the pre-block in which the committee has ordered it.
    pub async fn submit(&self, submission: Vec<u8>) -> Result<u64> {
        let _place = self.submissions.acquire().await;
        Ok(self.request(Method::POST, "/v1/transactions", submission).await?.preblock)
    }
}

type Exchanged = std::result::Result<(StatusCode, hyper::body::Bytes), Box<dyn std::error::Error + Send + Sync>>;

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
