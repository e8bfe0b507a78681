"""Generates age key pairs: X25519 keys (RFC 7748) in Bech32 encoding (age-encryption.org/v1, "X25519 recipient stanza")."""

import secrets

_ALPHABET = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"


def age_key() -> dict[str, str]:
    """A new key pair: `identity` (`AGE-SECRET-KEY-1...`, secret) and `recipient` (`age1...`, public)."""
    secret = secrets.token_bytes(32)
    return {
        "identity": bech32("age-secret-key-", secret).upper(),
        "recipient": bech32("age", x25519(secret, (9).to_bytes(32, "little"))),
    }


def x25519(secret: bytes, point: bytes) -> bytes:
    """Scalar multiplication on Curve25519 (RFC 7748, section 5). Both arguments have 32 bytes."""
    # Imported on first use: the library costs a worker about 8 MB, and most templates do not need it.
    from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey

    private, public = X25519PrivateKey.from_private_bytes(secret), X25519PublicKey.from_public_bytes(point)
    try:
        return private.exchange(public)
    except ValueError:  # the library refuses to return the all-zero result of a low-order point
        return bytes(32)


def bech32(prefix: str, data: bytes) -> str:
    """The Bech32 text of BIP 173, without its length limit, as age uses it. `prefix` in lower case."""
    bits, width = int.from_bytes(data, "big"), len(data) * 8
    padding = -width % 5
    bits, width = bits << padding, width + padding
    words = [bits >> shift & 31 for shift in range(width - 5, -1, -5)]
    head = [ord(letter) >> 5 for letter in prefix] + [0] + [ord(letter) & 31 for letter in prefix]
    check = _polymod([*head, *words, 0, 0, 0, 0, 0, 0]) ^ 1
    return prefix + "1" + "".join(_ALPHABET[word] for word in [*words, *(check >> 5 * (5 - i) & 31 for i in range(6))])


def _polymod(words: list[int]) -> int:
    check = 1
    for word in words:
        top = check >> 25
        check = (check & 0x1FFFFFF) << 5 ^ word
        for index, generator in enumerate((0x3B6A57B2, 0x26508E6D, 0x1EA119FA, 0x3D4233DD, 0x2A1462B3)):
            if top >> index & 1:
                check ^= generator
    return check
