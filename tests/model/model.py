"""What one reconcile must do, according to docs/concepts and the guide to rollouts. It shares no code with the controller.

A rule that adds to `world.situations` has a name there. `plots.py` has a plot for each name.
"""

from tests.model.world import (
    ADDED,
    COPY,
    ECHO,
    HOME,
    IMMUTABLE,
    PLATFORM,
    PROTECTIONS,
    REFUSED,
    TENANTS,
    UNKNOWN,
    WIDE,
    Claim,
    Object,
    field_v,
    need,
)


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
            may_move = any(key in wanted(world, other) for other in world.parents)
            need(not may_move or any(one not in world.objects for one in waits))  # a conflict does not delay an offer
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
    return target.value, target.policy & PROTECTIONS


def record_orphans(world, parent):
    """A change to Orphan counts in every state. Any other policy counts only after a successful apply."""
    for (owner, key), claim in world.claims.items():
        if owner == parent and (target := world.targets.get((parent, key[1]))) and "orphan" in target.policy - claim.policy:
            world.situations.add("Orphan counts without an apply")
            world.claims[parent, key] = claim._replace(policy=claim.policy | {"orphan"})


def apply(world, parent, key, target):
    """Apply one target. Returns False if that fails."""
    live, holders = world.objects.get(key), world.holders(key)
    claim = holders.get(parent)
    if lockers := locking(world, parent, key):
        return apply_locked(world, key, target, lockers)
    if live and "once" in target.policy:
        skip(world, parent, key, target)
        return True

    created = live is None or any(each.created for other, each in holders.items() if parent == TENANTS or other in PLATFORM)
    is_offered = TENANTS in offering(world, parent, key)
    need(not live or claim or not (key[1] == IMMUTABLE or ((created or is_offered) and target.value == REFUSED)))
    taking = is_offered or ("take" in target.policy and not created) or evicts(world, parent, key, target)
    if target.value == REFUSED:
        return False
    if live and live.orphan_of == parent and not holders and target.policy & {"orphan", "merge", "take"} == {"orphan"}:
        need(not live.touched)
        world.situations.add("a parent takes its orphan back")
        world.objects[key] = live._replace(managers=frozenset(), extra=frozenset(), taken=True, orphan_of="")
        return write(world, parent, key, target, created=True)
    if not (claim or created or taking or "merge" in target.policy):
        if holders.keys() == {TENANTS}:
            world.situations.add("a tenant's object is unmanaged for the platform")
        return False
    if taking and holders.keys() - {parent, TENANTS}:
        need(not claim)
        world.situations.add("nothing is taken from another parent")
        return False
    if taking:
        take_over(world, parent, key)
    elif live and key[1] == IMMUTABLE and live.value != target.value:
        if "orphan" in target.policy | claim.policy:
            world.situations.add("recreate spares an Orphan target")
            return False
        world.situations.add("a target is recreated")
        world.removals.add((parent, key, True))
        del world.objects[key]
    return write(world, parent, key, target, created=created or taking)


def offering(world, parent, key):
    """The parents that have stopped rendering an object, and keep it until this parent has taken it over."""
    return {other for other, claim in world.holders(key).items() if parent in claim.heirs}


def superiors(world, parent, key):
    """The parents of an object whose fields this parent must not overwrite. An offer ends their precedence."""
    return (world.holders(key).keys() & PLATFORM) - offering(world, parent, key) if parent == TENANTS else set()


def locking(world, parent, key):
    """The claims of the superior parents that protect the whole object."""
    claims = (world.claims[other, key] for other in superiors(world, parent, key))
    return [claim for claim in claims if "protect" in claim.policy]


