"""The webhook registrations have Template Operator's names, paths and operations, and can be limited in scope."""

import pytest

from copyhold.apis.intent import Family
from copyhold.apis.kind import EVERY, NATIVE
from copyhold.apis.meta import Manifest
from copyhold.apis.stakater import LEGACY, V1, V2
from copyhold.manager.admission.webhooks import EVERYWHERE, Url, WebhookScope
from copyhold.manager.stakater.admission.handlers import handlers
from copyhold.manager.stakater.webhook_configurations import configurations
from copyhold.policy.account import Accounts
from tests.support.objects import Objects

PLACE = Url("127.0.0.1", 9443)

PUBLISHED = [
    (V1, "vtemplate.to.kb.io", "templates", ["DELETE"], "template"),
    (V1, "vtemplateinstance.to.kb.io", "templateinstances", ["CREATE", "UPDATE"], "templateinstance"),
    (V1, "vclustertemplateinstance.to.kb.io", "clustertemplateinstances", ["CREATE", "UPDATE"], "clustertemplateinstance"),
    (LEGACY, "vtemplate.kb.io", "templates", ["DELETE"], "template"),
    (LEGACY, "vtemplateinstance.kb.io", "templateinstances", ["CREATE", "UPDATE"], "templateinstance"),
    (LEGACY, "vtemplategroupinstance.kb.io", "templategroupinstances", ["CREATE", "UPDATE"], "templategroupinstance"),
]


def hooks(families: frozenset[Family] = EVERY, reach: WebhookScope = EVERYWHERE) -> dict[str, Manifest]:
    """All webhooks by their names."""
    made = configurations(families, PLACE, "CA", reach)
    return {hook["name"]: hook for configuration in made for hook in configuration["webhooks"]}


@pytest.mark.parametrize(("group", "name", "plural", "operations", "word"), PUBLISHED, ids=lambda value: str(value))
def test_webhook_matches_the_one_of_template_operator(
    group: str, name: str, plural: str, operations: list[str], word: str
) -> None:
    hook = hooks()[name]
    rule = {"apiGroups": [group], "apiVersions": ["v1alpha1"], "operations": operations, "resources": [plural], "scope": "*"}
    assert hook["rules"] == [rule]
    assert hook["clientConfig"]["url"] == f"https://127.0.0.1:9443/validate-{group.replace('.', '-')}-v1alpha1-{word}"
    assert (hook["failurePolicy"], hook["sideEffects"], hook["admissionReviewVersions"]) == ("Fail", "None", ["v1"])


def test_the_other_webhooks_are_for_drift_parameters_and_garbage_collection() -> None:
    assert hooks().keys() - {name for _, name, *_ in PUBLISHED} == {
        "drift.templates.v2.stakater.com",
        *(f"parameters.{group}" for group in (V1, LEGACY, V2)),
        f"collection.{V1}",
        f"collection.{LEGACY}",
    }
    drift = hooks()["drift.templates.v2.stakater.com"]
    assert drift["rules"][0]["operations"] == ["UPDATE", "DELETE"]
    assert drift["rules"][0]["resources"] == ["*"], "no subresource: status and scale are not covered"
    assert drift["objectSelector"] == {"matchLabels": {"copyhold.dev/strict": "true"}}


def test_each_api_group_has_its_own_configuration() -> None:
    made = configurations(EVERY, PLACE, "CA", EVERYWHERE)
    names = [manifest["metadata"]["name"] for manifest in made]
    assert names == [f"copyhold-stakater-{name}" for name in ("legacy", "v1", "v2", "legacy-collection", "v1-collection")]
    assert configurations(NATIVE, PLACE, "CA", EVERYWHERE) == []


def test_every_webhook_has_a_handler() -> None:
    asked = {hook["clientConfig"]["url"].removeprefix("https://127.0.0.1:9443") for hook in hooks().values()}
    assert asked == set(handlers(Objects(), EVERY, Accounts()))
    assert handlers(Objects(), NATIVE, Accounts()) == {}


def test_scope_narrows_every_webhook() -> None:
    for name, hook in hooks(reach=WebhookScope("x", labels=(("test", "mine"),))).items():
        own = {"copyhold.dev/strict": "true"} if name.startswith("drift") else {}
        assert hook["objectSelector"] == hooks()[name]["objectSelector"] | {"matchLabels": {**own, "test": "mine"}}
    for hook in hooks(reach=WebhookScope("x", ("a",))).values():
        assert hook["rules"][0]["scope"] == "Namespaced"
        assert hook["namespaceSelector"]["matchExpressions"][0]["values"] == ["a"]
