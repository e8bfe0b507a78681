"""Kubernetes' CEL functions give the same result in the real API server and in Copyhold.

Each expression is a validation rule of one CRD, so three requests test them all. Creating the CRD reports the rules that do not
compile. Creating an object reports those that are false or fail.
"""

import re
from collections.abc import Iterator, Sequence

import pytest

from copyhold.policy import cel
from tests.realserver.access import Access
from tests.support.api import Api
from tests.support.scenario.cel_verdicts import Verdict, evaluated, rules_definition

pytestmark = pytest.mark.e2e


EXPRESSIONS = {
    "quantity": r"""
        quantity("1") == quantity("1000m")
        quantity("1Gi") == quantity("1024Mi")
        quantity("1Gi") == quantity("1G")
        quantity("0.5").asInteger() == 0
        quantity("100m").asInteger() == 0
        quantity("1e3").asInteger() == 1000
        quantity("1k").asInteger() == 1000
        quantity("8Ti").isInteger()
        quantity("1Ei").isInteger()
        quantity("1.5Gi").isInteger()
        quantity("1000m").isInteger()
        quantity("9999999999999999999999999999999999999G").isInteger()
        quantity("9999999999999999999999999999999999999G").asInteger() == 0
        quantity("50k").add(quantity("20k")) == quantity("70k")
        quantity("50k").add(20) == quantity("50020")
        quantity("50k").sub(quantity("20k")) == quantity("30k")
        quantity("50k").sub(20000) == quantity("30k")
        quantity("50k").add(20).sub(quantity("100k")).sub(-50000) == quantity("20")
        quantity("50k").add("20k") == quantity("70k")
        quantity("50k").sub(20000).asApproximateFloat() == 30000.0
        quantity("1.1").asApproximateFloat() == 1.1
        quantity("1n").asApproximateFloat() == 1e-9
        quantity("200M").compareTo(quantity("0.2G")) == 0
        quantity("50M").compareTo(quantity("50Mi")) == -1
        quantity("50Mi").compareTo(quantity("50M")) == 1
        quantity("150Mi").isGreaterThan(quantity("100Mi"))
        quantity("50Mi").isGreaterThan(quantity("100Mi"))
        quantity("50M").isLessThan(quantity("100M"))
        quantity("0.1n") == quantity("1n")
        quantity("9Ei") == quantity("9223372036854775807")
        sign(quantity("-1")) == -1
        sign(quantity("0")) == 0
        quantity("1").sign() == 1
        quantity("1") < quantity("2")
        quantity(1) == quantity("1")
        string(quantity("1")) == "1"
        [quantity("2"), quantity("1")].max() == quantity("2")
        type(quantity("1")) == kubernetes.Quantity
        dyn(quantity("1")).compareTo(quantity("2")) == -1
        dyn(quantity("1")).compareTo(semver("1.0.0")) == 0
        isQuantity("1.3Gi")
        isQuantity("1,3G")
        isQuantity("200K")
        isQuantity("Mi")
        isQuantity("Ei")
        isQuantity("-")
        isQuantity("")
        isQuantity(" 1")
        isQuantity("1e")
        isQuantity("1e-2")
        isQuantity(".")
        isQuantity("1E")
        isQuantity(1)
        quantity("Three") == quantity("3")
    """,
    "url": r"""
        url("https://user:pass@example.com:80/path?query=val#fragment").getHost() == "example.com:80"
        url("https://example.com:80/").getHostname() == "example.com"
        url("https://[::1]:80/").getHostname() == "::1"
        url("https://[::1]:80/").getHost() == "[::1]:80"
        url("https://example.com:80/").getPort() == "80"
        url("https://example.com/").getPort() == ""
        url("HTTPS://example.com/").getScheme() == "https"
        url("/path").getScheme() == ""
        url("https://example.com/path with spaces/").getEscapedPath() == "/path%20with%20spaces/"
        url("https://example.com/a%2fb").getEscapedPath() == "/a%2fb"
        url("https://example.com").getEscapedPath() == ""
        url("https://example.com/path?k1=a&k2=b&k2=c").getQuery() == {"k1": ["a"], "k2": ["b", "c"]}
        url("https://example.com/path?a+b=c%20d&x").getQuery() == {"a b": ["c d"], "x": [""]}
        url("https://example.com/path?a;b=1").getQuery().size() == 0
        url("https://example.com/path?").getQuery() == {}
        url("https://example.com/") == url("https://example.com/")
        url("https://a:b:c/").getHost() == ""
        url("../relative") == url("/relative")
        string(url("https://example.com")) == ""
        isURL("https://user:pass@example.com:80/path?query=val#fragment")
        isURL("/absolute-path")
        isURL("mailto:someone")
        isURL("https://a:b:c/")
        isURL("../relative-path")
        isURL("https://example.com:port/")
        isURL("https://[::1")
        isURL("https://[1.2.3.4]/")
        isURL("https://exa mple.com/")
        isURL("https://example.com/%zz")
        isURL("https://example.com#fragment")
        isURL("")
        isURL("1a://x")
    """,
    "ip": r"""
        ip("127.0.0.1").family() == 4
        ip("::1").family() == 6
        string(ip("2001:DB8::0:1")) == "2001:db8::1"
        ip("2001:db8::1") == ip("2001:DB8::1")
        ip.isCanonical("2001:db8::abcd")
        ip.isCanonical("2001:DB8::ABCD")
        ip.isCanonical("nonsense")
        ip("0.0.0.0").isUnspecified()
        ip("::").isUnspecified()
        ip("127.9.9.9").isLoopback()
        ip("::2").isLoopback()
        ip("224.0.0.1").isLinkLocalMulticast()
        ip("224.0.1.1").isLinkLocalMulticast()
        ip("ff12::1").isLinkLocalMulticast()
        ip("169.254.169.254").isLinkLocalUnicast()
        ip("fe80::1").isLinkLocalUnicast()
        ip("192.168.0.1").isGlobalUnicast()
        ip("255.255.255.255").isGlobalUnicast()
        ip("ff00::1").isGlobalUnicast()
        ip("127.0.0.256") == ip("127.0.0.1")
        type(ip("::")) == net.IP
        size(ip("::")) == 16
        isIP("127.0.0.1")
        isIP("127.0.0.01")
        isIP("::ffff:1.2.3.4")
        isIP("::ffff:102:304")
        isIP("fe80::1%eth0")
        isIP("1:2:3:4:5:6:7::")
        isIP(":::1")
        isIP("")
    """,
    "cidr": r"""
        cidr("192.168.0.0/24").containsIP(ip("192.168.0.1"))
        cidr("192.168.0.0/24").containsIP("192.168.1.1")
        cidr("192.168.0.9/24").containsIP("192.168.0.1")
        cidr("::/0").containsIP("1.2.3.4")
        cidr("192.168.0.0/24").containsIP("nonsense")
        cidr("192.168.0.0/16").containsCIDR("192.168.10.0/24")
        cidr("192.168.0.0/24").containsCIDR(cidr("192.168.0.0/16"))
        cidr("192.168.0.0/16").containsCIDR("nonsense")
        cidr("192.168.0.1/24").ip() == ip("192.168.0.1")
        cidr("192.168.0.1/24").masked() == cidr("192.168.0.0/24")
        cidr("192.168.0.1/24") == cidr("192.168.0.0/24")
        string(cidr("2001:DB8::1/32").masked()) == "2001:db8::/32"
        cidr("::1/128").prefixLength() == 128
        type(cidr("::/0")) == net.CIDR
        isCIDR("192.168.0.0/16")
        isCIDR("192.168.0.0/33")
        isCIDR("192.168.0.0/016")
        isCIDR("::ffff:1.2.3.4/24")
        isCIDR("192.168.0.0")
        isCIDR("fe80::1%eth0/64")
    """,
    "semver": r"""
        semver("1.2.3").major() == 1 && semver("1.2.3").minor() == 2 && semver("1.2.3").patch() == 3
        semver("1.2.3").compareTo(semver("2.0.0")) == -1
        semver("1.2.3").isGreaterThan(semver("1.2.3-rc.1"))
        semver("1.0.0-alpha.2").isLessThan(semver("1.0.0-alpha.10"))
        semver("1.0.0-alpha.1").isLessThan(semver("1.0.0-alpha.beta"))
        semver("1.2.3+a") == semver("1.2.3+b")
        semver("v1.0", true) == semver("1.0.0")
        semver("01.01.01", true) == semver("1.1.1")
        semver("1.0-rc", true) == semver("1.0.0")
        semver("01.0.0") == semver("1.0.0")
        semver("1.2.3") < semver("1.2.4")
        isSemver("1.0.0")
        isSemver("v1.0.0")
        isSemver("v1.0", true)
        isSemver("1.0")
        isSemver("1.0.0-01")
        isSemver("1.0.0+001")
        isSemver("18446744073709551616.0.0")
    """,
    "format": r"""
        format.dns1123Label().validate("my-name").hasValue()
        format.dns1123Label().validate("my.name").hasValue()
        format.dns1123Label().validate("").hasValue()
        format.dns1123Label().validate("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa").hasValue()
        format.dns1123Subdomain().validate("apiextensions.k8s.io").hasValue()
        format.dns1123Subdomain().validate("a..b").hasValue()
        format.dns1035Label().validate("1a").hasValue()
        format.qualifiedName().validate("example.com/Name_1").hasValue()
        format.qualifiedName().validate("a/b/c").hasValue()
        format.dns1123LabelPrefix().validate("my-name-").hasValue()
        format.dns1123LabelPrefix().validate("-").hasValue()
        format.dns1123SubdomainPrefix().validate("sub.domain-").hasValue()
        format.dns1035LabelPrefix().validate("a-").hasValue()
        format.labelValue().validate("").hasValue()
        format.labelValue().validate("-a").hasValue()
        format.uri().validate("http://example.com").hasValue()
        format.uri().validate("nonsense").hasValue()
        format.uuid().validate("123E4567e89b12d3a456426614174000").hasValue()
        format.uuid().validate("123").hasValue()
        format.byte().validate("aGVsbG8=").hasValue()
        format.byte().validate("aGVsbG8").hasValue()
        format.byte().validate("").hasValue()
        format.date().validate("2020-02-29").hasValue()
        format.date().validate("2021-02-29").hasValue()
        format.datetime().validate("2021-01-01t23:59:59.5+01:00").hasValue()
        format.datetime().validate("2021-01-01T24:00:00Z").hasValue()
        format.datetime().validate("2021-01-01T00:00:00").hasValue()
        format.dns1123Label().validate("A").value().size() == 1
        format.named("dns1123Label").value() == format.dns1123Label()
        format.named("nothing").hasValue()
        format.nothing().validate("a").hasValue()
    """,
    "regex": r"""
        "abc 123".find("[0-9]+") == "123"
        "abc".find("x") == ""
        "123 abc 456".findAll("[0-9]+") == ["123", "456"]
        "123 abc 456".findAll("[0-9]*").size() == 6
        "123 abc 456".findAll("[0-9]+", 1) == ["123"]
        "123 abc 456".findAll("[0-9]+", 0) == []
        "123 abc 456".findAll("[0-9]+", -1).size() == 2
        "aXbxc".findAll("(?i)x") == ["X", "x"]
        "äöü".find(".") == "ä"
        "abc".matches("b")
        "abc".matches("^b")
        "a\nb".matches("^b")
        "abc".find(1) == ""
    """,
    "lists": r"""
        [1, 2, 2].isSorted()
        [2, 1].isSorted()
        [2.0].isSorted()
        [[1]].isSorted()
        [1, 2].sum() == 3
        [1.5, 2.5].sum() == 4.0
        [1u, 2u].sum() == 3u
        [duration("1s"), duration("1m")].sum() == duration("61s")
        ["a"].sum() == "a"
        [9223372036854775807, 1].sum() == 0
        dyn([1.0, 2.0]).sum() == 3.0
        dyn(["a"]).sum() == "a"
        [3, 1, 2].min() == 1
        [1.5, 2.5].max() == 2.5
        [true, false].max()
        [].min() == 1
        [1, 2, 1].indexOf(1) == 0
        [1, 2, 1].lastIndexOf(1) == 2
        [1].indexOf(2) == -1
        [dyn(1)].indexOf(1.0) == 0
        [dyn(1), dyn("a")].isSorted()
        [dyn(3), dyn(2.0)].isSorted()
        [dyn(null)].isSorted()
        dyn([2, 1]).max() == 2
        dyn([1]).flatten(5) == [1]
        [1].indexOf("a") == -1
        [1, 2, 3].slice(1, 2) == [2]
        [1, 2, 3].slice(-1, 2) == [1]
        [1, 2, 3].slice(0, 4) == [1]
        [[1], [2]].flatten() == [1, 2]
        [[[1]], [[2]]].flatten(2) == [1, 2]
        [[1]].flatten(-1) == [1]
        [1].flatten() == [1]
        [3, 1, 2].sort() == [1, 2, 3]
        [[1]].sort() == [[1]]
        [dyn(1), dyn("a")].sort() == []
        [{"a": 2}, {"a": 1}].sortBy(x, x.a)[0].a == 1
        [1, 1, 2].distinct() == [1, 2]
        [dyn(1), dyn(1.0), dyn("a"), dyn("a")].distinct().size() == 2
        [1, 2].reverse() == [2, 1]
        lists.range(3) == [0, 1, 2]
        [1, 2].first().value() == 1
        [].last().hasValue()
        sets.contains([1, 2], [2])
        sets.contains([1], [2])
        sets.contains([1, 2], [1u])
        sets.contains([1, 2], [dyn(1u)])
        sets.equivalent([1, 1], [1])
        sets.equivalent([1], [1, 2])
        sets.intersects([1], [1, 2])
        sets.intersects([], [])
    """,
    "strings": r"""
        "abc".charAt(1) == "b"
        "abc".charAt(3) == ""
        "abc".charAt(4) == ""
        "tacocat".indexOf("ac") == 1
        "tacocat".indexOf("a", 3) == 5
        "tacocat".indexOf("", 3) == 3
        "tacocat".indexOf("a", -1) == 1
        "tacocat".lastIndexOf("at") == 5
        "abcabc".lastIndexOf("bc", 3) == 1
        "TacoCÆt".lowerAscii() == "tacocÆt"
        "tacoCßt".upperAscii() == "TACOCßT"
        "{0} days {0} hours".replace("{0}", "2", 1) == "2 days {0} hours"
        "abc".replace("", "-") == "-a-b-c-"
        "a,b".split(",") == ["a", "b"]
        "a,b,c".split(",", 2) == ["a", "b,c"]
        "abc".split("", 2) == ["a", "bc"]
        "a".split(",", 0) == []
        "".split(",") == [""]
        "tacocat".substring(4) == "cat"
        "tacocat".substring(0, 4) == "taco"
        "tacocat".substring(4, 3) == ""
        "tacocat".substring(8) == ""
        " \u00a0a\u2028 ".trim() == "a"
        "\u200ba".trim() == "a"
        [1].join() == "1"
        strings.quote("a\"b\n") == "\"a\\\"b\\n\""
        "%s is %d".format(["a", 1]) == "a is 1"
        "%.2f".format([1.005]) == "1.00"
        "%x %X %b %o".format([-255, "é", 5, 8]) == "-ff C3A9 101 10"
        "%s %s %s".format([null, duration("1.5s"), type(1)]) == "null 1.5s int"
        "%s".format([[1, 2]]) == "[1, 2]"
        "100%%".format([]) == "100%"
        dyn("%d").format([dyn("a")]) == "a"
        dyn("abc").indexOf("c") == 2
    """,
    "comprehensions": r"""
        {"a": 1}.all(k, v, k == "a" && v == 1)
        {"a": 1}.exists(k, v, v == 2)
        {"a": 1}.transformMap(k, v, v + 1) == {"a": 2}
        [1, 2].transformList(i, v, i * v) == [0, 2]
        optional.of(1).optMap(x, x + 1).value() == 2
        {"a": 1}[?"b"].orValue(5) == 5
        optional.none().hasValue()
        optional.none().value() == 1
    """,
}

