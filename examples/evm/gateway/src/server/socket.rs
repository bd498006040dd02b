//! Serves a WebSocket. It reads no further request while too many are open or too many answers wait.

use super::frames::{self, Reader, Received};
use super::{Response, TEXT, respond};
use crate::clients::{TASK_BYTES, Use};
use crate::rpc::{self, Answer, Session, Socket};
use hyper::body::{Bytes, Incoming};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use soketto::base::OpCode;
use soketto::handshake::http::Server;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, BufReader, BufWriter};
use tokio::sync::mpsc::{self, UnboundedReceiver};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// The reply to a ping or to a closing frame.
type Reply = (OpCode, Vec<u8>);

const BUFFER_BYTES: usize = 4 << 10;

const PING_INTERVAL: Duration = Duration::from_secs(30);

/// A live client sends at least its pongs.
const SILENCE: Duration = Duration::from_secs(120);

/// A message may take this long to send, and a second more for each `SLOWEST_RATE` bytes.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);
const SLOWEST_RATE: usize = 32 << 10;

pub fn upgrade(session: Session, request: Request<Incoming>) -> Response {
    match Server::new().receive_request(&request) {
        Ok(response) => {
            tokio::spawn(serve(session, request));
            response.map(|()| Default::default())
        }
        Err(error) => respond(StatusCode::BAD_REQUEST, TEXT, format!("WebSocket handshake: {error}\n")),
    }
}

async fn serve(session: Session, request: Request<Incoming>) {
    let Ok(upgraded) = hyper::upgrade::on(request).await else { return };
    let connection = session.connection.clone();
    connection.note_upgrade();

    let (input, output) = tokio::io::split(TokioIo::new(upgraded));
    let reader = Reader::new(BufReader::with_capacity(BUFFER_BYTES, input), connection.hold(Use::Other, 0));
    let (replier, replies) = mpsc::channel(1);
    let (outbox, answers) = mpsc::unbounded_channel();
    let socket = Arc::new(Socket::new(outbox));
    let session = Session { socket: Some(socket.clone()), ..session };
    tokio::select! {
        () = read(&session, &socket, reader, replier) => {}
        () = write(BufWriter::with_capacity(BUFFER_BYTES, output), answers, replies) => {}
        () = connection.closed().cancelled() => {}
    }
    // Some clients do not reconnect after a normal closure, so there is no closing frame.
    connection.closed().cancel();
}

async fn read(
    session: &Session,
    socket: &Arc<Socket>,
    mut reader: Reader<impl AsyncRead + Unpin>,
    replier: mpsc::Sender<Reply>,
) {
    let mut requests = JoinSet::new();
    loop {
        session.connection.backlog_shrinks(Use::Request).await;
        session.connection.backlog_shrinks(Use::Unsent).await;
        while requests.try_join_next().is_some() {}

        let Ok(Ok(received)) = timeout(SILENCE, reader.receive()).await else { return };
        let text = match received {
            Received::Message(text) => text,
            Received::Pong => continue,
            Received::TooLarge => {
                socket.send(rpc::too_large(session));
                continue;
            }
            Received::Ping(payload) => {
                let _ = replier.send((OpCode::Pong, payload)).await;
                continue;
            }
            Received::Close(status) => {
                let _ = replier.send((OpCode::Close, status)).await;
                return replier.closed().await;
            }
        };
        session.connection.note_request(session.client);
        let hold = session.connection.hold(Use::Request, text.len() + TASK_BYTES);
        let (session, socket) = (session.clone(), socket.clone());
        requests.spawn(async move {
            let answered = CancellationToken::new();
            if let Some(answer) = rpc::handle(&session, &text, &answered).await {
                socket.send(answer);
            }
            answered.cancel();
            drop(hold);
        });
    }
}

async fn write(
    mut output: impl AsyncWrite + Unpin,
    mut answers: UnboundedReceiver<Answer>,
    mut replies: mpsc::Receiver<Reply>,
) {
    let mut pings = tokio::time::interval_at(tokio::time::Instant::now() + PING_INTERVAL, PING_INTERVAL);
    loop {
        let (code, payload) = tokio::select! {
            Some(answer) = answers.recv() => (OpCode::Text, Bytes::from_owner(answer)),
            Some((code, payload)) = replies.recv() => (code, payload.into()),
            _ = pings.tick() => (OpCode::Ping, Bytes::new()),
        };
        let allowed = WRITE_TIMEOUT + Duration::from_secs((payload.len() / SLOWEST_RATE) as u64);
        if !matches!(timeout(allowed, frames::send(&mut output, code, &payload)).await, Ok(Ok(())))
            || code == OpCode::Close
        {
            return;
        }
    }
}
