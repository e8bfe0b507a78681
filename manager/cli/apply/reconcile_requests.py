"""Sends requests to reconcile, and recognises their answers."""

from contextlib import suppress
from datetime import UTC, datetime

from copyhold.apis.kind import Parent
from copyhold.apis.meta import REQUEST_RECONCILE
from copyhold.apis.problems import Gone
from copyhold.manager.cli.apply.rules.progress import Request
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.client.overview.decisions import annotate
from copyhold.manager.common.frontends import MANAGER
from copyhold.policy.agenda.requests import handled_token


class Requests:
    """One request for each parent. It is sent when the parent's status shows that the controller answers requests."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._sent: dict[str, Request] = {}

    async def send(self, live: Parent) -> Request:
        """The request of a parent, which is sent first if it is due. Raises API errors."""
        request = self._sent.get(live.uid, Request())
        if request.is_due(live):
            token = datetime.now(UTC).isoformat(timespec="microseconds")
            request = self._sent[live.uid] = Request(token, handled_token(live))
            with suppress(Gone):  # the next read reports the deletion
                await annotate(self._session.cluster, live, {REQUEST_RECONCILE: token}, MANAGER)
        return request
