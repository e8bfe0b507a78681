"""Finds out whether a call can protect its targets. That needs Copyhold's admission policy, and the impersonation extra."""

from contextlib import suppress

from copyhold.apis.intent import CALLER, Identity
from copyhold.apis.meta import PARENT_EXTRA
from copyhold.apis.problems import Blocked, Forbidden, Gone, Invalid, Problem
from copyhold.apis.values import value_class
from copyhold.manager.admission.policies import API_VERSION, BINDING, POLICY
from copyhold.manager.admission.protection import NAME
from copyhold.manager.kube.client import ApiCluster
from copyhold.manager.kube.interfaces import Actor
from copyhold.manager.reconcile.state import target_records
from copyhold.manager.transport.endpoint import As

_IGNORED = "policy.protect has no effect, because {}, or set protect=False"
NOT_INSTALLED = _IGNORED.format(f"the cluster has no admission policy {NAME}: install Copyhold")
_GRANT = f"grant the caller impersonate on {{}} and on userextras/{PARENT_EXTRA}"
NOT_PERMITTED = _IGNORED.format(f"admission would not recognise the requests: {_GRANT}")
LOCKED = f"the targets are protected, and the caller can no longer change them: {_GRANT.format('itself')}"
IMPERSONATES = "the connection impersonates a user: remove `as` from the kubeconfig, or Impersonate-User from the ApiClient"
UNVERIFIED = f"policy.protect may have no effect, because the caller cannot read the admission policy {NAME}: grant it get"


@value_class
class Protection:
    """Whether and how a call can protect its targets. `warning` applies if a group asks for protection."""

    protects: bool
    origins: bool  # whether admission accepts the origin annotation from this caller
    proof: str = ""  # impersonation headers with the extra
    warning: str = ""
    locked: str = ""  # the warning if an earlier call has protected targets


async def find_protection(cluster: ApiCluster, identity: Identity, uid: str, owner_path: str) -> Protection:
    """Only reads. Raises Unavailable, so that a failed request never removes the protection of a target."""
    enforced = await _is_enforced(cluster)
    if not enforced and not await is_installed(cluster):
        return Protection(protects=False, origins=True, warning=NOT_INSTALLED)
    impersonating = isinstance(cluster.client.endpoint.credentials, As)
    proof = "" if impersonating else await _proof(cluster, identity, uid, owner_path)
    if enforced is False:
        warning = NOT_INSTALLED
    elif not proof:
        who = "itself" if identity == CALLER else f"ServiceAccount {identity.namespace}/{identity.name}"
        warning = _IGNORED.format(IMPERSONATES) if impersonating else NOT_PERMITTED.format(who)
    else:
        warning = "" if enforced else UNVERIFIED
    locked = LOCKED if not proof and enforced is not False and identity == CALLER else ""
    return Protection(bool(proof) and enforced is not False, bool(proof), proof, warning, locked)


async def for_pruning(cluster: ApiCluster, identity: Identity, uid: str, owner_path: str) -> Protection:
    """Only the proof with which a call can prune protected targets. It does not read the admission policy."""
    proof = ""
    if not isinstance(cluster.client.endpoint.credentials, As):
        with suppress(Problem):  # an unprotected target needs no proof, and the others report their refusal
            proof = await _proof(cluster, identity, uid, owner_path)
    return Protection(protects=False, origins=False, proof=proof)


async def is_installed(cluster: ApiCluster) -> bool:
    """Whether the cluster serves Copyhold's CRDs. Every user may read that from discovery."""
    try:
        await cluster.resource(target_records.API_VERSION, target_records.KIND)
    except Blocked:
        return False
    return True


async def _is_enforced(cluster: ApiCluster) -> bool | None:
    """Whether the policy denies requests. None if the caller may not read it."""
    try:
        binding = await cluster.get(await cluster.resource(API_VERSION, BINDING), "", NAME)
        denies = binding is not None and "Deny" in binding["spec"]["validationActions"]
        return denies and await cluster.get(await cluster.resource(API_VERSION, POLICY), "", NAME, metadata=True) is not None
    except Blocked:
        return None


async def _proof(cluster: ApiCluster, identity: Identity, uid: str, owner_path: str) -> str:
    """The impersonation headers with the extra, or "" if the API server refuses them.

    A caller that impersonates itself loses permissions that RBAC does not grant, such as those of a cloud's IAM. It therefore
    tests the headers on the owner.
    """
    path = owner_path if identity == CALLER else "/version"
    try:
        headers = await cluster.proving(uid) if identity == CALLER else cluster.acting(Actor(identity, uid))
        with suppress(Gone):  # `plan` accepts an owner that does not exist yet; the server has accepted the headers
            await cluster.get_raw(path, headers=headers)
    except Forbidden, Invalid:
        return ""
    return headers
