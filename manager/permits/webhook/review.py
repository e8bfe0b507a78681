"""Handles the AdmissionReviews for permits and permit templates. Any of these requests can be denied. Otherwise:

- CREATE of a permit: `spec.requester` is set to the user that the API server authenticated, and is signed. The user's permission
  to request must not come from a permit or another offer (`request.requester`). A dry run with the annotation
  `copyhold.dev/list-templates` returns the templates that the user can request instead.
- UPDATE of a permit's annotation `copyhold.dev/transition`: the request is authorized and signed (`lifecycle.annotation`).
- UPDATE of a permit's status: the status becomes the result of `lifecycle.user_steps.apply_request`. Only the fields that
  `status.status_patch` reads are taken from the submitted status.
- CREATE or UPDATE of a template: the response may carry warnings.

A new and an ended permit get a warning for each other permit that grants the same access. A dry run signs nothing.
The server must deny a request whose handler raises. The controller's own status writes (with the permit's UID in the extra
`copyhold.dev/parent`) bypass the webhook, and are allowed if they do arrive.
"""

import asyncio
import base64
import json
from collections.abc import Callable
from datetime import datetime
from functools import partial
from typing import Any

from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.copyhold.resourcepermit import KIND, LIST_TEMPLATES, TRANSITION, TemplateReference
from copyhold.apis.meta import GROUP, PARENT_EXTRA, Manifest
from copyhold.apis.problems import Invalid, Problem, Unavailable
from copyhold.manager.admission.specs import needs_check, unchecked
from copyhold.manager.permits.validation.offers import offers
from copyhold.manager.permits.validation.permit import check_creation, spec_of
from copyhold.manager.permits.validation.template import KINDS, Check, TemplateOf, judge, present_spec, warnings
from copyhold.manager.permits.webhook.lookups import Lookups
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.lifecycle import annotation
from copyhold.policy.permits.lifecycle.user_steps import apply_request
from copyhold.policy.permits.request import restore
from copyhold.policy.permits.request.extension import start_of
from copyhold.policy.permits.request.overlap import overlap_warnings
from copyhold.policy.permits.status.actors import actor_of
from copyhold.policy.permits.status.errors import Refused
from copyhold.policy.permits.status.trail import Sign, append, seal_text
from copyhold.policy.permits.status.transition import StatusChange
from copyhold.policy.platforms import NO_PRESET, Preset

REASONS = {400: "BadRequest", 403: "Forbidden", 409: "Conflict", 422: "Invalid"}
"""The API server's `reason` for each status code of a denial."""

OVERLAP_SECONDS = 2.0
"""How long a request waits for the warnings about other permits."""

_MAX_MESSAGE_LENGTH = 4096  # the maximum length of a message to the client


