//! A panic fails its callback as a failed `CHECK` does in C, with the reason `FILE:LINE: MESSAGE`.
use core::fmt::{Display, Write};
use core::panic::Location;

extern "C" {
    fn check_failed(file: *const u8, line: i32, message: *const u8) -> !;
}

/// A C string that takes as much text as fits.
struct Text {
    bytes: [u8; 400],
    len: usize,
}

impl Write for Text {
    fn write_str(&mut self, text: &str) -> core::fmt::Result {
        let count = text.len().min(self.bytes.len() - 1 - self.len);
        self.bytes[self.len..][..count].copy_from_slice(&text.as_bytes()[..count]);
        self.len += count;
        Ok(())
    }
}

impl Text {
    fn of(value: &dyn Display) -> Text {
        let mut text = Text { bytes: [0; 400], len: 0 };
        let _ = write!(text, "{value}");
        text
    }
}

struct Panic {
    file: Text,
    line: u32,
    text: Text,
    message_at: usize,
}

impl Panic {
    /// Rust 1.63 gives the message only within "panicked at 'MESSAGE', PLACE". From 1.73 on that is "panicked at PLACE:\nMESSAGE".
    fn new(info: &dyn Display, place: Option<&Location>) -> Panic {
        const OLD_START: &[u8] = b"panicked at '";
        let (file, line) = place.map_or(("", 0), |place| (place.file(), place.line()));
        let mut text = Text::of(info);
        let written = &text.bytes[..text.len];
        let message_at = if written.starts_with(OLD_START) {
            let end = written.windows(3).rposition(|bytes| bytes == b"', ");
            text.bytes[end.unwrap_or(text.len)] = 0;
            OLD_START.len()
        } else {
            written.iter().position(|&byte| byte == b'\n').map_or(0, |at| at + 1)
        };
        Panic { file: Text::of(&file), line, text, message_at }
    }

    fn trap(&self) -> ! {
        unsafe { check_failed(self.file.bytes.as_ptr(), self.line as i32, self.text.bytes[self.message_at..].as_ptr()) }
    }
}

#[cfg(all(target_arch = "wasm32", feature = "std"))]
pub(crate) fn install() {
    std::panic::set_hook(std::boxed::Box::new(|info| Panic::new(info, info.location()).trap()));
}

#[cfg(all(target_arch = "wasm32", not(feature = "std")))]
pub(crate) use handler::install;

#[cfg(all(target_arch = "wasm32", not(feature = "std")))]
mod handler {
    /// Only an application sets this, because a kernel of your own has no `check_failed` to link with.
    static mut HOOK: Option<fn(&core::panic::PanicInfo)> = None;

    pub(crate) fn install() {
        if cfg!(feature = "panic-handler") {
            unsafe { HOOK = Some(|info| super::Panic::new(info, info.location()).trap()) }
        }
    }

    #[cfg(feature = "panic-handler")]
    #[panic_handler]
    fn panic(info: &core::panic::PanicInfo) -> ! {
        // Volatile, or the compiler calls the only possible hook directly.
        if let Some(hook) = unsafe { core::ptr::addr_of!(HOOK).read_volatile() } {
            hook(info)
        }
        core::arch::wasm32::unreachable()
    }
}

#[cfg(target_arch = "wasm32")]
pub(crate) fn trapping(work: impl FnOnce()) {
    work()
}

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use native::{install, trapping};

/// In tests a panic unwinds to the callback's beginning, and traps there.
#[cfg(not(target_arch = "wasm32"))]
mod native {
    use super::Panic;
    use std::cell::Cell;
    use std::panic::{catch_unwind, set_hook, take_hook, AssertUnwindSafe};

    std::thread_local!(static LAST: Cell<Option<Panic>> = const { Cell::new(None) });

    pub(crate) fn install() {
        static ONCE: std::sync::Once = std::sync::Once::new();
        ONCE.call_once(|| {
            let print = take_hook();
            set_hook(std::boxed::Box::new(move |info| {
                LAST.with(|last| last.set(Some(Panic::new(info, info.location()))));
                print(info)
            }))
        })
    }

    pub(crate) fn trapping(work: impl FnOnce()) {
        if catch_unwind(AssertUnwindSafe(work)).is_err() {
            LAST.with(Cell::take).unwrap_or_else(|| Panic::new(&"a panic", None)).trap()
        }
    }
}
