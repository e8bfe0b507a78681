"""The health checks in `deploy/gitops` cover every kind, and follow the statuses that the controller builds."""

import subprocess
from collections.abc import Iterator
from datetime import datetime

import pytest
import yaml

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.crd import crd
from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, Kind, Parent, kinds
from copyhold.apis.kind_definition import UNOBSERVED
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Blocked, Invalid
from copyhold.apis.reasons import Reason
from copyhold.manager.permits.controller.template_status import template_status
from copyhold.manager.reconcile.report.status import report
from copyhold.manager.reconcile.report.status_input import StatusInput
from copyhold.policy import cel
from copyhold.policy.cel import types
from copyhold.policy.permits.status.conditions import enter_phase
from copyhold.policy.stakater import v2status, v2template
from tests.support import debian
from tests.support.helm import CHART
from tests.support.required_programs import found

NOW = "2026-01-01T00:00:00Z"
INVALID, FORBIDDEN = Invalid(Reason.INVALID, "wrong"), Blocked(Reason.FORBIDDEN, "denied")


def documents(path: str) -> list[Manifest]:
    return list(yaml.safe_load_all((CHART.parent / "gitops" / path).read_text()))


def status_fields(kind: Kind) -> Manifest:
    [version] = crd(kind)["spec"]["versions"]
    return version["schema"]["openAPIV3Schema"]["properties"].get("status", {}).get("properties", {})


KINDS = [kind for kind in kinds(EVERY) if status_fields(kind)]
SCRIPTS = documents("argocd/argocd-cm-patch.yaml")[0]["data"]
EXPRESSIONS = {
    (check["apiVersion"], check["kind"]): check for check in documents("flux/kustomizations.yaml")[-1]["spec"]["healthCheckExprs"]
}


def script_key(kind: Kind) -> str:
    return f"resource.customizations.health.{kind.group}_{kind.kind}"


def statuses(kind: Kind, manifest: Manifest) -> Iterator[tuple[Manifest, str, str]]:
    """Statuses of a kind, each with the expected results of Argo CD and of Flux. The first one is healthy."""
    if kind.kind.endswith("PermitTemplate"):
        yield template_status(manifest, None, {}, NOW), "Healthy", "current"
        yield template_status(manifest, INVALID, {}, NOW), "Degraded", "failed"
        yield template_status(manifest, FORBIDDEN, {}, NOW), "Degraded", "waits"
    elif kind.kind == "ResourcePermit":
        now = datetime.fromisoformat(NOW)
        yield enter_phase({}, Phase.ACTIVE, now), "Healthy", "current"
        yield enter_phase({}, Phase.CREATED, now), "Progressing", "waits"
        yield enter_phase({}, Phase.FAILED, now), "Degraded", "failed"
    elif kind.kind == "Template":
        verdict = v2template.TemplateVerdict
        yield v2template.template_status(manifest, verdict(), 0, NOW), "Healthy", "current"
        yield v2template.template_status(manifest, verdict(invalid="wrong"), 0, NOW), "Degraded", "failed"
        yield v2template.template_status(manifest, verdict(source="unreachable"), 0, NOW), "Degraded", "waits"
    elif kind.family is Family.V2:
        good, bad = v2status.Summary(1, NOW), v2status.Summary(1, NOW, v2status.StageFailure(None, Reason.INVALID, "wrong"))
        yield {"observedGeneration": 1, "conditions": v2status.build_conditions(good, ())}, "Healthy", "current"
        yield {"conditions": v2status.build_conditions(bad, ())}, "Degraded", "waits"
    else:
        parent, dependency = Parent(kind, manifest), Blocked(Reason.DEPENDENCY_NOT_READY, "later")
        yield report(StatusInput(parent, {}, NOW)), "Healthy", "current"
        yield report(StatusInput(parent, {}, NOW, parent_problem=FORBIDDEN)), "Degraded", "waits"
        if kind.kind != "Tenant":
            yield report(StatusInput(parent, {}, NOW, working=True)), "Progressing", "waits"
            yield report(StatusInput(parent, {}, NOW, parent_problem=dependency)), "Progressing", "waits"
            yield report(StatusInput(parent, {}, NOW, parent_problem=INVALID)), "Degraded", "failed"


def cases(kind: Kind) -> Iterator[tuple[Manifest, str, str]]:
    """Objects with each of these statuses, and a new, an edited and a cordoned object."""
    manifest = {"kind": kind.kind, "metadata": {"name": "any", "generation": 1}, "spec": {}}
    rows = [(manifest | {"status": status}, argo, flux) for status, argo, flux in statuses(kind, manifest)]
    healthy = rows[0][0]
    yield from rows
    yield manifest | {"status": {"observedGeneration": UNOBSERVED}}, "Progressing", "waits"
    yield healthy | {"metadata": {"generation": 2}}, "Progressing", "waits"
    if kind.kind.endswith("TenantResource"):
        yield healthy | {"spec": {"cordoned": True}}, "Suspended", "current"


