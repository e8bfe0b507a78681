"""Generates private keys, and reads and writes them as PEM.

Keys use the random source of the `cryptography` library. They can be generated only if the execution has a random source too.
"""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import TYPE_CHECKING, Final

from copyhold.manager.render.gotemplate.errors import CallError, Exceeded
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.table import STRING
from copyhold.manager.render.gotemplate.value import encoded

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey
    from cryptography.hazmat.primitives.asymmetric.types import PrivateKeyTypes

type Key = RSAPrivateKey | EllipticCurvePrivateKey | Ed25519PrivateKey

LONGEST: Final = 4 << 10
"""The maximum length of a PEM key. A 4096-bit RSA key fits; validating a larger key takes seconds."""

# Costs in steps that take about as long. The time to generate a key is random for RSA and DSA. On one core in 2026, the averages
# are 0.7 s and 0.5 s, and one in fifty takes 3 s and 2 s. `bounds.SLOW` allows two such keys in a template.
_GENERATION_STEPS: Final[Mapping[str, int]] = {"rsa": 400_000, "dsa": 400_000, "ecdsa": 300, "ed25519": 300}
_GENERATION_STEPS_2048: Final = 50_000
_SIGNING: Final = 500
_SIGNING_2048: Final = 2_500  # for RSA; like parsing, it grows with the cube of the key size


def _parsing_steps(characters: int) -> int:
    """Return the steps for parsing a key: about 50,000 for 2048-bit RSA, whose primes are checked, and few for other types."""
    return 500 + characters**3 // 95_000


@contextmanager
def allowing_dsa() -> Iterator[None]:
    """Ignore the warning of `cryptography` that DSA is deprecated: sprig generates and reads DSA keys.

    The filters belong to the whole process. That is safe, because a render worker executes one function at a time.
    """
    from cryptography.utils import CryptographyDeprecationWarning

    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "DSA is deprecated", CryptographyDeprecationWarning)
        yield


def _rsa(bits: int) -> RSAPrivateKey:
    from cryptography.hazmat.primitives.asymmetric import rsa  # always imported late: most templates need no keys

    return rsa.generate_private_key(65537, bits)


def _dsa() -> PrivateKeyTypes:
    from cryptography.hazmat.primitives.asymmetric import dsa

    with allowing_dsa():
        return dsa.generate_private_key(2048)


def _ecdsa() -> PrivateKeyTypes:
    from cryptography.hazmat.primitives.asymmetric import ec

    return ec.generate_private_key(ec.SECP256R1())


def _ed25519() -> PrivateKeyTypes:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

    return Ed25519PrivateKey.generate()


_TYPES: Final[Mapping[str, Callable[[], PrivateKeyTypes]]] = {
    "rsa": lambda: _rsa(4096),
    "dsa": _dsa,
    "ecdsa": _ecdsa,
    "ed25519": _ed25519,
}


def private(context: CallContext, type_: str) -> str:
    """Generate a key as PEM. The default type is `rsa`. The sizes are 4096 bits for RSA, 2048 for DSA, and P-256 for ECDSA."""
    type_ = type_ or "rsa"
    if type_ not in _TYPES:
        return f"Unknown type {type_}"
    context.source()
    context.budget.slow(_GENERATION_STEPS[type_])
    return written(_TYPES[type_]())


def common(context: CallContext) -> Key:
    """Generate the default key of a certificate: RSA with 2048 bits."""
    context.source()
    context.budget.slow(_GENERATION_STEPS_2048)
    return _rsa(2048)


def read(context: CallContext, text: str) -> PrivateKeyTypes:
    """Parse a PEM private key. Raises CallError, and Exceeded if the text is too long."""
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives.serialization import load_pem_private_key

    if len(text) > LONGEST:
        raise Exceeded(f"a private key has at most {LONGEST} characters")
    context.budget.slow(_parsing_steps(len(text)))
    try:
        with allowing_dsa():
            key = load_pem_private_key(encoded(text), None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        raise CallError("the text is not a PEM private key, or the key is encrypted") from None
    return key


def parsed(context: CallContext, text: str) -> Key:
    """Parse a PEM private key of a type that certificates support. Raises CallError and Exceeded."""
    from cryptography.hazmat.primitives.asymmetric.ec import EllipticCurvePrivateKey
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey

    key = read(context, text)
    if not isinstance(key, RSAPrivateKey | EllipticCurvePrivateKey | Ed25519PrivateKey):
        raise CallError("a key of this type cannot sign a certificate: use rsa, ecdsa or ed25519")
    return key


def signing(context: CallContext, key: Key) -> None:
    """Charge for one signature."""
    from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey

    context.budget.slow(_SIGNING_2048 * key.key_size**3 // 2048**3 if isinstance(key, RSAPrivateKey) else _SIGNING)


def written(key: PrivateKeyTypes) -> str:
    """Encode the key as sprig does: PKCS #8 for Ed25519, and the traditional OpenSSL format for other types."""
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    form = PrivateFormat.PKCS8 if isinstance(key, Ed25519PrivateKey) else PrivateFormat.TraditionalOpenSSL
    return key.private_bytes(Encoding.PEM, form, NoEncryption()).decode()


FUNCTIONS: Functions = {"genPrivateKey": TemplateFunction("genPrivateKey", private, (STRING,))}
