"""The strategies for CRDs and admission policies, whose validation is in the packages `crd` and `policies`."""

from datetime import datetime

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.crd import definitions
from copyhold.manager.apimachinery.meta.served import Served
from copyhold.manager.apimachinery.meta.status import Cause
from copyhold.manager.apimachinery.policies.checks import check_binding, check_policy
from copyhold.manager.apimachinery.strategy import Strategy, strategy
from copyhold.manager.embedded.policies.policies import BINDINGS, POLICIES

CRDS = "customresourcedefinitions.apiextensions.k8s.io"


class CrdStrategy(Strategy):
    """The strategy for CRDs. A CRD has a status as soon as it is created."""

    def default(self, obj: Manifest) -> Manifest:
        """Add the defaults of a CRD, including its names."""
        return definitions.default_crd(super().default(obj))

    def prepare_create(self, obj: Manifest, now: datetime) -> Manifest:
        """Set the initial status. The CRD controller fills in the accepted names later."""
        new = super().prepare_create(obj, now)
        fresh = {"conditions": None, "acceptedNames": {"plural": "", "kind": ""}}
        return new | {"status": fresh | {"storedVersions": definitions.stored_versions(new | {"status": {}})}}

    def prepare_update(self, new: Manifest, old: Manifest) -> Manifest:
        """Add the current storage version to `status.storedVersions`."""
        new = super().prepare_update(new, old)
        status = new.get("status") or {}
        return new | {"status": status | {"storedVersions": definitions.stored_versions(new)}}

    def validate(self, obj: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for CRDs."""
        return [*super().validate(obj), *definitions.validate_crd(obj)]

    def validate_update(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for CRDs to an update."""
        return [*super().validate_update(new, old), *definitions.validate_crd(new, old)]


class PolicyStrategy(Strategy):
    """The strategy for ValidatingAdmissionPolicies. A policy is compiled when it is written."""

    def validate(self, obj: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for policies."""
        return [*super().validate(obj), *check_policy(obj)]

    def validate_update(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for policies to an update."""
        return [*super().validate_update(new, old), *check_policy(new)]


class Bindings(Strategy):
    """The strategy for ValidatingAdmissionPolicyBindings."""

    def validate(self, obj: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for bindings."""
        return [*super().validate(obj), *check_binding(obj)]

    def validate_update(self, new: Manifest, old: Manifest) -> list[Cause]:
        """Apply the generic rules and the rules for bindings to an update."""
        return [*super().validate_update(new, old), *check_binding(new)]


_SPECIAL_STRATEGIES = {CRDS: CrdStrategy, POLICIES: PolicyStrategy, BINDINGS: Bindings}


def strategy_of(served: Served) -> Strategy:
    """Return the strategy of any kind."""
    own = strategy(served)
    special = _SPECIAL_STRATEGIES.get(served.resource)
    return special(own.served, own.kind) if special is not None else own
