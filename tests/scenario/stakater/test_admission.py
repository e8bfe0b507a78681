"""The admission webhooks for Templates and instances, on both servers."""

from collections.abc import Iterator

import pytest
import yaml

from copyhold.apis.stakater import V2_VERSION, VERSION
from tests.support.api import Manifest, Reply, eventually, ref
from tests.support.stage import config_map
from tests.support.template_webhook import TemplateWebhookServer, template_webhook
from tests.support.templates import LEGACY, V1, V2, TemplateStage, labelled
from tests.support.v2 import config, force_away, settings

BOTH = pytest.mark.parametrize("group", [V1, LEGACY])
CLUSTER_KIND = {V1: "ClusterTemplateInstance", LEGACY: "TemplateGroupInstance"}


@pytest.fixture
def admission(stage: TemplateStage) -> Iterator[TemplateWebhookServer]:
    """Enables admission for the objects that the stage creates from now on."""
    with template_webhook(stage) as made:
        yield made


def try_instance(stage: TemplateStage, group: str, template: str, kind: str = "TemplateInstance") -> Reply:
    """Create an instance of the named Template as a dry run."""
    namespace = stage.home if kind == "TemplateInstance" else None
    body = ref(f"{group}/{VERSION}", kind, stage.name("trial"), namespace) | {"spec": {"template": template}}
    return stage.api.create(stage.marked(body), dryRun="All")


@pytest.mark.e2e(but="templates.stakater.com")
@BOTH
def test_an_instance_of_a_missing_template_is_refused(stage: TemplateStage, admission: TemplateWebhookServer, group: str) -> None:
    reply = try_instance(stage, group, "missing").expect(403)
    assert f"TemplateInstance {stage.home}/{stage.name('trial')}: spec.template: there is no Template missing" in reply.message
    assert "create it first" in reply.message
    reply = try_instance(stage, group, "missing", CLUSTER_KIND[group]).expect(403)
    assert f"{CLUSTER_KIND[group]} {stage.name('trial')}" in reply.message
    assert "spec.template is missing: name a Template" in try_instance(stage, group, "", CLUSTER_KIND[group]).expect(403).message
    template = stage.template("there", config_map("x"), group=group)
    for kind in ("TemplateInstance", CLUSTER_KIND[group]):
        try_instance(stage, group, template["metadata"]["name"], kind).expect(201)


@pytest.mark.e2e
@BOTH
def test_template_reference_of_an_instance_is_immutable(
    stage: TemplateStage, admission: TemplateWebhookServer, group: str
) -> None:
    one, other = (stage.template(word, config_map("x"), group=group) for word in ("one", "other"))
    made = stage.instance("app", one, stage.home)
    change = {"spec": {"template": other["metadata"]["name"]}}
    reply = stage.api.merge_patch(made, change).expect(403)
    assert f"spec.template is immutable, and is {one['metadata']['name']}" in reply.message
    assert "delete the instance and create a new one" in reply.message
    stage.api.merge_patch(made, {"spec": {"sync": True}}).expect(200)


@pytest.mark.e2e
@BOTH
def test_template_in_use_cannot_be_deleted(stage: TemplateStage, admission: TemplateWebhookServer, group: str) -> None:
    template = stage.template("app", config_map("x"), group=group)
    instance = stage.instance("app", template, stage.home)
    many = stage.cluster_instance("app", template, labelled(nowhere=stage.mark))
    reply = stage.api.delete(template).expect(403)
    assert f"TemplateInstance {stage.home}/{instance['metadata']['name']}" in reply.message
    assert f"{CLUSTER_KIND[group]} {many['metadata']['name']}" in reply.message
    assert "first delete these instances, which can delete their objects" in reply.message
    stage.delete(instance)
    stage.delete(many)
    stage.delete(template)