def apply_locked(world, key, target, lockers):
    """The tenant's parent writes nothing to an object that the platform protects as a whole. Returns False if it fails."""
    live, claim = world.objects[key], world.claims.get((TENANTS, key))
    need(key[1] != IMMUTABLE)  # the tenant could create the object while the platform recreates it
    need(not offering(world, TENANTS, key))
    if not claim:
        world.situations.add("a tenant skips a protected object" if "once" in target.policy else "a tenant is locked out")
        return "once" in target.policy

    is_author = claim.created and not any(each.created for each in lockers)
    is_intact = TENANTS in live.managers and (TENANTS in live.extra) == (target.value in (WIDE, ADDED))
    is_applied = "once" in target.policy or (is_intact and claim.payload == payload(target))
    if is_author and is_applied and claim.policy & PROTECTIONS == target.policy & PROTECTIONS:
        world.situations.add("a tenant stays Ready on an object that it has created")
        world.claims[TENANTS, key] = claim._replace(policy=target.policy)
        return True
    world.situations.add("a tenant cannot update its fields in a protected object")
    return False


def skip(world, parent, key, target):
    """A false condition leaves the content as it is. The parent still accepts an offer."""
    live, claim = world.objects[key], world.claims.get((parent, key))
    # After a refused create, only a resync finds that the object exists.
    need(claim or target.value != REFUSED or key not in dict(world.failed.get(parent, ())))
    if claim:
        world.claims[parent, key] = Claim(claim.created, target.policy, payload=claim.payload)
    elif previous := offering(world, parent, key):
        need(not live.extra)
        world.situations.add("a conditional target is taken over")
        world.claims[parent, key] = Claim(True, target.policy)
        world.objects[key] = live._replace(managers=live.managers | {parent} if previous & live.managers else live.managers)


def evicts(world, parent, key, target):
    """Whether this is an edit of a platform target with TakeOver and whole-object protection, which a tenant still shares."""
    holders = world.holders(key)
    claim = holders.get(parent)
    if parent == TENANTS or TENANTS not in holders or not claim or not claim.created:
        return False
    if not {"take", "protect"} <= target.policy or (claim.policy, claim.payload) == (target.policy, payload(target)):
        return False
    # The manual does not say whether the change of another policy is such an edit.
    need(claim.payload and ("take" not in claim.policy or claim.payload[0] != target.value))
    world.situations.add("an edit with TakeOver evicts a tenant")
    return True


def take_over(world, parent, key):
    """Remove the fields of the previous writer. For the platform, that includes the fields and the claim of the tenant."""
    live = world.objects[key]
    evicted = world.claims.pop((TENANTS, key), None) if parent in PLATFORM else None
    is_from_tenant = bool(evicted and evicted.created)
    need(is_from_tenant or live.by_tool or not live.note)  # the writer of the note could count as the previous one
    need(ECHO not in live.managers and live.extra != UNKNOWN)
    if not evicted:
        world.situations.add("an unmanaged object is taken over")
    elif parent in evicted.heirs:
        world.situations.add("a target moves from a tenant to the platform")
        world.removals.add((TENANTS, key, False))
    else:
        world.situations.add("the platform takes over a tenant's object")
    note = live.note and not live.by_tool
    world.objects[key] = live._replace(managers=frozenset(), extra=live.extra - {TENANTS}, note=note, by_tool=False, taken=True)


def write(world, parent, key, target, *, created):
    """The server-side apply. Returns False if a field is taken."""
    live, claim = world.objects.get(key, Object(None, frozenset())), world.claims.get((parent, key))
    value, above = field_v(target.value), superiors(world, parent, key)
    need(ECHO not in live.managers or "take" not in target.policy)
    need(live.extra != UNKNOWN or target.value not in (WIDE, ADDED))
    rivals = live.managers - {parent} if live.value != value else frozenset()
    # The model does not record whether the client or the adoption came first.
    need(ECHO not in rivals or not claim or claim.created or not claim.policy & PROTECTIONS)
    if rivals & above or not overwrites(world, parent, key, target, rivals - yielding(world, parent, key, created=created)):
        world.situations.add("a tenant cannot overwrite the platform" if rivals & above else "a field is taken")
        if above & world.guards(key).keys():
            world.situations.add("a tenant in conflict adds no labels under Fields")
        elif created and not claim:
            world.claims[parent, key] = Claim(True, target.policy)
        return False

    extra = live.extra | {parent} if target.value in (WIDE, ADDED) else live.extra - {parent}
    if created and {parent, TENANTS} <= live.extra and parent in PLATFORM and parent not in extra:
        world.situations.add("the platform removes a key that a tenant has too")
        extra -= {TENANTS}
    if TENANTS in rivals and "force" not in target.policy:
        world.situations.add("the platform overwrites a tenant without force")
    if ECHO in rivals and "force" not in target.policy:
        world.situations.add("a client with the same value blocks no change")
    if target.value == ADDED and above & world.guards(key).keys():
        world.situations.add("a tenant adds a key under Fields")
    world.objects[key] = live._replace(
        value=value, managers=live.managers - rivals | {parent}, extra=extra, touched=bool(live.orphan_of)
    )
    world.claims[parent, key] = Claim(created, target.policy, payload=payload(target))
    return True


