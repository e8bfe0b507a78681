"""Creates objects with a tool or a parent, transfers them to a new parent, and edits them there."""

import json
from asyncio import to_thread
from functools import partial
from typing import NamedTuple

from tests.scenario.transfer.objects import Followed, placed
from tests.support.api import ref
from tests.support.helm import Helm
from tests.support.kubectl import Kubectl
from tests.support.stage import group

KUBECTL = {"kubectl_create": "create", "kubectl_apply": "apply", "kubectl_server_side": "apply --server-side"}
TOOLS = (*KUBECTL, "helm")
ORIGINS = (*TOOLS, "label_switch", "edited_parent", "deleted_parent")
"""With the last two, both parents render the objects before the old one leaves."""

MAX_LINES = 5
"""The length of the report about one object."""


class Tools(NamedTuple):
    """kubectl and helm for one server."""

    kubectl: Kubectl
    helm: Helm

    def create(self, origin, manifests, namespace):
        """Create objects as a user of this tool does."""
        chart = self.kubectl.folder / namespace
        templates = chart / "templates"
        templates.mkdir(parents=True)
        for index, manifest in enumerate(manifests):
            (templates / f"{index}.yaml").write_text(json.dumps(manifest, indent=1))

        if origin == "helm":
            (chart / "Chart.yaml").write_text("{apiVersion: v2, name: old, version: 1.0.0}")
            self.helm.said("install", "old", str(chart), "--namespace", namespace, "--disable-openapi-validation")
        else:
            output = self.kubectl.run(f"{KUBECTL[origin]} --validate=false --namespace {namespace} --filename {templates}")
            assert output.code == 0, output


class Story:
    """One transfer of these triples, in a new namespace."""

    def __init__(self, stage, triples):
        self.stage = stage
        self.old, self.new, self.later = zip(*triples, strict=True)
        self.namespace = stage.namespace("team", **{stage.mark: "old"})
        self._objects = []

    async def tell(self, origin, tools, controller, judge):
        """Check the rule after the transfer and after the edit. `judge` injects its fault during the transfer."""
        await controller.begin()
        former = None
        if origin in TOOLS:
            await to_thread(tools.create, origin, self.old, self.namespace)
        else:
            former = self._parent("old", self._group(self.old, "old", {"protection": "Fields"}))
            await controller.until(partial(self._unfinished, former, len(self.old)))
        await to_thread(self.follow)

        undisturbed = controller.life.faulty.judge
        controller.life.faulty.judge = judge
        label = "new" if origin == "label_switch" else "old"
        policy = {} if former else {"creation": "TakeOver"}
        heir = self._parent("new", self._group(self.new, label, policy))
        if former:
            await controller.until(partial(self._unobserved, heir))
            self._leave(origin, former)
        await self._check(f"the transfer from {origin}", controller, former, heir, self.old, self.new)
        controller.life.faulty.judge = undisturbed

        self.stage.edit(heir, resources=[self._group(self.later, label, policy)])
        await self._check(f"the edit after the transfer from {origin}", controller, former, heir, self.new, self.later)

    def follow(self):
        """Let the third parties write, and start the watches."""
        self._objects = [Followed(self.stage, manifest, self.namespace) for manifest in self.old]

    def faults(self, before, after):
        """One line for each way in which an object has broken the rule since the last call."""
        lines = []
        for followed, old, new in zip(self._objects, before, after, strict=True):
            lines += [f"{followed.title}: {fault}" for fault in dict.fromkeys(followed.faults(old, new))][:MAX_LINES]
        return lines

    def close(self):
        """Delete everything, after the controller has stopped. The servers have no controller for the finalizer of a claim."""
        self.stage.close()
        for manifest in self.old:
            if manifest["kind"] == "PersistentVolumeClaim":
                self.stage.api.merge_patch(placed(manifest, self.namespace), {"metadata": {"finalizers": None}}).expect(200, 404)

    async def _check(self, what, controller, former, heir, before, after):
        lines = []
        try:
            await controller.until(lambda: self._unfinished(heir, len(after)) or self._remaining(former))
        except AssertionError as error:  # the objects show why it has not finished
            lines.append(str(error))
        lines += await to_thread(self.faults, before, after)
        assert not lines, "\n".join([f"{what} breaks the rule:", *lines])

    def _group(self, manifests, label, policy):
        return group(*manifests, namespaceSelector={"matchLabels": {self.stage.mark: label}}, policy=policy)

    def _parent(self, word, resources):
        """Each parent has its own ServiceAccount. A resync would hide a missed trigger."""
        identity = self.stage.service_account(word, cluster_admin=True)
        account = {"name": identity.name, "namespace": identity.namespace}
        return self.stage.global_resource(word, resources, scope="AllNamespaces", serviceAccount=account, resyncPeriod="0s")

    def _leave(self, origin, former):
        if origin == "label_switch":
            patch = {"metadata": {"labels": {self.stage.mark: "new"}}}
            self.stage.api.merge_patch(ref("v1", "Namespace", self.namespace), patch).expect(200)
        elif origin == "edited_parent":
            self.stage.edit(former, resources=[{"template": "# empty"}])
        else:
            self.stage.api.delete(former).expect(200, 202)

    def _unobserved(self, parent):
        live = self.stage.read(parent)
        observed = live.get("status", {}).get("observedGeneration") == live["metadata"]["generation"]
        return "" if observed else f"{live['metadata']['name']} is not reconciled"

    def _unfinished(self, parent, count):
        if unobserved := self._unobserved(parent):
            return unobserved
        ready = self.stage.condition(parent)
        finished = ready["status"] == "True" and len(self.stage.items(parent)) == count
        return "" if finished else f"{parent['metadata']['name']} has Ready={ready['status']}: {ready['message']}"

    def _remaining(self, former):
        if not former:
            return ""
        reply = self.stage.api.get(former).expect(200, 404)
        if reply.status == 404:
            return ""
        if "deletionTimestamp" in reply.body["metadata"]:
            return f"the old parent is not deleted: {[condition['message'] for condition in reply.body['status']['conditions']]}"
        return self._unfinished(former, 0)
