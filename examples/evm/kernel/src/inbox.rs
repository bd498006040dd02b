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

/// A transfer has its parameter, its sender, the account that signed the operation, and the rollup. L1 can add kinds of
/// account, so nothing depends on the signer's kind or length.
const SENDER_BYTES: usize = 20;

pub enum Input<'a> {
    /// The level's time, in seconds. It comes before all transfers and external messages.
    Time(u64),
    Deposit {
        receiver: Address,
        mutez: u64,
        /// The tag of the signer's kind of account, if a hash of 20 bytes follows it.
        signer_tag: Option<u8>,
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
        _ => own_transfer(host, message).map_or(Ok(Input::Other), |bytes| parse_transfer(config, Reader::new(bytes))),
    }
}

/// All rollups share one inbox.
pub fn own_transfer<'a>(host: &impl Host, message: &'a [u8]) -> Option<&'a [u8]> {
    message.strip_prefix(&[INTERNAL, TRANSFER])?.strip_suffix(&host.rollup_address())
}

fn parse_transfer<'a>(config: &Config, mut transfer: Reader<'a>) -> Result<Input<'a>, &'static str> {
    if transfer.accept(micheline::RIGHT) {
        let order = transfer.bytes()?;
        if config.admin.is_none_or(|admin| !transfer.rest().starts_with(admin.as_slice())) {
            return Err("only the admin may upgrade, or change the settings");
        }
        return match order {
            [] => Ok(Input::CancelUpgrade),
            // Like every transfer, it lets an upgrade go on.
            [0] => Ok(Input::Other),
            word if word.len() == 32 => Ok(Input::Settings(Settings::from_word(B256::from_slice(word)))),
            root => {
                root.try_into().map(Input::Upgrade).map_err(|_| "expected a root of 33 bytes, settings of 32, or none")
            }
        };
    }
    transfer.expect(micheline::LEFT)?;
    transfer.expect(micheline::PAIR)?;
    let receiver = transfer.bytes()?.try_into().map_err(|_| "a receiver has 20 bytes")?;
    let mutez = transfer.ticket(&config.ticketer.ok_or("this rollup has no bridge")?)?;
    let signer_tag = match transfer.rest().get(SENDER_BYTES..) {
        Some([tag, hash @ ..]) if hash.len() == 20 => Some(*tag),
        _ => None,
    };
    Ok(Input::Deposit { receiver, mutez, signer_tag })
}
