"""The steps of a history, and how each one changes what the users ask for.

    add a claim 1 default; lag namespaces 5 + label n1 green + select a green

The clock stands still at `+`, and adjacent edits of one parent are one request. At `;`, a little more than a minute passes.
"""

from contextlib import suppress
from copy import deepcopy

from tests.model.stakes.world import BOX, HOME, LOCAL, UNSCOPED, Group, Key, Parent, World, stem
from tests.model.world import Unclear, need

STEPS = {}
"""The function of each kind of step. The names of its parameters select the arguments that the generator draws."""

EDITS = frozenset(
    {"add", "set", "role", "policy", "drop", "rename", "select", "tenants", "depend", "rollout", "cordon", "uncordon"}
)
"""The kinds that edit the spec of a parent."""


def after(world, step):
    """The world after a step. Raises Unclear if the step is impossible."""
    changed = deepcopy(world)
    STEPS[step[0]](changed, *step[1:])
    need(step[0] not in EDITS or changed != world)
    return changed


def possible(history):
    """The history without its impossible steps."""
    world = World()
    bursts = []
    for burst in history:
        kept = []
        for step in burst:
            with suppress(Unclear):
                world = after(world, step)
                kept.append(step)
        if kept:
            bursts.append(tuple(kept))
    return bursts


def _step(function):
    STEPS[function.__name__.removeprefix("_")] = function
    return function


def _spec(world, parent):
    need(parent in world.parents and not world.parents[parent].deleted)
    return world.parents[parent]


def _groups_with(world, parent, target):
    groups = _spec(world, parent).groups
    need(target in groups)
    return groups


def _words(parent, name, policy):
    words = frozenset(policy.split(",")) - {"default"}
    need(not {"confirm", "disposable"} <= words)
    need(stem(name) != "secret" or not words & {"sourced", "broken"})  # a copy has no template
    need(parent != LOCAL or "sourced" not in words)  # the sources are outside the Tenant
    return words


@_step
def _add(world, parent, name, value, policy):
    """Add a group, and create the parent if necessary. `bad` is never healthy, and the API server refuses `refused`."""
    has_box = any(world.wanted(word, Key(BOX, BOX)) for word in world.parents)
    need(name == BOX or has_box if parent in UNSCOPED else name != BOX)
    need(stem(name) != "secret" or parent not in (*UNSCOPED, LOCAL))
    need(parent != LOCAL or HOME not in world.destroyed)
    world.parents.setdefault(parent, Parent())
    groups = _spec(world, parent).groups
    need(name not in groups)
    world.groups_added += 1
    groups[name] = Group(value, _words(parent, name, policy), f"g{world.groups_added}")


@_step
def _set(world, parent, target, value):
    groups = _groups_with(world, parent, target)
    groups[target] = groups[target]._replace(value=value)


@_step
def _role(world, parent, target, role):
    """Change the `roleRef` of a binding."""
    groups = _groups_with(world, parent, target)
    need(stem(target) == "team")
    groups[target] = groups[target]._replace(role=role)


@_step
def _policy(world, parent, target, policy):
    groups = _groups_with(world, parent, target)
    groups[target] = groups[target]._replace(policy=_words(parent, target, policy))


@_step
def _drop(world, parent, target):
    del _groups_with(world, parent, target)[target]


@_step
def _rename(world, parent, target, sibling):
    groups = _groups_with(world, parent, target)
    need(sibling not in groups and target != BOX)
    groups[sibling] = groups.pop(target)


@_step
def _select(world, parent, colour):
    """Change the `namespaceSelector` of all groups."""
    need(parent not in UNSCOPED)
    _spec(world, parent).namespace_label = colour


@_step
def _tenants(world, parent, colour):
    """Change the `tenantSelector`."""
    need(parent not in (*UNSCOPED, LOCAL))
    _spec(world, parent).tenant_label = colour


@_step
def _depend(world, parent, dependency):
    """Set `dependsOn`. The other parent need not exist."""
    need(dependency != parent)
    _spec(world, parent).dependency = dependency


@_step
def _rollout(world, parent, switch):
    need(parent not in UNSCOPED)
    _spec(world, parent).rollout = switch == "on"


@_step
def _cordon(world, parent):
    _spec(world, parent).cordoned = True


@_step
def _uncordon(world, parent):
    _spec(world, parent).cordoned = False


@_step
def _delete(world, parent):
    _spec(world, parent).deleted = True


@_step
def _confirm(world, parent):
    """Confirm the digests in the parent's conditions, if there are any."""
    need(parent in world.parents)


@_step
def _resume(world, parent):
    """Resume the rollout, if the parent's conditions offer that."""
    need(_spec(world, parent).rollout)


@_step
def _label(world, labelled, colour):
    need(labelled not in world.destroyed | world.missing and colour not in world.labels[labelled])
    world.labels[labelled].add(colour)


@_step
def _unlabel(world, labelled, colour):
    need(labelled not in world.destroyed | world.missing and colour in world.labels[labelled])
    world.labels[labelled].remove(colour)


@_step
def _leave(world, space):
    need(space in world.members)
    world.members.remove(space)


@_step
def _join(world, space):
    need(space not in world.members | world.destroyed)
    world.members.add(space)


@_step
def _destroy(world, space):
    """Delete a namespace, and with it the TenantResource in it."""
    need(space not in world.destroyed)
    world.destroyed.add(space)
    world.members.discard(space)
    if space == HOME and LOCAL in world.parents:
        world.parents[LOCAL].deleted = True


@_step
def _vanish(world, source):
    """Delete the Tenant, or the ConfigMap without which a `sourced` group renders nothing."""
    need(source not in world.missing)
    world.missing.add(source)


@_step
def _appear(world, source):
    need(source in world.missing)
    world.missing.remove(source)


@_step
def _outage(world, space, switch):
    """Fail the writes of ConfigMaps in a namespace, as a webhook does that is down."""
    need((space in world.outages) != (switch == "on"))
    world.outages ^= {space}


@_step
def _lag(world, watch, lag):
    """From now on, deliver each event of one watch this many seconds late."""
    world.lags[watch] = int(lag)


@_step
def _pin(world, place, used):
    """Add another controller's finalizer to an object, if it exists."""
    need(used != BOX and place not in world.destroyed)


@_step
def _unpin(world):
    """Remove these finalizers."""


@_step
def _pass(world, seconds):
    """Let time pass."""


@_step
def _stop(world):
    """Stop the controller. It starts again before any time passes."""
