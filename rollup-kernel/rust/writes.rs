//! Whether the application has written since it was last asked. A migration uses this to tell a callback that converts rows from
//! one that only reads them.
use core::sync::atomic::{AtomicBool, Ordering::Relaxed};

static TO_TABLE: AtomicBool = AtomicBool::new(false);
static TO_STATE: AtomicBool = AtomicBool::new(false);
static COMPARES: AtomicBool = AtomicBool::new(false);

pub(crate) struct Writes {
    pub to_table: bool,
    /// To a table or to a value of the state.
    pub any: bool,
}

pub(crate) fn note_table(is_change: impl FnOnce() -> bool) {
    if !TO_TABLE.load(Relaxed) && (!COMPARES.load(Relaxed) || is_change()) {
        TO_TABLE.store(true, Relaxed)
    }
}

pub(crate) fn note_state() {
    TO_STATE.store(true, Relaxed)
}

/// Until the next `take`, a row that gets the value which it has already is no write. That costs a read.
pub(crate) fn count_only_changes() {
    COMPARES.store(true, Relaxed)
}

pub(crate) fn take() -> Writes {
    let to_table = TO_TABLE.load(Relaxed);
    let any = to_table || TO_STATE.load(Relaxed);

    for flag in [&TO_TABLE, &TO_STATE, &COMPARES] {
        flag.store(false, Relaxed);
    }
    Writes { to_table, any }
}
