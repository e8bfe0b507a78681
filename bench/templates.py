"""Compares a ClusterTemplateInstance in many namespaces with a bare loop and with a GlobalTenantResource of the same size.

It measures the first deployment, an edit of the Template's manifests, a namespace that leaves and joins the selection, a restart,
and a selector that no longer matches any namespace.

It also counts the writes by kind. An edit must not write the copied objects, and a restart must write nothing.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from time import perf_counter
from typing import Any

import yaml

from bench.baseline import plain
from bench.stand import CONFIG_MAPS, NAMESPACES, RUNNER, Process, Stand, target
from copyhold.apis.crd import crd
from copyhold.apis.intent import Family
from copyhold.apis.kind import kinds
from copyhold.apis.meta import Manifest
from copyhold.manager.kube.interfaces import Resource

SIZE = 300
"""The number of namespaces."""

TARGETS = 4
"""The number of manifests in the Template. Each namespace also gets one copied Secret."""

GROUP = "templates.stakater.com"
TEMPLATES = Resource(GROUP, "v1alpha1", "Template", "templates", namespaced=False)
INSTANCES = Resource(GROUP, "v1alpha1", "ClusterTemplateInstance", "clustertemplateinstances", namespaced=False)
OPTIONS = ("--family", Family.V1.value, "--template-service-account", f"{RUNNER.namespace}/{RUNNER.name}")

NAME = "bench"
LABEL = {"copyhold.dev/tenant": "bench"}
"""The label of every namespace of the test stand."""

SOURCE = "bench-source"
OURS = frozenset({"clustertemplateinstances", "tenants", "targetrecords", "leases", "events", "selfsubjectaccessreviews"})
"""The resources whose writes are not reported: the controller's own records, and access reviews."""


async def measure(stand: Stand, say: Callable[[str], None]) -> None:
    """Run all measurements on one API server, and print the results."""
    names = await stand.prepare(SIZE)
    await install_family(stand)
    size = SIZE * (TARGETS + 1)
    # The controller installs the admission policies, so they also apply to the bare loop.
    async with stand.manager(*OPTIONS) as process:
        await asyncio.sleep(2)
        targets = [target(number) for number in range(TARGETS + 1)]
        before = await plain(stand, names, targets, protect=False)
        native = await _time_native_parent(stand, targets, size)
        deployed = await _time(_deploy(stand, size))
        await _changes(stand, names, process, size, say)
    async with stand.manager(*OPTIONS) as process:
        await asyncio.sleep(10)
        say(f"restart over {size} unchanged targets: writes: {_summary(process.written())}; memory {process.resident():.0f} MB")
        removed = await _time(_select_nothing(stand))
        after = await plain(stand, names, targets, protect=False)
    rate, loop = size / deployed, (before + after) / 2
    say(f"{SIZE} namespaces, {size} targets: deployed in {deployed:.2f} s, {rate:.0f} targets/s")
    say(f"  bare loop {loop:.0f}/s ({before:.0f}, {after:.0f}); ratio {rate / loop:.2f}")
    say(f"  GlobalTenantResource {size / native:.0f} targets/s; ratio {native / deployed:.2f}")
    say(f"selector matches no namespace -> all {size} targets deleted: {removed:.2f} s")


async def _changes(stand: Stand, names: Sequence[str], process: Process, size: int, say: Callable[[str], None]) -> None:
    """Measure changes to a deployed instance, one after another."""
    changes: Mapping[str, Callable[[], Awaitable[None]]] = {
        f"edit of {TARGETS} manifests -> the last object": lambda: _edit(stand, size),
        "namespace leaves -> its last object is deleted": lambda: _relabel(stand, names[0], selected=False),
        "namespace joins -> its last object": lambda: _relabel(stand, names[0], selected=True),
    }
    for word, change in changes.items():
        await asyncio.sleep(2)
        written = process.written()
        seconds = await _time(change())
        await asyncio.sleep(2)
        counts = {kind: count - written.get(kind, 0) for kind, count in process.written().items()}
        say(f"{word}: {seconds:.2f} s; writes: {_summary(counts)}")


def _summary(counts: Mapping[str, int]) -> str:
    return ", ".join(f"{count} {kind}" for kind, count in sorted(counts.items()) if count and kind not in OURS) or "none"


async def _time(work: Awaitable[Any]) -> float:
    started = perf_counter()
    await work
    return perf_counter() - started


