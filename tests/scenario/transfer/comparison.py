"""Compares a live object with a fresh apply, and with the manifest that it must contain."""

from base64 import b64encode

ABSENT = "nothing"


def content(live):
    """An object without its status, its identity, its allocated addresses, and Copyhold's labels and annotations."""
    found = {key: value for key, value in live.items() if key not in ("metadata", "status")}
    for place in ("labels", "annotations"):
        found[place] = {key: value for key, value in live["metadata"].get(place, {}).items() if "copyhold.dev/" not in key}

    if live["kind"] == "Service":
        ports = [port | {"nodePort": "nodePort" in port} for port in live["spec"]["ports"]]
        found["spec"] = live["spec"] | {"ports": ports, "clusterIP": None, "clusterIPs": None}
    return found


def differences(expected, found, path=""):
    """One line for each field that differs."""
    if isinstance(expected, list) and isinstance(found, list):
        yield from differences(dict(enumerate(expected)), dict(enumerate(found)), path)
    elif isinstance(expected, dict) and isinstance(found, dict):
        for key in expected | found:
            yield from differences(expected.get(key, ABSENT), found.get(key, ABSENT), f"{path}.{key}")
    elif expected != found:
        yield f"{path}: expected {expected!s:.60}, found {found!s:.60}"


def as_stored(manifest):
    """A manifest with its `stringData` in `data`."""
    stored = dict(manifest)
    for key, text in stored.pop("stringData", {}).items():
        stored["data"] = stored.get("data", {}) | {key: b64encode(text.encode()).decode()}
    return stored


def missing(manifest, live):
    """The paths of the values of a manifest that an object lacks."""
    return list(_missing(as_stored(manifest), live, ""))


def _missing(wanted, found, path):
    """An empty map must stay empty, because it selects everything."""
    if wanted and isinstance(wanted, dict) and isinstance(found, dict):
        for key, value in wanted.items():
            yield from _missing(value, found.get(key), f"{path}.{key}")
    elif isinstance(wanted, list) and isinstance(found, list):
        for index, item in enumerate(wanted):
            if all(any(_missing(item, candidate, path)) for candidate in found):
                yield f"{path}.{index}"
    elif wanted != found:
        yield path
