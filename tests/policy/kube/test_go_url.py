"""The URL parser that CEL and Sprig share. The expected texts are those of Go 1.26."""

import pytest

from copyhold.manager.render.gotemplate.quote import quote
from copyhold.policy.kube import go_url


@pytest.mark.parametrize(
    ("host", "message"),
    [
        ("%2a{", 'invalid URL escape "%2a"'),
        ("{%2a", 'invalid character "{" in host name'),
        ("a:b", 'invalid port ":b" after host'),
        ("[1.2.3.4]", "invalid IP-literal"),
        ("[a]", 'invalid host: ParseAddr("a"): unable to parse IP'),
        ("[1.2]", 'invalid host: ParseAddr("1.2"): IPv4 address too short'),
        ("[::ffff:]", 'invalid host: ParseAddr("::ffff:"): colon must be followed by more characters (at ":")'),
        ("[1::2::3]", 'invalid host: ParseAddr("1::2::3"): multiple :: in address (at ":3")'),
        ("[::1%25]", 'invalid host: ParseAddr("::1%"): zone must be a non-empty string'),
    ],
)
def test_only_the_go_message_quotes_the_url(host: str, message: str) -> None:
    with pytest.raises(go_url.UrlError) as caught:
        go_url.parse(f"x://hunter2@{host}".encode())
    assert caught.value.go_message(quote) == f'parse "x://hunter2@{host}": {message}'
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize("text", ["x://u:p@[fe80::1%25a%25b]:80/a%2fb?#%41", "x:/a", "x:///a", "x:a?b", "./a:b", "*"])
def test_a_normalized_url_is_written_unchanged(text: str) -> None:
    assert go_url.parse(text.encode()).text() == text
