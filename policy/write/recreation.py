"""Decides whether a target may be deleted and created again, for `policy.recreate` or for a new `roleRef`.

Some fields are immutable, such as the `type` of a Secret or the `roleRef` of a binding. The API server rejects an apply that
changes one, so only a new object can have the new value. If the old object has data, a user must first confirm its deletion.
"""

from collections.abc import Iterable

from copyhold.apis.advice import advised
from copyhold.apis.intent import Deletion, Identity
from copyhold.apis.meta import Manifest, text_at
from copyhold.apis.problems import Blocked, Invalid, Rejected
from copyhold.apis.reasons import Reason
from copyhold.policy.account import groups_of
from copyhold.policy.kube.cluster_objects import belongs_to_cluster
from copyhold.policy.kube.contents import is_binding, is_stateless, keeps_claims
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.wording.lists import some


def may_recreate(decision: Decision, owner: Owner) -> bool:
    """Whether `policy.recreate` may delete the object.

    The parent must have created it. No other parent may keep it, the cluster must not need it, and it must not have `deletion:
    Orphan`.
    """
    item = decision.item
    needed = bool(item.kept_by) or belongs_to_cluster(item.key, owner.controller_namespace) or is_orphaning(decision)
    return owner.recreates and item.live is not None and decision.created and not needed


def changes_role(decision: Decision, owner: Owner, problem: Rejected) -> bool:
    """Whether only the `roleRef` of a binding was refused, in a TenantResource or GlobalTenantResource."""
    return owner.traits.is_resource and is_binding(decision.key) and problem.fields == {"roleRef"}


def is_secret_copy(decision: Decision) -> bool:
    """Whether the target is a copy of a Secret. Its source has the data, so it is recreated even without a dry run."""
    desired = decision.item.desired
    return desired is not None and desired.is_secret_copy


def changes_type(decision: Decision, owner: Owner, live: Manifest) -> bool:
    """Whether a Secret gets another `type`, and is recreated without a confirmation. A preview needs no dry run to see that."""
    desired = decision.item.desired
    if desired is None or not desired.policy.recreate:
        return False
    if decision.key[:2] != ("", "Secret") or decision.metadata_only:
        return False

    is_changed = desired.manifest.get("type", live.get("type")) != live.get("type")
    if not is_changed or not may_recreate(decision, owner):
        return False
    may_need_confirmation = replaces_data(decision) or desired.policy.confirm_deletion
    return not may_need_confirmation


def check_not_needed(decision: Decision, owner: Owner, binding: Manifest) -> None:
    """Raise Invalid if the binding covers the parent's ServiceAccount, which might be unable to create the new one."""
    namespace, _, name = owner.account.partition("/")
    user = Identity(namespace, name).user
    own = {("User", user), *(("Group", group) for group in groups_of(user))}
    if any(_principal(subject, decision.key.namespace) in own for subject in binding.get("subjects") or ()):
        cause = f"roleRef cannot be changed, and ServiceAccount {owner.account} may need this binding to create the new one"
        raise Invalid(Reason.INVALID, advised(cause, "give the target another name"))


def _principal(subject: Manifest, namespace: str) -> tuple[str, str]:
    """The kind and the name under which RBAC knows a subject. A ServiceAccount is a User."""
    if subject["kind"] == "ServiceAccount":
        return "User", Identity(text_at(subject, "namespace") or namespace, subject["name"]).user
    return subject["kind"], subject["name"]


def is_orphaning(decision: Decision) -> bool:
    """Whether the desired or the recorded policy is `deletion: Orphan`."""
    return any(source and source.policy.deletion is Deletion.ORPHAN for source in (decision.item.desired, decision.item.record))


def replaces_data(decision: Decision) -> bool:
    """Whether the target is data according to its manifest or its record."""
    generated = any(source and source.generated for source in (decision.item.desired, decision.item.record))
    return generated or not is_stateless(decision.key)


def check_confirmed(decision: Decision, owner: Owner, problem: Rejected, live: Manifest | None) -> None:
    """Raise Invalid (RecreateBlocked) if recreating the target needs a confirmation, and no user has given it."""
    record = decision.item.record
    is_confirmed = record and record.change and record.change.confirmed == Reason.RECREATE_BLOCKED
    if is_confirmed:
        return

    requested = any(source and source.policy.confirm_deletion for source in (decision.item.desired, record))
    # Data needs a confirmation, unless it is disposable. Some kinds of parents also exempt a StatefulSet whose claims stay.
    exempt = _is_disposable(decision) or (not owner.traits.is_resource and live is not None and keeps_claims(live))
    if requested or (replaces_data(decision) and not exempt):
        fields = some(sorted(problem.fields))
        raise Invalid(Reason.RECREATE_BLOCKED, f"{fields} cannot be changed, and recreating the object needs a confirmation")


def _is_disposable(decision: Decision) -> bool:
    """Whether both the manifest and the record declare the object disposable, and it is no orphan.

    The edit that changes an immutable field therefore cannot also declare the old object disposable.
    """
    item = decision.item
    was_kept = item.live is not None and item.live.orphaned
    return not was_kept and all(source and source.policy.disposable for source in (item.desired, item.record))


def check_empty(staying: Iterable[str]) -> None:
    """Raise Blocked if there are objects that must stay in a container. No confirmation overrides this."""
    if names := sorted(set(staying)):
        remedy = "revert the change, or first remove these objects from their parents and delete them, which loses their data"
        raise Blocked(Reason.REFUSED, f"policy.recreate would also delete {some(names)}: {remedy}")
