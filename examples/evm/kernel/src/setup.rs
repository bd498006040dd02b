//! What a setup file may write. A chain starts with nothing that deposits do not back.

use crate::host::Host;
use evm_chain::config::{Config, Contract};

/// `dsn kernel wrap` checks a setup file by these rules (docs/reference/wrapping.md).
#[cfg(target_arch = "wasm32")]
#[unsafe(link_section = "dsn.setup")]
#[used]
static RULES: [u8; include_bytes!("setup.rules").len()] = *include_bytes!("setup.rules");

/// With this value a test chain can have first balances.
pub const UNBACKED_PATH: &str = "/evm/config/unbacked";

/// The ticketer of setup.yaml. No contract on Tezos has this hash, so its chain can never get a real deposit.
const SIMULATED_TICKETER: Contract = Contract::repeat_byte(0xaa);

/// Only a block writes below these.
const STATE: [&str; 5] = ["/evm/accounts", "/evm/slots", "/evm/code", "/evm/hashes", "/evm/outbox"];

/// Call it while the chain has only block 0.
pub fn check(host: &impl Host, config: &Config) -> Result<(), String> {
    if host.has(UNBACKED_PATH) {
        let is_simulated = config.ticketer.is_none_or(|ticketer| ticketer == SIMULATED_TICKETER);
        return is_simulated.then_some(()).ok_or_else(|| format!("{UNBACKED_PATH}: not with a real bridge"));
    }
    match STATE.iter().find(|path| host.has(path)) {
        Some(path) => Err(format!("{path}: the setup has written it, and no deposit backs that")),
        None => Ok(()),
    }
}