async def install_family(stand: Stand) -> None:
    """Create the family's CRDs, the controller's RBAC, and the Secret that is copied."""
    for kind in kinds(frozenset({Family.V1})):
        await stand.apply(crd(kind))
    for folder in (stand.tree / "deploy/families" / name for name in ("stakater-v1", "account")):
        for name in yaml.safe_load((folder / "kustomization.yaml").read_text())["resources"]:
            for manifest in yaml.safe_load_all((folder / name).read_text()):
                await stand.apply(manifest)
    await stand.served(frozenset({Family.V1}))
    await stand.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SOURCE}})
    where = {"name": "copied", "namespace": SOURCE}
    await stand.apply({"apiVersion": "v1", "kind": "Secret", "metadata": where, "stringData": {"text": "x" * 200}})


async def _time_native_parent(stand: Stand, targets: list[Manifest], size: int) -> float:
    """The seconds that a GlobalTenantResource needs for the same number of targets."""
    started = perf_counter()
    await stand.parent("native", targets, protect=False)
    await stand.ready("native", size)
    seconds = perf_counter() - started
    await stand.gone("native")
    return seconds


def _manifests(word: str) -> list[Manifest]:
    made = []
    for number in range(TARGETS):
        manifest = target(number)
        manifest["data"] |= {"where": "${NAMESPACE}", "tenant": word}
        made.append(manifest)
    return made


async def _deploy(stand: Stand, size: int) -> None:
    mappings = {"secrets": [{"name": "copied", "namespace": SOURCE}]}
    resources = {"manifests": _manifests("one"), "resourceMappings": mappings}
    head = {"apiVersion": f"{GROUP}/v1alpha1", "metadata": {"name": NAME}}
    await stand.cluster.create(TEMPLATES, "", {**head, "kind": TEMPLATES.kind, "resources": resources})
    spec = {"template": NAME, "sync": True, "selector": {"matchLabels": LABEL}}
    await stand.cluster.create(INSTANCES, "", {**head, "kind": INSTANCES.kind, "spec": spec})
    await _wait_until_ready(stand, size)


async def _wait_until_ready(stand: Stand, size: int) -> None:
    """Wait until the instance is Ready with this many targets."""
    async with asyncio.timeout(300):
        while True:
            live = await stand.cluster.get(INSTANCES, "", NAME) or {}
            status = live.get("status") or {}
            ready = {one["status"] for one in status.get("conditions") or () if one["type"] == "Ready"}
            if ready == {"True"} and status.get("size", 0) == size:
                return
            await asyncio.sleep(0.1)


async def _edit(stand: Stand, size: int) -> None:
    """Edit the Template's manifests, and wait until every target has the new value."""
    patch = {"resources": {"manifests": _manifests("two")}}
    await stand.cluster.merge_patch(TEMPLATES, "", NAME, patch, manager="bench")
    async with asyncio.timeout(300):
        while True:
            found = (await stand.cluster.list(CONFIG_MAPS, labels="bench")).items
            if len(found) == SIZE * TARGETS and all(one["data"]["tenant"] == "two" for one in found):
                break
            await asyncio.sleep(0.1)
    await _wait_until_ready(stand, size)


async def _relabel(stand: Stand, name: str, *, selected: bool) -> None:
    """Add or remove the label of a namespace, and wait until its targets are created or deleted."""
    label = {"metadata": {"labels": {key: value if selected else None for key, value in LABEL.items()}}}
    await stand.cluster.merge_patch(NAMESPACES, "", name, label, manager="bench")
    wanted = TARGETS if selected else 0
    async with asyncio.timeout(60):
        while len((await stand.cluster.list(CONFIG_MAPS, name, labels="bench", metadata=True)).items) != wanted:
            await asyncio.sleep(0.005)


async def _select_nothing(stand: Stand) -> None:
    """Change the selector to match no namespace, and wait until all targets are deleted."""
    selector = {"spec": {"selector": {"matchLabels": {"nobody": "has"}}}}
    await stand.cluster.merge_patch(INSTANCES, "", NAME, selector, manager="bench")
    async with asyncio.timeout(300):
        while (await stand.cluster.list(CONFIG_MAPS, labels="bench", metadata=True)).items:
            await asyncio.sleep(0.05)
    await _wait_until_ready(stand, 0)
