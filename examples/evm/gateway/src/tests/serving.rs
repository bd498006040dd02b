//! HTTP and WebSocket, on a real socket.

use super::World;
use super::gaps::pay_carol;
use serde_json::json;
use std::io::Read;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const CALL: &[u8] = br#"{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}"#;
const ANSWER: &[u8] = br#"{"jsonrpc":"2.0","id":1,"result":"0x2a"}"#;

// The first byte of a frame.
const MORE: u8 = 0;
const TEXT: u8 = 1;
const CLOSE: u8 = 8;
const PING: u8 = 9;
const PONG: u8 = 10;
const LAST: u8 = 0x80;

/// Returns the head of the response.
async fn request(url: &str, line: &str, headers: &str, body: &[u8]) -> (String, TcpStream) {
    let mut stream = TcpStream::connect(&url["http://".len()..]).await.unwrap();
    let head = format!("{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {}\r\n{headers}\r\n\r\n", body.len());
    stream.write_all(&[head.as_bytes(), body].concat()).await.unwrap();
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await.unwrap().into());
    }
    (head, stream)
}

pub(super) async fn exchange(url: &str, line: &str, header: &str, body: &[u8]) -> (String, Vec<u8>) {
    let (head, mut stream) = request(url, line, &format!("{header}Connection: close"), body).await;
    let mut body = vec![];
    stream.read_to_end(&mut body).await.unwrap();
    (head, body)
}

fn frame(first: u8, payload: &[u8]) -> Vec<u8> {
    let (mask, length) = ([1, 2, 3, 4], payload.len());
    let size = if length < 126 { vec![0x80 | length as u8] } else { [&[0xff][..], &length.to_be_bytes()].concat() };
    let masked = payload.iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask);
    [first].into_iter().chain(size).chain(mask).chain(masked).collect()
}

/// Sends the frames, and returns so many short ones. It returns fewer if the gateway closes the socket.
async fn converse(url: &str, frames: &[Vec<u8>], count: usize) -> Vec<(u8, Vec<u8>)> {
    let upgrade = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n\
                   Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==";
    let (_, mut stream) = request(url, "GET /", upgrade, b"").await;
    stream.write_all(&frames.concat()).await.unwrap();
    let mut received = vec![];
    while received.len() < count
        && let Ok(first) = stream.read_u8().await
    {
        let mut payload = vec![0; stream.read_u8().await.unwrap().into()];
        stream.read_exact(&mut payload).await.unwrap();
        received.push((first & !LAST, payload));
    }
    received
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_in_fragments_survives_control_frames() {
    let world = World::new(100);
    let url = world.listen().await;
    let around = |control| [frame(TEXT, &CALL[..9]), frame(LAST | control, b"hi"), frame(LAST | MORE, &CALL[9..])];
    assert_eq!(converse(&url, &around(PONG), 1).await, [(TEXT, ANSWER.into())]);
    let received = converse(&url, &around(PING), 2).await;
    assert!(received.contains(&(PONG, b"hi".into())) && received.contains(&(TEXT, ANSWER.into())));

    assert_eq!(converse(&url, &[frame(LAST | CLOSE, b"\x03\xe8bye")], 2).await, [(CLOSE, vec![3, 0xe8])]);
    assert_eq!(converse(&url, &[frame(LAST | MORE, CALL)], 1).await, []);
    assert_eq!(converse(&url, &[frame(TEXT, b"["), frame(LAST | TEXT, CALL)], 1).await, []);
}

#[tokio::test(flavor = "multi_thread")]
async fn too_many_fragments_get_an_error_and_the_socket_goes_on() {
    let world = World::new(100);
    let mut frames = vec![frame(TEXT, b" ")];
    frames.extend(vec![frame(MORE, &[b' '; 1 << 16]); 96]);
    frames.extend([frame(LAST | PONG, b""), frame(LAST | MORE, b" "), frame(LAST | TEXT, CALL)]);
    let received = converse(&world.listen().await, &frames, 2).await;
    assert!(String::from_utf8_lossy(&received[0].1).contains("-32007"));
    assert_eq!(received[1], (TEXT, ANSWER.into()));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_long_answer_is_compressed_for_a_client_that_accepts_gzip() {
    let world = World::new(100);
    let url = world.listen().await;
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "eth_getBlockByNumber", "params": ["0x0", false]});
    let batch = json!(vec![call; 100]).to_string().into_bytes();
    let (_, plain) = exchange(&url, "POST /", "", &batch).await;
    for (accepted, is_packed) in [("gzip", true), ("br, GZIP;q=0.5", true), ("gzip; q=0", false), ("br", false)] {
        let (head, mut body) = exchange(&url, "POST /", &format!("Accept-Encoding: {accepted}\r\n"), &batch).await;
        assert_eq!(head.contains("content-encoding: gzip"), is_packed, "{accepted}");
        if is_packed {
            let packed = std::mem::take(&mut body);
            flate2::read::GzDecoder::new(&packed[..]).read_to_end(&mut body).unwrap();
            assert!(packed.len() < plain.len() / 4);
        }
        assert_eq!(body, plain);
    }
    assert_eq!(exchange(&url, "POST /", "Accept-Encoding: gzip\r\n", CALL).await.1, ANSWER);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_browser_keeps_its_preflight_and_the_root_answers() {
    let world = World::new(100);
    let url = world.listen().await;
    assert!(exchange(&url, "OPTIONS /", "", b"").await.0.contains("access-control-max-age: 86400"));
    for (line, status) in [("GET /", "200"), ("HEAD /", "200"), ("GET /other", "405")] {
        assert_eq!(exchange(&url, line, "", b"").await.0.split(' ').nth(1), Some(status), "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gateway_that_cannot_submit_is_not_ready() {
    let world = World::new(100);
    let url = world.listen().await;
    world.fake().to_forbid = usize::MAX;
    crate::submit::order(&world.gateway, vec![evm_chain::message::TICK]).await.unwrap_err();
    let soon = Instant::now() + Duration::from_secs(20);
    assert_eq!(world.gateway.submissions().why_unready(soon), None, "a gateway for reading is ready");

    world.result("eth_sendRawTransaction", json!([pay_carol(0, 1)])).await;
    let answer_with = async |text: &str| {
        while !String::from_utf8_lossy(&exchange(&url, "GET /readyz", "", b"").await.1).contains(text) {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    world.following(answer_with("the token lacks the right submit")).await;
    world.fake().to_forbid = 0;
    world.following(answer_with("ready\n")).await;
}
