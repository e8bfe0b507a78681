"""How error responses of the API server are classified, and that the messages contain no values of a Secret."""

from typing import Any

import orjson
import pytest
from hypothesis import given
from hypothesis import strategies as st

from copyhold.apis.problems import (
    AlreadyExists,
    Blocked,
    Conflict,
    Expired,
    Forbidden,
    Gone,
    Invalid,
    Problem,
    Rejected,
    Stale,
    TooLarge,
    Unavailable,
)
from copyhold.apis.reasons import Reason
from copyhold.manager.kube.errors import ANEW, LIMIT, PAGE_DELAY, RequestInfo, event_problem, problem, unexpected

APPLY = RequestInfo("PATCH", "ConfigMap team/limits", "configmaps", apply=True)
READ = RequestInfo("GET", "ConfigMap team/limits", "configmaps")
SECRET = RequestInfo("PATCH", "Secret team/login", "secrets", sensitive=True, apply=True)


def status(message: str, **details: Any) -> bytes:
    """A Status as the server writes it."""
    return orjson.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": message, "details": details})


def cause(reason: str, message: str = "", field: str = "") -> dict[str, str]:
    """One entry of `details.causes`."""
    return {"reason": reason, "message": message, "field": field}


POLICY = "ValidatingAdmissionPolicy 'no-debug' with binding 'everywhere' denied request: failed expression: object.x"
WEBHOOK = 'admission webhook "images.example.org" denied the request: use our registry'
TYPED = "failed to create typed patch object (team/limits; apps/v1, Kind=Deployment): "


@pytest.mark.parametrize(
    ("code", "body", "kind", "reason"),
    [
        pytest.param(400, status("generateName with apply"), Invalid, Reason.INVALID, id="a bad request"),
        pytest.param(401, status("Unauthorized"), Forbidden, Reason.FORBIDDEN, id="unknown credentials"),
        pytest.param(403, status("cannot patch"), Forbidden, Reason.FORBIDDEN, id="RBAC refuses"),
        pytest.param(403, status(f'configmaps "a" is forbidden: {POLICY}'), Forbidden, Reason.REFUSED, id="a policy's Forbidden"),
        pytest.param(403, status(WEBHOOK), Forbidden, Reason.REFUSED, id="a webhook's Forbidden"),
        pytest.param(422, status(f'configmaps "a" is forbidden: {POLICY}'), Blocked, Reason.REFUSED, id="a policy's Invalid"),
        pytest.param(400, status(WEBHOOK), Blocked, Reason.REFUSED, id="a webhook without a code of its own"),
        pytest.param(409, status(WEBHOOK), Blocked, Reason.REFUSED, id="a webhook denial with 409"),
        pytest.param(404, status(WEBHOOK), Blocked, Reason.REFUSED, id="a webhook denial with 404"),
        pytest.param(405, status("not allowed"), Invalid, Reason.INVALID, id="a verb that the kind lacks"),
        pytest.param(409, status("the object has been modified"), Stale, Reason.STALE, id="another resourceVersion"),
        pytest.param(409, status("uid mismatch: no existing object was found"), Stale, Reason.STALE, id="another uid"),
        pytest.param(409, status('configmaps "a" already exists'), AlreadyExists, Reason.STALE, id="the object already exists"),
        pytest.param(410, status("too old resource version"), Expired, Reason.UNAVAILABLE, id="an expired version"),
        pytest.param(413, b"", Unavailable, Reason.UNAVAILABLE, id="too large for a proxy"),
        pytest.param(
            413, status("Request entity too large: limit is 3145728"), TooLarge, Reason.INVALID, id="too large for the API"
        ),
        pytest.param(500, status("etcdserver: request is too large"), TooLarge, Reason.INVALID, id="too large for etcd"),
        pytest.param(
            500, status("rpc error: trying to send message larger than max"), TooLarge, Reason.INVALID, id="too large for grpc"
        ),
        pytest.param(415, status("unsupported"), Invalid, Reason.APPLY_UNSUPPORTED, id="an API group without server-side apply"),
        pytest.param(422, status("spec.replicas: Invalid value"), Rejected, Reason.INVALID, id="an invalid value"),
        pytest.param(
            422,
            status("the server rejected our request due to an error in our request"),
            Stale,
            Reason.STALE,
            id="a failed JSON patch test",
        ),
        pytest.param(429, status("too many requests"), Unavailable, Reason.UNAVAILABLE, id="a throttle"),
        pytest.param(
            500,
            status("request to convert CR to an invalid group/version: example.org/v1alpha1"),
            Stale,
            Reason.VERSION_GONE,
            id="managedFields of a removed version",
        ),
        pytest.param(500, status("boom"), Unavailable, Reason.UNAVAILABLE, id="a failure of the server"),
        pytest.param(
            500, status(f"{TYPED}.spec.x: field not declared in schema"), Invalid, Reason.INVALID, id="an unknown field"
        ),
        pytest.param(503, b"upstream connect error", Unavailable, Reason.UNAVAILABLE, id="a proxy without a server"),
        pytest.param(302, b"", Unavailable, Reason.UNAVAILABLE, id="a redirect is not followed"),
        pytest.param(418, b"null", Unavailable, Reason.UNAVAILABLE, id="an unknown status code"),
    ],
)
def test_status_code_and_message_determine_the_error_class_and_reason(
    code: int, body: bytes, kind: type[Problem], reason: Reason
) -> None:
    found = problem(APPLY, code, body)
    assert (type(found), found.reason) == (kind, reason)


