"""Sends the requests of Velero 1.18 (`pkg/restore/restore.go`). A request that Velero counts as an error fails the test."""

from tests.support.api import Api, Manifest, Reply, ref
from tests.support.names import fresh

FIELD_MANAGER = "velero-server"
RESTORE_NAME = "velero.io/restore-name"
BACKUP_NAME = "velero.io/backup-name"
EXCLUDE = "velero.io/exclude-from-backup"

PRIORITIES = (
    *("CustomResourceDefinition", "Namespace", "PersistentVolume", "PersistentVolumeClaim", "ClusterRole", "Role"),
    *("ServiceAccount", "ClusterRoleBinding", "RoleBinding", "Secret", "ConfigMap", "LimitRange", "Pod", "Service"),
)
"""The other kinds follow in alphabetical order."""

_KEPT = ("name", "namespace", "labels", "annotations", "finalizers", "managedFields")


def back_up(api: Api, *objects: Manifest) -> list[Manifest]:
    """Read the objects that no label excludes, in the order of a restore."""
    stored = [api.get(manifest).expect(200).body for manifest in objects]
    included = [live for live in stored if live["metadata"].get("labels", {}).get(EXCLUDE) != "true"]
    return sorted(included, key=_rank)


def restore(api: Api, saved: Manifest, *, entries: bool = True) -> Manifest:
    """Create an object unless it exists, and return it. Without `entries`, stop before the request for its managedFields."""
    is_namespace = saved["kind"] == "Namespace"
    sent = _namespace(saved) if is_namespace else labelled(saved)
    reply = api.create(sent, fieldManager=FIELD_MANAGER).expect(201, 409)
    if reply.status == 409:
        reply = api.get(saved).expect(200)
    elif entries and not is_namespace:
        restore_entries(api, saved)
    stored: Manifest = reply.body
    return stored


def restore_entries(api: Api, saved: Manifest) -> None:
    """The request that follows a create. An object that was deleted in between is only a warning."""
    api.merge_patch(saved, {"metadata": {"managedFields": _entries(saved)}}, fieldManager=FIELD_MANAGER).expect(200, 404)


def overwrite(api: Api, saved: Manifest) -> Reply:
    """The patch of an existing object with `existingResourcePolicy: update`."""
    live = _reset(api.get(saved).expect(200).body)
    return api.merge_patch(saved, _difference(live, labelled(saved)), fieldManager=FIELD_MANAGER)


def update(api: Api, saved: Manifest) -> Reply:
    """`overwrite`. A refusal is a warning, after which Velero sets only its labels."""
    reply = overwrite(api, saved)
    if reply.status != 200:
        api.merge_patch(saved, {"metadata": {"labels": _labels()}}, fieldManager=FIELD_MANAGER).expect(200)
    return reply


def labelled(saved: Manifest) -> Manifest:
    """The manifest that Velero sends for any kind except Namespace."""
    sent = _reset(saved)
    sent["metadata"]["labels"] = sent["metadata"].get("labels", {}) | _labels()
    sent["metadata"]["managedFields"] = _entries(saved)
    return sent


def recreate(api: Api, saved: Manifest) -> Manifest:
    """Create a saved object as other tools do: without Velero's labels, and without managedFields."""
    sent = _reset(saved)
    sent["metadata"].pop("managedFields", None)
    created: Manifest = api.create(sent).expect(201).body
    return created


def _rank(manifest: Manifest) -> tuple[int, str]:
    kind = manifest["kind"]
    return PRIORITIES.index(kind) if kind in PRIORITIES else len(PRIORITIES), f"{kind.lower()}s"


def _namespace(saved: Manifest) -> Manifest:
    """A namespace gets neither Velero's labels nor its saved managedFields."""
    sent = ref("v1", "Namespace", saved["metadata"]["name"])
    sent["metadata"] |= {key: value for key, value in saved["metadata"].items() if key in ("labels", "annotations")}
    return sent


def _labels() -> Manifest:
    return {BACKUP_NAME: "daily", RESTORE_NAME: fresh("daily")}


def _entries(saved: Manifest) -> list[Manifest]:
    """A real backup is older than the seconds that a test takes."""
    return [entry | {"time": "2020-01-01T00:00:00Z"} for entry in saved["metadata"].get("managedFields", ())]


def _reset(manifest: Manifest) -> Manifest:
    body = {key: value for key, value in manifest.items() if key != "status"}
    return body | {"metadata": {key: value for key, value in manifest["metadata"].items() if key in _KEPT}}


def _difference(old: Manifest, new: Manifest) -> Manifest:
    """The JSON merge patch from `old` to `new`."""
    patch: Manifest = dict.fromkeys(old.keys() - new.keys())
    for key, value in new.items():
        before = old.get(key)
        if value != before:
            patch[key] = _difference(before, value) if isinstance(before, dict) and isinstance(value, dict) else value
    return patch
