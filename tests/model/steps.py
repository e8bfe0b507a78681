"""The steps of a history, their text, and what each one changes before the controller reacts.

    add a x 1 default; add b x 1 orphan,force + drop a x; stop + leave n1

A step is a kind and its arguments. Steps that are joined by `+` are a *burst*: the next one does not wait for the controller.
At `;` and at the end, the controller runs until it has nothing left to do, and the cluster is compared with the model.
"""

from tests.model.model import is_failing, payload, waiting, wanted
from tests.model.world import ADDED, COPY, ECHO, IMMUTABLE, PROTECTIONS, TENANTS, USER, Halt, Object, Target, need

POLICIES = {
    "merge": {"creation": "Merge"},
    "take": {"creation": "TakeOver"},
    "orphan": {"deletion": "Orphan"},
    "force": {"force": True},
    "protect": {"protect": True},
    "fields": {"protect": True, "protection": "Fields"},
    "once": {"condition": "object == null", "disposable": True},  # the model of stakes has the confirmations
    "immediate": {"rollout": "Immediate"},
}
"""The words of a policy. `default` is none of them, and has `protect: false`."""

STEPS = {}
"""The function of each kind of step. The names of its parameters select the arguments that the generator draws."""

SPEC_EDITS = frozenset({"add", "set", "policy", "drop", "rename", "rehash", "delete", "cordon", "uncordon", "rollout"})
"""The kinds that edit or delete a parent."""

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
    edited = arguments[0] if kind in SPEC_EDITS else None
    for parent, flags in world.parents.items():  # the failing `readyExpr` is still in the spec, or the gate of a revert
        need("recovered" not in flags or kind in RESTARTS or parent == edited)
        need("resumed" not in flags or kind in RESTARTS or step == ("unpause", parent))
    if edited in world.parents and edited not in world.halts:
        world.parents[edited] -= {"strict", "recovered", "gated"}
    STEPS[kind](world, *arguments)
    if edited in world.halts:
        need(not any("once" in each.policy for each in world.spec(edited).values()))
        if _ends_halt(world, *step):
            need("paused" not in world.parents[edited] or kind == "delete")
            del world.halts[edited]
    return world


def _ends_halt(world, kind, parent, name=None, *_):
    """Whether this edit of a halted parent is a fix, or removes the rollout. No other edit ends a halt."""
    halt = world.halts[parent]
    if kind == "policy" and name == halt.name:
        need("cordoned" not in world.parents[parent])  # the health at the end of the cordon would decide
        need(not halt.joined)  # the manual does not say whether a new namespace counts as waiting
        others = [space for space, target in waiting(world, parent) if target == name and space != halt.space]
        return "immediate" in world.targets[parent, name].policy or is_failing(world, parent) or not others
    return kind in ("delete", "rollout") or (kind == "set" and name == halt.name) or (parent, halt.name) not in world.targets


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
    need(target.value != ADDED or (parent == TENANTS and name != IMMUTABLE))
    world.targets[parent, name] = target


def _words(policy):
    words = frozenset(policy.split(",")) - {"default"}
    need(not {"merge", "take"} <= words and not words >= PROTECTIONS)
    return words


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
    need(parent not in world.halts or "orphan" not in before.policy - _words(policy))  # Orphan may last until the wave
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
    """Roll out a new value with a `readyExpr` that is true only after the step `up`. Each wave therefore halts.

    The flag `strict` is `maxFailures: 0`. A fix keeps it, so that the fix alone must end the halt. The next edit removes it.
    """
    need("cordoned" not in _flags(world, parent) and not world.failed.get(parent) and world.scope(parent))
    need(target not in (COPY, IMMUTABLE) and not any("once" in each.policy for each in world.spec(parent).values()))
    need(parent not in world.halts and not any(live.up for key, live in world.objects.items() if key[1] == target))
    applied = frozenset((key, payload(each)) for key, each in wanted(world, parent).items())
    _set(world, parent, target, value)
    world.parents[parent] |= {"rollout", "strict"}
    world.halts[parent] = Halt(target, "", frozenset(world.scope(parent)), applied, previous=applied)
    _next_wave(world, parent)


