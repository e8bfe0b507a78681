"""The rules that select a proxy from the environment."""

import pytest

from copyhold.apis.problems import Invalid
from copyhold.manager.transport.proxy import Proxy, Url, from_environment, parse_proxy, parse_url


def chosen(server: str, **environment: str) -> Proxy | None:
    """The proxy for a server's URL."""
    url = parse_url(server)
    assert url is not None
    return from_environment(url, environment)


@pytest.mark.parametrize(
    ("rules", "direct", "proxied"),
    [
        ("", "localhost 127.0.0.1 127.9.9.9 [::1] [::ffff:127.0.0.1]", "a.test 10.0.0.1"),
        ("*", "a.test 10.0.0.1", ""),
        ("b.test, * ", "a.test", ""),
        ("A.test", "a.test x.a.test X.A.TEST:6443", "xa.test a.test.org"),
        (".a.test", "x.a.test", "a.test"),
        ("*.a.test", "x.y.a.test", "a.test"),
        ("a.test:443", "a.test x.a.test:443", "a.test:6443"),
        ("10.0.0.1", "10.0.0.1:6443", "10.0.0.11 x.10.0.0.1"),
        ("10.0.0.1:6443", "10.0.0.1:6443", "10.0.0.1"),
        ("10.96.0.1/12", "10.96.0.1 10.111.0.1:1", "10.112.0.1 a.test [fd00::1]"),
        ("fd00::/8", "[fd12::1]", "[fe00::1] 10.0.0.1"),
        ("fd00:0::1,[fd00::2]:443", "[fd00::1]:1 [fd00::2]", "[fd00::2]:1"),
        (",:443,10.0.0.0/99,0.1,10.*,https://a.test", "", "a.test a.test. 10.0.0.1"),
    ],
)
def test_no_proxy_follows_the_rules_of_go(rules: str, direct: str, proxied: str) -> None:
    """A malformed entry matches nothing."""
    hosts = direct.split() + proxied.split()
    assert [host for host in hosts if chosen(f"https://{host}", HTTPS_PROXY="p", NO_PROXY=rules)] == proxied.split()


@pytest.mark.parametrize(
    ("scheme", "environment", "host"),
    [
        ("https", {"HTTPS_PROXY": "upper", "https_proxy": "lower"}, "upper"),
        ("https", {"HTTPS_PROXY": "", "https_proxy": "lower"}, "lower"),
        ("https", {"HTTP_PROXY": "plain", "ALL_PROXY": "all"}, None),
        ("http", {"http_proxy": "plain", "HTTPS_PROXY": "upper"}, "plain"),
        ("https", {"HTTPS_PROXY": "ftp://invalid", "no_proxy": "a.test"}, None),
        ("https", {"HTTPS_PROXY": "upper", "NO_PROXY": "b.test", "no_proxy": "a.test"}, "upper"),
    ],
)
def test_the_variable_depends_on_the_scheme(scheme: str, environment: dict[str, str], host: str | None) -> None:
    """The upper-case variable takes precedence."""
    proxy = chosen(f"{scheme}://a.test", **environment)
    assert (proxy and proxy.url.host) == host


@pytest.mark.parametrize(
    ("text", "url"),
    [
        ("p:3128", Url("http", "p", 3128)),
        ("HTTPS://P/", Url("https", "p", 443, "/")),
        ("socks5h://a%40b:c@d@[fd00::1]", Url("socks5h", "fd00::1", 1080, username=b"a@b", password=b"c@d")),
    ],
)
def test_scheme_and_port_of_a_proxy_url_are_optional(text: str, url: Url) -> None:
    assert parse_proxy(text, "HTTPS_PROXY").url == url


@pytest.mark.parametrize("text", ["ftp://u:{}@p", "http://u:{}", "http://{}:1/x@p", "u:{}#@p", "http://u:{}@[p", "u:{}@a b"])
def test_an_invalid_proxy_url_is_not_quoted(text: str) -> None:
    with pytest.raises(Invalid, match="HTTPS_PROXY is not a valid proxy URL") as caught:
        chosen("https://a.test", HTTPS_PROXY=text.format("s3cr3t"))
    assert "s3cr3t" not in caught.value.message
    assert caught.value.__context__ is None
