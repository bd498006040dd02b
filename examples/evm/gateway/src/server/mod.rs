//! Accepts connections, and serves HTTP on them.

mod frames;
mod gzip;
mod monitoring;
mod proxies;
mod socket;

use crate::Gateway;
use crate::clients::{Connection, Hold, TASK_BYTES, Use};
use crate::error::{Code, Result};
use crate::rpc::{self, REQUEST_BYTES, Session};
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::header::{self, HeaderValue};
use hyper::{Method, Request, StatusCode, Uri};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
pub use proxies::{Proxies, Subnets};
use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};

type Response = hyper::Response<Bytes>;

/// A response's body, which keeps its request counted until it is sent.
struct Counted {
    body: Bytes,
    _hold: Hold,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.body
    }
}

/// Bounds a request's headers, which no connection counts.
const BUFFER_BYTES: usize = 32 << 10;

const JSON: &str = "application/json; charset=utf-8";
const TEXT: &str = "text/plain; charset=utf-8";

/// Returns the address on which it listens.
pub async fn start(gateway: Arc<Gateway>, address: SocketAddr, proxies: Proxies) -> Result<SocketAddr> {
    let failure = |error: std::io::Error| Code::Internal.error(format!("--http-listen {address}: {error}"));
    let listener = TcpListener::bind(address).await.map_err(failure)?;
    let address = listener.local_addr().map_err(failure)?;
    tokio::spawn(accept(gateway, listener, Arc::new(proxies)));
    Ok(address)
}