@pytest.mark.parametrize(
    ("message", "manager"),
    [
        ('conflict with "kubectl"', "kubectl"),
        ('conflict with "kubectl-client-side-apply" using v1', "kubectl-client-side-apply"),
        ('conflict with "hpa" using autoscaling/v2 at 2026-01-02T03:04:05Z', "hpa"),
        (
            'conflict with "kube-controller-manager" with subresource "status" using v1 at 2026-01-02T03:04:05Z',
            "kube-controller-manager",
        ),
        ('conflict with "copyhold.dev/tenantresource/0f" with subresource "status"', "copyhold.dev/tenantresource/0f"),
        (r'conflict with "a \"quoted\" name" using v1', 'a "quoted" name'),
        (r'conflict with "bell \a rings"', r"bell \a rings"),
        ("words that no server has said yet", "an unnamed manager"),
    ],
)
def test_conflict_names_the_field_manager_in_each_form_of_the_message(message: str, manager: str) -> None:
    found = problem(APPLY, 409, status("Apply failed", causes=[cause("FieldManagerConflict", message, ".spec.replicas")]))
    assert isinstance(found, Conflict)
    assert found.fields == {".spec.replicas": manager}
    assert ".spec.replicas" in found.message
    assert manager in found.message


def test_conflict_names_every_field_and_every_field_manager() -> None:
    causes = [
        cause("FieldManagerConflict", 'conflict with "one"', ".data.a"),
        cause("FieldManagerConflict", 'conflict with "two"', ".data.a"),
        cause("FieldManagerConflict", 'conflict with "two"', ".data.b"),
    ]
    found = problem(APPLY, 409, status("Apply failed with 3 conflicts", causes=causes))
    assert isinstance(found, Conflict)
    assert found.fields == {".data.a": "one, two", ".data.b": "two"}


@pytest.mark.parametrize(
    ("message", "words"),
    [
        (".spec.foo: field not declared in schema", ".spec.foo: field not declared in schema"),
        ('.spec.c[name="a b"].x: field not declared in schema', '.spec.c[name="a b"].x: field not declared in schema'),
        (
            '.data.n: expected string, got &value.valueUnstructured{Value:"x"}',
            ".data.n: expected string: put quotes around a number or a boolean, or around the expression that renders it",
        ),
        ("errors:\n  .a: field not declared in schema\n  .b: expected map, got &{1}", ".a: field not declared in schema"),
        (
            '.spec.ports: element 0: associative list with keys has an element that omits key field "protocol"',
            'omits key field "protocol"',
        ),
        ("something new", "does not fit the schema"),
    ],
)
def test_schema_error_names_the_field_but_not_its_value(message: str, words: str) -> None:
    """The API server returns 500 for these errors, although the manifest is at fault."""
    found = problem(APPLY, 500, status(TYPED + message))
    assert isinstance(found, Invalid)
    assert words in found.message
    assert "got" not in found.message


@pytest.mark.parametrize(
    ("request_", "body", "what"),
    [
        (READ, status('configmaps "limits" not found', name="limits", kind="configmaps"), "object"),
        (APPLY, status('namespaces "team" not found', name="team", kind="namespaces"), "namespace"),
        (
            RequestInfo("GET", "Namespace team", "namespaces"),
            status('namespaces "team" not found', name="team", kind="namespaces"),
            "object",
        ),
        (
            RequestInfo("PATCH", "RoleBinding team/binding", "rolebindings"),
            status('rolebindings.rbac.authorization.k8s.io "role" not found', name="role", kind="rolebindings"),
            "object",
        ),
        (READ, b"404 page not found\n", "kind"),
        (READ, status("the server could not find the requested resource"), "kind"),
    ],
)
def test_404_distinguishes_a_missing_object_namespace_and_kind(request_: RequestInfo, body: bytes, what: str) -> None:
    found = problem(request_, 404, body)
    assert isinstance(found, Gone)
    assert found.what == what


