"""The Kubernetes `cidr()` library. As in Go's `netip.Prefix`, host bits are kept until `masked()` is called."""

import ipaddress
from typing import ClassVar

from copyhold.apis.values import value_class
from copyhold.policy.cel.error import CelError
from copyhold.policy.cel.ext import ip as addresses
from copyhold.policy.cel.ext.ip import IP, Address
from copyhold.policy.cel.library import Function, Library, globally, member
from copyhold.policy.cel.types import BOOL, INT, STRING, Type, opaque
from copyhold.policy.cel.values import Opaque

TYPE = opaque("net.CIDR")


@value_class
class CIDR(Opaque):
    """An IP address and a prefix length."""

    cel: ClassVar[Type] = TYPE

    address: Address
    length: int

    def __str__(self) -> str:
        return f"{self.address}/{self.length}"

    @property
    def network(self) -> int:
        """The first `length` bits of the address."""
        return _prefix_bits(self.address, self.length)


def _prefix_bits(address: Address, bits: int) -> int:
    return int(address) >> (address.max_prefixlen - bits)


def network(text: str) -> CIDR | None:
    """Parse a CIDR, or return None if it is invalid."""
    before, slash, bits = text.rpartition("/")
    address = addresses.address(before) if slash else None
    # Go accepts neither a sign nor leading zeros here.
    plain = len(bits) <= 3 and bits.isascii() and bits.isdigit() and (bits == "0" or not bits.startswith("0"))
    if address is None or not plain or int(bits) > address.max_prefixlen:
        return None
    return CIDR(address, int(bits))


def parse(text: str) -> CIDR:
    """Parse a CIDR. Raises CelError."""
    found = network(text)
    if found is None:
        raise CelError("the text is not a valid network like 10.0.0.0/8 (zones and IPv4 within IPv6 are not allowed)")
    return found


def is_cidr(text: str) -> bool:
    """Return True if the text is a valid CIDR."""
    return network(text) is not None


def contains_ip(cidr: CIDR, ip: IP) -> bool:
    """Return True if the network contains the address. An address of the other IP family is never contained."""
    return cidr.address.version == ip.address.version and _prefix_bits(ip.address, cidr.length) == cidr.network


def contains_cidr(cidr: CIDR, other: CIDR) -> bool:
    """Return True if `cidr` contains all addresses of `other`."""
    return cidr.length <= other.length and contains_ip(cidr, IP(other.address))


def masked(cidr: CIDR) -> CIDR:
    """Return the CIDR with its host bits set to zero."""
    rest = cidr.address.max_prefixlen - cidr.length
    family = ipaddress.IPv4Address if cidr.address.version == 4 else ipaddress.IPv6Address
    return CIDR(family(cidr.network << rest), cidr.length)


LIBRARY = Library(
    "cidr",
    functions=(
        Function("cidr", globally((STRING,), TYPE, parse)),
        Function("isCIDR", globally((STRING,), BOOL, is_cidr)),
        Function("string", globally((TYPE,), STRING, str)),
        Function(
            "containsIP",
            member((TYPE, STRING), BOOL, lambda cidr, text: contains_ip(cidr, addresses.parse(text))),
            member((TYPE, addresses.TYPE), BOOL, contains_ip),
        ),
        Function(
            "containsCIDR",
            member((TYPE, STRING), BOOL, lambda cidr, text: contains_cidr(cidr, parse(text))),
            member((TYPE, TYPE), BOOL, contains_cidr),
        ),
        Function("ip", member((TYPE,), addresses.TYPE, lambda cidr: IP(cidr.address))),
        Function("masked", member((TYPE,), TYPE, masked)),
        Function("prefixLength", member((TYPE,), INT, lambda cidr: cidr.length)),
    ),
    types=(TYPE,),
)
