"""What can stop the permits of a Ready template, or their end: missing roles, a full quota, and an unprotected list or map."""

from collections.abc import Iterable, Mapping, Sequence

from copyhold.apis.copyhold.resourcepermit import REVIEW, TemplateKind
from copyhold.apis.copyhold.subject import SubjectKind
from copyhold.apis.intent import Creation, Deletion, Group
from copyhold.apis.meta import GROUP, Manifest, text_at
from copyhold.apis.reasons import Reason
from copyhold.policy.account import AUTHENTICATED, groups_of
from copyhold.policy.permits.status.wording import join_within
from copyhold.policy.permits.templates.job_quota import JOB_COUNT, job_places
from copyhold.policy.rbac.needs import target_kind, targets_of
from copyhold.policy.rbac.permissions import BINDINGS, ROLES

WARNINGS = (
    Reason.REVIEWER_ROLE_MISSING,
    Reason.JOB_QUOTA_LOW,
    Reason.ACCOUNT_EXPOSED,
    Reason.PRUNE_ROLE_MISSING,
    Reason.ATOMIC_FIELD_UNPROTECTED,
)
"""The types of the conditions that a template has while the warning applies."""

_SPARE_JOBS = 2  # for a permit and its follow-up
_SPARE_SHARE = 0.1


def identity_of(approver: Manifest) -> Manifest:
    """The subject of a SubjectAccessReview. Kubernetes does not know the groups of a user, or the members of a group."""
    if approver["kind"] == SubjectKind.GROUP:
        return {"groups": [approver["name"], AUTHENTICATED]}
    return {"user": approver["name"], "groups": groups_of(approver["name"])}


def review_permissions(template: Manifest, namespace: str) -> list[Manifest]:
    """The `resourceAttributes` of which a reviewer needs one. The namespace "" stands for all."""
    permissions = [{"verb": "patch", "resource": "resourcepermits", "subresource": "status"}]
    if template["kind"] == TemplateKind.LOCAL:
        permissions.append({"verb": REVIEW, "resource": "resourcepermittemplates", "name": template["metadata"]["name"]})
    return [permission | {"group": GROUP, "namespace": namespace} for permission in permissions]


def reviewer_warning(template: Manifest, lacking: Sequence[tuple[Manifest, str]]) -> str:
    """The message for these approvers, each with a namespace in which it may not review. Empty if there are none."""
    if not lacking:
        return ""
    names = join_within(
        [f"{approver['kind']} {approver['name']} in namespace {namespace}" for approver, namespace in lacking], 600
    )
    if template["kind"] == TemplateKind.LOCAL:
        remedy = "bind the ClusterRole copyhold-permit-local-reviewer to each"
    else:
        remedy = "bind the ClusterRole copyhold-permit-reviewer to each in all namespaces that spec.namespaceSelectors selects"
    return (
        f"spec.approvals.approvers: no reviewer role is bound to {names}, so a request may wait in vain: {remedy} "
        "(Copyhold cannot see which users are in a group)"
    )


def job_shortage(quota: Manifest) -> str:
    """Describe a ResourceQuota whose Jobs are used up, or nearly. Empty for any other."""
    places = job_places(quota)
    if places is None or places.allowed - places.used >= max(_SPARE_JOBS, places.allowed * _SPARE_SHARE):
        return ""
    return (
        f"ResourceQuota {quota['metadata']['namespace']}/{quota['metadata']['name']} ({places.used:.0f} of {places.allowed:.0f})"
    )


def quota_warning(template: Manifest, namespaces: Sequence[str], shortages: Mapping[str, str]) -> str:
    """The message for the `shortages`, by namespace, where the template is offered or has a fixed target. May be empty."""
    places = set(namespaces)
    if template["kind"] == TemplateKind.GLOBAL:  # a tenant must not learn about the quotas of others
        targets = (target for group in template["spec"]["resources"] for target in group.get("targets") or ())
        places.update(text_at(target, "metadata", "namespace") for target in targets)
    quotas = [shortages[namespace] for namespace in sorted(places & shortages.keys())]
    if not quotas:
        return ""
    return (
        f"spec.failSafe: a permit fails without room for its Job, and {JOB_COUNT} is nearly or fully used in "
        f"{join_within(quotas, 600)}: raise the quota, or remove failSafe"
    )


def plain_targets(group: Group) -> list[Manifest]:
    """The targets of an outlined group that have a fixed kind, except roles and bindings."""
    return [target for target in targets_of(group) if target_kind(target) not in {None, *ROLES, *BINDINGS}]


def revocation_verbs(groups: Iterable[Group]) -> set[tuple[str, str, str]]:
    """The apiVersion and the kind of each target except roles and bindings, with the verb that revokes it."""
    found = set()
    for group in groups:
        is_deleted = group.policy.creation is Creation.OWNER and group.policy.deletion is not Deletion.ORPHAN
        for target in plain_targets(group):
            found.add((target["apiVersion"], target["kind"], "delete" if is_deleted else "patch"))
    return found


def prune_role_warning(argument: str, kinds: Iterable[str]) -> str:
    """The message for the kinds that only the runner may revoke. `argument` names the template in a command."""
    return (
        "spec.impersonation: if the role of the ServiceAccount is deleted during a permit, "
        f"its changes to objects of kind {join_within(sorted(kinds), 600)} stay after the end: "
        f"apply the output of `copyhold rbac {argument}`, or add the kinds to the chart value permits.kinds, "
        "which lets the controller change and delete all such objects"
    )


def is_unprotected_merge(group: Group) -> bool:
    """Whether other clients can edit the fields that the group sets in existing objects."""
    return group.policy.creation is Creation.MERGE and not group.policy.protect


def atomic_warning(fields: Iterable[tuple[int, str, str]]) -> str:
    """The message for atomic fields, each as the position of its group, the target's kind and its path. May be empty."""
    places = sorted({f"spec.resources[{position}] sets the {kind} field {path}" for position, kind, path in fields})
    if not places:
        return ""
    return (
        f"{join_within(places, 600)}: Kubernetes treats such a list or map as one value, so if a user edits it during a permit, "
        "the permit's entries stay after the end: remove policy.protect: false from the group to keep the default protection"
    )
