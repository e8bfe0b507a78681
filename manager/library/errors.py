"""The exceptions of the Python library. They are not Problems, so the reconciler does not catch them."""

from collections.abc import Iterator
from contextlib import contextmanager

from copyhold.apis import problems


class Error(Exception):
    """The base class of the library's exceptions."""


class InvalidInput(Error, ValueError):
    """An argument is wrong. The call has written nothing, except to end expired access."""


class InvalidOwner(Error):
    """The owner does not exist yet, or its CRD cannot store the inventory. The message has the schema to add."""


class ConfigError(Error):
    """The kubeconfig or the Pod's credentials cannot be used."""


class Forbidden(Error):
    """The API server refused to let the caller read or write the owner."""


class Unavailable(Error):
    """The API server did not respond, or the owner changed too often. Nothing is lost: call again later."""


for _class in (Error, *Error.__subclasses__()):
    _class.__module__ = "copyhold"  # a traceback shows the public name


@contextmanager
def translated(invalid: type[Error]) -> Iterator[None]:
    """Raise each Problem as one of the library's exceptions. `invalid` is the class for a problem with the input."""
    try:
        yield
    except problems.Invalid as problem:
        raise invalid(str(problem)) from problem
    except problems.Blocked as problem:
        raise Forbidden(str(problem)) from problem
    except problems.Problem as problem:
        raise Unavailable(str(problem)) from problem
