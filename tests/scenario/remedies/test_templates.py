"""The advice about the ignored fields of a Template, and about the roles of its instances, works."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from copyhold.apis.intent import Family, Identity
from copyhold.apis.meta import TENANT_LABEL
from copyhold.policy.account import Accounts
from tests.realserver.access import Access
from tests.support import templates
from tests.support.api import Api, Manifest, ref
from tests.support.chart_values import templates_as, values_flag
from tests.support.printed_rbac import apply_printed, printed_rbac
from tests.support.stage import VERSION, config_map, group
from tests.support.templates import TemplateStage

pytestmark = pytest.mark.soak

V1 = f"{templates.V1}/{templates.VERSION}"
TEXT = yaml.safe_dump(config_map("app", {"a": "1"}, annotations={"example.com/key": "1"}))
QUOTED = 'metadata.annotations["example.com/key"]'


@pytest.fixture
def stage(api: Api, families_access: Access, family_policies: None) -> Iterator[TemplateStage]:
    """A stage with the API groups of Template Operator."""
    yield from templates.stage(api, families_access)


@pytest.mark.parametrize(
    ("path", "advice", "paths", "value"),
    [
        ("metadata.annotations[example.com/key]", QUOTED, [QUOTED], "2"),
        ("", "a path is empty: name a field", [QUOTED], "2"),
        ("", "or remove the entry", [], "1"),
    ],
    ids=["invalid", "empty", "removed"],
)
def test_a_corrected_path_decides_which_edit_stays(
    stage: TemplateStage, path: str, advice: str, paths: list[str], value: str
) -> None:
    stage.manager()
    template = stage.v2_template("app", stage.home, TEXT, sync={"mode": "revert", "ignoreFields": [path]})
    instance = stage.v2_instance("app", template, stage.home)
    stage.becomes(template, lambda live: any(advice in each["message"] for each in live["status"]["conditions"]))
    stage.edit(template, sync={"ignoreFields": paths})
    stage.phase(instance)
    edited = config_map("app", {"a": "2"}, stage.home, annotations={"example.com/key": "2"})
    stage.api.merge_patch(edited, edited).expect(200)
    reverted = stage.becomes(edited, lambda live: live["data"] == {"a": "1"})
    assert reverted["metadata"]["annotations"]["example.com/key"] == value


def labelled(manifest: Manifest, labels: Manifest) -> Manifest:
    """The object with these labels."""
    return manifest | {"metadata": manifest["metadata"] | {"labels": labels}}


@pytest.mark.parametrize("remedy", ["files", "context"])
@pytest.mark.parametrize("subject", ["instance", "parent of instances"])
def test_the_roles_cover_an_instance_once_its_namespace_is_known(
    stage: TemplateStage, server: Access, tmp_path: Path, subject: str, remedy: str
) -> None:
    """The instances use a ServiceAccount that has only the printed roles."""
    chosen, shared = {"of": stage.mark}, Identity(stage.home, "shared")
    tenant = stage.tenant(**chosen)
    space = stage.namespace("shop", tenant, **chosen)
    template = ref(V1, "Template", stage.name("app")) | {"resources": {"manifests": [config_map("app", {"a": "1"})]}}
    world = [labelled(ref("v1", "Namespace", space), chosen | {TENANT_LABEL: tenant})]
    if subject == "instance":
        advice = "renders no object, so its targets are unknown: add a Namespace that it selects to the files, or use --context"
        spec = {"template": stage.name("app"), "selector": {"matchLabels": chosen}}
        parent = ref(V1, "ClusterTemplateInstance", stage.name("app")) | {"spec": spec}
    else:
        advice = "add a Namespace that it selects, and its Tenant, with -f, or use --context"
        instance = ref(V1, "TemplateInstance", stage.name("app")) | {"spec": {"template": stage.name("app")}}
        account = {"name": "own", "namespace": stage.home}
        spec = {"serviceAccount": account, "tenantSelector": {"matchLabels": chosen}, "resources": [group(instance)]}
        parent = ref(VERSION, "GlobalTenantResource", stage.name("app")) | {"spec": spec}
        world.append(labelled(ref(VERSION, "Tenant", tenant), chosen) | {"spec": {}})

    flags = [values_flag(tmp_path, **templates_as(f"{shared.namespace}/{shared.name}"))]
    before = printed_rbac(*flags, given=[template, parent])
    assert advice in before.warnings
    assert "configmaps" not in str(before.grants)
    if remedy == "context":
        world, flags = [], [*flags, "--kubeconfig", str(server.kubeconfig(tmp_path / "kubeconfig")), "--context", "real"]
    assert advice not in apply_printed(stage, printed_rbac(*flags, given=[template, parent, *world])).warnings

    stage.manager(families=frozenset({Family.V1}), accounts=Accounts(families={Family.V1: shared}))
    stage.create(template)
    stage.create(parent)
    assert stage.there(config_map("app", namespace=space))["data"] == {"a": "1"}
