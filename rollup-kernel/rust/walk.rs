//! The bookkeeping of `Migration::for_rows`. A *walk* is one line of source that goes through one table.
//!
//! A small test finishes every walk in its first call, one after the other. A large state must get the same result. So each walk
//! has its own position, a finished one gives no more rows, and a walk waits while an earlier one of the same call is unfinished.
//!
//! The records are values of the migration's copy of the state, because the cursor has room for only one key. The cursor still has
//! the last key, and an application that changes it there moves the walk, as in release 0.3.0.
use crate::migration::Migration;
use crate::outcome::fail;
use crate::state;
use crate::table::{Record, Table, NAME_BYTES_MAX};
use core::ops::Bound::{Excluded, Unbounded};
use core::panic::Location;

const STATE_NAME: &str = ".for_rows";

/// A `Walk` has its `Id` as the key, and a `TableUse` the table's name.
const CONVERSION_KEY: &[u8] = &[0];
const RECORD_BYTES_MAX: usize = Conversion::BYTES;

const EARLY: &str = "migrate returned true before for_rows did";
const REMOVED: &str = "it was dropped or moved before for_rows returned true";
const GROWN: &str = "it got more rows after for_rows returned true; do not call that line again";
const REPLACED: &str = "replace it only once, after the last for_rows";

type Name = [u8; NAME_BYTES_MAX];

/// The table's name, and then the layout and the place in the source.
type Id = [u8; NAME_BYTES_MAX + 16];

crate::record! {
    /// Calls count from 1 here, so that 0 means never.
    struct Walk {
        key: [u8; 64],
        has_key: bool,
        has_begun: bool,
        /// It has stopped or is waiting, and its table has rows for it.
        has_rows_left: bool,
        is_replaced: bool,
        /// The last call in which it returned true.
        done_in: u32,
        /// The next in the list of all walks, or zeros.
        older: Id,
    }

    /// What has happened to a table since the first walk of any table.
    struct TableUse {
        is_removed: bool,
        is_moved_late: bool,
    }

    struct Conversion {
        from: u32,
        /// The start of the list of all walks.
        newest: Id,
        /// The walk that ran last. The next two fields are about it.
        id: Id,
        ran_in: u32,
        has_lost_rows: bool,
        has_several_walks: bool,
        /// A finished walk was called again, so the code after it may run again too.
        has_repeated: bool,
        /// The last table that was removed and then got the rows of another, or zeros.
        refilled: Name,
        /// The bytes of the cursor that walks have written, and zeros.
        cursor: [u8; 64],
    }
}

fn load<T: Record>(key: &[u8]) -> T {
    let mut bytes = [0; RECORD_BYTES_MAX];
    state::get(STATE_NAME, key, &mut bytes);
    T::read(&bytes)
}

fn store<T: Record>(key: &[u8], record: &T) {
    let mut bytes = [0; RECORD_BYTES_MAX];
    record.write(&mut bytes);
    state::put(STATE_NAME, key, &bytes[..T::BYTES])
}

