"""What one reconcile must do, according to docs/concepts and the guide to rollouts. It shares no code with the controller.

A rule that adds to `world.situations` has a name there. `plots.py` has a plot for each name.
"""

from tests.model.world import COPY, HOME, IMMUTABLE, REFUSED, TENANTS, UNKNOWN, WIDE, Claim, Object, need


def rendered(world, parent):
    """The targets of a parent, by key."""
    found = {(space, name): target for name, target in world.spec(parent).items() for space in world.scope(parent)}
    copies = {key: found.pop(key)._replace(value=world.source) for key in list(found) if key[1] == COPY}
    return found | {key: target for key, target in copies.items() if world.source and key[0] != HOME}


def wanted(world, parent):
    """The same, but a deleted parent wants nothing."""
    return {} if "deleted" in world.parents.get(parent, ()) else rendered(world, parent)


def reconcile(world, parent, *, delayed):
    """Apply and prune. With `delayed`, the delay of deletions has not passed."""
    flags, targets, spec = world.parents[parent], wanted(world, parent), frozenset(world.spec(parent).items())
    if "cordoned" in flags and "deleted" not in flags:
        record_orphans(world, parent)
        return
    withheld = follow_halt(world, parent) if parent in world.halts else set()
    due = {key: target for key, target in targets.items() if key not in withheld}
    failed = {key: payload(target) for key, target in due.items() if not apply(world, parent, key, target)}
    need(not failed or "strict" not in flags)  # the model has only one cause of a halt
    earlier = dict(world.failed.get(parent, ()))
    unapplied = {key for key in failed if (parent, key) not in world.claims or world.claims[parent, key].payload != failed[key]}
    changed = {key for key in unapplied if key not in earlier or (earlier[key] != failed[key] and "once" not in due[key].policy)}
    world.failed[parent], world.planned[parent] = frozenset(failed.items()), spec
    record_orphans(world, parent)
    for key, claim in [(key, claim) for (owner, key), claim in world.claims.items() if owner == parent]:
        if key in targets or key in withheld:
            world.claims[parent, key] = Claim(claim.created, claim.policy, payload=claim.payload)
        elif waits := frozenset(one for one in unapplied & (changed | claim.replacements) if one[0] == key[0]):
            need(not claim.heirs)
            world.situations.add("a removal waits for its replacement")
            without_waves = claim.without_waves if claim.replacements else "rollout" not in flags
            world.claims[parent, key] = claim._replace(replacements=waits, without_waves=without_waves)
        else:
            world.claims[parent, key] = claim._replace(replacements=waits, without_waves=False)
            prune(world, parent, key, delayed=delayed)


def waiting(world, parent):
    """The keys whose change or removal waits until the halt ends. In a new namespace, only the failing target waits."""
    if not (halt := world.halts.get(parent)):
        return set()
    targets, applied, served = wanted(world, parent), dict(halt.applied), halt.served & world.members
    changed = {key for key, target in targets.items() if applied.get(key) != payload(target)} | (applied.keys() - targets.keys())
    withheld = {key for key in changed if key[0] in served or (key[1] == halt.name and key in targets)}
    return {key for key in withheld if not is_immediate(world, parent, key)}


def is_immediate(world, parent, key):
    """Whether a target has `policy.rollout: Immediate`. A dropped target keeps its last applied policy."""
    known = world.targets.get((parent, key[1])) or world.claims.get((parent, key))
    return bool(known) and "immediate" in known.policy


def is_failing(world, parent):
    """Whether the failed namespace of a halt still fails."""
    halt = world.halts[parent]
    live = world.objects.get((halt.space, halt.name))
    return halt.space in world.members and not (live and live.up)


def follow_halt(world, parent):
    """Record what a halted parent applies now. Returns the keys that wait."""
    halt, targets, keys = world.halts[parent], wanted(world, parent), waiting(world, parent)
    if halt.last and not is_failing(world, parent):
        need(not keys and "paused" not in world.parents[parent])
        world.situations.add("a recovery ends a halt in the last wave")
        world.parents[parent] |= {"recovered"}
        del world.halts[parent]
        return keys
    for key in keys:
        need(not any(key in wanted(world, other) or (other, key) in world.claims for other in world.parents.keys() - {parent}))
        need(key in targets or (parent, key) in world.claims)
        need(key[1] != COPY or len(world.scope(parent)) > 1)  # a source that only one namespace reads is not shared
    if any(space not in halt.served for space, _ in keys):
        world.situations.add("a new namespace does not get the failing target")
        halt = halt._replace(joined=True)
    applied = {key: payload(target) for key, target in targets.items() if key not in keys}
    applied |= {key: sent for key, sent in halt.applied if key in keys}
    world.halts[parent] = halt._replace(served=frozenset(world.scope(parent)), applied=frozenset(applied.items()))
    return keys


def payload(target):
    """What an apply sends. The other policies do not show on the object."""
    return target.value, "protect" in target.policy