class PermitAdmission:
    """Allows or denies admission requests. It changes objects only through the patches in its responses."""

    def __init__(
        self,
        template_of: TemplateOf,
        check: Check,
        sign: Sign,
        now: Callable[[], datetime],
        lookups: Lookups | None = None,
        platform: Preset = NO_PRESET,
    ) -> None:
        """`check` is `Renderer.check`. `now` returns the API server's time in UTC."""
        self._template_of = template_of
        self._check = check
        self._sign = sign
        self._now = now
        self._optional_lookups = lookups
        self._platform = platform

    @property
    def _lookups(self) -> Lookups:
        if self._optional_lookups is None:
            raise Refused(400, "this webhook was built without `lookups`: remove spec.extends and Copyhold's annotations")
        return self._optional_lookups

    async def review(self, request: Manifest) -> Manifest:
        """The response to a request about a permit. Raises the errors of reading its template."""
        if _is_from_controller(request):
            return _allow(request)
        try:
            match request.get("operation"), _resource(request):
                case "CREATE", (KIND.group, KIND.plural, ""):
                    listing = LIST_TEMPLATES in (request["object"]["metadata"].get("annotations") or {})
                    return await (self._offers(request) if listing else self._create(request))
                case "UPDATE", (KIND.group, KIND.plural, ""):
                    return await self._annotate(request)
                case "UPDATE", (KIND.group, KIND.plural, "status"):
                    return await self._transition(request)
            raise _unhandled_error(request)
        except Refused as refused:
            return _deny(request, refused)

    async def template(self, request: Manifest) -> Manifest:
        """The response to a request about a template of either kind."""
        template = request.get("object") or {}
        try:
            if request.get("operation") not in ("CREATE", "UPDATE") or _resource(request) not in _TEMPLATES:
                raise _unhandled_error(request)
            if not needs_check(request):
                return _allow(request)
            await judge(template, self._check)
        except Invalid as problem:
            return _deny(request, Refused(422, str(problem)))
        except Unavailable as problem:
            return _allow(request) | unchecked(problem)
        except Refused as refused:
            return _deny(request, refused)
        return _allow(request, said=warnings(template))

    async def _create(self, request: Manifest) -> Manifest:
        sent = request["object"]
        requester = actor_of(request.get("userInfo") or {}, self._platform)
        spec = sent.get("spec")
        permit = sent | {
            "metadata": sent["metadata"] | {"namespace": request["namespace"]},
            "spec": (spec if isinstance(spec, dict) else {}) | {"requester": requester},
        }
        asked, copy = spec_of(permit), restore.arrives_as_copy(sent)
        patch: Manifest = {}
        external = False
        if not copy:  # a copy is admitted unchecked, so that a restore succeeds; the controller ends it at once
            if asked.extends is not None:
                start = start_of(permit, await self._lookups.permit(request["namespace"], asked.extends), self._now())
                permit["spec"]["startTime"] = patch["/spec/startTime"] = start
            template = await self._template(asked.template, request["namespace"])
            # Validation evaluates CEL that users wrote and that may be slow, so it runs in a thread.
            await asyncio.to_thread(check_creation, permit, template, self._now())
            external = self._optional_lookups is not None and await self._optional_lookups.is_external(
                permit, request["userInfo"]
            )
        if not request.get("dryRun"):
            flags = {"restored": copy, "external": external}
            seal: Manifest = {"time": format_time(self._now())} | {name: True for name, value in flags.items() if value}
            requester["seal"] = seal
            seal["key"], seal["signature"] = self._sign(seal_text(permit))
        return _allow(
            request,
            patch | {"/spec/requester": requester},
            said=[restore.MESSAGE] if copy else await self._overlap_warnings(permit),
        )

    async def _offers(self, request: Manifest) -> Manifest:
        """List the usable templates. RBAC cannot let a user of one namespace read only the global templates that select it."""
        if not request.get("dryRun"):
            raise Refused(422, f"metadata.annotations[{LIST_TEMPLATES}] is valid only in a dry run: remove it")
        spec_of(request["object"])
        namespace, user = request["namespace"], request.get("userInfo") or {}
        found = await asyncio.to_thread(offers, await self._lookups.templates(namespace), namespace)
        found = await self._lookups.requestable(
            found, {"metadata": {"namespace": namespace}}, actor_of(user, self._platform), user
        )
        return _allow(request, {"/spec/params": {"templates": found}})

    async def _annotate(self, request: Manifest) -> Manifest:
        permit, value = request["oldObject"], annotation.value_of(request["object"])
        if value == annotation.value_of(permit):
            return _allow(request)
        actor, now = actor_of(request.get("userInfo") or {}, self._platform), self._now()
        patch = None if value is None else annotation.parse(value, permit)
        if (patch is None or patch["phase"] != Phase.EXPIRED) and await self._is_pending(permit, now):
            raise Refused(409, f"metadata.annotations[{TRANSITION}] has a request that is still pending: try again in a moment")
        if patch is None:
            return _allow(request)
        may_review = await self._lookups.may_review(request["userInfo"], request["namespace"], permit["spec"]["template"]["name"])
        annotation.authorize(permit, patch, actor, may_review=may_review)
        change = await self._apply(permit, patch, actor, now)
        if change.step is None:
            raise Refused(422, f"metadata.annotations[{TRANSITION}]: {change.warning}: remove the annotation")
        value = annotation.signed(permit, patch, actor, now, None if request.get("dryRun") else self._sign)
        path = f"/metadata/annotations/{TRANSITION.replace('/', '~1')}"
        return _allow(request, {path: value}, said=await self._warnings(permit, change))

    async def _is_pending(self, permit: Manifest, now: datetime) -> bool:
        """Whether the controller will perform the request in the annotation. An edit of the template can prevent that."""
        request = annotation.pending(permit)
        if request is None:
            return False
        try:
            await self._apply(permit, request.get("status"), request.get("actor") or {}, now)
        except Refused:
            return False
        return True

    async def _apply(self, permit: Manifest, wanted: Any, actor: Manifest, now: datetime) -> StatusChange:
        """Only an approval reads the template: ending a permit must not depend on it."""
        approves = isinstance(wanted, dict) and wanted.get("phase") == Phase.APPROVED
        present = await present_spec(self._template_of, permit) if approves else None
        return await asyncio.to_thread(apply_request, permit, wanted, actor, now, present)

    async def _warnings(self, permit: Manifest, change: StatusChange) -> list[str]:
        if change.step is not None and change.step.type == Phase.EXPIRED:
            return await self._overlap_warnings(permit | {"status": change.status})
        return [change.warning] if change.warning else []

    async def _overlap_warnings(self, permit: Manifest) -> list[str]:
        """The warnings about permits that grant the same access. A failure must not keep a user from ending a permit."""
        if self._optional_lookups is None:
            return []
        try:
            async with asyncio.timeout(OVERLAP_SECONDS):
                others = await self._optional_lookups.permits(permit["metadata"]["namespace"])
                return await asyncio.to_thread(overlap_warnings, permit, others, self._now())
        except TimeoutError, Problem, LookupError, TypeError, ValueError:  # the last three: a damaged status
            return ["could not check whether another permit grants the same access: run `copyhold permit list`"]

    async def _template(self, reference: TemplateReference, namespace: str) -> Manifest:
        """The template that a permit names: of its own namespace, or a global one."""
        kind = KINDS[reference.kind]
        home = namespace if kind.namespaced else ""
        template = await self._template_of(kind.kind, home, reference.name)
        if template is None:
            place = f" in namespace {home}" if home else ""
            raise Refused(422, f"spec.template: template {reference.name} not found: there is no such {kind.kind}{place}")
        return template | {"kind": kind.kind}

    async def _transition(self, request: Manifest) -> Manifest:
        permit, wanted = request["oldObject"], request["object"].get("status")
        actor, now = actor_of(request.get("userInfo") or {}, self._platform), self._now()
        change = await self._apply(permit, wanted, actor, now)
        status = change.status  # also without a transition, because values that are equal in Python may differ in JSON
        if change.step is not None:
            is_open = wanted["phase"] == Phase.APPROVED and status["request"]["approvals"].get("approvers") is None
            if is_open and self._optional_lookups is not None:  # a reviewer whom `approvers` names needs no binding of their own
                await self._optional_lookups.check_approver(permit, actor, request["userInfo"])
            sign = None if request.get("dryRun") else self._sign
            written = partial(append, status, permit["metadata"]["uid"], change.step, now, sign)
            status = await asyncio.to_thread(written)
        return _allow(request, {"/status": status}, said=await self._warnings(permit, change))


