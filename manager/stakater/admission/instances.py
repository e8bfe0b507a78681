"""Validates a v1 or legacy instance: its Template must exist, and `spec.template` cannot change."""

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.policy.plan.postponing.restore import arrives_restored


class InstanceWebhook:
    """Reviews one kind of instance. It reads live as the controller, so that a new Template is found immediately."""

    def __init__(self, reader: ClusterReader, kind: Kind, missing_template: str = "refuse") -> None:
        self._warns = missing_template == "warn"
        self._reader = reader
        self._kind = kind

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to the `request` of an AdmissionReview. Raises the errors of the API server."""
        new, old = request["object"], request.get("oldObject")
        if "deletionTimestamp" in new["metadata"] or (old is not None and old.get("spec") == new.get("spec")):
            return ALLOWED
        named, before = (Parent(self._kind, each).template for each in (new, old or {}))
        title = self._kind.title(new)
        if before is not None and named != before:
            return deny(
                f"{title}: spec.template is immutable, and is {before.name}: to use another Template, delete the instance and"
                " create a new one"
            )
        if named is None:
            return deny(f"{title}: spec.template is missing: name a Template")
        resource = await self._reader.resource(named.api_version, named.kind)
        found = await self._reader.get(resource, "", named.name, metadata=True)
        if found is None:
            missing = f"{title}: spec.template: there is no Template {named.name} in {named.group}"
            if self._warns or (old is None and arrives_restored(self._kind, new)):
                return ALLOWED | {"warnings": [f"{missing}: the instance waits until you create it"]}
            return deny(
                f"{missing}: create it first; to apply both together, as Flux does, an administrator can set the chart value"
                " admission.missingTemplate: warn (flag --admission-missing-template)"
            )
        if old is None and "deletionTimestamp" in found["metadata"]:
            return deny(f"{title}: spec.template: Template {named.name} is being deleted: name another one")
        return ALLOWED
