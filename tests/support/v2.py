"""Helpers for v2 scenarios: Templates of ConfigMaps, and the status of an instance."""

from collections.abc import Mapping
from typing import Any

from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.templates import OUTPUT_FINALIZER, TemplateStage

HOLD = "example.com/hold"
"""The finalizer of another controller."""


def settings(name: str, data: str = "{a: '1'}", namespace: str = "") -> str:
    """The text of a ConfigMap in a Go template."""
    place = f", namespace: {namespace}" if namespace else ""
    return f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}{place}}}\ndata: {data}\n"


def documents(*texts: str) -> str:
    """Several documents as one text."""
    return "---\n".join(texts)


def explicit(*namespaces: str) -> Manifest:
    """A `spec.targetNamespaces` that allows these namespaces."""
    return {"explicit": {"allow": {"literal": list(namespaces)}}}


def config(name: str, namespace: str) -> Manifest:
    """A reference to a ConfigMap."""
    return ref("v1", "ConfigMap", name, namespace)


def conditions(live: Manifest) -> dict[str, tuple[str, str]]:
    """Status and reason of each condition, by type."""
    return {each["type"]: (each["status"], each["reason"]) for each in (live.get("status") or {}).get("conditions") or ()}


def message(live: Manifest, type_: str = "Ready") -> str:
    """The message of a condition."""
    said: str = next(each["message"] for each in live["status"]["conditions"] if each["type"] == type_)
    return said


def entries(live: Manifest) -> dict[str, str]:
    """The status of each rendered resource, by name."""
    return {each["name"]: each.get("status", "") for each in (live.get("status") or {}).get("renderedResources") or ()}


def becomes(stage: TemplateStage, of: Manifest, wanted: Mapping[str, tuple[str, str]], timeout: float = 20) -> Manifest:
    """Wait until the object has these conditions for its current generation, and return it."""

    def look() -> Manifest:
        live = stage.read(of)
        said = conditions(live)
        seen = {each["observedGeneration"] for each in (live.get("status") or {}).get("conditions") or ()}
        assert seen == {live["metadata"]["generation"]}, f"not observed yet: {said}"
        found = {type_: said.get(type_) for type_ in wanted}
        assert found == dict(wanted), live.get("status")
        return live

    return eventually(look, timeout=timeout)


def edit(stage: TemplateStage, of: Manifest, **spec: Any) -> Manifest:
    """Merge-patch the spec, and return the object as stored."""
    body: Manifest = stage.api.merge_patch(of, {"spec": spec}).expect(200).body
    return body


def hold(stage: TemplateStage, target: Manifest) -> Reply:
    """Add another controller's finalizer to an object."""
    return stage.api.merge_patch(target, {"metadata": {"finalizers": [OUTPUT_FINALIZER, HOLD]}}).expect(200)


def let_go(stage: TemplateStage, target: Manifest) -> None:
    """Remove that finalizer."""
    finalizers = stage.read(target)["metadata"].get("finalizers") or []
    rest = [name for name in finalizers if name != HOLD]
    stage.api.merge_patch(target, {"metadata": {"finalizers": rest}}).expect(200)


def nudge(stage: TemplateStage, instance: Manifest, word: str) -> None:
    """Trigger a reconcile with the documented annotation."""
    patch = {"metadata": {"annotations": {"reconcile.stakater.com/timestamp": word}}}
    stage.api.merge_patch(instance, patch).expect(200)


def strip(stage: TemplateStage, of: Manifest) -> None:
    """Remove all finalizers."""
    stage.api.merge_patch(of, {"metadata": {"finalizers": None}}).expect(200, 404)


def force_away(stage: TemplateStage, of: Manifest) -> None:
    """Delete an object, and keep removing its finalizers until it is deleted or replaced. A controller may add one again."""
    uid = stage.read(of)["metadata"]["uid"]
    stage.api.delete(of).expect(200)

    def gone() -> bool:
        reply: Reply = stage.api.get(of)
        if reply.status == 404 or reply.body["metadata"]["uid"] != uid:
            return True
        strip(stage, of)
        return False

    eventually(gone)
