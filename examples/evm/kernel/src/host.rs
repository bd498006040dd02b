//! What the kernel needs of Tezos' machine. The tests have another implementation, in memory.

use alloy_primitives::Bytes;
use evm_chain::storage::{Key, Storage, StorageError};
use tezos_smart_rollup::core_unsafe::rollup_host::RollupHost;
use tezos_smart_rollup::core_unsafe::smart_rollup_core::{ReadInputMessageInfo, SmartRollupCore};
use tezos_smart_rollup::core_unsafe::{MAX_FILE_CHUNK_SIZE, MAX_INPUT_MESSAGE_SIZE};
use tezos_smart_rollup::dac::{MAX_PAGE_SIZE, V0SliceContentPage, reveal_loop};
use tezos_smart_rollup::host::Runtime;
use tezos_smart_rollup::storage::path::{PATH_KERNEL_BOOT, RefPath};

pub trait Host {
    fn next_message(&self) -> Option<Vec<u8>>;
    fn read(&self, path: &str) -> Option<Vec<u8>>;
    fn size(&self, path: &str) -> Option<usize>;
    /// Whether there is a value at that path or below it.
    fn has(&self, path: &str) -> bool;
    /// Keeps any bytes of the old value that follow.
    fn write(&self, path: &str, offset: usize, bytes: &[u8]);
    fn delete(&self, path: &str);
    /// False if this level's outbox is full.
    fn send_to_l1(&self, message: &[u8]) -> bool;
    /// False if this is the level's last run.
    fn ask_for_reboot(&self) -> bool;
    fn rollup_address(&self) -> [u8; 20];
    /// Takes the hash of the kernel's root page. The new kernel starts with the next run.
    fn install_kernel(&self, root: &[u8; 33]) -> Result<(), &'static str>;
    fn debug(&self, text: &str);
}

/// The chain's state in a host's storage.
pub struct HostStorage<'a, H>(pub &'a H);

impl<H: Host> Storage for HostStorage<'_, H> {
    fn read(&self, key: Key) -> Result<Bytes, StorageError> {
        Ok(key.unpack(self.0.read(&key.path())).value)
    }
}

pub struct Tezos;

fn machine() -> RollupHost {
    // SAFETY: the handle has no state, and a kernel has one thread.
    unsafe { RollupHost::new() }
}

fn checked(path: &str) -> RefPath<'_> {
    RefPath::assert_from(path.as_bytes())
}

impl Host for Tezos {
    /// `Runtime::read_input` does the same, but needs the crate's default features.
    fn next_message(&self) -> Option<Vec<u8>> {
        let mut info = ReadInputMessageInfo { level: 0, id: 0 };
        let mut buffer = [0; MAX_INPUT_MESSAGE_SIZE];
        // SAFETY: the host writes only to `info`, and at most `buffer.len()` bytes to `buffer`.
        let size = unsafe { SmartRollupCore::read_input(&machine(), &mut info, buffer.as_mut_ptr(), buffer.len()) };
        (size > 0).then(|| buffer[..size as usize].to_vec())
    }

    /// Host calls are most of a rollup node's work, so a short value takes only one.
    fn read(&self, path: &str) -> Option<Vec<u8>> {
        let mut chunk = [0; MAX_FILE_CHUNK_SIZE];
        let mut value = vec![];
        while let Ok(size) = machine().store_read_slice(&checked(path), value.len(), &mut chunk) {
            value.extend(&chunk[..size]);
            if size < chunk.len() {
                break;
            }
        }
        (!value.is_empty()).then_some(value)
    }

    fn size(&self, path: &str) -> Option<usize> {
        Runtime::store_value_size(&machine(), &checked(path)).ok()
    }

    fn has(&self, path: &str) -> bool {
        Runtime::store_has(&machine(), &checked(path)).is_ok_and(|found| found.is_some())
    }

    fn write(&self, path: &str, offset: usize, bytes: &[u8]) {
        Runtime::store_write(&mut machine(), &checked(path), bytes, offset).expect("the path and the offset are valid");
    }

    fn delete(&self, path: &str) {
        // The only error is that the value does not exist.
        let _ = Runtime::store_delete(&mut machine(), &checked(path));
    }

    fn send_to_l1(&self, message: &[u8]) -> bool {
        Runtime::write_output(&mut machine(), message).is_ok()
    }

    fn ask_for_reboot(&self) -> bool {
        machine().reboot_left().is_ok_and(|left| left > 1) && machine().mark_for_reboot().is_ok()
    }

    fn rollup_address(&self) -> [u8; 20] {
        Runtime::reveal_metadata(&machine()).raw_rollup_address
    }

    /// Every rollup node stops here until it has all pages.
    fn install_kernel(&self, root: &[u8; 33]) -> Result<(), &'static str> {
        /// Two levels of hashes above the content allow 58 MB.
        const DEPTH: usize = 3;
        const INCOMING: &str = "/evm/incoming";

        self.delete(INCOMING);
        let mut pages = vec![0; DEPTH * MAX_PAGE_SIZE];
        let mut size = 0;
        let mut append = |_: &mut RollupHost, page: V0SliceContentPage| {
            self.write(INCOMING, size, page.as_ref());
            size += page.as_ref().len();
            Ok(())
        };
        reveal_loop(&mut machine(), 0, root, &mut pages, DEPTH, &mut append)?;
        Runtime::store_move(&mut machine(), &checked(INCOMING), &PATH_KERNEL_BOOT).map_err(|_| "the kernel is empty")
    }

    fn debug(&self, text: &str) {
        Runtime::write_debug(&machine(), text);
    }
}
