//! An HTTP client of one server: the sequencer, a rollup node, or another gateway.

use crate::error::{Code, Error, Result};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, HeaderValue};
use hyper::{Method, Request, StatusCode};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);

/// Above two of the largest blocks in hex.
const ANSWER_BYTES: usize = 32 << 20;

/// The certificate authorities that the gateway trusts for `https`.
#[derive(Clone)]
pub struct Authorities(Arc<RootCertStore>);

impl Default for Authorities {
    fn default() -> Self {
        Self(Arc::new(RootCertStore::empty()))
    }
}

impl Authorities {
    /// Those of a PEM file, or else the system's.
    pub fn load(file: Option<&Path>) -> std::result::Result<Self, String> {
        let certificates = match file {
            Some(file) => {
                CertificateDer::pem_file_iter(file).and_then(Iterator::collect).map_err(|it| it.to_string())?
            }
            None => rustls_native_certs::load_native_certs().certs,
        };
        let mut store = RootCertStore::empty();
        store.add_parsable_certificates(certificates);
        if store.is_empty() { Err("expected a certificate authority in PEM".into()) } else { Ok(Self(Arc::new(store))) }
    }
}

pub struct Endpoint {
    /// For errors.
    pub name: String,
    url: String,
    authorization: Option<HeaderValue>,
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    /// The last value of the header `DSN-Rollup`, or empty.
    rollup: Mutex<String>,
    /// Whether the answer with that value had the header `DSN-Dev`.
    is_dev: AtomicBool,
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
    pub fn new(name: &str, url: &str, authorization: Option<HeaderValue>, authorities: &Authorities) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.enforce_http(false);
        #[allow(deprecated, reason = "ring lacks post-quantum key exchange, but AWS-LC takes minutes to build")]
        let provider = rustls::crypto::ring::default_provider();
        let tls = ClientConfig::builder_with_provider(provider.into())
            .with_safe_default_protocol_versions()
            .expect("ring has these versions")
            .with_root_certificates(authorities.0.clone())
            .with_no_client_auth();
        let connector =
            HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http().enable_http1().wrap_connector(connector);
        let client = Client::builder(TokioExecutor::new()).build(connector);
        Self {
            name: name.into(),
            url: url.trim_end_matches('/').into(),
            authorization,
            client,
            rollup: Mutex::default(),
            is_dev: AtomicBool::new(false),
        }
    }

    pub fn rollup(&self) -> String {
        self.rollup.lock().expect("no task panics while it has the address").clone()
    }

    pub fn is_dev(&self) -> bool {
        self.is_dev.load(Relaxed)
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
        if let Some(rollup) = head.headers.get("dsn-rollup").and_then(|value| value.to_str().ok()) {
            *self.rollup.lock().expect("no task panics while it has the address") = format!("{rollup:.64}");
            self.is_dev.store(head.headers.contains_key("dsn-dev"), Relaxed);
        }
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
            .map_err(|error| self.unavailable(with_cause(&*error)))?;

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

/// hyper's own text does not say why a connection failed, such as for a certificate.
fn with_cause(error: &dyn std::error::Error) -> String {
    let cause = std::iter::successors(error.source(), |cause| cause.source()).last();
    cause.map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}"))
}
