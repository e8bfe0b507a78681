"""The lines of a chat message about risks and grants. The risks come from all grants, so shortening hides none."""

from collections.abc import Iterator, Sequence

from copyhold.policy.permits.notifications.chat_text import Bold, Line, Quote, listed
from copyhold.policy.permits.permissions.access import Grant, namespaces_of
from copyhold.policy.permits.permissions.grants import ALL, ANYBODY
from copyhold.policy.permits.permissions.risks import Risk, risks_of, worst_first

SHOWN_GRANTS = len(Risk)
"""Each risk needs at most one grant to show it."""

_RULE = ("verbs", "apiGroups", "resources")
_COMPARED = 16
"""A longer list counts as `*` while the words of another list are ranked, so that the time stays linear."""


def risk_labels(grants: Sequence[Grant]) -> Iterator[Line]:
    """One line that names the risks, if there are any."""
    if risks := risks_of(grants):
        yield "Risks: ", Bold(", ".join(risk.label for risk in risks))


def grant_lines(grants: Sequence[Grant]) -> Iterator[Line]:
    """The risks with their explanations, the most dangerous grants, and a description of the other grants."""
    ranked = worst_first(grants)
    examples = _examples(ranked)
    for risk in risks_of(ranked):
        limited = ", for named objects only" if ranked[examples[risk]].get("resourceNames") else ""
        yield "Risk: ", Bold(risk.label), f"{limited}. {risk.explanation}"
    shown = sorted(list(dict.fromkeys([*examples.values(), *range(len(ranked))]))[:SHOWN_GRANTS])
    yield from (_line(ranked[index]) for index in shown)
    if rest := [grant for index, grant in enumerate(ranked) if index not in shown]:
        subjects = sorted({grant["subject"] for grant in rest})
        yield (
            f"Not shown: {len(rest)} of {len(ranked)} grants, for ",
            *listed(subjects, 300),
            *_describe_scope(rest),
            *_labels(rest),
        )
    if not grants:
        yield ("It grants no RBAC permissions.",)


def _examples(ranked: Sequence[Grant]) -> dict[Risk, int]:
    """For each risk, the index of the first grant that has it. A grant for all objects precedes one for named objects."""
    examples: dict[Risk, int] = {}
    for index in sorted(range(len(ranked)), key=lambda index: bool(ranked[index].get("resourceNames"))):
        examples = dict.fromkeys(risks_of([ranked[index]]), index) | examples
    return examples


def _line(grant: Grant) -> Line:
    subject = "unknown subjects" if grant["subject"] == ANYBODY else Quote(grant["subject"])
    if grant.get("unresolved"):
        may: Line = ("do anything", *_describe_scope([grant]), ", as far as Copyhold can tell: ", Quote(grant["unresolved"], 200))
    else:
        may = (*_words(grant, "verbs", "do anything with"), *_describe_resources(grant), *_describe_scope([grant]))
    return "Grant: ", subject, " may ", *may, *_labels([grant])


def _describe_resources(grant: Grant) -> Iterator[str | Bold | Quote]:
    if resources := grant.get("resources"):
        yield from (" ", *_words(grant, "resources", "all resources"))
        if grant.get("apiGroups") and (grant["apiGroups"] != [""] or ALL in resources):
            yield from (" of ", *_words(grant, "apiGroups", "all API groups"))
        if grant.get("resourceNames"):
            yield from (" named ", *listed(grant["resourceNames"]))
    if grant.get("nonResourceURLs"):
        yield from (" and the URLs " if resources else " the URLs ", *listed(grant["nonResourceURLs"]))


def _words(grant: Grant, field: str, everything: str) -> Line:
    """Format one list field of a grant. The entries that cause its risks come first, because a long list is shortened."""
    if ALL in grant[field]:
        return (everything,)
    others = {name: grant[name] if len(grant[name]) <= _COMPARED else [ALL] for name in _RULE if name in grant}
    ranked = [each[field][0] for each in worst_first(others | {field: [word]} for word in grant[field])]
    return listed([word or "core" for word in ranked] if field == "apiGroups" else ranked)


def _describe_scope(grants: Sequence[Grant]) -> Line:
    namespaces = namespaces_of(grants)
    return (" in ", *listed(namespaces)) if namespaces else (" in the whole cluster",)


def _labels(grants: Sequence[Grant]) -> Line:
    labels = ", ".join(risk.label for risk in risks_of(grants))
    return (f" ({labels})",) if labels else ()
