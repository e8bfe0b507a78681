"""The addresses that charts are never pulled from, so that a Template's author cannot exploit the controller's network access."""

from collections.abc import Collection, Sequence
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network, ip_address, ip_network

type Address = IPv4Address | IPv6Address
type Network = IPv4Network | IPv6Network

METADATA = frozenset(map(ip_address, ("169.254.169.254", "fd00:ec2::254", "100.100.100.200", "168.63.129.16")))
"""The metadata services of cloud providers, which hand out credentials. Only the first is link-local."""

_THIS_NETWORK = ip_network("0.0.0.0/8")  # some systems route all of it to the local host
_NAT64 = ip_network("64:ff9b::/96")


def refusal(address: Address, allowed: Sequence[Network] = (), servers: Collection[Address] = ()) -> str:
    """The reason why an address is refused, such as `a loopback address`, or an empty string.

    `servers` are the addresses of API servers. An IPv6 address that embeds an IPv4 address is checked as that address.
    """
    meanings = _destinations(address)
    if any(
        meant in network
        for meant in (_without_zone(address), *meanings)
        for network in allowed
        if meant.version == network.version
    ):
        return ""
    return next(filter(None, (_refusal(meant, servers) for meant in meanings)), "")


def _without_zone(address: Address) -> Address:
    """The address without its zone (`%eth0`), so that it can be compared with networks."""
    return type(address)(int(address))


def _destinations(address: Address) -> list[Address]:
    """The addresses that a connection may reach: the address itself, its embedded IPv4 address, or both."""
    if isinstance(address, IPv4Address):
        return [address]
    plain = IPv6Address(int(address))
    if plain.ipv4_mapped is not None:
        return [plain.ipv4_mapped]
    if plain in _NAT64:
        return [IPv4Address(int(plain) & 0xFFFFFFFF)]
    return [plain] if plain.sixtofour is None else [plain, plain.sixtofour]


def _refusal(address: Address, servers: Collection[Address]) -> str:
    if address in servers:
        return "the address of an API server"
    if address in METADATA:
        return "a cloud's metadata address"
    if address.is_loopback:
        return "a loopback address"
    if address.is_link_local:
        return "a link-local address"
    if address.is_unspecified or (isinstance(address, IPv4Address) and address in _THIS_NETWORK):
        return "an unspecified address"
    if address.is_multicast:
        return "a multicast address"
    return "a reserved address" if address.is_reserved else ""
