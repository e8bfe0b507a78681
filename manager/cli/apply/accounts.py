"""Checks the ServiceAccounts of a change: no team can use those of the platform, and no permit loses its runner."""

from collections.abc import Sequence

from copyhold.apis.copyhold import globalresourcepermittemplate, globaltenantresource, resourcepermit
from copyhold.apis.copyhold.permitstatus import Phase
from copyhold.apis.intent import Identity
from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, GROUP, RBAC, Manifest, text_at
from copyhold.apis.problems import Blocked, Forbidden, Gone
from copyhold.apis.reasons import Reason
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.cli.apply.writes import Write
from copyhold.manager.client.planner.cached_objects import gather, objects_of
from copyhold.manager.client.planner.planner import Planner
from copyhold.manager.dryrun.user_reads import Unreadable
from copyhold.manager.kube.permissions import impersonating, is_allowed_for, review_status
from copyhold.manager.kube.published_settings import controller_account, read_binding
from copyhold.manager.kube.resources import NAMESPACES, RBAC_RESOURCES
from copyhold.policy.account import (
    Accounts,
    account_field,
    impersonation_denial,
    is_for_teams,
    line_to_allow,
    named_account,
    own_account,
)
from copyhold.policy.accounts_namespace import namespace_manifest, refusal
from copyhold.policy.kube.conditions import ready_of
from copyhold.policy.wording.lists import some

_WRITES_PARENTS = [
    {"verb": "patch", "group": GROUP, "resource": kind.plural}
    for kind in (globaltenantresource.KIND, globalresourcepermittemplate.KIND)
]


async def check_impersonation(session: Session, parents: Sequence[Parent]) -> None:
    """Raise Blocked for a ServiceAccount that the controller may not impersonate, according to its published settings."""
    accounts = session.planner.accounts
    for parent in parents:
        account = own_account(parent)
        if account is None or accounts.may_impersonate(account) or await _is_allowed_by_hand(session, parent, account):
            continue
        denial = impersonation_denial(account, parent.namespace, accounts, f"spec.{account_field(parent)}")
        problem = Blocked(Reason.IMPERSONATION_FAILED, f"{parent}: {denial}")
        problem.add_note(f"the line below `impersonation:` in the chart's values is then: {line_to_allow(account, accounts)}")
        problem.add_note(
            "nothing was written: if another role lets the controller impersonate it, add --allow-unlisted-service-account"
        )
        raise problem


async def _is_allowed_by_hand(session: Session, parent: Parent, account: Identity) -> bool:
    """Whether a role outside the chart allows the impersonation. A tenant can see that only from a Ready parent."""
    try:
        controller = controller_account(await read_binding(session.cluster))
        return await is_allowed_for(session.cluster, controller, impersonating(account))
    except Forbidden, Gone:
        live = await session.read(parent)
        return live is not None and own_account(live) == account and ready_of(live.status).get("status") == "True"


async def check_new_accounts(session: Session, planner: Planner, parents: Sequence[Parent]) -> None:
    """Raise Blocked if a cluster-scoped parent would get a new ServiceAccount that a team can use."""
    new = {}
    for parent in parents:
        account = named_account(parent)
        if account is not None and account.namespace != ACCOUNTS_NAMESPACE:
            live = await session.read(parent)
            if live is None or named_account(live) != account:
                new[account] = parent
    if not new:
        return
    # The plan names the omissions.
    world = (await gather(planner.reader, planner.settings, lambda _omission: None)).tenancy
    for account, parent in new.items():
        if world.unknown or account.namespace in world.owner:
            whose = "may belong to a Tenant" if world.unknown else f"belongs to Tenant {world.owner[account.namespace]}"
            fault = f"namespace {account.namespace} {whose}, whose users could use ServiceAccount {account.name}"
            raise _exposed_account_error(parent, fault)
    check_not_for_teams(list(new.values()), planner.accounts)


def check_not_for_teams(parents: Sequence[Parent], accounts: Accounts) -> None:
    """Raise Blocked for a cluster-scoped parent whose ServiceAccount only an entry */NAME allows."""
    for parent in parents:
        account = named_account(parent)
        if account is not None and is_for_teams(account, accounts):
            entry = f"only the entry */{account.name} for teams allows ServiceAccount {account.namespace}/{account.name}"
            raise _exposed_account_error(parent, f"{entry}, and the editors of its namespace could use it")


def _exposed_account_error(parent: Parent, fault: str) -> Blocked:
    remedy = (
        f"use the namespace {ACCOUNTS_NAMESPACE} with a name that no other parent uses, or add --allow-exposed-service-account"
    )
    return Blocked(Reason.ACCOUNT_REFUSED, f"{parent}: spec.{account_field(parent)}: {fault}: {remedy}")


def permit_templates(parents: Sequence[Parent]) -> list[Parent]:
    """The permit templates among the objects that a command treats as parents."""
    return [parent for parent in parents if not parent.kind.is_parent]


