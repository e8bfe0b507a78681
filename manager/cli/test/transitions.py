"""Requests a permit transition as a user does: by writing the status, or the annotation if RBAC forbids that."""

import json
from datetime import datetime, timedelta
from typing import Any

from copyhold.apis.copyhold.duration import extended_seconds
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import TRANSITION
from copyhold.apis.problems import Forbidden
from copyhold.apis.reasons import Reason
from copyhold.manager.client.examples.script import Approve, TransitionRequest
from copyhold.manager.kube.dynamic import DynamicClient
from copyhold.manager.permits.status import digest_of
from copyhold.policy.kube.timestamps import format_time


async def ask(editor: DynamicClient, phase: Phase, wanted: TransitionRequest, now: datetime, *, manager: str = "") -> None:
    """Request a transition to `phase`. An approval covers the permit's current digest. Raises the server's refusal."""
    review: dict[str, Any] = {"message": wanted.message} if wanted.message else {}
    request: dict[str, Any] = {}
    if isinstance(wanted, Approve):
        digest = digest_of(await editor.read(wanted.ref) or {})
        review |= {"digest": digest} if digest else {}
        start = None if wanted.start is None else format_time(now + timedelta(seconds=extended_seconds(wanted.start)))
        changes = {"duration": wanted.duration, "keepFor": wanted.keep_for, "startTime": start}
        request = {field: value for field, value in changes.items() if value is not None}
    status = {"phase": str(phase), **({"review": review} if review else {}), **({"request": request} if request else {})}
    ref = wanted.ref
    metadata = {"name": ref.name, "namespace": ref.namespace}
    permit = {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata}
    try:
        await editor.edit(permit | {"status": status}, manager=manager, subresource="status")
    except Forbidden as problem:
        if problem.reason == Reason.REFUSED:
            raise
        await editor.edit(permit | {"metadata": metadata | {"annotations": {TRANSITION: json.dumps(status)}}}, manager=manager)
