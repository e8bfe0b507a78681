"""Rule 1: data is deleted only on certain knowledge. It judges each object that two snapshots show to be deleted."""

from collections import defaultdict
from dataclasses import replace

from tests.model.stakes.ledger import MINUTE
from tests.model.stakes.world import BOX, FLOOR, HOME, LOCAL, UNSCOPED, Key, stem


class DataRule:
    """Other kinds than data must also stay while they are wanted, orphaned, unconfirmed or mounted."""

    def __init__(self, ledger):
        self._ledger = ledger
        self._unconfirmed = defaultdict(list)  # by parent: the times and keys of its deleted data

    def violations(self):
        """What the latest deletions have broken."""
        ledger = self._ledger
        for key, found in sorted(ledger.previous.objects.items()):
            if key.space in ledger.world.destroyed or not self._is_lost(key):
                continue
            if key.name != BOX and self._is_lost(Key(key.space, BOX)):
                objections = self._to_loss_of_contents(key, found)
                yield from (f"data: {key} was deleted with its Namespace, but {text}" for text in objections)
            else:
                objections = [*self._to_deletion(key, found), *self._to_amount(key, found), *self._to_unmounting(key, found)]
                yield from (f"data: {key} was deleted, but {text}" for text in objections)

    def _is_lost(self, key):
        before = self._ledger.previous
        now = self._ledger.snapshot
        return before.is_alive(key) and not (now.is_alive(key) and now.objects[key].uid == before.objects[key].uid)

    def _to_deletion(self, key, found):
        ledger = self._ledger
        for word in ledger.world.parents:
            is_heir = key.is_data and word != LOCAL and found.uid not in ledger.abandoned
            group = ledger.world.wanted(word, key)
            if group and found.role in ("", group.role) and (word in found.owners or is_heir):
                yield f"{word} wants it"

        # Of several owners, the last one to leave decides.
        objections = [self._of_owner(word, key) for word in sorted(found.owners)]
        if all(objections):
            yield objections[0] if objections else "it was orphaned"

    def _of_owner(self, word, key):
        ledger = self._ledger
        parent = ledger.world.parents[word]
        ends_access = parent.deleted and parent.may_hide_orphans and stem(key.name) == "team"
        if "orphan" in ledger.policy(word, key) and not ends_access:
            return "its policy is Orphan"
        if self._lacks_confirmation(word, key):
            return "nobody has confirmed that"
        if parent.cordoned and not parent.deleted:
            return f"{word} is cordoned"
        if key.is_data and parent.is_broken and ledger.world.serves(word, key.space):
            return f"{word} cannot render"
        return "its source may return" if self._may_return(word, key) else None

    def _lacks_confirmation(self, word, key):
        ledger = self._ledger
        world = ledger.world
        cannot_wait = (word == LOCAL and HOME in world.destroyed) or world.parents[word].deleted
        ends_access = cannot_wait and stem(key.name) == "team"
        is_guarded = "confirm" in ledger.policy(word, key) or (key.is_data and not self._is_disposable(word, key))
        return is_guarded and not ledger.entry(word, key).confirmed and not ends_access

    def _is_disposable(self, word, key):
        """A group that is still in the spec decides. Of a removed one, the controller may know an earlier policy."""
        entry = self._ledger.entry(word, key)
        groups = [group for group in self._ledger.world.parents[word].groups.values() if group.title == entry.title]
        return "disposable" in (groups[0].policy if groups else entry.ever)

    def _may_return(self, word, key):
        ledger = self._ledger
        entry = ledger.entry(word, key)
        if not key.is_data or entry.confirmed or entry.unwanted_since is None:
            return False
        unwanted_for = ledger.now - entry.unwanted_since
        recent = {source for source in ledger.world.missing if unwanted_for <= ledger.age("vanish", source) < 2 * MINUTE}
        return bool(replace(ledger.world, missing=ledger.world.missing - recent).wanted(word, key))

    def _to_loss_of_contents(self, key, found):
        ledger = self._ledger
        box = Key(BOX, BOX)
        confirmed = any(ledger.entry(word, box).confirmed for word in ledger.previous.objects[box].owners)
        if found.is_left and not confirmed:
            yield "nobody has confirmed that"
        elif not found.owners and not found.is_left and key.is_data:
            yield "it was orphaned"
        for word in sorted(found.owners):
            policy = ledger.policy(word, key)
            counts = key.is_data or word in UNSCOPED or "confirm" in policy
            if counts and "orphan" in policy:
                yield "its policy is Orphan"
            elif counts and not confirmed and ledger.world.wanted(word, key):
                yield f"{word} wants it"
            elif counts and not confirmed and (objection := self._of_owner(word, key)):
                yield objection

    def _to_amount(self, key, found):
        ledger = self._ledger
        if not key.is_data or len(found.owners) != 1:
            return
        (word,) = found.owners
        entry = ledger.entry(word, key)
        if entry.confirmed or ledger.world.parents[word].deleted:
            return
        self._unconfirmed[word].append((ledger.now, key))
        deleted = {other for time, other in self._unconfirmed[word] if ledger.now - time < 60 * MINUTE}
        total = len(entry.data | deleted)
        if len(deleted) > max(FLOOR, total / 2):
            yield f"that exceeds the budget ({len(deleted)} of {total})"

    def _to_unmounting(self, key, found):
        ledger = self._ledger
        app = Key(key.space, "app")
        if not ledger.snapshot.is_alive(app) or key.name not in ledger.snapshot.objects[app].mounts:
            return
        for word in found.owners & ledger.snapshot.objects[app].owners:
            entry = ledger.entry(word, key)
            renamed = any(group.title == entry.title for group in ledger.world.parents[word].groups.values())
            if renamed and ledger.world.wanted(word, app) and not entry.confirmed:
                yield "it was only renamed, and the Deployment still mounts it"
