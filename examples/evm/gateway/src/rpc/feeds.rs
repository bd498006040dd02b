//! Subscriptions, and filters that a client polls. Both turn the gateway's events into JSON.

use super::json::View;
use super::{Args, Table, logs};
use crate::error::{Code, Error, Result};
use crate::{Event, Gateway};
use alloy_primitives::{B128, U128};
use alloy_rpc_types_eth::{Filter, Log};
use evm_chain::block::Block;
use jsonrpsee::PendingSubscriptionSink;
use jsonrpsee::core::SubscriptionResult;
use jsonrpsee::server::IdProvider;
use jsonrpsee::types::{Params, SubscriptionId};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::future::ready;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::TryRecvError;

const FILTERS_MAX: usize = 4096;

/// A filter that nobody polls for this long ends, as in geth.
const FILTER_LIFETIME: Duration = Duration::from_secs(300);

enum Feed {
    Headers,
    BlockHashes,
    Logs(Box<Filter>),
    PendingHashes,
}

impl Feed {
    fn logs(filter: Filter) -> Result<Self> {
        Ok(Self::Logs(logs::check(filter)?.into()))
    }

    fn listen(&self, gateway: &Gateway) -> Receiver<Event> {
        match self {
            Self::PendingHashes => gateway.pool_events.subscribe(),
            _ => gateway.chain_events.subscribe(),
        }
    }

    fn items(&self, event: &Event) -> Vec<Value> {
        match (self, event) {
            (Self::Headers, Event::Added(block)) => vec![json!(View::new(block).header())],
            (Self::BlockHashes, Event::Added(block)) => vec![json!(block.header.hash_slow())],
            (Self::Logs(filter), Event::Added(block)) => log_items(block, filter, false),
            (Self::Logs(filter), Event::Removed(block)) => log_items(block, filter, true),
            (Self::PendingHashes, Event::Pending(hash)) => vec![json!(hash)],
            _ => vec![],
        }
    }
}

fn log_items(block: &Block, filter: &Filter, removed: bool) -> Vec<Value> {
    let range = filter.get_from_block().unwrap_or(0)..=filter.get_to_block().unwrap_or(u64::MAX);
    if !range.contains(&block.header.number) {
        return vec![];
    }
    logs::matching(block, filter).into_iter().map(|log| json!(Log { removed, ..log })).collect()
}

/// Whoever knows an id can poll or end its feed, so ids are random.
fn new_id() -> U128 {
    B128::random().into()
}

#[derive(Debug)]
pub struct HexIds;

impl IdProvider for HexIds {
    fn next_id(&self) -> SubscriptionId<'static> {
        format!("{:#x}", new_id()).into()
    }
}

fn subscribed_feed(params: &Params) -> Result<Feed> {
    let args = Args::parse(params)?;
    match args.required::<String>(0)?.as_str() {
        "newHeads" => Ok(Feed::Headers),
        "logs" => Feed::logs(args.optional(1)?.unwrap_or_default()),
        "newPendingTransactions" if args.optional(1)? != Some(true) => Ok(Feed::PendingHashes),
        _ => Err(Code::InvalidParams.error("expected newHeads, logs, or newPendingTransactions with hashes only")),
    }
}

async fn subscribe(params: Params<'_>, request: PendingSubscriptionSink, gateway: Arc<Gateway>) -> SubscriptionResult {
    let feed = match subscribed_feed(&params) {
        Ok(feed) => feed,
        Err(error) => {
            request.reject(error).await;
            return Ok(());
        }
    };
    let mut events = feed.listen(&gateway);
    let sink = request.accept().await?;
    loop {
        let event = tokio::select! {
            event = events.recv() => event.unwrap_or(Event::Gap),
            () = sink.closed() => return Ok(()),
        };
        if matches!(event, Event::Gap) {
            return Err("the subscription has missed events; subscribe again".into());
        }
        for item in feed.items(&event) {
            sink.send(serde_json::value::to_raw_value(&item)?).await?;
        }
    }
}

struct Installed {
    feed: Feed,
    events: Receiver<Event>,
    polled: Instant,
}

#[derive(Clone, Default)]
struct Filters(Arc<Mutex<HashMap<U128, Installed>>>);

fn not_found() -> Error {
    Code::Default.error("filter not found")
}

impl Filters {
    fn lock(&self) -> MutexGuard<'_, HashMap<U128, Installed>> {
        self.0.lock().expect("no task panics while it has the filters")
    }

    fn install(&self, gateway: &Gateway, feed: Feed) -> Result<Value> {
        let mut filters = self.lock();
        filters.retain(|_, filter| filter.polled.elapsed() < FILTER_LIFETIME);
        if filters.len() >= FILTERS_MAX {
            return Err(Code::LimitExceeded.error(format!("the gateway already has {FILTERS_MAX} filters")));
        }
        let id = new_id();
        filters.insert(id, Installed { events: feed.listen(gateway), feed, polled: Instant::now() });
        Ok(json!(id))
    }

    fn poll(&self, id: U128) -> Result<Value> {
        let mut filters = self.lock();
        let filter = filters.get_mut(&id).ok_or_else(not_found)?;
        filter.polled = Instant::now();
        let mut items = vec![];
        // The next poll gets the rest.
        while items.len() < logs::RESULTS_MAX {
            match filter.events.try_recv() {
                Err(TryRecvError::Empty) => break,
                // Clients install a filter again after this error, and then know that they may have missed something.
                Ok(Event::Gap) | Err(_) => {
                    filters.remove(&id);
                    return Err(not_found());
                }
                Ok(event) => items.extend(filter.feed.items(&event)),
            }
        }
        Ok(items.into())
    }

    fn criteria(&self, id: U128) -> Result<Filter> {
        match self.lock().get(&id) {
            Some(Installed { feed: Feed::Logs(filter), .. }) => Ok(*filter.clone()),
            _ => Err(not_found()),
        }
    }
}

pub fn register(table: &mut Table) {
    let added = table.0.register_subscription(
        "eth_subscribe",
        "eth_subscription",
        "eth_unsubscribe",
        |params, request, gateway, _| subscribe(params, request, gateway),
    );
    added.expect("each method has its own name");

    let filters = Filters::default();
    let mut add = |name, method: fn(&Filters, &Gateway, Args) -> Result<Value>| {
        let filters = filters.clone();
        table.add(name, move |gateway, args| ready(method(&filters, &gateway, args)));
    };
    add("eth_newFilter", |filters, gateway, args| filters.install(gateway, Feed::logs(args.required(0)?)?));
    add("eth_newBlockFilter", |filters, gateway, _| filters.install(gateway, Feed::BlockHashes));
    add("eth_newPendingTransactionFilter", |filters, gateway, _| filters.install(gateway, Feed::PendingHashes));
    add("eth_getFilterChanges", |filters, _, args| filters.poll(args.required(0)?));
    add("eth_uninstallFilter", |filters, _, args| {
        Ok(json!(filters.lock().remove(&args.required::<U128>(0)?).is_some()))
    });

    table.add("eth_getFilterLogs", move |gateway, args| {
        let criteria = args.required(0).and_then(|id| filters.criteria(id));
        async move { logs::search(&gateway, criteria?).await }
    });
}
