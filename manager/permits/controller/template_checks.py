"""Polls what no watch reports about a Ready permit template: permissions, the use of quotas, and the schemas of its targets.

The checks have their own queue, so that the requests for one tenant's templates do not delay the status of other templates.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from math import inf
from time import monotonic

import structlog

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, split_api_version
from copyhold.apis.problems import Blocked, Problem
from copyhold.apis.reasons import Reason
from copyhold.manager.apimachinery.crd.structural import from_crd_version
from copyhold.manager.apimachinery.kinds import openapi
from copyhold.manager.apimachinery.meta.schema import Schema, atomic_fields
from copyhold.manager.common.pacing import paced
from copyhold.manager.controller.cache import Cache
from copyhold.manager.controller.queue import Queue
from copyhold.manager.controller.status_loop import StatusLoop
from copyhold.manager.dryrun.template_outline import outlined
from copyhold.manager.election.elector import Elector
from copyhold.manager.kube.interfaces import Cluster
from copyhold.manager.kube.permissions import is_allowed, review_status
from copyhold.manager.kube.resources import CRDS, QUOTAS, RBAC_RESOURCES
from copyhold.manager.permits.controller.runner_access import RunnerAccess
from copyhold.manager.permits.controller.runners import Runners
from copyhold.manager.permits.validation.template import GLOBAL, KINDS, selects
from copyhold.policy.fairness import tenant_at
from copyhold.policy.permits.status.fields import UNDECIDED
from copyhold.policy.permits.templates.warnings import (
    WARNINGS,
    atomic_warning,
    identity_of,
    is_unprotected_merge,
    job_shortage,
    plain_targets,
    prune_role_warning,
    quota_warning,
    review_permissions,
    reviewer_warning,
    revocation_verbs,
)
from copyhold.policy.rbac.generated import role_name
from copyhold.policy.rbac.root_binding import lists_prune_role

log = structlog.get_logger("copyhold")

PERIOD = 60.0
"""Seconds between two checks of a template."""

BINDING_DELAY = 2.0
"""Seconds between a change of RBAC and the check of the approvers. One check covers all changes in that time."""

MAX_NAMESPACES = 20
"""In how many namespaces an approver without a cluster-wide role is checked. Those with a waiting request come first."""


class TemplateChecks(StatusLoop[str]):
    """The warnings of each template, by UID. `report` queues a template whose warnings have changed.

    The entry `Forbidden` is more than a warning: the runner may not write the targets, so the template is not Ready.
    """

    def __init__(
        self,
        cluster: Cluster,
        cache: Cache,
        elector: Elector,
        now: Callable[[], datetime],
        runners: Runners,
        report: Callable[[str], None],
    ) -> None:
        super().__init__(cluster, cache, elector, now)
        self._runners, self._report = runners, report
        self._queue = Queue(tenant=self._tenant)
        self._access: dict[str, RunnerAccess] = {}
        self._search_due: dict[str, float] = {}  # when all namespaces may be searched for the runner's permissions
        self._uids: dict[Key, str] = {}
        self._templates: dict[str, Manifest] = {}  # the last valid version
        self._warnings: dict[str, dict[str, str]] = {}
        self._awaiting: dict[str, set[str]] = {}  # by namespace, the templates whose approvers may lack a role; "" has all
        self._awaited: dict[str, Sequence[str]] = {}  # the inverse
        self._shortages: dict[str, str] = {}
        self._shortages_expire = -inf

    def track(self, template: Manifest) -> Mapping[str, str]:
        """Check a valid template from now on. Returns its warnings by type: until the first result, those in its status."""
        uid = template["metadata"]["uid"]
        if self._templates.get(uid, {}).get("spec") != template["spec"]:
            self._templates[uid], self._access[uid], self._uids[Ref.of(template).key] = template, RunnerAccess(template), uid
            self._search_due[uid] = monotonic() + PERIOD / 2  # a tool may apply the roles after the template
            self._warnings.get(uid, {}).pop(Reason.FORBIDDEN, None)
            self.changed(uid)
        status = template.get("status") or {}
        is_current = status.get("observedGeneration") == template["metadata"].get("generation")
        kept = (*WARNINGS, Reason.FORBIDDEN) if is_current else WARNINGS
        stored = {each["type"]: each["message"] for each in status.get("conditions") or () if each["type"] in kept}
        return self._warnings.setdefault(uid, stored)

    def role_changed(self, role: Key, template: Key | None) -> None:
        """Check the templates whose runner or approvers lack permissions that this role or binding may grant.

        `template` is the one for which it was generated.
        """
        if template is None:
            for uid in self._awaiting.get(role.namespace, ()):
                self.later(uid, BINDING_DELAY)
        elif Reason.FORBIDDEN in self._warnings.get(uid := self._uids.get(template, ""), ()):
            self._access[uid].likely = role.namespace or self._access[uid].likely
            self.changed(uid)

    def untrack(self, uid: str) -> None:
        """Stop checking a template."""
        if (template := self._templates.pop(uid, None)) and self._uids.get(key := Ref.of(template).key) == uid:
            del self._uids[key]
        for known in (self._warnings, self._access, self._search_due):
            known.pop(uid, None)
        self._await_bindings(uid, ())

    def _await_bindings(self, uid: str, namespaces: Sequence[str]) -> None:
        for namespace in self._awaited.pop(uid, ()):
            self._awaiting[namespace].remove(uid)
            if not self._awaiting[namespace]:
                del self._awaiting[namespace]
        if namespaces and uid in self._templates:
            self._awaited[uid] = namespaces
            for namespace in namespaces:
                self._awaiting.setdefault(namespace, set()).add(uid)

    def _tenant(self, uid: str) -> str:
        namespace = self._templates[uid]["metadata"].get("namespace", "") if uid in self._templates else ""
        return tenant_at(namespace, self._cache.tenancy)

    def _get(self, key: str) -> Manifest | None:
        return self._templates.get(key) if self._elector.holds(key) else None

    def _forget(self, key: str) -> None:
        self.untrack(key)

    async def _settle(self, key: str, manifest: Manifest) -> None:
        self.later(key, PERIOD)
        try:
            await self._runners.recheck(key, older_than=PERIOD / 2)
            await self._check_access(key)
            self._store(key, Reason.REVIEWER_ROLE_MISSING, await self._check_approvers(manifest))
            self._store(key, Reason.JOB_QUOTA_LOW, await self._check_quotas(manifest))
            self._store(key, Reason.PRUNE_ROLE_MISSING, await self._check_revocation(manifest))
            self._store(key, Reason.ATOMIC_FIELD_UNPROTECTED, await self._check_protection(manifest))
        except Problem as problem:
            log.warning("template not checked", template=KINDS[manifest["kind"]].title(manifest), message=str(problem))

    def _store(self, uid: str, reason: Reason, message: str) -> None:
        warnings = self._warnings.get(uid)
        if warnings is not None and warnings.get(reason, "") != message:
            self._warnings[uid] = {type_: text for type_, text in (warnings | {reason: message}).items() if text}
            self._report(uid)

    async def _check_access(self, uid: str) -> None:
        """Tenants can forge roles, so a check between two periods tries one namespace, and can only end a denial."""
        if (access := self._access.get(uid)) is None:
            return
        is_due = monotonic() >= self._search_due[uid]
        if is_due:
            self._search_due[uid] = monotonic() + PERIOD / 2
        elif Reason.FORBIDDEN not in self._warnings[uid]:
            return
        runner, namespaces = self._runners.runner_of(access.template), await self._namespaces(access.template)
        denial = await access.denial(self._cluster, runner, namespaces if is_due else access.ordered(namespaces)[:1])
        if self._access.get(uid) is access and (is_due or not denial):
            self._store(uid, Reason.FORBIDDEN, denial)

    async def _check_approvers(self, template: Manifest) -> str:
        uid, approvals = template["metadata"]["uid"], template["spec"].get("approvals") or {}
        if approvals.get("auto") or not approvals.get("approvers"):
            self._await_bindings(uid, ())
            return ""
        permits = self._cache.permits(template["kind"], template["metadata"]["name"])
        waiting = {permit.namespace for permit in permits if permit.status.get("phase") in UNDECIDED}
        namespaces = sorted(await self._namespaces(template), key=lambda name: (name not in waiting, name))[:MAX_NAMESPACES]
        self._await_bindings(uid, ["", *namespaces])  # first, because a binding may arrive during the reviews
        found = [
            (approver, await self._first_without_role(template, approver, namespaces)) for approver in approvals["approvers"]
        ]
        lacking = [(approver, namespace) for approver, namespace in found if namespace]
        if not lacking:
            self._await_bindings(uid, ())
        return reviewer_warning(template, lacking)

    async def _first_without_role(self, template: Manifest, approver: Manifest, namespaces: Sequence[str]) -> str:
        if len(namespaces) > 1 and await self._may_review(template, approver, ""):
            return ""
        for namespace in namespaces:
            if not await self._may_review(template, approver, namespace):
                return namespace
        return ""

    async def _may_review(self, template: Manifest, approver: Manifest, namespace: str) -> bool:
        for permission in review_permissions(template, namespace):
            status = await review_status(self._cluster, identity_of(approver) | {"resourceAttributes": permission})
            if status.get("allowed"):
                return True
        return False

    async def _check_quotas(self, template: Manifest) -> str:
        if not template["spec"].get("failSafe"):
            return ""
        if monotonic() >= self._shortages_expire:  # all templates share one list
            quotas = paced((await self._cluster.list(QUOTAS)).items)
            self._shortages = {quota["metadata"]["namespace"]: text async for quota in quotas if (text := job_shortage(quota))}
            self._shortages_expire = monotonic() + PERIOD / 2
        return quota_warning(template, await self._namespaces(template), self._shortages)

    async def _check_revocation(self, template: Manifest) -> str:
        """A local template does not restrict its tenant, and with `failSafe` Kubernetes ends the access."""
        if template["kind"] != GLOBAL or template["spec"].get("failSafe"):
            return ""
        subject = Parent(KINDS[GLOBAL], template)
        written = subject.kind.parse(template).spec.resources
        needed = revocation_verbs(outlined(group.lower(position)) for position, group in enumerate(written))
        lacking = {kind for api_version, kind, verb in needed if not await self._may_itself(api_version, kind, verb)}
        if not lacking:
            return ""
        root = await self._cluster.get(RBAC_RESOURCES["ClusterRoleBinding"], "", role_name(subject), metadata=True)
        if root is not None and lists_prune_role(root):
            return ""
        return prune_role_warning(subject.kind.argument(template), lacking)

    async def _may_itself(self, api_version: str, kind: str, verb: str) -> bool:
        try:
            resource = await self._cluster.resource(api_version, kind)
        except Blocked:  # its CRD is not installed yet
            return False
        return await is_allowed(self._cluster, {"verb": verb, "group": resource.group, "resource": resource.plural})

    async def _check_protection(self, template: Manifest) -> str:
        schemas: dict[tuple[str, str], Schema] = {}
        found = []
        for position, written in enumerate(KINDS[template["kind"]].parse(template).spec.resources):
            if is_unprotected_merge(group := written.lower(position)):
                for target in plain_targets(await asyncio.to_thread(outlined, group)):  # a tenant chooses the size of the text
                    kind = target["apiVersion"], target["kind"]
                    schemas[kind] = schemas.get(kind) or await self._schema(*kind) or Schema()
                    found += [(position, target["kind"], path) for path in atomic_fields(schemas[kind], target)]
        return atomic_warning(found)

    async def _schema(self, api_version: str, kind: str) -> Schema | None:
        """The shipped schema or that of the CRD. The server's OpenAPI documents take tens of megabytes to parse."""
        group, version = split_api_version(api_version)
        if shipped := openapi.definition(group, version, kind):
            return shipped
        try:
            resource = await self._cluster.resource(api_version, kind)
        except Blocked:  # its CRD is not installed yet
            return None
        crd = await self._cluster.get(CRDS, "", f"{resource.plural}.{group}")
        versions = crd["spec"]["versions"] if crd else ()
        return next((from_crd_version(each) for each in versions if each["name"] == version), None)

    async def _namespaces(self, template: Manifest) -> list[str]:
        if template["kind"] != GLOBAL:
            return [template["metadata"]["namespace"]]
        selected = selects(template)
        return [name async for name, namespace in paced(list(self._cache.namespaces.items())) if selected(namespace)]
