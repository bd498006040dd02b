//! The command line.

use crate::endpoint::{Authorities, Endpoint};
use crate::history::Limits;
use crate::server::{Proxies, Subnets};
use clap::Parser;
use clap::error::{ContextKind, ErrorKind};
use hyper::header::HeaderValue;
use std::error::Error as _;
use std::net::SocketAddr;
use std::num::NonZeroU64;
use std::path::PathBuf;
use std::str::FromStr;

const IDLE_SECONDS: u32 = 60;

/// Serves Ethereum's JSON-RPC, over HTTP and WebSocket, for the EVM example's rollup.
#[derive(Parser)]
#[command(name = "evm-gateway", args_override_self = true, next_line_help = true)]
pub struct Flags {
    /// A DSN sequencer or observer
    #[arg(long, alias = "sequencer", value_name = "URL", value_parser = url)]
    #[arg(default_value = "http://127.0.0.1:8080")]
    sequencer_url: String,

    /// Has the bearer token to send to it
    #[arg(long, value_name = "FILE", value_parser = bearer, allow_hyphen_values = true)]
    sequencer_token_file: Option<HeaderValue>,

    /// PEM file of the certificate authorities to trust for https [default: the system's]
    #[arg(long, value_name = "FILE")]
    tls_ca: Option<PathBuf>,

    /// Where to serve; port 0 picks a free one
    #[arg(long, alias = "listen", value_name = "ADDRESS", default_value = "127.0.0.1:8545")]
    #[arg(value_parser = expect::<SocketAddr>("an address such as 127.0.0.1:8545"))]
    pub http_listen: SocketAddr,

    /// Addresses or subnets, such as 127.0.0.1,10.0.0.0/8, whose X-Forwarded-For names the client
    #[arg(long, value_name = "LIST", value_parser = expect::<Subnets>("a list such as 127.0.0.1,10.0.0.0/8"))]
    trusted_proxy: Option<Subnets>,

    /// Subnets that hold only proxies; they are trusted, and skipped in X-Forwarded-For
    #[arg(long, value_name = "LIST", value_parser = only_proxies)]
    skip_proxy: Option<Subnets>,

    /// For the history of blocks and the pool; created if missing
    #[arg(long, alias = "data", value_name = "DIRECTORY", default_value = "evm-gateway")]
    #[arg(allow_hyphen_values = true, value_parser = expect::<PathBuf>("a directory"))]
    pub data_dir: PathBuf,

    /// Another gateway, from which to copy blocks that this one lacks; may be repeated
    #[arg(long, value_name = "URL", value_parser = url)]
    peer: Vec<String>,

    /// A rollup node that keeps earlier states, from which to copy blocks that the gateway lacks
    #[arg(long, value_name = "URL", value_parser = url)]
    rollup_node_url: Option<String>,

    /// Deletes the oldest blocks beyond so many [default: keeps all]
    #[arg(long, value_name = "N", value_parser = expect::<NonZeroU64>("1 or more"))]
    history_blocks: Option<NonZeroU64>,

    /// Deletes the oldest blocks beyond so many MiB, without their indexes [default: keeps all]
    #[arg(long, value_name = "N", value_parser = expect::<u64>("a number"))]
    history_mib: Option<u64>,

    /// Follows any chain of the sequencer, and deletes the blocks that it contradicts, even finalized ones
    #[arg(long)]
    delete_contradicted_blocks: bool,

    /// How many blocks to ask for after the last transaction, for tools that wait for confirmations; the operator
    /// pays L1 for each [0 to 255; default: none]
    #[arg(long, value_name = "N", value_parser = expect::<u8>("0 to 255"))]
    pub empty_blocks: Option<u8>,

    /// Asks for a block when there was none for so long, so that the chain's time goes on; the operator pays L1 for
    /// each [0 for never; default: 60, or 0 with --empty-blocks 0]
    #[arg(long, value_name = "SECONDS", value_parser = expect::<u32>("a whole number of seconds"))]
    idle_blocks: Option<u32>,

    /// Takes transactions without a chain id, which anybody can copy from another chain; keyless deployments need it
    #[arg(long = "rpc.allow-unprotected-txs")]
    pub allows_unprotected: bool,

