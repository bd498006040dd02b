//! Installs the kernel that the admin has announced, once users have had a notice and L1 has paid their exits.
//!
//! **Invariant: an exit that is forced during the notice has left the queue, and L1 has let its message expire, before
//! the new kernel starts. The notice was whole, and ended less than `LAPSE_SECONDS + COMMITTEE_SECONDS` ago.**
//!
//! The kernel knows its queue, so it waits for that. It cannot see L1 cement or execute a message, so it waits for the
//! time after which L1 no longer would. Each period begins at `clock::latest`, and ends by the level's time.
//!
//! A level's time proves that it is at least so late. But a committee can give transactions any earlier date, so only a
//! transfer from L1 proves that it is not much later. So each period begins at a transfer, and so does the kernel.

use crate::host::Host;
use crate::{clock, outbox};
use evm_chain::config::{NOTICE_SECONDS, number};
use evm_chain::storage::UPGRADE_PATH;

/// The end of the queue after the notice, and then also the time of the installation.
const EXITS_PATH: &str = "/evm/upgrade_exits";

const DAY: u64 = 24 * 3600;

/// A committee can keep a message of L1 from the kernel for twice the bridge's timeout, which is at most 42 hours. It
/// can also set the time an hour ahead.
const COMMITTEE_SECONDS: u64 = 4 * DAY;

/// L1 cements an outbox message after 14 days, and executes it for 10.5 more.
const MESSAGE_SECONDS: u64 = 25 * DAY;

/// From the end of the notice. Nothing extends it.
const LAPSE_SECONDS: u64 = 42 * DAY;

struct Periods {
    notice: u64,
    /// From the end of the notice until the kernel has read all that was forced during it.
    reading: u64,
    /// From the last awaited message until the installation.
    paying: u64,
    needs_transfer: bool,
}

/// A notice below a day is for tests, in which nobody waits for a committee or for L1.
fn periods(host: &impl Host) -> Result<Periods, String> {
    let notice = number("upgrade_notice", host.read("/evm/config/upgrade_notice"))?.unwrap_or(NOTICE_SECONDS);
    let (reading, paying) =
        if notice < DAY { (0, notice) } else { (COMMITTEE_SECONDS, COMMITTEE_SECONDS + MESSAGE_SECONDS) };
    Ok(Periods { notice, reading, paying, needs_transfer: notice >= DAY })
}

/// It replaces an earlier announcement, and begins a whole notice.
pub fn announce(host: &impl Host, root: &[u8; 33], now: u64) -> Result<(), String> {
    let end = clock::latest(host, now).saturating_add(periods(host)?.notice);
    host.delete(EXITS_PATH);
    host.write(UPGRADE_PATH, 0, &[&root[..], &end.to_be_bytes()].concat());
    Ok(())
}

pub fn cancel(host: &impl Host) {
    host.delete(UPGRADE_PATH);
    host.delete(EXITS_PATH);
}

/// A number of `EXITS_PATH`, which the first call stores.
fn remembered(host: &impl Host, offset: usize, first_value: impl FnOnce() -> u64) -> u64 {
    let record = host.read(EXITS_PATH).unwrap_or_default();
    if let Some(stored) = record.get(offset..).and_then(<[u8]>::first_chunk) {
        return u64::from_be_bytes(*stored);
    }
    let value = first_value();
    host.write(EXITS_PATH, offset, &value.to_be_bytes());
    value
}

#[derive(PartialEq)]
pub enum Moment {
    StartOfLevel,
    AfterTransfer,
}

/// Call it at each such moment, with the level's time.
pub fn advance(host: &impl Host, now: u64, moment: Moment) -> Result<(), String> {
    let Some(announced) = host.read(UPGRADE_PATH) else { return Ok(()) };
    let (root, end) = announced.split_first_chunk().ok_or("the announcement is too short")?;
    let end = u64::from_be_bytes(end.try_into().map_err(|_| "the announcement has no time")?);
    let Periods { reading, paying, needs_transfer, .. } = periods(host)?;
    if now < end.saturating_add(reading) {
        return Ok(());
    }
    let latest = clock::latest(host, now);
    if latest >= end.saturating_add(LAPSE_SECONDS) {
        cancel(host);
        return Err("the announced kernel has lapsed".into());
    }
    // Later withdrawals cannot prolong the wait.
    let queue = outbox::read_queue(host);
    if queue.first < remembered(host, 0, || queue.end) || (needs_transfer && moment != Moment::AfterTransfer) {
        return Ok(());
    }
    if now < remembered(host, 8, || latest + paying) {
        return Ok(());
    }
    // An installation that stops the run must not stop every later one.
    cancel(host);
    Ok(host.install_kernel(root)?)
}
