"""Says which deploying tools a permit would block. `managers` are those whose values the permit replaces."""

from collections.abc import Collection

from copyhold.apis.meta import Manifest, text_at
from copyhold.policy.permits.exceptions.recognition import overridable
from copyhold.policy.plan.decision import Decision
from copyhold.policy.plan.ownership.precedence import locks
from copyhold.policy.ssa.entries import entries_of
from copyhold.policy.ssa.origin import PERMIT_MANAGER
from copyhold.policy.ssa.ownership import summarize
from copyhold.policy.ssa.writers import HELM, is_helm

_FLUX = "kustomize-controller"
_GITOPS = {"argocd-controller": "Argo CD", "argocd-application-controller": "Argo CD", _FLUX: "Flux"}
_SUSPEND = "kustomize.toolkit.fluxcd.io/reconcile"


def _syncing(after: Manifest, managers: Collection[str]) -> list[str]:
    is_suspended = any(text_at(after, "metadata", place, _SUSPEND) == "disabled" for place in ("labels", "annotations"))
    return sorted({_GITOPS[name] for name in managers if name in _GITOPS and not (name == _FLUX and is_suspended)})


def refusal(decision: Decision, after: Manifest, managers: Collection[str]) -> str:
    """Why the permit must fail, or "". Both tools deliver no commit while they cannot dry-run one of their objects."""
    tools = _syncing(after, managers)
    if not decision.source.policy.protect or not tools:
        return ""
    remedies = ["distribute the object with a GlobalTenantResource instead"]
    if not any(hold.protects for hold in overridable(decision.item)):  # otherwise the permit protects the object in any case
        remedies.append("set policy.protect: false in the template")
    if tools == ["Flux"]:
        remedies.append(f"add the annotation {_SUSPEND}: disabled to the template's target")
    cause = f"the permit would protect a value that it takes from {tools[0]}, which could deliver no commit until the end"
    return f"{cause}: {', or '.join(remedies)}"


def blocked_tools(decision: Decision, after: Manifest, managers: Collection[str]) -> list[str]:
    """One text for each tool that fails because of the permit."""
    namespace, name = (text_at(after, "metadata", "annotations", f"meta.helm.sh/release-{key}") for key in ("namespace", "name"))
    release = f"Helm release {namespace}/{name}"
    helm = [entry for entry in entries_of(after) if is_helm(entry)]
    if name and not {*HELM, *(entry["manager"] for entry in helm)}.isdisjoint(managers):
        fails = f"each upgrade and rollback of {release} will fail until the end"
        if decision.source.policy.protect:
            return [fails]
        # Helm 4 uses server-side apply. So does Flux, but with force.
        if any(entry.get("operation") == "Apply" and entry["manager"] != "helm-controller" for entry in helm):
            return [f"{fails}, unless it has --force-conflicts"]
    tools = [*_syncing(after, [entry.get("manager", "") for entry in entries_of(after)]), *([release] if name else [])]
    is_locked = any(hold.manager.startswith(PERMIT_MANAGER) and locks(hold, decision.key) for hold in summarize(after).holdings)
    return [f"{tool} will fail if it changes the object before the end" for tool in tools if is_locked]
