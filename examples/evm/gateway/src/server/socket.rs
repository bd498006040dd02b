//! Serves a WebSocket. It reads no further request while too many are open or too many answers wait.

use super::{Response, TEXT, respond};
use crate::clients::{Connection, Hold, TASK_BYTES, Use};
use crate::rpc::{self, Answer, REQUEST_BYTES, Session, Socket};
use hyper::body::Incoming;
use hyper::upgrade::Upgraded;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use soketto::connection::{Error, Receiver, Sender};
use soketto::handshake::http::Server;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::mpsc::{self, UnboundedReceiver};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt};
use tokio_util::sync::CancellationToken;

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

    let received = Arc::new(AtomicUsize::new(0));
    let mut builder = Server::new().into_builder(Counted::new(upgraded, &connection, received.clone()).compat());
    builder.set_max_message_size(REQUEST_BYTES);
    let (sender, receiver) = builder.finish();
    let (outbox, answers) = mpsc::unbounded_channel();
    let socket = Arc::new(Socket::new(outbox));
    let session = Session { socket: Some(socket.clone()), ..session };
    tokio::select! {
        () = read(&session, &socket, receiver, &received) => {}
        () = write(sender, answers) => {}
        () = connection.closed().cancelled() => {}
    }
    // Some clients do not reconnect after a normal closure, so there is no closing frame.
    connection.closed().cancel();
}

async fn read(
    session: &Session,
    socket: &Arc<Socket>,
    mut receiver: Receiver<Compat<Counted>>,
    received: &AtomicUsize,
) {
    let mut requests = JoinSet::new();
    loop {
        session.connection.backlog_shrinks(Use::Request).await;
        session.connection.backlog_shrinks(Use::Unsent).await;
        while requests.try_join_next().is_some() {}

        let mut text = vec![];
        received.store(0, Relaxed);
        match timeout(SILENCE, receiver.receive(&mut text)).await {
            Ok(Ok(soketto::Incoming::Data(_))) => {}
            Ok(Ok(soketto::Incoming::Pong(_))) => continue,
            Ok(Err(Error::MessageTooLarge { .. })) => {
                socket.send(rpc::too_large(session));
                continue;
            }
            _ => return,
        }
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

async fn write(mut sender: Sender<Compat<Counted>>, mut answers: UnboundedReceiver<Answer>) {
    let mut pings = tokio::time::interval_at(tokio::time::Instant::now() + PING_INTERVAL, PING_INTERVAL);
    loop {
        let answer = tokio::select! {
            answer = answers.recv() => answer,
            _ = pings.tick() => None,
        };
        let text = answer.as_ref().map(|answer| str::from_utf8(answer.as_ref()).expect("JSON is UTF-8"));
        let sent = async {
            match text {
                Some(text) => sender.send_text(text).await?,
                None => sender.send_ping(b""[..].try_into().expect("it is short enough")).await?,
            }
            sender.flush().await
        };
        let allowed = WRITE_TIMEOUT + Duration::from_secs((text.map_or(0, str::len) / SLOWEST_RATE) as u64);
        if !matches!(timeout(allowed, sent).await, Ok(Ok(()))) {
            return;
        }
    }
}

/// Counts the message that is arriving. soketto allocates a frame's whole length before it reads the frame, and then
/// asks for all of it, so the room that a read offers counts too.
struct Counted {
    stream: TokioIo<Upgraded>,
    /// Of this message. The reader resets it.
    received: Arc<AtomicUsize>,
    hold: Hold,
}

impl Counted {
    fn new(upgraded: Upgraded, connection: &Arc<Connection>, received: Arc<AtomicUsize>) -> Self {
        Self { stream: TokioIo::new(upgraded), received, hold: connection.hold(Use::Other, 0) }
    }
}

impl AsyncRead for Counted {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context, buffer: &mut ReadBuf) -> Poll<std::io::Result<()>> {
        let room = buffer.remaining();
        let allocated = (self.received.load(Relaxed) + room).min(REQUEST_BYTES);
        self.hold.resize(allocated);
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        self.received.fetch_add(room - buffer.remaining(), Relaxed);
        polled
    }
}

impl AsyncWrite for Counted {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context, bytes: &[u8]) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
