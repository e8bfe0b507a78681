"""Withholds the values and subjects in a plan that may come from a Secret: by the new spec, or by the one that wrote them."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from copyhold.manager.client.planner.plan_report import Hidden, PlannedTarget, PlanReport
from copyhold.policy.plan.decision import Item
from copyhold.policy.ssa.lineage import is_outdated
from copyhold.policy.withheld import templates_see_secrets


def authors(reports: Sequence[PlanReport]) -> set[str]:
    """The UIDs of the parents that wrote the old values in these plans."""
    targets = ((report.parent.uid, each) for report in reports for target in report.targets for each in (target, target.outcome))
    return {uid for own, each in targets if each.preview.changes or each.revoked for uid in _lineages(each.decision.item, own)}


def without_secrets(reports: Sequence[PlanReport], stored: Sequence[PlanReport]) -> Iterator[PlanReport]:
    """The plans as they may be shown. `stored` has the renderings of their `authors` before the change."""
    before = {report.parent.uid: _Rendering(report) for report in stored}
    for report in reports:
        now = _Rendering(report)
        yield replace(report, targets=tuple(_shown(target, now, before) for target in report.targets))


class _Rendering:
    """What one version of a parent renders from Secrets."""

    def __init__(self, report: PlanReport) -> None:
        items = [target.decision.item for target in report.targets]
        self.uid = report.parent.uid
        self.reads_secrets = report.reads_secrets
        if report.parent.traits.has_groups:
            self._sees_secrets = templates_see_secrets(report.parent)
        else:
            is_unknown = bool(report.problem or report.problems) or not any(item.desired for item in items)
            self._sees_secrets = is_unknown or any(item.desired and item.desired.write_options.secret for item in items)
        applied = (item for item in items if item.desired and item.record and item.desired.digest == item.record.payload)
        self._public = {item.key for item in applied if not self.renders_secret(item)}

    def renders_secret(self, item: Item) -> bool:
        return self._sees_secrets and item.desired is not None and item.desired.write_options.secret

    def may_have_written_secret(self, item: Item, lineage: str) -> bool:
        return item.key not in self._public and (self._sees_secrets or _loses_source(item, lineage))


def _lineages(item: Item, own: str) -> dict[str, str]:
    """The lineage annotation of each parent that has written an object. The record counts even if the object was not read."""
    recorded = {own: ""} if item.record else {}
    return recorded | {hold.parent: hold.lineage for hold in (item.live.holdings if item.live else ())}


def _loses_source(item: Item, lineage: str) -> bool:
    return bool(lineage) and (item.desired is None or is_outdated(lineage, item.desired.lineage))


def _hidden(item: Item, now: _Rendering, before: Mapping[str, _Rendering]) -> Hidden:
    if item.key[:2] == ("", "Secret") or now.renders_secret(item):
        return Hidden.ALL
    lineages = _lineages(item, now.uid).items()
    doubts = (uid not in before or before[uid].may_have_written_secret(item, lineage) for uid, lineage in lineages)
    return Hidden.OLD if any(doubts) else Hidden.NOTHING


def _shown(target: PlannedTarget, now: _Rendering, before: Mapping[str, _Rendering]) -> PlannedTarget:
    hidden = _hidden(target.decision.item, now, before)
    preview = target.preview if hidden is Hidden.NOTHING and not now.reads_secrets else target.preview.without_values()
    return replace(target, hidden=hidden, preview=preview, later=target.later and _shown(target.later, now, before))
