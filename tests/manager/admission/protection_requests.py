"""The users, objects and requests from which `protection_rows.py` builds its table. Nothing here needs a server."""

from dataclasses import replace

from copyhold.apis.meta import (
    ACCOUNT_PREFIX,
    GROUP,
    MANAGED,
    ORIGIN_PREFIX,
    PARENT_EXTRA,
    PARENT_PREFIX,
    PROTECTED,
    RESTRICTED,
    TARGET_PREFIX,
    Manifest,
)
from copyhold.manager.apimachinery.meta.attributes import User
from copyhold.manager.apimachinery.policies.request import AdmissionRequest, VersionedKind
from tests.manager.admission.evaluation import Stored, request

SPACE, TERMINATING, PLATFORM_SPACE = "space", "going", "platform-system"
NOW = "2030-01-01T00:00:00Z"

TITLES = {
    "global": "GlobalTenantResource//baseline",
    "local": f"TenantResource/{SPACE}/team",
    "permit": f"ResourcePermit/{SPACE}/incident",
}
"""The parents, by UID."""


def account(uid: str) -> User:
    """The ServiceAccount of a parent."""
    return User(f"system:serviceaccount:{SPACE}:{uid}")


USER = User("alice")
ADMINISTRATOR = User("administrator")
IMPERSONATOR = User("impersonator")
DELETER = User("deleter")
SCHEDULER = User("system:kube-scheduler")
PLATFORM_CONTROLLER = User(f"system:serviceaccount:{PLATFORM_SPACE}:controller")
FOR_GLOBAL = replace(account("global"), extra={PARENT_EXTRA: ("global",)})
FOR_LOCAL = replace(account("local"), extra={PARENT_EXTRA: ("local", RESTRICTED)})


def cluster() -> Stored:
    """The namespaces, and the permissions of the users."""
    namespaces = [{"name": SPACE}, {"name": PLATFORM_SPACE}, {"name": TERMINATING, "deletionTimestamp": NOW}]
    stored = Stored({"namespaces": [{"metadata": each} for each in namespaces]})
    stored.grant(ADMINISTRATOR.name, {"apiGroups": [GROUP], "resources": ["records"], "verbs": ["update", "delete"]})
    stored.grant(IMPERSONATOR.name, {"apiGroups": [""], "resources": ["serviceaccounts"], "verbs": ["impersonate"]})
    stored.grant(DELETER.name, {"apiGroups": [""], "resources": ["configmaps"], "verbs": ["delete"]})
    return stored


def plain(kind: str = "ConfigMap", group: str = "", name: str = "x", namespace: str = SPACE) -> Manifest:
    """An object that no parent manages."""
    metadata = {"name": name} | ({} if kind == "Namespace" else {"namespace": namespace})
    return {"apiVersion": f"{group}/v1".lstrip("/"), "kind": kind, "metadata": metadata, "data": {"a": "1"}}


def edited(thing: Manifest, **fields: object) -> Manifest:
    """The object with other fields of its metadata. A map is merged, and None removes a key from it."""
    metadata = dict(thing["metadata"])
    for name, value in fields.items():
        if isinstance(value, dict):
            value = {key: each for key, each in (metadata.get(name, {}) | value).items() if each is not None}
        metadata[name] = value
    return thing | {"metadata": metadata}


def entry(uid: str, *keys: str) -> Manifest:
    """The managedFields entry of a parent that has applied these keys of `data`."""
    manager = f"{GROUP}/{TITLES[uid].partition('/')[0].lower()}/{uid}"
    return {
        "manager": manager,
        "operation": "Apply",
        "apiVersion": "v1",
        "fieldsV1": {"f:data": {f"f:{key}": {} for key in keys}},
    }


def protected(thing: Manifest, uid: str = "global", protection: str = "Object", word: str = "created") -> Manifest:
    """The object after a parent has applied all its data."""
    metadata, kind = thing["metadata"], f"{thing['kind']}.{_group(thing)}"
    origin = f"{kind}/{metadata.get('namespace', '')}/{metadata['name']} {word} {protection} {TITLES[uid]}"
    return edited(
        thing,
        labels={MANAGED: "true", PROTECTED: "true", PARENT_PREFIX + uid: word},
        annotations={
            TARGET_PREFIX + uid: f"{kind}/{metadata['name']}",
            ACCOUNT_PREFIX + uid: account(uid).name,
            ORIGIN_PREFIX + uid: origin,
        },
        managedFields=[*metadata.get("managedFields", ()), entry(uid, *thing["data"])],
    )


def with_data(thing: Manifest, **data: str) -> Manifest:
    """The object after a write of these keys. As in the API server, each key leaves the entries that had it."""
    entries = [
        each | {"fieldsV1": {"f:data": {key: {} for key in each["fieldsV1"]["f:data"] if key[2:] not in data}}}
        for each in thing["metadata"]["managedFields"]
    ]
    return edited(thing, managedFields=entries) | {"data": thing["data"] | data}


def create(user: User, new: Manifest) -> AdmissionRequest:
    return _request(user, None, new)


def update(user: User, old: Manifest, new: Manifest, subresource: str = "", manager: str = "kubectl") -> AdmissionRequest:
    return replace(_request(user, old, new), subresource=subresource, options={"fieldManager": manager})


def delete(user: User, old: Manifest) -> AdmissionRequest:
    return _request(user, old, None)


def _request(user: User, old: Manifest | None, new: Manifest | None) -> AdmissionRequest:
    thing = new or old or {}
    return request(user, VersionedKind(_group(thing), "v1", thing["kind"]), f"{thing['kind'].lower()}s", old, new)


def _group(thing: Manifest) -> str:
    return str(thing["apiVersion"]).rpartition("/")[0]
