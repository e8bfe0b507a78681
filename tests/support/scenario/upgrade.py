"""Opens the data folder of a release with today's controller."""

from contextlib import contextmanager
from functools import partial
from time import monotonic

from anyio.from_thread import start_blocking_portal

from copyhold.manager.app.inprocess import rest
from tests.compatibility.features.record import (
    SPACES,
)
from tests.compatibility.folder import name, open_archive
from tests.support.stage import config_map


class Upgraded:
    """An opened folder and today's controller, which run in another thread. `changed` is what the upgrade alone has changed."""

    def __init__(self, opened, portal, **flags):
        self.opened, self.api, self.call = opened, opened.api, portal.call
        self.controller = self.call(partial(opened.upgrade, **flags))
        self.changed = opened.changed()
        self._minutes = 0
        self._recorded_at = monotonic()  # moves back as the clock is advanced

    def at(self, hours, minutes=0):
        """Move the clock to this time after the recording, and wait until every parent has been reconciled."""
        step = hours * 60 + minutes - self._minutes
        assert step >= 0, "an earlier test has moved the clock further"
        self._minutes += step
        seconds = max(self._minutes * 60 - (monotonic() - self._recorded_at), 0)  # the clock also runs during the tests
        self._recorded_at -= seconds
        self.call(self.controller.advance, seconds)
        self.call(rest, self.controller)

    def versions(self, target):
        """The version of a ConfigMap in each namespace, or `-` where it is absent."""
        replies = (self.api.get(config_map(target, namespace=space)).expect(200, 404) for space in SPACES)
        return " ".join(reply.body["data"]["v"] if reply.status == 200 else "-" for reply in replies)

    def written(self, targets):
        """The targets that are deleted, or that any request has changed since the recording."""
        return {name(each) for each in targets if self.api.get(each).body != each}


@contextmanager
def upgrade(recording, folder, **flags):
    """Open the recording, and start the controller. The keywords are those of ControllerSettings."""
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(open_archive(recording, folder)) as opened:
        yield Upgraded(opened, portal, **flags)
