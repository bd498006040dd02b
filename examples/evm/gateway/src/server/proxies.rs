//! Finds the client of a request, which may have come through proxies.

use hyper::HeaderMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::str::FromStr;

/// Subnets as IPv6 addresses, each with its mask.
#[derive(Clone, Default)]
pub struct Subnets(Vec<(u128, u128)>);

#[derive(Default)]
pub struct Proxies {
    /// Their `X-Forwarded-For` is believed. A subnet can have users in it, so only single addresses are also skipped.
    pub trusted: Subnets,
    /// Believed and skipped.
    pub skipped: Subnets,
}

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

impl FromStr for Subnets {
    type Err = ();

    fn from_str(list: &str) -> Result<Self, ()> {
        list.split(',').map(subnet).collect::<Option<_>>().map(Self).ok_or(())
    }
}

impl Subnets {
    fn contains(&self, address: impl Into<IpAddr>) -> bool {
        let address = bits(address.into());
        self.0.iter().any(|(proxy, mask)| (proxy ^ address) & mask == 0)
    }

    /// True if one subnet has all addresses of IPv4, as `0.0.0.0/0` and `::/0` do.
    pub fn has_everybody(&self) -> bool {
        let any = bits([0u8; 4].into());
        self.0.iter().any(|(subnet, mask)| mask.trailing_zeros() >= 32 && (subnet ^ any) & mask == 0)
    }
}

impl Proxies {
    /// The last address in `X-Forwarded-For` that is not skipped. Only a proxy's header counts.
    pub fn client(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines = headers.get_all("x-forwarded-for").iter().rev();
        let mut earlier = lines.flat_map(|line| line.to_str().unwrap_or("").rsplit(',')).map(|entry| {
            let entry = entry.trim();
            entry.parse().map(|with_port: SocketAddr| with_port.ip()).or(entry.trim_matches(['[', ']']).parse())
        });
        let mut client = peer;
        let mut is_believed = self.trusted.contains(peer) || self.skipped.contains(peer);
        while is_believed && let Some(Ok(address)) = earlier.next() {
            client = address;
            is_believed = self.skipped.contains(client) || self.trusted.0.contains(&(bits(client), u128::MAX));
        }
        match client.to_canonical() {
            // One user has a whole /64.
            IpAddr::V6(address) => Ipv6Addr::from(u128::from(address) >> 64 << 64).into(),
            address => address,
        }
    }
}
