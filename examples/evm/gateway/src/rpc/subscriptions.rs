//! `eth_subscribe`. A subscription that has missed an event closes its socket, which is the only ending that clients
//! understand.

use super::feeds::{self, Feed};
use super::{Answer, Args, Caller, Session};
use crate::clients::Use;
use crate::error::{Code, Result};
use crate::{BLOCKS_KEPT, Event};
use alloy_primitives::U128;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::broadcast::Receiver;
use tokio::sync::mpsc::UnboundedSender;
use tokio_util::sync::CancellationToken;

const SUBSCRIPTIONS_MAX: usize = 128;

/// What a WebSocket has, and an HTTP connection lacks.
pub struct Socket {
    /// The connection counts its bytes, and stops all that write to it when they are too many.
    outbox: UnboundedSender<Answer>,
    subscriptions: Mutex<HashMap<U128, CancellationToken>>,
}

impl Socket {
    pub fn new(outbox: UnboundedSender<Answer>) -> Self {
        Self { outbox, subscriptions: Mutex::default() }
    }

    pub fn send(&self, answer: Answer) {
        // The only error is that the socket has closed.
        let _ = self.outbox.send(answer);
    }

    fn subscriptions(&self) -> MutexGuard<'_, HashMap<U128, CancellationToken>> {
        self.subscriptions.lock().expect("no task panics while it has the subscriptions")
    }
}

fn socket(caller: &Caller) -> Result<Arc<Socket>> {
    caller.socket.clone().ok_or_else(|| Code::MethodNotFound.error("notifications not supported: use a WebSocket"))
}

pub fn subscribe(caller: &Caller, args: Args) -> Result<Answer> {
    let socket = socket(caller)?;
    let feed = match args.required::<String>(0)?.as_str() {
        "newHeads" => Feed::Headers,
        "logs" => Feed::logs(args.optional(1)?.unwrap_or_default())?,
        "newPendingTransactions" if args.optional(1)? != Some(true) => Feed::PendingHashes,
        _ => {
            let expected = "expected newHeads, logs, or newPendingTransactions with hashes only";
            return Err(Code::InvalidParams.error(expected));
        }
    };
    let (id, ended) = (feeds::new_id(), caller.connection.closed().child_token());
    {
        let mut subscriptions = socket.subscriptions();
        if subscriptions.len() >= SUBSCRIPTIONS_MAX {
            let message = format!("too many subscriptions: the limit is {SUBSCRIPTIONS_MAX} for each connection");
            return Err(Code::TooManySubscriptions.error(message));
        }
        subscriptions.insert(id, ended.clone());
    }

    let (events, hold) = (feed.listen(&caller.gateway), caller.connection.hold(Use::Other, feed.bytes()));
    let (session, answered) = (caller.session.clone(), caller.answered.clone());
    tokio::spawn(ended.run_until_cancelled_owned(async move {
        let _hold = hold;
        // The client must know the id first.
        answered.cancelled().await;
        notify(&session, &socket, id, &feed, events).await;
        session.connection.closed().cancel();
    }));
    caller.answer(id)
}

pub fn unsubscribe(caller: &Caller, args: Args) -> Result<Answer> {
    let socket = socket(caller)?;
    let ended = args.required::<U128>(0).ok().and_then(|id| socket.subscriptions().remove(&id));
    caller.answer(ended.inspect(CancellationToken::cancel).is_some())
}

/// Returns when it has missed an event.
async fn notify(session: &Session, socket: &Socket, id: U128, feed: &Feed, mut events: Receiver<Event>) {
    while let Ok(event) = events.recv().await
        && !matches!(event, Event::Gap)
    {
        // The connection's subscriptions search a block one at a time, so each connection gets the same share.
        let mut room = session.connection.next_round(session.client).await;
        for item in feed.items(&event) {
            let params = format!(r#"{{"subscription":"{id:#x}","result":{item}}}"#);
            let text = format!(r#"{{"jsonrpc":"2.0","method":"eth_subscription","params":{params}}}"#);
            socket.send(session.hold_answer(text.into()));
            drop((item, params, room));
            room = session.connection.room().await;
            // A slow reader must not keep a block in memory that the queue has dropped.
            if matches!(feed, Feed::Logs(_)) && events.len() > BLOCKS_KEPT {
                return;
            }
        }
        drop(room);
    }
}
