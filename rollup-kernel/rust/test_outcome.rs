//! The outcome of the last item in a test (common/wallet/outcome.h).
use crate::token::Token;
use crate::wallet::Address;
use crate::Bytes;
use std::ffi::CStr;
use std::os::raw::c_char;
use std::string::{String, ToString};
use std::vec::Vec;

/// `struct outcome`.
#[repr(C)]
struct Record {
    kind: u32,
    status: u32,
    cause: u32,
    preblock: u64,
    position: u32,
    item: u64,
    hash: [u8; 32],
    fee: u64,
    steps: u64,
    entries: Bytes,
}

/// `struct outcome_entry`.
#[repr(C)]
struct Entry {
    tag: u8,
    bytes: Bytes,
}

// enum outcome_tag
const DEBUG: u8 = 4;
const EVENT: u8 = 5;
const NUMBER: u8 = 6;
const TEXT: u8 = 7;
const ADDRESS: u8 = 8;
const AMOUNT: u8 = 13;
const TOKEN: u8 = 14;

extern "C" {
    fn test_outcome() -> &'static Record;
    fn outcome_next_entry(ret_entry: &mut Entry, entries: &mut Bytes) -> bool;
    fn outcome_status_name(status: u32) -> *const c_char;
    fn outcome_cause_name(cause: u32) -> *const c_char;
}

/// What a user would see, with the words and values of the HTTP API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// `applied`, `failed`, `refused` or `duplicate`.
    pub status: String,
    /// Such as `none`, `application`, `trap` or `fee`.
    pub cause: String,
    /// Of a failure. That of a panic is `FILE:LINE: MESSAGE`.
    pub reason: String,
    /// For the call and its bytes. Tests charge for no steps.
    pub fee: u64,
    pub events: Vec<EmittedEvent>,
    pub debug: Vec<String>,
}

/// An event of an [`Outcome`]. `&event["amount"]` is the text of a field, and panics if there is no such field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EmittedEvent {
    pub name: String,
    /// Names and values, in the order in which they were added.
    pub fields: Vec<(String, String)>,
}

impl std::ops::Index<&str> for EmittedEvent {
    type Output = str;

    #[track_caller]
    fn index(&self, name: &str) -> &str {
        match self.fields.iter().find(|field| field.0 == name) {
            Some(field) => &field.1,
            None => panic!("no field {name:?} in {self:?}"),
        }
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

fn field(tag: u8, bytes: &[u8]) -> Option<(String, String)> {
    let (&name_len, rest) = bytes.split_first()?;
    let (name, value) = (rest.get(..name_len.into())?, rest.get(name_len.into()..)?);
    let value = match tag {
        NUMBER => u64::from_le_bytes(value.try_into().ok()?).to_string(),
        AMOUNT => u128::from_le_bytes(value.try_into().ok()?).to_string(),
        ADDRESS => Address(value.try_into().ok()?).to_string(),
        TOKEN => Token(value.try_into().ok()?).to_string(),
        TEXT => text(value),
        _ => return None,
    };
    Some((text(name), value))
}

/// Of the last transaction, deposit or other callback.
#[doc(alias = "test_outcome")]
pub fn outcome() -> Outcome {
    let record = unsafe { test_outcome() };
    let name = |name| text(unsafe { CStr::from_ptr(name) }.to_bytes());
    let mut outcome = Outcome {
        status: name(unsafe { outcome_status_name(record.status) }),
        cause: name(unsafe { outcome_cause_name(record.cause) }),
        reason: crate::test::reason(),
        fee: record.fee,
        events: Vec::new(),
        debug: Vec::new(),
    };
    let (mut entry, mut rest) = (Entry { tag: 0, bytes: Bytes::of(&[]) }, record.entries);
    while unsafe { outcome_next_entry(&mut entry, &mut rest) } {
        let bytes = unsafe { entry.bytes.view() };
        match (entry.tag, outcome.events.last_mut()) {
            (DEBUG, _) => outcome.debug.push(text(bytes)),
            (EVENT, _) => outcome.events.push(EmittedEvent { name: text(bytes), fields: Vec::new() }),
            (tag, Some(event)) => event.fields.extend(field(tag, bytes)),
            (_, None) => {}
        }
    }
    outcome
}

/// True if that outcome has an event of this name.
#[doc(alias = "test_emitted")]
pub fn emitted(name: &str) -> bool {
    outcome().events.iter().any(|event| event.name == name)
}
