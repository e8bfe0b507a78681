"""The functions that use the random source of the execution."""

import base64
import string
import uuid
from collections.abc import Callable
from typing import Final

from copyhold.manager.render.gotemplate.errors import CallError
from copyhold.manager.render.gotemplate.function import CallContext, Functions, TemplateFunction
from copyhold.manager.render.gotemplate.sprig.letters import runes
from copyhold.manager.render.gotemplate.sprig.table import INT, STRING

_ASCII: Final = "".join(map(chr, range(32, 127)))


def below(context: CallContext, bound: int) -> int:
    """Return a uniformly distributed number from 0 to `bound - 1`."""
    size = (bound.bit_length() + 7) // 8
    fair = (1 << (8 * size)) // bound * bound
    while True:
        number = int.from_bytes(context.bytes(size), "big")
        context.budget.step()
        if number < fair:
            return number % bound


def _random_string_function(alphabet: str) -> Callable[[CallContext, int], str]:
    def draw(context: CallContext, count: int) -> str:
        context.budget.take(max(count, 0))
        return "".join(alphabet[below(context, len(alphabet))] for _ in range(count))

    return draw


def _integer(context: CallContext, least: int, bound: int) -> int:
    if bound <= least:
        raise CallError("invalid argument to Intn")
    return least + below(context, bound - least)


def _shuffle(context: CallContext, text: str) -> str:
    drawn = list(runes(text))
    for last in range(len(drawn) - 1, 0, -1):
        chosen = below(context, last + 1)
        drawn[last], drawn[chosen] = drawn[chosen], drawn[last]
    return "".join(drawn)


def _bytes(context: CallContext, count: int) -> str:
    if count < 0:
        raise CallError("runtime error: makeslice: len out of range")
    return base64.b64encode(context.bytes(count)).decode()


def _uuid(context: CallContext) -> str:
    return str(uuid.UUID(bytes=context.bytes(16), version=4))


FUNCTIONS: Functions = {
    function.name: function
    for function in (
        TemplateFunction("randAlpha", _random_string_function(string.ascii_letters), (INT,)),
        TemplateFunction("randNumeric", _random_string_function(string.digits), (INT,)),
        TemplateFunction("randAlphaNum", _random_string_function(string.ascii_letters + string.digits), (INT,)),
        TemplateFunction("randAscii", _random_string_function(_ASCII), (INT,)),
        TemplateFunction("randInt", _integer, (INT, INT)),
        TemplateFunction("randBytes", _bytes, (INT,)),
        TemplateFunction("shuffle", _shuffle, (STRING,)),
        TemplateFunction("uuidv4", _uuid, ()),
    )
}