def test_a_404_about_another_object_does_not_mean_that_the_object_is_deleted() -> None:
    """A multi-cluster gateway sends this response while it does not know the cluster."""
    body = status('clusters.example.org "c-1" not found', name="c-1", kind="clusters")
    assert type(problem(READ, 404, body)) is Unavailable


@pytest.mark.parametrize(
    ("page", "quoted"),
    [
        ("Client sent an HTTP request to an HTTPS server.", True),
        ("503 no healthy upstream", True),
        ("rejected: Bearer abcdef", False),
        ("rejected eyJhbGciOiJSUzI1NiJ9", False),
        ("<html>Bad Gateway</html>", False),
        ("clear \x1b[2J", False),
    ],
)
def test_error_page_is_quoted_only_if_it_is_a_plain_sentence(page: str, quoted: bool) -> None:
    """A proxy may echo the request's headers."""
    assert (page in str(problem(READ, 400, page.encode()))) is quoted


def test_retry_after_of_an_error_page_is_capped() -> None:
    """Otherwise the parent would wait long after the maintenance has ended."""
    assert unexpected(READ, 503, b"<html>", retry_after="7200").retry_after == PAGE_DELAY


def test_a_version_that_the_server_has_not_reached_needs_a_new_list() -> None:
    """After a restore of etcd, a watch from the old resourceVersion would fail for a long time."""
    assert type(problem(READ, 504, status("Timeout", causes=[cause("ResourceVersionTooLarge")]))) is Expired


def test_terminating_namespace_is_distinguished_from_missing_permissions() -> None:
    body = status(
        "forbidden: unable to create new content", causes=[cause("NamespaceTerminating", "namespace team is being terminated")]
    )
    found = problem(APPLY, 403, body)
    assert isinstance(found, Forbidden)
    assert found.namespace_terminating
    assert not problem(APPLY, 403, status("cannot")).namespace_terminating  # type: ignore[attr-defined]


def test_terminating_crd_is_distinguished_from_missing_permissions() -> None:
    """Both are 403, but only a parent that waits for a kind is reconciled when the CRD changes."""
    why = "create not allowed while custom resource definition is terminating"
    found = problem(APPLY, 403, status(f'widgets.example.com "w" is forbidden: {why}'))
    assert isinstance(found, Blocked)
    assert not isinstance(found, Forbidden)
    assert found.reason == Reason.KIND_UNKNOWN
    assert "install the CustomResourceDefinition again" in found.message


@pytest.mark.parametrize(
    ("header", "details", "seconds"),
    [
        ("7", {}, 7.0),
        (None, {"retryAfterSeconds": 3}, 3.0),
        ("2", {"retryAfterSeconds": 9}, 2.0),
        (None, {}, None),
        ("Wed, 21 Oct 2026 07:28:00 GMT", {}, None),
        ("-1", {}, None),
        ("nan", {}, None),
        ("1e9", {}, None),
    ],
)
def test_retry_after_is_read_from_the_header_and_then_from_the_details(
    header: str | None, details: dict[str, Any], seconds: float | None
) -> None:
    found = problem(READ, 429, status("slow down", **details), retry_after=header)
    assert isinstance(found, Unavailable)
    assert found.retry_after == seconds


@pytest.mark.parametrize(
    ("request_", "code", "message", "maybe"),
    [
        (APPLY, 500, "boom", True),
        (APPLY, 504, "timeout", True),
        (READ, 500, "boom", False),
        (APPLY, 429, "slow down", False),
        (APPLY, 500, 'Internal error occurred: failed calling webhook "a": connection refused', False),
    ],
)
def test_error_reports_whether_the_write_may_have_been_executed(
    request_: RequestInfo, code: int, message: str, maybe: bool
) -> None:
    """After a 5xx, the write may be stored. Throttling and failed webhook calls happen before the storage."""
    found = problem(request_, code, status(message))
    assert isinstance(found, Unavailable)
    assert found.maybe_done is maybe