fn identify(table: Name, from: u32, place: &Location) -> Id {
    let file = place.file().bytes().fold(0u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    let mut id = [0; NAME_BYTES_MAX + 16];
    id[..NAME_BYTES_MAX].copy_from_slice(&table);
    for (number, bytes) in [from, file, place.line(), place.column()].iter().zip(id[NAME_BYTES_MAX..].chunks_mut(4)) {
        number.write(bytes);
    }
    id
}

/// `id` begins with the table's name.
fn require(condition: bool, id: &[u8], problem: &str) {
    if condition {
        return;
    }
    let name = id[..NAME_BYTES_MAX].iter().take_while(|byte| **byte != 0);
    let text = b"table \"".iter().chain(name).chain(b"\": ").chain(problem.as_bytes());
    let mut reason = [0; 128];
    let len = reason.iter_mut().zip(text).map(|(to, from)| *to = *from).count();
    fail(core::str::from_utf8(&reason[..len]).unwrap_or(problem))
}

/// The walks that have rows left, newest first.
fn unfinished(conversion: &Conversion) -> impl Iterator<Item = Id> {
    let open = |id: Id| (id[0] != 0).then(|| (id, load::<Walk>(&id)));
    core::iter::successors(open(conversion.newest), move |(_, walk)| open(walk.older))
        .filter_map(|(id, walk)| walk.has_rows_left.then_some(id))
}

/// One use of `for_rows`.
struct Step {
    id: Id,
    call: u32,
    walk: Walk,
    conversion: Conversion,
}

impl Step {
    fn open(id: Id, migration: &Migration) -> Step {
        let mut step = Step { id, call: migration.call + 1, walk: load(&id), conversion: load(CONVERSION_KEY) };

        if step.conversion.from != migration.from {
            step.conversion = Conversion { from: migration.from, ..Conversion::read(&[0; RECORD_BYTES_MAX]) };
        }
        if state::size(STATE_NAME, &id) == 0 {
            step.walk.older = core::mem::replace(&mut step.conversion.newest, id);
        }
        require(step.walk.done_in != step.call, &id, "one line walks it twice; call for_rows from a line for each pass");
        require(!step.walk.is_replaced, &id, "two lines take turns in one walk; call for_rows in the same order each time");
        step
    }

    fn close(&self) -> bool {
        store(&self.id, &self.walk);
        store(CONVERSION_KEY, &self.conversion);
        self.walk.done_in == self.call
    }

    /// Behind `&&`, a move under `if call == 0` never happens once the walk before it takes two calls. Any other move happens
    /// again once this walk takes two. An application that has changed the cursor keeps track of its own phases.
    fn refuse_late_move(&self, cursor: &[u8; 64]) {
        let last = &self.conversion;

        if self.call == 1 && last.ran_in == 1 && *cursor == last.cursor && load::<Walk>(&last.id).has_key {
            require(!self.is_moved_late(), &self.id, "move the rows to it before the first for_rows of any table");
            require(last.refilled[0] == 0, &last.refilled, REPLACED);
        }
    }

    fn is_moved_late(&self) -> bool {
        load::<TableUse>(&self.id[..NAME_BYTES_MAX]).is_moved_late
    }

    /// For a walk that did not run last. False if it gives no rows in this call.
    fn take_turn(&mut self, cursor: &[u8; 64], has_rows: bool) -> bool {
        let (last, last_walk) = (self.conversion, load::<Walk>(&self.conversion.id));
        let is_last_open = last.ran_in > 0 && last_walk.done_in == 0;
        let is_new = !self.walk.has_begun && !self.walk.has_rows_left;

        if self.walk.done_in > 0 {
            self.walk.done_in = self.call;
            self.conversion.has_repeated = true;
            return false;
        }
        let must_wait = is_last_open && last.ran_in == self.call;
        if must_wait {
            self.walk.has_rows_left = has_rows;
        } else if is_last_open && is_new && last.id[..NAME_BYTES_MAX] == self.id[..NAME_BYTES_MAX] {
            // Call 0 often has a branch of its own, whose walk another line continues.
            self.walk = Walk { older: self.walk.older, ..last_walk };
            store(&last.id, &Walk { is_replaced: true, has_rows_left: false, ..last_walk });
            return true;
        } else if last.cursor.iter().zip(cursor).any(|(written, byte)| *written != 0 && written != byte) {
            // The application has overwritten the last walk's key, and so has ended that walk itself.
            store(&last.id, &Walk { has_rows_left: false, ..last_walk });
            self.conversion.has_lost_rows = false;
        }
        require(!self.conversion.has_lost_rows, &last.id, REMOVED);
        self.conversion.has_several_walks = last.ran_in > 0;
        !must_wait
    }

    /// If the application has put a key into the cursor, the walk continues after it. Zeros restart the walk.
    fn follow_cursor(&mut self, cursor: &[u8; 64], key_bytes: usize) {
        let key = &cursor[..key_bytes];

        if *key != self.conversion.cursor[..key_bytes] {
            self.walk.has_key = key.iter().any(|byte| *byte != 0);
            let is_left_over = self.walk.has_key && !self.walk.has_begun && self.call == 1;
            require(!is_left_over, &self.id, "for_rows needs the start of cursor for its key; clear it, or use its end");
            self.walk = Walk { key: *cursor, done_in: 0, ..self.walk };
            self.conversion.cursor[..key_bytes].copy_from_slice(key);
        } else if !self.walk.has_key && self.is_moved_late() {
            // The table was empty before the move, so the cursor had no key to clear.
            self.walk.done_in = 0;
        }
        for (written, _) in self.conversion.cursor.iter_mut().zip(cursor).filter(|(_, byte)| **byte == 0) {
            *written = 0;
        }
    }
}

pub(crate) fn for_rows<K: Record, V: Record>(
    migration: &mut Migration,
    place: &Location,
    table: &Table<K, V>,
    rows: usize,
    convert: &mut dyn FnMut(K, V),
) -> bool {
    let mut step = Step::open(identify(table.name(), migration.from, place), migration);

    if step.conversion.id != step.id {
        step.refuse_late_move(&migration.cursor);
        if !step.take_turn(&migration.cursor, table.count() > 0) {
            return step.close();
        }
    }
    step.follow_cursor(&migration.cursor, K::BYTES);

    let first = if step.walk.has_key { Excluded(K::read(&step.walk.key)) } else { Unbounded };
    let mut remaining = table.range((first, Unbounded));
    if step.walk.done_in > 0 {
        // Only the application knows whether rows that it has added since are converted already.
        require(remaining.next().is_none(), &step.id, GROWN);
        step.walk.done_in = step.call;
        step.conversion = Conversion { ran_in: step.call, has_repeated: true, ..step.conversion };
        return step.close();
    }
    let mut count = 0;
    for (key, value) in remaining.by_ref().take(rows) {
        for bytes in [&mut migration.cursor, &mut step.conversion.cursor, &mut step.walk.key] {
            key.write(bytes);
        }
        convert(key, value);
        count += 1;
    }
    let is_done = count < rows;
    let has_rows_left = !is_done && remaining.next().is_some();
    let (has_key, done_in) = (step.walk.has_key || count > 0, if is_done { step.call } else { 0 });
    step.walk = Walk { has_key, has_begun: true, has_rows_left, done_in, ..step.walk };
    step.conversion = Conversion { id: step.id, ran_in: step.call, ..step.conversion };
    step.close()
}

/// Before the rows of a table are moved or dropped. A single walk may stop early, here and in `end`, as in release 0.3.0.
pub(crate) fn note_removal(table: Name) {
    let conversion: Conversion = load(CONVERSION_KEY);

    require(!(conversion.has_repeated && conversion.refilled == table), &table, REPLACED);
    if unfinished(&conversion).any(|id| id[..NAME_BYTES_MAX] == table) {
        require(!conversion.has_several_walks, &table, REMOVED);
        store(CONVERSION_KEY, &Conversion { has_lost_rows: true, ..conversion });
    }
    if conversion.ran_in > 0 {
        store(&table, &TableUse { is_removed: true, ..load(&table) });
    }
}

pub(crate) fn note_move_to(table: Name) {
    let (conversion, used): (Conversion, TableUse) = (load(CONVERSION_KEY), load(&table));

    if conversion.ran_in > 0 {
        store(&table, &TableUse { is_moved_late: true, ..used });
    }
    if used.is_removed {
        store(CONVERSION_KEY, &Conversion { refilled: table, ..conversion });
    }
}

/// After the last call of a conversion.
pub(crate) fn end() {
    let conversion: Conversion = load(CONVERSION_KEY);

    if let Some(id) = unfinished(&conversion).last() {
        require(!conversion.has_several_walks, &id, EARLY);
    }
    if conversion.ran_in > 0 {
        state::delete(STATE_NAME, &[]);
    }
}
