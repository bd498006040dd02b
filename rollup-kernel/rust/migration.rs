//! A new kernel converts the state that an earlier one has left. It needs `LAYOUT` and `MIGRATE` in its trait.
//!
//! While the state's layout is below `LAYOUT`, the kernel calls `MIGRATE` again and again, and nothing else sees the state. Convert
//! a few hundred rows in a call, and return true when the state has the layout `from + 1`. If a call fails or panics, the whole
//! migration is undone, and the previous kernel returns. `docs/build/migration.md` has a guide.
use crate::table::{Declaration, Record, Table};
use crate::walk_records::place_of;
use crate::{walk, walk_loss};
use core::panic::Location;

extern "C" {
    fn dsn_table_move(from: &Declaration, to: &Declaration);
    fn dsn_table_drop(table: &Declaration);
    fn dsn_tables_has_rows(table: &Declaration) -> bool;
}

/// `struct dsn_migration`.
#[repr(C)]
pub struct Migration {
    /// The application's own, to note where the next call continues. It is all zeros when `call` is 0.
    pub cursor: [u8; 64],
    /// The layout to convert to the next one.
    pub from: u32,
    /// How many calls this conversion has had.
    pub call: u32,
}

impl Migration {
    /// Gives `convert` the next `rows` rows of the table, and returns true once it has had all of them.
    ///
    /// Each line that calls it has its own position in each table. So join several with `&&`, also for the same table. One gets
    /// no rows until those before it have returned true. Code between them runs again in every call of `MIGRATE`, and
    /// perhaps not in call 0. So move all tables before the first one, and drop or replace them after the last.
    ///
    /// `convert` may put and delete rows of the table. It later gets a new row whose key is above the current one. If each call
    /// has only this one `for_rows`, that holds even after it has returned true.
    ///
    /// The migration fails if the table is dropped while it has rows for `convert`, or if `MIGRATE` returns true while only a part
    /// of a table that was moved aside has come back. To leave the other rows out on purpose, set `cursor` to zeros.
    ///
    /// The last key is at the start of `cursor`. If you write another there, it continues after that one, and zeros restart it.
    #[track_caller]
    #[must_use = "the table has more rows until this is true"]
    pub fn for_rows<K: Record, V: Record>(&mut self, table: &Table<K, V>, rows: usize, mut convert: impl FnMut(K, V)) -> bool {
        assert!(rows > 0);
        walk::for_rows(self, Location::caller(), table, rows, &mut convert)
    }
}

/// Gives the rows of `from` to `to`, which must have none. Only `MIGRATE` and tests may call it.
///
/// It looks only at the names, and takes the same time for a table of any size. So to change the types of a table, move its rows to
/// a table that is declared with the old types, and then put each of them back in the new form.
#[doc(alias = "dsn_table_move")]
#[track_caller]
pub fn move_table<K: Record, V: Record, L: Record, W: Record>(from: &Table<K, V>, to: &Table<L, W>) {
    let has_rows = unsafe { dsn_tables_has_rows(from.declaration()) };
    walk_loss::note_removal(from.name(), has_rows, false, place_of(Location::caller()));
    walk_loss::note_move_to(to.name(), from.name(), has_rows);
    unsafe { dsn_table_move(from.declaration(), to.declaration()) }
}

/// Deletes all rows at once. Only `MIGRATE` and tests may call it.
#[doc(alias = "dsn_table_drop")]
#[track_caller]
pub fn drop_table<K: Record, V: Record>(table: &Table<K, V>) {
    let has_rows = unsafe { dsn_tables_has_rows(table.declaration()) };
    walk_loss::note_removal(table.name(), has_rows, true, place_of(Location::caller()));
    unsafe { dsn_table_drop(table.declaration()) }
}
