"""Renders the targets, text template and copies of one group to documents, with the variables of one job."""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

import orjson

from copyhold.apis.problems import Invalid
from copyhold.apis.reasons import Reason
from copyhold.apis.values import value_class
from copyhold.manager.common import yaml_reader
from copyhold.manager.render import functions, jinja, template_warnings, unknown_names, wire
from copyhold.manager.render.computed import ComputedScalars
from copyhold.manager.render.insertion import Draft
from copyhold.manager.render.jinja import CompiledTemplate, Failed
from copyhold.manager.render.names import Names
from copyhold.manager.render.taint import TaintedList, taint
from copyhold.manager.render.template_warnings import Warnings
from copyhold.manager.render.tree import Fields, Node, Path, Run, Static, Tree, compile_tree, invalid, leaf_of, leaves
from copyhold.policy.kube.lists import is_list

FOREIGN = frozenset({"params", "request", "context", "namespace", "item"})
KNOWN = unknown_names.VARIABLES
NEEDS_CONDITION = "is available only in a group with policy.condition, which decides when a new value is written: add one"


@value_class
class CompiledGroup:
    """A group with its templates compiled."""

    prefix: str
    targets: tuple[Node, ...]
    template: CompiledTemplate | None
    labels: Node
    annotations: Node
    clocked: bool
    literal: str = ""  # the `template` of a group with `engine: none`
    size: int = 0  # the bytes of its targets as JSON
    varies: bool = False  # a template reads the time or random values


def compile_group(group: Tree) -> CompiledGroup:
    """The group's templates, compiled. Raises Invalid."""
    try:
        return _compile_group(group)
    except Invalid as problem:
        raise _without_literals(problem, group) from None


def _without_literals(problem: Invalid, group: Tree) -> Invalid:
    """A translation from Go quotes the string literals of a template. In a group with a Secret, they may be its content."""
    secret = "Secret" in group["template"] or re.search(rb'"kind":"Secret(List)?"', orjson.dumps(group["targets"]))
    return problem.reworded(re.sub(r'"(?:\\.|[^"\\])*"', '"..."', problem.message)) if secret else problem


def _compile_group(group: Tree) -> CompiledGroup:
    prefix = f"{group['path']}." if group.get("path") else ""
    size = len(orjson.dumps(group["targets"]))
    if group.get("literal"):
        labels, annotations = Static(group["labels"]), Static(group["annotations"])
        return CompiledGroup(
            prefix, tuple(map(Static, group["targets"])), None, labels, annotations, False, group["template"], size
        )
    try:
        template = jinja.compile_template(group["template"], text=True) if group["template"] else None
    except Failed as failure:
        raise invalid(f"{prefix}template", failure) from None
    plan = CompiledGroup(
        prefix,
        tuple(compile_tree(target, f"{prefix}targets[{index}]") for index, target in enumerate(group["targets"])),
        template,
        compile_tree(group["labels"], f"{prefix}additionalMetadata.labels"),
        compile_tree(group["annotations"], f"{prefix}additionalMetadata.annotations"),
        group["clocked"],
        size=size,
    )
    if not plan.clocked:
        for place, used in _templates(plan):
            _reject_clock_names(place, used)
    return replace(plan, varies=any(jinja.first_clock_name(used.names) for _, used in _templates(plan)))


def _templates(plan: CompiledGroup) -> Iterator[tuple[str, CompiledTemplate]]:
    for node in (*plan.targets, plan.labels, plan.annotations):
        for leaf in leaves(node):
            yield leaf.place, leaf.template
    if plan.template:
        yield f"{plan.prefix}template", plan.template


def _reject_clock_names(place: str, template: CompiledTemplate) -> None:
    name = jinja.first_clock_name(template.names)
    if name:
        raise Invalid(Reason.RENDER_FAILED, f"{place}: `{name}` {NEEDS_CONDITION}")


