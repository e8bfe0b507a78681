"""As whom v2 reads what parameters name, and what of it is never shown."""

from typing import Any

import pytest
from structlog.testing import capture_logs

from apis.intent import Family, Identity
from policy.account import Accounts
from tests.support.api import Manifest, ref
from tests.support.templates import TemplateStage
from tests.support.v2 import becomes, config, message, settings

REVERT = {"mode": "revert"}
TEXT = settings("app", "{a: '{{ .parameters.a }}'}")
PARAMETERS = [{"name": "a"}]
REFUSED = "{apiVersion: v1, kind: ConfigMap, metadata: {name: app, labels: {a: '{{ .parameters.a }}!'}}}"
FAILED = {"ParametersValid": ("False", "ParameterResolutionFailed"), "Ready": ("False", "ParameterResolutionFailed")}
ALL = ["get", "list", "watch", "create", "update", "patch", "delete"]


def limited(stage: TemplateStage) -> Identity:
    """An account that may do everything to ConfigMaps, and nothing else."""
    account = stage.service_account("limited")
    stage.grant(account, [{"apiGroups": [""], "resources": ["configmaps"], "verbs": ALL}])
    return account


def acting(stage: TemplateStage, account: Identity) -> Accounts:
    """The families act as this account."""
    return Accounts(default=stage.account, families={Family.V2: account})


def secret(stage: TemplateStage, value: str) -> Manifest:
    """A Secret with one key, at home."""
    stage.api.create(ref("v1", "Secret", "db", stage.home) | {"stringData": {"key": value}}).expect(201)
    return {"name": "a", "valueFrom": {"secretKeyRef": {"name": "db", "key": "key"}}}


def value(stage: TemplateStage, wanted: str) -> Any:
    """Wait until the one object says so."""
    return stage.becomes(config("app", stage.home), lambda live: (live.get("data") or {}).get("a") == wanted)


def test_a_source_is_read_as_the_account_of_the_family(stage: TemplateStage) -> None:
    """Rights of the manager are not lent; what was forbidden is read once it is allowed."""
    account = limited(stage)
    stage.manager(accounts=acting(stage, account))
    given = secret(stage, "s3cret")
    instance = stage.v2_instance(
        "app", stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT), stage.home, given
    )
    live = becomes(stage, instance, FAILED)
    assert f'parameter "a": key key of Secret {stage.home}/db: ' in message(live)
    assert f"{account.namespace}/{account.name}" in message(live)
    stage.api.get(config("app", stage.home)).expect(404)
    stage.grant(account, [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}], stage.home)
    stage.phase(instance, timeout=60)  # nothing tells of rights: it is tried again after 1, 2, 4 ... 30 s
    value(stage, "s3cret")


def test_a_default_stands_in_for_what_the_account_may_not_read(stage: TemplateStage) -> None:
    """As for whatever else keeps a source from being read."""
    stage.manager(accounts=acting(stage, limited(stage)))
    given = secret(stage, "s3cret") | {"defaultValue": "open"}
    template = stage.v2_template("app", stage.home, TEXT, parameters=PARAMETERS, sync=REVERT)
    stage.phase(stage.v2_instance("app", template, stage.home, given))
    value(stage, "open")


@pytest.mark.parametrize(
    ("text", "parameters", "reason"),
    [
        pytest.param(TEXT + "{{ fail .parameters.a }}", PARAMETERS, "TemplateExecutionFailed", id="words of the template"),
        pytest.param(TEXT + "{{ atoi .parameters.a | add1 | fail }}", PARAMETERS, "TemplateExecutionFailed", id="an argument"),
        pytest.param("a: {\n{{ .parameters.a }}", PARAMETERS, "TemplateExecutionFailed", id="YAML that cannot be read"),
        pytest.param(TEXT, [{"name": "a", "type": "number"}], "InvalidParameter", id="another type"),
        pytest.param(TEXT, [{"name": "a", "type": "object"}], "InvalidParameter", id="no JSON"),
        pytest.param(REFUSED, PARAMETERS, "ApplyFailed", id="a value that the API server refuses"),
    ],
)
def test_what_a_secret_holds_is_in_no_status_no_event_and_no_log(
    stage: TemplateStage, text: str, parameters: list[Manifest], reason: str
) -> None:
    """Whatever is wrong with it."""
    with capture_logs() as lines:
        manager = stage.manager()
        template = stage.v2_template("app", stage.home, text, parameters=parameters, sync=REVERT)
        instance = stage.v2_instance("app", template, stage.home, secret(stage, "swordfish"))
        live = becomes(stage, instance, {"Ready": ("False", reason)})
        manager.stop()
    events = stage.api.request("GET", f"/api/v1/namespaces/{stage.home}/events").expect(200).body
    assert "swordfish" not in str((live["status"], events, manager.told, lines))
