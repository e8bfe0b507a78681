"""The ServiceAccount that reads the sources of v2 parameters, and the secrecy of their values."""

from typing import Any

import pytest
from structlog.testing import capture_logs

from copyhold.apis.intent import Family, Identity
from copyhold.policy.account import Accounts
from tests.support.api import Manifest, eventually, ref
from tests.support.policies import refused
from tests.support.stakater.parameter_sources import PARAMETERS, REVERT, TEXT, secret
from tests.support.templates import V2, TemplateStage
from tests.support.v2 import becomes, config, documents, edit, message, nudge, settings

REFUSED = "{apiVersion: v1, kind: ConfigMap, metadata: {name: app, labels: {a: '{{ .parameters.a }}!'}}}"
DENIED = {"ParametersValid": ("False", "ParameterAccessDenied"), "Ready": ("False", "ParameterAccessDenied")}
ALL = ["get", "list", "watch", "create", "update", "patch", "delete"]


def limited(stage: TemplateStage) -> Identity:
    """A ServiceAccount with all permissions on ConfigMaps and no others."""
    account = stage.service_account("limited")
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ALL}])
    return account


def acting(stage: TemplateStage, account: Identity) -> Accounts:
    """Use this ServiceAccount for all Template Operator API groups."""
    return Accounts(default=stage.account, families={Family.V2: account})


def value(stage: TemplateStage, wanted: str) -> Any:
    """Wait until the only object has this value."""
    return stage.becomes(config("app", stage.home), lambda live: (live.get("data") or {}).get("a") == wanted)


def test_source_is_read_as_the_service_account_of_the_api_group(stage: TemplateStage) -> None:
    account = limited(stage)
    stage.manager(accounts=acting(stage, account))
    given = secret(stage, "s3cret")
    instance = stage.v2_instance(
        "app", stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT), stage.home, given
    )
    live = becomes(stage, instance, DENIED)
    assert f'parameter "a": key key of Secret {stage.home}/db: ' in message(live)
    assert f"{account.namespace}/{account.name}" in message(live)
    stage.api.get(config("app", stage.home)).expect(404)
    stage.grant(account, [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}], stage.home)
    stage.phase(instance, timeout=60)  # RBAC changes send no event; retries follow after 1, 2, 4 ... 30 s
    value(stage, "s3cret")


@pytest.mark.soak
def test_default_value_replaces_a_forbidden_source(stage: TemplateStage) -> None:
    stage.manager(accounts=acting(stage, limited(stage)))
    given = secret(stage, "s3cret") | {"defaultValue": "open"}
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT)
    live = stage.phase(stage.v2_instance("app", template, stage.home, given))
    value(stage, "open")
    (parameter,) = live["status"]["resolvedParameters"]
    assert (parameter["usedDefault"], parameter["fallbackReason"]) == (True, "AccessDenied")
    assert message(live, "ParametersValid") == "defaultValue is used for a (AccessDenied)"


def naming(stage: TemplateStage, account: str, template: Manifest, *parameters: Manifest) -> Manifest:
    """An instance with `serviceAccountRef`, not yet created."""
    spec = {
        "templateRef": {"name": template["metadata"]["name"]},
        "serviceAccountRef": {"name": account},
        "parameters": list(parameters),
    }
    return ref(template["apiVersion"], "TemplateInstance", stage.name("app"), stage.home) | {"spec": spec}


@pytest.mark.e2e
@pytest.mark.essential
def test_named_service_account_reads_the_sources(stage: TemplateStage) -> None:
    stage.manager()
    given = secret(stage, "s3cret")
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT)
    instance = stage.create(naming(stage, "reader", template, given | {"defaultValue": "open"}))
    live = becomes(stage, instance, {"ParametersValid": ("False", "ServiceAccountNotFound")})
    assert f"ServiceAccount {stage.home}/reader does not exist" in message(live)

    edit(stage, instance, parameters=[given])
    stage.phase(instance, "Failed")
    account = stage.service_account("reader", stage.home)
    live = becomes(stage, instance, DENIED)
    assert f"ServiceAccount {stage.home}/{account.name} cannot get" in message(live)
    stage.api.get(config("app", stage.home)).expect(404)

    stage.grant(account, [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}], stage.home)
    nudge(stage, instance, "granted")
    becomes(stage, instance, {"Ready": ("True", "Reconciled"), "ParameterWatchesActive": ("True", "WatchesActive")})
    value(stage, "s3cret")