class BatchVariables:
    """The variables of a batch. An object that several jobs share is decoded and tainted once."""

    def __init__(self, objects: list[Any], now: str) -> None:
        self._objects = objects
        self._tainted: dict[int, Any] = {}  # both by the id of an object or a list
        self._sizes: dict[int, int] = {}
        self._now = now

    def context_size(self, wanted: Tree) -> int:
        """The bytes of a job's context and item as JSON."""
        references = set(wanted.get("context", {}).values())
        if "item" in wanted:
            references.add(wanted["item"])
        return sum(self._size(self._objects[reference]) for reference in references)

    def _size(self, value: Any) -> int:
        if id(value) not in self._sizes:
            self._sizes[id(value)] = sum(map(self._size, value)) if isinstance(value, list) else len(orjson.dumps(value))
        return self._sizes[id(value)]

    def values(self, wanted: Tree, *, marked: bool = False) -> Tree:
        """Name -> value; `context` maps each index to a list of objects."""
        return {name: self._value(name, reference, marked) for name, reference in wanted.items()}

    def variables(self, wanted: Tree, *, clocked: bool, marked: bool) -> Tree:
        """The values, and the functions of templates."""
        extra = {"now": self._now, **functions.RANDOM} if clocked else {}
        return {**functions.GLOBALS, **extra, **self.values(wanted, marked=marked)}

    def _value(self, name: str, reference: Any, marked: bool) -> Any:
        if isinstance(reference, dict):
            return {index: self._value(name, inner, marked) for index, inner in reference.items()}
        if not marked or name not in FOREIGN:
            return self._objects[reference]
        return self._taint(self._objects[reference])

    def _taint(self, value: Any) -> Any:
        if id(value) not in self._tainted:
            self._tainted[id(value)] = TaintedList(map(self._taint, value)) if isinstance(value, list) else taint(value)
        return self._tainted[id(value)]


def render_job(
    plan: CompiledGroup, job: Tree, inputs: BatchVariables, limits: wire.WorkerLimits, warnings: Warnings | None = None
) -> list[Tree]:
    """The documents of one job as {"manifest": JSON, "source", "scalars"}. It adds to `warnings`. Raises Invalid."""
    variables = inputs.variables(job["variables"], clocked=plan.clocked, marked=False)
    variables[template_warnings.VARIABLE] = warnings or Warnings()
    limits = limits.with_inputs(plan.size + inputs.context_size(job["variables"]))
    labels, annotations = (_strings(node, variables, limits) for node in (plan.labels, plan.annotations))
    answers, size = [], 0
    for manifest, source, scalars in _manifests(plan, job, inputs, variables, limits):
        for document, place, paths in expand(manifest, source, scalars, plan.prefix):
            written = _encode(with_metadata(document, labels, annotations, f"{plan.prefix}{place}"), plan, place, limits)
            size += len(written) + _paths_size(paths)
            if size > limits.job + limits.inputs:
                message = f"the documents of the group have more than {limits.job} bytes beyond their inputs: split the group"
                raise Invalid(Reason.RENDER_FAILED, message)
            answers.append({"manifest": orjson.Fragment(written), "source": place, "scalars": paths})
    return answers


def _manifests(
    plan: CompiledGroup, job: Tree, inputs: BatchVariables, variables: Tree, limits: wire.WorkerLimits
) -> Iterator[tuple[Any, str, list[Path]]]:
    """Yield (manifest, source, scalars) for the targets, the template and the copies."""
    for index, node in enumerate(plan.targets):
        run = Run(variables, limits.document + limits.inputs)
        yield run.render(node), f"targets[{index}]", run.scalars
    if plan.template:
        marked = inputs.variables(job["variables"], clocked=plan.clocked, marked=True)
        warnings = marked[template_warnings.VARIABLE] = variables[template_warnings.VARIABLE]
        warnings.field = f"{plan.prefix}template"
        try:
            draft = Draft(plan.template.value(marked, limits.inputs))
        except Failed as failure:
            raise invalid(f"{plan.prefix}template", failure) from None
        yield from _documents(draft.text, plan.prefix, limits, draft.events, ComputedScalars(plan.template.source, draft.text))
        for line in draft.quoted:
            warnings.add(f"{line} of the rendered text", template_warnings.QUOTED)
        for line in draft.joined:
            warnings.add(f"{line} of the rendered text", template_warnings.ONE_ITEM)
    if plan.literal:
        yield from _documents(plan.literal, plan.prefix, limits)
    if job.get("gotext"):
        yield from _go_documents(
            job["gotext"], plan.prefix, limits, per_namespace="namespace" in variables and "item" not in variables
        )
    for manifest, source in job["copies"]:
        yield manifest, source, []


def _go_documents(
    rendered: str, prefix: str, limits: wire.WorkerLimits, *, per_namespace: bool
) -> Iterator[tuple[Any, str, list[Path]]]:
    """The documents in the output of a Go template. As in Capsule, the unit's namespace replaces a rendered one."""
    for document in _documents(rendered, prefix, limits):
        if not (document[0].get("apiVersion") or document[0].get("kind")):
            continue
        for manifest, source, _ in expand(*document, prefix):
            if per_namespace and isinstance(metadata := manifest.get("metadata"), dict):
                manifest = {**manifest, "metadata": {key: value for key, value in metadata.items() if key != "namespace"}}
            yield manifest, source, []