def test_long_message_is_truncated() -> None:
    found = problem(APPLY, 422, status("x" * 100_000))
    assert len(found.message) == LIMIT
    assert found.message.startswith("ConfigMap team/limits: xxx")


@pytest.mark.parametrize(("code", "kind"), [(410, Expired), (429, Unavailable), (500, Unavailable), (403, Forbidden)])
def test_error_event_of_a_watch_is_classified_by_its_code(code: int, kind: type[Problem]) -> None:
    assert type(event_problem(READ, {"kind": "Status", "code": code, "message": "m"})) is kind


@pytest.mark.parametrize("item", [None, "text", {}, {"code": "410"}])
def test_an_error_event_without_a_code_is_unavailable(item: Any) -> None:
    assert type(event_problem(READ, item)) is Unavailable


@given(st.integers(300, 599), st.binary(max_size=300))
def test_any_response_body_becomes_a_problem(code: int, body: bytes) -> None:
    assert isinstance(problem(APPLY, code, body), Problem)
    assert isinstance(problem(SECRET, code, body), Problem)


json_like = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**53), 2**53) | st.text(max_size=10),
    lambda inner: (
        st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from(["causes", "kind", "reason", "field"]), inner, max_size=3)
    ),
    max_leaves=8,
)


@given(st.sampled_from([400, 403, 404, 409, 422, 429, 500]), json_like, json_like)
def test_status_with_fields_of_any_type_becomes_a_problem(code: int, message: Any, details: Any) -> None:
    assert isinstance(problem(APPLY, code, orjson.dumps({"kind": "Status", "message": message, "details": details})), Problem)


# Secrets

VALUE = "hunter2"
SECRET_TYPED = "failed to create typed patch object (team/login; /v1, Kind=Secret): "
ESCALATION = 'roles "r" is forbidden: user "u" (groups=["g"]) is attempting to grant RBAC permissions not currently held'
RBAC = 'secrets "login" is forbidden: User "system:serviceaccount:a:b" cannot patch resource "secrets" in API group ""'
ECHOES = [
    (422, f'Secret "login" is invalid: data[key]: Invalid value: "{VALUE}": must be valid'),
    (422, f"Secret \"login\" is invalid: data: Invalid value: map[string]string{{'a': '{VALUE}'}}: no"),
    (422, f"Secret \"login\" is invalid: data[key]: Invalid value: {VALUE}: bare"),
    (500, f'{SECRET_TYPED}.data.key: expected string, got &value.valueUnstructured{{Value:"{VALUE}"}}'),
    (500, f"{SECRET_TYPED}.data.key: expected map, got &{{{VALUE}}}"),
    (500, f"{SECRET_TYPED}.data.key: {VALUE} is not good"),
    (500, f"{SECRET_TYPED}.data.{{{VALUE}}}: expected string, got x"),
    (500, f"{SECRET_TYPED}errors:\n  .data.a: expected string, got &{{x\n  .{VALUE}: y}}"),
    (400, f'Secret in version "v1" cannot be handled as a Secret: illegal base64 data in "{VALUE}"'),
    (403, f'secrets "login" is forbidden: {POLICY} {VALUE}'),
    (422, f'secrets "login" is forbidden: ValidatingAdmissionPolicy \'p {VALUE}\' with binding \'b\' denied request: x'),
    (400, f'admission webhook "hook.example.org" denied the request: password {VALUE} is weak'),
    (403, f"{RBAC}: {VALUE}"),
    (404, f'secrets "login" not found: {VALUE}'),
    (409, f"Operation cannot be fulfilled: {VALUE}"),
    (410, VALUE),
    (415, VALUE),
    (429, VALUE),
    (500, f'failed calling webhook "w": it said {VALUE}'),
    (500, f"etcdserver: request is too large: {VALUE}"),
    (503, VALUE),
]  # fmt: skip


@pytest.mark.parametrize(("code", "message"), ECHOES)
def test_message_never_contains_an_echoed_secret_value(code: int, message: str) -> None:
    causes = [cause("FieldValueInvalid", f'Invalid value: "{VALUE}"', "data[key]"), cause(VALUE, VALUE, VALUE)]
    for body in (status(message), status(message, causes=causes), message.encode()):
        found = problem(SECRET, code, body)
        assert VALUE not in str(found)
        assert VALUE not in repr(found)
        assert str(found).startswith("Secret team/login: ")


@given(st.sampled_from([400, 403, 404, 409, 410, 413, 415, 422, 429, 500, 503]), st.text(max_size=60), st.text(max_size=60))
def test_secret_value_is_hidden_in_any_surrounding_text(code: int, before: str, after: str) -> None:
    assert "hunter2!" not in str(problem(SECRET, code, status(f"{before}hunter2!{after}")))


