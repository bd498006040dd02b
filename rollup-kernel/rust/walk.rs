//! `Migration::for_rows`. A *walk* is one line of source that goes through one table.
//!
//! A small test finishes every walk in its first call, one after the other. The invariant: on a state of any size, a migration
//! gives each walk the rows that it would get in that one call, once each, or it fails with a reason. If it gives them, it does
//! not fail. `tests/application/migration_model.rs.in` checks both halves, and `docs/reference/migration-checks.md` has the exceptions.
//!
//! So each walk has its own position, and waits while an earlier one of the same call is unfinished. A finished one gives no more
//! rows. But where each call has only one walk, it continues after its last key as in release 0.3.0. Another line continues it only
//! while it is unfinished. The cursor has that key, and an application that changes it there moves the walk.
use crate::migration::Migration;
use crate::table::{Record, Table, NAME_BYTES_MAX};
use crate::walk_loss::{GROWN, REMOVED, REPLACED};
use crate::walk_records::{blank, exists, identify, load, require, store, Conversion, Id, TableUse, Walk, CONVERSION_KEY};
use crate::writes;
use core::ops::Bound::{Excluded, Unbounded};
use core::panic::Location;

/// Four times what the default step limit lets a call convert.
const WHOLE_TABLE_ROWS: usize = 10_000;

const TWICE: &str = "one line walks it twice; call for_rows from a line for each pass";
const TURNS: &str = "two lines take turns in one walk; call for_rows in the same order each time";
const CURSOR: &str = "for_rows needs the start of cursor for its key; clear it, or use its end";
const LATE_MOVE: &str = "move the rows to it before the first for_rows of any table";
const FED: &str = "it got more rows after for_rows returned true; add them all before the first for_rows";

/// One use of `for_rows`.
struct Step {
    id: Id,
    call: u32,
    walk: Walk,
    conversion: Conversion,
}

impl Step {
    fn open<K: Record, V: Record>(id: Id, migration: &Migration, rows: usize) -> Step {
        let is_fed = writes::take().to_table;
        let (call, mut walk, mut conversion): (u32, Walk, Conversion) = (migration.call + 1, load(&id), load(CONVERSION_KEY));

        if conversion.from != migration.from {
            conversion = Conversion { from: migration.from, ..blank() };
        }
        if is_fed {
            conversion.fed_in = call;
        }
        if conversion.passed_in == call || (conversion.ran_in == call && conversion.id != id) {
            conversion.joined_in = call;
        }
        if !exists(&id) {
            walk.older = core::mem::replace(&mut conversion.newest, id);
            walk.is_fed = conversion.fed_in == call;
        }
        walk = Walk { key_bytes: K::BYTES as u8, value_bytes: V::BYTES as u8, is_whole: rows >= WHOLE_TABLE_ROWS, ..walk };
        let mut step = Step { id, call, walk, conversion };

        // In call 0, release 0.3.0 always began at the first row.
        if walk.is_whole && call == 1 && walk.done_in == call {
            step.restart();
        }
        step
    }

    fn close(&self) -> bool {
        store(&self.id, &self.walk);
        store(CONVERSION_KEY, &self.conversion);
        writes::take();
        self.walk.done_in == self.call
    }

    fn restart(&mut self) {
        let Walk { key_bytes, value_bytes, has_begun, is_whole, is_shared, is_fed, older, .. } = self.walk;
        self.walk = Walk { key_bytes, value_bytes, has_begun, is_whole, is_shared, is_fed, older, ..blank() };
    }

    fn table_use(&self) -> TableUse {
        load(&self.id[..NAME_BYTES_MAX])
    }

    fn is_alone(&self) -> bool {
        self.conversion.joined_in < self.call
    }

