"""The sprig v3 template functions that need no environment, network or files.

The time and random bytes come from the execution's `CallContext` (for private keys, see `keys`). Go's local time zone is UTC.
"""

from types import MappingProxyType
from typing import Final

from copyhold.manager.render.gotemplate.function import Functions
from copyhold.manager.render.gotemplate.sprig import (
    certificates,
    ciphers,
    dates,
    defaults,
    dicts,
    encoding,
    jsontext,
    keys,
    lists,
    numbers,
    passwords,
    paths,
    randoms,
    regexes,
    semvers,
    strings,
    urls,
)

_MODULES: Final = (
    *(certificates, ciphers, dates, defaults, dicts, encoding, jsontext, keys, lists),
    *(numbers, passwords, paths, randoms, regexes, semvers, strings, urls),
)

FUNCTIONS: Final[Functions] = MappingProxyType({name: each for module in _MODULES for name, each in module.FUNCTIONS.items()})

_ENVIRONMENT: Final = "reads the environment of the process"

ABSENT: Final = MappingProxyType({"env": _ENVIRONMENT, "expandenv": _ENVIRONMENT, "getHostByName": "asks the network"})
"""Functions of sprig that are left out on purpose, each with the reason."""

__all__ = ["ABSENT", "FUNCTIONS"]
