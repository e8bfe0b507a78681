"""Hashes passwords with bcrypt, as a plain hash or as an htpasswd line."""

import base64
from typing import Final

from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.table import STRING
from copyhold.manager.render.gotemplate.value import encoded

_COST: Final = b"10"
_LONGEST: Final = 72  # bytes
_HASHING: Final = 60_000  # steps that take about as long as one hash
_ALPHABET: Final = bytes.maketrans(
    b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
    b"./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789",
)


def hashed(context: CallContext, password: str) -> str:
    """Hash a password with a random salt."""
    import bcrypt  # imported late, because most templates do not need it

    data = encoded(password)
    if len(data) > _LONGEST:
        return "failed to encrypt string with bcrypt: bcrypt: password length exceeds 72 bytes"
    context.budget.slow(_HASHING)
    salt = base64.b64encode(context.bytes(16)).rstrip(b"=").translate(_ALPHABET)
    return bcrypt.hashpw(data, b"$2a$" + _COST + b"$" + salt).decode()


def line(context: CallContext, user: str, password: str) -> str:
    """A line of an htpasswd file."""
    if ":" in user:
        return f"invalid username: {user}"
    return f"{user}:{hashed(context, password)}"


FUNCTIONS: Functions = {
    function.name: function
    for function in (TemplateFunction("bcrypt", hashed, (STRING,)), TemplateFunction("htpasswd", line, (STRING, STRING)))
}
