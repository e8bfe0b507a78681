"""The identity with which the controller sends the requests for a parent."""

from functools import lru_cache

from copyhold.apis.intent import Identity
from copyhold.manager.kube.interfaces import Actor
from copyhold.policy.plan.decision import Decision, Owner
from copyhold.policy.plan.ownership.precedence import is_restricted


def actor_for(owner: Owner, decision: Decision | None = None) -> Actor | None:
    """The ServiceAccount to impersonate, or None if the controller uses its own permissions.

    A `restricted` actor is a local parent whose requests admission checks against the platform's protection. A write that
    inherits fields passes its `decision`, because a transfer lifts that restriction.
    """
    if owner.as_controller:
        return None
    return _actor(owner.account, owner.parent, restricted=is_restricted(owner, decision))


@lru_cache(maxsize=128)
def _actor(account: str, parent: str, *, restricted: bool) -> Actor:
    namespace, _, name = account.partition("/")
    return Actor(Identity(namespace, name), parent, restricted)


def proof_for(owner: Owner) -> str:
    """The parent's UID, which identifies the controller to admission when it impersonates no ServiceAccount."""
    return owner.parent if owner.as_controller else ""
