"""The environment variables and the volumes of a Pod. An unsupported source raises an error."""

import base64
import math
import re
from functools import reduce
from operator import getitem
from pathlib import Path

from tests.support.api import Api, Manifest, ref

UNITS = {"": 1, "m": 0.001, "k": 10**3, "M": 10**6, "G": 10**9, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30}


class MissingSource(Exception):
    """The source of a volume does not exist, so the Pod cannot start yet."""


def environment(pod: Manifest) -> dict[str, str]:
    """The container's `env`, with the values of the downward API."""
    found: dict[str, str] = {}
    for each in pod["spec"]["containers"][0].get("env", ()):
        found[each["name"]] = _downward(pod, each["valueFrom"]) if "valueFrom" in each else expanded(each.get("value", ""), found)
    return found


def expanded(text: str, variables: dict[str, str]) -> str:
    """Replace each `$(NAME)` of a defined variable."""
    return re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), text)


def write_volumes(api: Api, pod: Manifest, folder: Path) -> None:
    """Write each volume to a subfolder with its name."""
    for volume in pod["spec"].get("volumes", ()):
        path = folder / volume["name"]
        path.mkdir(parents=True, exist_ok=True)
        path.chmod(0o777 if "emptyDir" in volume else 0o755)
        for source in volume["projected"]["sources"] if "projected" in volume else [volume]:
            for name, content in _files(api, pod, source).items():
                (path / name).write_text(content)
                (path / name).chmod(0o644)


def _files(api: Api, pod: Manifest, source: Manifest) -> dict[str, str]:
    namespace = pod["metadata"]["namespace"]
    match source:
        case {"emptyDir": _}:
            return {}
        case {"downwardAPI": {"items": items}}:
            return {item["path"]: _downward(pod, item) for item in items}
        case {"serviceAccountToken": {"path": path, "expirationSeconds": seconds}}:
            bound = {"apiVersion": "v1", "kind": "Pod", "name": pod["metadata"]["name"], "uid": pod["metadata"]["uid"]}
            url = f"/api/v1/namespaces/{namespace}/serviceaccounts/{pod['spec']['serviceAccountName']}/token"
            reply = api.request("POST", url, {"spec": {"expirationSeconds": seconds, "boundObjectRef": bound}})
            if reply.status != 201:
                raise MissingSource(reply.message)
            return {path: reply.body["status"]["token"]}
        case {"configMap": spec} | {"secret": spec}:
            secret = "secret" in source
            reply = api.get(ref("v1", "Secret" if secret else "ConfigMap", spec.get("secretName") or spec["name"], namespace))
            if reply.status != 200:
                raise MissingSource(reply.message)
            data = {key: base64.b64decode(text).decode() if secret else text for key, text in reply.body["data"].items()}
            return {item["path"]: data[item["key"]] for item in spec.get("items", ())} or data
    raise ValueError(f"the kubelet of the tests does not support the volume {source}")


def _downward(pod: Manifest, source: Manifest) -> str:
    if field := source.get("resourceFieldRef"):
        amount = reduce(getitem, field["resource"].split("."), pod["spec"]["containers"][0]["resources"])
        return str(math.ceil(_quantity(amount) / (_quantity(field["divisor"]) or 1)))
    path, _, key = source["fieldRef"]["fieldPath"].removesuffix("']").partition("['")
    value = reduce(getitem, path.split("."), pod)
    return value.get(key, "") if key else value


def _quantity(text: str) -> float:
    unit = text.lstrip("0123456789")
    return int(text.removesuffix(unit)) * UNITS[unit]
