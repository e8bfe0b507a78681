"""Validates v2 Templates, reports their status, and keeps their finalizer while instances refer to them.

A Template is validated once for each generation, and again while its chart repository does not respond.
"""

from dataclasses import dataclass
from datetime import datetime

import structlog

from apis.meta import Key, Manifest
from apis.stakater.v2template import KIND
from manager.stakater.finalizers import desired_finalizers, write
from manager.stakater.library import TemplateLoop, unenforced
from manager.stakater.v2.check import check_template
from policy.kube.timestamps import format_time
from policy.stakater.frozen import mode
from policy.stakater.v2template import TemplateVerdict, template_status

log = structlog.get_logger("copyhold")

REVALIDATE_DELAY = 60.0
"""Seconds after which a Template is judged again whose chart could not be read: the repository tells nobody that it is back."""


@dataclass(frozen=True, slots=True)
class _Judged:
    """A verdict, on which generation of which object, and when."""

    uid: str
    generation: int
    verdict: TemplateVerdict
    at: datetime

    def passed(self, now: datetime) -> bool:
        """May it be another one by now, although the Template is the same?"""
        return bool(self.verdict.source) and (now - self.at).total_seconds() >= REVALIDATE_DELAY


class V2TemplateLoop(TemplateLoop[_Judged]):
    """Writes the status of v2's Templates when it differs from what is there, and keeps their finalizers."""

    async def _settle(self, key: Key, template: Manifest) -> None:
        deleting = bool(template["metadata"].get("deletionTimestamp"))
        users = sum(1 for _ in self._cache.users(key))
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
        """What is to be said of this generation of a Template. Raises Unavailable."""
        uid, generation = template["metadata"]["uid"], template["metadata"].get("generation", 0)
        known = self._noted.get(key)
        if known is None or (known.uid, known.generation) != (uid, generation) or known.passed(self._now()):
            known = _Judged(uid, generation, await check_template(self._plan_ctx(), template, self._now()), self._now())
            self._noted[key] = known
        return known.verdict
