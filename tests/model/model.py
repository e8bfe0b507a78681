"""What one reconcile must do, according to docs/concepts. It shares no code with the controller.

A rule that adds to `world.situations` has a name there. `plots.py` has a plot for each name.
"""

from tests.model.world import COPY, HOME, IMMUTABLE, REFUSED, TENANTS, UNKNOWN, Claim, Object, need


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
    failed = {key: payload(target) for key, target in due.items() if not apply(world, parent, key, target)}
    earlier = dict(world.failed.get(parent, ()))
    unapplied = {key for key in failed if (parent, key) not in world.claims or world.claims[parent, key].payload != failed[key]}
    changed = {key for key in unapplied if key not in earlier or (earlier[key] != failed[key] and "once" not in due[key].policy)}
    world.failed[parent], world.planned[parent] = frozenset(failed.items()), spec
    record_orphans(world, parent)
    for key, claim in [(key, claim) for (owner, key), claim in world.claims.items() if owner == parent]:
        if key in targets:
            world.claims[parent, key] = Claim(claim.created, claim.policy, payload=claim.payload)
        elif waits := frozenset(one for one in unapplied & (changed | claim.replacements) if one[0] == key[0]):
            need(not claim.heirs)
            world.situations.add("a removal waits for its replacement")
            world.claims[parent, key] = claim._replace(replacements=waits)
        else:
            world.claims[parent, key] = claim._replace(replacements=waits)
            prune(world, parent, key, delayed=delayed)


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
            world.situations.add("a conditional target is taken over")
            world.claims[parent, key] = Claim(True, target.policy)
            world.objects[key] = live._replace(managers=live.managers | {parent} if offering & live.managers else live.managers)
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
        if not all((one := active.get(other)) and one.value == target.value and "once" not in one.policy for other in rivals):
            world.situations.add("a field is taken")
            if created and not claim:
                world.claims[parent, key] = Claim(True, target.policy)
            return False
        world.situations.add("parents agree on a new value")
    world.objects[key] = live._replace(value=target.value, managers=live.managers - rivals | {parent})
    world.claims[parent, key] = Claim(created, target.policy, payload=payload(target))
    return True


def prune(world, parent, key, *, delayed):
    """Orphan, release or delete a target that the parent no longer wants."""
    live, claim = world.objects[key], world.claims[parent, key]
    managers, shared = live.managers - {parent}, len(world.holders(key)) > 1
    overdue = claim.overdue or (bool(claim.heirs) and not delayed)
    heirs = frozenset(other for other in world.parents if key in wanted(world, other) and not (other == TENANTS and overdue))
    if "orphan" in claim.policy:
        world.situations.add("a target is orphaned")
        world.objects[key] = live._replace(managers=managers if managers or shared or not live.value else UNKNOWN)
    elif shared or not claim.created:
        need(managers != UNKNOWN)
        world.situations.add("a shared target is released" if claim.created else "an adopted target is released")
        world.objects[key] = live._replace(managers=managers, value=None if live.managers == {parent} else live.value)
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
