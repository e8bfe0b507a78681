"""The lineage of a v2 instance's targets. A target counts as a copy of each source that has its kind and its name."""

from collections import defaultdict
from collections.abc import Container, Mapping
from itertools import islice

from copyhold.apis.meta import Key, Ref
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.policy.plan.feedback import Screened
from copyhold.policy.ssa.lineage import MAX_INHERITED, NO_LINEAGE, Lineage, as_merged, object_id


class Ancestry:
    """The ancestors of an instance's sources, without their content."""

    def __init__(self, sources: Screened) -> None:
        by_name: dict[Key, dict[Key, frozenset[str]]] = defaultdict(dict)
        for source, ancestors in zip(sources.items, sources.ancestors, strict=True):
            key = Ref.of(source).key
            if key.namespace:
                by_name[key._replace(namespace="")][key] = ancestors

        lineage = sources.lineage
        own_output = lineage.inherited & as_merged(lineage.direct)  # for `Desired.is_in_cycle`
        common = Lineage(lineage.direct, own_output.union(sorted(lineage.inherited)[:MAX_INHERITED]))
        self._namesakes = {name: _Namesakes(found, common) for name, found in by_name.items()}
        self._unrelated = _Namesakes({}, common)

    def lineage(self, target: Key, recorded: Container[Key] | None) -> Lineage:
        """Raises Invalid if a target that is not `recorded` would replace the original of a source."""
        namesakes = self._namesakes.get(target._replace(namespace=""), self._unrelated)
        is_new = recorded is not None and target not in recorded
        if is_new and (source := namesakes.descendant(object_id(target), but=target)):
            remedy = "rename the target, or remove the copy in the other direction"
            raise Invalid(Reason.TEMPLATE_EXECUTION_FAILED, f"{target} is the original of the source {source}: {remedy}")
        return namesakes.lineage(target)


class _Namesakes:
    """The sources with one kind and one name. Their number does not affect the cost of a target."""

    def __init__(self, sources: Mapping[Key, frozenset[str]], common: Lineage) -> None:
        self._common = common
        self._originals = sorted(map(object_id, sources))
        self._descendants: dict[str, list[Key]] = defaultdict(list)
        for source, ancestors in sources.items():
            for ancestor in ancestors:
                self._descendants[ancestor].append(source)
        self._ancestors = sorted(self._descendants)

    def descendant(self, ancestor: str, *, but: Key) -> Key | None:
        """A source that has this ancestor."""
        return next((source for source in self._descendants.get(ancestor, ()) if source != but), None)

    def lineage(self, target: Key) -> Lineage:
        """It has the ancestors that the annotation stores, and the target itself if it was merged into a source."""
        own = object_id(target)
        originals = frozenset(islice((each for each in self._originals if each != own), MAX_INHERITED))
        only_target = [target]
        ancestors = (each for each in self._ancestors if self._descendants[each] != only_target)
        merged = (each for each in as_merged([own]) if self.descendant(each, but=target))
        inherited = self._common.inherited.union(islice(ancestors, MAX_INHERITED), merged)
        return Lineage(self._common.direct | originals, inherited) if originals or inherited else NO_LINEAGE