@pytest.mark.e2e
@BOTH
def test_webhook_outage_does_not_block_deletions(stage: TemplateStage, admission: TemplateWebhookServer, group: str) -> None:
    template = stage.template("app", config_map("x"), group=group)
    instance = stage.instance("app", template, stage.home)
    stage.api.merge_patch(instance, {"metadata": {"finalizers": ["example.com/x"]}}).expect(200)
    admission.down()
    try_instance(stage, group, template["metadata"]["name"]).expect(500)
    stage.api.delete(instance).expect(200)
    stage.api.merge_patch(instance, {"metadata": {"finalizers": None}}).expect(200)
    stage.gone(instance)


# Strict outputs of v2.


@pytest.fixture
def strict(stage: TemplateStage, admission: TemplateWebhookServer) -> Manifest:
    """An output of a strict Template that ignores `data.free`, created by a controller."""
    stage.manager()
    label = "\n".join(f"    {key}: {value}" for key, value in stage.marks.items())
    text = f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: settings\n  labels:\n{label}\ndata: {{bound: a, free: b}}\n"
    template = stage.v2_template("app", stage.home, text, sync={"mode": "strict", "ignoreFields": ["data.free"]})
    stage.phase(stage.v2_instance("app", template, stage.home))
    made = ref("v1", "ConfigMap", "settings", stage.home)
    eventually(lambda: stage.api.merge_patch(made, {"data": {"bound": "x"}}, dryRun="All").expect(403))
    return made


@pytest.mark.e2e
@pytest.mark.essential
def test_users_can_change_only_the_ignored_fields_of_a_strict_output(stage: TemplateStage, strict: Manifest) -> None:
    reply = stage.api.merge_patch(strict, {"data": {"bound": "x"}}).expect(403)
    named = f"{stage.home}/{stage.name('app')}"
    assert (
        f"ConfigMap {stage.home}/settings is an output of TemplateInstance {named}, whose Template {named} is strict"
        in reply.message
    )
    assert "data.bound may not change: change the Template, or list the field in its spec.sync.ignoreFields" in reply.message
    reply = stage.api.delete(strict).expect(403)
    assert "delete the TemplateInstance, or remove the object from the Template" in reply.message
    stage.api.merge_patch(strict, {"metadata": {"finalizers": None}}).expect(403)
    stage.api.merge_patch(strict, {"metadata": {"labels": None}}).expect(403)
    stage.api.merge_patch(strict, {"data": {"free": "mine"}}).expect(200)
    assert stage.read(strict)["data"] == {"bound": "a", "free": "mine"}


@pytest.mark.e2e
def test_controller_can_change_and_delete_a_strict_output(stage: TemplateStage, strict: Manifest) -> None:
    stage.api.merge_patch(strict, {"data": {"free": "mine"}}).expect(200)
    template = ref(f"{V2}/{V2_VERSION}", "Template", stage.name("app"), stage.home)
    text = stage.read(template)["spec"]["gotemplate"]
    stage.edit(template, gotemplate=text.replace("bound: a", "bound: c"))
    stage.becomes(strict, lambda found: found["data"] == {"bound": "c", "free": "mine"})
    stage.delete(ref(f"{V2}/{V2_VERSION}", "TemplateInstance", stage.name("app"), stage.home))
    stage.gone(strict)


@pytest.mark.e2e
def test_strict_template_can_render_a_template_and_its_instance(stage: TemplateStage, strict: Manifest) -> None:
    """The webhook lets the controller add and remove its finalizers on them."""
    template, instance = (ref(f"{V2}/{V2_VERSION}", kind, "child", stage.home) for kind in ("Template", "TemplateInstance"))
    children = [
        stage.marked(template | {"spec": {"gotemplate": settings("leaf")}}),
        stage.marked(instance | {"spec": {"templateRef": {"name": "child"}}}),
    ]
    outer = stage.v2_template("outer", stage.home, yaml.safe_dump_all(children), sync={"mode": "strict"})
    parent = stage.v2_instance("outer", outer, stage.home)
    stage.there(config("leaf", stage.home))
    stage.becomes(template, lambda live: f"{V2}/finalizer" in live["metadata"]["finalizers"])
    stage.delete(parent)
    for each in (config("leaf", stage.home), instance, template):
        stage.gone(each)


