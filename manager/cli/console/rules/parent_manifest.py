"""Decides how much of a parent's own manifest the console shows. A spec can contain Secrets."""

import re
from typing import Any, NamedTuple

from copyhold.apis.kind import Parent
from copyhold.apis.meta import GROUP, Manifest
from copyhold.manager.cli.console.rules.manifests import HIDDEN, hidden
from copyhold.policy.ssa.payload import LAST_APPLIED

_KIND = re.compile(r"""\bkind["']?\s*[:=]\s*["']?([^\s"',})]*)""")
_SECRETS = ("Secret", "SecretList")
_OF_SECRET = ("apiVersion", "kind", "type", "immutable", "name", "namespace", "labels")


class ShownParent(NamedTuple):
    """The manifest without its status and bookkeeping, and whether it hides a value of the spec."""

    manifest: Manifest
    hides_values: bool


def shown_parent(parent: Parent) -> ShownParent:
    """The spec need not be valid. If it has a hidden value, so may the annotations, into which tools copy the manifest."""
    spec = parent.object.get("spec") or {}
    shown = _shown_spec(spec)
    annotations = {
        key: value if shown == spec or key.startswith(f"{GROUP}/") else HIDDEN
        for key, value in parent.annotations.items()
        if key != LAST_APPLIED
    }
    metadata = {"name": parent.name, "namespace": parent.namespace, "labels": dict(parent.labels), "annotations": annotations}
    head = {"apiVersion": parent.kind.api_version, "kind": parent.kind.kind}
    return ShownParent(
        head | {"metadata": {name: value for name, value in metadata.items() if value}, "spec": shown}, shown != spec
    )


def _shown_spec(spec: Manifest) -> Manifest:
    shown = dict(spec)
    if spec.get("resources"):
        shown["resources"] = list(map(_shown_group, spec["resources"]))
    if spec.get("parameters"):  # a Template may write any of them to a Secret
        shown["parameters"] = [
            each | {name: HIDDEN for name in ("value", "defaultValue") if name in each} for each in spec["parameters"]
        ]
    return shown


def _shown_group(group: Manifest) -> Manifest:
    shown = dict(group)
    if "targets" in group:
        shown["targets"] = _without_secrets(group["targets"])
    if "template" in group and _may_render_secret(group["template"]):
        shown["template"] = HIDDEN
    extra = group.get("additionalMetadata") or {}
    if shown != group and "annotations" in extra:
        shown["additionalMetadata"] = extra | {"annotations": hidden(extra["annotations"])}
    return shown


def _may_be_secret(kind: str) -> bool:
    """A kind that is not a plain word is computed by a template."""
    return kind in _SECRETS or not kind.isalnum()


def _may_render_secret(template: str) -> bool:
    kinds = _KIND.findall(template)
    return not kinds or any(map(_may_be_secret, kinds)) or bool(re.search(r"\bSecret\b", template))


def _without_secrets(value: Any) -> Any:
    """A Secret can also be an item of a list, a field of a custom resource, or YAML in a string."""
    if isinstance(value, list):
        return list(map(_without_secrets, value))
    if isinstance(value, str):
        return HIDDEN if set(_SECRETS).intersection(_KIND.findall(value)) else value
    if not isinstance(value, dict):
        return value
    if isinstance(value.get("kind"), str) and _may_be_secret(value["kind"]):
        return _secret(value)
    return {name: _without_secrets(each) for name, each in value.items()}


def _secret(secret: Any) -> Any:
    if not isinstance(secret, dict):
        return hidden(secret)
    return {
        name: each if name in _OF_SECRET else _secret(each) if name == "metadata" else hidden(each)
        for name, each in secret.items()
    }
