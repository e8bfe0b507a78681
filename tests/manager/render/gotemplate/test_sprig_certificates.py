"""Random keys, certificates and password hashes have the same properties as in Go."""

from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from functools import cache
from random import Random
from typing import Any

import bcrypt
import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import dsa, ec, ed25519, rsa, x25519
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    NoEncryption,
    PrivateFormat,
    PublicFormat,
    load_pem_private_key,
)

from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.functions import FUNCTIONS as BUILTIN
from copyhold.manager.render.gotemplate.sprig import FUNCTIONS
from copyhold.manager.render.gotemplate.sprig.keys import allowing_dsa
from copyhold.manager.render.gotemplate.template import parse
from tests.support.gotemplate import Case, Go
from tests.support.sprigrows import executed

NOON = datetime(2026, 11, 30, 12, tzinfo=UTC)
TRADITIONAL, PKCS8 = PrivateFormat.TraditionalOpenSSL, PrivateFormat.PKCS8
SEED = bytes(range(32))


def text_of(key: Any, form: PrivateFormat = PKCS8) -> str:
    """The key as PEM."""
    return str(key.private_bytes(Encoding.PEM, form, NoEncryption()).decode())


def on(curve: ec.EllipticCurve, form: PrivateFormat = TRADITIONAL) -> str:
    """A fixed key on this curve."""
    return text_of(ec.derive_private_key(123456789, curve), form)


@cache
def made_rsa(bits: int) -> rsa.RSAPrivateKey:
    """A key for all tests of the process."""
    return rsa.generate_private_key(65537, bits)


@cache
@allowing_dsa()
def made_dsa() -> Any:
    """A key for all tests of the process."""
    return dsa.generate_private_key(1024)


KEYS = {
    "rsa": lambda: text_of(made_rsa(2048), TRADITIONAL),
    "rsa8": lambda: text_of(made_rsa(2048)),
    "rsa1024": lambda: text_of(made_rsa(1024), TRADITIONAL),
    "ec": lambda: on(ec.SECP256R1()),
    "ec8": lambda: on(ec.SECP256R1(), PKCS8),
    "p224": lambda: on(ec.SECP224R1()),
    "p384": lambda: on(ec.SECP384R1()),
    "p521": lambda: on(ec.SECP521R1()),
    "ed": lambda: text_of(ed25519.Ed25519PrivateKey.from_private_bytes(SEED)),
}


def given(text: str, *names: str, **more: str) -> Case:
    """The template, with these keys in its data."""
    return Case(text, {**{name: KEYS[name]() for name in names}, **more}, plain=False)


def rendered(go: Go | None, case: Case) -> str:
    """The output of Go, or of Copyhold if `go` is None."""
    outcome = executed(case) if go is None else go.outcome(case)
    assert outcome.error == ""
    return outcome.output


def loaded(text: str) -> x509.Certificate:
    """Parse a certificate with an independent library."""
    return x509.load_pem_x509_certificate(text.encode())


# Keys


@pytest.mark.soak
@pytest.mark.parametrize("name", KEYS)
def test_a_key_is_read_and_written_as_by_go(go: Go, name: str) -> None:
    for call in (
        f'(genCAWithKey "ca" 1 .{name}).Key',
        f'(genSignedCertWithKey "x" nil nil 1 (genCAWithKey "ca" 1 .ed) .{name}).Key',
    ):
        case = given(f"{{{{ {call} }}}}", "ed", name)
        assert rendered(None, case) == rendered(go, case)


REFUSED = {
    "another text": lambda: "key",
    "no key": lambda: "-----BEGIN PRIVATE KEY-----\n-----END PRIVATE KEY-----",
    "a password-protected key": lambda: str(
        made_rsa(1024).private_bytes(Encoding.PEM, PKCS8, BestAvailableEncryption(b"x")).decode()
    ),
    "a key that cannot sign": lambda: text_of(x25519.X25519PrivateKey.from_private_bytes(SEED)),
    "a DSA key": lambda: text_of(made_dsa(), TRADITIONAL),
    "a key of another length": lambda: KEYS["rsa"]().replace("\nMII", "\nMIJ", 1),
}


@pytest.mark.soak
@pytest.mark.parametrize("key", REFUSED.values(), ids=REFUSED.keys())
def test_invalid_key_is_refused_as_by_go(go: Go, key: Callable[[], str]) -> None:
    case = given('{{ genCAWithKey "ca" 1 .key }}', key=key())
    for outcome in (executed(case), go.outcome(case)):
        assert "error calling genCAWithKey: " in outcome.error


