//! A sequencer's routes on a chain in memory. A test changes the chain as it likes.

use alloy_primitives::{Bytes, hex};
use evm_chain::testing::Chain;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

#[derive(Default)]
pub struct Fake {
    pub chain: Chain,
    pub finalized: Chain,
    pub preblock: u64,
    /// The one submission of each pre-block.
    pub ordered: Vec<Bytes>,
    /// The number of transactions in each submission.
    pub submissions: Vec<usize>,
    /// It orders this many submissions without executing them.
    pub to_lose: usize,
    /// It answers this many submissions with 429.
    pub to_refuse: usize,
    /// It answers this many submissions with 403.
    pub to_forbid: usize,
    /// The number of requests for a slot.
    pub slot_reads: usize,
    /// The number of requests for an account, a slot, code or a block's hash.
    pub key_reads: usize,
    /// It refuses longer pages of names.
    pub max_subkeys: Option<usize>,
    /// As `dsn dev`, it has had so many rewinds, and is so many seconds ahead.
    pub dev: Option<(u64, u64)>,
    /// For the header `DSN-Rollup`. The default is "sr1ours".
    pub rollup: Option<&'static str>,
    pub committees: usize,
    /// Further fields of some pre-blocks, by their indexes.
    pub fields: BTreeMap<u64, Value>,
    /// As a rollup node, it has these states from level 100 on.
    pub levels: Vec<Chain>,
}

/// Returns the URL.
pub fn start(fake: Arc<Mutex<Fake>>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || listener.incoming().for_each(|stream| drop(serve(&fake, &stream.unwrap()))));
    url
}

fn serve(fake: &Mutex<Fake>, mut stream: &TcpStream) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream);
    let lines: Vec<_> = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = lines.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    reader.read_exact(&mut body)?;

    let Some(route) = lines.first().and_then(|line| line.split(' ').nth(1)) else { return Ok(()) };
    let (status, answer) = fake.lock().unwrap().answer(route, &body);
    let rollup = fake.lock().unwrap().rollup.unwrap_or("sr1ours");
    let dev = if fake.lock().unwrap().dev.is_some() { "DSN-Dev: 1\r\n" } else { "" };
    write!(stream, "HTTP/1.1 {status} -\r\nDSN-Rollup: {rollup}\r\n{dev}connection: close\r\n\r\n{answer}")
}

impl Fake {
    /// One message, which gets a block if it is valid.
    pub fn order(&mut self, message: &Bytes) {
        self.preblock += 1;
        self.ordered.push(message.clone());
        if message[..] == [evm_chain::message::TICK] {
            self.chain.make_block(&[]);
        } else if self.chain.clone().make_block(std::slice::from_ref(message)).refusals.is_empty() {
            self.chain.make_block(std::slice::from_ref(message));
        }
    }

    fn names(&self, query: &BTreeMap<&str, &str>) -> (u16, Value) {
        let limit = query["limit"].parse().unwrap();
        if self.max_subkeys.is_some_and(|most| limit > most) {
            return (400, json!({"message": "limit: too high"}));
        }
        if query["after"].parse::<u64>().unwrap() > self.preblock {
            return (503, json!({"message": "behind"}));
        }
        let below = self.chain.values.keys().filter_map(|path| path.strip_prefix(query["path"])?.split('/').nth(1));
        let names: BTreeSet<_> = below.filter(|name| query.get("after_key").is_none_or(|last| name > last)).collect();
        (200, json!(names.into_iter().take(limit).collect::<Vec<_>>()))
    }

    fn answer(&mut self, route: &str, body: &[u8]) -> (u16, Value) {
        if let Some(query) = route.strip_prefix("/v1/state?path=") {
            self.slot_reads += usize::from(query.starts_with("/evm/slots/"));
            let folders = ["/evm/accounts/", "/evm/slots/", "/evm/code/", "/evm/hashes/"];
            self.key_reads += usize::from(folders.iter().any(|folder| query.starts_with(folder)));
            let chain = if query.ends_with("final=true") { &self.finalized } else { &self.chain };
            let value = chain.values.get(query.split('&').next().unwrap()).map(hex::encode);
            return (200, json!({"preblock": self.preblock, "value": value}));
        }
        if route == "/state/subkeys?path=/dsn/chains" {
            return (200, json!(vec!["chain"; self.committees]));
        }
        if let Some(query) = route.strip_prefix("/state/subkeys?") {
            return self.names(&query.split('&').filter_map(|pair| pair.split_once('=')).collect());
        }
        if let ("/v1/rollup", Some((rewinds, seconds))) = (route, self.dev) {
            let time_ms = crate::prices::machine_milliseconds() + 1000 * seconds;
            return (200, json!({"preblock": self.preblock, "rewinds": rewinds, "time_ms": time_ms}));
        }
        if let Some((level, rest)) = route.strip_prefix("/global/block/").and_then(|rest| rest.split_once('/')) {
            let Ok(level) = level.parse::<usize>() else { return (200, json!(99 + self.levels.len())) };
            let Some(chain) = self.levels.get(level.wrapping_sub(100)) else { return (500, json!([])) };
            return (200, json!(chain.values.get(rest.split_once("key=").unwrap().1).map(hex::encode)));
        }
        if route == "/" {
            let first = serde_json::from_slice::<Value>(body).unwrap()["params"]["from"].as_u64().unwrap();
            let later = self.ordered.iter().skip(first as usize - 1).take(2).zip(first..).map(|(message, index)| {
                let mut preblock =
                    json!({"timestamp": 0, "transactions": [hex::encode(message)], "delayed": 0, "batch_starts": [0]});
                for (name, value) in self.fields.get(&index).and_then(Value::as_object).into_iter().flatten() {
                    preblock[name] = value.clone();
                }
                preblock
            });
            return (200, json!({"result": later.collect::<Vec<_>>()}));
        }
        if self.to_refuse > 0 {
            self.to_refuse -= 1;
            return (429, json!({"message": "busy"}));
        }
        if self.to_forbid > 0 {
            self.to_forbid -= 1;
            return (403, json!({"message": "the token lacks the right submit"}));
        }
        let messages = messages(body);
        self.submissions.push(messages.len());
        self.preblock += 1;
        if self.to_lose > 0 {
            self.to_lose -= 1;
        } else {
            self.chain.make_block(&messages);
        }
        (200, json!({"preblock": self.preblock}))
    }
}

fn messages(mut submission: &[u8]) -> Vec<Bytes> {
    if submission.len() <= 4095 {
        return vec![submission.to_vec().into()];
    }
    let mut messages = vec![];
    while let Some((length, rest)) = submission.split_first_chunk() {
        let message;
        (message, submission) = rest.split_at(u16::from_le_bytes(*length).into());
        messages.push(message.to_vec().into());
    }
    messages
}
