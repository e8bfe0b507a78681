"""Merges `stringData` into `data`, and validates the keys that a Secret's type requires. No message shows a Secret's values."""

import base64
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.kinds import metadata, names
from copyhold.manager.apimachinery.meta import causes
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.policy.kube.go_json import fault

MOST_DATA = 1024 * 1024
"""The maximum total bytes of the values of a Secret or ConfigMap."""

FIXED = "field is immutable when `immutable` is set"
ACCOUNT_NAME = "kubernetes.io/service-account.name"


def merge_texts(obj: Manifest) -> Manifest:
    """Merge a Secret's `stringData` into `data`. Other objects are returned unchanged."""
    if obj["kind"] != "Secret" or obj["apiVersion"] != "v1" or "stringData" not in obj:
        return obj
    encoded = {key: base64.b64encode(text.encode()).decode() for key, text in obj["stringData"].items()}
    rest = {key: value for key, value in obj.items() if key != "stringData"}
    return rest | {"data": obj.get("data", {}) | encoded}


def mend(new: Manifest, old: Manifest) -> None:
    """Keep the old type if the update has none."""
    if not new.get("type"):
        new["type"] = old["type"]


def check(secret: Manifest) -> Iterator[Cause]:
    """Validate the keys, the size, and the requirements of the Secret's type."""
    data: Mapping[str, str] = secret.get("data", {})
    for key in data:
        yield from config_key(key, "data")
    if sum(size(value) for value in data.values()) > MOST_DATA:
        yield causes.too_long("data", MOST_DATA)
    demand = _TYPE_CHECKS.get(secret.get("type", ""))
    if demand is not None:
        yield from demand(data)
    if secret.get("type") == "kubernetes.io/service-account-token" and not _annotation(secret, ACCOUNT_NAME):
        yield causes.required(f"metadata.annotations[{ACCOUNT_NAME}]")


def check_update(new: Manifest, old: Manifest) -> Iterator[Cause]:
    """Validate an update. The type cannot change, and neither can the data of an immutable Secret."""
    yield from metadata.immutable(new.get("type", ""), old.get("type", ""), "type")
    yield from check_fixed(new, old, "data")
    yield from metadata.standard_finalizers(new)
    yield from check(new)


def check_fixed(new: Manifest, old: Manifest, *fields: str) -> Iterator[Cause]:
    """Enforce `immutable: true` for a Secret or ConfigMap."""
    if not old.get("immutable"):
        return
    if not new.get("immutable"):
        yield causes.forbidden("immutable", FIXED)
    for field in fields:
        if new.get(field) != old.get(field):
            yield causes.forbidden(field, FIXED)


def config_key(key: str, path: str) -> Iterator[Cause]:
    """Validate a key of `data`."""
    for why in names.config_key(key):
        yield causes.invalid(f"{path}[{key}]", key, why)


def size(encoded: str) -> int:
    """Return the decoded size of canonical base64, in bytes."""
    return len(encoded) // 4 * 3 - encoded.count("=", -2) if encoded else 0


def _annotation(secret: Manifest, key: str) -> Any:
    return secret["metadata"].get("annotations", {}).get(key)


def _docker(key: str) -> Callable[[Mapping[str, str]], Iterator[Cause]]:
    def demand(data: Mapping[str, str]) -> Iterator[Cause]:
        if key not in data:
            yield causes.required(f"data[{key}]")
        elif why := _json_object_error(base64.b64decode(data[key])):
            yield causes.invalid(f"data[{key}]", "<secret contents redacted>", why)

    return demand


def _json_object_error(text: bytes) -> str:
    """Return Go's error if the text is not a JSON object. As in Go, it quotes only the invalid character."""
    if message := fault(text):
        return message
    kinds = {b"{": "", b"n": "", b'"': "string", b"t": "bool", b"f": "bool", b"[": "array"}
    found = kinds.get(text.lstrip()[:1], "number")
    return f"json: cannot unmarshal {found} into Go value of type map[string]interface {{}}" if found else ""


def _basic(data: Mapping[str, str]) -> Iterator[Cause]:
    if "username" not in data and "password" not in data:
        yield causes.required("data[username]")
        yield causes.required("data[password]")


def _ssh(data: Mapping[str, str]) -> Iterator[Cause]:
    if not data.get("ssh-privatekey"):
        yield causes.required("data[ssh-privatekey]")


def _tls(data: Mapping[str, str]) -> Iterator[Cause]:
    for key in ("tls.crt", "tls.key"):
        if key not in data:
            yield causes.required(f"data[{key}]")


_TYPE_CHECKS = {
    "kubernetes.io/dockercfg": _docker(".dockercfg"),
    "kubernetes.io/dockerconfigjson": _docker(".dockerconfigjson"),
    "kubernetes.io/basic-auth": _basic,
    "kubernetes.io/ssh-auth": _ssh,
    "kubernetes.io/tls": _tls,
}
