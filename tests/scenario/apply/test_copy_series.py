"""Generated series of `copyhold copy` commands. The plans and the rule of each flag must predict the same copies."""

import random
import re
from base64 import b64encode
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase

import pytest

from tests.support.api import eventually, ref
from tests.support.seed import SEED

KEYS = ("tls.crt", "tls.key", "ca.crt")


@dataclass(frozen=True)
class Wish:
    """What the user has asked for so far, by the rules of the manual."""

    source: str
    include: frozenset[str]
    exclude: frozenset[str] = frozenset()
    name: str = "tls"
    keys: tuple[str, ...] = KEYS
    label: str | None = None
    spaces: tuple[str, ...] = field(default=(), repr=False)

    def is_excluded(self, space):
        return any(fnmatchcase(space, each) for each in self.exclude)

    @property
    def copies(self):
        chosen = (space for space in self.spaces if any(fnmatchcase(space, each) for each in self.include))
        return {(space, self.name) for space in chosen if not self.is_excluded(space)}


def drawn(draw, wish, sources):
    """The flags of one command, and the wish if the command accepts them."""
    space = draw.choice(wish.spaces)
    entry = draw.choice([space, space, f"{space[0]}?-{space.partition('-')[2]}"])
    included, excluded = (draw.choice(sorted(each) or [entry]) for each in (wish.include, wish.exclude))
    keys, name, label = draw.choice([KEYS[:1], KEYS[:2], KEYS[1:]]), draw.choice(["tls", "other"]), str(draw.randrange(9))
    steps = {
        "to": [
            (f"--to {entry}", {"include": wish.include | {entry}}),
            (f"--to {included}-", {"include": wish.include - {included}}),
        ],
        "except": [
            (f"--except {entry}", {"exclude": wish.exclude | {entry}}),
            (f"--except {excluded}-", {"exclude": wish.exclude - {excluded}}),
        ],
        "keys": [(f"--keys {','.join(keys)}", {"keys": keys}), ("--keys *", {"keys": KEYS})],
        "as": [(f"--as {name}", {"name": name})],
        "label": [(f"--label tier={label}", {"label": label}), ("--label tier-", {"label": None})],
        "source": [("", {"source": draw.choice(sources)})],
    }
    chosen = [draw.choice(steps[word]) for word in draw.sample(sorted(steps), 2)]
    if draw.random() < 0.1:
        return f"--to {entry} --replace", Wish(wish.source, frozenset({entry}), spaces=wish.spaces)
    return " ".join(flags for flags, _ in chosen), replace(wish, **chosen[0][1], **chosen[1][1])


def planned(output, verb):
    return set(re.findall(rf"(?m)^ +{verb} +Secret (\S+)/([a-z]+)\b", output))


def read_copies(stage, wish):
    found = {(space, name): stage.api.get(ref("v1", "Secret", name, space)) for space in wish.spaces for name in ("tls", "other")}
    return {key: reply.body for key, reply in found.items() if reply.status == 200}


@pytest.mark.e2e
@pytest.mark.soak(but="0")
@pytest.mark.parametrize("number", range(5))
def test_the_copies_are_those_of_the_last_plan(stage, admin, number):
    draw = random.Random(f"{SEED if number else 0}/{number}")
    sources = [stage.namespace(word) for word in ("old", "new")]
    spaces = tuple(stage.namespace(word) for word in ("a1", "a2", "b1", "b2"))
    for space in sources:
        stage.create(ref("v1", "Secret", "tls", space) | {"type": "kubernetes.io/tls", "stringData": dict.fromkeys(KEYS, "0")})
    manager = stage.manager()
    flags, wanted = f"--to {spaces[0]},{spaces[2]}", Wish(sources[0], frozenset(spaces[::2]), spaces=spaces)
    wish, present, accepted = wanted, set(), 0
    for step in range(16 if number else 6):
        sent = len(manager.sent)
        output = admin.run(f"copy secret/tls -n {wanted.source} --name {stage.name('tls')} --yes --verbose {flags}", code=None)
        if admin.result.exit_code:
            assert re.search("would get no copy|would still copy|no namespace", output)
        else:
            assert all(re.search(f"exclusion of .*{re.escape(each)}", output) for each in wish.exclude - wanted.exclude)
            wish, accepted = wanted, accepted + 1
            present = (present | planned(output, "create")) - planned(output, "remove")

        value = b64encode(f"{wish.source}/{step}".encode()).decode()
        stage.api.merge_patch(ref("v1", "Secret", "tls", wish.source), {"data": dict.fromkeys(KEYS, value)}).expect(200)
        expected = dict.fromkeys(present, (dict.fromkeys(wish.keys, value), wish.label))
        assert present == wish.copies

        def has_arrived(expected=expected, wish=wish):
            copies = read_copies(stage, wish).items()
            assert {key: (live["data"], live["metadata"]["labels"].get("tier")) for key, live in copies} == expected
            return True

        eventually(has_arrived)
        manager.idle()
        written = {each.path.split("/")[4] for each in manager.sent[sent:] if each.method == "PATCH" and "/secrets/" in each.path}
        assert not any(map(wish.is_excluded, written))
        flags, wanted = drawn(draw, wish, sources)
    assert accepted > 3
