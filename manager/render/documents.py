"""The inputs and outputs of rendering (jobs, copies and documents), and the view that templates have of an object."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import field
from typing import Any

from copyhold.apis.intent import Group, OnMissingKey, WriteOptions
from copyhold.apis.meta import REQUEST_RECONCILE, ROTATE, Manifest
from copyhold.apis.values import value_class
from copyhold.manager.render.output import RenderedText
from copyhold.policy.copies import copy_of as copy_of
from copyhold.policy.ssa.lineage import NO_LINEAGE, Lineage
from copyhold.policy.substitution import Values

Path = tuple[str | int, ...]

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


@value_class
class Copy:
    """An existing object that was read for `namespacedItems[query]`."""

    manifest: Manifest
    query: int
    name: str = ""  # the rendered `as`
    lineage: Lineage = NO_LINEAGE


@value_class
class Job:
    """One group to render for one unit of its scope.

    `variables` contains `tenant`, `namespace`, `parent` and `item` (see `visible`), `context` (index -> list of objects),
    and `params` and `request` for permits. A Python object that several jobs of a batch share is sent to the worker once.
    """

    group: Group
    variables: Manifest
    copies: tuple[Copy, ...] = ()
    place: str = ""  # the field path of the group, for messages


@value_class
class GroupOptions:
    """How the Go template of a group is executed."""

    missing_key: OnMissingKey
    clocked: bool  # it may use the time and random values


@value_class
class GoJob:
    """A Go template and its JSON data. `name` identifies the template in errors.

    With `missing_error`, a missing key is an error. With `secret`, errors quote no data, because it may come from a Secret.
    """

    name: str
    text: str
    data: Any
    missing_error: bool = False
    secret: bool = True
    group: GroupOptions | None = None  # None for Template Operator's APIs


@value_class
class SubstitutionJob:
    """Manifests with `${X}` references, and the values of the references. A sequence that jobs share is sent once."""

    manifests: Sequence[Manifest]
    values: Values


@value_class
class ChartTexts:
    """The text fields of a Helm chart that may contain references, by field name.

    The `guarded` fields select the Secret to read, so only predefined references are replaced in them. `values` is YAML, and
    `sets` are the pairs for `helm --set`.
    """

    plain: Mapping[str, str]
    guarded: Mapping[str, str] = field(default_factory=dict)
    values: str = ""
    sets: Sequence[tuple[str, str]] = ()


@value_class
class ChartJob:
    """The text fields of a chart, and the values of their references."""

    texts: ChartTexts
    values: Values


@value_class
class Origin:
    """The output of a Go template that contains a document, and the document's index in it."""

    text: RenderedText
    position: int


@value_class
class Document:
    """One manifest and its source.

    Examples of `source` are `targets[0]`, `template, line 14 of the rendered text`, `namespacedItems[0]` and `gotemplate, line
    9`. `scalars` are the paths at which an expression returned a number or a boolean. Only these can be converted to strings
    (`manager.render.coercion`). `write_options` are the options for applying this manifest.
    """

    manifest: Manifest
    source: str
    scalars: tuple[Path, ...] = field(default=())
    write_options: WriteOptions = field(default=WriteOptions())
    origin: Origin | None = field(default=None, compare=False, repr=False)
    lineage: Lineage | None = field(default=None, compare=False)  # of a copy; others have that of their group's context


class Documents(list[Document]):
    """The documents of one job, and the warnings about its templates as (field path with line, text)."""

    def __init__(self, documents: Iterable[Document], warnings: Iterable[tuple[str, str]]) -> None:
        super().__init__(documents)
        self.warnings = tuple(warnings)


def visible(manifest: Manifest, *, status: bool = False) -> Manifest:
    """Return the object as templates see it, without managedFields, resourceVersion, a user's requests and by default status.

    These fields change often, and must not cause a new render.
    """
    metadata = manifest.get("metadata")
    seen = {key: value for key, value in manifest.items() if status or key != "status"}
    if isinstance(metadata, dict):
        seen["metadata"] = {key: value for key, value in metadata.items() if key not in ("managedFields", "resourceVersion")}
        annotations = metadata.get("annotations")
        if isinstance(annotations, dict) and (REQUEST_RECONCILE in annotations or ROTATE in annotations):
            del seen["metadata"]["annotations"]
            if others := {key: value for key, value in annotations.items() if key not in (REQUEST_RECONCILE, ROTATE)}:
                seen["metadata"]["annotations"] = others
    return seen
