"""A stage for the Templates and instances of all three API groups."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY
from copyhold.apis.stakater import LEGACY, V1, V2, V2_VERSION, VERSION
from copyhold.manager.stakater.families import DROP_IN
from copyhold.policy.account import Accounts
from tests.realserver.access import Access
from tests.support.api import Api, Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.stage import Stage

OUTPUT_FINALIZER = f"{V2}/template-instance-resource"
OUTPUT_LABEL = f"{V2}/instance-uid"

OUTPUTS = (("v1", "ConfigMap"), ("v1", "Secret"), ("v1", "Service"), ("v1", "ServiceAccount"))
"""The kinds of v2 outputs that may keep their finalizer when a test stops the controller."""


@dataclass
class TemplateStage(Stage):
    """A `Stage` with Templates and instances. Every API group uses `account`, which has all permissions.

    `marks` are labels that are added to every new object.
    """

    marks: Mapping[str, str] = field(default_factory=dict)

    def create(self, manifest: Manifest) -> Manifest:
        return super().create(self.marked(manifest))

    def marked(self, manifest: Manifest) -> Manifest:
        """The manifest with the stage's labels."""
        metadata = manifest["metadata"]
        labels = {**(metadata.get("labels") or {}), **self.marks}
        return manifest | {"metadata": metadata | ({"labels": labels} if labels else {})}

    def manager(self, *, families: frozenset[Family] = EVERY, **settings: Any) -> RunningController:
        """Run a controller for these API groups and Copyhold's own until the test ends.

        The keywords are those of ControllerSettings, and `charts`, a function that creates the Charts.
        """
        return super().manager(**self._settled(families, settings))

    def stopped_manager(self, *, families: frozenset[Family] = EVERY, **settings: Any) -> RunningController:
        """Like `manager`, but not started."""
        return super().stopped_manager(**self._settled(families, settings))

    def _settled(self, families: frozenset[Family], settings: Mapping[str, Any]) -> dict[str, Any]:
        accounts = Accounts(default=self.account, families=dict.fromkeys(DROP_IN, self.account))
        return {"accounts": accounts, **settings, "families": families | {Family.NATIVE}}

    # v1 and legacy.

    def template(self, word: str, *manifests: Manifest, group: str = V1, parameters: Any = None, **resources: Any) -> Manifest:
        """A Template of v1 or legacy with these manifests and other sources (`gotemplate`, `helm`, `resourceMappings`)."""
        sources = {**({"manifests": list(manifests)} if manifests else {}), **resources}
        body = {"resources": sources, **({"parameters": parameters} if parameters else {})}
        return self.create(ref(f"{group}/{VERSION}", "Template", self.name(word)) | body)

    def instance(
        self, word: str, template: Manifest, namespace: str, *, group: str = "", sync: bool = False, **parameters: str
    ) -> Manifest:
        """A TemplateInstance of the template's group."""
        group = group or _group(template)
        spec = _spec(template, parameters, sync=sync)
        return self.create(ref(f"{group}/{VERSION}", "TemplateInstance", self.name(word), namespace) | {"spec": spec})

    def cluster_instance(
        self, word: str, template: Manifest, selector: Manifest | None, *, sync: bool = False, **parameters: str
    ) -> Manifest:
        """A ClusterTemplateInstance (v1) or TemplateGroupInstance (legacy). Select by labels that no other test has: `mark`."""
        group = _group(template)
        kind = "ClusterTemplateInstance" if group == V1 else "TemplateGroupInstance"
        spec = _spec(template, parameters, sync=sync) | ({"selector": selector} if selector is not None else {})
        return self.create(ref(f"{group}/{VERSION}", kind, self.name(word)) | {"spec": spec})

    def retext(self, template: Manifest, *manifests: Manifest) -> None:
        """Replace the manifests of a v1 or legacy Template. Nulls are kept, because the list is replaced as a whole."""
        self.api.json_patch(template, [{"op": "add", "path": "/resources/manifests", "value": list(manifests)}]).expect(200)

    def deployed(self, instance: Manifest, timeout: float = 20) -> Manifest:
        """Wait until a v1 or legacy TemplateInstance is Deployed for its current generation, and return it."""
        return self._says(instance, lambda said: said["status"] == "Deployed", timeout)

    def failed(self, instance: Manifest, reason: str = "", timeout: float = 20) -> Manifest:
        """Wait until the instance has Failed, optionally for this reason, and return it."""
        return self._says(instance, lambda said: said["status"] == "Failed" and reason in ("", said["reason"]), timeout)

    def _says(self, instance: Manifest, check: Callable[[Manifest], bool], timeout: float) -> Manifest:
        def look() -> Manifest:
            live = self.read(instance)
            said = live.get("status") or {}
            assert said.get("observedGeneration") == live["metadata"]["generation"], f"not observed yet: {said}"
            assert check(said), f"{said.get('status')}: {said.get('reason')}: {said.get('message')}"
            return live

        return eventually(look, timeout=timeout)

    # v2.

    def v2_template(self, word: str, namespace: str, gotemplate: str = "", **spec: Any) -> Manifest:
        """A Template of v2."""
        body = {**({"gotemplate": gotemplate} if gotemplate else {}), **spec}
        return self.create(ref(f"{V2}/{V2_VERSION}", "Template", self.name(word), namespace) | {"spec": body})

    def v2_instance(self, word: str, template: Manifest, namespace: str, *overrides: Manifest, **parameters: str) -> Manifest:
        """A TemplateInstance of v2; `overrides` are whole entries, `parameters` literal values."""
        metadata = template["metadata"]
        given = [*overrides, *({"name": name, "value": value} for name, value in parameters.items())]
        spec: Manifest = {"templateRef": {"name": metadata["name"], "namespace": metadata["namespace"]}}
        spec |= {"parameters": given} if given else {}
        return self.create(ref(f"{V2}/{V2_VERSION}", "TemplateInstance", self.name(word), namespace) | {"spec": spec})

    def phase(self, of: Manifest, phase: str = "Ready", timeout: float = 20) -> Manifest:
        """Wait until a v2 object is in a phase for its current generation, and return it."""

        def look() -> Manifest:
            live = self.read(of)
            status = live.get("status") or {}
            said = [(each["type"], each["status"], each["reason"], each["message"]) for each in status.get("conditions") or ()]
            seen = {each["observedGeneration"] for each in status.get("conditions") or ()}
            assert seen == {live["metadata"]["generation"]}, f"not observed yet: {said}"
            assert status.get("phase") == phase, f"{status.get('phase')}: {said}"
            return live

        return eventually(look, timeout=timeout)

    def close(self) -> None:
        """Clean up the stage, and remove the remaining finalizers of outputs."""
        super().close()
        for namespace in [each["metadata"]["name"] for each in self.made if each["kind"] == "Namespace"]:
            for api_version, kind in OUTPUTS:
                self._let_outputs_go(api_version, kind, namespace)

    def _let_outputs_go(self, api_version: str, kind: str, namespace: str) -> None:
        listing = self.api.list(api_version, kind, namespace, labelSelector=OUTPUT_LABEL)
        for item in listing.body.get("items", ()) if listing.status == 200 else ():
            found = ref(api_version, kind, item["metadata"]["name"], namespace)
            with suppress(AssertionError):
                self.api.merge_patch(found, {"metadata": {"finalizers": None}}).expect(200, 404)


def stage(api: Api, access: Access) -> Iterator[TemplateStage]:
    """For a fixture: a stage that is cleared after the test."""
    made = TemplateStage(api, access)
    yield made
    made.close()


def labelled(**labels: str) -> Manifest:
    """A selector of these labels."""
    return {"matchLabels": labels}


def _group(manifest: Manifest) -> str:
    group: str = manifest["apiVersion"].partition("/")[0]
    return group


def _spec(template: Manifest, parameters: Mapping[str, str], *, sync: bool) -> Manifest:
    spec: Manifest = {"template": template["metadata"]["name"]}
    spec |= {"parameters": [{"name": name, "value": value} for name, value in parameters.items()]} if parameters else {}
    return spec | ({"sync": True} if sync else {})


__all__ = ["LEGACY", "V1", "V2", "TemplateStage", "labelled", "stage"]
