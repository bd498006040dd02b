//! Ordered tables with typed keys and values. Many rows share a page of storage, so they cost a rollup less than
//! [`state`](crate::state). `rollup-kernel/application/tables.h` has their limits.
//!
//! ```ignore
//! dsn::record! { // readers see these names and types, so use a record even for one field
//!     struct Account { account: Address }
//!     struct Balance { balance: u64 as "tez" }
//! }
//! dsn::tables! {
//!     static BALANCES: Table<Account, Balance> = "balance";
//! }
//! dsn::wallet_application!(Bank, tables = [BALANCES], accounts = BALANCES);
//!
//! for (key, row) in BALANCES.range(Account { account: first }..).take(10) { ... }
//! ```
use crate::writes;
use core::marker::PhantomData;
use core::ops::{Bound, RangeBounds};

pub use crate::record::{Field, Record};

pub(crate) const NAME_BYTES_MAX: usize = 24;
const KEY_BYTES_MAX: usize = 64;
const VALUE_BYTES_MAX: usize = 160;

/// `enum table_seek`.
#[repr(C)]
#[derive(Clone, Copy)]
enum Seek {
    First,
    Last,
    AtLeast,
    AtMost,
    Above,
    Below,
}

extern "C" {
    fn dsn_table_get(table: &Declaration, key: *const u8, key_size: u32, ret_value: *mut u8, value_size: u32) -> bool;
    fn dsn_table_put(table: &Declaration, key: *const u8, key_size: u32, value: *const u8, value_size: u32);
    fn dsn_table_delete(table: &Declaration, key: *const u8, key_size: u32) -> bool;
    fn dsn_table_seek(table: &Declaration, seek: Seek, key: *mut u8, key_size: u32, ret_value: *mut u8, value_size: u32) -> bool;
    fn dsn_table_count(table: &Declaration) -> u64;
}

/// `struct dsn_table`.
#[doc(hidden)]
#[repr(C)]
pub struct Declaration {
    name: *const u8,
    key: *const u8,
    value: *const u8,
    is_packed: bool,
    moved_from: *const u8,
}

// The pointers are to constants.
unsafe impl Sync for Declaration {}

/// A map in the order of its keys. Declare it with [`tables!`](crate::tables).
pub struct Table<K, V> {
    declaration: Declaration,
    types: PhantomData<fn() -> (K, V)>,
}

