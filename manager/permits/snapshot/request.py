"""A parsed permit and its template: the requester, the parameters, the ServiceAccount and the variables for rendering."""

from datetime import datetime

from copyhold.apis.copyhold.globalresourcepermittemplate import GlobalResourcePermitTemplateSpec
from copyhold.apis.copyhold.resourcepermit import KIND, ResourcePermitSpec
from copyhold.apis.copyhold.resourcepermittemplate import ResourcePermitTemplateSpec
from copyhold.apis.intent import Group, Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Manifest
from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.permits.validation.params import validate
from copyhold.manager.permits.validation.template import KINDS
from copyhold.policy.account import Accounts, resolve_account
from copyhold.policy.kube.timestamps import format_time
from copyhold.policy.permits.templates.durations import default_duration, longest_duration
from copyhold.policy.plan.decision import Owner


@value_class
class PermitRequest:
    """A permit and its template, parsed; `params` has the defaults of the template's schema."""

    template: Manifest
    permit: Manifest
    spec: ResourcePermitTemplateSpec | GlobalResourcePermitTemplateSpec
    asked: ResourcePermitSpec
    params: Manifest
    first_name: str = ""  # the `request.name` that a follow-up keeps

    @classmethod
    def of(cls, template: Manifest, permit: Manifest) -> PermitRequest:
        """Parse a permit and its template, and validate the parameters.

        Raises Invalid with the object, the field and a remedy.
        """
        spec = KINDS[template["kind"]].parse(template).spec
        asked: ResourcePermitSpec = KIND.parse(permit).spec
        return cls(template, permit, spec, asked, validate(spec.param_schema, asked.params))

    @property
    def local(self) -> bool:
        """Whether the template is namespaced, and therefore limited to the permit's namespace."""
        return isinstance(self.spec, ResourcePermitTemplateSpec)

    @property
    def parent(self) -> Parent:
        """The permit as a parent of targets."""
        return Parent(KIND, self.permit)

    @property
    def namespace(self) -> str:
        """The namespace of the permit."""
        return self.parent.namespace

    @property
    def groups(self) -> tuple[Group, ...]:
        """The groups of the template, in order."""
        return tuple(group.lower(position) for position, group in enumerate(self.spec.resources))

    def actor(self, identity: Identity) -> Actor:
        """The actor for requests that are sent as this ServiceAccount on behalf of the permit."""
        return Actor(identity, self.parent.uid)

    @property
    def variables(self) -> Manifest:
        """The variables that all templates of the permit can use: `params`, `request` and `parent`.

        `parent` only identifies the permit. The requester writes its spec, labels and annotations, so templates get the
        requester's input only through `params` and `request`, which are marked as untrusted.
        """
        metadata = self.permit["metadata"]
        requester = self.asked.requester
        shown = {key: metadata[key] for key in ("name", "namespace", "uid", "creationTimestamp") if key in metadata}
        return {
            "params": self.params,
            "request": {
                "name": self.first_name or self.parent.name,
                "namespace": self.namespace,
                "username": requester.name if requester else "",
                "groups": list(requester.groups) if requester else [],
                "timestamp": metadata.get("creationTimestamp", ""),
                "reason": self.asked.reason or "",
            },
            "parent": {"apiVersion": KIND.api_version, "kind": KIND.kind, "metadata": shown},
        }

    def account(self, accounts: Accounts) -> Identity:
        """The template's ServiceAccount, or the default one. Raises Blocked if it must not be impersonated."""
        return resolve_account(self._named_account(), self.namespace if self.local else "", accounts, self.account_field)

    @property
    def account_field(self) -> str:
        """The field that names the ServiceAccount, for use in messages."""
        return f"spec.impersonation of {KINDS[self.template['kind']].title(self.template)}"

    def _named_account(self) -> Identity | None:
        if isinstance(self.spec, ResourcePermitTemplateSpec):
            return None if self.spec.impersonation is None else Identity(self.namespace, self.spec.impersonation.name)
        named = self.spec.impersonation
        return None if named is None else Identity(named.namespace, named.name)

    def owner(self, identity: Identity) -> Owner:
        """The permit as the owner of its targets."""
        return Owner(self.parent.manager, self.parent.uid, f"{identity.namespace}/{identity.name}")

    @property
    def terms(self) -> Manifest:
        """The fields of the snapshot that come from the template and the spec: template, approvals, durations and start time."""
        metadata, spec = self.template["metadata"], self.spec
        found = {
            "template": {
                "kind": self.template["kind"],
                "name": metadata["name"],
                "uid": metadata["uid"],
                "generation": metadata["generation"],
            },
            "approvals": spec.approvals.model_dump(mode="json", by_alias=True, exclude_none=True),
            "duration": self.asked.duration or default_duration(self.template["spec"]),
            "maxDuration": longest_duration(self.template["spec"]),
            "keepFor": spec.keep_for,
            "startTime": None if self.asked.start_time is None else _utc(self.asked.start_time),
            "extends": self.asked.extends,
        }
        return {key: value for key, value in found.items() if value is not None}


def _utc(text: str) -> str:
    try:
        return format_time(datetime.fromisoformat(text))
    except ValueError as error:
        raise Invalid(Reason.INVALID, "spec.startTime: is not a time: write it as 2026-01-31T08:00:00Z") from error
