"""The findings for the steps of the upgrade guide that are still to be done. They are notes, so they fail no pipeline."""

import json
import shlex
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from copyhold.apis.kind import Parent
from copyhold.apis.meta import Key, Manifest, Ref, text_at
from copyhold.policy.deploying_tools import deploying_tool, is_shared_with_argo_cd
from copyhold.policy.findings.finding import Finding, Places, Urgency
from copyhold.policy.kube.argocd import COMPARE_OPTIONS, INCLUDE_MUTATIONS, includes_mutations, resources_of
from copyhold.policy.offer import binder_of, is_offer, offered_role
from copyhold.policy.rbac.generated import ENDS_WITH_PARENT, has_roles, is_generated, role_name
from copyhold.policy.rbac.root_binding import prunes_by_namespace
from copyhold.policy.upgrade.roles import is_earlier_output

REASON = "UpgradeIncomplete"

_OLD_ROLES = "An earlier release has printed its roles. They may not suffice to prune unless it is deleted before them."


def role_findings(subjects: Sequence[Parent], bindings: Iterable[Manifest], *, is_complete: bool = True) -> Iterator[Finding]:
    """One note for each subject with an outdated main binding. The two objects of an offer share one.

    Unless the list of bindings `is_complete`, a namespaced subject may have more in other namespaces.
    """
    outdated: dict[str, list[Manifest]] = {}
    for binding in filter(_needs_new_output, bindings):
        outdated.setdefault(binding["metadata"]["name"], []).append(binding)

    def bindings_of(subject: Parent) -> list[Manifest]:
        """A namespaced parent has one in each of its namespaces. For the others, a tenant's RoleBinding does not count."""
        named = () if subject.deleting else outdated.get(role_name(subject), ())
        return [each for each in named if bool(Ref.of(each).namespace) == subject.kind.namespaced]

    binders = {binder_of(each.name).ref.key for each in subjects if is_offer(each.object) and bindings_of(each)}
    for subject in subjects:
        if (found := bindings_of(subject)) and subject.ref.key not in binders:
            namespaces = tuple(sorted({Ref.of(each).namespace for each in found} - {""}))
            note = _note(subject, _OLD_ROLES, *_advice(subject, found[0]))
            yield replace(note, places=Places(namespaces, complete=is_complete or not subject.namespace))


def _advice(subject: Parent, binding: Manifest) -> tuple[str, str]:
    """The remedy and the command for outdated roles. The command must not widen roles that are limited to namespaces."""
    tool = deploying_tool(binding)
    place = f"the source from which {tool} applies them" if tool else "your files"
    if is_offer(subject.object):
        command = f"copyhold permit offer {shlex.quote(offered_role(subject))} --name {subject.name} --export"
        return f"Export the offer again, and replace its objects in {place}.", command
    remedy = f"Print the roles again, with the options that you have used before, and replace them in {place}."
    if not tool:
        remedy += " If `copyhold apply` or `copyhold copy` has written them, run that command again instead."
    if subject.namespace:
        remedy += " If you may not list all namespaces, ask an administrator for the output."
    return remedy, f"copyhold rbac {subject.argument}{' --scope namespace' if prunes_by_namespace(binding) else ''}"


def _needs_new_output(binding: Manifest) -> bool:
    """The roles of `copyhold apply` are in no file, unless a tool has taken them over. Release 0.5.0 did not annotate them."""
    is_in_file = not text_at(binding, "metadata", "annotations", ENDS_WITH_PARENT) or bool(deploying_tool(binding))
    return is_generated(binding) and is_earlier_output(binding) and is_in_file


def application_findings(subjects: Sequence[Parent], applications: Iterable[Manifest]) -> Iterator[Finding]:
    """One note for each Application of Argo CD that lacks the option, on the first of its parents and permit templates."""
    by_key: dict[Key, Parent] = {each.ref.key: each for each in subjects if has_roles(each.kind)}
    for application in applications:
        if not includes_mutations(application) and (keys := by_key.keys() & resources_of(application)):
            ref = Ref.of(application)
            yield _note(
                by_key[min(keys)],
                f"Its Application {ref.namespace}/{ref.name} lacks the option {INCLUDE_MUTATIONS}, so Argo CD can ignore"
                " a commit that only removes a field, such as auto: true.",
                f"Add the option to the annotation {COMPARE_OPTIONS}, after a comma. If the Application is in Git, add it there.",
                f"kubectl edit applications.argoproj.io/{ref.name} -n {ref.namespace}",
            )


def offer_findings(template: Parent) -> Iterator[Finding]:
    """A note for an offer whose fields `permit offer` has applied, and not handed over to Argo CD."""
    if is_offer(template.object) and is_shared_with_argo_cd(template.object):
        empty = {"apiVersion": template.kind.api_version, "kind": template.kind.kind, "metadata": {"name": template.name}}
        yield _note(
            template,
            "The field manager kubectl shares its spec with Argo CD, so a commit that removes auto or autoIf has no effect.",
            "This command shows the template without the fields of kubectl. Check its spec.approvals, and run the command"
            " again without --dry-run=server.",
            f"echo '{json.dumps(empty, separators=(',', ':'))}' | kubectl apply --server-side -f - -o yaml --dry-run=server",
        )


def _note(subject: Parent, summary: str, remedy: str, command: str) -> Finding:
    places = Places((subject.namespace,) if subject.namespace else ())
    return Finding(
        subject=subject, urgency=Urgency.NOTE, reason=REASON, summary=summary, remedy=remedy, command=command, places=places
    )