_TEMPLATES = {(kind.group, kind.plural, "") for kind in KINDS.values()}


def _is_from_controller(request: Manifest) -> bool:
    """Whether the request has this permit's UID in the `extra` that only the controller may send.

    The controller's requests for other parents have the UIDs of those parents, and count as requests of their authors.
    """
    permit = (request.get("oldObject") or {}).get("metadata") or {}
    extra = (request.get("userInfo") or {}).get("extra") or {}
    return bool(permit.get("uid")) and permit["uid"] in (extra.get(PARENT_EXTRA) or ())


def _resource(request: Manifest) -> tuple[str, str, str]:
    resource = request.get("resource") or {}
    return resource.get("group") or "", resource.get("resource") or "", request.get("subResource") or ""


def _unhandled_error(request: Manifest) -> Refused:
    group, plural, subresource = _resource(request)
    what = f"{request.get('operation')} of {'/'.join(filter(None, (plural, subresource)))}.{group}"
    return Refused(
        400, f"{what} is not handled by this webhook: apply the webhook configurations of {GROUP} as they were installed"
    )


def _allow(request: Manifest, values: Manifest | None = None, *, said: list[str] | None = None) -> Manifest:
    """Allow the request, and set `values` by their paths. JSON Patch's `add` replaces an existing value."""
    response: Manifest = {"uid": request.get("uid", ""), "allowed": True}
    if values:
        patch = json.dumps([{"op": "add", "path": path, "value": value} for path, value in values.items()]).encode()
        response |= {"patchType": "JSONPatch", "patch": base64.b64encode(patch).decode()}
    return response | ({"warnings": said} if said else {})


def _deny(request: Manifest, refused: Refused) -> Manifest:
    message = (
        refused.message if len(refused.message) <= _MAX_MESSAGE_LENGTH else refused.message[: _MAX_MESSAGE_LENGTH - 4] + " ..."
    )
    status = {"code": refused.code, "reason": REASONS[refused.code], "message": message}
    return {"uid": request.get("uid", ""), "allowed": False, "status": status}
