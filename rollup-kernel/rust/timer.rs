//! An application asks to be woken at a time, also when nobody sends anything. It needs `TIMER` in its trait.
//!
//! A timer runs once, before every call or deposit that sees its time or a later one. It pays no fee, so charge the call that sets
//! it. `rollup-kernel/application/timers.h` has the rules.
//!
//! **A timer that fails is undone, and never runs again.** It also fails at the step limit, which a loop over a table reaches as
//! the table grows. docs/build/rollup.md#many-rows-in-a-timer says how many rows fit. Handle a bounded number, and set another
//! timer for the rest:
//!
//! ```ignore
//! fn refund_pledges(timer: &Timer, _context: &Context) {
//!     for (backer, pledge) in PLEDGES.iter().take(500) {
//!         PLEDGES.delete(&backer);
//!         credit(&backer.account, pledge.amount);
//!     }
//!     if PLEDGES.count() > 0 {
//!         timer::set(timer.time, timer.data); // it runs in the next pre-block
//!     }
//! }
//! ```
use crate::Bytes;

extern "C" {
    fn dsn_timer_set(time: u64, data: *const u8, len: u32) -> u64;
    fn dsn_timer_cancel(id: u64) -> bool;
}

/// A timer whose time has come.
pub struct Timer<'a> {
    pub id: u64,
    /// For which it was set. The pre-block's timestamp can be much later.
    pub time: u64,
    pub data: &'a [u8],
}

/// Sets a timer for `time`, in ms since 1970, with up to 64 bytes of data. Returns its id, which is never 0 and never used again.
///
/// It fails the callback if 100,000 timers are pending.
#[doc(alias = "dsn_timer_set")]
pub fn set(time: u64, data: &[u8]) -> u64 {
    unsafe { dsn_timer_set(time, data.as_ptr(), data.len() as u32) }
}

/// False if the timer has run, is running, was cancelled or never existed.
#[doc(alias = "dsn_timer_cancel")]
pub fn cancel(id: u64) -> bool {
    unsafe { dsn_timer_cancel(id) }
}

/// `struct dsn_timer`.
#[repr(C)]
pub(crate) struct RawTimer {
    id: u64,
    time: u64,
    data: Bytes,
}

impl RawTimer {
    pub(crate) unsafe fn view(&self) -> Timer<'_> {
        Timer { id: self.id, time: self.time, data: self.data.view() }
    }
}