def test_dsa_key_and_certificate_are_read_without_a_warning() -> None:
    key, name = made_dsa(), x509.Name.from_rfc4514_string("CN=ca")
    certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, NOON, NOON).sign(key, SHA256())
    data = {"cert": certificate.public_bytes(Encoding.PEM).decode(), "key": text_of(key, TRADITIONAL)}

    custom = "{{ with buildCustomCert (b64enc .cert) (b64enc .key) }}{{ .Cert }}{{ .Key }}{{ end }}"
    assert rendered(None, given(custom, **data)) == data["cert"] + data["key"]
    assert "use rsa, ecdsa or ed25519" in executed(given("{{ genCAWithKey `ca` 1 .key }}", **data)).error
    other_key = "{{ genSignedCertWithKey `x` nil nil 1 (buildCustomCert (b64enc .cert) (b64enc .ed)) .ed }}"
    assert "doesn't match parent's PublicKey" in executed(given(other_key, "ed", **data)).error


@pytest.mark.soak
@pytest.mark.parametrize("type_", ["ecdsa", "ed25519", "", "dsa"])
def test_new_key_has_the_same_type_and_format_as_in_go(go: Go, type_: str) -> None:
    ask = Case(f'{{{{ genPrivateKey "{type_}" }}}}', plain=False)
    ours, theirs = rendered(None, ask), rendered(go, ask)
    assert ours != theirs
    assert kind_of(ours) == kind_of(theirs)
    custom = "{{ with buildCustomCert (b64enc (genCAWithKey `ca` 1 .ed).Cert) (b64enc .key) }}{{ .Key }}{{ end }}"
    assert rendered(go, given(custom, "ed", key=ours)) == ours
    assert rendered(None, given(custom, "ed", key=theirs)) == theirs


@allowing_dsa()
def kind_of(text: str) -> tuple[Any, ...]:
    """The PEM label, the number of lines, the class and the size of a key."""
    key = load_pem_private_key(text.encode(), None)
    exponent = key.public_key().public_numbers().e if isinstance(key, rsa.RSAPrivateKey) else None
    order = key.parameters().parameter_numbers().q.bit_length() if isinstance(key, dsa.DSAPrivateKey) else None
    return text.split("\n", 1)[0], len(text.split("\n")), type(key), getattr(key, "key_size", None), exponent, order


def test_oversized_key_is_refused_before_it_is_parsed() -> None:
    """Arithmetic with such a key would be slow."""
    assert "a private key has at most 4096 characters" in executed(given('{{ genCAWithKey "ca" 1 .key }}', key="x" * 4097)).error


# Certificates


SAME = {
    "a CA": 'genCAWithKey "ca" 365 .ed',
    "no name": 'genCAWithKey "" 1 .ed',
    "only alternative names": 'genSelfSignedCertWithKey "" (list "10.0.0.1") nil 1 .ed',
    "a name with all printable characters": "genCAWithKey `Az09 '()+,-./:=?` 1 .ed",
    "a name with a star": 'genCAWithKey "*.example.com" 1 .ed',
    "a name with an ampersand": 'genCAWithKey "a & b" 1 .ed',
    "a non-ASCII name": 'genCAWithKey "Größe 日本" 1 .ed',
    "addresses": 'genSelfSignedCertWithKey "x" (list "10.0.0.1" "::1" "::ffff:1.2.3.4" "FE80::A" "::1.2.3.4") nil 1 .ed',
    "hosts": 'genSelfSignedCertWithKey "x" nil (list "a.b" "*.c" "no host") 1 .ed',
    "addresses and hosts": 'genSelfSignedCertWithKey "x" (list "10.0.0.1") (list "a") 1 .ed',
    "empty lists": 'genSelfSignedCertWithKey "x" list list 1 .ed',
    "zero days": 'genCAWithKey "ca" 0 .ed',
    "until after 2049": 'genCAWithKey "ca" 9000 .ed',
    "the longest validity": 'genCAWithKey "ca" 106751 .ed',
    "RSA": 'genCAWithKey "ca" 1 .rsa',
    "P-224": 'genCAWithKey "ca" 1 .p224',
    "P-256": 'genCAWithKey "ca" 1 .ec8',
    "signed": 'genSignedCertWithKey "x" (list "10.0.0.1") (list "a") 9 (genCAWithKey "ca" 30 .ed) .ec',
    "signed by RSA": 'genSignedCertWithKey "x" nil nil 9 (genCAWithKey "ca" 30 .rsa) .ed',
    "the issuer has the same name": 'genSignedCertWithKey "ca" nil nil 9 (genCAWithKey "ca" 30 .ed) .ec',
    "the issuer is not a CA": 'genSignedCertWithKey "x" nil nil 9 (genSelfSignedCertWithKey "ca" nil (list "b") 30 .ed) .ec',
    "the issuer has no name": 'genSignedCertWithKey "x" nil nil 9 (genCAWithKey "" 30 .ed) .ec',
    "leaf as issuer": 'genSignedCertWithKey "x" nil nil 9 (genSignedCertWithKey "y" nil nil 9 (genCAWithKey "c" 9 .ed) .ec) .ed',
}


