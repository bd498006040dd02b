//! Reads and writes the frames of a WebSocket (RFC 6455). soketto's own reader forgets a message's fragments at a pong,
//! and loses its place in a message that is too large, so only its codec of headers is used.

use crate::clients::Hold;
use crate::rpc::REQUEST_BYTES;
use soketto::Parsing;
use soketto::base::{Codec, Header, OpCode};
use std::io::{Error, ErrorKind, Result};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

pub enum Received {
    Message(Vec<u8>),
    /// A message above `REQUEST_BYTES` has ended.
    TooLarge,
    Ping(Vec<u8>),
    Pong,
    /// With the frame's status, if it has one.
    Close(Vec<u8>),
}

pub struct Reader<R> {
    stream: R,
    /// The fragments so far. A control frame can come between any two.
    unfinished: Option<Received>,
    /// Counts them.
    hold: Hold,
}

impl<R: AsyncRead + Unpin> Reader<R> {
    pub fn new(stream: R, hold: Hold) -> Self {
        Self { stream, unfinished: None, hold }
    }

    /// The reader is of no further use after an error, or if the caller drops the future.
    pub async fn receive(&mut self) -> Result<Received> {
        loop {
            let header = self.header().await?;
            let message = match (header.opcode(), self.unfinished.take()) {
                (OpCode::Text | OpCode::Binary, None) => Received::Message(vec![]),
                (OpCode::Continue, Some(message)) => message,
                (code, unfinished) if code.is_control() => {
                    self.unfinished = unfinished;
                    let mut payload = self.append(vec![], &header).await?;
                    return Ok(match code {
                        OpCode::Ping => Received::Ping(payload),
                        OpCode::Pong => Received::Pong,
                        _ => Received::Close(payload.drain(..).take(2).collect()),
                    });
                }
                _ => return Err(ErrorKind::InvalidData.into()),
            };
            let message = match message {
                Received::Message(text) if header.payload_len() <= REQUEST_BYTES - text.len() => {
                    self.hold.resize(text.len() + header.payload_len());
                    Received::Message(self.append(text, &header).await?)
                }
                earlier => {
                    drop(earlier);
                    self.hold.resize(0);
                    let mut skipped = (&mut self.stream).take(header.payload_len() as u64);
                    tokio::io::copy(&mut skipped, &mut tokio::io::sink()).await?;
                    Received::TooLarge
                }
            };
            if header.is_fin() {
                self.hold.resize(0);
                return Ok(message);
            }
            self.unfinished = Some(message);
            // Small fragments come from the buffer, so their reads never wait.
            tokio::task::consume_budget().await;
        }
    }

    async fn header(&mut self) -> Result<Header> {
        let (mut bytes, mut length) = ([0; 14], 0);
        loop {
            match Codec::new().decode_header(&bytes[..length]).map_err(Error::other)? {
                Parsing::Done { value, .. } => return Ok(value),
                Parsing::NeedMore(more) => length += self.stream.read_exact(&mut bytes[length..length + more]).await?,
            }
        }
    }

    async fn append(&mut self, mut text: Vec<u8>, header: &Header) -> Result<Vec<u8>> {
        let start = text.len();
        text.resize(start + header.payload_len(), 0);
        self.stream.read_exact(&mut text[start..]).await?;
        Codec::apply_mask(header, &mut text[start..]);
        Ok(text)
    }
}

pub async fn send(stream: &mut (impl AsyncWrite + Unpin), code: OpCode, payload: &[u8]) -> Result<()> {
    stream.write_all(Codec::new().encode_header(Header::new(code).set_payload_len(payload.len()))).await?;
    stream.write_all(payload).await?;
    stream.flush().await
}
