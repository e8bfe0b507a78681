"""Finds out whether the controller may watch the source of `copyhold copy`."""

from copyhold.apis.copyhold.globaltenantresource import KIND
from copyhold.apis.meta import Ref
from copyhold.apis.problems import Forbidden, Gone
from copyhold.manager.cli.apply.session import Session
from copyhold.manager.kube.permissions import is_allowed_for
from copyhold.manager.kube.published_settings import controller_account, read_binding
from copyhold.policy.rbac.watch_roles import SECRETS, WATCHING
from copyhold.policy.read.denials import see_rbac

_WATCH_PARENTS = {"group": KIND.group, "resource": KIND.plural, "verb": "watch"}


async def polling_note(session: Session, source: Ref, parent: str, *, has_roles: bool) -> str:
    """Why the copies follow only at the resync, or "". A `source` without a name stands for a selector.

    `parent` is the argument that names the parent. `has_roles` says whether the command has written the generated roles.
    """
    resource = await session.cluster.resource(source.api_version, source.kind)
    is_secret = (resource.group, resource.plural) == SECRETS
    attributes = {"group": resource.group, "resource": resource.plural, "namespace": source.namespace, "name": source.name}
    try:
        controller = controller_account(await read_binding(session.cluster))
        is_watched = all([await is_allowed_for(session.cluster, controller, attributes | {"verb": verb}) for verb in WATCHING])
        if not is_watched and not await is_allowed_for(session.cluster, controller, _WATCH_PARENTS):
            return ""  # the controller runs as another user, as in `copyhold up`
    except Forbidden, Gone:  # the published settings are the next best evidence
        is_strict = is_secret and session.planner.settings.source_watcher is not None
        is_watched = not is_strict or (has_roles and bool(source.name))
    if is_watched:
        return ""
    if is_secret and not source.name:
        return "the controller may not list Secrets: to rotate one at once, copy it by its name"
    return f"the controller may not watch the source: grant it list and watch{see_rbac(parent)}"
