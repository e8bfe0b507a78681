"""The documented failure modes of v2 as rows of actions and expected states."""

from tests.support.denying_policy import REFUSED
from tests.support.v2 import documents, let_go, settings
from tests.support.v2scenario import Row, ScenarioStep, V2Scenario, World

FAILED = ("False", "ApplyFailed")
UNDISPOSED = ("False", "DisposalFailed")
RETRY = {"metadata": {"annotations": {"reconcile.stakater.com/timestamp": "now"}}}
"""Triggers a reconcile of an instance that may already be deleted."""

UNRENDERED = ("False", "TemplateExecutionFailed")
NOT_FOUND = ("False", "TemplateNotFound")


def _one(value: str = "1") -> str:
    return settings("one@", f"{{a: '{value}'}}")


TWO = settings("two@", "{a: '1'}")
THREE = settings("three@", "{a: '1'}")
BOTH = World({"one": "1", "two": "1"})
ONE = World({"one": "1"})

BROKEN = "apiVersion: v1\nkind: ["
WRONG_TYPE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: two@}\ndata: {a: {b: c}}\n"
UNKNOWN_KIND = "apiVersion: example.com/v1\nkind: Nothing\nmetadata: {name: nothing@}\n"
MANY = documents(*(settings(f"many{number}@") for number in range(501)))
"""One more object than the status can list."""


def _begin(_: V2Scenario) -> None:
    """The first step does nothing, because the instance is already created."""


RENDERS = (
    Row(
        "a render that shrinks and renames: survivors first, then the orphans",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE)), World({"one": "2", "three": "1"})),
        ),
    ),
    Row(
        "a render that shrinks in mode off: what shrank stays until the mode changes",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(_one("2")), BOTH),
            ScenarioStep(lambda tale: tale.render(_one("2"), "revert"), World({"one": "2"})),
        ),
        mode="off",
    ),
    Row(
        "a new render that is a broken manifest: old objects and the list untouched, and the fix heals",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), BROKEN)), World(BOTH.there, UNRENDERED)),
            ScenarioStep(lambda tale: tale.render(_one("2")), World({"one": "2"})),
        ),
    ),
    Row(
        "a new render with a schema error",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), WRONG_TYPE)), World(BOTH.there, FAILED)),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE)), World({"one": "2", "three": "1"})),
        ),
    ),
    Row(
        "a new render of a kind that nobody serves",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE, UNKNOWN_KIND)), World(ONE.there, FAILED)),
            ScenarioStep(lambda tale: tale.render(_one("2")), World({"one": "2"})),
        ),
    ),
    Row(
        "an apply that fails for one output: no orphan goes in that round",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(
                lambda tale: tale.render_refused(documents(_one(REFUSED), THREE)),
                World({"one": "1", "two": "1", "three": "1"}, FAILED, {"one": "Failed", "two": "", "three": ""}),
            ),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE)), World({"one": "2", "three": "1"})),
        ),
    ),
    Row(
        "more outputs than the status has room for: refused before anything is applied",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: tale.render(MANY), World(ONE.there, UNRENDERED)),
            ScenarioStep(lambda tale: tale.render(_one("2")), World({"one": "2"})),
        ),
    ),
)

REMOVALS = (
    Row(
        "an orphan that a foreign finalizer keeps: its removal counts as done",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(
                lambda tale: (tale.hold("two"), tale.render(_one())),
                World(BOTH.there, listed={"one": ""}),
            ),
            ScenarioStep(lambda tale: let_go(tale.stage, tale.target("two")), ONE),
        ),
    ),
    Row(
        "an orphan whose deletion foreign admission refuses: Failed, and gone with the reconcile after that",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(
                lambda tale: (tale.keep("two"), tale.render(_one())),
                World(BOTH.there, UNDISPOSED, {"one": "", "two": "Failed"}),
            ),
            ScenarioStep(lambda tale: (tale.give("two"), tale.nudge()), ONE),
        ),
    ),
    Row(
        "an instance that is deleted: all outputs go first, and it waits for the last of them",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(
                lambda tale: (tale.keep("two"), tale.delete()),
                World({"two": "1"}, ("False", "DeletionBlocked"), {"two": "Failed"}),
            ),
            ScenarioStep(lambda tale: (tale.give("two"), tale.stage.api.merge_patch(tale.instance, RETRY)), World(ready=None)),
        ),
    ),
    Row(
        "an output that was removed by force: made again",
        _one(),
        (ScenarioStep(_begin, ONE), ScenarioStep(lambda tale: tale.force_away(tale.target("one")), ONE)),
    ),
    Row(
        "an output that was removed by force in mode off: still listed",
        _one(),
        (ScenarioStep(_begin, ONE), ScenarioStep(lambda tale: tale.force_away(tale.target("one")), World(listed={"one": ""}))),
        mode="off",
    ),
)

MEMORY = (
    Row(
        "a status that was wiped: labels and proof bring the ownership back",
        documents(_one(), TWO),
        (ScenarioStep(_begin, BOTH), ScenarioStep(lambda tale: (tale.wipe(), tale.render(_one("2"))), World({"one": "2"}))),
    ),
    Row(
        "a status that is stale: what it does not know of is found all the same",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: (tale.keep_status(), tale.render(documents(_one(), TWO))), BOTH),
            ScenarioStep(lambda tale: (tale.put_status_back(), tale.render(_one("2"))), World({"one": "2"})),
        ),
    ),
    Row(
        "a wiped status and a deleted instance: all outputs go",
        documents(_one(), TWO),
        (ScenarioStep(_begin, BOTH), ScenarioStep(lambda tale: (tale.wipe(), tale.delete()), World(ready=None))),
    ),
    Row(
        "an instance whose finalizer was stripped: its objects stay, and nobody manages them",
        _one(),
        (ScenarioStep(_begin, ONE), ScenarioStep(lambda tale: tale.orphan(), World(ONE.there, None))),
        left=ONE.there,
    ),
)

TEMPLATES = (
    Row(
        "a Template whose finalizer was stripped: TemplateNotFound, and all stays",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: tale.force_away(tale.template), World(ONE.there, NOT_FOUND), retry=30.0),
        ),
    ),
    Row(
        "a Template that is missing: looked for again, and used as soon as it is there",
        _one(),
        (ScenarioStep(_begin, World(ready=NOT_FOUND), retry=30.0), ScenarioStep(lambda tale: tale.offer(), ONE)),
        late=True,
    ),
    Row(
        "a chart registry that is down: asked again, and all stays",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: (tale.close_charts(), tale.render(_one("2"))), World(BOTH.there, UNRENDERED), retry=60.0),
            ScenarioStep(lambda tale: (tale.open_charts(), tale.nudge()), World({"one": "2"})),
        ),
        chart=True,
    ),
)

CATALOGUE = RENDERS + REMOVALS + MEMORY + TEMPLATES
"""The failure modes of specification 4.13, each with its expected result."""