/// Declares tables. A name has 1 to 24 letters, digits, `_` and `-`. The application's macro must list each table.
///
/// With `= "balance", moved_from = "balance";` the values that an earlier kernel wrote under that name with
/// [`state::put`](crate::state::put) are the table's rows, and each moves when it is first written. Until all have moved,
/// `count` and the iterators fail. `state::put` fails for that name.
#[macro_export]
macro_rules! tables {
    ($($(#[$meta:meta])* $vis:vis static $table:ident : Table<$key:ty, $value:ty> = $name:literal $(, moved_from = $old:literal)?;)+) => {$(
        $(#[$meta])*
        $vis static $table: $crate::table::Table<$key, $value> = $crate::table::Table::new(
            concat!($name, "\0").as_bytes(),
            $crate::tables!(@fields $key, "key"),
            $crate::tables!(@fields $value, "value"),
        )$(.moved_from(concat!($old, "\0").as_bytes()))?;
    )+};
    (@fields $type:ty, $lone:literal) => {{
        const DSN_FIELDS: &[$crate::table::Field] = <$type as $crate::table::Record>::FIELDS;
        const DSN_LEN: usize = $crate::table::Field::declare::<0>(DSN_FIELDS, $lone).1;
        const DSN_TEXT: &[u8] = &$crate::table::Field::declare::<DSN_LEN>(DSN_FIELDS, $lone).0;
        DSN_TEXT
    }};
}

type Stored = [u8; KEY_BYTES_MAX];

fn stored(key: &impl Record) -> Stored {
    let mut bytes = [0; KEY_BYTES_MAX];
    key.write(&mut bytes);
    bytes
}

/// Whether the table with this name, which is padded with zeros, has a row above `key`, or any row without one.
pub(crate) fn has_row_above(name: &[u8], key: Option<Stored>, key_bytes: u8, value_bytes: u8) -> bool {
    let mut value = [0; VALUE_BYTES_MAX];
    let (seek, mut key) = key.map_or((Seek::First, [0; KEY_BYTES_MAX]), |key| (Seek::Above, key));
    by_name(name, |table| unsafe {
        dsn_table_seek(table, seek, key.as_mut_ptr(), key_bytes.into(), value.as_mut_ptr(), value_bytes.into())
    })
}

pub(crate) fn count_by_name(name: &[u8]) -> u64 {
    by_name(name, |table| unsafe { dsn_table_count(table) })
}

/// The kernel finds the application's declaration by its name.
fn by_name<T>(name: &[u8], read: impl FnOnce(&Declaration) -> T) -> T {
    let (mut text, none) = ([0; NAME_BYTES_MAX + 1], core::ptr::null());
    text[..NAME_BYTES_MAX].copy_from_slice(name);
    read(&Declaration { name: text.as_ptr(), key: none, value: none, is_packed: true, moved_from: none })
}

impl<K: Record, V: Record> Table<K, V> {
    /// The three are C strings.
    #[doc(hidden)]
    pub const fn new(name: &'static [u8], key: &'static [u8], value: &'static [u8]) -> Self {
        assert!(name[name.len() - 1] == 0 && key[key.len() - 1] == 0 && value[value.len() - 1] == 0);
        assert!(K::BYTES > 0 && K::BYTES <= KEY_BYTES_MAX, "the key of a table has 1 to 64 bytes");
        assert!(V::BYTES <= VALUE_BYTES_MAX, "the value of a table has at most 160 bytes");
        let (name, key, value) = (name.as_ptr(), key.as_ptr(), value.as_ptr());
        Table { declaration: Declaration { name, key, value, is_packed: true, moved_from: core::ptr::null() }, types: PhantomData }
    }

    /// The name is a C string.
    #[doc(hidden)]
    pub const fn moved_from(mut self, name: &'static [u8]) -> Self {
        assert!(name[name.len() - 1] == 0);
        self.declaration.moved_from = name.as_ptr();
        self
    }

    #[doc(hidden)]
    pub const fn declaration(&self) -> &Declaration {
        &self.declaration
    }

    /// Padded with zeros.
    pub(crate) fn name(&self) -> [u8; NAME_BYTES_MAX] {
        let mut name = [0; NAME_BYTES_MAX];
        // `new` has checked that the text ends with a zero.
        let text = (0..).map(|i| unsafe { *self.declaration.name.add(i) }).take_while(|byte| *byte != 0);
        name.iter_mut().zip(text).for_each(|(to, from)| *to = from);
        name
    }

    /// None if there is no such row.
    #[doc(alias("table_get", "dsn_table_get"))]
    pub fn get(&self, key: &K) -> Option<V> {
        let (key, mut value) = (stored(key), [0; VALUE_BYTES_MAX]);
        unsafe { dsn_table_get(&self.declaration, key.as_ptr(), K::BYTES as u32, value.as_mut_ptr(), V::BYTES as u32) }
            .then(|| V::read(&value))
    }

    /// Adds the row, or replaces its value.
    #[doc(alias("table_put", "dsn_table_put"))]
    pub fn put(&self, key: &K, value: &V) {
        let (key, mut bytes) = (stored(key), [0; VALUE_BYTES_MAX]);
        value.write(&mut bytes);
        writes::note_table(|| {
            let mut old = [0; VALUE_BYTES_MAX];
            let has_row = unsafe { dsn_table_get(&self.declaration, key.as_ptr(), K::BYTES as u32, old.as_mut_ptr(), V::BYTES as u32) };
            !has_row || old != bytes
        });
        unsafe { dsn_table_put(&self.declaration, key.as_ptr(), K::BYTES as u32, bytes.as_ptr(), V::BYTES as u32) }
    }

    /// False if there was no such row.
    #[doc(alias("table_delete", "dsn_table_delete"))]
    pub fn delete(&self, key: &K) -> bool {
        let had_row = unsafe { dsn_table_delete(&self.declaration, stored(key).as_ptr(), K::BYTES as u32) };
        writes::note_table(|| had_row);
        had_row
    }

    /// How many rows the table has. It reads none of them.
    #[doc(alias("table_count", "dsn_table_count"))]
    pub fn count(&self) -> u64 {
        unsafe { dsn_table_count(&self.declaration) }
    }

    /// The rows whose keys are in the range, such as `first..` or `first..=last`. With `rev` they come from the highest key down.
    #[doc(alias("table_range", "table_seek", "table_next", "table_previous", "dsn_table_range", "dsn_table_seek"))]
    pub fn range(&self, keys: impl RangeBounds<K>) -> Rows<'_, K, V> {
        let bound = |bound: Bound<&K>| match bound {
            Bound::Included(key) => Bound::Included(stored(key)),
            Bound::Excluded(key) => Bound::Excluded(stored(key)),
            Bound::Unbounded => Bound::Unbounded,
        };
        Rows { table: self, low: bound(keys.start_bound()), high: bound(keys.end_bound()) }
    }

    /// All rows.
    pub fn iter(&self) -> Rows<'_, K, V> {
        self.range(..)
    }

    /// The row with the lowest key.
    #[doc(alias = "table_first")]
    pub fn first(&self) -> Option<(K, V)> {
        self.iter().next()
    }

    /// The row with the highest key.
    #[doc(alias = "table_last")]
    pub fn last(&self) -> Option<(K, V)> {
        self.iter().next_back()
    }
}

