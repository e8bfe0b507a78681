"""Admission of somebody else in one namespace: it keeps what bears a label, and refuses what a dry run was let pass."""

from functools import partial

from tests.support.api import Manifest, eventually, ref
from tests.support.stage import Stage, config_map

ADMISSION = "admissionregistration.k8s.io/v1"

KEPT = "kept"
"""A ConfigMap with this label is not deleted."""

REFUSED = "refused"
"""A ConfigMap whose `data.a` says so passes a dry run and no more."""


class DenyingPolicy:
    """Begins at once and lasts as long as the stage; what it is about is said object by object."""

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
        """From now on it is not deleted."""
        self._label(target, "yes")

    def give(self, target: Manifest) -> None:
        """From now on it may be deleted."""
        self._label(target, None)

    def _label(self, target: Manifest, value: str | None) -> None:
        self._stage.api.merge_patch(target, {"metadata": {"labels": {KEPT: value}}}).expect(200)
