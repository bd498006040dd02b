//! The application's state: values by name, or by name and key. An empty key is none. Readers find them at
//! `/state/app/NAME` and `/state/app/NAME/KEY`. A name has at most 24 bytes: letters, digits, `.`, `_` and `-`, in parts
//! with `/` between them. Parts nest as folders do, so deleting `BTC` also deletes `BTC/XTZ`. A write to any other name traps.
use crate::{pass, Bytes, Passed};

const NAME_BYTES_MAX: usize = 24;

extern "C" {
    fn state_size(name: *const u8, key: Passed) -> u32;
    fn state_get(name: *const u8, key: Passed, ret_value: *mut u8, capacity: u32) -> u32;
    fn state_get_at(name: *const u8, key: Passed, offset: u32, ret_value: *mut u8, capacity: u32) -> u32;
    fn state_put(name: *const u8, key: Passed, value: *const u8, len: u32);
    fn state_append(name: *const u8, key: Passed, value: *const u8, len: u32);
    fn state_delete(name: *const u8, key: Passed);
}

/// As C has it, with a 0 at the end.
fn text(name: &str) -> [u8; NAME_BYTES_MAX + 1] {
    let mut text = [0; NAME_BYTES_MAX + 1];
    assert!(name.len() <= NAME_BYTES_MAX, "a name in the state has at most 24 bytes");
    text[..name.len()].copy_from_slice(name.as_bytes());
    text
}

/// Bytes of the value; 0 when there is none.
#[doc(alias = "state_size")]
pub fn size(name: &str, key: &[u8]) -> usize {
    unsafe { state_size(text(name).as_ptr(), pass(&Bytes::of(key))) as usize }
}

/// As much of the value as `buffer` takes; returns how many bytes there were.
#[doc(alias = "state_get")]
pub fn get(name: &str, key: &[u8], buffer: &mut [u8]) -> usize {
    let capacity = buffer.len() as u32;
    unsafe { state_get(text(name).as_ptr(), pass(&Bytes::of(key)), buffer.as_mut_ptr(), capacity) as usize }
}

/// The same from `offset` on.
#[doc(alias = "state_get_at")]
pub fn get_at(name: &str, key: &[u8], offset: usize, buffer: &mut [u8]) -> usize {
    let (offset, capacity) = (offset.try_into().unwrap_or(u32::MAX), buffer.len() as u32);
    unsafe { state_get_at(text(name).as_ptr(), pass(&Bytes::of(key)), offset, buffer.as_mut_ptr(), capacity) as usize }
}

/// The whole value; empty when there is none.
#[cfg(feature = "std")]
pub fn get_vec(name: &str, key: &[u8]) -> std::vec::Vec<u8> {
    let mut value = std::vec![0; size(name, key)];
    get(name, key, &mut value);
    value
}

/// The value is these bytes from now on.
#[doc(alias = "state_put")]
pub fn put(name: &str, key: &[u8], value: &[u8]) {
    crate::writes::note_state();
    unsafe { state_put(text(name).as_ptr(), pass(&Bytes::of(key)), value.as_ptr(), value.len() as u32) }
}

/// Adds bytes at the end of the value.
#[doc(alias = "state_append")]
pub fn append(name: &str, key: &[u8], value: &[u8]) {
    crate::writes::note_state();
    unsafe { state_append(text(name).as_ptr(), pass(&Bytes::of(key)), value.as_ptr(), value.len() as u32) }
}

/// Without a key also a whole table.
#[doc(alias = "state_delete")]
pub fn delete(name: &str, key: &[u8]) {
    crate::writes::note_state();
    unsafe { state_delete(text(name).as_ptr(), pass(&Bytes::of(key))) }
}

/// A number, big-endian in the state; 0 when there is none.
#[doc(alias = "state_get_u64")]
pub fn get_u64(name: &str, key: &[u8]) -> u64 {
    let mut value = [0; 8];
    get(name, key, &mut value);
    u64::from_be_bytes(value)
}

/// Writes what [`get_u64`] reads.
#[doc(alias = "state_put_u64")]
pub fn put_u64(name: &str, key: &[u8], value: u64) {
    put(name, key, &value.to_be_bytes())
}