@pytest.mark.soak
@pytest.mark.parametrize("call", SAME.values(), ids=SAME.keys())
def test_certificate_has_the_same_fields_as_in_go(go: Go, call: str) -> None:
    case = given(f"{{{{ ({call}).Cert }}}}", "ed", "ec", "ec8", "rsa", "p224")
    ours, theirs = (loaded(rendered(who, case)) for who in (None, go))
    assert said(ours) == said(theirs)
    assert abs(length(ours) - length(theirs)) <= timedelta(seconds=1)


def said(certificate: x509.Certificate) -> dict[str, Any]:
    """The fields without the random ones, and without the key identifiers, which Go hashes differently."""
    identifiers = x509.SubjectKeyIdentifier | x509.AuthorityKeyIdentifier
    extensions = [
        (each.oid, each.critical, None if isinstance(each.value, identifiers) else each.value) for each in certificate.extensions
    ]
    return {
        "version": certificate.version,
        "names": (certificate.issuer, certificate.subject),
        "extensions": extensions,
        "signature": certificate.signature_algorithm_oid,
        "key": certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo),
    }


REFUSALS = {
    "a long name": 'genCAWithKey (repeat 65 "x") 1 .ed',
    "an invalid host name": 'genSelfSignedCertWithKey "x" nil (list "ü") 1 .ed',
    "negative days": 'genCAWithKey "ca" -30 .ed',
    "too many days": 'genCAWithKey "ca" 9223372036854775807 .ed',
}


@pytest.mark.parametrize("call", REFUSALS.values(), ids=REFUSALS.keys())
def test_invalid_certificate_fields_are_refused(call: str) -> None:
    """This includes cases in which Go creates a certificate that other programs reject."""
    assert "error creating certificate: " in executed(given(f"{{{{ {call} }}}}", "ed")).error


def length(certificate: x509.Certificate) -> timedelta:
    """The validity period."""
    return certificate.not_valid_after_utc - certificate.not_valid_before_utc


MADE = {
    "a CA": '(genCA "ca" 30)',
    "a self-signed certificate": '(genSelfSignedCert "x" (list "10.0.0.1" "::1") (list "a.b") 30)',
    "a signed certificate": '(genSignedCert "x" (list "10.0.0.1") (list "a" "b") 30 (genCAWithKey "ca" 60 .ed))',
}


@pytest.mark.soak
@pytest.mark.parametrize("call", MADE.values(), ids=MADE.keys())
def test_certificate_with_a_new_key_has_the_same_fields_as_in_go(go: Go, call: str) -> None:
    case = given(f"{{{{ with {call} }}}}{{{{ .Cert }}}}|{{{{ .Key }}}}{{{{ end }}}}", "ed")
    assert described(rendered(None, case)) == described(rendered(go, case))


def described(pair: str) -> dict[str, Any]:
    """The fields of a certificate and its key, without the random ones."""
    text, _, key_text = pair.partition("|")
    certificate, key = loaded(text), load_pem_private_key(key_text.encode(), None)
    assert isinstance(key, rsa.RSAPrivateKey)
    own = key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    assert own == certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)
    assert 0 < certificate.serial_number < 1 << 128
    return {**said(certificate), "days": length(certificate).days, "own": kind_of(key_text), "key": None}


