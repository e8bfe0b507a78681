"""A third-party admission policy in one namespace, which blocks deletions by label and refuses writes after a dry run."""

from functools import partial

from tests.support.api import Manifest, eventually, ref
from tests.support.stage import Stage, config_map

ADMISSION = "admissionregistration.k8s.io/v1"

KEPT = "kept"
"""A ConfigMap with this label cannot be deleted."""

REFUSED = "refused"
"""A ConfigMap with this value in `data.a` passes a dry run, but the real write is refused."""


class DenyingPolicy:
    """Active from its creation until the stage ends. Each object opts in by its label or its data."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        name = stage.name("refusing")
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["configmaps"]}
        kept = f"request.operation == 'DELETE' && has(oldObject.metadata.labels) && '{KEPT}' in oldObject.metadata.labels"
        tried = "has(request.dryRun) && request.dryRun"
        bad = f"request.operation != 'DELETE' && has(object.data) && 'a' in object.data && object.data.a == '{REFUSED}'"
        validations = [
            {"expression": f"!({kept})", "message": "this one is kept"},
            {"expression": f"({tried}) || !({bad})", "message": "this value is refused"},
        ]
        spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": validations}
        stage.create(ref(ADMISSION, "ValidatingAdmissionPolicy", name) | {"spec": spec})
        here = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": stage.home}}}
        bound = {"policyName": name, "validationActions": ["Deny"], "matchResources": here}
        stage.create(ref(ADMISSION, "ValidatingAdmissionPolicyBinding", name) | {"spec": bound})
        eventually(partial(self._in_force, config_map("refused-probe", {"a": REFUSED}, stage.home)))

    def _in_force(self, probe: Manifest) -> bool:
        reply = self._stage.api.create(probe).expect(201, 422)
        if reply.status == 201:
            self._stage.api.delete(probe).expect(200)
        return reply.status == 422

    def keep(self, target: Manifest) -> None:
        """Block the deletion of the target."""
        self._label(target, "yes")

    def give(self, target: Manifest) -> None:
        """Allow the deletion of the target."""
        self._label(target, None)

    def _label(self, target: Manifest, value: str | None) -> None:
        self._stage.api.merge_patch(target, {"metadata": {"labels": {KEPT: value}}}).expect(200)
