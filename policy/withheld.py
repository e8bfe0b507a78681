"""Keeps the values of Secrets out of messages and previews."""

from base64 import b64decode, b64encode
from collections.abc import Iterable
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid


def withhold(text: str, values: Iterable[str]) -> str:
    """Replace each value with "(withheld)", and also each of its lines and its base64. Parts of two characters or fewer stay."""
    parts = {
        part
        for whole in values
        for part in (whole, *whole.splitlines(), b64encode(whole.encode()).decode())
        if len(part.strip()) > 2
    }
    for part in sorted(parts, key=len, reverse=True):
        text = text.replace(part, "(withheld)")
    return text


def secret_values(manifest: Manifest) -> set[str]:
    """The values in `data` of a Secret, encoded and decoded. Other kinds have none."""
    data = manifest.get("data") if manifest.get("kind") == "Secret" and manifest.get("apiVersion") == "v1" else None
    encoded = {value for value in (data or {}).values() if isinstance(value, str)}
    return encoded | {b64decode(value).decode(errors="replace") for value in encoded}


def templates_see_secrets(parent: Parent) -> bool:
    """Whether a target of another kind may contain a value from a Secret."""
    try:
        return any(replace(group, copies=()).reads_secrets for group in parent.intent().groups)
    except Invalid:  # its sources are unknown
        return True
