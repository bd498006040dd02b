//! Finds the client of a request, which may have come through proxies.

use hyper::HeaderMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::str::FromStr;

/// Subnets as IPv6 addresses, each with its mask.
#[derive(Clone, Default)]
pub struct Proxies(Vec<(u128, u128)>);

fn bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => address.to_ipv6_mapped().into(),
        IpAddr::V6(address) => address.into(),
    }
}

fn subnet(text: &str) -> Option<(u128, u128)> {
    let (address, length) = text.split_once('/').map_or((text, None), |(address, length)| (address, Some(length)));
    let address: IpAddr = address.parse().ok()?;
    let width: u32 = if address.is_ipv4() { 32 } else { 128 };
    let host_bits = width.checked_sub(length.map_or(Some(width), |length| length.parse().ok())?)?;
    Some((bits(address), u128::MAX.checked_shl(host_bits).unwrap_or(0)))
}

impl FromStr for Proxies {
    type Err = ();

    fn from_str(list: &str) -> Result<Self, ()> {
        list.split(',').map(subnet).collect::<Option<_>>().map(Self).ok_or(())
    }
}

impl Proxies {
    fn contains(&self, address: impl Into<IpAddr>) -> bool {
        let address = bits(address.into());
        self.0.iter().any(|(proxy, mask)| (proxy ^ address) & mask == 0)
    }

    /// A lone subnet, or one of all addresses, can have users in it. Skipping them would let them choose their address.
    fn may_have_users(&self) -> bool {
        let is_lone = |&(first, mask): &(u128, u128)| {
            mask != u128::MAX && self.0.iter().all(|other| other.1 == mask && (other.0 ^ first) & mask == 0)
        };
        self.0.first().is_some_and(is_lone)
            || (self.contains([0u8; 4]) && self.contains([u8::MAX; 4]))
            || (self.contains([0u8; 16]) && self.contains([u8::MAX; 16]))
    }

    /// The last address in `X-Forwarded-For` that is no proxy. Only a proxy's header counts.
    pub fn client(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines = headers.get_all("x-forwarded-for").iter().rev();
        let mut earlier = lines.flat_map(|line| line.to_str().unwrap_or("").rsplit(',')).map(|entry| {
            let entry = entry.trim();
            entry.parse().map(|with_port: SocketAddr| with_port.ip()).or(entry.trim_matches(['[', ']']).parse())
        });
        let mut client = peer;
        while self.contains(client)
            && let Some(Ok(address)) = earlier.next()
        {
            client = address;
            if self.may_have_users() {
                break;
            }
        }
        match client.to_canonical() {
            // One user has a whole /64.
            IpAddr::V6(address) => Ipv6Addr::from(u128::from(address) >> 64 << 64).into(),
            address => address,
        }
    }
}
