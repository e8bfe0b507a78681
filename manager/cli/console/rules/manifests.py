"""Decides how much of a target's live manifest the console shows."""

from typing import Any

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.policy.overview.states import State, parent_standing
from copyhold.policy.ssa.masking import is_secret
from copyhold.policy.ssa.ownership import summarize
from copyhold.policy.ssa.payload import LAST_APPLIED
from copyhold.policy.withheld import templates_see_secrets

HIDDEN = "(hidden)"
_PUBLIC = ("name", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp", "finalizers")


def may_contain_secret(live: Manifest, parent: Parent, state: State) -> bool:
    """Whether a value of the target may come from a Secret.

    Only the present spec of this parent is known. It says nothing of the sources of an earlier spec, or of another parent.
    """
    if not parent.traits.has_groups or templates_see_secrets(parent):
        return True
    is_current = state is State.APPLIED and parent_standing(parent).state is State.APPLIED
    return any(hold.lineage and not (is_current and hold.parent == parent.uid) for hold in summarize(live).holdings)


def shown_manifest(live: Manifest, *, hides_values: bool) -> Manifest:
    """The object without its bookkeeping. Of a Secret, only the metadata remains, and tools copy its data into annotations."""
    metadata = {name: value for name, value in live["metadata"].items() if name not in ("managedFields", "annotations")}
    annotations = {key: value for key, value in (live["metadata"].get("annotations") or {}).items() if key != LAST_APPLIED}
    if annotations:
        metadata["annotations"] = hidden(annotations) if is_secret(live) else annotations
    head = {"apiVersion": live["apiVersion"], "kind": live["kind"], "metadata": metadata}
    body = {} if is_secret(live) else {name: value for name, value in live.items() if name not in head}
    if not hides_values:
        return head | body
    public = {name: value if name in _PUBLIC else hidden(value) for name, value in metadata.items()}
    return head | {"metadata": public} | {name: hidden(value) for name, value in body.items()}


def hidden(value: Any) -> Any:
    """The value with its keys, and HIDDEN in place of everything else."""
    if isinstance(value, dict):
        return {key: hidden(each) for key, each in value.items()}
    return list(map(hidden, value)) if isinstance(value, list) else HIDDEN
