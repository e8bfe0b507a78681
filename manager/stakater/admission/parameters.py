"""Denies a parameter value of a namespaced instance that could inject YAML, or obtain the credentials of a chart."""

from copyhold.apis.kind import Kind, Parent
from copyhold.apis.meta import Manifest
from copyhold.manager.admission.responses import ALLOWED, deny
from copyhold.manager.kube.interfaces import ClusterReader
from copyhold.policy.stakater.plain_values import refusal, unchecked_parameters


class ParameterWebhook:
    """Reviews one kind of instance. It reads live as the controller, so that an edit of the Template counts immediately."""

    def __init__(self, reader: ClusterReader, kind: Kind, missing_template: str = "refuse") -> None:
        self._warns = missing_template == "warn"
        self._reader = reader
        self._kind = kind

    async def review(self, request: Manifest) -> Manifest:
        """Return the `response` to the `request` of an AdmissionReview. Raises the errors of the API server."""
        instance, old = Parent(self._kind, request["object"]), request.get("oldObject")
        before = Parent(self._kind, old) if old else None
        named = instance.template
        if named is None:  # the instance renders nothing
            return ALLOWED
        template = await self._reader.get(await self._reader.resource(named.api_version, named.kind), named.namespace, named.name)
        names = unchecked_parameters(instance, template, before)
        if not names:
            return ALLOWED
        message = refusal(instance, names[0], template)
        return ALLOWED | {"warnings": [message]} if template is None and self._warns else deny(message)
