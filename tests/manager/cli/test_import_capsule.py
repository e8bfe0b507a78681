"""`copyhold import capsule` on files."""

from pathlib import Path

import pytest
import yaml

from copyhold.apis.capsule import API_VERSION
from copyhold.manager.cli.init.catalog import root
from tests.support.api import Manifest, ref
from tests.support.capsule_permits import ADD_ON, GLOBAL, LOCAL, closed, permit_template
from tests.support.replications import import_capsule, printed, replication
from tests.support.stage import VERSION, config_map

pytestmark = pytest.mark.usefixtures("shared_workers")

RAW = {"rawItems": [config_map("x")]}
NATIVE = ("TenantResource", "ResourcePermit", "ResourcePermitTemplate")
ACCOUNT = {"namespace": "platform", "name": "replicator"}


def test_all_errors_name_file_and_field_and_nothing_is_printed(tmp_path: Path) -> None:
    manifests = {
        "spec.serviceAccount": replication(RAW),
        "spec.resources[0].namespacedItems[0].namespace": replication(
            {"namespacedItems": [{"apiVersion": "v1", "kind": "Secret"}]}, serviceAccount=ACCOUNT
        ),
        "spec.resources[0].generators[0].template, line 2": replication(
            RAW | {"generators": [{"template": '\n{{ env "A" }}'}]}, serviceAccount=ACCOUNT
        ),
        "spec.resources[0].generators[0].template, line 2: the number of arguments for `toYAML` is 2, but must be 1": replication(
            {"generators": [{"template": "ääääääääääääääääääää\n{{ if 1 }}{{ 1 | or (toYAML $.a .b) }}\n\n{{ end }}"}]},
            serviceAccount=ACCOUNT,
        ),
        "Capsule has no capsule.clastix.io/v1 ": replication(RAW) | {"apiVersion": "capsule.clastix.io/v1"},
        f"Capsule has no {API_VERSION} GlobalTenantResources": replication(RAW) | {"kind": "GlobalTenantResources"},
    }
    for at, manifest in enumerate((*manifests.values(), replication(RAW, serviceAccount=ACCOUNT))):
        (tmp_path / f"{at}.yaml").write_text(yaml.safe_dump(manifest))
    result = import_capsule("-f", tmp_path)
    assert (result.exit_code, result.stdout) == (1, "")
    for at, (start, line) in enumerate(zip(manifests, result.stderr.splitlines(), strict=True)):
        assert line.startswith(f"copyhold: {tmp_path}/{at}.yaml line 1: GlobalTenantResource baseline: {start}")


def test_other_documents_pass_through() -> None:
    kinds = ("Tenant", "TenantOwner", "ResourcePool", "GlobalResourceQuota", "ResourcePoolClaim", "GlobalCustomQuota")
    others = [*(ref(API_VERSION, kind, "a") for kind in kinds), *(ref(VERSION, kind, "a") for kind in NATIVE)]
    result = import_capsule(documents=others)
    assert printed(result) == others
    assert "warning: found no GlobalTenantResource" in result.stderr


def test_the_example_is_the_output_of_the_command() -> None:
    folder = root() / "from-capsule"
    source = yaml.safe_load((folder / "README.md").read_text().partition('title="capsule.yaml"\n')[2].partition("```")[0])
    expected: list[Manifest] = [
        one for name in ("parent.yaml", "cluster/rbac.yaml") for one in yaml.safe_load_all((folder / name).read_text())
    ]
    result = import_capsule("--rbac", "--service-account", "copyhold-accounts/replicator", documents=[source])
    assert printed(result) == expected


@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        ("--hand-over gtr/a --rbac", 2, "--rbac-only"),
        ("gtr/a -f a.yaml", 2, "omit -f"),
        ("--hand-over a", 1, "write gtr/NAME or tr/NAMESPACE/NAME"),
        ("tr/a", 1, "write gtr/NAME or tr/NAMESPACE/NAME"),
        ("gtr/a/b", 1, "write gtr/NAME or tr/NAMESPACE/NAME"),
    ],
)
def test_wrong_arguments_are_refused_before_connecting(arguments: str, code: int, text: str) -> None:
    result = import_capsule(*arguments.split(), "--kubeconfig", "absent")
    assert (result.exit_code, text in result.stderr) == (code, True)


