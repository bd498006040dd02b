#!/usr/bin/env python3
"""A new project in Rust under `dsn dev`: its heap, its panics, its own allocator, and a build with floats."""

import json
import pathlib

from terminal import Terminal
from toolchain import find_rust

# isort: split
from tests.lib.harness import ROOT, check, main, until

SOURCE = pathlib.Path(__file__).with_name("rust_faults.rs.in").read_text()

HELPER = """#[inline(never)] pub fn divide(a: u64, b: u64) -> u64 { a / b }
pub struct Mean<T>(pub T);
impl<T: Into<u64>> Mean<T> {
    #[inline(never)] pub fn of(self, n: u64) -> u64 { (self.0.into() as f64 / n as f64) as u64 }
}
"""

CUSTOM_MANIFEST = f"""package = {{ name = "custom", version = "1.0.0", edition = "2021" }}
lib = {{ path = "lib.rs", crate-type = ["cdylib"] }}
dependencies.dsn.path = "{ROOT}/rollup-kernel/rust"
"""

# As dlmalloc 0.2.14 does, it first takes the memory that the linker has left.
ALLOCATOR = """
#[cfg(target_arch = "wasm32")]
mod own {
    use std::alloc::{GlobalAlloc, Layout};
    extern "C" { static __heap_base: u8; static __heap_end: u8; }
    static mut FREE: (usize, usize) = (0, 0);
    #[global_allocator]
    static OWN: Own = Own;
    struct Own;
    unsafe impl GlobalAlloc for Own {
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            let size = (layout.size() + 15) & !15;
            if FREE.0 == 0 { FREE = (&__heap_base as *const u8 as usize, &__heap_end as *const u8 as usize) }
            if FREE.0 + size > FREE.1 {
                let first = std::arch::wasm32::memory_grow(0, size / 65536 + 1);
                if first == usize::MAX { return std::ptr::null_mut() }
                FREE = (first * 65536, std::arch::wasm32::memory_size(0) * 65536);
            }
            FREE.0 += size;
            (FREE.0 - size) as *mut u8
        }
        unsafe fn dealloc(&self, _: *mut u8, _: Layout) {}
    }
}
"""


def at(text):
    return f"application.rs:{SOURCE[: SOURCE.index(text)].count(chr(10)) + 1}: "


PANICS = {
    "expect 0": at('"expect" =>') + "no such order",
    f"add {2**64 - 1}": at('"add" =>') + "attempt to add with overflow",
    "index 3": at('"index" =>') + "index out of bounds: the len is 3 but the index is 3",
    "long 300": at('"long" =>') + "é" * 90,
    "depend 0": "helper-1.0.0/lib.rs:1: attempt to divide by zero",
    "fill 17000000": "the heap is full: a callback has 16 MiB",
}


def create_project(terminal, directory):
    terminal.type(f"dsn new-app --language rust --source {ROOT} faults && cd faults")
    (directory / "helper").mkdir()
    (directory / "helper/lib.rs").write_text(HELPER)
    (directory / "helper/Cargo.toml").write_text(
        '[package]\nname = "helper"\nversion = "1.0.0"\n[lib]\npath = "lib.rs"\n'
    )
    terminal.type("""sed -i '/^dsn = /a helper = { path = "../helper" }' Cargo.toml""")
    (directory / "faults/application.rs").write_text(SOURCE)


def call(terminal, action):
    return json.loads(
        terminal.type(f"dsn call --sign-key key --action '{action}' --json --timeout 2m 2>/dev/null; true")
    )


def check_heap(terminal):
    first, large, again = (call(terminal, action) for action in ("heap 100", "fill 5000000", "heap 100"))
    texts = [outcome["events"][0]["fields"]["text"] for outcome in (first, large, again)]
    check(texts == ["[8, 100] <9801>", "5000000", "[8, 100] <9801>"], texts)
    check(first["steps"] == again["steps"], f"the steps depend on an earlier call: {first}, {again}")


def check_panics(terminal):
    for action, reason in PANICS.items():
        outcome = call(terminal, action)
        check((outcome["cause"], outcome["reason"]) == ("trap", reason), outcome)
    reason = PANICS["expect 0"]
    until(lambda: reason in terminal.log.read_text(), 60, lambda: f"the log has the panic: {terminal.rollup.tail()}")
    said = terminal.type("! dsn call --sign-key key --action 'expect 0' --timeout 2m")
    check(reason in said, said)


def check_custom_kernel(terminal, folder):
    """It has none of an application's functions to link with, and may be built without LTO."""
    folder.mkdir()
    (folder / "Cargo.toml").write_text(CUSTOM_MANIFEST)
    (folder / "lib.rs").write_text('#![no_std]\n#[no_mangle] extern "C" fn kernel_run() { dsn::charge(1); panic!() }')
    link = "-C linker=wasm-ld -C link-arg=--allow-undefined"
    terminal.type(f"(cd {folder} && cargo rustc -q --release --target wasm32-unknown-unknown -- {link})")
    imports = terminal.type(f"wasm-objdump -x -j Import {folder}/target/wasm32-*/release/custom.wasm")
    check("dsn_charge" in imports and "check_failed" not in imports, imports)


def test(args, directory, worlds):
    rust = find_rust(args.build)
    terminal = Terminal(args.build, directory, committee=True)
    worlds.append(terminal)
    terminal.type(f"export PATH={args.build}/cli:{rust}:$PATH")
    check_custom_kernel(terminal, directory / "custom")
    create_project(terminal, directory)
    check(terminal.type("make test").endswith("passed"), "the application's own tests fail")
    output = terminal.type("make")
    check("warning" not in output, output)
    kernel = (directory / "faults/build/kernel.wasm").read_bytes()
    check(all(bytes(path) not in kernel for path in (directory, ROOT, args.build)), "the kernel names a folder")

    terminal.run("make run")
    terminal.type("dsn keygen --output key")
    check_heap(terminal)
    check_panics(terminal)
    submit = f"curl -s {terminal.url}/v1/transactions --data-binary"
    check("too long" in terminal.type(f"{submit} goodbye"), "ADMIT does not refuse")
    terminal.type(f"{submit} hello")
    read = f"curl -s 'http://127.0.0.1:{terminal.port}/state/value?path=/state/app/raw'"
    terminal.expect(read, b"hello".hex())

    source = directory / "faults/application.rs"
    source.write_text(SOURCE + ALLOCATOR)
    terminal.type("make")
    terminal.reloaded(1)
    terminal.expect(read, b"hello".hex())
    check_heap(terminal)

    source.write_text(SOURCE.replace("helper::divide(1, number)", "helper::Mean(call.sender.0[9]).of(number)"))
    said = terminal.type("! make")
    check("floating point" in said and "\n    helper::Mean<" in said and "Use integers" in said, said)


main(__doc__, test)