@pytest.mark.e2e
def test_naming_a_service_account_needs_the_permission_to_impersonate_it(stage: TemplateStage) -> None:
    """Any later change of the spec needs the permission too, because it could add a source."""
    user, template = stage.name("author"), stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS)
    stage.grant_user(user, [{"apiGroups": [V2], "resources": ["templateinstances"], "verbs": ALL}], stage.home)
    author, instance = stage.api.as_user(user), naming(stage, "reader", template)
    said = eventually(lambda: refused(author.create(instance, dryRun="All"), "copyhold-accounts-v2"))
    assert f"spec.serviceAccountRef names ServiceAccount {stage.home}/reader, which you may not impersonate" in said
    robot = stage.service_account("robot")
    stage.grant(robot, [{"apiGroups": [V2], "resources": ["templateinstances"], "verbs": ALL}], stage.home)
    assert f"which {robot.user} may not" in refused(stage.api.as_user(robot.user).create(instance), "copyhold-accounts-v2")

    stage.create(instance)
    change = {"spec": {"parameters": [{"name": "a", "value": "b"}]}}
    refused(author.merge_patch(instance, change), "copyhold-accounts-v2")
    author.merge_patch(instance, {"metadata": {"labels": {"a": "b"}}}).expect(200)
    author.merge_patch(instance, {"spec": {"serviceAccountRef": None}}, dryRun="All").expect(200)
    rule = {"apiGroups": [""], "resources": ["serviceaccounts"], "resourceNames": ["reader"], "verbs": ["impersonate"]}
    stage.grant_user(user, [rule], stage.home)
    author.merge_patch(instance, change).expect(200)


def across(stage: TemplateStage) -> Manifest:
    """The parameter `a`: all ConfigMaps in the namespaces with the label `shared`."""
    selector = {"matchLabels": {"shared": stage.home}}
    source = {"apiVersion": "v1", "kind": "ConfigMap", "namespaceSelector": selector, "jsonPath": ".items"}
    return {"name": "a", "valueFrom": {"objectFieldRef": source}}


EACH = '{{ range .parameters.a }}{{ if ne .metadata.name "kube-root-ca.crt" }}{{ .metadata.name }};{{ end }}{{ end }}'
NAMES = settings("app", f"{{a: '{EACH}'}}")


@pytest.mark.e2e
def test_namespace_selector_follows_namespaces_and_their_objects(stage: TemplateStage) -> None:
    def matched(*names: str) -> None:
        stage.becomes(instance, lambda live: live["status"].get("matchedNamespaces") == (list(names) or None))

    def share(namespace: str, label: str | None) -> None:
        stage.api.merge_patch(ref("v1", "Namespace", namespace), {"metadata": {"labels": {"shared": label}}}).expect(200)

    first, second = stage.namespace("a", shared=stage.home), stage.namespace("b")
    stage.api.create(config("two", second)).expect(201)
    stage.manager()
    template = stage.v2_template("app", stage.home, NAMES, parameters=PARAMETERS, sync=REVERT)
    instance = stage.phase(stage.v2_instance("app", template, stage.home, across(stage)))
    value(stage, "")
    matched(first)

    stage.api.create(config("one", first)).expect(201)
    value(stage, "one;")
    share(second, stage.home)
    value(stage, "one;two;")
    matched(first, second)
    stage.api.delete(ref("v1", "Namespace", first)).expect(200)
    value(stage, "two;")
    matched(second)

    share(second, None)
    becomes(stage, instance, {"ParametersValid": ("False", "NamespaceSelectorMatchedZero")})
    matched()
    value(stage, "two;")