NEWER = "the server has an older `format`: other forms of %e, %f and of what is in lists, fewer types, literals checked early"
LATE = "we find it when the expression is evaluated"
MORE = "the server does not have this library, or an older one"

DIFFERENCES = {
    '"abc".indexOf("c", 4) == -1': "in the CEL specification, an index beyond the end of the string is an error",
    '"abc".lastIndexOf("c", 4) == -1': "in the CEL specification, an index beyond the end of the string is an error",
    '"%s".format([["a"]]) == "[a]"': NEWER,
    '"%s".format([1e21]) == "1000000000000000000000"': NEWER,
    '"%e".format([2.5]) == "2.500000e+00"': NEWER,
    '"%f".format([1234.5]) == "1234.500000"': NEWER,
    '"%f".format([2]) == "2.000000"': NEWER,
    '"%d".format([1.5]) == "1.5"': NEWER,
    '"%s".format([1, 2]) == "1"': NEWER,
    '"%s %s".format([1]) == ""': LATE,
    '"%d".format(["a"]) == ""': LATE,
    "lists.range(-1) == []": "the server fails; released conditions may rely on the empty list",
    '"abc".reverse() == "cba"': MORE,
    "math.abs(-1) == 1": MORE,
    'base64.encode(b"a") == "YQ=="': MORE,
    'regex.extract("a", "a").hasValue()': MORE,
    "cel.bind(x, 1, x == 1)": MORE,
    'quantity("1") == quantity("0").add(1)': "the server cannot test a computed quantity for equality",
    'quantity("1") == dyn("1")': "the server cannot compare a quantity with a string",
    'quantity("0").sub(-9223372036854775808).isInteger()': "the server ignores that the smallest int has no positive counterpart",
}
"""The deliberate differences from the API server, with their reasons. Move an expression up when the results become equal."""