def record_orphans(world, parent):
    """A change to Orphan counts in every state. Any other policy counts only after a successful apply."""
    for (owner, key), claim in world.claims.items():
        if owner == parent and (target := world.targets.get((parent, key[1]))) and "orphan" in target.policy - claim.policy:
            world.situations.add("Orphan counts without an apply")
            world.claims[parent, key] = claim._replace(policy=claim.policy | {"orphan"})


def apply(world, parent, key, target):
    """Apply one target. Returns False if that fails."""
    live, holders = world.objects.get(key), world.holders(key)
    claim, created = holders.get(parent), live is None or any(each.created for each in holders.values())
    if live and "once" in target.policy:
        if claim:
            world.claims[parent, key] = Claim(claim.created, target.policy, payload=claim.payload)
        elif offering := {other for other, each in holders.items() if parent in each.heirs}:
            need(not live.extra)
            world.situations.add("a conditional target is taken over")
            world.claims[parent, key] = Claim(True, target.policy)
            world.objects[key] = live._replace(managers=live.managers | {parent} if offering & live.managers else live.managers)
        return True
    need(not live or claim or not (key[1] == IMMUTABLE or (created and target.value == REFUSED)))
    taking = "take" in target.policy and not created
    if target.value == REFUSED or not (claim or created or taking or "merge" in target.policy):
        return False
    if taking and holders.keys() - {parent}:
        need(not claim)
        world.situations.add("nothing is taken from another parent")
        return False
    if taking:
        world.situations.add("an unmanaged object is taken over")
        need(live.by_tool or not live.note)  # the writer of the note could count as the previous one
        live = live._replace(managers=frozenset(), note=False, by_tool=False)
        created = True
    if live and key[1] == IMMUTABLE and live.value != target.value:
        if "orphan" in target.policy | claim.policy:
            world.situations.add("recreate spares an Orphan target")
            return False
        world.situations.add("a target is recreated")
        world.removals.add((parent, key, True))
        live = None
    live = live or Object(None, frozenset())
    rivals = live.managers - {parent} if live.value != target.value else frozenset()
    if rivals and "force" not in target.policy:
        need(rivals != UNKNOWN)
        active = {other: wanted(world, other).get(key) for other in rivals if "cordoned" not in world.parents.get(other, ())}
        if not all((one := active.get(other)) and one.value == target.value and "once" not in one.policy for other in rivals):
            world.situations.add("a field is taken")
            if created and not claim:
                world.claims[parent, key] = Claim(True, target.policy)
            return False
        world.situations.add("parents agree on a new value")
    extra = live.extra | {parent} if target.value == WIDE else live.extra - {parent}
    world.objects[key] = live._replace(value=target.value, managers=live.managers - rivals | {parent}, extra=extra)
    world.claims[parent, key] = Claim(created, target.policy, payload=payload(target))
    return True


def released(world, parent, key):
    """The object after a parent has left it. The content stays whole for a parent that waits to apply its own."""
    live = world.objects[key]
    waiters = world.holders(key).keys() - {parent}
    successors = {other: wanted(world, other)[key] for other in world.parents if key in wanted(world, other)}
    rest = live._replace(managers=live.managers - {parent}, extra=live.extra - {parent})
    if live.managers != {parent}:
        need(live.extra != {parent} or successors.keys() <= rest.managers)
        return rest

    need(not any("once" in target.policy or target.value == REFUSED for target in successors.values()))
    if len(waiters) == 1 and waiters == successors.keys():
        if live.extra:
            world.situations.add("a waiting parent inherits a key that it does not render")
        return live._replace(managers=frozenset(waiters), extra=rest.extra | waiters if parent in live.extra else rest.extra)

    # In the other cases, the model knows the result only if the next parent applies at once.
    need(not any("cordoned" in world.parents[other] for other in waiters | successors.keys()))
    need(world.claims[parent, key].created or all(target.policy & {"merge", "take"} for target in successors.values()))
    return rest._replace(value=None)


def prune(world, parent, key, *, delayed):
    """Orphan, release or delete a target that the parent no longer wants."""
    live, claim = world.objects[key], world.claims[parent, key]
    managers, shared = live.managers - {parent}, len(world.holders(key)) > 1
    overdue = claim.overdue or (bool(claim.heirs) and not delayed)
    heirs = frozenset(other for other in world.parents if key in wanted(world, other) and not (other == TENANTS and overdue))
    if "orphan" in claim.policy:
        need(not live.extra)
        world.situations.add("a target is orphaned")
        world.objects[key] = live._replace(managers=managers if managers or shared or not live.value else UNKNOWN)
    elif shared or not claim.created:
        need(managers != UNKNOWN)
        world.situations.add("a shared target is released" if claim.created else "an adopted target is released")
        world.objects[key] = released(world, parent, key)
    elif delayed and not claim.heirs and "deleted" not in world.parents[parent]:
        return
    elif heirs:
        world.situations.add("a target waits for its next parent")
        world.claims[parent, key] = claim._replace(heirs=heirs, overdue=overdue)
        return
    else:
        world.situations.add(
            "a tenant cannot delay a deletion for long" if key in wanted(world, TENANTS) else "a target is deleted"
        )
        world.delete(key)
    world.removals.add((parent, key, key not in world.objects))
    world.claims.pop((parent, key), None)