def _documents(
    rendered: str,
    prefix: str,
    limits: wire.WorkerLimits,
    events: Callable[[Iterator[Any]], Iterator[Any]] = iter,
    computed: ComputedScalars | None = None,
) -> Iterator[tuple[Any, str, list[Path]]]:
    try:
        for node in yaml_reader.nodes(rendered, events=events):
            line, value = yaml_reader.line(node), yaml_reader.value_of(node, limits.document + limits.inputs)
            if value is None:
                continue
            if not isinstance(value, dict):
                raise yaml_reader.Unreadable(line, "the document is not a map: a manifest starts with apiVersion and kind")
            if "apiVersion" in value or "kind" in value:
                yield value, f"template, line {line} of the rendered text", list(computed.paths(node, value)) if computed else []
    except yaml_reader.Unreadable as error:
        where = f", line {error.line} of the rendered text" if error.line else ""
        remedy = ": remove it, or start each manifest with a line `---`" if "duplicate key" in error.message else ""
        raise Invalid(Reason.RENDER_FAILED, f"{prefix}template{where}: {error.message}{remedy}") from None


def _strings(node: Node, variables: Tree, limits: wire.WorkerLimits) -> dict[str, str]:
    """Render labels or annotations. Raises Invalid if a value is not a scalar."""
    rendered = Run(variables, limits.document).render(node, ("metadata",))
    try:
        return {key: str(jinja.to_text(value)) for key, value in rendered.items()}
    except functions.BadArguments:
        place = node.place if isinstance(node, Fields) else "additionalMetadata"
        raise Invalid(Reason.RENDER_FAILED, f"{place}: each value must be a string, not a map or a list") from None


def expand(
    manifest: Any, source: str, scalars: list[Path], prefix: str, depth: int = 0
) -> Iterator[tuple[Tree, str, list[Path]]]:
    """Yield the items of a List, or else the manifest itself. Raises Invalid for a value that is not a Kubernetes object."""
    if not isinstance(manifest, dict):
        raise Invalid(Reason.RENDER_FAILED, f"{prefix}{source}: not a map: a manifest starts with apiVersion and kind")
    kind, version = manifest.get("kind"), manifest.get("apiVersion")
    if not (isinstance(kind, str) and kind and isinstance(version, str) and version):
        raise Invalid(Reason.RENDER_FAILED, f"{prefix}{source}: apiVersion and kind must be strings that are not empty")
    if not is_list(manifest):
        yield manifest, source, scalars
        return
    if depth > 2:
        raise Invalid(Reason.RENDER_FAILED, f"{prefix}{source}: the lists are nested too deeply: use one list")
    for index, item in enumerate(manifest["items"] or ()):
        whole = {"apiVersion": version, "kind": kind.removesuffix("List"), **item} if _inherits_type(kind, item) else item
        inner = [path[2:] for path in scalars if path[:2] == ("items", index)]
        yield from expand(whole, f"{source}{', ' if ' ' in source else '.'}items[{index}]", inner, prefix, depth + 1)


def _inherits_type(kind: str, item: Any) -> bool:
    """Return True if the item can inherit its apiVersion and kind from a typed list such as `ConfigMapList`."""
    return kind != "List" and isinstance(item, dict)


def with_metadata(manifest: Tree, labels: dict[str, str], annotations: dict[str, str], place: str) -> Tree:
    """Add the group's labels and annotations, which override the manifest's. Raises Invalid if the metadata is not a map."""
    if not labels and not annotations:
        return manifest
    metadata = manifest.get("metadata") or {}
    if not isinstance(metadata, dict):
        raise Invalid(Reason.RENDER_FAILED, f"{place}: metadata must be a map")
    added = {}
    for name, extra in (("labels", labels), ("annotations", annotations)):
        own = metadata.get(name) or {}
        if not isinstance(own, dict):
            raise Invalid(Reason.RENDER_FAILED, f"{place}: metadata.{name} must be a map")
        if extra:
            added[name] = {**own, **extra}
    return {**manifest, "metadata": {**metadata, **added}}


def _paths_size(paths: list[Path]) -> int:
    """Estimate the size of the paths in an answer, in bytes."""
    return sum(len(part) + 3 if isinstance(part, str) else 6 for path in paths for part in path)


def _encode(document: Tree, plan: CompiledGroup, source: str, limits: wire.WorkerLimits) -> bytes:
    try:
        written = orjson.dumps(document)
    except orjson.JSONEncodeError:
        raise Invalid(Reason.RENDER_FAILED, f"{plan.prefix}{source}: contains a value that JSON cannot represent") from None
    if len(written) > limits.document + limits.inputs:
        message = f"the document has more than {limits.document} bytes beyond its inputs: make it smaller"
        raise Invalid(Reason.RENDER_FAILED, f"{plan.prefix}{source}: {message}")
    return bytes(memoryview(written))  # a copy, because orjson's result keeps a buffer of many times its size


_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9._:@+=~-]*[A-Za-z0-9])?|")
_LABEL = re.compile(r"([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?")


