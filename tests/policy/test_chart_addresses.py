"""The addresses from which charts are not pulled."""

from ipaddress import ip_address, ip_network

import pytest
from hypothesis import given
from hypothesis.strategies import ip_addresses

from copyhold.policy.chart_addresses import refusal

SERVER = ip_address("10.96.0.1")


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("93.184.215.14", ""),
        ("10.0.0.7", ""),
        ("192.168.1.1", ""),
        ("2606:2800:220:1::1", ""),
        ("fd12:3456::1", ""),
        ("::ffff:10.0.0.7", ""),
        ("64:ff9b::5db8:d70e", ""),
        ("127.0.0.1", "a loopback address"),
        ("127.9.9.9", "a loopback address"),
        ("::1", "a loopback address"),
        ("::ffff:127.0.0.1", "a loopback address"),
        ("64:ff9b::7f00:1", "a loopback address"),
        ("2002:7f00:1::", "a loopback address"),
        ("169.254.0.1", "a link-local address"),
        ("fe80::1", "a link-local address"),
        ("fe80::1%eth0", "a link-local address"),
        ("169.254.169.254", "a cloud's metadata address"),
        ("::ffff:169.254.169.254", "a cloud's metadata address"),
        ("fd00:ec2::254", "a cloud's metadata address"),
        ("0.0.0.0", "an unspecified address"),
        ("0.1.2.3", "an unspecified address"),
        ("::", "an unspecified address"),
        ("224.0.0.1", "a multicast address"),
        ("ff02::1", "a multicast address"),
        ("255.255.255.255", "a reserved address"),
        ("10.96.0.1", "the address of an API server"),
        ("::ffff:10.96.0.1", "the address of an API server"),
    ],
)
def test_internal_addresses_are_refused(address: str, expected: str) -> None:
    assert refusal(ip_address(address), servers=[SERVER]) == expected


@pytest.mark.parametrize(
    ("address", "network", "allowed"),
    [
        ("127.0.0.1", "127.0.0.0/8", True),
        ("::ffff:127.0.0.1", "127.0.0.1/32", True),
        ("::ffff:127.0.0.1", "::ffff:127.0.0.1/128", True),
        ("10.96.0.1", "10.96.0.1/32", True),
        ("127.0.0.1", "127.0.0.2/32", False),
        ("::1", "127.0.0.0/8", False),
        ("fe80::1%eth0", "fe80::/10", True),
    ],
)
def test_an_administrator_may_allow_a_network(address: str, network: str, allowed: bool) -> None:
    assert (refusal(ip_address(address), [ip_network(network)], [SERVER]) == "") is allowed


@given(ip_addresses())
def test_an_allowed_address_is_never_refused(address: object) -> None:
    found = ip_address(str(address))
    assert refusal(found, [ip_network(str(found))]) == ""


@given(ip_addresses(v=4))
def test_ipv4_address_is_treated_the_same_in_ipv6_notation(address: object) -> None:
    assert refusal(ip_address(f"::ffff:{address}")) == refusal(ip_address(str(address)))
