"""Decides whether a client may change or delete a target of a Template in `strict` mode.

| Request | Verdict |
| --- | --- |
| the object lacks the output finalizer, or no managedFields entry proves its instance | allowed |
| by the operator's ServiceAccount | allowed |
| in a terminating namespace | allowed |
| the instance or the Template is missing, or the Template is not strict | allowed |
| deletes an object that is already terminating, or whose instance is being deleted | allowed |
| any other deletion | denied |
| removes Copyhold's finalizer, labels, annotations or managedFields entry | denied |
| removes other finalizers from a terminating object | allowed |
| changes only ignored fields, `status` and fields that the server sets | allowed |
| any other change | denied |

System components, the controller and an administrator's restore are exempted before the webhook is called
(`manager/stakater/webhook_configurations.py`).
"""

from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any, NamedTuple

from copyhold.apis.instance_keys import OUTPUT_FINALIZER
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.stakater.v2templateinstance import KIND
from copyhold.apis.values import value_class
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.paths import FieldPath, parse
from copyhold.policy.stakater.frozen import mode
from copyhold.policy.stakater.v2labels import INSTANCE_REF, INSTANCE_UID, is_stamp

SHOWN = 5
"""The maximum number of changed fields that a message names."""

_SERVER_FIELDS = frozenset({"resourceVersion", "managedFields", "generation", "uid", "creationTimestamp", "selfLink"})
_FINALIZERS = ("metadata", "finalizers")

_ABSENT = object()

Place = tuple[str | int, ...]


class OwningInstance(NamedTuple):
    """The instance that manages an object."""

    namespace: str
    name: str
    uid: str


@value_class
class RequestedChange:
    """A client's request. `new` is None for a deletion. `ending` is true if the namespace is terminating."""

    user: str
    old: Manifest
    new: Manifest | None = None
    ending: bool = False


def claim(manifest: Manifest) -> OwningInstance | None:
    """The instance that manages the object, or None. It needs the output finalizer and that instance's managedFields entry."""
    metadata = manifest["metadata"]
    uid = (metadata.get("labels") or {}).get(INSTANCE_UID, "")
    namespace, _, name = (metadata.get("annotations") or {}).get(INSTANCE_REF, "").partition("/")
    held = observe(manifest).held_by(_field_manager(uid)) is not None
    return (
        OwningInstance(namespace, name, uid) if held and name and OUTPUT_FINALIZER in (metadata.get("finalizers") or ()) else None
    )


def denial(change: RequestedChange, instance: Manifest | None, template: Manifest | None, account: str) -> str:
    """The reason for denying the change, or "" if it is allowed.

    `instance` and `template` belong to the object's `claim`, and are None if they do not exist. `account` is the user name of the
    operator's ServiceAccount.
    """
    owner = claim(change.old)
    if owner is None or change.user == account or change.ending:
        return ""
    if instance is None or template is None or instance["metadata"]["uid"] != owner.uid or mode(template) != "strict":
        return ""
    told = _describe_target(change.old, owner, template)
    if change.new is None:
        free = "deletionTimestamp" in change.old["metadata"] or "deletionTimestamp" in instance["metadata"]
        return "" if free else f"{told}: delete the TemplateInstance, or remove the object from the Template"
    places = _forbidden_changes(change.old, change.new, owner, template)
    if not places:
        return ""
    listed = ", ".join(map(_format_path, places[:SHOWN])) + (" ..." if len(places) > SHOWN else "")
    message = f"{told}, and {listed} may not change: change the Template, or list the field in its spec.sync.ignoreFields"
    is_secret = (change.old["apiVersion"], change.old["kind"]) == ("v1", "Secret")
    metadata = change.old["metadata"]
    if not is_secret:
        return message
    return f"{message}. For other options, run: copyhold explain Secret/{metadata['name']} -n {metadata['namespace']}"


def _forbidden_changes(old: Manifest, new: Manifest, owner: OwningInstance, template: Manifest) -> list[Place]:
    ignored = _ignored_paths(template)
    places = [place for place in _differences(old, new) if not _is_server_field(place)]
    bound = [place for place in places if _is_copyhold_metadata(place) or not any(path.covers(place) for path in ignored)]
    if OUTPUT_FINALIZER not in (new["metadata"].get("finalizers") or ()):
        return [_FINALIZERS]
    if observe(new).held_by(_field_manager(owner.uid)) is None:
        return bound or [("metadata", "managedFields")]
    if "deletionTimestamp" in old["metadata"]:
        return [place for place in bound if place[:2] != _FINALIZERS]
    return bound


def _ignored_paths(template: Manifest) -> list[FieldPath]:
    """If a path is invalid, no field is ignored. The instance's status reports the error."""
    texts = ((template.get("spec") or {}).get("sync") or {}).get("ignoreFields") or ()
    try:
        return [parse(text) for text in texts]
    except Invalid:
        return []


def _differences(old: Any, new: Any, place: Place = ()) -> Iterator[Place]:
    """Yield the deepest paths at which two values differ. A map or list that one side lacks counts as empty there."""
    old, new = _empty_if_absent(old, new), _empty_if_absent(new, old)
    if isinstance(old, dict) and isinstance(new, dict):
        for key in sorted(old.keys() | new.keys()):
            yield from _differences(old.get(key, _ABSENT), new.get(key, _ABSENT), (*place, key))
    elif isinstance(old, list) and isinstance(new, list):
        for at, pair in enumerate(zip_longest(old, new, fillvalue=_ABSENT)):
            yield from _differences(*pair, (*place, at))
    elif old != new or type(old) is not type(new):
        yield place


def _empty_if_absent(value: Any, other: Any) -> Any:
    return type(other)() if value is _ABSENT and other and isinstance(other, dict | list) else value


def _is_server_field(place: Place) -> bool:
    return place[0] == "status" or (place[0] == "metadata" and len(place) > 1 and place[1] in _SERVER_FIELDS)


def _is_copyhold_metadata(place: Place) -> bool:
    marks = place[:2] in (("metadata", "labels"), ("metadata", "annotations")) and len(place) > 2
    return marks and is_stamp(str(place[2]))


def _field_manager(uid: str) -> str:
    return f"{KIND.manager_prefix}/{uid}"


def _describe_target(old: Manifest, owner: OwningInstance, template: Manifest) -> str:
    metadata, of = old["metadata"], template["metadata"]
    name = f"{metadata['namespace']}/{metadata['name']}" if metadata.get("namespace") else metadata["name"]
    return (
        f"{old['kind']} {name} is an output of TemplateInstance {owner.namespace}/{owner.name}, whose Template "
        f"{of['namespace']}/{of['name']} is strict"
    )


def _format_path(place: Sequence[str | int]) -> str:
    return "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in place).removeprefix(".")