def query_text(run: Run, place: str, source: str) -> str:
    """Render a name or a label value of a query. Any other result, such as a path or a second requirement, is rejected."""
    if not jinja.is_template(source):
        return source
    leaf: Any = leaf_of(source, place, None)
    _reject_clock_names(place, leaf.template)
    rendered = run.string(leaf)
    label = "selector" in place
    if not (_LABEL if label else _NAME).fullmatch(rendered):
        raise Invalid(Reason.RENDER_FAILED, f"{place}: does not render a valid {'label value' if label else 'object name'}")
    if not rendered and place.endswith(".name"):
        raise Invalid(
            Reason.RENDER_FAILED, f"{place}: renders an empty name, which would select all objects: make it render a name"
        )
    if not rendered and place.endswith(".namespace") and "item" in leaf.template.names:
        raise Invalid(
            Reason.RENDER_FAILED, f"{place}: renders an empty name, which could select all namespaces: correct the item"
        )
    if not rendered and place.endswith(".as"):
        raise Invalid(Reason.RENDER_FAILED, f"{place}: renders an empty name: make it render the name of the copy")
    return rendered


def check_group(group: Tree) -> list[Invalid]:
    """Return the problems of a group that can be found without variables. Their field paths start at `spec`."""
    problems = list(_literal_problems(group)) if group.get("literal") else _template_problems(group)
    problems = [_without_literals(problem, group) for problem in problems]
    for name in ("condition", "readyExpr"):
        problems += _condition_problems(group.get(name), f"{group['path']}.policy.{name}")
    for place, source, extra in group.get("filters", ()):
        problems += _where_problems(source, extra, place)
    return problems


def _where_problems(source: str, extra: list[str], place: str) -> list[Invalid]:
    from copyhold.policy.read import where

    try:
        where.check(source, extra)
    except Invalid as problem:
        return [Invalid(problem.reason, f"{place}: {problem.message}")]
    return []


def _literal_problems(group: Tree) -> Iterator[Invalid]:
    """The problems of a group with `engine: none`. Its `template` is plain YAML, which can be read without variables."""
    try:
        list(_documents(group["template"], f"{group['path']}.", wire.WorkerLimits()))
    except Invalid as problem:
        yield problem
    for place, source in group["queries"]:
        if jinja.is_template(source) and not place.endswith(".name"):  # the name of a Role may contain braces
            remedy = "write the value itself, or move this entry to a group with `engine: jinja`"
            yield Invalid(Reason.RENDER_FAILED, f"{place}: a group with `engine: none` does not render this template: {remedy}")


def _template_problems(group: Tree) -> list[Invalid]:
    root = group["path"]
    names = Names(group["indexes"], group.get("params"), group.get("hasItem", False), group.get("hasOnlyParams", False))
    in_query = Names((), names.params, names.has_item)  # a query cannot read the context
    problems: list[Invalid] = []
    trees = [(target, f"{root}.targets[{index}]") for index, target in enumerate(group["targets"])]
    trees += [(group[name], f"{root}.additionalMetadata.{name}") for name in ("labels", "annotations")]
    nodes = [compile_tree(tree, place, problems, names) for tree, place in trees]
    used = [(leaf.place, leaf.template) for node in nodes for leaf in leaves(node)]
    if group["template"]:
        try:
            used.append((f"{root}.template", jinja.compile_template(group["template"], text=True, known=names)))
        except Failed as failure:
            problems.append(invalid(f"{root}.template", failure))
    in_queries = [leaf for place, source in group["queries"] for leaf in leaves(compile_tree(source, place, problems, in_query))]
    problems += _name_problems(used, names, clocked=group["clocked"])
    if names.params is not None:
        always = (each for each in used if not each[0].startswith(f"{root}.additionalMetadata."))
        problems += [invalid(place, failure) for place, template in always for failure in jinja.permit_failures(template, names)]
    problems += _name_problems([(leaf.place, leaf.template) for leaf in in_queries], in_query, clocked=False)
    return problems


def _name_problems(used: Sequence[tuple[str, CompiledTemplate]], names: Names, *, clocked: bool) -> Iterator[Invalid]:
    known = KNOWN | functions.CLOCKED
    known -= set() if names.has_item else {"item"}
    for place, template in used:
        if not clocked:
            try:
                _reject_clock_names(place, template)
            except Invalid as problem:
                yield problem
        for failure in jinja.unknown_variables(template.source, template.names - known, names):
            yield invalid(place, failure)


def _condition_problems(source: str | None, place: str) -> list[Invalid]:
    if source is None:
        return []
    from copyhold.policy.cel.conditions import check as check_condition

    try:
        check_condition(source)
    except Invalid as problem:
        return [Invalid(problem.reason, f"{place}: {problem.message}")]
    return []
