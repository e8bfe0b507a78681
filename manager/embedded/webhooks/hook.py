"""One webhook of a webhook configuration: its address, and the requests that it matches."""

from base64 import b64decode
from collections.abc import Mapping
from typing import Any

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.policies.expression import CelExpression, compiled
from copyhold.manager.apimachinery.policies.matching import Constraints, Matched, NamespaceLabels
from copyhold.manager.apimachinery.policies.policy import holds
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.apimachinery.policies.variables import declared
from copyhold.policy.cel.types import BOOL

TIMEOUT = 10


@value_class
class Hook:
    """A compiled webhook. `url` is empty if it refers to a Service, because Services have no endpoints in this cluster."""

    name: str
    configuration: str
    url: str
    ca: str  # PEM; empty to use the system's root certificates
    timeout: int  # seconds
    lenient: bool  # failurePolicy Ignore
    dry_runs: bool  # it has no side effects on a dry run
    versions: tuple[str, ...]
    mutating: bool  # it may return a patch
    again: bool  # reinvocationPolicy IfNeeded: called again if a later webhook changed the object
    constraints: Constraints
    conditions: tuple[CelExpression, ...]

    @classmethod
    def of(cls, manifest: Manifest, configuration: str, *, mutating: bool = False) -> Hook:
        """Parse one entry of a configuration's `webhooks`."""
        client = manifest.get("clientConfig") or {}
        rules = [{"scope": "*", **rule} for rule in manifest.get("rules") or ()]
        return cls(
            name=manifest["name"],
            configuration=configuration,
            url=client.get("url") or "",
            ca=b64decode(client.get("caBundle") or "").decode("ascii", "replace"),
            timeout=manifest.get("timeoutSeconds") or TIMEOUT,
            lenient=manifest.get("failurePolicy") == "Ignore",
            dry_runs=manifest.get("sideEffects") in ("None", "NoneOnDryRun"),
            versions=tuple(manifest.get("admissionReviewVersions") or ()),
            mutating=mutating,
            again=manifest.get("reinvocationPolicy") == "IfNeeded",
            constraints=Constraints.of({**manifest, "resourceRules": rules}),
            conditions=tuple(
                compiled(each["expression"].strip(), declared(params=False, authorizer=True), (BOOL,))
                for each in manifest.get("matchConditions") or ()
            ),
        )

    def match(self, request: AdmissionRequest, labels_of: NamespaceLabels) -> Matched | None:
        """Return the version in which the webhook receives the request, or None if it does not match. Ignores matchConditions."""
        return self.constraints.match(request, labels_of) if self.constraints.rules else None

    def concerned(self, known: Mapping[str, Any]) -> bool:
        """Return True if all matchConditions are true. Raises NoResult if one cannot be evaluated."""
        return holds(self.conditions, known)
