//! The build script of an application's Cargo.toml. It gives a plain `cargo test` the library and the settings of `make test`.
use std::process::{exit, Command};

fn main() {
    println!("cargo:rerun-if-changed=Makefile");
    if std::env::var("TARGET").unwrap_or_default().starts_with("wasm32") {
        return;
    }
    let status = Command::new("make").args(["--silent", "--no-print-directory", "cargo-settings"]).status();
    if !matches!(status, Ok(status) if status.success()) {
        eprintln!("`make cargo-settings` failed; expected make on PATH, and a Makefile that includes DSN's application.mk");
        exit(1);
    }
}