@pytest.mark.parametrize("signer", ["rsa", "ec", "ed", "p224", "p384", "p521"])
def test_a_signed_certificate_is_verified_by_its_authority(signer: str) -> None:
    pair = "{{ $ca.Cert }}|{{ (genSignedCertWithKey `x` nil nil 9 $ca .ed).Cert }}"
    text = f"{{{{ $ca := genCAWithKey `ca` 9 .{signer} }}}}{pair}"
    ca, signed = map(loaded, rendered(None, given(text, "ed", signer)).split("|"))
    ca.verify_directly_issued_by(ca)
    signed.verify_directly_issued_by(ca)


@pytest.mark.soak
@pytest.mark.parametrize(
    "call", ['genCAWithKey "ca" 9 .ec', 'genSignedCertWithKey "x" (list "::1") (list "a") 9 (genCAWithKey "ca" 9 .ed) .ec']
)
def test_go_and_copyhold_sign_with_each_others_certificates(go: Go, call: str) -> None:
    pair = f"{{{{ with {call} }}}}{{{{ .Cert }}}}|{{{{ .Key }}}}{{{{ end }}}}"
    use = "{{ $ca := buildCustomCert (b64enc .cert) (b64enc .key) }}{{ (genSignedCertWithKey `z` nil nil 1 $ca .ed).Cert }}"
    for maker, user in ((None, go), (go, None)):
        cert, _, key = rendered(maker, given(pair, "ed", "ec")).partition("|")
        loaded(rendered(user, given(use, "ed", cert=cert, key=key))).verify_directly_issued_by(loaded(cert))


def test_a_certificate_is_valid_from_the_time_of_the_execution() -> None:
    made = loaded(ours('{{ (genCAWithKey "ca" 30 .ed).Cert }}', now=NOON.replace(microsecond=999_999)))
    assert (made.not_valid_before_utc, made.not_valid_after_utc) == (NOON, NOON + timedelta(days=30))


def ours(text: str, **environment: Any) -> str:
    """Copyhold's output for a template with the keys as data. By default the time is noon and randomness is available."""
    environment = {"now": NOON, "random": Random(1).randbytes, **environment}
    data = {name: KEYS[name]() for name in ("ed", "ec")}
    return str(parse("test", text, {**BUILTIN, **FUNCTIONS}).execute(data, **environment))


def test_serial_number_comes_from_the_random_source_of_the_execution() -> None:
    texts = [ours('{{ (genCAWithKey "ca" 30 .ed).Cert }}', random=Random(seed).randbytes) for seed in (1, 1, 2)]
    assert texts[0] == texts[1] != texts[2]


def test_certificate_functions_fail_without_a_given_time() -> None:
    with pytest.raises(TemplateError, match="the time is not available here"):
        ours('{{ genCAWithKey "ca" 1 .ed }}', now=None)


@pytest.mark.parametrize(
    "text",
    [
        '{{ genCAWithKey "ca" 1 (.ed | replace "PRIVATE" "SECRET") }}',
        '{{ genSelfSignedCertWithKey "ca" (list .ed) nil 1 .ed }}',
        '{{ genSelfSignedCertWithKey "ca" nil (list (list .ed)) 1 .ed }}',
        "{{ buildCustomCert .ed .ed }}",
        '{{ eq (genCAWithKey "c" 1 .ed) (list 1) }}',
        '{{ range genCAWithKey "c" 1 .ed }}{{ end }}',
        '{{ (genCAWithKey "c" 1 .ed).Other }}',
    ],
)
def test_safe_error_message_quotes_no_key(text: str) -> None:
    with pytest.raises(TemplateError) as refused:
        ours(text)
    assert not any(part in refused.value.safe for part in (*KEYS["ed"]().split("\n")[1:2], "BEGIN"))


# Passwords


@pytest.mark.soak
@pytest.mark.parametrize("password", ["", "secret", "Größe", "a\0b", "x" * 72])
def test_a_password_has_a_hash_that_verifies(go: Go, password: str) -> None:
    for who in (None, go):
        user, _, made = rendered(who, given('{{ htpasswd "user" .password }}', password=password)).partition(":")
        assert (user, made[:7], len(made)) == ("user", "$2a$10$", 60)
        assert bcrypt.checkpw(password.encode(), made.encode())


def test_salt_comes_from_the_random_source_of_the_execution() -> None:
    texts = [ours('{{ bcrypt "secret" }}', random=Random(seed).randbytes) for seed in (1, 1, 2)]
    assert texts[0] == texts[1] != texts[2]
