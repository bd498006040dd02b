//! The command line.

use crate::server::Proxies;
use hyper::header::HeaderValue;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::str::FromStr;

pub const USAGE: &str = "\
usage: evm-gateway [flags]

Serves Ethereum's JSON-RPC, over HTTP and WebSocket, for the EVM example's rollup.

  --sequencer URL       a DSN sequencer or observer [default http://127.0.0.1:8080]
  --token-file FILE     has the bearer token to send to it [default none]
  --listen ADDRESS      where to serve; port 0 picks a free one [default 127.0.0.1:8545]
  --trusted-proxy LIST  addresses or subnets, such as 127.0.0.1,10.0.0.0/8, whose X-Forwarded-For
                        names the client [default none]
  --data DIRECTORY      for the history of blocks; created if missing [default evm-gateway]
  --peer URL            another gateway, from which to copy blocks that this one lacks; may be
                        repeated [default none]
  --history-blocks N    how many blocks to keep [default 1000000]
  --history-mib N       how many MiB of blocks to keep; their indexes take further room [default 16384]
  --empty-blocks N      how many blocks to ask for after the last transaction, for tools that wait
                        for confirmations [0 to 255; default 5]
  --idle-blocks SECONDS asks for a block when there was none for so long, so that the chain's time
                        goes on; each costs a message on L1 [0 for never; default 0]
  --rpc.allow-unprotected-txs
                        takes transactions without a chain id, which anybody can copy from another
                        chain; keyless deployments need it [default off]
";

pub struct Flags {
    pub sequencer: String,
    /// The value of the header `Authorization`.
    pub authorization: Option<HeaderValue>,
    pub listen: SocketAddr,
    pub proxies: Proxies,
    pub data: PathBuf,
    pub peers: Vec<String>,
    pub history_blocks: u64,
    pub history_bytes: u64,
    pub empty_blocks: u8,
    pub idle_seconds: u32,
    pub allows_unprotected: bool,
}

impl Flags {
    /// None for `--help`.
    pub fn parse(mut words: impl Iterator<Item = String>) -> Result<Option<Self>, String> {
        let mut flags = Self {
            sequencer: "http://127.0.0.1:8080".into(),
            authorization: None,
            listen: ([127, 0, 0, 1], 8545).into(),
            proxies: Proxies::default(),
            data: "evm-gateway".into(),
            peers: vec![],
            history_blocks: 1_000_000,
            history_bytes: 16 << 30,
            empty_blocks: 5,
            idle_seconds: 0,
            allows_unprotected: false,
        };
        while let Some(flag) = words.next() {
            if flag == "--rpc.allow-unprotected-txs" {
                flags.allows_unprotected = true;
                continue;
            }
            let word = words.next();
            match flag.as_str() {
                "--help" => return Ok(None),
                "--sequencer" => flags.sequencer = url(&flag, word)?,
                "--peer" => flags.peers.push(url(&flag, word)?),
                "--token-file" => flags.authorization = Some(bearer(value(&flag, word, "a file")?)?),
                "--listen" => flags.listen = value(&flag, word, "an address such as 127.0.0.1:8545")?,
                "--trusted-proxy" => flags.proxies = value(&flag, word, "a list such as 127.0.0.1,10.0.0.0/8")?,
                "--data" => flags.data = value(&flag, word, "a directory")?,
                "--history-blocks" => flags.history_blocks = value::<NonZeroU64>(&flag, word, "1 or more")?.get(),
                "--history-mib" => flags.history_bytes = value::<u64>(&flag, word, "a number")?.saturating_mul(1 << 20),
                "--empty-blocks" => flags.empty_blocks = value(&flag, word, "0 to 255")?,
                "--idle-blocks" => flags.idle_seconds = value(&flag, word, "a whole number of seconds")?,
                _ => return Err(format!("{flag}: unknown flag, expected one that --help lists")),
            }
        }
        Ok(Some(flags))
    }
}

fn url(flag: &str, word: Option<String>) -> Result<String, String> {
    let url: String = value(flag, word, "a URL")?;
    if !url.parse::<hyper::Uri>().is_ok_and(|url| url.scheme_str() == Some("http")) {
        return Err(format!("{flag}: got {url:?}, expected http://HOST:PORT"));
    }
    Ok(url)
}

fn bearer(file: String) -> Result<HeaderValue, String> {
    let text = std::fs::read_to_string(&file).map_err(|error| format!("--token-file {file}: {error}"))?;
    let header = match text.split_whitespace().collect::<Vec<_>>()[..] {
        [token] => HeaderValue::try_from(format!("Bearer {token}")).ok(),
        _ => None,
    };
    header.ok_or(format!("--token-file {file}: expected one token and nothing else"))
}

fn value<T: FromStr>(flag: &str, word: Option<String>, expected: &str) -> Result<T, String> {
    let word = word.ok_or(format!("{flag}: no value, expected {expected}"))?;
    word.parse().map_err(|_| format!("{flag}: got {word:?}, expected {expected}"))
}
