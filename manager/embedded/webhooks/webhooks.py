"""Runs all stored webhooks that match a write."""

from collections.abc import Iterator, Mapping, Sequence
from contextvars import ContextVar
from dataclasses import replace

from copyhold.apis.meta import Manifest
from copyhold.manager.apimachinery.meta.causes import quote
from copyhold.manager.apimachinery.meta.status import ObjectName, bad_request, forbidden, not_found
from copyhold.manager.apimachinery.policies.expression import NoResult
from copyhold.manager.apimachinery.policies.matching import Labels, labels
from copyhold.manager.apimachinery.policies.request import AdmissionRequest
from copyhold.manager.apimachinery.policies.variables import questions, values
from copyhold.manager.embedded.auth.objects import Objects
from copyhold.manager.embedded.auth.rbac import RbacAuthorizer
from copyhold.manager.embedded.policies import policies
from copyhold.manager.embedded.storage.store import StoreKey
from copyhold.manager.embedded.webhooks.hook import Hook
from copyhold.manager.embedded.webhooks.review import CallResult, WebhookCall, call, changed, judge

CONFIGURATIONS = "validatingwebhookconfigurations.admissionregistration.k8s.io"
MUTATING = "mutatingwebhookconfigurations.admissionregistration.k8s.io"
EXEMPT = policies.EXEMPT | {(policies.GROUP, f"{sort}WebhookConfiguration") for sort in ("Validating", "Mutating")}
"""Kinds that are never sent to webhooks. Policies, in contrast, do apply to webhook configurations."""

OUTCOMES: ContextVar[Mapping[str, CallResult] | None] = ContextVar("outcomes", default=None)
"""The results so far, by the digest of the call. None disables webhooks, for example for writes by controllers."""


class Unanswered(Exception):
    """These webhook calls must be made before the request can be handled."""

    def __init__(self, calls: Sequence[WebhookCall]) -> None:
        super().__init__(f"{len(calls)} webhooks have to be asked")
        self.calls = tuple(calls)


class Webhooks:
    """The active webhooks, sorted by the name of their configuration. If there are none, they add no cost."""

    def __init__(self, objects: Objects, authorizer: RbacAuthorizer) -> None:
        self._objects = objects
        self._authorizer = authorizer
        self._stamps = (-1, -1)
        self._hooks: tuple[Hook, ...] = ()
        self._mutating: tuple[Hook, ...] = ()

    @property
    def present(self) -> bool:
        """True if any webhook is configured. Otherwise a request can be handled in one step."""
        stamps = self._objects.touched(CONFIGURATIONS), self._objects.touched(MUTATING)
        if stamps != self._stamps:
            self._hooks = tuple(self._read(CONFIGURATIONS))
            self._mutating = tuple(self._read(MUTATING))
            self._stamps = stamps
        return bool(self._hooks or self._mutating)

    def mutate(self, request: AdmissionRequest) -> tuple[Manifest | None, list[str]]:
        """Apply all matching mutating webhooks. Return the resulting object and their warnings.

        Raises StatusError if one denies the request or fails, and Unanswered if the next one has not been called yet.
        """
        outcomes = OUTCOMES.get()
        if not self.present or outcomes is None or request.object is None or (request.kind.group, request.kind.kind) in EXEMPT:
            return request.object, []
        warnings: list[str] = []
        left: list[tuple[Hook, Manifest | None]] = []
        for hook in self._mutating:
            request, said = self._apply_webhook(hook, request, outcomes)
            warnings += said
            left.append((hook, request.object))
        for hook, after in left:
            if hook.again and request.object != after:
                request, said = self._apply_webhook(hook, request, outcomes)
                warnings += said
        return request.object, warnings

    def _apply_webhook(
        self, hook: Hook, request: AdmissionRequest, outcomes: Mapping[str, CallResult]
    ) -> tuple[AdmissionRequest, list[str]]:
        calls = list(self._calls((hook,), request))
        if not calls or request.object is None:
            return request, []
        outcome = outcomes.get(calls[0].digest)
        if outcome is None:
            raise Unanswered(calls)
        warnings = judge(hook, outcome)
        made = changed(outcome, calls[0].request["object"])
        return replace(request, object=made | {"apiVersion": request.object["apiVersion"]}), warnings

    def admit(self, request: AdmissionRequest) -> list[str]:
        """Return the warnings of all matching validating webhooks.

        Raises StatusError if one denies the request or fails, and Unanswered if some have not been called yet.
        """
        outcomes = OUTCOMES.get()
        if not self.present or outcomes is None or (request.kind.group, request.kind.kind) in EXEMPT:
            return []
        calls = list(self._calls(self._hooks, request))
        open_calls = [each for each in calls if each.digest not in outcomes]
        if open_calls:
            raise Unanswered(open_calls)
        return [warning for each in calls for warning in judge(each.hook, outcomes[each.digest])]

    def _read(self, configurations: str) -> Iterator[Hook]:
        for configuration in self._objects.manifests(configurations):
            for webhook in configuration.get("webhooks") or ():
                yield Hook.of(webhook, configuration["metadata"]["name"], mutating=configurations == MUTATING)

    def _calls(self, hooks: Sequence[Hook], request: AdmissionRequest) -> Iterator[WebhookCall]:
        for hook in hooks:
            matched = hook.match(request, self._labels)
            if matched is None:
                continue
            known = {**values(request, matched, None, None), **questions(request, self._authorizer)}
            try:
                concerned = hook.concerned(known)
            except NoResult as error:
                if hook.lenient:
                    continue
                raise forbidden(request.about, str(error)) from error
            if not concerned:
                continue
            if request.dry_run and not hook.dry_runs:
                raise bad_request(f"admission webhook {quote(hook.name)} does not support dry run")
            yield call(hook, request, matched)

    def _labels(self, namespace: str) -> Labels:
        found = self._objects.read(StoreKey("namespaces", "", namespace))
        if found is None:
            raise not_found(ObjectName("", "namespaces", namespace))
        return labels(found)
