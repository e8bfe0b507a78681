"""`-A` for a user who may list permits only in some namespaces, and inconclusive dry runs."""

import json
from collections.abc import Callable, Sequence
from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Forbidden, Problem
from copyhold.manager.client.permits.client import MAX_NAMESPACES
from copyhold.manager.kube.errors import RequestInfo, problem
from copyhold.manager.kube.interfaces import Listing, Resource
from tests.manager.cli.permit.fake_cluster import PLACE, FakeCluster, Open, call, requested

Bind = Callable[[Sequence[str], Sequence[str] | None], None]
MANY = [PLACE, "shop", *(f"team-{index}" for index in range(MAX_NAMESPACES - 1))]
UNTRIED = "No other namespace was tried: name one with -n NAMESPACE"


def answer(code: int, message: str) -> Problem:
    """The problem for a response of the API server."""
    status = json.dumps({"kind": "Status", "code": code, "message": message}).encode()
    return problem(RequestInfo("PATCH", "ResourcePermit", "resourcepermits"), code, status)


@pytest.fixture
def bind(opened: Open, monkeypatch: pytest.MonkeyPatch) -> Bind:
    """One request waits. The user may list permits in `readable`, and the `namespaces` unless they are None."""
    unrestricted = FakeCluster.list

    def bind_(readable: Sequence[str], namespaces: Sequence[str] | None) -> None:
        async def list_(self: FakeCluster, resource: Resource, namespace: str = "", **_: Any) -> Listing:
            if resource.kind == "Namespace" and namespaces is not None:
                return Listing([{"metadata": {"name": name}} for name in namespaces], "1")
            if namespace not in readable:
                raise Forbidden(f"cannot list {resource.plural}")
            return await unrestricted(self, resource, namespace)

        opened(requested())
        monkeypatch.setattr(FakeCluster, "list", list_)

    return bind_


@pytest.mark.parametrize("words", [["--to-review"], ["--mine", "--as", "alice"]])
@pytest.mark.parametrize(
    ("namespaces", "given", "scope"),
    [
        (None, [], f"namespace {PLACE}. {UNTRIED}"),
        (MANY, ["-n", PLACE], f"namespace {PLACE}. {UNTRIED}"),
        (MANY[:4], ["-n", "team-0"], f"namespaces shop, {PLACE}. You may not list them in any other namespace"),
    ],
    ids=["the context's namespace", "too many namespaces", "each of a few namespaces"],
)
def test_a_personal_list_reads_the_permitted_namespaces(
    bind: Bind, words: list[str], namespaces: list[str] | None, given: list[str], scope: str
) -> None:
    bind([PLACE, "shop"], namespaces)
    result = call("list", "-A", *words, *given, "-o", "json")
    assert (result.exit_code, len(json.loads(result.stdout)["items"])) == (0, 1)
    assert result.stderr == f"Warning: you may not list ResourcePermits across the cluster, so this list covers only {scope}\n"


def test_an_empty_partial_list_names_its_namespaces(bind: Bind) -> None:
    bind(["shop"], None)
    result = call("list", "-A", "--to-review", "-n", "shop")
    assert (result.exit_code, result.stderr.splitlines()[-1]) == (0, "no matching permits in namespace shop")


@pytest.mark.parametrize("namespaces", [None, MANY[:4]])
@pytest.mark.parametrize("output", ["text", "json"])
def test_a_personal_list_fails_if_no_namespace_can_be_read(bind: Bind, namespaces: list[str] | None, output: str) -> None:
    """An empty list would tell the reviewer that nothing waits."""
    bind([], namespaces)
    result = call("list", "-A", "--to-review", "-o", output)
    assert (result.exit_code, result.stdout) == (1, "")
    assert "-n NAMESPACE" in result.stderr
    assert "no matching" not in result.stderr


@pytest.mark.parametrize(
    "words", [["list"], ["list", "--phase", "Requested"], ["export"], ["expire", "--user", "alice", "--yes"]]
)
def test_other_commands_do_not_act_on_a_part_of_the_cluster(bind: Bind, words: list[str]) -> None:
    bind([PLACE], [PLACE])
    result = call(*words, "-A")
    assert (result.exit_code, result.stdout) == (1, "")
    assert "cannot list resourcepermits: replace -A with -n NAMESPACE" in result.stderr


@pytest.mark.parametrize("words", [[], ["--to-review"]])
def test_refused_credentials_are_not_reported_as_a_missing_role(opened: Open, words: list[str]) -> None:
    opened(refused={"ResourcePermit": answer(401, "Unauthorized")})
    result = call("list", "-A", *words)
    assert (result.exit_code, result.stderr) == (1, "copyhold: ResourcePermit: Unauthorized\n")


@pytest.mark.parametrize(
    ("code", "message", "exit_code"),
    [
        (503, 'admission webhook "permits.copyhold.dev" denied the request: Copyhold could not decide', 1),
        (429, "Too many requests", 1),
        (401, "Unauthorized", 1),
        (404, "the server could not find the requested resource", 1),
        (404, 'resourcepermits.copyhold.dev "incident-1042" not found', 0),
        (403, "cannot patch", 0),
    ],
)
def test_to_review_fails_if_a_dry_run_decides_nothing(
    opened: Open, monkeypatch: pytest.MonkeyPatch, code: int, message: str, exit_code: int
) -> None:
    async def fail(*_: Any, **__: Any) -> Manifest:
        raise answer(code, message)

    opened(requested())
    monkeypatch.setattr(FakeCluster, "merge_patch", fail)
    result = call("list", "--to-review")
    assert (result.exit_code, "no matching permits" in result.stderr) == (exit_code, not exit_code)
    assert ("could not check whether you can approve" in result.stderr) == bool(exit_code)
