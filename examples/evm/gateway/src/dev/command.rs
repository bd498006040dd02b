//! Runs the program of `--dev-command`.

use crate::error::{Code, Result};
use std::path::Path;
use std::process::{Command, Stdio};

/// The error of a failed run is its last line.
pub async fn run(program: &Path, arguments: &[&str]) -> Result<()> {
    let mut command = Command::new(program);
    command.args(arguments).stdin(Stdio::null());
    let failure = |reason| Code::Internal.error(format!("--dev-command {}: {reason}", program.display()));
    let output = tokio::task::spawn_blocking(move || command.output()).await?.map_err(|it| failure(it.to_string()))?;
    match String::from_utf8_lossy(&output.stderr).lines().last() {
        _ if output.status.success() => Ok(()),
        Some(line) => Err(Code::Default.error(line)),
        None => Err(failure(output.status.to_string())),
    }
}