    /// Behind `&&`, a move under `if call == 0` never happens once the walk before it takes two calls, and nothing shows that.
    /// Any other move happens again once this walk takes two. An application that has changed the cursor keeps its own phases.
    fn refuse_late_move(&self, cursor: &[u8; 64]) {
        let last = &self.conversion;

        if self.call == 1 && last.may_pause && *cursor == last.cursor && load::<Walk>(&last.id).has_key {
            require(!self.table_use().is_moved_late, &self.id, LATE_MOVE);
            require(last.refilled[0] == 0, &last.refilled, REPLACED);
        }
    }

    /// Whether this line continues the last walk. Call 0 often has a branch of its own, and a batch's size may depend on the call.
    /// After a finished walk, a new line begins a second pass. Neither writes nor the callback's type show that it was not meant to.
    fn continues(&self, last: &Walk, cursor: &[u8; 64]) -> bool {
        let conversion = &self.conversion;
        let is_next = conversion.id[..NAME_BYTES_MAX] == self.id[..NAME_BYTES_MAX] && conversion.ran_in < self.call;

        if self.walk.is_replaced {
            let is_open = last.done_in == 0 || conversion.is_overwritten(cursor);
            require(is_next && self.is_alone() && last.is_shared && is_open, &self.id, TURNS);
            return true;
        }
        is_next && last.done_in == 0 && !self.walk.has_begun && !self.walk.has_rows_left
    }

    /// For a finished walk that did not run last. Rows that later walks have added to its table are not for it.
    fn pass(&mut self, has_rows: bool) {
        require(self.walk.done_in < self.call || !has_rows, &self.id, TWICE);
        let is_fed = self.walk.is_fed && self.conversion.fed_in == self.call && !self.walk.is_detached;
        require(!(is_fed && !self.walk.has_late_rows && self.walk.has_rows_above(&self.id)), &self.id, FED);

        self.walk.done_in = self.call;
        self.conversion = Conversion { passed_in: self.call, has_repeated: true, ..self.conversion };
    }

    /// For a walk that did not run last. False if it gives no rows in this call.
    fn take_turn(&mut self, cursor: &[u8; 64], has_rows: bool) -> bool {
        let (last, last_walk) = (self.conversion, load::<Walk>(&self.conversion.id));

        if self.continues(&last_walk, cursor) {
            let Walk { key_bytes, value_bytes, is_whole, older, .. } = self.walk;
            self.walk = Walk { key_bytes, value_bytes, is_whole, is_shared: true, older, ..last_walk };
            store(&last.id, &Walk { is_replaced: true, is_detached: true, ..last_walk });
            return true;
        }
        if self.walk.done_in > 0 {
            // An application that clears the cursor after each walk may come back to a table.
            let is_cleared = self.walk.is_cleared && cursor[..self.walk.key_bytes.into()].iter().all(|byte| *byte == 0);

            if !(is_cleared && last_walk.done_in > 0 && last.joined_in == 0) {
                self.pass(has_rows);
                return false;
            }
            self.restart();
        }
        let must_wait = last.ran_in == self.call && last_walk.done_in == 0;
        if must_wait {
            self.walk = Walk { has_rows_left: has_rows, is_detached: false, ..self.walk };
        } else if last.is_overwritten(cursor) {
            store(&last.id, &Walk { is_detached: true, is_cleared: true, ..last_walk });
            self.conversion.has_lost_rows = false;
        }
        require(!self.conversion.has_lost_rows, &last.id, REMOVED);
        require(has_rows || self.walk.has_begun || !self.table_use().is_dropped_early, &self.id, REMOVED);
        !must_wait
    }

