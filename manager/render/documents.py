"""The inputs and outputs of rendering (jobs, copies and documents), and the view that templates have of an object."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from apis.intent import Group, OnMissingKey, WriteOptions
from apis.meta import Manifest
from apis.values import value_class
from manager.render.output import RenderedText
from policy.copies import copy_of as copy_of
from policy.substitution import Values

Path = tuple[str | int, ...]

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


@dataclass(frozen=True, slots=True)
class Copy:
    """An existing object that was read for `namespacedItems[query]`."""

    manifest: Manifest
    query: int
    name: str = ""  # the rendered `as`


@dataclass(frozen=True, slots=True)
class Job:
    """One group for one unit of its scope.

    `variables`: `tenant`, `namespace`, `parent` (objects, see `visible`), `context` (index -> list of objects), and `params` and
    `request` for permits. Objects that several jobs of a batch share travel once when they are the same Python object.
    """

    group: Group
    variables: Manifest
    copies: tuple[Copy, ...] = ()
    place: str = ""  # the field path of the group, for messages


@dataclass(frozen=True, slots=True)
class GroupOptions:
    """How the Go template of a group is executed."""

    missing_key: OnMissingKey
    clocked: bool  # it may use the time and random values


@dataclass(frozen=True, slots=True)
class GoJob:
    """A Go template and its data (JSON). `name` is how its errors call it.

    `missing_error`: a key that is not there is an error. `secret`: errors quote nothing of the data, which may be a Secret's.
    """

    name: str
    text: str
    data: Any
    missing_error: bool = False
    secret: bool = True
    group: GroupOptions | None = None  # None for Template Operator's APIs


@dataclass(frozen=True, slots=True)
class SubstitutionJob:
    """Manifests with references `${X}`, and what those stand for. Jobs that share the sequence send it once."""

    manifests: Sequence[Manifest]
    values: Values


@dataclass(frozen=True, slots=True)
class ChartTexts:
    """The texts of a Helm chart that may hold references, by the names of their fields.

    In `guarded` ones only what is predefined is replaced: they say which Secret is read. `values` is YAML, `sets` are the pairs
    of `helm --set`.
    """

    plain: Mapping[str, str]
    guarded: Mapping[str, str] = field(default_factory=dict)
    values: str = ""
    sets: Sequence[tuple[str, str]] = ()


@dataclass(frozen=True, slots=True)
class ChartJob:
    """The texts of a chart, and what their references stand for."""

    texts: ChartTexts
    values: Values


@dataclass(frozen=True, slots=True)
class Origin:
    """The text of a Go template that a document was read from, and which of its documents it is."""

    text: RenderedText
    position: int


@value_class
class Document:
    """One manifest and where it came from: `targets[0]`, `template, line 14 of the rendered text`, `namespacedItems[0]`,
    `gotemplate, line 9`.

    `scalars` are the paths at which a whole expression gave a number or a boolean: the only places where a server's schema
    may ask for a string instead (`manager.render.coercion`). `manner` says how it is written where that is not as everything
    else.
    """

    manifest: Manifest
    source: str
    scalars: tuple[Path, ...] = field(default=())
    write_options: WriteOptions = field(default=WriteOptions())
    origin: Origin | None = field(default=None, compare=False, repr=False)


class Documents(list[Document]):
    """The documents of one job, and the warnings about its templates as (field path with line, text)."""

    def __init__(self, documents: Iterable[Document], warnings: Iterable[tuple[str, str]]) -> None:
        super().__init__(documents)
        self.warnings = tuple(warnings)


def visible(manifest: Manifest) -> Manifest:
    """The object as templates see it: without managedFields, resourceVersion and status, whose churn must render nothing anew."""
    metadata = manifest.get("metadata")
    seen = {key: value for key, value in manifest.items() if key != "status"}
    if isinstance(metadata, dict):
        seen["metadata"] = {key: value for key, value in metadata.items() if key not in ("managedFields", "resourceVersion")}
    return seen
