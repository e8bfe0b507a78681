"""Decides whether a Capsule replication can be handed over, and how its spec is changed for that."""

from collections.abc import Iterator, Sequence
from copy import deepcopy

import orjson

from copyhold.apis import capsule
from copyhold.apis.intent import Deletion, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Manifest, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.capsule.replications import applied_fields, listed_targets
from copyhold.policy.ssa.entries import minus, part_of
from copyhold.policy.ssa.ownership import paths

BEFORE = f"{GROUP}/before-hand-over"
"""The annotation on a replication with the settings that the hand-over has overwritten. A second run converts from them."""

UPGRADE = "upgrade to Capsule 0.13 or later, and wait until it is Ready"


def argument(parent: Parent) -> str:
    """The command-line argument that names a replication."""
    return "/".join(filter(None, (parent.kind.short_names[0], parent.namespace, parent.name)))


def status_account(replication: Parent) -> Identity:
    """The ServiceAccount that Capsule's webhook admits. Its parts are empty if the status has none."""
    return Identity(*(text_at(replication.status, "serviceAccount", part) for part in ("namespace", "name")))


def _policies(spec: Manifest) -> list[Manifest]:
    return [block["policy"] for block in spec["resources"] if block.get("policy") is not None]


def prunes(replication: Parent) -> bool:
    """Whether Capsule may delete the targets together with the replication."""
    spec = replication.object["spec"]
    return spec.get("pruningOnDelete") is not False or any(one.get("deletion") != Deletion.ORPHAN for one in _policies(spec))


def prepared(replication: Parent, account: Identity) -> Manifest:
    """The merge patch that turns off pruning, and sets the ServiceAccount that both protections admit."""
    spec = deepcopy(replication.object["spec"])
    before = {
        "serviceAccount": spec.get("serviceAccount"),
        "pruningOnDelete": spec.get("pruningOnDelete", True),
        "deletion": [policy.get("deletion", Deletion.REMOVE) for policy in _policies(spec)],
    }
    for policy in _policies(spec):
        policy["deletion"] = Deletion.ORPHAN
    named = {"name": account.name} | ({} if replication.kind.namespaced else {"namespace": account.namespace})
    changes: Manifest = {"serviceAccount": named, "pruningOnDelete": False}
    if before["deletion"]:
        changes["resources"] = spec["resources"]
    if replication.cordoned and status_account(replication) != account:
        changes["cordoned"] = False  # a cordoned replication does not update its status
    saved = replication.annotations.get(BEFORE) or orjson.dumps(before).decode()
    return {"metadata": {"annotations": {BEFORE: saved}}, "spec": changes}


def as_written(replication: Parent) -> Parent:
    """The replication with the pruning that it had before its hand-over began, and not cordoned. Raises Invalid."""
    if BEFORE not in replication.annotations:
        return replication
    manifest = deepcopy(replication.object)
    try:
        before = orjson.loads(manifest["metadata"]["annotations"].pop(BEFORE))
        manifest["spec"] |= {"pruningOnDelete": before["pruningOnDelete"], "cordoned": False}
        for policy, deletion in zip(_policies(manifest["spec"]), before["deletion"], strict=True):
            policy["deletion"] = deletion
    except (ValueError, TypeError, KeyError, AttributeError) as error:
        remedy = "restore the settings in the spec, and remove the annotation"
        raise Invalid(Reason.INVALID, f"{replication}: the annotation {BEFORE} does not match the spec: {remedy}") from error
    return Parent(replication.kind, manifest)


def entanglements(replication: Parent, staying: Sequence[Parent]) -> Iterator[str]:
    """The reasons why the replication cannot be handed over while these others stay with Capsule."""
    targets = listed_targets(replication.object).keys()
    for other in staying:
        remedy = f"add --hand-over {argument(other)}"
        if shared := targets & listed_targets(other.object).keys():
            yield f"Capsule's {other} also manages {min(shared)}: {remedy}"
        elif _depends(other, replication):
            yield f"Capsule's {other} depends on it: {remedy}"
        elif _depends(replication, other):
            yield f"it depends on Capsule's {other}: {remedy}"


def _depends(first: Parent, second: Parent) -> bool:
    names = (one.get("name") for one in first.object["spec"].get("dependsOn") or ())
    return (first.kind, first.namespace) == (second.kind, second.namespace) and second.name in names


def unrendered_fields(found: Manifest, prefix: str, manifest: Manifest) -> list[str]:
    """The paths of the live values that the replication has applied, and that the manifest lacks."""
    fields = applied_fields(found, prefix)
    fields["f:data"] = fields.get("f:data", {}) | fields.get("f:stringData", {})
    labels = {f".metadata.labels.{key}" for key in (*capsule.MEMBER_LABELS, *capsule.REPLICATION_LABELS)}
    rest = paths(_with_values(minus(fields, manifest, created=True), found))
    return [path for path in rest if path not in labels and not path.endswith(".creationTimestamp")]


def _with_values(fields: Manifest, value: object) -> Manifest:
    """The part of a field set that has stored values. It can also name others, such as a null or `stringData`."""
    stored = ((key, inner, part) for key, inner in fields.items() if (part := part_of(value, key)) not in (None, {}, []))
    return {key: below for key, inner, part in stored if (below := _with_values(inner, part)) or not isinstance(part, dict)}
