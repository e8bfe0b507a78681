"""Builds the AdmissionReview for a webhook, and interprets the response."""

import hashlib
from base64 import b64decode
from collections.abc import Mapping
from typing import Any

import orjson

from copyhold.apis.meta import Manifest
from copyhold.apis.values import value_class
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import Cause, ObjectName, StatusError
from copyhold.manager.apimachinery.policies.matching import Matched
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.apimachinery.policies.variables import in_version
from copyhold.manager.embedded.patch import jsonpatch
from copyhold.manager.embedded.webhooks.hook import Hook

API_VERSION = "admission.k8s.io/v1"
KIND = "AdmissionReview"
BAD_REQUEST = 400
_VOLATILE_METADATA = ("uid", "creationTimestamp", "managedFields")
"""Metadata that the server sets to new values each time that the request is handled."""


@value_class
class WebhookCall:
    """A pending webhook call. Equivalent calls have the same `digest`."""

    hook: Hook
    request: Manifest
    digest: str

    def body(self, uid: str) -> bytes:
        """Encode the AdmissionReview to send. `uid` identifies this call."""
        return orjson.dumps({"kind": KIND, "apiVersion": API_VERSION, "request": {"uid": uid, **self.request}})


@value_class
class CallResult:
    """The result of a call: the response, or the reason for the failure."""

    response: Manifest
    failure: str = ""


def call(hook: Hook, request: AdmissionRequest, matched: Matched) -> WebhookCall:
    """Build the call to a webhook for a request."""
    shown = request.shown(matched.resource, matched.kind)
    version = matched.kind.version
    objects = {"object": in_version(request.object, request, version), "oldObject": in_version(request.old, request, version)}
    asked = {**shown, **objects}
    settled = {**asked, **{name: _without_volatile_metadata(each) for name, each in objects.items()}}
    text = orjson.dumps([hook.configuration, hook.name, hook.url, settled], option=orjson.OPT_SORT_KEYS)
    return WebhookCall(hook, asked, hashlib.sha256(text).hexdigest())


def _without_volatile_metadata(manifest: Manifest | None) -> Manifest | None:
    if manifest is None:
        return None
    metadata = {key: value for key, value in manifest["metadata"].items() if key not in _VOLATILE_METADATA}
    return {**manifest, "metadata": metadata}


def read(body: bytes, uid: str, *, mutating: bool = False) -> CallResult:
    """Parse and validate the response of a webhook."""
    try:
        review = orjson.loads(body)
    except orjson.JSONDecodeError as error:
        return CallResult({}, f"failed to call webhook: {error}")
    response = review.get("response") if isinstance(review, dict) else None
    if not isinstance(response, dict):
        return CallResult({}, "received invalid webhook response: webhook response was absent")
    if response.get("uid") != uid:
        why = f"expected response.uid={quote(uid)}, got {quote(str(response.get('uid') or ''))}"
        return CallResult({}, f"received invalid webhook response: {why}")
    wanted, given = _kind(API_VERSION, KIND), _kind(review.get("apiVersion") or "", review.get("kind") or "")
    if given != wanted:
        return CallResult({}, f"received invalid webhook response: expected webhook response of {wanted}, got {given}")
    wrong = _patch_error(response, mutating=mutating)
    return CallResult({}, f"received invalid webhook response: {wrong}") if wrong else CallResult(response)


def _patch_error(response: Manifest, *, mutating: bool) -> str:
    """Return an error message if the patch in a response is invalid or not allowed, or ""."""
    given = [field for field in ("patch", "patchType") if response.get(field)]
    if not mutating:
        return f"validating webhook may not return response.{given[0]}" if given else ""
    if len(given) == 1:
        missing = "patchType" if given == ["patch"] else "patch"
        return f"webhook returned response.{given[0]} but not response.{missing}"
    if given and response["patchType"] != "JSONPatch":
        return f"webhook returned invalid response.patchType of {quote(str(response['patchType']))}"
    return ""


def changed(outcome: CallResult, shown: Manifest) -> Manifest:
    """Apply a webhook's patch to the object that it received. Raises StatusError if the patch cannot be applied."""
    if not outcome.response.get("patch"):
        return shown
    try:
        made = jsonpatch.json_patch(shown, orjson.loads(b64decode(outcome.response["patch"])))
    except (ValueError, StatusError) as error:
        raise StatusError(500, "InternalError", f"Internal error occurred: {error}", ObjectName("", "")) from error
    if not isinstance(made, dict) or not isinstance(made.get("metadata"), dict):
        raise StatusError(
            500, "InternalError", "Internal error occurred: the patch of a webhook left no object", ObjectName("", "")
        )
    return made


def judge(hook: Hook, outcome: CallResult) -> list[str]:
    """Return a webhook's warnings. Raises StatusError if it denied the request, or if it failed and its failurePolicy is Fail."""
    if outcome.failure:
        if hook.lenient:
            return []
        why = f"failed calling webhook {quote(hook.name)}: {outcome.failure}"
        raise StatusError(
            500, "InternalError", f"Internal error occurred: {why}", ObjectName("", ""), [_MessageOnlyCause("", why)]
        )
    if not outcome.response.get("allowed"):
        raise _denial_error(hook, outcome.response.get("status") or {})
    return [str(warning) for warning in outcome.response.get("warnings") or ()]


class _MessageOnlyCause(Cause):
    """A cause that has only a message."""

    def manifest(self) -> Manifest:
        return {"message": self.message}


class _Denial(StatusError):
    """A webhook's denial. The client receives the webhook's status, with a prefix added to the message."""

    def __init__(self, message: str, status: Mapping[str, Any]) -> None:
        super().__init__(max(status.get("code") or 0, BAD_REQUEST), status.get("reason") or "", message)
        self._status = status

    def manifest(self) -> Manifest:
        plain = super().manifest()
        code = plain.pop("code")
        details = {"details": self._status["details"]} if self._status.get("details") else {}
        return plain | details | {"code": code}


def _denial_error(hook: Hook, status: Mapping[str, Any]) -> StatusError:
    said = f"admission webhook {quote(hook.name)} denied the request"
    why = status.get("message") or status.get("reason")
    return _Denial(f"{said}: {why}" if why else f"{said} without explanation", status)


def _kind(api_version: str, kind: str) -> str:
    group, slash, version = api_version.partition("/")
    return f"{group}/{version}, Kind={kind}" if slash else f"/{group}, Kind={kind}"
