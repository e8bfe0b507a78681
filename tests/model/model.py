"""What one reconcile must do, according to docs/concepts. It shares no code with the controller.

A rule that adds to `world.situations` has a name there. `faults.py` uses the name to avoid a rule that the controller breaks.
"""

from tests.model.world import COPY, HOME, IMMUTABLE, REFUSED, UNKNOWN, Claim, Object, need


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
    due = {key: target for key, target in targets.items() if key[0] not in world.waiting.get(parent, ())}
    failed = frozenset(key for key, target in due.items() if not apply(world, parent, key, target))
    changed = {name for name, _ in spec - world.planned.get(parent, frozenset())}
    world.failed[parent], world.planned[parent] = failed, spec
    record_orphans(world, parent)
    for key in [key for owner, key in world.claims if owner == parent and key not in targets]:
        claim = world.claims[parent, key]
        waits = frozenset(name for space, name in failed if space == key[0] and name in changed | claim.replacements)
        world.claims[parent, key] = claim._replace(replacements=waits)
        if waits:
            world.situations.add("a removal waits for its replacement")
        else:
            prune(world, parent, key, delayed=delayed and "deleted" not in flags)


def record_orphans(world, parent):
    """A change to Orphan counts in every state. Any other policy counts only after a successful apply."""
    for key, target in rendered(world, parent).items():
        if (claim := world.claims.get((parent, key))) and "orphan" in target.policy - claim.policy:
            world.situations.add("Orphan counts without an apply")
            world.claims[parent, key] = claim._replace(policy=claim.policy | {"orphan"})


def apply(world, parent, key, target):
    """Apply one target. Returns False if that fails."""
    live, holders = world.objects.get(key), world.holders(key)
    claim, created = holders.get(parent), live is None or any(each.created for each in holders.values())
    if live and "once" in target.policy:
        if claim:
            world.claims[parent, key] = Claim(claim.created, target.policy)
        return True
    need(not live or claim or not (key[1] == IMMUTABLE or (created and target.value == REFUSED)))
    if target.value == REFUSED or not (claim or created or "merge" in target.policy):
        return False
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
        if not all(active.get(other) and active[other].value == target.value for other in rivals):
            world.situations.add("a field is taken")
            if created and not claim:
                world.claims[parent, key] = Claim(True, target.policy)
            return False
        world.situations.add("parents agree on a new value")
    world.objects[key] = live._replace(value=target.value, managers=live.managers - rivals | {parent})
    world.claims[parent, key] = Claim(created, target.policy)
    return True


def prune(world, parent, key, *, delayed):
    """Orphan, release or delete a target that the parent no longer wants."""
    live, claim = world.objects[key], world.claims[parent, key]
    managers, shared = live.managers - {parent}, len(world.holders(key)) > 1
    heirs = {other: target for other in world.parents if (target := wanted(world, other).get(key))}
    if "orphan" in claim.policy:
        world.situations.add("a target is orphaned")
        world.objects[key] = live._replace(managers=managers if managers or shared or not live.value else UNKNOWN)
    elif shared or not claim.created:
        need(managers != UNKNOWN)
        world.situations.add("a shared target is released" if claim.created else "an adopted target is released")
        world.objects[key] = live._replace(managers=managers, value=None if live.managers == {parent} else live.value)
    elif delayed:
        return
    elif heirs:
        world.situations.add("a target waits for its next parent")
        world.claims |= {(heir, key): Claim(True, target.policy) for heir, target in heirs.items()}
        world.objects[key] = live._replace(managers=managers)
    else:
        world.situations.add("a target is deleted")
        world.delete(key)
    world.removals.add((parent, key, key not in world.objects))
    world.claims.pop((parent, key), None)
