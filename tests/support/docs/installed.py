"""Says which commands of the manual a reader runs who has installed Copyhold as the README says."""

import re
from collections.abc import Iterator

from tests.docs.console import CLUSTER, Step, sections, steps
from tests.docs.pages import PAGES, ROOT, Block

WITH_COMMANDS = {str(page.relative_to(ROOT)): text for page in PAGES if any(steps(text := page.read_text()))}
"""The text of each page that has a `console` block, by its path."""

EXEMPT = {
    "CONTRIBUTING.md": "Its commands build and test a checkout.",
    "docs/guides/examples.md#Write a test": "`copyhold test` runs its own controller, and refuses to run beside another one.",
    "docs/guides/install.md#Install with kustomize": "It is another installation, without the chart.",
    "docs/guides/install.md#Run the controller outside the cluster": "It is about `copyhold run`, without the chart.",
    "docs/guides/template-operator.md": "It only starts an embedded cluster with two examples, whose READMEs are not exempt.",
    "examples/from-capsule/README.md#Try it": "On a real cluster, it needs Capsule and the chart value `tenants: capsule`.",
}
"""The pages, or their `##` sections, that do not run with the chart, each with the reason."""

_INSTEAD = re.compile(r"run `([^`]+)` instead of `copyhold up`(?:\. Then run `([^`]+)`)?")


def has_exemption(page: str) -> bool:
    """Whether the page or one of its sections is exempt."""
    return any(place.partition("#")[0] == page for place in EXEMPT)


def without_exemptions(page: str) -> str:
    """The text of a page, with empty lines in place of its exempt parts."""

    def exempt(section: str) -> bool:
        heading = section.partition("\n")[0].removeprefix("## ")
        return page in EXEMPT or f"{page}#{heading}" in EXEMPT

    parts = re.split(r"^(?=## )", WITH_COMMANDS[page], flags=re.MULTILINE)
    return "".join("\n" * part.count("\n") if exempt(part) else part for part in parts)


def installed_steps(text: str) -> Iterator[Step | Block]:
    """The steps of a page for a reader who has a cluster, and so starts none.

    For each `copyhold up --load`, the page must say: run `COMMAND` instead of `copyhold up`.
    """
    replacements = iter(_INSTEAD.findall(" ".join(text.split())))
    for section in sections(text, whole=True):
        for step in section:
            if not (isinstance(step, Step) and step.command.startswith(CLUSTER)):
                yield step
            elif "--load" in step.command:
                commands = next(replacements, None)
                assert commands, f"line {step.line}: say what to run instead of `copyhold up`, or exempt the page"
                yield from (Step(command, (), step.line) for command in commands if command)
