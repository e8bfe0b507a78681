"""Merges the renderings that name the same target, or reports why they cannot be merged.

For example, one group copies a Secret, and another renders a label for the same Secret. The target gets both. If the two state
different values for one field, it is a DuplicateTarget error. A target that several units render gets the unit `SHARED`.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from copyhold.apis.advice import advised
from copyhold.apis.meta import Key, Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.record import SHARED
from copyhold.policy.ssa.agreement import differences
from copyhold.policy.ssa.payload import Desired, digest_of, has_value_at, merge


def distinct(targets: Iterable[Desired]) -> tuple[dict[Key, Desired], dict[Key, Invalid]]:
    """Merge the renderings of each target. Returns the merged targets, and an error for each one whose renderings differ."""
    renderings: dict[Key, list[Desired]] = {}
    for target in targets:
        renderings.setdefault(target.key, []).append(target)

    chosen: dict[Key, Desired] = {}
    clashes: dict[Key, Invalid] = {}
    for key, several in renderings.items():
        try:
            chosen[key] = _merge_renderings(several) if len(several) > 1 else several[0]
        except Invalid as problem:
            clashes[key] = problem
    return chosen, clashes


def _merge_renderings(renderings: Sequence[Desired]) -> Desired:
    """Merge all renderings of one target. The digest does not depend on their order, so reordering sources changes nothing."""
    renderings = _without_indirect_copies(renderings)
    merged = renderings[0]
    for other in renderings[1:]:
        manifest, clash = _merge_manifests(merged, other)
        if clash:
            raise Invalid(Reason.DUPLICATE_TARGET, _duplicate_message(merged, other, clash))
        write_options = replace(
            merged.write_options,
            secret=merged.write_options.secret or other.write_options.secret,
            ignore=_ignored_by_all(merged, other),
            varies=merged.write_options.varies or other.write_options.varies,
        )
        merged = replace(
            merged,
            manifest=manifest,
            sources=tuple(dict.fromkeys(merged.sources + other.sources)),
            groups=tuple(dict.fromkeys(merged.groups + other.groups)),
            nulls=tuple(dict.fromkeys(merged.nulls + other.nulls)),
            write_options=write_options,
            selected=merged.selected or other.selected,
            lineage=merged.lineage.joined(other.lineage),
        )

    if len({rendering.unit for rendering in renderings}) > 1:
        tenant = merged.tenant if len({rendering.tenant for rendering in renderings}) == 1 else ""
        merged = replace(merged, unit=SHARED, tenant=tenant)
    digests = sorted({rendering.digest for rendering in renderings})
    return merged if len(digests) == 1 else replace(merged, digest=digest_of(digests))


def _without_indirect_copies(renderings: Sequence[Desired]) -> Sequence[Desired]:
    """Drop the copies of copies whose original is copied there directly, under the same policy."""
    copies = [rendering for rendering in renderings if rendering.lineage.is_copy]

    def is_detour(copy: Desired) -> bool:
        return any(copy.policy == other.policy and copy.lineage.is_detour_of(other.lineage) for other in copies)

    return [rendering for rendering in renderings if not is_detour(rendering)] or renderings


def _ignored_by_all(first: Desired, second: Desired) -> tuple[str, ...]:
    """A path is ignored only if both renderings ignore it. A target can therefore set a field that a copy leaves out."""
    return tuple(path for path in first.write_options.ignore if path in second.write_options.ignore)


def _merge_manifests(first: Desired, second: Desired) -> tuple[Manifest, str]:
    """The merged manifest, and what differs between the two renderings. That is "" if they can be merged."""
    if first.ref != second.ref:
        return first.manifest, "apiVersion"
    if first.policy != second.policy:
        return first.manifest, "policy"
    if replace(first.write_options, secret=False, ignore=()) != replace(second.write_options, secret=False, ignore=()):
        return first.manifest, "their write options"
    if first.digest == second.digest:
        return first.manifest, ""

    merged, clash = merge(first.manifest, second.manifest)
    clash = clash or added_by_selection(first, second)
    if clash:
        return merged, clash

    # One rendering removes a field with a null, and the other sets it.
    null_with_value = next((path for path in (*first.nulls, *second.nulls) if has_value_at(merged, path)), ())
    return merged, ".".join(null_with_value)


def _duplicate_message(first: Desired, second: Desired, clash: str) -> str:
    here = ", ".join(first.sources)
    there = ", ".join(second.sources)
    if first.unit != second.unit:  # one source can be rendered twice, so name the units to tell the two apart
        here = f"{here} for {first.unit}"
        there = f"{there} for {second.unit}"
    return advised(f"{first.ref} is rendered by {here} and by {there}, which differ in {clash}", "rename one, or make them equal")


def added_by_selection(first: Desired, second: Desired) -> str:
    """The first path at which a selected rendering differs from a stated one with content, in the same parent. Otherwise "".

    A rendering is *selected* if a selector or an item has chosen its name. It must not add to a target that the spec names.
    """
    if first.selected == second.selected:
        return ""
    stated = second if first.selected else first
    has_content = bool(stated.manifest.keys() - {"apiVersion", "kind", "metadata"})
    if not has_content:
        return ""
    path = next(differences(first.manifest, second.manifest), "")
    return path[1:]  # without the leading dot