@pytest.mark.parametrize("version", [API_VERSION, ADD_ON])
@pytest.mark.parametrize(
    ("kind", "namespace", "edit"),
    [
        *((kind, "a", "`copyhold permit request`") for kind in ("ResourcePermit", "ResourceLease", "BreakRequest")),
        *((kind, "a", f"kind: write {LOCAL}") for kind in ("ResourceLeaseTemplate", "BreakRequestTemplate", f"{LOCAL}s")),
        *((kind, None, f"kind: write {GLOBAL}") for kind in ("GlobalResourceLeaseTemplate", "GlobalBreakRequestTemplate")),
        ("BreakRequestTemplate", None, f"kind: write {GLOBAL}"),
    ],
)
def test_no_permit_kind_passes_unchanged(version: str, kind: str, namespace: str | None, edit: str) -> None:
    result = import_capsule(documents=[permit_template() | ref(version, kind, "a", namespace)])
    assert (result.exit_code, result.stdout, edit in result.stderr) == (1, "", True)


@pytest.mark.parametrize("version", [API_VERSION, ADD_ON])
def test_a_permit_template_of_either_api_group_is_converted(version: str) -> None:
    result = import_capsule(documents=[permit_template() | {"apiVersion": version}])
    assert printed(result) == [permit_template(maxDuration="0s") | {"apiVersion": VERSION}]
    assert f"{GLOBAL} reader: spec.approvals: unlike in Capsule" in result.stderr


@pytest.mark.parametrize(
    ("manifest", "error"),
    [
        (permit_template() | {"apiVersion": "addons.projectcapsule.dev/v1"}, f"apiVersion: write {ADD_ON}"),
        (permit_template(autoApprove=True), "spec.autoApprove: move it to spec.approvals.auto"),
        (permit_template(paramSchema=closed(a={"const": "x"})), "spec.paramSchema.properties[a].const: not supported"),
        (permit_template(approvals={"conditions": ["x =="]}), "spec.approvals: "),
        (permit_template({"template": "\n{{ now }}"}), "spec.resources[0].template, line 2: "),
    ],
)
def test_a_template_that_copyhold_would_refuse_is_not_printed(manifest: Manifest, error: str) -> None:
    result = import_capsule(documents=[manifest])
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"{GLOBAL} reader: {error}" in result.stderr.splitlines()[-1]


def test_a_permit_template_inside_a_replication_is_reported() -> None:
    """Copyhold distributes the template, but only Capsule can use it."""
    result = import_capsule(documents=[replication({"rawItems": [ref(ADD_ON, LOCAL, "a")]}, serviceAccount=ACCOUNT)])
    assert f"spec.resources[0].rawItems[0]: stays a {LOCAL} of Capsule" in result.stderr


POOL = ref(API_VERSION, "ResourcePoolClaim", "a")


@pytest.mark.parametrize(
    ("manifest", "place"),
    [
        (replication({"rawItems": [config_map("x"), POOL]}, serviceAccount=ACCOUNT), "rawItems[1]"),
        (replication({"generators": [{"template": yaml.safe_dump(POOL)}]}, serviceAccount=ACCOUNT), "generators[0].template"),
        (
            replication(
                {"namespacedItems": [{"apiVersion": API_VERSION, "kind": "TenantResource", "namespace": "a"}]},
                serviceAccount=ACCOUNT,
            ),
            "namespacedItems[0]",
        ),
        (permit_template({"targets": [POOL]}), "targets[0]"),
        (permit_template({"template": yaml.safe_dump(POOL)}), "template"),
    ],
)
def test_output_that_still_renders_a_kind_of_capsule_is_reported(manifest: Manifest, place: str) -> None:
    result = import_capsule(documents=[manifest])
    [warning] = [line for line in result.stderr.splitlines() if "works only while Capsule runs" in line]
    assert (result.exit_code, f"spec.resources[0].{place}: " in warning) == (0, True)


def test_a_label_of_capsule_is_not_one_of_its_kinds() -> None:
    labelled = config_map("x") | {"data": {"selector": "capsule.clastix.io/tenant"}}
    block = {"rawItems": [labelled], "generators": [{"template": yaml.safe_dump(labelled)}]}
    assert import_capsule(documents=[replication(block, serviceAccount=ACCOUNT)]).stderr == ""
