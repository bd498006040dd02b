//! What `Migration::for_rows` keeps between calls. The records are values of the migration's copy of the state, because the cursor
//! has room for only one key. They are deleted when the conversion ends.
use crate::outcome::fail;
use crate::state;
use crate::table::{self, Record, NAME_BYTES_MAX};
use core::panic::Location;

const STATE_NAME: &str = ".for_rows";

/// A `Walk` has its `Id` as the key, and a `TableUse` the table's name.
pub(crate) const CONVERSION_KEY: &[u8] = &[0];
const RECORD_BYTES_MAX: usize = Conversion::BYTES;
const _: () = assert!(Walk::BYTES <= RECORD_BYTES_MAX && TableUse::BYTES <= RECORD_BYTES_MAX);

pub(crate) type Name = [u8; NAME_BYTES_MAX];

/// A hash of the file's name, the line and the column.
pub(crate) type Place = [u8; 12];

/// The table's name, the layout and the place.
pub(crate) type Id = [u8; NAME_BYTES_MAX + 16];

crate::record! {
    /// Calls count from 1 here, so that 0 means never.
    pub(crate) struct Walk {
        pub key: [u8; 64],
        pub key_bytes: u8,
        pub value_bytes: u8,
        pub has_key: bool,
        pub has_begun: bool,
        /// How many rows its callback has had.
        pub given: u64,
        /// The last call in which it returned true.
        pub done_in: u32,
        /// It has stopped or is waiting, and its table had rows for it then.
        pub has_rows_left: bool,
        /// The application has ended it through the cursor.
        pub is_cleared: bool,
        /// It is cleared or replaced, or its table was dropped or moved.
        pub is_detached: bool,
        /// Its batch is larger than a call can be, so it is meant to end in one.
        pub is_whole: bool,
        /// Another line has continued it, or it continues that of another line.
        pub is_replaced: bool,
        pub is_shared: bool,
        /// The application had written to the start of the cursor before it began.
        pub has_overwritten_cursor: bool,
        /// Its callback has written anything.
        pub has_written: bool,
        /// The application wrote to a table before it began, in the same call.
        pub is_fed: bool,
        /// When the last call ended, it had returned true, and its table had rows above its key.
        pub has_late_rows: bool,
        /// It has continued over such rows; and its callback has changed something since.
        pub got_late_rows: bool,
        pub has_changed_late_rows: bool,
        /// The next in the list of all walks, or zeros.
        pub older: Id,
    }

    pub(crate) struct TableUse {
        /// The last table whose rows it got, or zeros.
        pub moved_from: Name,
        /// The others are about the time since the first walk of any table.
        pub is_moved_late: bool,
        /// Where it was last dropped or moved away, or zeros.
        pub removed_at: Place,
        /// It was removed and then got the rows of another table; and those were removed too, after a finished walk ran again.
        pub is_refilled: bool,
        pub is_emptied_again: bool,
        /// It was dropped with rows that a later walk may have been meant to get.
        pub is_dropped_early: bool,
    }

    pub(crate) struct Conversion {
        pub from: u32,
        /// The start of the list of all walks.
        pub newest: Id,
        /// The walk that ran last, without finished ones that were only passed. The next two fields are about it.
        pub id: Id,
        pub ran_in: u32,
        pub has_lost_rows: bool,
        /// Where those rows are, if they were only moved. Otherwise zeros.
        pub kept_in: Name,
        /// Some walk may take more than one call.
        pub may_pause: bool,
        /// The last calls that passed a finished walk, that reached two walks, and that wrote to a table before a walk.
        pub passed_in: u32,
        pub joined_in: u32,
        pub fed_in: u32,
        /// A finished walk was called again, so the code after it may run again too.
        pub has_repeated: bool,
        /// The last table that became `is_refilled`, or zeros.
        pub refilled: Name,
        /// The bytes of the cursor that walks have written, and zeros.
        pub cursor: [u8; 64],
    }
}

impl Walk {
    /// Whether its table has a row above its key now.
    pub fn has_rows_above(&self, id: &Id) -> bool {
        table::has_row_above(&id[..NAME_BYTES_MAX], self.has_key.then_some(self.key), self.key_bytes, self.value_bytes)
    }
}

impl Conversion {
    /// Whether the application has replaced the last walk's key in the cursor, and so has taken over from that walk.
    pub fn is_overwritten(&self, cursor: &[u8; 64]) -> bool {
        self.cursor.iter().zip(cursor).any(|(written, byte)| *written != 0 && written != byte)
    }

    /// Newest first.
    pub fn walks(&self) -> impl Iterator<Item = (Id, Walk)> {
        let open = |id: Id| (id[0] != 0).then(|| (id, load::<Walk>(&id)));
        core::iter::successors(open(self.newest), move |(_, walk)| open(walk.older))
    }
}

pub(crate) fn blank<T: Record>() -> T {
    T::read(&[0; RECORD_BYTES_MAX])
}

pub(crate) fn exists(key: &[u8]) -> bool {
    state::size(STATE_NAME, key) > 0
}

pub(crate) fn load<T: Record>(key: &[u8]) -> T {
    let mut bytes = [0; RECORD_BYTES_MAX];
    state::get(STATE_NAME, key, &mut bytes);
    T::read(&bytes)
}

pub(crate) fn store<T: Record>(key: &[u8], record: &T) {
    let mut bytes = [0; RECORD_BYTES_MAX];
    record.write(&mut bytes);
    state::put(STATE_NAME, key, &bytes[..T::BYTES])
}

pub(crate) fn delete_all() {
    state::delete(STATE_NAME, &[])
}

pub(crate) fn place_of(location: &Location) -> Place {
    let file = location.file().bytes().fold(0u32, |hash, byte| hash.wrapping_mul(31).wrapping_add(byte.into()));
    let mut place = [0; 12];
    for (number, bytes) in [file, location.line(), location.column()].iter().zip(place.chunks_mut(4)) {
        number.write(bytes);
    }
    place
}

pub(crate) fn identify(table: Name, from: u32, location: &Location) -> Id {
    let mut id = [0; NAME_BYTES_MAX + 16];
    id[..NAME_BYTES_MAX].copy_from_slice(&table);
    from.write(&mut id[NAME_BYTES_MAX..]);
    id[NAME_BYTES_MAX + 4..].copy_from_slice(&place_of(location));
    id
}

/// Fails the migration. `id` begins with the table's name.
pub(crate) fn require(condition: bool, id: &[u8], problem: &str) {
    if condition {
        return;
    }
    let name = id[..NAME_BYTES_MAX].iter().take_while(|byte| **byte != 0);
    let text = b"table \"".iter().chain(name).chain(b"\": ").chain(problem.as_bytes());
    let mut reason = [0; 128];
    let len = reason.iter_mut().zip(text).map(|(to, from)| *to = *from).count();
    fail(core::str::from_utf8(&reason[..len]).unwrap_or(problem))
}