async def check_runners(session: Session, parents: Sequence[Parent]) -> None:
    """Raise Blocked if the roles of a permit template would move to another ServiceAccount while its permits need them."""
    for template in permit_templates(parents):
        live = await session.read(template)
        if live is not None and _runner(live) != _runner(template):
            await check_unused(session, template, "the permissions of the present spec.impersonation", moves=True)


def _runner(template: Parent) -> object:
    return named_account(template) or text_at(template.object, "spec", "impersonation", "name")


async def check_unused(session: Session, template: Parent, what: str, *, moves: bool = False) -> None:
    """Raise Blocked while a permit has targets, which it deletes with the roles of its template.

    If the template `moves` to another runner, a permit that has yet to start with the former runner counts too.
    """
    permits = []
    for manifest in await objects_of(session.planner_for([template]).reader, resourcepermit.KIND):
        permit = Parent(resourcepermit.KIND, manifest)
        kind, name = (text_at(manifest, "spec", "template", field) for field in ("kind", "name"))
        uses_it = (kind, name) == (template.kind.kind, template.name) and template.namespace in ("", permit.namespace)
        if not uses_it:
            continue
        is_open = permit.status.get("phase") not in (Phase.DENIED, Phase.EXPIRED)
        runner = resourcepermit.runner_of(manifest)  # a permit without a snapshot gets the new runner
        loses_runner = moves and is_open and runner.name and runner != own_account(template)
        if loses_runner or any(not record.gone for record in (await session.records(permit)).values()):
            permits.append(permit)
    if not permits:
        return

    first, *others = permits
    argument = f"{first.name} -n {first.namespace}"
    remedy = f"wait for its end, or run `copyhold permit expire {argument}`"
    if first.status.get("phase") == Phase.EXPIRED:
        remedy = f"it has ended, and `copyhold permit show {argument}` says why its targets remain"
    other_names = [f"{permit.namespace}/{permit.name}" for permit in others]
    also = f"; the same applies to {some(other_names, 10)}" if others else ""
    raise Blocked(Reason.ACTIVE, f"{template}: {first} still needs {what}: {remedy}{also}")


async def namespace_writes(planner: Planner, accounts: Sequence[Write]) -> list[Write]:
    """The creation of the platform's namespace, if it is missing and one of these new ServiceAccounts needs it."""
    is_needed = any(write.key.namespace == ACCOUNTS_NAMESPACE for write in accounts)
    if is_needed and await planner.reader.get(NAMESPACES, "", ACCOUNTS_NAMESPACE, metadata=True) is None:
        return [Write(NAMESPACES, namespace_manifest(), None)]
    return []


async def check_users(session: Session, names: Sequence[str]) -> list[str]:
    """Raise Blocked if a RoleBinding lets a team use these ServiceAccounts of the platform's namespace. Returns warnings.

    A team that has created the namespace before Copyhold guarded its name could also set its label.
    """
    if not names:
        return []
    try:
        for binding in (await session.planner.reader.list(RBAC_RESOURCES["RoleBinding"], ACCOUNTS_NAMESPACE)).items:
            for subject in binding.get("subjects") or ():
                if await _is_team(session, subject, names):
                    user = f"{subject['kind']} {subject['name']}"
                    cause = f"RoleBinding {binding['metadata']['name']} lets {user} use them, who may not write parents"
                    raise refusal(cause, "delete that binding, or add --allow-exposed-service-account")
    except Forbidden, Unreadable:
        lack = "you may not list its RoleBindings, or create SubjectAccessReviews"
        return [f"the command has not checked who can use the ServiceAccounts in {ACCOUNTS_NAMESPACE}, because {lack}"]
    return []


async def _is_team(session: Session, subject: Manifest, names: Sequence[str]) -> bool:
    """Whether a subject can use one of these ServiceAccounts, although it may not write cluster-scoped parents."""
    if subject["kind"] == "Group":
        identity: Manifest = {"groups": [subject["name"]]}
    elif subject["kind"] == "User":
        identity = {"user": subject["name"]}
    elif subject.get("namespace", ACCOUNTS_NAMESPACE) != ACCOUNTS_NAMESPACE:
        identity = {"user": f"system:serviceaccount:{subject['namespace']}:{subject['name']}"}
    else:
        return False

    async def has_any(permissions: Sequence[Manifest]) -> bool:
        for attributes in permissions:
            if (await review_status(session.cluster, identity | {"resourceAttributes": attributes})).get("allowed"):
                return True
        return False

    return not await has_any(_WRITES_PARENTS) and await has_any(_ways_to_use(names))


def _ways_to_use(names: Sequence[str]) -> list[Manifest]:
    """The permissions with which a user can act as one of these ServiceAccounts."""
    ways: list[Manifest] = [
        {"verb": "create", "resource": "pods"},
        {"verb": "create", "resource": "secrets"},
        {"verb": "create", "group": RBAC, "resource": "rolebindings"},
        *({"verb": "impersonate", "resource": "serviceaccounts", "name": name} for name in names),
        *({"verb": "create", "resource": "serviceaccounts", "subresource": "token", "name": name} for name in names),
    ]
    return [way | {"namespace": ACCOUNTS_NAMESPACE} for way in ways]