async fn accept(gateway: Arc<Gateway>, listener: TcpListener, proxies: Arc<Proxies>) {
    loop {
        match listener.accept().await {
            Ok((stream, peer)) => {
                let connection = gateway.clients.connect(proxies.client(peer.ip(), &Default::default()));
                tokio::spawn(serve(gateway.clone(), connection, stream, peer.ip(), proxies.clone()));
            }
            Err(error) if error.kind() == std::io::ErrorKind::ConnectionAborted => {}
            // The process has no file descriptor left.
            Err(_) => {
                gateway.clients.close_idlest();
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        }
    }
}

async fn serve(
    gateway: Arc<Gateway>,
    connection: Arc<Connection>,
    tcp: TcpStream,
    peer: IpAddr,
    proxies: Arc<Proxies>,
) {
    let _ = tcp.set_nodelay(true);
    let service = hyper::service::service_fn(|request: Request<Incoming>| {
        let client = proxies.client(peer, request.headers());
        connection.note_request(client);
        let is_local = is_loopback(peer) && is_loopback(client) && has_local_origin(&request);
        let session =
            Session { gateway: gateway.clone(), connection: connection.clone(), client, is_local, socket: None };
        // HTTP/2 has many requests open on one connection.
        let _hold = connection.hold(Use::Other, TASK_BYTES);
        async move {
            let response = allow_any_origin(route(session, request).await);
            Ok::<_, Infallible>(response.map(|body| Full::new(Bytes::from_owner(Counted { body, _hold }))))
        }
    });
    let mut builder = auto::Builder::new(TokioExecutor::new());
    // With `writev`, hyper keeps an answer until it is written, so the connection counts it for so long.
    builder.http1().max_buf_size(BUFFER_BYTES).writev(true);
    builder.http2().max_concurrent_streams(100).max_send_buf_size(BUFFER_BYTES);
    connection.closed().run_until_cancelled(builder.serve_connection_with_upgrades(TokioIo::new(tcp), service)).await;
}

fn is_loopback(address: IpAddr) -> bool {
    address.to_canonical().is_loopback()
}

/// A browser names the page's origin in every POST and WebSocket. Other programs name none.
fn has_local_origin(request: &Request<Incoming>) -> bool {
    request.headers().get(header::ORIGIN).is_none_or(|origin| {
        let origin = Uri::try_from(origin.as_bytes()).unwrap_or_default();
        let host = origin.host().unwrap_or_default().trim_matches(['[', ']']);
        host == "localhost" || host.parse().is_ok_and(is_loopback)
    })
}

async fn route(session: Session, request: Request<Incoming>) -> Response {
    if soketto::handshake::http::is_upgrade_request(&request) {
        return socket::upgrade(session, request);
    }
    match (request.method(), request.uri().path()) {
        (&Method::POST, _) => post(session, gzip::is_accepted(request.headers()), request.into_body()).await,
        (&Method::OPTIONS, _) => with(respond(StatusCode::OK, TEXT, ""), header::ACCESS_CONTROL_MAX_AGE, "86400"),
        // Load balancers ask for it, and geth answers so.
        (&Method::GET | &Method::HEAD, "/") => respond(StatusCode::OK, TEXT, ""),
        (&Method::GET | &Method::HEAD, "/healthz") => respond(StatusCode::OK, TEXT, "ok\n"),
        (&Method::GET | &Method::HEAD, "/readyz") => match monitoring::why_unready(&session.gateway) {
            None => respond(StatusCode::OK, TEXT, "ready\n"),
            Some(reason) => respond(StatusCode::SERVICE_UNAVAILABLE, TEXT, reason + "\n"),
        },
        (&Method::GET | &Method::HEAD, "/metrics") => match monitoring::metrics(&session.gateway) {
            Ok(text) => respond(StatusCode::OK, "text/plain; version=0.0.4", text),
            Err(error) => respond(StatusCode::INTERNAL_SERVER_ERROR, TEXT, error.message + "\n"),
        },
        _ => {
            let expected = "expected a POST with JSON-RPC, a WebSocket, or a GET of /healthz, /readyz or /metrics\n";
            respond(StatusCode::METHOD_NOT_ALLOWED, TEXT, expected)
        }
    }
}

async fn post(session: Session, accepts_gzip: bool, mut body: Incoming) -> Response {
    session.connection.backlog_shrinks(Use::Unsent).await;
    let (mut text, mut hold) = (vec![], session.connection.hold(Use::Request, 0));
    loop {
        if text.len() as u64 + body.size_hint().lower() > REQUEST_BYTES as u64 {
            return respond(StatusCode::PAYLOAD_TOO_LARGE, JSON, Bytes::from_owner(rpc::too_large(&session)));
        }
        match body.frame().await {
            Some(Ok(frame)) => text.extend_from_slice(&frame.into_data().unwrap_or_default()),
            Some(Err(error)) => return respond(StatusCode::BAD_REQUEST, TEXT, format!("{error}\n")),
            None => break,
        }
        hold.resize(text.len());
    }
    let answer = rpc::handle(&session, &text, &Default::default()).await;
    let answer = answer.map(Bytes::from_owner).unwrap_or_default();
    let response = match if accepts_gzip { gzip::compress(&session, &answer).await } else { None } {
        Some(packed) => {
            with(respond(StatusCode::OK, JSON, Bytes::from_owner(packed)), header::CONTENT_ENCODING, "gzip")
        }
        None => respond(StatusCode::OK, JSON, answer),
    };
    with(response, header::VARY, "accept-encoding")
}

fn with(mut response: Response, name: header::HeaderName, value: &'static str) -> Response {
    response.headers_mut().insert(name, HeaderValue::from_static(value));
    response
}

fn respond(status: StatusCode, content_type: &'static str, body: impl Into<Bytes>) -> Response {
    let mut response = Response::new(body.into());
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

/// Any web page may call, because the gateway has no keys.
fn allow_any_origin(mut response: Response) -> Response {
    for name in [
        header::ACCESS_CONTROL_ALLOW_ORIGIN,
        header::ACCESS_CONTROL_ALLOW_METHODS,
        header::ACCESS_CONTROL_ALLOW_HEADERS,
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static("*"));
    }
    response
}
