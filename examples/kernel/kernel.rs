//! The same kernel as kernel.c, written against Tezos' own SDK.
#![no_std]

use core::mem::size_of;
use dsn::network::{Event, Network, Place};
use tezos_smart_rollup_core::rollup_host::RollupHost;
use tezos_smart_rollup_core::smart_rollup_core::{ReadInputMessageInfo, SmartRollupCore};
use tezos_smart_rollup_core::{MAX_FILE_CHUNK_SIZE, MAX_INPUT_MESSAGE_SIZE};
use tezos_smart_rollup_host::path::RefPath;
use tezos_smart_rollup_host::runtime::Runtime;

// ---- the book ------------------------------------------------------------------------------------

const BOOK: RefPath = RefPath::assert_from(b"/book");
const REBOOT: RefPath = RefPath::assert_from(b"/kernel/env/reboot");
const DIGITS: usize = 8;

/// One write changes all of it: a trap leaves either the old book or the new one.
#[repr(C)]
#[derive(Default)]
struct Book {
    posted: u64,
    ordered: u64,
    last: (u64, u32, u32),
}

impl Book {
    fn bytes(&mut self) -> &mut [u8] {
        unsafe { core::slice::from_raw_parts_mut((self as *mut Book).cast(), size_of::<Book>()) }
    }

    /// `path` ends with room for the number.
    fn add_line(&mut self, host: &mut impl Runtime, path: &mut [u8], mut number: u64, text: &[u8]) {
        for digit in path.iter_mut().rev().take(DIGITS) {
            *digit = b'0' + (number % 10) as u8;
            number /= 10;
        }
        let path = RefPath::assert_from(path);
        let _ = host.store_delete(&path); // of a run that trapped before the book had it
        host.store_write(&path, &text[..text.len().min(MAX_FILE_CHUNK_SIZE)], 0).unwrap();
        host.store_write(&BOOK, self.bytes(), 0).unwrap();
    }

    fn add_posted(&mut self, host: &mut impl Runtime, text: &[u8]) {
        self.posted += 1;
        self.add_line(host, &mut b"/book/posted/00000000".clone(), self.posted, text)
    }

    /// After a trap, ordered lines may come again.
    fn add_ordered(&mut self, host: &mut impl Runtime, text: &[u8], place: &Place) {
        let at = (place.preblock.index, place.batch, place.transaction + 1);
        if at <= self.last {
            return;
        }
        self.last = at;
        self.ordered += 1;
        self.add_line(host, &mut b"/book/ordered/00000000".clone(), self.ordered, text)
    }
}

// ---- the run -------------------------------------------------------------------------------------

/// A line takes some calls of the machine: a run does so many, and then asks for another one.
const LINES_PER_RUN: u32 = 100;

/// False when there is nothing left to do in this level.
fn read_ordered(host: &mut impl Runtime, book: &mut Book, mut network: Network) -> bool {
    for _ in 0..LINES_PER_RUN {
        match network.next() {
            Event::Idle => return false,
            Event::Again => return true,
            Event::Transaction(text, place) => book.add_ordered(host, text, &place),
            _ => (),
        }
    }
    network.stop();
    true
}

#[no_mangle]
pub extern "C" fn kernel_run() {
    let host = &mut unsafe { RollupHost::new() };
    let mut message = [0; MAX_INPUT_MESSAGE_SIZE];
    let mut info = ReadInputMessageInfo { level: 0, id: 0 };
    let mut book = Book::default();

    host.mark_for_reboot().unwrap();
    let _ = host.store_read_slice(&BOOK, 0, book.bytes());
    let mut network = Network::open(b"/dsn\0");
    loop {
        // With an allocator, Runtime::read_input does the same.
        let len = unsafe { SmartRollupCore::read_input(host, &mut info, message.as_mut_ptr(), message.len()) };
        if len <= 0 {
            break;
        }
        let message = &message[..len as usize];
        if network.as_mut().map_or(false, |network| network.message(info.level, message)) {
            continue;
        }
        if message[0] == 1 && len > 1 {
            book.add_posted(host, &message[1..]);
        }
    }
    if !network.map_or(false, |network| read_ordered(host, &mut book, network)) {
        Runtime::store_delete(host, &REBOOT).unwrap();
    }
}