def _table() -> Iterator[str]:
    for lines in EXPRESSIONS.values():
        yield from (line.strip() for line in lines.strip().splitlines())


TABLE = tuple(_table())


@pytest.fixture(scope="module")
def theirs(realserver: Access) -> dict[str, Verdict]:
    """The API server's outcome for each expression."""
    with Api(realserver.url, realserver.ca, realserver.token) as api:
        texts = (*TABLE, *DIFFERENCES)
        verdicts = {texts[place]: Verdict.REFUSED for place in _refused(api, texts)}
        rest = [text for text in texts if text not in verdicts]
        definition = rules_definition(rest)
        api.create(definition).expect(201)
        try:
            return verdicts | evaluated(api, definition, rest)
        finally:
            api.delete(definition).expect(200)


def _refused(api: Api, rules: Sequence[str]) -> set[int]:
    """The indexes of the rules that the server does not compile."""
    causes = api.create(rules_definition(rules), dryRun="All").expect(422).causes
    # The server also refuses rules with a high estimated cost, which says nothing about their result.
    assert not [cause for cause in causes if "compilation failed" not in cause["message"]]
    return {int(place) for cause in causes for place in re.findall(r"validations\[(\d+)\]\.rule$", cause["field"])}


def _ours(text: str) -> Verdict:
    try:
        program = cel.compile(text, {})
    except cel.CelError:
        return Verdict.REFUSED
    try:
        return Verdict.TRUE if program.evaluate({}) else Verdict.FALSE
    except cel.CelError:
        return Verdict.FAILED


@pytest.mark.soak
@pytest.mark.parametrize("text", TABLE)
def test_expression_has_the_same_outcome_as_in_the_api_server(theirs: dict[str, Verdict], text: str) -> None:
    assert _ours(text) == theirs[text]


@pytest.mark.soak
@pytest.mark.parametrize("text", DIFFERENCES)
def test_known_difference_from_the_api_server_still_exists(theirs: dict[str, Verdict], text: str) -> None:
    assert _ours(text) != theirs[text]


def test_table_has_at_least_150_distinct_expressions() -> None:
    assert len(set(TABLE)) == len(TABLE) >= 150