def _next_wave(world, parent):
    """Only the failing target may be waiting. The manual does not say in which wave a namespace gets a second change."""
    halt, keys = world.halts[parent], sorted(waiting(world, parent))
    need(keys and keys == [(space, halt.name) for space, _ in keys] and "cordoned" not in world.parents[parent])
    need(keys[0][0] > halt.space)
    applied = dict(halt.applied) | {keys[0]: payload(world.targets[parent, halt.name])}
    world.halts[parent] = halt._replace(space=keys[0][0], applied=frozenset(applied.items()), last=len(keys) == 1)


@_step
def _resume(world, parent):
    """During a pause, the next wave starts with `unpause`."""
    need(parent in world.halts)
    if "paused" in _flags(world, parent):
        _next_wave(world.copy(), parent)
        world.situations.add("a pause stops the next wave")
        world.parents[parent] |= {"resumed"}
    else:
        _next_wave(world, parent)


@_step
def _revert(world, parent):
    """Restore the value from before the halt, with `revert: Immediate`. No other change may be waiting.

    The flag `gated` adds a manual stage that is never promoted, so only a revert can pass. The next edit removes it.
    """
    need(parent in world.halts and not _flags(world, parent) & {"paused", "cordoned"})
    halt = world.halts[parent]
    need(not halt.joined and all(name == halt.name for _, name in waiting(world, parent)))
    _set(world, parent, halt.name, next(sent[0] for (_, name), sent in halt.previous if name == halt.name))
    need({(key, payload(target)) for key, target in wanted(world, parent).items()} <= halt.previous)
    del world.halts[parent]
    world.situations.add("a revert needs no promotion")
    world.parents[parent] |= {"gated", "recovered"}


@_step
def _pause(world, parent):
    """The model pauses only a halted rollout."""
    need(parent in world.halts)
    _toggle(world, parent, "paused", on=True)


@_step
def _unpause(world, parent):
    _toggle(world, parent, "paused", on=False)
    if "resumed" in world.parents[parent]:
        world.parents[parent] -= {"resumed"}
        _next_wave(world, parent)


@_step
def _ready(world, parent):
    """Read the condition Ready, as a dependant does. It is True only if the present spec is applied without a failure."""
    need(parent not in world.halts)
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
    world.objects[space, plain] = Object(value, frozenset(managers), note=True, by_tool=True)


def _allowed(world, kind, space, name):
    """Whether protection allows a request. The client is a cluster administrator, whom a tenant's parent does not bind."""
    key = space, name
    need(key in world.objects and name != IMMUTABLE)
    for parent, claim in world.guards(key).items():
        changes_field = kind != "annotate" and parent in world.objects[key].managers
        if "protect" in claim.policy or kind == "remove" or changes_field:
            world.situations.add("protection refuses a request")
            world.denied |= {(kind, space, name)}
    if not world.guards(key) and any(claim.policy & PROTECTIONS for claim in world.holders(key).values()):
        world.situations.add("a tenant's protection does not bind an administrator")
    return (kind, space, name) not in world.denied


def _write(world, kind, key, **fields):
    allowed, before = _allowed(world, kind, *key), world.objects[key]
    written = before._replace(**fields)
    need((written.value, written.note) != (before.value, before.note))
    if allowed:
        world.objects[key] = written._replace(orphan_of="")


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
def _echo(world, space, live):
    """Apply the value that `v` has, on an object that a parent has created and protects. Protection allows that."""
    key = space, live
    need(live != IMMUTABLE and any(claim.created and claim.policy & PROTECTIONS for claim in world.holders(key).values()))
    before = world.objects[key]
    need(before.value and ECHO not in before.managers and before.managers & world.holders(key).keys())
    world.objects[key] = before._replace(managers=before.managers | {ECHO})


def _set_health(world, parent, *, up):
    need(halt := world.halts.get(parent))
    key = halt.space, halt.name
    need((parent, key) in world.claims and world.objects[key].up != up)
    need(not any(claim.policy & PROTECTIONS for claim in world.holders(key).values()))
    world.objects[key] = world.objects[key]._replace(up=up)


@_step
def _up(world, parent):
    """Make the failing target of a halt healthy in the failed namespace, as a crashing Pod is from time to time."""
    _set_health(world, parent, up=True)


@_step
def _down(world, parent):
    """Make it fail again."""
    _set_health(world, parent, up=False)


@_step
def _remove(world, space, live):
    """Delete the object."""
    if _allowed(world, "remove", space, live):
        world.delete((space, live))
