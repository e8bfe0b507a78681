"""The Capsule replication that a parent succeeds, as the planner sees it. `policy/capsule/` has the rules of the hand-over."""

from collections.abc import Mapping

from copyhold.apis.meta import Key
from copyhold.apis.values import value_class
from copyhold.policy.ssa.ownership import Live
from copyhold.policy.ssa.payload import Desired


@value_class
class Predecessor:
    """The Capsule replication that a parent succeeds."""

    prefix: str
    targets: Mapping[Key, bool] | None  # see `listed_targets`; None if the replication no longer exists

    def owns(self, desired: Desired, live: Live) -> bool:
        """Whether the object is provably a target of the replication.

        A manifest with only a name leaves no managedFields entry, so the replication's status decides for such an object.
        """
        metadata = {key for key, value in desired.manifest["metadata"].items() if value}
        bare = desired.manifest.keys() <= {"apiVersion", "kind", "metadata"} and metadata <= {"name", "namespace"}
        return self.has_applied(desired.key, live) if bare else self.prefix in live.replications

    def has_applied(self, key: Key, live: Live | None) -> bool:
        """Whether an object may have Capsule's metadata.

        The replication's entry is missing after an apply took all its fields.
        """
        return live is not None and (self.prefix in live.replications or key in (self.targets or ()))
