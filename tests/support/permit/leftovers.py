"""Removes a permit without its revocation, and searches for its targets."""

from dataclasses import dataclass, field, replace
from typing import Any

import pytest

from copyhold.manager.controller import temporary
from copyhold.manager.permits.controller import leftovers
from tests.scenario.permits.actions import given
from tests.support.api import Manifest, eventually, ref
from tests.support.controller import RunningController
from tests.support.permits import Permits
from tests.support.stage import RBAC

HOUR: dict[str, Any] = {"defaultDuration": "1h"}
VIEW = {
    "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": "view"},
    "subjects": [{"apiGroup": RBAC, "kind": "User", "name": "carol"}],
}


@dataclass
class Search:
    """Lets a test's controller look for leftovers, and records which deleted permits it counts as overdue."""

    overdue: set[str] = field(default_factory=set)

    def start(self, manager: RunningController) -> RunningController:
        """Restart the controller with an empty cache. It watches no kind of target for a parent."""
        manager.restart()
        controller: Any = manager.controller
        holds = controller.elector.holds
        controller.leftovers.observer = replace(controller.leftovers.observer, stands=self._stands)
        controller.elector.holds = lambda uid: uid == leftovers.LEFTOVERS or holds(uid)
        return manager

    def _stands(self, permit: Manifest, _phase: str, overdue: bool) -> None:
        (self.overdue.add if overdue else self.overdue.discard)(permit["metadata"]["uid"])

    def counts(self, permit: Manifest, *, overdue: bool = True) -> None:
        """Wait until a permit is counted, or is not counted any more."""
        eventually(lambda: (permit["metadata"]["uid"] in self.overdue) is overdue)

    def problem(self, manager: RunningController) -> str:
        """Wait until the controller fails to revoke a target. Returns the message that it logs."""

        async def logged(controller: Any) -> str:
            return "".join(target.problem for target in controller.leftovers.targets.values())

        return eventually(lambda: manager.call(logged))


@pytest.fixture
def search(monkeypatch: pytest.MonkeyPatch, permits: Permits) -> Search:
    """The search, with short periods. It ignores the objects of other tests on the same server."""
    marks, mark = leftovers.permit_marks, permits.stage.mark
    monkeypatch.setattr(temporary, "permit_marks", lambda key, metadata: marks(key, metadata) if mark in str(key) else ())
    monkeypatch.setattr(leftovers, "TICK", 0.05)
    monkeypatch.setattr(leftovers, "FIRST_LIST", 0.5)
    monkeypatch.setattr(leftovers, "LIST_PERIOD", 0.5)
    return Search()


def binding(permits: Permits, name: str = "temporary") -> Manifest:
    """A RoleBinding that lets carol view the namespace."""
    return ref(f"{RBAC}/v1", "RoleBinding", name, permits.home) | VIEW


def backup(permits: Permits, template: Manifest, of: Manifest) -> tuple[Manifest, Manifest]:
    """A permit that was ended and deleted, and its target while it was Active."""
    permit = given(permits, template)
    live = permits.stage.read(of)
    permits.patch(permit, phase="Expired").expect(200)
    permits.ended(permit)
    return permit, live


def force_away(permits: Permits, manager: RunningController, permit: Manifest) -> None:
    """Delete a permit without its finalizer, while no controller runs."""
    manager.stop()
    permits.stage.api.merge_patch(permit, {"metadata": {"finalizers": None}}).expect(200)
    permits.stage.delete(permit)
