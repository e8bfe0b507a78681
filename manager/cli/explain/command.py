"""The command `copyhold explain`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

import click

from copyhold.manager.cli.plan.options import source_options
from copyhold.manager.cli.plan.sources import PlanSources, open_planner
from copyhold.manager.cli.shared.connection import in_loop
from copyhold.manager.cli.shared.exit_codes import failing_plainly
from copyhold.manager.cli.shared.terminal import Progress, say
from copyhold.manager.common.frontends import plain
from copyhold.policy.kube.deep_json import expanded

if TYPE_CHECKING:
    from copyhold.apis.meta import Manifest
    from copyhold.apis.record import Record
    from copyhold.manager.cli.explain.explanation import Explanation, ParentClaim
    from copyhold.manager.client.planner.planner import Planner

SHOWN = 5
"""The maximum number of fields that are listed for one parameter."""

LONGEST = 80
"""The maximum length of the Template source text that is shown."""


@click.command()
@click.option(
    "-n",
    "--namespace",
    "place",
    default="",
    metavar="NAMESPACE",
    help="The namespace of the object, and the default for the files.",
)
@source_options
@click.option(
    "-o", "--output", type=click.Choice(["text", "json", "yaml"]), default="text", show_default=True, help="The output format."
)
@click.argument("word", metavar="KIND/NAME")
@click.argument("field", default="")
@failing_plainly
def explain(place: str, output: str, word: str, field: str, **given: Any) -> int:
    """Show which parent and template an object or one of its fields comes from.

    For a whole object, the command also shows what would remove it, and whether that needs a confirmation.
    For a missing object, it shows which parent leaves out its namespace, or is held back.
    For a parent, it lists the targets. It writes nothing. KIND is a kind, a plural or a short name, as in kubectl.
    Add .GROUP if it is ambiguous. FIELD is a path such as .spec.ports[0].port, .spec.containers[name=web].image or
    .metadata.labels[example.com/team].

    To find the Template parameters that affect a field, the command renders the Template again with a different value for each
    parameter. It impersonates the ServiceAccount that applied the object, unless an option names another.

    \b
    Examples:
      copyhold explain configmap/tenant -n solar-dev
      copyhold explain resourcequota/baseline .spec.hard.pods -n solar-dev -f demo

    \b
    Exit codes:
      0  success
      1  an error, or the object or the field does not exist and is not rendered
      2  wrong usage
    """
    from copyhold.manager.cli.explain.explanation import explain as ask
    from copyhold.manager.common.yaml_writer import to_yaml

    sources = PlanSources(files_namespace=place, **given)

    async def work() -> Explanation:
        with Progress() as progress:
            async with open_planner(sources, progress) as planner:
                if not sources.offline:
                    await _warn_of_outage(planner)
                return await ask(planner, word, place, field)

    found = in_loop(work())
    if output == "json":
        click.echo(json.dumps(document(found), indent=2, ensure_ascii=False, default=expanded))
        return 0
    if output == "yaml":
        click.echo(to_yaml(document(found)), nl=False)
        return 0
    for line in lines(found):
        click.echo(plain(line))
    return 0


async def _warn_of_outage(planner: Planner) -> None:
    from copyhold.manager.client.overview.controller_health import Health, read_health

    controller = await read_health(planner.reader, planner.now)
    if controller.health is Health.DOWN and controller.version:  # otherwise a note says that its settings are unknown
        command = controller.command
        say(f"copyhold: warning: the controller is down, so nothing is applied and each state may be outdated: see `{command}`")


# Text output.


def lines(found: Explanation) -> Iterator[str]:
    """Format an explanation as lines of text."""
    from copyhold.manager.cli.explain.removal_lines import removal_rows
    from copyhold.policy.wording.causes import with_place

    yield str(found.key) if found.there else f"{found.key} (does not exist)"
    if found.field and found.there:
        value = "(none)" if found.value is None else json.dumps(found.value, default=expanded)
        yield _row("field", f"{found.field}: {value}")
    if found.field and found.value is not None and found.tracked and not found.owned:
        yield _row("owned by", "no field manager: the API server set it")
    for owned in found.owned:
        sub = f" of {owned.holder.subresource}" if owned.holder.subresource else ""
        who = f"{owned.parent} ({owned.holder.manager})" if owned.parent else owned.holder.manager
        yield _row("owned by", f"{who}, {owned.holder.operation}{sub}")
    for claim in found.claims:
        yield from _claim_lines(claim, bool(found.field))
        yield from (_row(head, text) for head, text in removal_rows(claim.removals))
        yield from (_row("  note", note) for note in claim.notes)
    if found.there and not found.claims and found.parent is None:
        yield _row("managed by", "no parent that you may read" if found.omissions else "no parent")
    if found.parent is not None:
        yield from _target_lines(found)
    yield from (_row("option", option) for option in found.options)
    if found.only_namespace:
        yield _row("left out", f"all parents outside namespace {found.key.namespace}, because you may not list them")
    else:
        yield from (_row("left out", with_place(omission.kind, omission.message)) for omission in found.omissions)


def _claim_lines(claim: ParentClaim, field: bool) -> Iterator[str]:
    from copyhold.apis.record import SHARED
    from copyhold.manager.cli.explain.influence import Effect

    record = claim.record
    words = [claim.mark or ("would create it" if claim.sources and record is None else "not managed")]
    words += [f"as {record.account}"] if record is not None and record.account else []
    words += [f"last applied {record.last_apply}"] if record is not None and record.last_apply else []
    words += ["being deleted"] if claim.deleting else []
    yield _row("parent", f"{claim.parent}: {', '.join(words)}")
    if record is not None:
        message = f": {record.message}" if record.message else ""
        unit = "" if record.unit in ("", SHARED) else f", for {record.unit}"
        yield _row("  state", f"{record.reason}{message}{unit}")
    for source in claim.sources:
        yield _row("  from", source)
    if claim.written is not None:
        text = claim.written.text if len(claim.written.text) <= LONGEST else f"{claim.written.text[: LONGEST - 4]} ..."
        yield _row("  written", f"{claim.written.place}: {text}" if text else claim.written.place)
    elif not claim.renders:
        yield _row("  written", "nowhere: the rendered manifest does not have this field")
    if claim.frozen:
        yield _row("  frozen", "the object keeps its first content; the lines below show what would be rendered now")
    if claim.problem is not None:
        yield _row("  failed", f"{claim.problem.reason}: {claim.problem}")
    elif record is not None and not (claim.sources or claim.deleting or claim.is_unchecked):
        yield _row("  from", "nothing: the object is no longer rendered")
    for one in claim.influences:
        if not claim.renders and one.reach is Effect.NOT:
            continue
        paths = "" if field or not one.paths else f": {', '.join(one.paths[:SHOWN])}{_more(len(one.paths))}"
        yield _row("  parameter", f"{one.name} ({one.origin}) {one.reach}{paths}")


def _more(count: int) -> str:
    return f" and {count - SHOWN} more" if count > SHOWN else ""


def _target_lines(found: Explanation) -> Iterator[str]:
    from copyhold.manager.cli.explain.explanation import cordon_note

    assert found.parent is not None  # noqa: S101 - only called for a parent
    for condition in found.parent.status.get("conditions") or ():
        if condition["type"] == "Ready":
            yield _row("ready", f"{condition['status']}, {condition['reason']}: {condition['message']}")
        elif condition["type"] == "Drifted":
            yield _row("drift", condition["message"])
            yield _row("note", cordon_note(found.parent))
    some = f"{len(found.targets)}" if found.targets else "0 so far: `copyhold plan` shows what it would create"
    yield _row("targets", some)
    for record in found.targets:
        how = "created" if record.created else "adopted" if record.uid else "not managed"
        message = f": {record.message}" if record.message else ""
        yield _row("", f"{record.ref}: {how}, {record.reason}{message}")


def _row(head: str, text: str) -> str:
    return f"  {head:11} {text}".rstrip()


# JSON and YAML output.


def document(found: Explanation) -> Manifest:
    """The explanation as an `explain.copyhold.dev/v1` document. Fields are never removed from it; empty ones are omitted."""
    from copyhold.manager.cli.plan.output.structured import omission_document

    return _without_empty(
        apiVersion="explain.copyhold.dev/v1",
        kind="Explanation",
        object=_without_empty(group=found.key.group, kind=found.key.kind, namespace=found.key.namespace, name=found.key.name),
        there=found.there,
        field=found.field,
        value=found.value,
        owners=[
            _without_empty(
                manager=one.holder.manager, operation=one.holder.operation, subresource=one.holder.subresource, parent=one.parent
            )
            for one in found.owned
        ],
        parents=[_claim_document(claim) for claim in found.claims],
        targets=[_record_document(record) for record in found.targets],
        options=list(found.options),
        omissions=[omission_document(omission) for omission in found.omissions],
    )


def _claim_document(claim: ParentClaim) -> Manifest:
    from copyhold.manager.cli.explain.removal_lines import removal_document

    problem = claim.problem
    return _without_empty(
        parent=claim.parent,
        mark=claim.mark,
        record=_record_document(claim.record) if claim.record is not None else None,
        sources=list(claim.sources),
        written=_without_empty(place=claim.written.place, text=claim.written.text) if claim.written is not None else None,
        frozen=claim.frozen,
        deleting=claim.deleting,
        problem=_without_empty(reason=str(problem.reason), message=str(problem)) if problem is not None else None,
        parameters=[
            _without_empty(name=one.name, origin=one.origin, reach=one.reach.name.lower(), paths=list(one.paths))
            for one in claim.influences
        ],
        removals=[removal_document(removal) for removal in claim.removals],
        notes=list(claim.notes),
    )


def _record_document(record: Record) -> Manifest:
    ref = record.ref
    return _without_empty(
        group=ref.group,
        version=ref.version,
        kind=ref.kind,
        namespace=ref.namespace,
        name=ref.name,
        uid=record.uid,
        unit=record.unit,
        item=record.item,
        tenant=record.tenant,
        account=record.account,
        created=record.created,
        lastApply=record.last_apply,
        reason=str(record.reason),
        message=record.message,
    )


def _without_empty(**fields: Any) -> Manifest:
    return {name: value for name, value in fields.items() if value not in ("", None, [], {}, False)}
