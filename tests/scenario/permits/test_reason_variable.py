"""`request.reason` is always text."""

from copyhold.manager.permits.snapshot.request import PermitRequest
from copyhold.manager.render.names import REQUEST_FIELDS
from tests.manager.permits.templates import local

HEAD = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: NAME}\ndata:\n"
GROUPS = [
    {"targets": [{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"why": "{{ request.reason }}"}}]},
    {"template": HEAD.replace("NAME", "b") + "  why: {{ request.reason }}\n"},
]


def test_the_reason_reaches_each_kind_of_template_unchanged(permits):
    permits.stage.manager(permits=True)
    template = permits.template("why", *GROUPS)
    for reason in (None, "4711", "true", "{{ 7 * 7 }}", 'a: b" # c', "a\n  more: b\n---\nkind: Secret"):
        groups = permits.asked(template, reason=reason)["status"]["request"]["resources"]
        assert [target["data"] for group in groups for target in group["targets"]] == [{"why": reason or ""}] * 2


def test_the_validation_knows_every_field_of_the_request():
    spec = {"template": {"kind": "ResourcePermitTemplate", "name": "reader"}, "params": {"user": "a"}}
    permit = {"apiVersion": "copyhold.dev/v1alpha1", "kind": "ResourcePermit", "metadata": {"name": "a", "namespace": "prod"}}
    assert set(PermitRequest.of(local(), permit | {"spec": spec}).variables["request"]) == set(REQUEST_FIELDS)
