"""Capsule's replications without Capsule: their CRDs, the metadata on their targets, their status and their protection."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import yaml
from click.testing import CliRunner, Result

from copyhold.apis import capsule
from copyhold.apis.intent import Identity
from copyhold.manager.cli.commands import main
from copyhold.policy.capsule.replications import manager_prefix
from tests.support.api import Manifest, eventually, ref
from tests.support.capsule import TENANT_CRD
from tests.support.denying_policy import ADMISSION
from tests.support.rbac import in_force
from tests.support.stage import VERSION, Stage, config_map

CREATED_BY = "projectcapsule.dev/created-by"
MANAGED_BY = "projectcapsule.dev/managed-by"
FINALIZER = "controller.projectcapsule.dev/finalize"


def replication(*blocks: Manifest, name: str = "baseline", namespace: str | None = None, **spec: Any) -> Manifest:
    """A GlobalTenantResource of Capsule, or with a namespace a TenantResource."""
    kind = "TenantResource" if namespace else "GlobalTenantResource"
    return ref(capsule.API_VERSION, kind, name, namespace) | {"spec": {**spec, "resources": list(blocks)}}


def successor(manifest: Manifest) -> Manifest:
    """The reference to Copyhold's parent of the same name."""
    return ref(VERSION, manifest["kind"], manifest["metadata"]["name"], manifest["metadata"].get("namespace"))


def import_capsule(*arguments: str | Path, documents: Sequence[Manifest] = ()) -> Result:
    """Run `copyhold import capsule`, with the documents on standard input."""
    command = ["import", "capsule", *map(str, arguments), *(("-f", "-") if documents else ())]
    return CliRunner().invoke(main, command, input=yaml.safe_dump_all(documents), catch_exceptions=False)


def printed(result: Result) -> list[Manifest]:
    """The manifests of a successful import."""
    assert result.exit_code == 0, result.output
    return list(yaml.safe_load_all(result.stdout))


def create_all(stage: Stage, manifests: Sequence[Manifest]) -> list[Manifest]:
    """Create the output of an import, the permissions first. Returns the parents."""
    in_force(stage.api, *[stage.create(one) for one in manifests if one["apiVersion"] != VERSION])
    return [stage.create(one) for one in manifests if one["apiVersion"] == VERSION]


class Capsule:
    """Does to ConfigMaps what Capsule 0.14 does. It acts only when it is called, so that a test decides the order."""

    def __init__(self, stage: Stage) -> None:
        self._stage, self._api = stage, stage.api
        self._replications: list[Manifest] = []
        self._admitted = {stage.account}
        for kind, scope in (("GlobalTenantResource", "Cluster"), ("TenantResource", "Namespaced")):
            plural = f"{kind.lower()}s"
            spec = TENANT_CRD["spec"] | {"scope": scope, "names": {"kind": kind, "plural": plural}}
            self._api.create(TENANT_CRD | {"metadata": {"name": f"{plural}.{capsule.GROUP}"}, "spec": spec}).expect(201, 409)
            eventually(lambda kind=kind: self._api.list(capsule.API_VERSION, kind).expect(200))

    def protect(self, namespace: str, user: str) -> None:
        """Deny changes of created objects, as the webhook does. A permission stands for `status.serviceAccount`."""
        stage, name = self._stage, self._stage.name("replications")
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["UPDATE", "DELETE"], "resources": ["configmaps"]}
        admitted = f"authorizer.group('{capsule.GROUP}').resource('replicas').check('update').allowed()"
        validation = {"expression": f"{admitted} || has(namespaceObject.metadata.deletionTimestamp)", "reason": "Forbidden"}
        spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}
        selectors = {
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
            "objectSelector": {"matchLabels": {CREATED_BY: "replications"}},
        }
        binding = {"policyName": name, "validationActions": ["Deny"], "matchResources": selectors}
        stage.create(ref(ADMISSION, "ValidatingAdmissionPolicy", name) | {"spec": spec})
        stage.create(ref(ADMISSION, "ValidatingAdmissionPolicyBinding", name) | {"spec": binding})
        probe = stage.create(config_map("probe", {}, namespace, labels={CREATED_BY: "replications"}))
        eventually(lambda: self._api.as_user(user).merge_patch(probe, {"data": {"a": "b"}}).expect(403))

    def replicate(self, manifest: Manifest, *targets: Manifest) -> Manifest:
        """Create a Ready replication, and apply these targets for it."""
        stored = self._stage.create(manifest | {"metadata": manifest["metadata"] | {"finalizers": [FINALIZER]}})
        self._replications.append(stored)
        items = [self.apply(stored, target, f"0/raw-{at}") for at, target in enumerate(targets)]
        self.set_status(stored, processedItems=items, conditions=[{"type": "Ready", "status": "True", "message": "reconciled"}])
        self.reconcile()
        return stored

    def apply(self, stored: Manifest, target: Manifest, origin: str = "0/raw-0") -> Manifest:
        """Apply one target, and return its item for the status."""
        own, place = stored["metadata"], {key: target["metadata"][key] for key in ("name", "namespace")}
        manager = f"{manager_prefix(own.get('namespace', ''), own['name'])}/{place['namespace']}/solar/{origin}/"
        reply = self._api.apply(target, manager=manager).expect(200, 201)
        created = reply.status == 201 or CREATED_BY in reply.body["metadata"].get("labels", {})
        metadata: Manifest = {"labels": dict.fromkeys((MANAGED_BY, CREATED_BY)[: 1 + created], "replications")}
        if created and "namespace" not in own:
            owner = {"apiVersion": capsule.API_VERSION, "kind": stored["kind"], "name": own["name"], "uid": own["uid"]}
            others = [one for one in reply.body["metadata"].get("ownerReferences", ()) if one != owner]
            metadata["ownerReferences"] = [*others, owner]
        self._api.merge_patch(target, {"metadata": metadata}, fieldManager="projectcapsule.dev/resource/controller").expect(200)
        return {"version": "v1", "kind": target["kind"], **place, "origin": origin, "status": {"created": created}}

    def set_status(self, stored: Manifest, **status: Any) -> None:
        """Change fields of a replication's status."""
        self._api.merge_patch(stored, {"status": status}, subresource="status").expect(200)

    def reconcile(self) -> None:
        """Observe the spec of each replication, and finalize the deleted ones."""
        for live in (reply.body for reply in map(self._api.get, self._replications) if reply.status == 200):
            metadata, spec = live["metadata"], live["spec"]
            if "deletionTimestamp" in metadata:
                self._finalize(live)
                continue
            named = {"namespace": metadata.get("namespace"), **spec.get("serviceAccount", {})}
            account = Identity(**named) if "name" in named else self._stage.account
            if not spec.get("cordoned"):
                self._admit(account)
                self.set_status(live, serviceAccount={"name": account.name, "namespace": account.namespace})
            self.set_status(live, observedGeneration=metadata["generation"])

    def _admit(self, account: Identity) -> None:
        if account not in self._admitted:
            self._admitted.add(account)
            self._stage.grant(account, [{"apiGroups": [capsule.GROUP], "resources": ["replicas"], "verbs": ["update"]}])

    def _finalize(self, live: Manifest) -> None:
        """Capsule prunes by its status, whatever the metadata of the objects is."""
        acting = self._api.as_user(Identity(**live["status"]["serviceAccount"]).user)
        for item in live["status"]["processedItems"]:
            if item["status"]["created"] and live["spec"].get("pruningOnDelete", True):
                acting.delete(ref("v1", item["kind"], item["name"], item["namespace"])).expect(200)
        self._api.merge_patch(live, {"metadata": {"finalizers": None}}).expect(200)
