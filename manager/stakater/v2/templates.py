"""Validates v2 Templates, reports their status, and keeps their finalizer while instances refer to them.

A Template is validated once for each generation, and again while its chart repository does not respond.
"""

from datetime import datetime

import structlog

from copyhold.apis.meta import Key, Manifest
from copyhold.apis.stakater.v2template import KIND
from copyhold.apis.values import value_class
from copyhold.manager.stakater.finalizers import desired_finalizers, write
from copyhold.manager.stakater.library import TemplateLoop, unenforced
from copyhold.manager.stakater.v2.check import check_template
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.stakater.frozen import mode
from copyhold.policy.stakater.v2template import TemplateVerdict, template_status

log = structlog.get_logger("copyhold")

REVALIDATE_DELAY = 60.0
"""Seconds until a Template with an unreachable chart is validated again. No event reports that a repository is back."""


@value_class
class _CachedVerdict:
    """The verdict for one generation of a Template, and its time."""

    uid: str
    generation: int
    verdict: TemplateVerdict
    at: datetime

    def passed(self, now: datetime) -> bool:
        """Whether the verdict may be outdated although the Template is unchanged."""
        return bool(self.verdict.source) and (now - self.at).total_seconds() >= REVALIDATE_DELAY


class V2TemplateLoop(TemplateLoop[_CachedVerdict]):
    """Keeps the status and the finalizers of v2 Templates up to date."""

    async def _settle(self, key: Key, template: Manifest) -> None:
        deleting = bool(template["metadata"].get("deletionTimestamp"))
        users = sum(1 for _ in self._cache.instances_of(key))
        finalizers = desired_finalizers(template, KIND.finalizer, used=bool(users))
        if finalizers is not None:
            template = await write(self._cluster, KIND, template, finalizers)
        if deleting and not users:
            return
        if deleting:
            log.info("Cannot delete Template - still in use by TemplateInstances", template=KIND.title(template), users=users)
        elif finalizers is not None:
            log.info("Added finalizer to Template", template=KIND.title(template))
        verdict = await self._verdict(key, template)
        lax = unenforced(self._plan_ctx(), template)
        await self._write_status(
            KIND, template, template_status(template, verdict, users, format_time(self._now()), unenforced=lax)
        )
        if verdict.source or mode(template) == "strict":  # no event reports that a webhook is refused or registered
            self.later(key, REVALIDATE_DELAY)

    async def _verdict(self, key: Key, template: Manifest) -> TemplateVerdict:
        """Validate the Template's current generation, or return the cached verdict. Raises Unavailable."""
        uid, generation = template["metadata"]["uid"], template["metadata"].get("generation", 0)
        known = self._noted.get(key)
        if known is None or (known.uid, known.generation) != (uid, generation) or known.passed(self._now()):
            known = _CachedVerdict(uid, generation, await check_template(self._plan_ctx(), template, self._now()), self._now())
            self._noted[key] = known
        return known.verdict
