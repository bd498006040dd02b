//! Filters that a client polls. They outlast the connection that installed them.

use super::feeds::{self, Feed};
use super::{Answer, Args, Caller, logs};
use crate::Event;
use crate::clients::{self, Owner, Work};
use crate::error::{Code, Error, Result};
use alloy_primitives::U128;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::TryRecvError;

/// That is 8,192 filters without addresses or topics.
const FILTERS_BYTES: usize = 32 << 20;

/// A filter that nobody polls for this long ends, as in geth.
const LIFETIME: Duration = Duration::from_secs(300);

/// A poll takes no further block beyond this, so that even the largest block then fits the answer.
const POLL_BYTES: usize = 2 << 20;

struct Filter {
    feed: Feed,
    events: Mutex<Receiver<Event>>,
}

struct Installed {
    filter: Arc<Filter>,
    owner: Owner,
    bytes: usize,
    polled: Instant,
}

#[derive(Default)]
pub struct Filters(Mutex<HashMap<U128, Installed>>);

/// Clients install a filter again after this error, and then know that they may have missed something.
fn not_found() -> Error {
    Code::Default.error("filter not found")
}

impl Filters {
    fn lock(&self) -> MutexGuard<'_, HashMap<U128, Installed>> {
        self.0.lock().expect("no task panics while it has the filters")
    }

    pub fn count(&self) -> usize {
        self.lock().len()
    }

    fn poll(&self, id: U128) -> Result<Arc<Filter>> {
        let mut filters = self.lock();
        let installed = filters.get_mut(&id).ok_or_else(not_found)?;
        installed.polled = Instant::now();
        Ok(installed.filter.clone())
    }
}

/// If there is no room, the connection that has the most loses the filter that it has not polled for longest.
pub fn install(caller: &Caller, feed: Feed) -> Result<Answer> {
    let (owner, bytes) = ((caller.client, caller.connection.number), feed.bytes());
    let mut filters = caller.gateway.filters.lock();
    filters.retain(|_, installed| installed.polled.elapsed() < LIFETIME);
    while filters.values().map(|installed| installed.bytes).sum::<usize>() + bytes > FILTERS_BYTES {
        let weights = filters.values().map(|installed| (installed.owner, installed.bytes));
        let heaviest = clients::heaviest(weights.chain([(owner, bytes)])).filter(|heaviest| *heaviest != owner);
        let theirs = filters.iter().filter(|(_, installed)| Some(installed.owner) == heaviest);
        let Some((&id, _)) = theirs.min_by_key(|(_, installed)| installed.polled) else {
            return Err(Code::LimitExceeded.error("too many filters: uninstall one first"));
        };
        filters.remove(&id);
    }
    let id = feeds::new_id();
    let filter = Arc::new(Filter { events: Mutex::new(feed.listen(&caller.gateway)), feed });
    filters.insert(id, Installed { filter, owner, bytes, polled: Instant::now() });
    caller.answer(id)
}

pub fn uninstall(caller: &Caller, args: Args) -> Result<Answer> {
    let id: U128 = args.required(0)?;
    let was_installed = caller.gateway.filters.lock().remove(&id).is_some();
    caller.answer(was_installed)
}

pub async fn logs(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    match &caller.gateway.filters.poll(args.required(0)?)?.feed {
        Feed::Logs(criteria) => logs::search(caller, *criteria.clone()).await,
        _ => Err(not_found()),
    }
}

pub async fn changes(caller: &Arc<Caller>, args: Args<'_>) -> Result<Answer> {
    let id = args.required(0)?;
    let filter = caller.gateway.filters.poll(id)?;
    if filter.events.try_lock().is_ok_and(|events| events.is_empty()) {
        return caller.answer([(); 0]);
    }
    let answered = caller.spawn(Work::Block, move |caller| {
        let answer = take_changes(caller, &filter);
        // The events are gone, so the next poll must not look complete.
        answer.inspect_err(|_| drop(caller.gateway.filters.lock().remove(&id)))
    });
    answered.await
}

fn take_changes(caller: &Caller, filter: &Filter) -> Result<Answer> {
    let mut events = filter.events.lock().expect("no task panics while it has the events");
    let (mut items, mut bytes) = (vec![], 0);
    while bytes < POLL_BYTES {
        match events.try_recv() {
            Err(TryRecvError::Empty) => break,
            Ok(Event::Gap) | Err(_) => return Err(not_found()),
            Ok(event) => items.extend(filter.feed.items(&event).inspect(|item| bytes += item.get().len())),
        }
    }
    caller.answer(items)
}