def yielding(world, parent, key, *, created):
    """The field managers that a parent overwrites without `force`. An adoption overwrites none."""
    claim, live = world.claims.get((parent, key)), world.objects.get(key)
    found = {TENANTS} if parent in PLATFORM and (claim or created) else set()
    is_protecting = claim and claim.created and claim.policy & PROTECTIONS and live and parent in live.managers
    return found | {ECHO} if is_protecting else found


def overwrites(world, parent, key, target, rivals):
    """Whether an apply may overwrite the value of these field managers: with `force`, or if they all render the new value."""
    if not rivals or "force" in target.policy:
        return True
    need(rivals != UNKNOWN)
    theirs = [wanted(world, other).get(key) if "cordoned" not in world.parents.get(other, ()) else None for other in rivals]
    if not all(one and field_v(one.value) == field_v(target.value) and "once" not in one.policy for one in theirs):
        return False
    need(TENANTS not in rivals)  # the manual does not say whether an agreement counts at an adoption
    world.situations.add("parents agree on a new value")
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
    need(not any(world.claims[other, key].replacements for other in waiters))
    need(world.claims[parent, key].created or all(target.policy & {"merge", "take"} for target in successors.values()))
    return rest._replace(value=None)


def prune(world, parent, key, *, delayed):
    """Orphan, release or delete a target that the parent no longer wants."""
    live, claim = world.objects[key], world.claims[parent, key]
    managers, shared = live.managers - {parent}, len(world.holders(key)) > 1
    overdue = claim.overdue or (bool(claim.heirs) and not delayed)
    heirs = frozenset(other for other in world.parents if key in wanted(world, other) and not (other == TENANTS and overdue))
    outlasts = "orphan" in claim.policy and any(each.created for each in locking(world, parent, key))
    if outlasts:
        world.situations.add("a tenant orphans nothing in a protected object")
    # An offer need not wait for the delay. That matters only between the tenant and the platform.
    is_prompt = claim.heirs or (heirs and TENANTS in {parent, *heirs}) or "deleted" in world.parents[parent]
    if "orphan" in claim.policy and not outlasts:
        world.situations.add("a target is orphaned")
        if claim.created and not shared:
            is_intact = live.managers == {parent} and live.extra <= {parent} and "once" not in claim.policy
            live = live._replace(orphan_of=parent, touched=not is_intact)
        extra = UNKNOWN if live.extra == {parent} else live.extra - {parent}
        world.objects[key] = live._replace(managers=managers if managers or shared or not live.value else UNKNOWN, extra=extra)
    elif shared or not claim.created:
        need(managers != UNKNOWN)
        world.situations.add("a shared target is released" if claim.created else "an adopted target is released")
        world.objects[key] = released(world, parent, key)
    elif delayed and not is_prompt:
        return
    elif heirs:
        if TENANTS in heirs and len(heirs) > 1:
            world.situations.add("a tenant cannot intercept a move")
            heirs -= {TENANTS}
        world.situations.add("a target waits for its next parent")
        world.claims[parent, key] = claim._replace(heirs=heirs, overdue=overdue)
        return
    else:
        need(not live.taken or parent in live.managers | live.extra)  # otherwise, the deletion needs a confirmation
        need(not live.taken or "once" not in claim.policy)  # a condition makes it data, which needs one too
        world.situations.add(
            "a tenant cannot delay a deletion for long" if key in wanted(world, TENANTS) else "a target is deleted"
        )
        world.delete(key)
    world.removals.add((parent, key, key not in world.objects))
    world.claims.pop((parent, key), None)
