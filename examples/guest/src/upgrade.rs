//! Replaces the kernel by one that the rollup node reveals page by page.

use crate::Result;
use tezos_smart_rollup::dac::{reveal_loop, V0SliceContentPage, MAX_PAGE_SIZE};
use tezos_smart_rollup::host::Runtime;
use tezos_smart_rollup::storage::path::{RefPath, PATH_KERNEL_BOOT};

/// Two levels of hashes above the content allow 58 MB.
const DEPTH: usize = 3;

const INCOMING: RefPath = RefPath::assert_from(b"/incoming");

/// The new kernel starts with the next run. Every rollup node stops here until it has all pages.
pub fn install<Host: Runtime>(host: &mut Host, root: &[u8]) -> Result<()> {
    let root = root.try_into().map_err(|_| "a root hash has 33 bytes")?;
    let mut pages = vec![0; DEPTH * MAX_PAGE_SIZE];
    let mut size = 0;
    let mut append = |host: &mut Host, page: V0SliceContentPage| {
        host.store_write(&INCOMING, page.as_ref(), size).map_err(|_| "the kernel is too large")?;
        size += page.as_ref().len();
        Ok(())
    };

    if let Err(reason) = reveal_loop(host, 0, root, &mut pages, DEPTH, &mut append) {
        let _ = host.store_delete(&INCOMING);
        return Err(reason);
    }
    host.store_move(&INCOMING, &PATH_KERNEL_BOOT).map_err(|_| "the kernel is empty")?;
    host.write_debug(&format!("upgrade to a kernel of {size} bytes\n"));
    Ok(())
}
