//! The JSON-RPC server, and its table of methods.

mod accounts;
mod args;
mod blocks;
mod call;
mod feeds;
mod fees;
mod json;
mod logs;
mod transactions;

use crate::Gateway;
use crate::error::{Code, Result};
use alloy_primitives::U64;
use args::Args;
use jsonrpsee::RpcModule;
use jsonrpsee::server::{BatchRequestConfig, PingConfig, Server, ServerConfig, ServerHandle};
use jsonrpsee::types::ErrorObjectOwned;
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tower_http::cors::CorsLayer;

// The first three are geth's defaults.
const REQUEST_BYTES: u32 = 5 << 20;
const RESPONSE_BYTES: u32 = 25_000_000;
const BATCH_REQUESTS: u32 = 1000;
const CONNECTIONS: u32 = 4096;
const SUBSCRIPTIONS_PER_CONNECTION: u32 = 128;

/// How many simulations and searches run at once.
static HEAVY_JOBS: Semaphore = Semaphore::const_new(8);

pub async fn start(gateway: Arc<Gateway>, address: SocketAddr) -> Result<(SocketAddr, ServerHandle)> {
    let config = ServerConfig::builder()
        .max_request_body_size(REQUEST_BYTES)
        .max_response_body_size(RESPONSE_BYTES)
        .set_batch_request_config(BatchRequestConfig::Limit(BATCH_REQUESTS))
        .max_connections(CONNECTIONS)
        .max_subscriptions_per_connection(SUBSCRIPTIONS_PER_CONNECTION)
        .enable_ws_ping(PingConfig::new().max_failures(3))
        .set_id_provider(feeds::HexIds)
        .build();
    // Any web page may call, because the gateway has no keys.
    let cors = tower::ServiceBuilder::new().layer(CorsLayer::permissive());

    let failure = |error: std::io::Error| Code::Internal.error(format!("--listen {address}: {error}"));
    let server =
        Server::builder().set_config(config).set_http_middleware(cors).build(address).await.map_err(failure)?;
    Ok((server.local_addr().map_err(failure)?, server.start(methods(gateway))))
}

pub fn methods(gateway: Arc<Gateway>) -> RpcModule<Gateway> {
    let chain_id = gateway.config.chain_id;
    let base_fee = gateway.config.base_fee;
    let mut table = Table(RpcModule::from_arc(gateway));

    table.constant("web3_clientVersion", json!(concat!("evm-gateway/v", env!("CARGO_PKG_VERSION"))));
    table.constant("net_version", json!(chain_id.to_string()));
    table.constant("net_listening", json!(true));
    table.constant("eth_chainId", json!(U64::from(chain_id)));
    table.constant("eth_syncing", json!(false));
    table.constant("eth_accounts", json!([]));

    // The base fee is fixed, and a tip buys no earlier place.
    table.constant("eth_gasPrice", json!(U64::from(base_fee)));
    table.constant("eth_maxPriorityFeePerGas", json!(U64::ZERO));
    table.add("eth_feeHistory", fees::history);

    table.add("eth_blockNumber", blocks::number);
    table.add("eth_getBlockByNumber", blocks::block);
    table.add("eth_getBlockByHash", blocks::block);
    table.add("eth_getBlockTransactionCountByNumber", blocks::transaction_count);
    table.add("eth_getBlockTransactionCountByHash", blocks::transaction_count);
    table.add("eth_getTransactionByBlockNumberAndIndex", blocks::transaction);
    table.add("eth_getTransactionByBlockHashAndIndex", blocks::transaction);
    table.add("eth_getBlockReceipts", blocks::receipts);

    table.add("eth_getBalance", accounts::balance);
    table.add("eth_getTransactionCount", accounts::nonce);
    table.add("eth_getCode", accounts::code);
    table.add("eth_getStorageAt", accounts::slot);
    table.add("eth_call", call::call);
    table.add("eth_estimateGas", call::estimate_gas);

    table.add("eth_sendRawTransaction", transactions::send);
    table.add("eth_sendRawTransactionSync", transactions::send_sync);
    table.add("eth_getTransactionByHash", transactions::by_hash);
    table.add("eth_getTransactionReceipt", transactions::receipt);

    table.add("eth_getLogs", logs::get);
    feeds::register(&mut table);
    table.0
}

struct Table(RpcModule<Gateway>);

impl Table {
    fn add<F>(&mut self, name: &'static str, method: impl Fn(Arc<Gateway>, Args) -> F + Clone + Send + Sync + 'static)
    where
        F: Future<Output = Result<Value>> + Send,
    {
        let added = self.0.register_async_method(name, move |params, gateway, _| {
            let method = method.clone();
            async move { Ok::<_, ErrorObjectOwned>(method(gateway, Args::parse(&params)?).await?) }
        });
        added.expect("each method has its own name");
    }

    fn constant(&mut self, name: &'static str, value: Value) {
        self.add(name, move |_, _| std::future::ready(Ok(value.clone())));
    }
}

/// Runs a long job on a thread of its own, so that other requests go on.
async fn heavy<T: Send + 'static>(job: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    let permit = HEAVY_JOBS.acquire().await;
    tokio::task::spawn_blocking(move || {
        let _permit = permit;
        job()
    })
    .await?
}
