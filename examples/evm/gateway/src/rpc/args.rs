//! A request's positional arguments.

use crate::error::{Code, Result};
use jsonrpsee::types::Params;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub struct Args(Vec<Value>);

impl Args {
    pub fn parse(params: &Params) -> Result<Self> {
        let values: Option<Vec<Value>> = params.parse().map_err(|_| Code::InvalidParams.error("non-array args"))?;
        Ok(Self(values.unwrap_or_default()))
    }

    pub fn optional<T: DeserializeOwned>(&self, index: usize) -> Result<Option<T>> {
        let Some(value) = self.0.get(index) else { return Ok(None) };
        serde_json::from_value(value.clone())
            .map_err(|error| Code::InvalidParams.error(format!("invalid argument {index}: {error}")))
    }

    pub fn required<T: DeserializeOwned>(&self, index: usize) -> Result<T> {
        let missing = || Code::InvalidParams.error(format!("missing value for required argument {index}"));
        self.optional(index)?.ok_or_else(missing)
    }
}
