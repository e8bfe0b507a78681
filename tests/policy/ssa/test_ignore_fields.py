"""After the first apply, an ignored path contains only the fields that Copyhold still owns."""

from typing import Any

import pytest

from copyhold.apis.meta import Manifest
from copyhold.policy.ssa.ignore_fields import ignoring
from copyhold.policy.ssa.paths import parse

NAMED = 'k:{"name":"app"}'


def rendered(**spec: Any) -> Manifest:
    """A Deployment as the Template renders it."""
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec}


def owned(**spec: Any) -> Manifest:
    """Copyhold's field set with these fields of `spec`. `f_replicas` stands for `f:replicas`."""
    return {"f:metadata": {"f:labels": {}}, "f:spec": {f"f:{name[2:]}": nested for name, nested in spec.items()}}


@pytest.mark.parametrize(
    ("path", "manifest", "live", "fields", "sent", "reason"),
    [
        pytest.param(
            "spec.replicas",
            rendered(replicas=2, paused=True),
            rendered(replicas=2, paused=True),
            owned(f_replicas={}, f_paused={}),
            rendered(replicas=2, paused=True),
            "the field is unchanged, and omitting it would reset it",
            id="still owned",
        ),
        pytest.param(
            "spec.replicas",
            rendered(replicas=3),
            rendered(replicas=2),
            owned(f_replicas={}),
            rendered(replicas=2),
            "the Template was edited after the first apply, and the path is ignored",
            id="owned, and rendered with a new value",
        ),
        pytest.param(
            "spec.replicas",
            rendered(replicas=2, paused=True),
            rendered(replicas=7, paused=True),
            owned(f_paused={}),
            rendered(paused=True),
            "an autoscaler set the field and owns it",
            id="taken by another field manager",
        ),
        pytest.param(
            "spec.replicas",
            rendered(replicas=2, paused=True),
            rendered(paused=True),
            owned(f_paused={}),
            rendered(paused=True),
            "a user removed the field",
            id="removed",
        ),
        pytest.param(
            "spec.replicas",
            rendered(paused=True),
            rendered(replicas=7),
            owned(f_paused={}),
            rendered(paused=True),
            "the field is not rendered",
            id="not rendered",
        ),
        pytest.param(
            "spec.selector",
            rendered(selector={"a": "1", "b": "1"}),
            rendered(selector={"a": "1", "b": "2", "c": "3"}),
            owned(f_selector={".": {}, "f:a": {}}),
            rendered(selector={"a": "1"}),
            "only the map keys that Copyhold owns are sent",
            id="a map",
        ),
        pytest.param(
            "spec.selector.c",
            rendered(selector={"c": "1"}),
            rendered(),
            owned(f_paused={}),
            rendered(selector={}),
            "an ignored field that is absent is not set after the first apply",
            id="a missing map",
        ),
        pytest.param(
            "spec.containers[*].env",
            rendered(containers=[{"name": "app", "image": "b", "env": [{"name": "A", "value": "1"}]}]),
            rendered(
                containers=[
                    {"name": "injected"},
                    {"name": "app", "image": "a", "env": [{"name": "A", "value": "9"}, {"name": "X", "value": "2"}]},
                ]
            ),
            owned(f_containers={NAMED: {".": {}, "f:name": {}, "f:env": {'k:{"name":"A"}': {".": {}, "f:name": {}}}}}),
            rendered(containers=[{"name": "app", "image": "b", "env": [{"name": "A"}]}]),
            "the element is found by its key, even if another element was injected before it",
            id="an element by its key",
        ),
        pytest.param(
            "spec.containers[*].image",
            rendered(containers=[{"name": "app", "image": "b"}, {"name": "new", "image": "n"}]),
            rendered(containers=[{"name": "app", "image": "edited"}]),
            owned(f_containers={NAMED: {".": {}, "f:name": {}}}),
            rendered(containers=[{"name": "app"}, {"name": "new", "image": "n"}]),
            "a new element is written as rendered",
            id="a new element",
        ),
        pytest.param(
            "spec.containers[1].image",
            rendered(containers=[{"name": "app", "image": "b"}, {"name": "side", "image": "b"}]),
            rendered(containers=[{"name": "app", "image": "x"}, {"name": "side", "image": "x"}]),
            owned(f_containers={NAMED: {"f:name": {}}, 'k:{"name":"side"}': {"f:name": {}}}),
            rendered(containers=[{"name": "app", "image": "b"}, {"name": "side"}]),
            "an index refers to the position in the rendered list",
            id="one element",
        ),
        pytest.param(
            "spec.rules[*].host",
            rendered(rules=[{"host": "a", "port": 2}, {"host": "b", "port": 2}]),
            rendered(rules=[{"host": "x", "port": 1}]),
            owned(f_rules={}),
            rendered(rules=[{"host": "x", "port": 2}, {"host": "b", "port": 2}]),
            "an atomic list would lose the fields that are not sent",
            id="an owned atomic list",
        ),
        pytest.param(
            "spec.rules[*].host",
            rendered(rules=[{"host": "a", "port": 2}]),
            rendered(rules=[{"host": "x", "port": 1}]),
            owned(f_paused={}),
            rendered(rules=[{"host": "x", "port": 2}]),
            "Copyhold owns the list again and keeps the live values of the ignored fields",
            id="an atomic list taken by another field manager",
        ),
        pytest.param(
            "spec.rules[*].host",
            rendered(rules=[{"host": "a", "port": 2}]),
            rendered(rules=[{"port": 1}]),
            owned(f_rules={}),
            rendered(rules=[{"port": 2}]),
            "an ignored field that is absent stays absent",
            id="an atomic list without the field",
        ),
        pytest.param(
            "spec.rules",
            rendered(rules=[1]),
            rendered(rules=[2]),
            owned(f_rules={}),
            rendered(rules=[2]),
            "all elements are ignored",
            id="a list",
        ),
        pytest.param(
            "spec.rules[*]",
            rendered(rules=[1, 2]),
            rendered(rules=[3]),
            owned(f_rules={}),
            rendered(rules=[3, 2]),
            "elements are matched by position",
            id="the elements of a list",
        ),
        pytest.param(
            "spec.replicas.x",
            rendered(replicas=1),
            rendered(replicas=1),
            owned(f_paused={}),
            rendered(replicas=1),
            "a number has no subfields",
            id="no map",
        ),
    ],
)
def test_ignored_path_contains_only_the_owned_fields(
    path: str, manifest: Manifest, live: Manifest, fields: Manifest, sent: Manifest, reason: str
) -> None:
    assert ignoring(manifest, live, fields, parse(path)) == sent, reason