    /// If the application has put a key into the cursor, the walk continues after it. Zeros restart the walk.
    fn follow_cursor(&mut self, cursor: &[u8; 64], key_bytes: usize) {
        let key = &cursor[..key_bytes];

        if *key != self.conversion.cursor[..key_bytes] {
            if key.iter().all(|byte| *byte == 0) {
                self.restart();
            } else if self.call == 1 && !self.walk.has_begun {
                // No walk has given the application a key yet, so these bytes are its own data.
                self.walk.has_overwritten_cursor = true;
            } else {
                require(!self.walk.has_overwritten_cursor, &self.id, CURSOR);
                self.walk = Walk { key: *cursor, has_key: true, done_in: 0, ..self.walk };
            }
            self.conversion.cursor[..key_bytes].copy_from_slice(key);
            self.conversion.has_lost_rows = false;
        } else if !self.walk.has_key && self.table_use().is_moved_late {
            // The table was empty before the move, so the cursor had no key to clear.
            self.walk.done_in = 0;
        }
        for (written, _) in self.conversion.cursor.iter_mut().zip(cursor).filter(|(_, byte)| **byte == 0) {
            *written = 0;
        }
        require(!self.conversion.has_lost_rows, &self.id, REMOVED);
    }

    /// For a finished walk that ran last. False if its table has no new rows above its key.
    fn resume<K: Record, V: Record>(&mut self, table: &Table<K, V>) -> bool {
        let has_rows_below = self.walk.has_key && table.range(..=K::read(&self.walk.key)).next().is_some();

        require(self.walk.done_in < self.call || !has_rows_below, &self.id, TWICE);
        self.conversion.has_repeated = true;
        if !self.walk.has_rows_above(&self.id) {
            self.walk.done_in = self.call;
            return false;
        }
        // Of a table that has taken the place of its own, it would get only a part.
        let is_other_table = self.walk.is_detached && self.table_use().is_moved_late;
        require(self.is_alone() && !(is_other_table && has_rows_below), &self.id, GROWN);
        self.walk.got_late_rows |= self.walk.has_late_rows;
        true
    }

    fn give_rows<K: Record, V: Record>(&mut self, cursor: &mut [u8; 64], table: &Table<K, V>, rows: usize, convert: &mut dyn FnMut(K, V)) {
        let walk = &mut self.walk;
        let mut remaining = table.range((if walk.has_key { Excluded(K::read(&walk.key)) } else { Unbounded }, Unbounded));
        let mut count = 0;

        for (key, value) in remaining.by_ref().take(rows) {
            for bytes in [&mut *cursor, &mut self.conversion.cursor, &mut walk.key] {
                key.write(bytes);
            }
            if walk.got_late_rows && !walk.has_changed_late_rows {
                writes::count_only_changes();
            }
            convert(key, value);
            let wrote = writes::take();
            walk.has_written |= wrote.any;
            walk.has_changed_late_rows |= walk.got_late_rows && wrote.any;
            walk.has_key = true;
            count += 1;
        }
        // Its table was removed after a full last batch, so it had ended already.
        self.conversion.has_repeated |= walk.is_detached && walk.has_key && count == 0;
        walk.given += count as u64;
        let is_done = count < rows;
        walk.done_in = if is_done { self.call } else { 0 };
        walk.has_rows_left = !is_done && remaining.next().is_some();
        *walk = Walk { has_begun: true, is_detached: false, has_late_rows: false, ..*walk };
    }
}

pub(crate) fn for_rows<K: Record, V: Record>(
    migration: &mut Migration,
    place: &Location,
    table: &Table<K, V>,
    rows: usize,
    convert: &mut dyn FnMut(K, V),
) -> bool {
    let mut step = Step::open::<K, V>(identify(table.name(), migration.from, place), migration, rows);

    if step.conversion.id != step.id {
        step.refuse_late_move(&migration.cursor);
        if !step.take_turn(&migration.cursor, table.count() > 0) {
            return step.close();
        }
    }
    step.follow_cursor(&migration.cursor, K::BYTES);
    if step.walk.done_in == 0 || step.resume(table) {
        step.give_rows(&mut migration.cursor, table, rows, convert);
    }
    let may_pause = step.conversion.may_pause || !step.walk.is_whole;
    step.conversion = Conversion { id: step.id, ran_in: step.call, may_pause, ..step.conversion };
    step.close()
}
