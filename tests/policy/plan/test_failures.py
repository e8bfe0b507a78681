"""Each cause is reported once, and the summary fits `kubectl get`."""

import pytest

from copyhold.apis.meta import Ref
from copyhold.apis.reasons import Reason
from copyhold.apis.record import Record
from copyhold.policy.report.summary import SUMMARY, summary
from copyhold.policy.wording.causes import line, target_causes, unit_causes


def failed(namespace: str, message: str) -> Record:
    """The record of a ConfigMap that failed."""
    ref = Ref("", "v1", "ConfigMap", namespace, "x")
    return Record(ref, "configmaps", False, namespace, "", reason=Reason.FORBIDDEN, message=f"{ref}: {message}")


def test_messages_that_differ_only_in_the_namespace_are_one_cause() -> None:
    """A namespace may be named like a word of the message."""
    records = [failed(name, f'may not patch in the namespace "{name}"') for name in ("patch", "b", "c", "d", "e")]
    assert target_causes([*records, failed("f", "over quota")]) == [
        'Forbidden: may not patch in the namespace "<namespace>" (for ConfigMap b/x, ConfigMap c/x, ConfigMap d/x and 2 more)',
        "ConfigMap f/x: Forbidden: over quota",
    ]


def test_a_render_failure_names_its_namespaces() -> None:
    failures = [*((name, "quota", f"Secret {name}/db does not exist") for name in "abcd"), ("e", "", "no label")]
    assert unit_causes(failures, "namespace") == [
        "failed to render group quota for 4 namespaces (a, b, c and 1 more): Secret <namespace>/db does not exist",
        "failed to render for 1 namespace (e): no label",
    ]


def test_the_target_and_the_reason_are_not_repeated() -> None:
    """Stored messages may start with either."""
    assert line(failed("a", "Forbidden: no")) == "ConfigMap a/x: Forbidden: no"


@pytest.mark.parametrize("names", [["a", "b"], ["b", "a", "c"]])
def test_the_namespace_of_the_service_account_has_no_cause_of_its_own(names: list[str]) -> None:
    """The ServiceAccount of a TenantResource is in one of the namespaces that fail."""
    (cause,) = target_causes(failed(name, f'a/default may not patch in "{name}"') for name in names)
    assert cause.startswith('Forbidden: a/default may not patch in "<namespace>" (for ')


@pytest.mark.parametrize(("name", "width"), [("a", SUMMARY), ("n" * 63, 67), ("n" * 253, 60)])
def test_a_long_summary_keeps_the_cause(name: str, width: int) -> None:
    message = f"TenantResource {name}: spec.resources[0].targets[0].data.a, line 1: the\ncause" + " more" * 200
    shown = summary(message, f"TenantResource {name}", name)
    assert (shown[:14], len(shown)) == ("the cause more", width)


@pytest.mark.parametrize(
    ("message", "head"),
    [
        ("failed to render for 5 namespaces (a, b, c and 2 more): spec.resources[0].template: CAUSE", "render for 5 namespaces"),
        ("failed to apply 5 targets: AccountMissing: CAUSE (for ConfigMap a/x and 4 more)", "apply 5 targets"),
        ("failed to render for 2 namespaces (solar-dev, solar-prod): CAUSE; if it is optional, use x", "render for 2 namespaces"),
    ],
)
def test_details_are_left_out_before_the_cause_is_cut(message: str, head: str) -> None:
    """The end of a cause is its remedy."""
    cause = "c" * 70
    assert summary(message.replace("CAUSE", cause), "", "") == f"failed to {head}: {cause}"


def test_the_summary_of_a_denied_read_names_the_permission() -> None:
    cause = 'ServiceAccount solar-dev/default cannot get resource "secrets"'
    message = f"failed to render for 2 namespaces (solar-dev, solar-prod): Secret solar-dev/settings: {cause}"
    assert summary(message, "", "") == f"failed to render for 2 namespaces: {cause}"
