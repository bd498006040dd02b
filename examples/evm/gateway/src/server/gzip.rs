//! Compresses an answer over HTTP, if the client accepts that.

use crate::clients::Use;
use crate::rpc::{Answer, Session};
use flate2::Compression;
use flate2::write::GzEncoder;
use hyper::HeaderMap;
use hyper::header::ACCEPT_ENCODING;
use std::io::Write;

/// A smaller answer takes a few packets either way.
const LEAST_BYTES: usize = 4 << 10;

/// Other clients get their turn after each such part.
const PART_BYTES: usize = 64 << 10;

/// Of the encoder's own tables.
const ENCODER_BYTES: usize = 320 << 10;

pub fn is_accepted(headers: &HeaderMap) -> bool {
    let lines = headers.get_all(ACCEPT_ENCODING).iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).any(|entry| {
        let (name, weight) = entry.split_once(';').unwrap_or((entry, ""));
        let weight = weight.split_once('=').map_or(Ok(1.0), |(_, number)| number.trim().parse::<f32>());
        name.trim().eq_ignore_ascii_case("gzip") && weight.is_ok_and(|weight| weight > 0.0)
    })
}

/// None if the text is too short for that.
pub async fn compress(session: &Session, text: &[u8]) -> Option<Answer> {
    if text.len() < LEAST_BYTES {
        return None;
    }
    let mut hold = session.connection.hold(Use::Other, ENCODER_BYTES);
    let mut encoder = GzEncoder::new(vec![], Compression::fast());
    for (index, part) in text.chunks(PART_BYTES).enumerate() {
        if index > 0 {
            session.connection.yield_turn(session.client).await;
        }
        encoder.write_all(part).ok()?;
        hold.resize(ENCODER_BYTES + encoder.get_ref().capacity());
    }
    Some(session.hold_answer(encoder.finish().ok()?))
}
