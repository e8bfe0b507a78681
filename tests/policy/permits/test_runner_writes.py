"""Only the writes without which each permit fails decide whether a template is Ready."""

from dataclasses import replace

import pytest

from copyhold.apis.copyhold.resourcepermittemplate import ResourcePermitTemplateSpec
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.policy.permits.templates.runner_writes import LIMIT, needed_writes
from copyhold.policy.rbac.outlines import of_permit_template
from tests.support.api import ref

SCHEMA = {"type": "object", "properties": {"free": {"type": "string"}, "size": {"type": "string", "enum": ["s", "m"]}}}


def targets(*names, namespace=None, **policy):
    return {"targets": [ref("v1", "ConfigMap", name, namespace) for name in names], "policy": policy}


def text(*names):
    return {"template": "\n---\n".join(f"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: '{name}'" for name in names)}


@pytest.mark.parametrize(
    ("groups", "expected"),
    [
        pytest.param([targets("a", "b")], ["a", "b"], id="each fixed target"),
        pytest.param([targets("x-{{ request.name }}")], [""], id="no role lists the names of requests"),
        pytest.param([targets("{{ params.size }}")], ["s,m"], id="one value of an enum"),
        pytest.param([targets("{{ params.free }}", "a")], ["a"], id="a role may list the values of a parameter"),
        pytest.param([targets("a", namespace="{{ params.free }}")], [], id="a computed namespace"),
        pytest.param([targets("a", namespace="shop")], ["a@shop"], id="a fixed namespace"),
        pytest.param([targets("a"), targets("b", condition="object == null"), text("c")], ["a"], id="optional targets"),
        pytest.param([text("a", "b")], ["a or b"], id="one document of a text"),
        pytest.param([text("a", "{{ params.free }}")], [], id="an unknown document may be the allowed one"),
        pytest.param([targets(*"abcdefgh")], list("abcdefgh"[:LIMIT]), id="many targets"),
        pytest.param([text(*"abcdefgh")], [], id="many documents"),
    ],
)
def test_the_needed_writes(groups, expected):
    spec = ResourcePermitTemplateSpec.model_validate({"resources": groups, "paramSchema": SCHEMA})
    written, _ = of_permit_template(spec, "home")
    found = needed_writes(written, replace(written, groups=tuple(map(outlined, written.groups))))
    assert [" or ".join("@".join((",".join(one.names), *one.namespaces)) for one in each) for each in found] == expected