@pytest.mark.e2e
def test_strict_output_is_deleted_with_its_namespace(stage: TemplateStage, strict: Manifest) -> None:
    stage.api.delete(ref("v1", "Namespace", stage.home)).expect(200, 202)
    stage.gone(strict, timeout=40)


@pytest.mark.e2e
def test_output_is_editable_as_soon_as_its_template_is_no_longer_strict(stage: TemplateStage, strict: Manifest) -> None:
    template = ref(f"{V2}/{V2_VERSION}", "Template", stage.name("app"), stage.home)
    stage.edit(template, sync={"mode": "off"})
    stage.api.merge_patch(strict, {"data": {"bound": "x"}}, dryRun="All").expect(200)


@pytest.mark.e2e
def test_strict_output_is_editable_after_its_template_is_force_deleted(stage: TemplateStage, strict: Manifest) -> None:
    """Without the Template, a refusal would lock the object forever."""
    force_away(stage, ref(f"{V2}/{V2_VERSION}", "Template", stage.name("app"), stage.home))
    stage.api.merge_patch(strict, {"data": {"bound": "x"}}).expect(200)
    assert stage.read(strict)["data"]["bound"] == "x"


INJECTION = "a}, {kind: User, name: mallory"
VIEWERS = """
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewers}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: Group, name: {{ .TEAM }}}]
"""


def viewers_instance(stage: TemplateStage, group: str, value: str) -> tuple[Manifest, Manifest]:
    """A Go template that does not check its parameter, and the manifest of an instance."""
    if group == V2:
        template = stage.v2_template(
            "app", stage.home, VIEWERS.replace(".TEAM", ".parameters.TEAM"), parameters=[{"name": "TEAM"}]
        )
        spec: Manifest = {"templateRef": {"name": template["metadata"]["name"], "namespace": stage.home}}
    else:
        template = stage.template("app", group=group, gotemplate=VIEWERS, parameters=[{"name": "TEAM"}])
        spec = {"template": template["metadata"]["name"]}
    body = ref(template["apiVersion"], "TemplateInstance", stage.name("app"), stage.home)
    return template, stage.marked(body | {"spec": spec | {"parameters": [{"name": "TEAM", "value": value}]}})


@pytest.mark.essential(only=V2)
@pytest.mark.e2e(but=V2)
@pytest.mark.parametrize("group", [V1, LEGACY, V2])
def test_a_parameter_with_yaml_is_refused_until_the_template_checks_it(
    stage: TemplateStage, admission: TemplateWebhookServer, group: str
) -> None:
    template, instance = viewers_instance(stage, group, INJECTION)
    message = stage.api.create(instance, dryRun="All").expect(403).message
    assert "the value of TEAM has other characters than letters, digits and ._-/:@=+" in message
    assert "mallory" not in message

    plain = stage.create(instance | {"spec": instance["spec"] | {"parameters": [{"name": "TEAM", "value": "oidc:shop"}]}})
    stage.api.merge_patch(plain, {"spec": instance["spec"]}).expect(403)
    checked = [{"name": "TEAM", "type": "string"} if group == V2 else {"name": "TEAM", "validation": "^[a-z ]+$"}]
    stage.api.merge_patch(template, {"spec": {"parameters": checked}} if group == V2 else {"parameters": checked}).expect(200)
    stage.api.merge_patch(plain, {"spec": {"parameters": [{"name": "TEAM", "value": "shop team"}]}}).expect(200)


@pytest.mark.e2e
def test_an_outage_blocks_only_special_values_and_an_administrator_can_restore_them(
    stage: TemplateStage, admission: TemplateWebhookServer
) -> None:
    _, instance = viewers_instance(stage, V2, "shop team")
    admission.down()
    stage.api.create(instance, dryRun="All").expect(500)
    values = [{"name": "TEAM", "value": "shop"}, {"name": "SIZE", "value": 3}]
    stage.api.create(instance | {"spec": instance["spec"] | {"parameters": values}}, dryRun="All").expect(201)
    instance["metadata"]["labels"]["velero.io/restore-name"] = "monday"
    stage.api.create(instance, dryRun="All").expect(201)
