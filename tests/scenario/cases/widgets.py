"""Custom kinds that belong to one test, and are installed and deleted while a controller runs."""

from functools import partial
from typing import Any

from copyhold.apis.intent import Identity
from tests.support.api import Manifest, eventually, ref
from tests.support.controller_rbac import ACCOUNT, NAMESPACE
from tests.support.names import fresh
from tests.support.rbac import allowed
from tests.support.stage import RBAC, Stage

OBJECT = {"type": "object"}
WATCHERS = "rbac.copyhold.dev/aggregate-to-watch"


def definition(stage: Stage, *versions: Manifest, scope: str = "Namespaced", **spec: Any) -> Manifest:
    """A CRD for the kind Widget in this test's own API group. Build `versions` with `version`."""
    group = f"{stage.mark}.test"
    names = {"kind": "Widget", "plural": "widgets", "singular": "widget", "listKind": "WidgetList"}
    manifest = ref("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"widgets.{group}")
    return manifest | {"spec": {"group": group, "scope": scope, "names": names, "versions": list(versions), **spec}}


def version(name: str = "v1", *, storage: bool = True, served: bool = True, spec: Manifest | None = None) -> Manifest:
    """One version of a CRD. `spec` is the schema of the `spec` field, by default a map of strings."""
    inner = spec or OBJECT | {"additionalProperties": {"type": "string"}}
    schema = {"openAPIV3Schema": OBJECT | {"properties": {"spec": inner}}}
    return {"name": name, "served": served, "storage": storage, "schema": schema}


def widget(stage: Stage, name: str, spec: Manifest, namespace: str | None = None, *, version: str = "v1") -> Manifest:
    return ref(f"{stage.mark}.test/{version}", "Widget", name, namespace) | {"spec": spec}


def install(stage: Stage, manifest: Manifest) -> Manifest:
    """Create a CRD and wait until it is served."""
    made = stage.create(manifest)
    served(stage, manifest)
    return made


def served(stage: Stage, manifest: Manifest) -> None:
    """Wait until every served version of a CRD responds and appears in discovery."""
    spec = manifest["spec"]
    for one in spec["versions"]:
        eventually(partial(_answers, stage, f"/apis/{spec['group']}/{one['name']}/widgets", served=one["served"]))
        if one["served"]:
            eventually(partial(stage.api.path, f"{spec['group']}/{one['name']}", spec["names"]["kind"]))


def _answers(stage: Stage, path: str, *, served: bool) -> bool:
    return (stage.api.request("GET", path).status == 200) == served


def watchable(stage: Stage) -> None:
    """Grant the controller the permission to watch Widgets."""
    role = ref(f"{RBAC}/v1", "ClusterRole", fresh(stage.name("watch")))
    role["metadata"]["labels"] = {WATCHERS: "true"}
    rule = {"apiGroups": [f"{stage.mark}.test"], "resources": ["widgets"], "verbs": ["get", "list", "watch"]}
    stage.create(role | {"rules": [rule]})
    manager = Identity(NAMESPACE, ACCOUNT).user
    eventually(lambda: allowed(stage.api, manager, verb="watch", group=f"{stage.mark}.test", resource="widgets"))
