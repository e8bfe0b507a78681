"""`GoTemplate`: parse a template once, and execute it with any data."""

from collections.abc import Callable, Mapping
from dataclasses import field
from datetime import datetime
from typing import Any

from copyhold.apis.values import value_class
from copyhold.manager.render.gotemplate.bounds import SOURCE, ExecutionBudget
from copyhold.manager.render.gotemplate.errors import TemplateError
from copyhold.manager.render.gotemplate.evaluate import Execution, MissingKey, Program
from copyhold.manager.render.gotemplate.function import CallContext, Functions
from copyhold.manager.render.gotemplate.functions import FUNCTIONS
from copyhold.manager.render.gotemplate.nodes import Nodes
from copyhold.manager.render.gotemplate.parser import trees
from copyhold.manager.render.gotemplate.source import TemplateText
from copyhold.manager.render.gotemplate.value import MISSING, encoded
from copyhold.manager.render.output import RenderedText


@value_class
class GoTemplate:
    """A parsed template, including the templates that it defines."""

    source: TemplateText
    functions: Functions
    trees: Mapping[str, Nodes]
    _program: Program = field(init=False, repr=False, compare=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "_program", Program(self.source, self.functions, self.trees))

    @property
    def names(self) -> frozenset[str]:
        """The names of the defined templates, including its own."""
        return frozenset(self.trees)

    def execute(
        self,
        data: Any,
        *,
        missingkey: MissingKey = "default",
        budget: ExecutionBudget | None = None,
        now: datetime | None = None,
        random: Callable[[int], bytes] | None = None,
    ) -> RenderedText:
        """Execute the template with Go data, which `value.decoded` creates from JSON. Raises TemplateError.

        `now` is the current time for functions, and `random(n)` returns n random bytes. Without them, the functions that need
        them fail.
        """
        context = CallContext(ExecutionBudget() if budget is None else budget, now, random)
        name = self.source.name
        text = Execution(self._program, context, missingkey).run(name, MISSING if data is None else data)
        if not _is_utf8(text):
            raise TemplateError(f"template: {name}: the output is not valid UTF-8", name=name)
        return text


def parse(name: str, text: str, functions: Functions = FUNCTIONS) -> GoTemplate:
    """Parse a template. Raises TemplateError."""
    if not _is_utf8(text):
        raise TemplateError(f"template: {name}: the text is not valid UTF-8", name=name)
    if len(encoded(text)) > SOURCE:
        raise TemplateError(f"template: {name}: the text has more than {SOURCE} bytes", name=name)
    return GoTemplate(TemplateText(name, text), functions, trees(name, text, functions))


def _is_utf8(text: str) -> bool:
    try:
        text.encode()
    except UnicodeEncodeError:
        return False
    return True


__all__ = ["GoTemplate", "parse"]
