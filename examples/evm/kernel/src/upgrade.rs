//! Installs the kernel that the admin has announced, once users have had the time to withdraw.

use crate::host::Host;
use evm_chain::config::number;
use evm_chain::storage::UPGRADE_PATH;

/// An exit takes about 15 days: 12 hours until L1 forces it, and two weeks until L1 has cemented its outbox message.
/// The committee can also hide the announcement from the chain for 12 hours. That leaves users at least seven days.
const NOTICE_SECONDS: u64 = 23 * 24 * 3600;

/// It replaces an earlier announcement, and begins a whole notice.
pub fn announce(host: &impl Host, root: &[u8; 33], now: u64) -> Result<(), String> {
    let notice = number("upgrade_notice", host.read("/evm/config/upgrade_notice"))?.unwrap_or(NOTICE_SECONDS);
    host.write(UPGRADE_PATH, 0, &[&root[..], &now.saturating_add(notice).to_be_bytes()].concat());
    Ok(())
}

pub fn cancel(host: &impl Host) {
    host.delete(UPGRADE_PATH);
}

pub fn install_if_due(host: &impl Host, now: u64) -> Result<(), &'static str> {
    let Some(announced) = host.read(UPGRADE_PATH) else { return Ok(()) };
    let (root, due) = announced.split_first_chunk().ok_or("the announcement is too short")?;
    if now < u64::from_be_bytes(due.try_into().map_err(|_| "the announcement has no time")?) {
        return Ok(());
    }
    // An installation that stops the run must not stop every later one.
    cancel(host);
    host.install_kernel(root)
}
