"""The objects of one transfer: what third parties write to them, and what each version must have."""

from tests.scenario.transfer.comparison import content, differences, missing
from tests.scenario.transfer.manifests import merged
from tests.support.api import ref
from tests.support.timeouts import scaled

ANNOTATION = {"metadata": {"annotations": {"backup.example.com/schedule": "daily"}}}
FOREIGN = {"web": {"spec": {"replicas": 5}}, "data": {"spec": {"volumeName": "volume-1"}}}
"""The fields of third parties, by the name of the object. Every object gets the annotation too."""


def placed(manifest, namespace):
    """The manifest in a namespace."""
    return merged(manifest, {"metadata": {"namespace": namespace}})


class Followed:
    """An existing object, with the fields of third parties and a watch of its versions."""

    def __init__(self, stage, manifest, namespace):
        name = manifest["metadata"]["name"]
        self.title = f"{manifest['kind']} {name}"
        self._stage = stage
        self._reference = ref(manifest["apiVersion"], manifest["kind"], name, namespace)
        self._foreign = merged(ANNOTATION, FOREIGN.get(name, {}))
        self._write_as_third_parties(name)

        query = {"fieldSelector": f"metadata.name={name}", "timeout": int(scaled(300))}
        self._events = stage.stack.enter_context(stage.api.watch(manifest["apiVersion"], manifest["kind"], namespace, **query))
        self._seen = next(self._events).object
        self._constant = merged(self._foreign, {"metadata": {"uid": self._seen["metadata"]["uid"]}})
        if manifest["kind"] == "Service":
            self._constant["spec"] = {"clusterIP": self._seen["spec"]["clusterIP"]}

    def _write_as_third_parties(self, name):
        api = self._stage.api
        api.apply(merged(self._reference, ANNOTATION), manager="backup").expect(200)
        if name in FOREIGN:
            subresource = "scale" if name == "web" else None
            reply = api.merge_patch(
                self._reference, FOREIGN[name], subresource=subresource, fieldManager="kube-controller-manager"
            )
            reply.expect(200)

    def faults(self, before, after):
        """How the change from one manifest to the next has broken the rule."""
        live = self._stage.read(self._reference)
        for version in self._versions_until(live):
            if lost := missing(self._constant, version):
                yield f"a version has lost {lost}"
            if missing(before, version) and missing(after, version):
                yield f"a version lacks {missing(before, version)} of the old manifest and {missing(after, version)} of the new"

        fresh = placed(merged(after, self._foreign), self._stage.home)
        expected = self._stage.api.apply(fresh, dryRun="All").expect(201).body
        yield from differences(content(expected), content(live))
        if "deletionTimestamp" in live["metadata"]:
            yield "it is being deleted"

    def _versions_until(self, live):
        while self._seen["metadata"]["resourceVersion"] != live["metadata"]["resourceVersion"]:
            event = next(self._events, None)
            assert event, f"the watch of {self.title} has ended"
            assert event.type != "ERROR", event.object
            self._seen = event.object
            yield self._seen