def test_every_kind_with_a_status_has_both_health_checks() -> None:
    assert EXPRESSIONS.keys() == {(kind.api_version, kind.kind) for kind in KINDS}
    assert SCRIPTS.keys() - {"resource.compareoptions"} == {script_key(kind) for kind in KINDS}
    assert all("observedGeneration" in status_fields(kind)["conditions"]["items"]["properties"] for kind in KINDS)


def test_the_applications_apply_and_compare_on_the_server() -> None:
    """With only the first option, Argo CD counts the defaults inside a list as a difference."""
    for application in documents("argocd/applications.yaml"):
        assert "ServerSideApply=true" in application["spec"]["syncPolicy"]["syncOptions"]
        assert (
            application["metadata"]["annotations"]["argocd.argoproj.io/compare-options"]
            == "ServerSideDiff=true,IncludeMutationWebhook=true"
        )


def test_a_sync_of_argo_cd_waits_for_no_rollout() -> None:
    policy = documents("argocd/applications.yaml")[-1]["spec"]["syncPolicy"]
    assert "ApplyOutOfSyncOnly=true" in policy["syncOptions"]
    assert "PruneLast=true" not in policy["syncOptions"]
    assert policy["retry"]["limit"] > 0
    assert policy["retry"]["refresh"]


@pytest.mark.e2e
def test_argo_cd_prunes_parents_last_and_keeps_their_own_options(kubectl, tmp_path) -> None:
    key = "argocd.argoproj.io/sync-options"
    lasting = [kind for kind in kinds(EVERY) if kind.lower and not kind.traits.temporary]
    objects = [{"apiVersion": kind.api_version, "kind": kind.kind, "metadata": {"name": "parent"}} for kind in lasting]
    objects.append(objects[0] | {"metadata": {"name": "own", "annotations": {key: "Prune=false"}}})
    objects.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "other"}})
    patches = documents("argocd/applications.yaml")[-1]["spec"]["source"]["kustomize"]
    (tmp_path / "objects.yaml").write_text(yaml.safe_dump_all(objects))
    (tmp_path / "kustomization.yaml").write_text(yaml.safe_dump({"resources": ["objects.yaml"], **patches}))
    built = subprocess.run([kubectl, "kustomize", tmp_path], capture_output=True, text=True, check=True).stdout
    options = {(each["metadata"]["name"], each["metadata"].get("annotations", {}).get(key)) for each in yaml.safe_load_all(built)}
    assert options == {("parent", "PruneLast=true"), ("own", "Prune=false"), ("other", None)}


def flux_result(check: Manifest, manifest: Manifest) -> str:
    """Flux compares the generations first, and then takes the first true expression."""
    status, generation = manifest["status"], manifest["metadata"]["generation"]
    if status.get("observedGeneration", generation) == generation:
        for name in ("failed", "current"):
            if name in check and cel.compile(check[name], {"status": types.DYN}).value({"status": status}, cel.Budget()):
                return name
    return "waits"


@pytest.mark.parametrize("kind", KINDS, ids=str)
def test_the_flux_expressions_follow_the_status(kind: Kind) -> None:
    for manifest, _, expected in cases(kind):
        assert flux_result(EXPRESSIONS[kind.api_version, kind.kind], manifest) == expected, manifest


def lua_literal(value: object) -> str:
    if isinstance(value, list | tuple):
        return lua_literal(dict(enumerate(value, 1)))
    if isinstance(value, dict):
        return "{" + ", ".join(f"[ {lua_literal(key)} ] = {lua_literal(each)}" for key, each in value.items()) + "}"
    if isinstance(value, str):
        return f"[==[{value}]==]"
    return "nil" if value is None else str(value).lower()


@pytest.mark.soak
@pytest.mark.parametrize("kind", KINDS, ids=str)
def test_the_argo_cd_scripts_follow_the_status(pytestconfig: pytest.Config, kind: Kind) -> None:
    """Argo CD runs Lua 5.1 without most libraries."""
    lua = found(pytestconfig, lambda: debian.program("lua5.1", "lua5.1"))
    for manifest, expected, _ in cases(kind):
        names = f"{{ipairs = ipairs, obj = {lua_literal(manifest)}}}"
        source = f"print(setfenv(function() {SCRIPTS[script_key(kind)]} end, {names})().status)"
        ended = subprocess.run([lua, "-"], input=source, capture_output=True, text=True, check=False)
        assert ended.stdout.strip() == expected, (ended.stderr, manifest)