/// Keys and values, each read when it is asked for. It remembers only keys, so a loop may put and delete rows on its way.
pub struct Rows<'a, K, V> {
    table: &'a Table<K, V>,
    low: Bound<Stored>,
    high: Bound<Stored>,
}

impl<K: Record, V: Record> Rows<'_, K, V> {
    fn take_row(&mut self, is_backward: bool) -> Option<(K, V)> {
        let (seek, mut key) = match (is_backward, if is_backward { self.high } else { self.low }) {
            (false, Bound::Unbounded) => (Seek::First, [0; KEY_BYTES_MAX]),
            (false, Bound::Included(key)) => (Seek::AtLeast, key),
            (false, Bound::Excluded(key)) => (Seek::Above, key),
            (true, Bound::Unbounded) => (Seek::Last, [0; KEY_BYTES_MAX]),
            (true, Bound::Included(key)) => (Seek::AtMost, key),
            (true, Bound::Excluded(key)) => (Seek::Below, key),
        };
        let (table, mut value) = (&self.table.declaration, [0; VALUE_BYTES_MAX]);
        let is_found = unsafe { dsn_table_seek(table, seek, key.as_mut_ptr(), K::BYTES as u32, value.as_mut_ptr(), V::BYTES as u32) };

        // Stored keys sort as their bytes do.
        if !is_found || !(self.low, self.high).contains(&key) {
            return None;
        }
        *(if is_backward { &mut self.high } else { &mut self.low }) = Bound::Excluded(key);
        Some((K::read(&key), V::read(&value)))
    }
}

impl<K: Record, V: Record> Iterator for Rows<'_, K, V> {
    type Item = (K, V);

    fn next(&mut self) -> Option<(K, V)> {
        self.take_row(false)
    }
}

impl<K: Record, V: Record> DoubleEndedIterator for Rows<'_, K, V> {
    fn next_back(&mut self) -> Option<(K, V)> {
        self.take_row(true)
    }
}
