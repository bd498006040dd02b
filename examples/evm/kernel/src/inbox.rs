//! Parses the messages of Tezos' inbox. The rollup's type is `or (pair bytes (ticket unit)) bytes`.

use crate::host::Host;
use crate::micheline::{self, Reader};
use alloy_primitives::{Address, B256};
use evm_chain::config::Config;
use evm_chain::message::Message;
use evm_chain::settings::Settings;

const INTERNAL: u8 = 0;
const EXTERNAL: u8 = 1;
const TRANSFER: u8 = 0;
const LEVEL_INFO: u8 = 3;

/// A transfer ends with its sender, the account that signed the operation, and the rollup.
const ROUTE_BYTES: usize = 20 + 21 + 20;

pub enum Input<'a> {
    /// The level's time, in seconds. It comes before all transfers and external messages.
    Time(u64),
    Deposit {
        receiver: Address,
        mutez: u64,
    },
    /// The hash of the new kernel's root page.
    Upgrade(&'a [u8; 33]),
    CancelUpgrade,
    Settings(Settings),
    External(Message<'a>),
    Other,
}

pub fn parse<'a>(host: &impl Host, config: &Config, message: &'a [u8]) -> Result<Input<'a>, &'static str> {
    match message {
        [EXTERNAL, external @ ..] => Ok(Input::External(Message::parse(external))),
        [INTERNAL, LEVEL_INFO, info @ ..] => {
            let seconds = i64::from_be_bytes(*info.first_chunk().ok_or("the level has no time")?);
            Ok(Input::Time(seconds.try_into().unwrap_or(0)))
        }
        // All rollups share one inbox.
        [INTERNAL, TRANSFER, transfer @ ..] if transfer.ends_with(&host.rollup_address()) => {
            let (parameter, route) = transfer.split_last_chunk::<ROUTE_BYTES>().ok_or("the transfer is too short")?;
            parse_transfer(config, &route[..20], Reader::new(parameter))
        }
        _ => Ok(Input::Other),
    }
}

fn parse_transfer<'a>(config: &Config, sender: &[u8], mut parameter: Reader<'a>) -> Result<Input<'a>, &'static str> {
    if parameter.accept(micheline::RIGHT) {
        if config.admin.is_none_or(|admin| admin.as_slice() != sender) {
            return Err("only the admin may upgrade, or change the settings");
        }
        return match parameter.bytes()? {
            [] => Ok(Input::CancelUpgrade),
            word if word.len() == 32 => Ok(Input::Settings(Settings::from_word(B256::from_slice(word)))),
            root => {
                root.try_into().map(Input::Upgrade).map_err(|_| "expected a root of 33 bytes, settings of 32, or none")
            }
        };
    }
    parameter.expect(micheline::LEFT)?;
    parameter.expect(micheline::PAIR)?;
    let receiver = parameter.bytes()?.try_into().map_err(|_| "a receiver has 20 bytes")?;
    let mutez = parameter.ticket(&config.ticketer.ok_or("this rollup has no bridge")?)?;
    Ok(Input::Deposit { receiver, mutez })
}