@pytest.mark.parametrize(
    ("code", "body", "words"),
    [
        (403, status(f'{RBAC} in the namespace "team"'), 'User "system:serviceaccount:a:b" cannot patch'),
        (403, status(RBAC), "cannot patch resource"),
        (403, status(f"{ESCALATION}:\n{VALUE}"), 'user "u" is attempting to grant RBAC permissions'),
        (404, status('secrets "login" not found', kind="secrets"), "not found"),
        (404, status('namespaces "team" not found', kind="namespaces"), 'namespaces "team" not found'),
        (409, status('secrets "login" already exists'), "already exists"),
        (422, status("x", causes=[cause("FieldValueInvalid", 'Invalid value: "v"', "data[a b]")]), "is hidden"),
        (
            422,
            status("x", causes=[cause("FieldValueInvalid", 'Invalid value: "v"', "data[tls.crt]")]),
            "data[tls.crt]: FieldValueInvalid",
        ),
        (
            500,
            status(f"{SECRET_TYPED}.dat: field not declared in schema"),
            ".dat: field not",
        ),
        (
            500,
            status(f"{SECRET_TYPED}.data.a: expected string, got 1"),
            ".data.a: expected string: put quotes around a number or a boolean, or around the expression that renders it",
        ),
        (422, status(POLICY), "denied by the ValidatingAdmissionPolicy no-debug"),
        (400, status(WEBHOOK), "denied by the admission webhook images.example.org"),
        (
            409,
            status("x", causes=[cause("FieldManagerConflict", 'conflict with "eso"', ".data.key")]),
            ".data.key is owned by eso",
        ),
    ],
)
def test_message_for_a_secret_keeps_names_fields_and_causes(code: int, body: bytes, words: str) -> None:
    assert words in str(problem(SECRET, code, body))


@pytest.mark.parametrize(
    ("message", "remedy"),
    [
        pytest.param('Invalid value: {"kind":"Role"}: cannot change roleRef', True, id="the role of a binding"),
        pytest.param('Invalid value: {"Kind":"Role"}: field is immutable', True, id="the role of a binding in 1.37"),
        pytest.param(
            "Forbidden: updates to statefulset spec for fields other than 'replicas' and 'template' are forbidden",
            True,
            id="a StatefulSet",
        ),
        pytest.param(f'Invalid value: [{{"name":"{"a" * 700}"}}]: field is immutable', True, id="a StatefulSet in 1.37"),
        pytest.param("Forbidden: updates to provisioner are forbidden.", True, id="a StorageClass"),
        pytest.param("Invalid value: null: field is immutable", True, id="a StorageClass in 1.37"),
        pytest.param("Invalid value: 1: field is immutable", True, id="an immutable field"),
        pytest.param("Invalid value: 1: must be even", False, id="a field that may be changed"),
    ],
)
def test_error_for_an_immutable_field_says_to_recreate_the_object(message: str, remedy: bool) -> None:
    """Copyhold does not delete and recreate the object itself, because that is the user's decision."""
    found = problem(APPLY, 422, status("it is invalid", causes=[cause("FieldValueInvalid", message, "spec.x")]))
    assert isinstance(found, Invalid)
    assert str(found).endswith(ANEW) is remedy


def test_a_failed_webhook_is_named_for_a_secret_too() -> None:
    found = problem(SECRET, 500, status(f'Internal error occurred: failed calling webhook "hook.example.org": {VALUE}'))
    assert ("failed calling webhook hook.example.org" in str(found), VALUE in str(found)) == (True, False)


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("quantities must match the regular expression '^([+-]?[0-9.]+)'", "such as 500m"),
        ("unable to parse quantity's suffix", "such as 500m"),
        ("illegal base64 data at input byte 4", "not base64"),
        ('parsing time "hunter2" as "2006-01-02T15:04:05Z07:00"', "a time is malformed"),
        ("cannot read hunter2", "wrong format"),
    ],
)
def test_a_value_that_cannot_be_decoded_is_no_outage(fault: str, words: str) -> None:
    start = "failed to convert new object (team/login; /v1, Kind=Secret) to proper version"
    found = problem(SECRET, 500, status(f"{start}: unable to convert unstructured object to /v1, Kind=Secret: {fault}"))
    assert isinstance(found, Invalid)
    assert words in found.message
    assert "hunter2" not in found.message