@pytest.mark.soak
@pytest.mark.parametrize(
    ("failure", "reason"), [("{{ fail `no` }}", "TemplateExecutionFailed"), (settings("Not_a_name"), "ApplyFailed")]
)
def test_failed_instance_does_not_block_the_deletion_of_a_namespace(stage: TemplateStage, failure: str, reason: str) -> None:
    space = stage.namespace("a")
    stage.manager()
    text = documents(settings("near"), settings("far", namespace=space))
    template = stage.v2_template("app", stage.home, text, sync=REVERT)
    instance = stage.phase(stage.v2_instance("app", template, stage.home))
    edit(stage, template, gotemplate=failure)
    becomes(stage, instance, {"Ready": ("False", reason)})
    stage.api.delete(ref("v1", "Namespace", space)).expect(200)
    stage.gone(config("far", space))
    assert "deletionTimestamp" not in stage.read(config("near", stage.home))["metadata"]


@pytest.mark.soak
def test_named_service_account_must_list_the_namespaces_of_a_selector(stage: TemplateStage) -> None:
    space, account = stage.namespace("a", shared=stage.home), stage.service_account("reader", stage.home)
    stage.api.create(config("one", space)).expect(201)
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ["list"]}], space)
    stage.manager()
    template = stage.v2_template("app", stage.home, NAMES, parameters=PARAMETERS, sync=REVERT)
    instance = stage.create(naming(stage, account.name, template, across(stage)))
    live = becomes(stage, instance, DENIED)
    assert "grant it list on namespaces" in message(live)
    assert "matchedNamespaces" not in live["status"]

    stage.grant(account, [{"apiGroups": [""], "resources": ["namespaces"], "verbs": ["list"]}])
    nudge(stage, instance, "granted")
    value(stage, "one;")


@pytest.mark.soak
def test_source_beyond_the_watch_limit_is_reported(stage: TemplateStage, monkeypatch: pytest.MonkeyPatch) -> None:
    """The limit applies only if the watch of all namespaces is refused."""
    monkeypatch.setattr(
        "copyhold.manager.controller.source_watches.SourceWatches._is_refused", lambda _self, query: not query.namespace
    )
    stage.manager(streams=0)
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT)
    instance = stage.v2_instance("app", template, stage.home, secret(stage, "s3cret"))
    live = becomes(stage, instance, {"Ready": ("True", "Reconciled"), "ParameterWatchesActive": ("False", "WatchesInactive")})
    assert message(live, "ParameterWatchesActive").endswith(f": secrets {stage.home}/db")


@pytest.mark.soak
@pytest.mark.parametrize(
    ("text", "parameters", "reason"),
    [
        pytest.param(
            TEXT + "{{ fail .parameters.a }}", PARAMETERS, "TemplateExecutionFailed", id="a fail message of the template"
        ),
        pytest.param(TEXT + "{{ atoi .parameters.a | add1 | fail }}", PARAMETERS, "TemplateExecutionFailed", id="an argument"),
        pytest.param("a: {\n{{ .parameters.a }}", PARAMETERS, "TemplateExecutionFailed", id="YAML that cannot be read"),
        pytest.param(TEXT, [{"name": "a", "type": "number"}], "InvalidParameter", id="another type"),
        pytest.param(TEXT, [{"name": "a", "type": "object"}], "InvalidParameter", id="no JSON"),
        pytest.param(REFUSED, PARAMETERS, "ApplyFailed", id="a value that the API server refuses"),
        pytest.param(settings("'{{ .parameters.a }}!'"), PARAMETERS, "ApplyFailed", id="a name"),
        pytest.param(
            settings("'{{ .parameters.a }}'", namespace="copyhold-system"),
            PARAMETERS,
            "TemplateExecutionFailed",
            id="a forbidden namespace",
        ),
    ],
)
def test_secret_value_is_not_in_the_status_events_or_log(
    stage: TemplateStage, text: str, parameters: list[Manifest], reason: str
) -> None:
    with capture_logs() as lines:
        manager = stage.manager()
        template = stage.v2_template("app", stage.home, text, parameters=parameters, sync=REVERT)
        instance = stage.v2_instance("app", template, stage.home, secret(stage, "swordfish"))
        live = becomes(stage, instance, {"Ready": ("False", reason)})
        manager.stop()
    events = stage.api.request("GET", f"/api/v1/namespaces/{stage.home}/events").expect(200).body
    assert "swordfish" not in str((live["status"], events, manager.told, lines))
