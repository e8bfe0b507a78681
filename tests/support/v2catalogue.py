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
        "outputs are removed and renamed: the rendered ones are applied first, then the old ones are deleted",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE)), World({"one": "2", "three": "1"})),
        ),
    ),
    Row(
        "an output is no longer rendered in mode off: it stays until the mode changes",
        documents(_one(), TWO),
        (
            ScenarioStep(_begin, BOTH),
            ScenarioStep(lambda tale: tale.render(_one("2")), BOTH),
            ScenarioStep(lambda tale: tale.render(_one("2"), "revert"), World({"one": "2"})),
        ),
        mode="off",
    ),
    Row(
        "an invalid manifest is rendered: the objects and their list stay unchanged until it is fixed",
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
        "a new render of a kind that is not served",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: tale.render(documents(_one("2"), THREE, UNKNOWN_KIND)), World(ONE.there, FAILED)),
            ScenarioStep(lambda tale: tale.render(_one("2")), World({"one": "2"})),
        ),
    ),
    Row(
        "the apply of one output fails: no old output is deleted in that reconcile",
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
        "more outputs than the status can list: refused before anything is applied",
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
        "another controller's finalizer blocks an old output: its removal counts as done",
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
        "admission refuses to delete an old output: Failed, and a later reconcile deletes it",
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
        "an instance is deleted: it waits until all outputs are deleted",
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
        "an output that was removed by force: recreated",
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
        "a status that was wiped: ownership is restored from labels and managedFields",
        documents(_one(), TWO),
        (ScenarioStep(_begin, BOTH), ScenarioStep(lambda tale: (tale.wipe(), tale.render(_one("2"))), World({"one": "2"}))),
    ),
    Row(
        "a stale status: unlisted outputs are still found",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: (tale.keep_status(), tale.render(documents(_one(), TWO))), BOTH),
            ScenarioStep(lambda tale: (tale.put_status_back(), tale.render(_one("2"))), World({"one": "2"})),
        ),
    ),
    Row(
        "a wiped status and a deleted instance: all outputs are deleted",
        documents(_one(), TWO),
        (ScenarioStep(_begin, BOTH), ScenarioStep(lambda tale: (tale.wipe(), tale.delete()), World(ready=None))),
    ),
    Row(
        "an instance whose finalizer was removed: its objects stay and are unmanaged",
        _one(),
        (ScenarioStep(_begin, ONE), ScenarioStep(lambda tale: tale.orphan(), World(ONE.there, None))),
        left=ONE.there,
    ),
)

TEMPLATES = (
    Row(
        "a Template whose finalizer was removed: TemplateNotFound, and the outputs stay",
        _one(),
        (
            ScenarioStep(_begin, ONE),
            ScenarioStep(lambda tale: tale.force_away(tale.template), World(ONE.there, NOT_FOUND), retry=30.0),
        ),
    ),
    Row(
        "a missing Template: retried, and used as soon as it exists",
        _one(),
        (ScenarioStep(_begin, World(ready=NOT_FOUND), retry=30.0), ScenarioStep(lambda tale: tale.offer(), ONE)),
        late=True,
    ),
    Row(
        "a chart registry that is down: retried, and the outputs stay",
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
"""The failure modes of Template Operator's v2 API, each with its expected result."""
