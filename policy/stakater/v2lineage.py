"""The lineage of a v2 instance's targets. A target counts as a copy of each source that has its kind and its name."""

from collections import defaultdict
from collections.abc import Container

from apis.meta import Key, Ref
from apis.problems import Invalid
from apis.reasons import Reason
from policy.plan.feedback import Screened
from policy.ssa.lineage import MAX_INHERITED, NO_LINEAGE, Lineage, object_id


class Ancestry:
    """The ancestors of an instance's sources, without their content."""

    def __init__(self, sources: Screened) -> None:
        self._common = sources.lineage
        self._namesakes: dict[Key, dict[Key, frozenset[str]]] = defaultdict(dict)
        for source, ancestors in zip(sources.items, sources.ancestors, strict=True):
            key = Ref.of(source).key
            if key.namespace:
                self._namesakes[key._replace(namespace="")][key] = ancestors

    def lineage(self, target: Key, recorded: Container[Key] | None) -> Lineage:
        """Raises Invalid if a target that is not `recorded` would replace the original of a source."""
        namesakes = self._namesakes.get(target._replace(namespace=""), {})
        sources = {key: ancestors for key, ancestors in namesakes.items() if key != target}
        is_new = recorded is not None and target not in recorded
        for source, ancestors in sources.items():
            if is_new and object_id(target) in ancestors:
                remedy = "rename the target, or remove the copy in the other direction"
                raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, f"{target} is the original of the source {source}: {remedy}")

        inherited = self._common.inherited.union(*sources.values())
        originals = frozenset(sorted(map(object_id, sources))[:MAX_INHERITED])
        return Lineage(self._common.direct | originals, inherited) if originals or inherited else NO_LINEAGE
