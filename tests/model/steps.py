"""The steps of a history, their text, and what each one changes before the controller reacts.

    add a x 1 default; add b x 1 orphan,force + drop a x; stop + leave n1

A step is a kind and its arguments. Steps that are joined by `+` are a *burst*: the next one does not wait for the controller.
At `;` and at the end, the controller runs until it has nothing left to do, and the cluster is compared with the model.
"""

from tests.model.world import COPY, IMMUTABLE, USER, Object, Target, need

POLICIES = {
    "merge": {"creation": "Merge"},
    "orphan": {"deletion": "Orphan"},
    "force": {"force": True},
    "protect": {"protect": True},
    "once": {"condition": "object == null"},
}
"""The words of a policy. `default` is none of them, and has `protect: false`."""

STEPS = {}
"""The function of each kind of step. The names of its parameters select the arguments that the generator draws."""

SPEC_EDITS = frozenset({"add", "set", "policy", "drop", "rename", "rehash", "delete"})
"""The kinds that end the halt of their parent."""

RESTARTS = frozenset({"restart", "stop"})


def parse(text):
    """The history with this text: a list of bursts, each a tuple of steps."""
    return [tuple(tuple(step.split()) for step in burst.split("+")) for burst in text.split(";")]


def show(history):
    """The text of a history."""
    return "; ".join(" + ".join(map(" ".join, burst)) for burst in history)


def after(world, step):
    """The world right after a step. Raises Unclear if the step is impossible or changes nothing."""
    kind, *arguments = step
    world = world.copy()
    for parent in list(world.waiting):  # the model does not say how other events affect a halted rollout
        need(kind in RESTARTS or (kind in SPEC_EDITS | {"resume"} and arguments[0] == parent))
        if kind in SPEC_EDITS:
            del world.waiting[parent]
            world.parents[parent] -= {"halted"}
    STEPS[kind](world, *arguments)
    return world


def _step(function):
    STEPS[function.__name__.removeprefix("_")] = function
    return function


def _flags(world, parent):
    need(parent in world.parents and "deleted" not in world.parents[parent])
    return world.parents[parent]


def _toggle(world, parent, flag, *, on):
    need((flag in _flags(world, parent)) != on)
    world.parents[parent] ^= {flag}


def _take(world, parent, name):
    _flags(world, parent)
    need((parent, name) in world.targets)
    return world.targets.pop((parent, name))


def _put(world, parent, name, target, before=None):
    need((parent, name) not in world.targets and target != before and (name != COPY or target.value == "1"))
    world.targets[parent, name] = target


def _words(policy):
    return frozenset(policy.split(",")) - {"default"}


# Edits of a parent.


@_step
def _add(world, parent, name, value, policy):
    """Add a target, and create the parent if it does not exist. A copy ignores its value, which must be 1."""
    world.parents.setdefault(parent, frozenset())
    _flags(world, parent)
    _put(world, parent, name, Target(value, _words(policy)))


@_step
def _set(world, parent, target, value):
    before = _take(world, parent, target)
    _put(world, parent, target, before._replace(value=value), before)


@_step
def _policy(world, parent, target, policy):
    before = _take(world, parent, target)
    _put(world, parent, target, before._replace(policy=_words(policy)), before)


@_step
def _drop(world, parent, target):
    _take(world, parent, target)


@_step
def _rename(world, parent, target, name, value):
    need(name != target)
    _put(world, parent, name, _take(world, parent, target)._replace(value=value))


@_step
def _rehash(world, parent, digest):
    """Render four ConfigMaps whose names end with a digest, in place of the previous four."""
    need((parent, f"{parent}0-{digest}") not in world.targets)
    _flags(world, parent)
    world.targets = {key: target for key, target in world.targets.items() if key[0] != parent or "-" not in key[1]}
    world.targets |= {(parent, f"{parent}{at}-{digest}"): Target("1") for at in range(4)}


@_step
def _delete(world, parent):
    _toggle(world, parent, "deleted", on=True)


@_step
def _cordon(world, parent):
    _toggle(world, parent, "cordoned", on=True)


@_step
def _uncordon(world, parent):
    _toggle(world, parent, "cordoned", on=False)


@_step
def _rollout(world, parent, switch):
    """Set or remove `spec.rollout`. Each namespace is a wave, and failures do not halt it."""
    _toggle(world, parent, "rollout", on=switch == "on")


@_step
def _halt(world, parent, target, value):
    """Roll out a new value with `maxFailures: 0` and a `readyExpr` that is never true. Each wave therefore halts."""
    need("cordoned" not in _flags(world, parent) and not world.failed.get(parent) and world.scope(parent))
    need(target not in (COPY, IMMUTABLE) and not any("once" in each.policy for each in world.spec(parent).values()))
    _set(world, parent, target, value)
    world.parents[parent] |= {"rollout", "halted"}
    world.waiting[parent] = tuple(world.scope(parent)[1:])


@_step
def _resume(world, parent):
    need(world.waiting.get(parent))
    world.waiting[parent] = world.waiting[parent][1:]


@_step
def _ready(world, parent):
    """Read the condition Ready, as a dependant does. It is True only if the present spec is applied without a failure."""
    if "cordoned" in _flags(world, parent):
        need(not is_ready(world, parent) and dict(world.planned.get(parent, ())).keys() < world.spec(parent).keys())
        world.situations.add("an unapplied generation is not Ready")


def is_ready(world, parent):
    """What the step `ready` expects."""
    return world.planned.get(parent) == frozenset(world.spec(parent).items()) and not world.failed[parent]


# Namespaces, the source and the controller.


@_step
def _join(world, member):
    need(member not in world.members)
    world.members |= {member}


@_step
def _leave(world, member):
    need(member in world.members)
    world.members -= {member}


@_step
def _source(world, content):
    """Create or change the source, or delete it with `none`."""
    need(content != (world.source or "none"))
    world.source = None if content == "none" else content


@_step
def _restart(world):
    """Restart the controller while its delayed deletions and waves are pending."""


@_step
def _stop(world):
    """Stop the controller until the end of the burst."""


# Another client.


@_step
def _create(world, space, plain, content):
    """Create an unmanaged ConfigMap with the field `note`, and with `v` unless the content is `none`."""
    need((space, plain) not in world.objects)
    value, managers = (None, ()) if content == "none" else (content, [USER])
    world.objects[space, plain] = Object(value, frozenset(managers), note=True)


def _allowed(world, kind, space, name):
    need((space, name) in world.objects and name != IMMUTABLE)
    if any("protect" in claim.policy for claim in world.holders((space, name)).values()):
        world.situations.add("protection refuses a request")
        world.denied |= {(kind, space, name)}
    return (kind, space, name) not in world.denied


def _write(world, kind, key, **fields):
    allowed, before = _allowed(world, kind, *key), world.objects[key]
    written = before._replace(**fields)
    need((written.value, written.note) != (before.value, before.note))
    if allowed:
        world.objects[key] = written


@_step
def _overwrite(world, space, live):
    """Change the field `v`."""
    _write(world, "overwrite", (space, live), value=USER, managers=frozenset({USER}))


@_step
def _unset(world, space, live):
    """Remove the field `v`."""
    _write(world, "unset", (space, live), value=None, managers=frozenset())


@_step
def _annotate(world, space, live):
    """Add the field `note`, which no parent applies."""
    _write(world, "annotate", (space, live), note=True)


@_step
def _remove(world, space, live):
    """Delete the object."""
    if _allowed(world, "remove", space, live):
        world.delete((space, live))
