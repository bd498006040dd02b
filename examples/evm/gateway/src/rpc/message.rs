//! JSON-RPC 2.0: single calls, batches and notifications.

use super::caller::{Answer, Caller, RESPONSE_BYTES, Session, answer_too_large};
use super::{Args, dispatch};
use crate::clients::Use;
use crate::error::{self, Code};
use crate::{dev, saved_pool};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use tokio_util::sync::CancellationToken;

// Both are geth's defaults.
pub const REQUEST_BYTES: usize = 5 << 20;
pub const BATCH_CALLS: usize = 1000;

/// A value of two bytes takes up to a hundred times as many once it is parsed.
pub const REQUEST_VALUES: usize = 200_000;

#[derive(Deserialize)]
struct Call<'a> {
    jsonrpc: Option<String>,
    /// None for a notification. An id of null is an id.
    #[serde(borrow, default, deserialize_with = "present")]
    id: Option<&'a RawValue>,
    method: Option<String>,
    #[serde(borrow)]
    params: Option<&'a RawValue>,
}

fn present<'a, D: Deserializer<'a>>(deserializer: D) -> Result<Option<&'a RawValue>, D::Error> {
    Deserialize::deserialize(deserializer).map(Some)
}

fn refuse(session: &Session, code: Code, message: impl Into<String>) -> Answer {
    session.failure(RawValue::NULL, &code.error(message))
}

pub fn too_large(session: &Session) -> Answer {
    refuse(session, Code::RequestTooLarge, format!("request too large: the limit is {REQUEST_BYTES} bytes"))
}

/// None if the message has only notifications. A WebSocket cancels `answered` when it has queued the answer.
pub async fn handle(session: &Session, text: &[u8], answered: &CancellationToken) -> Option<Answer> {
    let mut message = Message { session, answered, needs_save: false, has_kept_up: false };
    let answer = message.answer(text).await;
    // A whole batch waits for the disk only once.
    if message.needs_save
        && let Err(error) = saved_pool::save(&session.gateway).await
    {
        return Some(session.failure(RawValue::NULL, &error));
    }
    answer
}

struct Message<'a> {
    session: &'a Session,
    answered: &'a CancellationToken,
    needs_save: bool,
    has_kept_up: bool,
}

impl Message<'_> {
    async fn answer(&mut self, text: &[u8]) -> Option<Answer> {
        let session = self.session;
        if text.iter().filter(|byte| matches!(byte, b',' | b'[' | b'{')).count() > REQUEST_VALUES {
            let message = format!("request too large: the limit is {REQUEST_VALUES} JSON values");
            return Some(refuse(session, Code::RequestTooLarge, message));
        }
        let message: &RawValue = match serde_json::from_slice(text) {
            Ok(message) => message,
            Err(error) => return Some(refuse(session, Code::Parse, format!("parse error: {error}"))),
        };
        if !message.get().starts_with('[') {
            return self.call(message, RESPONSE_BYTES).await;
        }
        match serde_json::from_str::<Vec<&RawValue>>(message.get()).unwrap_or_default() {
            calls if calls.is_empty() => Some(refuse(session, Code::InvalidRequest, "empty batch")),
            calls if calls.len() > BATCH_CALLS => {
                Some(refuse(session, Code::BatchTooLarge, format!("batch too large: the limit is {BATCH_CALLS} calls")))
            }
            calls => self.batch(calls).await,
        }
    }

    /// Runs the calls in order. As in geth, those after an answer that did not fit get an error, and do not run.
    async fn batch(&mut self, calls: Vec<&RawValue>) -> Option<Answer> {
        let session = self.session;
        let _place = session.connection.batches.acquire().await;
        let (mut text, mut hold, mut room) = (vec![], session.connection.hold(Use::Other, 0), RESPONSE_BYTES);
        for message in calls {
            let Some(answer) = self.call(message, room).await else { continue };
            room = if answer.is_too_large { 0 } else { room.saturating_sub(answer.as_ref().len() + 1) };
            text.push(if text.is_empty() { b'[' } else { b',' });
            text.extend_from_slice(answer.as_ref());
            hold.resize(text.len());
        }
        drop(hold);
        (!text.is_empty()).then(|| {
            text.push(b']');
            session.hold_answer(text)
        })
    }

    async fn call(&mut self, message: &RawValue, room: usize) -> Option<Answer> {
        let session = self.session;
        drop(session.connection.next_round(session.client).await);
        let is_id = |id: &RawValue| !id.get().starts_with(['{', '[', 't', 'f']);
        let call = serde_json::from_str::<Call>(message.get()).ok().filter(|call| call.id.is_none_or(is_id));
        let id = call.as_ref().and_then(|call| call.id);
        let (method, params) = match call {
            Some(Call { jsonrpc: Some(version), method: Some(method), params, .. }) if version == "2.0" => {
                (method, params)
            }
            _ => {
                let expected = r#"invalid request: expected "jsonrpc": "2.0", a method, and a string or number as id"#;
                return Some(session.failure(id.unwrap_or(RawValue::NULL), &Code::InvalidRequest.error(expected)));
            }
        };

        session.gateway.calls.fetch_add(1, Relaxed);
        let (session, answered, needs_save) = (session.clone(), self.answered.clone(), false.into());
        let caller =
            Arc::new(Caller { session, id: id.unwrap_or(RawValue::NULL).to_owned(), room, answered, needs_save });
        let result = match Args::parse(params) {
            _ if room == 0 => Err(answer_too_large()),
            // The box keeps a request that waits for its turn small.
            Ok(args) => Box::pin(self.dispatch(&caller, &method, args)).await,
            Err(error) => Err(error),
        };
        let answer = result.unwrap_or_else(|error| caller.fail(&error));
        self.needs_save |= caller.needs_save.load(Relaxed);
        id.map(|_| answer)
    }

    async fn dispatch(&mut self, caller: &Arc<Caller>, method: &str, args: Args<'_>) -> error::Result<Answer> {
        if !self.has_kept_up {
            Box::pin(dev::keep_up(&caller.gateway)).await?;
            self.has_kept_up = true;
        }
        dispatch(caller, method, args).await
    }
}
