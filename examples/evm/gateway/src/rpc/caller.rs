//! What a method knows of its caller, and how it answers within the caller's limits.

use super::subscriptions::Socket;
use crate::Gateway;
use crate::clients::{Connection, Hold, Turn, Use, Work};
use crate::error::{Code, Error, Result};
use serde::Serialize;
use serde_json::value::RawValue;
use std::io::Write;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};
use tokio_util::sync::CancellationToken;

/// As in geth.
pub const RESPONSE_BYTES: usize = 25_000_000;

/// Where a request came from.
#[derive(Clone)]
pub struct Session {
    pub gateway: Arc<Gateway>,
    pub connection: Arc<Connection>,
    pub client: IpAddr,
    /// It comes from a program or a web page of this machine.
    pub is_local: bool,
    pub socket: Option<Arc<Socket>>,
}

/// JSON that counts for its connection until it has been sent.
pub struct Answer {
    text: Vec<u8>,
    /// It is the error that stands for an answer above the limit.
    pub is_too_large: bool,
    _hold: Hold,
}

impl AsRef<[u8]> for Answer {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

/// Stops the serializer at the limit, so no larger answer is ever built.
struct Bounded {
    text: Vec<u8>,
    limit: usize,
}

impl Write for Bounded {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.text.len() + bytes.len() > self.limit {
            return Err(std::io::ErrorKind::FileTooLarge.into());
        }
        self.text.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[derive(Serialize)]
struct Response<'a, T> {
    jsonrpc: &'static str,
    id: &'a RawValue,
    #[serde(skip_serializing_if = "Option::is_none")]
    result: Option<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a Error>,
}

impl Session {
    pub fn hold_answer(&self, mut text: Vec<u8>) -> Answer {
        text.shrink_to_fit();
        // The rest is its place in a queue.
        Answer { _hold: self.connection.hold(Use::Unsent, text.len() + 128), text, is_too_large: false }
    }

    pub fn failure(&self, id: &RawValue, error: &Error) -> Answer {
        let response = Response::<()> { jsonrpc: "2.0", id, result: None, error: Some(error) };
        let text = serde_json::to_vec(&response).expect("an error is valid JSON");
        Answer { is_too_large: error.code == Code::ResponseTooLarge, ..self.hold_answer(text) }
    }
}

/// One call of a method.
pub struct Caller {
    pub session: Session,
    pub id: Box<RawValue>,
    /// The most bytes of the answer. It is less late in a batch.
    pub room: usize,
    /// Cancelled when a WebSocket has the answer in its queue.
    pub answered: CancellationToken,
    /// The answer has the hash of a transaction that the pool must first have on disk.
    pub needs_save: AtomicBool,
}

impl std::ops::Deref for Caller {
    type Target = Session;

    fn deref(&self) -> &Session {
        &self.session
    }
}

pub fn answer_too_large() -> Error {
    Code::ResponseTooLarge.error(format!("response too large: the limit is {RESPONSE_BYTES} bytes"))
}

impl Caller {
    pub fn answer(&self, result: impl Serialize) -> Result<Answer> {
        let mut bounded = Bounded { text: vec![], limit: self.room };
        let response = Response { jsonrpc: "2.0", id: &self.id, result: Some(result), error: None };
        match serde_json::to_writer(&mut bounded, &response) {
            Ok(()) => Ok(self.hold_answer(bounded.text)),
            Err(error) if error.is_io() => Err(answer_too_large()),
            Err(error) => Err(Code::Internal.error(error.to_string())),
        }
    }

    pub async fn turn(&self, work: Work) -> Turn {
        self.connection.turn(self.client, work).await
    }

    /// For a future that may ask the sequencer.
    pub async fn read<T>(&self, read: impl Future<Output = T>) -> T {
        let _turn = self.turn(Work::Read).await;
        read.await
    }

    /// Runs the job on a thread of its own, so that other requests go on. The job takes its own snapshot of the
    /// history, because the file grows while an old snapshot is open, and a client can make the wait long.
    pub async fn spawn(
        self: &Arc<Self>,
        work: Work,
        job: impl FnOnce(&Self) -> Result<Answer> + Send + 'static,
    ) -> Result<Answer> {
        let (turn, caller) = (self.turn(work).await, self.clone());
        tokio::task::spawn_blocking(move || {
            let _turn = turn;
            let answer = job(&caller);
            // A revert's data can be as large as a result, so it must count before the next job starts.
            Ok(answer.unwrap_or_else(|error| caller.fail(&error)))
        })
        .await?
    }

    pub fn fail(&self, error: &Error) -> Answer {
        self.gateway.failed_calls.fetch_add(1, Relaxed);
        let fits = 2 * error.data.as_ref().map_or(0, |data| data.len()) + error.message.len() <= self.room;
        if fits { self.failure(&self.id, error) } else { self.failure(&self.id, &answer_too_large()) }
    }
}

/// Ends a job that takes too long, reads too much, or whose client has gone.
pub struct Budget {
    time: Duration,
    deadline: Instant,
    bytes: usize,
    read: std::cell::Cell<usize>,
    closed: CancellationToken,
}

impl Budget {
    pub fn new(caller: &Caller, time: Duration, bytes: usize) -> Self {
        Self {
            time,
            deadline: Instant::now() + time,
            bytes,
            read: 0.into(),
            closed: caller.connection.closed().clone(),
        }
    }

    pub fn spend(&self, bytes: usize) -> Result<()> {
        self.read.set(self.read.get() + bytes);
        if self.read.get() > self.bytes {
            return Err(Code::LimitExceeded.error(format!("the request reads more than {} MiB", self.bytes >> 20)));
        }
        if Instant::now() > self.deadline || self.closed.is_cancelled() {
            return Err(Code::Default.error(format!("execution aborted (timeout = {:?})", self.time)));
        }
        Ok(())
    }
}
