//! The keys and values of tables, and their stored form (rollup-kernel/application/tables.h).
use crate::token::Token;
use crate::wallet::Address;

/// A key or a value of a table: `u8` to `u128`, `i64`, `bool`, [`Address`], [`Token`], `[u8; N]`, `()`, or a struct of those
/// from [`record!`](crate::record!). Keys are sorted by their first field, then by the second, and so on.
pub trait Record: Sized {
    /// For readers of the table.
    #[doc(hidden)]
    const FIELDS: &'static [Field];

    /// The length of the stored form. A key has 1 to 64 bytes, and a value up to 160.
    const BYTES: usize;

    /// Fills the first `BYTES` bytes.
    fn write(&self, bytes: &mut [u8]);

    /// From the first `BYTES` bytes.
    fn read(bytes: &[u8]) -> Self;
}

/// Defines structs that can be a table's key or value, with up to 16 fields. They derive `Clone`, `Copy`, `Debug`, `PartialEq`
/// and `Eq`.
///
/// `as` tells readers how to show a field: `"tez"` or `"time"` (in ms) for a `u64`, decimals such as `"u64.6"`, or `"text"`
/// for a `[u8; N]`.
///
/// ```ignore
/// dsn::record! {
///     struct Order { owner: Address, price: u64 as "tez", note: [u8; 20] as "text" }
/// }
/// ```
#[macro_export]
macro_rules! record {
    ($($(#[$meta:meta])* $vis:vis struct $name:ident {
        $($(#[$field_meta:meta])* $field_vis:vis $field:ident : $type:ty $(as $shown:literal)?),+ $(,)?
    })+) => {$(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        $vis struct $name {
            $($(#[$field_meta])* $field_vis $field: $type),+
        }

        impl $crate::table::Record for $name {
            const FIELDS: &'static [$crate::table::Field] =
                &[$($crate::table::Field::of::<$type>(stringify!($field))$(.shown_as($shown))?),+];
            const BYTES: usize = 0 $(+ <$type as $crate::table::Record>::BYTES)+;

            fn write(&self, mut bytes: &mut [u8]) {
                $($crate::table::Field::write(&self.$field, &mut bytes);)+
            }

            fn read(mut bytes: &[u8]) -> Self {
                $name { $($field: $crate::table::Field::read(&mut bytes)),+ }
            }
        }
    )+};
}

/// What the macros use.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct Field {
    name: &'static str,
    kind: &'static str,
    bytes: usize,
}

impl Field {
    pub const fn of<T: Record>(name: &'static str) -> Field {
        assert!(T::FIELDS.len() == 1 && T::FIELDS[0].name.is_empty(), "a field of a record cannot be a record or ()");
        Field { name, ..T::FIELDS[0] }
    }

    pub const fn shown_as(self, kind: &'static str) -> Field {
        Field { kind, ..self }
    }

    pub fn write<T: Record>(value: &T, bytes: &mut &mut [u8]) {
        value.write(bytes);
        *bytes = &mut core::mem::take(bytes)[T::BYTES..];
    }

    pub fn read<T: Record>(bytes: &mut &[u8]) -> T {
        let value = T::read(bytes);
        *bytes = &bytes[T::BYTES..];
        value
    }

    pub(crate) const fn is_address(&self) -> bool {
        matches!(self.kind.as_bytes(), b"address")
    }

    /// "NAME:KIND,..." as a C string, and its length with the zero. With N = 0 it only measures. A lone field is called `lone`.
    pub const fn declare<const N: usize>(fields: &[Field], lone: &'static str) -> ([u8; N], usize) {
        let (mut text, mut at) = (([0; N], 0), 0);
        while at < fields.len() {
            let Field { name, kind, bytes } = fields[at];
            text = push(text, if at == 0 { b"" } else { b"," });
            text = push(text, if name.is_empty() { lone.as_bytes() } else { name.as_bytes() });
            text = push(push(text, b":"), kind.as_bytes());
            if matches!(kind.as_bytes(), b"bytes" | b"text") {
                text = push_number(text, bytes);
            }
            at += 1;
        }
        push(text, b"\0")
    }
}

const fn push<const N: usize>((mut text, len): ([u8; N], usize), bytes: &[u8]) -> ([u8; N], usize) {
    let mut at = 0;
    while at < bytes.len() && len + at < N {
        text[len + at] = bytes[at];
        at += 1;
    }
    (text, len + bytes.len())
}

const fn push_number<const N: usize>(text: ([u8; N], usize), number: usize) -> ([u8; N], usize) {
    push(if number < 10 { text } else { push_number(text, number / 10) }, &[b'0' + (number % 10) as u8])
}

/// A type that is one field: its kind, its bytes, and the conversions to them and back.
macro_rules! scalar {
    ($type:ty, $kind:expr, $bytes:expr, $to:expr, $from:expr $(, $size:ident)?) => {
        impl$(<const $size: usize>)? Record for $type {
            const FIELDS: &'static [Field] = &[Field { name: "", kind: $kind, bytes: $bytes }];
            const BYTES: usize = $bytes;

            fn write(&self, bytes: &mut [u8]) {
                let to: fn(Self) -> [u8; $bytes] = $to;
                bytes[..$bytes].copy_from_slice(&to(*self))
            }

            fn read(bytes: &[u8]) -> Self {
                let (from, mut stored): (fn([u8; $bytes]) -> Self, _) = ($from, [0; $bytes]);
                stored.copy_from_slice(&bytes[..$bytes]);
                from(stored)
            }
        }
    };
}

scalar!(u8, "u8", 1, u8::to_be_bytes, u8::from_be_bytes);
scalar!(u16, "u16", 2, u16::to_be_bytes, u16::from_be_bytes);
scalar!(u32, "u32", 4, u32::to_be_bytes, u32::from_be_bytes);
scalar!(u64, "u64", 8, u64::to_be_bytes, u64::from_be_bytes);
scalar!(u128, "u128", 16, u128::to_be_bytes, u128::from_be_bytes);
scalar!(i64, "i64", 8, |number| (number ^ i64::MIN).to_be_bytes(), |bytes| i64::from_be_bytes(bytes) ^ i64::MIN);
scalar!(bool, "bool", 1, |flag| [flag.into()], |[byte]| byte != 0);
scalar!(Address, "address", 22, |address| address.0, Address);
scalar!(Token, "token", 41, |token| token.0, Token);
scalar!([u8; N], "bytes", N, |bytes| bytes, |bytes| bytes, N);

/// The value of a table that is a set.
impl Record for () {
    const FIELDS: &'static [Field] = &[];
    const BYTES: usize = 0;

    fn write(&self, _: &mut [u8]) {}

    fn read(_: &[u8]) {}
}
