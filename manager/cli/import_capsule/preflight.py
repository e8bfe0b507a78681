"""Step 1 of a hand-over: compares the plan of the new parent with the objects that Capsule manages. It writes nothing."""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from copyhold.apis import capsule
from copyhold.apis.intent import Deletion
from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key
from copyhold.apis.reasons import Reason
from copyhold.manager.client.planner.plan import Planner, plan
from copyhold.manager.client.planner.plan_report import PlannedTarget, PlanReport
from copyhold.manager.common.pacing import gathered
from copyhold.manager.dryrun.folder import Folder
from copyhold.manager.dryrun.manifests import Found
from copyhold.manager.dryrun.overlay import Overlay
from copyhold.manager.dryrun.preview import DryRun, Preview
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.manager.reconcile.read.resources import resource_of
from copyhold.manager.render.coercion import Schemas
from copyhold.manager.render.pool import Renderer
from copyhold.policy.account import Accounts
from copyhold.policy.capsule.hand_over import UPGRADE, argument, status_account, unrendered_fields
from copyhold.policy.capsule.rbac import account_of
from copyhold.policy.capsule.replications import listed_targets, manager_prefix
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.rbac.permissions import WRITE
from copyhold.policy.settings import assumed_settings
from copyhold.policy.ssa.fields import at, steps
from copyhold.policy.ssa.ownership import observe
from copyhold.policy.ssa.payload import Desired
from copyhold.policy.ssa.predecessor import Predecessor
from copyhold.policy.tenancy import TenantSource, labels_of

_ALIGN = "wait for Capsule's next resync, or avoid the differences that the guide Migrating from Capsule lists"


@dataclass(slots=True)
class Preflight:
    """The check of one replication and its successor. Its messages name fields, and never their values."""

    cluster: ApiCluster
    replication: Parent
    successor: Parent
    warnings: list[str] = field(default_factory=list)

    async def obstacles(self, renderer: Renderer, together: Sequence[Parent]) -> list[str]:
        """The reasons against the hand-over. `together` are all new parents, which may depend on each other."""
        report, listed = await self._plan(renderer, together), listed_targets(self.replication.object)
        if report.problem or report.problems:
            return [str(report.problem)] if report.problem else [str(one.problem) for one in report.problems]
        rendered = {one.decision.key: (one, desired) for one in report.targets if (desired := one.decision.item.desired)}
        if denied := await self._missing_permissions([desired for _, desired in rendered.values()], listed):
            return denied
        membership = f"check that its namespace has the label and the owner reference of a Tenant, {_ALIGN}"
        found = [f"{key}: Capsule manages it, but Copyhold would not: {membership}" for key in listed if key not in rendered]
        predecessor = Predecessor(manager_prefix(self.replication.namespace, self.replication.name), listed)
        differences = await gathered(self._difference(*pair, predecessor, listed=key in listed) for key, pair in rendered.items())
        return found + [f"{key}: {difference}" for key, difference in zip(rendered, differences, strict=True) if difference]

    async def _plan(self, renderer: Renderer, together: Sequence[Parent]) -> PlanReport:
        dry_run, admitted = DryRun(self.cluster), status_account(self.replication)

        async def preview(decision: Decision, owner: Owner) -> Preview:
            result = await dry_run(decision, owner)
            if result.problem is not None and result.problem.reason == Reason.REFUSED:
                # Before step 2, Capsule's webhook refuses even a dry run by any ServiceAccount other than its own.
                return await dry_run(decision, replace(owner, account=f"{admitted.namespace}/{admitted.name}"))
            return result

        reader = Overlay(self.cluster, Folder(Found(parent.object, str(parent)) for parent in together))
        accounts = Accounts(allowed=frozenset({account_of(self.successor)}))  # admission checks reserved namespaces
        schemas, now = Schemas(self.cluster.get_raw), datetime.now(UTC)
        settings = replace(assumed_settings(), accounts=accounts, tenants=TenantSource.CAPSULE)
        planner = Planner(reader, renderer, schemas, settings, preview, now)
        return (await plan(planner, [argument(self.successor)]))[0]

    async def _difference(self, target: PlannedTarget, desired: Desired, predecessor: Predecessor, *, listed: bool) -> str:
        key = desired.key
        found = await self.cluster.get(resource_of(desired), key.namespace, key.name)
        owned = found is not None and predecessor.owns(desired, observe(found))
        if target.reason == Reason.CONDITION_NOT_MET and not owned:
            return ""
        if not listed or found is None:
            return f"Copyhold would {'manage' if found else 'create'} it, but Capsule has not applied it: {_ALIGN}"
        if not owned:
            remedy = UPGRADE if capsule.LEGACY_LABEL in labels_of(found) else _ALIGN
            return f"is {Reason.FOREIGN}, because its managedFields have no entry of this replication: {remedy}"
        if target.reason == Reason.FIELD_TAKEN and target.preview.taken:
            taken = ", ".join(f"{path} ({manager})" for path, manager in target.preview.taken.items())
            return f"another field manager owns {taken} with another value: set spec.settings.force, or remove the field"
        # The fields that the transfer removes are Capsule's own metadata, or are checked below.
        dropped = {change.path for change in target.preview.changes if at(desired.manifest, steps(change.path)) is None}
        if changed := [change.path for change in target.preview.changes if change.path not in dropped]:
            return f"Copyhold would change {', '.join(changed[:5])}: {_ALIGN}"
        if target.count not in ("adopt", "apply"):
            return target.message or str(target.reason)
        lost = [] if target.decision.metadata_only else unrendered_fields(found, predecessor.prefix, desired.manifest)
        copied = any(".namespacedItems[" in source for source in desired.sources)
        if lost and not (copied and all(path.startswith(".metadata.") for path in lost)):
            return f"Capsule applies {', '.join(lost[:5])}, but Copyhold would not: {_ALIGN}"
        self.warnings += [f"the copies of {key.kind} {key.name} lose {path}, because Copyhold does not copy it" for path in lost]
        return ""

    async def _missing_permissions(self, targets: Sequence[Desired], created: dict[Key, bool]) -> list[str]:
        """The missing permissions. One review covers a kind if the ServiceAccount has the permission in all namespaces."""
        account, needed, denied = account_of(self.successor), dict[tuple[str, str, str], list[Key]](), dict[Key, list[str]]()
        for target in targets:
            for verb in WRITE if created.get(target.key) else ("get", "patch"):
                if verb != "delete" or target.policy.deletion == Deletion.REMOVE:
                    needed.setdefault((verb, target.ref.group, target.resource), []).append(target.key)
        for (verb, group, resource), keys in needed.items():
            action = {"verb": verb, "group": group, "resource": resource}
            for key in () if await is_allowed_for(self.cluster, account, action) else keys:
                if not await is_allowed_for(self.cluster, account, action | {"namespace": key.namespace, "name": key.name}):
                    denied.setdefault(key, []).append(verb)
                    break
        name, remedy = f"{account.namespace}/{account.name}", "grant that, for example with the output of --rbac-only"
        return [f"ServiceAccount {name} cannot {', '.join(verbs)} {key}: {remedy}" for key, verbs in denied.items()]
