"""The commands name another permit that grants the same access."""

from typing import Any

import pytest
from click.testing import CliRunner

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden
from copyhold.manager.cli.permit import options
from copyhold.manager.cli.permit.command import permit as plugin
from copyhold.manager.client.permits import overlap
from tests.manager.cli.permit.fake_cluster import NOW, PLACE, FakeCluster, Open, active, call, permit, requested, template
from tests.support.permit.self_service import named

OTHER = {"kind": "GlobalResourcePermitTemplate", "name": "other"}


@pytest.mark.parametrize(("ended", "other"), [("first", "next"), ("next", "first")])
@pytest.mark.parametrize("spec", [{}, {"extends": "first"}, {"template": OTHER}], ids=["equal", "follow-up", "other template"])
def test_expire_names_a_permit_that_still_grants_the_access(opened: Open, ended: str, other: str, spec: Manifest) -> None:
    opened(named(active(), "first"), named(active(), "next", **spec))
    result = call("expire", ended)
    assert (result.exit_code, result.stdout) == (0, f"ResourcePermit {PLACE}/{ended}: Expired\n")
    assert result.stderr.startswith(f"Warning: ResourcePermit {PLACE}/{other} is Active until")
    assert call(*result.stderr.split("`")[1].split()[2:]).output == f"ResourcePermit {PLACE}/{other}: Expired\n"


def test_expire_warns_if_it_cannot_check_for_overlaps(opened: Open) -> None:
    opened(active(), refused={"ResourcePermit": Forbidden("cannot list")})
    result = call("expire", "incident-1042")
    assert result.exit_code == 0
    assert "could not check whether another permit grants the same access: cannot list" in result.stderr


@pytest.mark.parametrize("words", [[], ["-o", "json"]])
def test_a_request_is_compared_by_its_grants_once_it_is_rendered(opened: Open, words: list[str]) -> None:
    opened(template(), named(active(), "old", template=OTHER), later=[named(requested(), "new")])
    result = call("request", "pod-reader", "--name", "new", *words)
    assert (result.exit_code, "Warning" in result.stdout) == (0, False)
    assert "grants some of the same permissions to User/alice" in result.stderr


def test_a_warning_that_the_server_has_sent_is_not_repeated(opened: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    async def create(_: Any, resource: Any, *__: Any, **___: Any) -> Manifest:
        if resource.kind == "SelfSubjectAccessReview":
            return {"status": {"allowed": True}}
        for warning in overlap.overlap_warnings(permit("new"), [active()], NOW):
            options.warn_once(warning)
        return permit("new")

    opened(template(), active())
    monkeypatch.setattr(FakeCluster, "create", create)
    monkeypatch.setattr(overlap, "RENDER_SECONDS", 0)
    result = CliRunner().invoke(plugin, ["request", "pod-reader"], prog_name="kubectl permit")
    [line] = result.stderr.splitlines()
    assert line.endswith(f"grants the same access: end it with `kubectl permit expire incident-1042 -n {PLACE}`")
