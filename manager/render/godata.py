"""Builds the job for the Go template of a group. Its data has the names and fields that Capsule's generators use."""

from copyhold.apis.intent import Engine
from copyhold.apis.meta import Manifest
from copyhold.manager.render.documents import LAST_APPLIED, GoJob, GroupOptions, Job

_NO_TENANT: Manifest = {"metadata": {"name": "None"}, "spec": {}, "status": {}}
_NOT_IN_CONTEXT = ("uid", "ownerReferences", "generation")


class GoJobs:
    """Converts the jobs of one call. A list or an object that several jobs share stays shared, so that it is sent once."""

    def __init__(self) -> None:
        self._lists: dict[int, list[Manifest]] = {}
        self._objects: dict[tuple[int, tuple[str, ...]], Manifest] = {}

    def of(self, job: Job) -> GoJob | None:
        """The job for the group's template, or None if that is not a Go template."""
        group, variables = job.group, job.variables
        if group.engine is not Engine.GOTEMPLATE:
            return None
        data: Manifest = {index: self._list(found) for index, found in variables["context"].items() if found}
        unit: Manifest = {name: self._object(variables[name]) for name in ("tenant", "namespace") if name in variables}
        data |= unit or {"tenant": _NO_TENANT}
        if "item" in variables:
            data["item"] = self._object(variables["item"])
        data["replications"] = {"metadata": self._object(variables["parent"])["metadata"]}
        options = GroupOptions(group.missing_key, clocked=group.policy.condition is not None)
        return GoJob(f"{job.place}.template".lstrip("."), group.template, data, secret=group.reads_secrets, group=options)

    def _list(self, found: list[Manifest]) -> list[Manifest]:
        if id(found) not in self._lists:
            self._lists[id(found)] = [self._object(manifest, _NOT_IN_CONTEXT) for manifest in found]
        return self._lists[id(found)]

    def _object(self, manifest: Manifest, hidden: tuple[str, ...] = ()) -> Manifest:
        key = id(manifest), hidden
        if key not in self._objects:
            self._objects[key] = _without(manifest, hidden)
        return self._objects[key]


def _without(manifest: Manifest, fields: tuple[str, ...]) -> Manifest:
    """The object without these fields of its metadata, and without kubectl's last applied configuration."""
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in fields}
    if annotations := {key: value for key, value in (metadata.pop("annotations", None) or {}).items() if key != LAST_APPLIED}:
        metadata["annotations"] = annotations
    return {**manifest, "metadata": metadata}
