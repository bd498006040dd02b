//! How far `dsn advance` has put the network's time ahead of this machine's.

use crate::prices;
use std::ops::RangeInclusive;
use std::sync::{Mutex, MutexGuard};

/// In milliseconds. The sequencer reads its clock at an unknown moment of a request, so only bounds are known.
#[derive(Clone, Copy, Default)]
pub struct Ahead {
    least: u64,
    most: u64,
}

impl Ahead {
    /// Takes the network's time, and this machine's during the request.
    pub fn of(time: u64, request: RangeInclusive<u64>) -> Self {
        // Each clock is rounded down.
        Self { least: time.saturating_sub(request.end() + 1), most: (time + 1).saturating_sub(*request.start()) }
    }
}

#[derive(Default)]
pub struct Clock(Mutex<Ahead>);

impl Clock {
    fn lock(&self) -> MutexGuard<'_, Ahead> {
        self.0.lock().expect("no task panics while it has the clock")
    }

    /// Never later than the network's time.
    pub fn milliseconds(&self) -> u64 {
        prices::machine_milliseconds() + self.lock().least
    }

    /// Rounded to the nearest.
    pub fn seconds_ahead(&self) -> u64 {
        (self.lock().least + 500) / 1000
    }

    /// Whether the time has jumped forward. A slow request does not look like that.
    pub fn is_passed_by(&self, new: Ahead) -> bool {
        new.least > self.lock().most
    }

    pub fn set(&self, new: Ahead) {
        let mut known = self.lock();
        let both = Ahead { least: known.least.max(new.least), most: known.most.min(new.most) };
        *known = if both.least <= both.most { both } else { new };
    }
}
