//! An HTTP client of one server: the sequencer, or another gateway.

use crate::error::{Code, Error, Result};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, HeaderValue};
use hyper::{Method, Request, StatusCode};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);

/// Above two of the largest blocks in hex.
const ANSWER_BYTES: usize = 32 << 20;

pub struct Endpoint {
    /// For errors.
    pub name: String,
    url: String,
    authorization: Option<HeaderValue>,
    client: Client<HttpConnector, Full<Bytes>>,
}

#[derive(Default, Deserialize)]
struct Failure {
    message: String,
}

#[derive(Deserialize)]
struct Response<T> {
    result: Option<T>,
    error: Option<Failure>,
}

type Exchanged = std::result::Result<(StatusCode, Bytes), Box<dyn std::error::Error + Send + Sync>>;

impl Endpoint {
    pub fn new(name: &str, url: &str, authorization: Option<HeaderValue>) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        let client = Client::builder(TokioExecutor::new()).build(connector);
        Self { name: name.into(), url: url.trim_end_matches('/').into(), authorization, client }
    }

    fn unavailable(&self, reason: impl std::fmt::Display) -> Error {
        Code::Unavailable.error(format!("{}: {:.300}", self.name, reason.to_string()))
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
    pub async fn request<T: DeserializeOwned>(&self, method: Method, route: &str, body: Vec<u8>) -> Result<T> {
        self.request_despite(&[], method, route, body).await
    }

    /// Like `request`, and these statuses also count as `Unavailable`.
    pub async fn request_despite<T: DeserializeOwned>(
        &self,
        passing: &[StatusCode],
        method: Method,
        route: &str,
        body: Vec<u8>,
    ) -> Result<T> {
        let (status, body) = tokio::time::timeout(TIMEOUT, self.exchange(method, route, body))
            .await
            .map_err(|_| self.unavailable(format!("no answer in {TIMEOUT:?}")))?
            .map_err(|error| self.unavailable(error))?;

        if status.is_success() {
            let unexpected = |error| self.unavailable(format!("the answer is not DSN's: {error}"));
            return serde_json::from_slice(&body).map_err(unexpected);
        }
        let reason = format!("{status}: {}", serde_json::from_slice::<Failure>(&body).unwrap_or_default().message);
        let is_passing =
            status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS || passing.contains(&status);
        Err(Error { code: if is_passing { Code::Unavailable } else { Code::Internal }, ..self.unavailable(reason) })
    }

    /// JSON-RPC.
    pub async fn call<T: DeserializeOwned>(&self, method: &str, params: Value) -> Result<T> {
        let call = json!({"jsonrpc": "2.0", "id": 1, "method": method, "params": params});
        let Response { result, error } = self.request(Method::POST, "/", call.to_string().into()).await?;
        result.ok_or_else(|| self.unavailable(format!("{method}: {}", error.unwrap_or_default().message)))
    }
}