    /// Only on `dsn dev`: serves evm_snapshot and the other methods for tests, by running PROGRAM with the arguments
    /// `advance DURATION`, `rewind PREBLOCK` or `fund`; implies --delete-contradicted-blocks
    #[arg(long, value_name = "PROGRAM", value_parser = expect::<PathBuf>("a program"))]
    pub dev_command: Option<PathBuf>,
}

/// The servers that the flags name.
pub struct Endpoints {
    pub sequencer: Endpoint,
    pub peers: Vec<Endpoint>,
    pub rollup_node: Option<Endpoint>,
}

impl Flags {
    pub fn limits(&self) -> Limits {
        Limits {
            blocks: self.history_blocks.map_or(u64::MAX, NonZeroU64::get),
            bytes: self.history_mib.map_or(u64::MAX, |mib| mib.saturating_mul(1 << 20)),
            may_replace_finalized: self.delete_contradicted_blocks || self.dev_command.is_some(),
        }
    }

    pub fn proxies(&self) -> Proxies {
        Proxies {
            trusted: self.trusted_proxy.clone().unwrap_or_default(),
            skipped: self.skip_proxy.clone().unwrap_or_default(),
        }
    }

    /// `--empty-blocks 0` alone asks for no block at all on an idle chain.
    pub fn idle_seconds(&self) -> u32 {
        self.idle_blocks.unwrap_or(if self.empty_blocks == Some(0) { 0 } else { IDLE_SECONDS })
    }

    pub fn endpoints(&self) -> Result<Endpoints, String> {
        let mut urls = self.peer.iter().chain(&self.rollup_node_url).chain([&self.sequencer_url]);
        let authorities = match &self.tls_ca {
            Some(file) => Authorities::load(Some(file)).map_err(|why| format!("--tls-ca {}: {why}", file.display()))?,
            None if urls.any(|url| scheme(url).as_deref() == Some("https")) => {
                Authorities::load(None).map_err(|_| "the system has no certificate authorities; expected --tls-ca")?
            }
            None => Authorities::default(),
        };
        let other = |url: &String| Endpoint::new(url, url, None, &authorities);
        Ok(Endpoints {
            sequencer: Endpoint::new("sequencer", &self.sequencer_url, self.sequencer_token_file.clone(), &authorities),
            peers: self.peer.iter().map(other).collect(),
            rollup_node: self.rollup_node_url.as_ref().map(other),
        })
    }
}

/// clap's own message takes several lines.
pub fn one_line(error: &clap::Error) -> String {
    let flag = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
    let flag = flag.split(' ').next().unwrap_or_default();
    match (error.kind(), error.source()) {
        (_, Some(reason)) => format!("{flag}: {reason}"),
        (ErrorKind::UnknownArgument, _) => format!("{flag}: unknown flag, expected one that --help lists"),
        (ErrorKind::InvalidValue, _) => format!("{flag}: no value, expected one as --help describes"),
        _ => error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ").into(),
    }
}

fn expect<T: FromStr>(expected: &'static str) -> impl Fn(&str) -> Result<T, String> + Clone {
    move |word| word.parse().map_err(|_| format!("got {word:?}, expected {expected}"))
}

fn only_proxies(word: &str) -> Result<Subnets, String> {
    let subnets = word.parse().ok().filter(|subnets: &Subnets| !subnets.has_everybody());
    subnets.ok_or(format!("got {word:?}, expected subnets that hold only proxies"))
}

fn scheme(url: &str) -> Option<String> {
    url.parse::<hyper::Uri>().ok()?.scheme_str().map(String::from)
}

fn url(word: &str) -> Result<String, String> {
    match scheme(word).as_deref() {
        Some("http" | "https") => Ok(word.into()),
        _ => Err(format!("got {word:?}, expected http://HOST:PORT or https://HOST:PORT")),
    }
}

fn bearer(file: &str) -> Result<HeaderValue, String> {
    let text = std::fs::read_to_string(file).map_err(|error| format!("{file}: {error}"))?;
    let header = match text.split_whitespace().collect::<Vec<_>>()[..] {
        [token] => HeaderValue::try_from(format!("Bearer {token}")).ok(),
        _ => None,
    };
    header.ok_or(format!("{file}: expected one token and nothing else"))
}
