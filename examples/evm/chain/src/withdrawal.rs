//! The contract call that sends tez back to L1.

use alloy_primitives::{Address, Log, U256, address};
use alloy_sol_types::{SolCall, SolEvent, sol};

pub const ADDRESS: Address = address!("ff00000000000000000000000000000000000001");
pub const GAS: u64 = 50_000;
pub const WEI_PER_MUTEZ: U256 = U256::from_limbs([1_000_000_000_000, 0, 0, 0]);

sol! {
    /// It returns a value, because Solidity otherwise refuses to call an address that has no code.
    function withdraw(string receiver) external payable returns (bool);

    #[derive(Debug, PartialEq)]
    event Withdrawal(address indexed sender, string receiver, uint256 mutez);
}

/// The selector, the string's offset and length, and its 36 characters in two words.
const CALL_BYTES: usize = 4 + 4 * 32;

/// tz1, tz2, tz3 and tz4. The kernel cannot see whether a KT1 exists and takes tez, so paying one could lose it.
const PREFIXES: [[u8; 3]; 4] = [[6, 161, 159], [6, 161, 161], [6, 161, 164], [6, 161, 166]];

fn is_tz_address(text: &str) -> bool {
    let decoded = bs58::decode(text).with_check(None).into_vec().unwrap_or_default();
    decoded.len() == 3 + 20 && PREFIXES.iter().any(|prefix| decoded.starts_with(prefix))
}

/// Checks a call, and returns the log that records it or the reason to revert.
pub(crate) fn request(sender: Address, wei: U256, input: &[u8]) -> Result<Log, &'static str> {
    // Base58 takes quadratic time, so a longer string must not reach it.
    let input = &input[..input.len().min(CALL_BYTES)];
    let call = withdrawCall::abi_decode(input).map_err(|_| "expected withdraw(string) with a tz address")?;
    if !is_tz_address(&call.receiver) {
        return Err("the receiver is not a tz address");
    }
    let (mutez, fraction) = wei.div_rem(WEI_PER_MUTEZ);
    if mutez.is_zero() || !fraction.is_zero() {
        return Err("the value must be a positive multiple of 10^12 wei, which is one mutez");
    }
    if mutez > U256::from(i64::MAX) {
        return Err("the value exceeds Tezos' largest amount");
    }
    Ok(Log { address: ADDRESS, data: Withdrawal { sender, receiver: call.receiver, mutez }.encode_log_data() })
}

/// No contract can have `ADDRESS`, so only `request` makes logs with it.
pub(crate) fn from_log(log: &Log) -> Option<Withdrawal> {
    (log.address == ADDRESS).then(|| Withdrawal::decode_log_data(&log.data).expect("`request` made this log"))
}

#[test]
fn only_a_tz_address_can_be_the_receiver() {
    let withdraw = |text: &str| request(ADDRESS, WEI_PER_MUTEZ, &withdrawCall { receiver: text.into() }.abi_encode());
    assert!(withdraw("tz1KqTpEZ7Yob7QbPE4Hy4Wo8fHG8LhKxZSx").is_ok());
    assert_eq!(withdraw("KT1Q9AtWDGeEooPTJkqDzTPCiPKdDiJHsmuL"), Err("the receiver is not a tz address"));
}
