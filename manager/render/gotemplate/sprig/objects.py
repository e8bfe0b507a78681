"""Values of named Go types that JSON can hold."""

from abc import abstractmethod
from typing import Any

from manager.render.gotemplate.value import Object


class JsonObject(Object):
    """An object that JSON can hold."""

    @abstractmethod
    def json(self) -> Any:
        """What stands for it in JSON."""
