"""The extension libraries of cel-go and Kubernetes, one per module."""

from copyhold.policy.cel.ext import (
    authorizer,
    cidr,
    encoders,
    formats,
    ip,
    jsonpatch,
    lists,
    math,
    quantity,
    regex,
    semver,
    sets,
    strings,
    url,
)
from copyhold.policy.cel.library import Library

LIBRARIES: tuple[Library, ...] = (
    authorizer.LIBRARY,
    cidr.LIBRARY,
    encoders.LIBRARY,
    formats.LIBRARY,
    ip.LIBRARY,
    jsonpatch.LIBRARY,
    lists.LIBRARY,
    math.LIBRARY,
    quantity.LIBRARY,
    regex.LIBRARY,
    semver.LIBRARY,
    sets.LIBRARY,
    strings.LIBRARY,
    url.LIBRARY,
)
"""All extension libraries, sorted by name."""
