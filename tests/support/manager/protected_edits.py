"""The requests that protection refuses, and those that it admits."""

from collections.abc import Callable

from copyhold.apis.meta import ACCOUNT_PREFIX, PROTECTED, TARGET_PREFIX
from tests.manager.admission.actors import field_manager, title
from tests.support.api import Api, Manifest, Reply, ref

Attack = Callable[[Api, Manifest], Reply]


def uid(thing: Manifest) -> str:
    annotations: dict[str, str] = thing["metadata"]["annotations"]
    return next(key.removeprefix(TARGET_PREFIX) for key in annotations if key.startswith(TARGET_PREFIX))


def in_metadata(**fields: object) -> Manifest:
    return {"metadata": fields}


def field_entry(thing: Manifest) -> int:
    return next(i for i, entry in enumerate(thing["metadata"]["managedFields"]) if entry["manager"].startswith("copyhold.dev/"))


def _replace_without_metadata(api: Api, thing: Manifest) -> Reply:
    bare = {key: value for key, value in thing["metadata"].items() if key not in ("labels", "annotations", "managedFields")}
    return api.replace(thing | {"metadata": bare})


def _delete_collection(api: Api, thing: Manifest) -> Reply:
    return api.delete_all(
        thing["apiVersion"],
        thing["kind"],
        thing["metadata"]["namespace"],
        fieldSelector=f"metadata.name={thing['metadata']['name']}",
    )


def _apply_as(manager: str) -> Attack:
    return lambda api, thing: api.apply(
        ref(thing["apiVersion"], thing["kind"], thing["metadata"]["name"], thing["metadata"]["namespace"])
        | {"data": {"colour": "red"}},
        manager=manager,
        force=True,
    )


ATTACKS: dict[str, Attack] = {
    "edit a value": lambda api, it: api.merge_patch(it, {"data": {"colour": "red"}}),
    "add a value": lambda api, it: api.merge_patch(it, {"data": {"shape": "round"}}),
    "add a field": lambda api, it: api.merge_patch(it, {"immutable": True}),
    "add a label": lambda api, it: api.merge_patch(it, in_metadata(labels={"mine": "yes"})),
    "add an annotation": lambda api, it: api.merge_patch(it, in_metadata(annotations={"mine": "yes"})),
    "remove the protected label": lambda api, it: api.merge_patch(it, in_metadata(labels={PROTECTED: None})),
    "change the protected label": lambda api, it: api.merge_patch(it, in_metadata(labels={PROTECTED: "false"})),
    "remove all labels": lambda api, it: api.merge_patch(it, in_metadata(labels=None)),
    "remove the target annotation": lambda api, it: api.merge_patch(
        it, in_metadata(annotations={f"{TARGET_PREFIX}{uid(it)}": None})
    ),
    "name another kind in the target annotation": lambda api, it: api.merge_patch(
        it, in_metadata(annotations={f"{TARGET_PREFIX}{uid(it)}": f"Secret./{it['metadata']['name']}"})
    ),
    "name another object in the target annotation": lambda api, it: api.merge_patch(
        it, in_metadata(annotations={f"{TARGET_PREFIX}{uid(it)}": "ConfigMap./another"})
    ),
    "remove the label and change the annotation in one request": lambda api, it: api.merge_patch(
        it, in_metadata(labels={PROTECTED: None}, annotations={f"{TARGET_PREFIX}{uid(it)}": "ConfigMap./another"})
    ),
    "remove all of Copyhold's labels and annotations": lambda api, it: api.merge_patch(
        it, in_metadata(labels=None, annotations=None)
    ),
    "replace it without Copyhold's labels and annotations": _replace_without_metadata,
    "put the user in the parent's account annotation": lambda api, it: api.merge_patch(
        it, in_metadata(annotations={f"{ACCOUNT_PREFIX}{uid(it)}": "system:serviceaccount:x:other"})
    ),
    "put the user in a new account annotation": lambda api, it: api.merge_patch(
        it, in_metadata(annotations={f"{ACCOUNT_PREFIX}new": "x", f"{TARGET_PREFIX}new": title(it)})
    ),
    "wipe managedFields": lambda api, it: api.merge_patch(it, in_metadata(managedFields=[{}])),
    "empty managedFields": lambda api, it: api.json_patch(
        it, [{"op": "replace", "path": "/metadata/managedFields", "value": [{}]}]
    ),
    "remove Copyhold's managedFields entry": lambda api, it: api.json_patch(
        it, [{"op": "remove", "path": f"/metadata/managedFields/{field_entry(it)}"}]
    ),
    "rename the field manager of Copyhold's entry": lambda api, it: api.json_patch(
        it, [{"op": "replace", "path": f"/metadata/managedFields/{field_entry(it)}/manager", "value": "kubectl"}]
    ),
    "remove fields from Copyhold's entry": lambda api, it: api.json_patch(
        it, [{"op": "replace", "path": f"/metadata/managedFields/{field_entry(it)}/fieldsV1", "value": {"f:data": {}}}]
    ),
    "apply by force": _apply_as("kubectl"),
    "apply by force as Copyhold's field manager": lambda api, it: _apply_as(field_manager(uid(it)))(api, it),
    "apply the same value as a field manager named like Copyhold's": lambda api, it: api.apply(
        ref("v1", "ConfigMap", it["metadata"]["name"], it["metadata"]["namespace"]) | {"data": it["data"]},
        manager=field_manager("other"),
    ),
    "delete": lambda api, it: api.delete(it),
    "delete in the foreground": lambda api, it: api.delete(it, propagation="Foreground"),
    "delete the collection": _delete_collection,
}

PASSES: dict[str, Attack] = {
    "add a finalizer": lambda api, it: api.merge_patch(it, in_metadata(finalizers=["example.com/wait"])),
    "remove a finalizer": lambda api, it: api.merge_patch(it, in_metadata(finalizers=None)),
    "add an owner reference": lambda api, it: api.merge_patch(
        it, in_metadata(ownerReferences=[owner_of(api.get(ref("v1", "Namespace", it["metadata"]["namespace"])).body)])
    ),
    "remove an owner reference": lambda api, it: api.merge_patch(it, in_metadata(ownerReferences=None)),
    "apply the same value": lambda api, it: api.apply(
        ref("v1", "ConfigMap", it["metadata"]["name"], it["metadata"]["namespace"]) | {"data": it["data"]}
    ),
    "write it back unchanged": lambda api, it: api.replace(api.get(it).body),
}


def owner_of(thing: Manifest) -> Manifest:
    names = {key: thing["metadata"][key] for key in ("name", "uid")}
    return {"apiVersion": thing["apiVersion"], "kind": thing["kind"]} | names
