"""The findings about ServiceAccounts that a team may be able to use. The controller knows only the teams that are Tenants."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from copyhold.apis.kind import Parent
from copyhold.apis.meta import ACCOUNTS_NAMESPACE, Manifest
from copyhold.apis.reasons import Reason
from copyhold.policy.account import Accounts, move_remedy, named_account
from copyhold.policy.findings.finding import Finding, Places, Urgency
from copyhold.policy.rbac.generated import is_generated
from copyhold.policy.wording.lists import some

RoleBindings = Mapping[str, Sequence[Manifest] | None]
"""The RoleBindings by namespace. None means that the user may not list them."""


def doubtful_namespaces(subjects: Iterable[Parent], accounts: Accounts) -> set[str]:
    """The namespaces that have the ServiceAccount of a cluster-scoped subject, and are not reserved for administrators."""
    named = filter(None, map(named_account, subjects))
    return {account.namespace for account in named} - {ACCOUNTS_NAMESPACE, *accounts.guarded}


def is_only_for(binding: Manifest, controller_namespace: str) -> bool:
    """Whether a binding serves no team. The chart creates one beside each ServiceAccount that the controller may impersonate."""
    subjects = binding.get("subjects") or ()
    return all((each["kind"], each.get("namespace")) == ("ServiceAccount", controller_namespace) for each in subjects)


def account_findings(subjects: Iterable[Parent], bindings: RoleBindings) -> Iterator[Finding]:
    """The notes about the ServiceAccounts in the namespaces of `bindings`. The condition AccountExposed replaces a note."""
    for subject in subjects:
        account = named_account(subject)
        if account is None or account.namespace not in bindings or subject.deleting:
            continue
        cause = _cause(bindings[account.namespace], account.namespace, account.name)
        if cause and all(each.get("type") != Reason.ACCOUNT_EXPOSED for each in subject.status.get("conditions") or ()):
            fault = f"a team may be able to use ServiceAccount {account.namespace}/{account.name}, because {cause}"
            note = f"{fault}: {move_remedy(subject)}"
            yield Finding(
                subject=subject,
                urgency=Urgency.NOTE,
                reason=Reason.ACCOUNT_EXPOSED,
                summary=note,
                detail=note,
                command=f"kubectl get rolebindings -n {account.namespace} -o wide",
                places=Places((account.namespace,)),
            )


def _cause(bindings: Sequence[Manifest] | None, namespace: str, name: str) -> str:
    """Any role counts: many permissions lead to a ServiceAccount, and the team's admins can change a Role."""
    if bindings is None:
        return "you may not list the RoleBindings of its namespace"
    others = {
        f"{each['kind']} {each['name']}"
        for binding in bindings
        if not is_generated(binding)
        for each in binding.get("subjects") or ()
        if (each["kind"], each.get("namespace", namespace), each["name"]) != ("ServiceAccount", namespace, name)
    }
    return f"its namespace has RoleBindings for {some(sorted(others))}" if others else ""
