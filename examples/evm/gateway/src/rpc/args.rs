//! A request's positional arguments.

use crate::error::{Code, Result};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

/// No method takes more.
const ARGS_MAX: usize = 4;

/// A parser's message quotes the input.
const REASON_CHARS: usize = 300;

pub struct Args<'a>(Vec<&'a RawValue>);

impl<'a> Args<'a> {
    pub fn parse(params: Option<&'a RawValue>) -> Result<Self> {
        let values = serde_json::from_str::<Vec<_>>(params.map_or("[]", RawValue::get));
        let values = values.map_err(|_| Code::InvalidParams.error("non-array args"))?;
        Ok(Self(values[..values.len().min(ARGS_MAX)].to_vec()))
    }

    pub fn optional<T: DeserializeOwned>(&self, index: usize) -> Result<Option<T>> {
        let Some(value) = self.0.get(index) else { return Ok(None) };
        serde_json::from_str(value.get()).map_err(|error| {
            Code::InvalidParams.error(format!("invalid argument {index}: {:.REASON_CHARS$}", error.to_string()))
        })
    }

    pub fn required<T: DeserializeOwned>(&self, index: usize) -> Result<T> {
        let missing = || Code::InvalidParams.error(format!("missing value for required argument {index}"));
        self.optional(index)?.ok_or_else(missing)
    }
}
