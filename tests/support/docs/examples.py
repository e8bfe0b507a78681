"""The folders of `examples/`."""

from dataclasses import replace
from pathlib import Path

from copyhold.apis.copyhold.duration import seconds
from copyhold.manager.client.examples.example import Example
from copyhold.manager.client.examples.script import ScriptStep
from tests.support.timeouts import scaled

FOLDERS = sorted(path.parent for path in (Path(__file__).parents[3] / "examples").glob("*/parent.yaml"))


def unhurried(read: Example) -> Example:
    """The example with the tests' timeouts. Its own timeouts assume an idle cluster."""

    def longer(step: ScriptStep) -> ScriptStep:
        if step.expect is None:
            return step
        within = f"{scaled(seconds(step.expect.within)):.0f}s"
        return step.model_copy(update={"expect": step.expect.model_copy(update={"within": within})})

    return replace(read, script=read.script.model_copy(update={"steps": tuple(map(longer, read.script.steps))}))
