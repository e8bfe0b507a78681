"""Text reaches the cluster as it was written: a script under Jinja2, and everything under `engine: none`."""

from tests.manager.permits.snapshot.setup import bench, local, permit
from tests.realserver.access import Access
from tests.support.api import ref
from tests.support.stage import RBAC, Stage, config_map, group

SCRIPT = 'if [ ${#files[@]} -eq 0 ]; then exit 0; fi\r\necho "${#} arguments"\n'
RULE = "{{ $labels.pod }} {# {% "
ROLES = {"apiVersion": f"{RBAC}/v1", "kind": "Role", "name": "{{x}}", "optional": False}


def test_scripts_and_rules_are_applied_as_written(stage: Stage) -> None:
    space = stage.namespace("space", stage.tenant(of=stage.mark))
    stage.create(ref(f"{RBAC}/v1", "Role", "{{x}}", stage.home))
    stage.manager()
    literal = group(
        config_map("rule", {"a": RULE}),
        engine="none",
        template=f"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: text}}, data: {{a: '{RULE}'}}}}",
        namespacedItems=[ROLES | {"namespace": stage.home}],
        additionalMetadata={"annotations": {"summary": RULE}},
    )
    script = group(config_map("script", {"a": SCRIPT, "b": SCRIPT + "{{ 1 }}"}))
    stage.ready(stage.global_resource("texts", script, literal, tenantSelector={"matchLabels": {"of": stage.mark}}))
    assert [stage.read(config_map(name, namespace=space))["data"] for name in ("script", "rule", "text")] == [
        {"a": SCRIPT, "b": SCRIPT + "1"},
        {"a": RULE},
        {"a": RULE},
    ]
    assert stage.read(ref(f"{RBAC}/v1", "Role", "{{x}}", space))["metadata"]["annotations"]["summary"] == RULE


async def test_a_permit_template_applies_a_group_as_written(stage: Stage, server: Access) -> None:
    stage.create(ref(f"{RBAC}/v1", "Role", "{{x}}", stage.home))
    literal = group(config_map("rule", {"a": RULE}), engine="none", context={"resources": [ROLES | {"index": "role"}]})
    template = local(stage.home, stage.account.name, literal)
    async with bench(server) as prepared:
        (target,) = (await prepared.prepare(template, permit(stage.home, template))).clear
    assert target["data"] == {"a": RULE}
