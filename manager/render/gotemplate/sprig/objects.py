"""The base class for values of named Go types that can be encoded as JSON."""

from abc import abstractmethod
from typing import Any

from copyhold.manager.render.gotemplate.value import Object


class JsonObject(Object):
    """An object that can be encoded as JSON."""

    @abstractmethod
    def json(self) -> Any:
        """Return the JSON value of the object."""
