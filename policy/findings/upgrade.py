"""The findings for the steps of the upgrade guide that are still to be done. They are notes, so they fail no pipeline."""

import json
from collections.abc import Iterable, Iterator, Sequence

from apis.kind import Parent
from apis.meta import Key, Manifest, Ref, text_at
from policy.apply.field_managers import deploying_tool, is_shared_with_argo_cd
from policy.apply.offer import is_offer
from policy.findings.finding import Finding, Places, Urgency
from policy.kube.argocd import COMPARE_OPTIONS, INCLUDE_MUTATIONS, includes_mutations, resources_of
from policy.rbac.generated import ENDS_WITH_PARENT, TEMPLATES, is_generated, role_name
from policy.upgrade.roles import is_earlier_output

REASON = "UpgradeIncomplete"

_WITHOUT_FILES = "If `copyhold apply` or `copyhold copy` has written them, run that command again instead."


def role_findings(subjects: Iterable[Parent], bindings: Iterable[Manifest]) -> Iterator[Finding]:
    """One note for each subject whose root binding is outdated. A tenant cannot forge that of another parent."""
    outdated = {(Ref.of(each).namespace, Ref.of(each).name): each for each in bindings if _needs_new_output(each)}
    for subject in subjects:
        root = outdated.get((subject.namespace, role_name(subject)))
        if root is not None and not subject.deleting:
            tool = deploying_tool(root)
            place = f"the source from which {tool} applies them." if tool else f"your files. {_WITHOUT_FILES}"
            yield _note(
                subject,
                "An earlier release has printed its roles. Flux can wait for them after a revert, and they may not suffice"
                " to prune if they are deleted first.",
                f"Print the roles again, with the options that you have used before, and replace them in {place}",
                f"copyhold rbac {subject.argument}",
            )


def _needs_new_output(binding: Manifest) -> bool:
    """The roles of `copyhold apply` are in no file, unless a tool has taken them over. Release 0.5.0 did not annotate them."""
    is_in_file = not text_at(binding, "metadata", "annotations", ENDS_WITH_PARENT) or bool(deploying_tool(binding))
    return is_generated(binding) and is_earlier_output(binding) and is_in_file


def application_findings(subjects: Sequence[Parent], applications: Iterable[Manifest]) -> Iterator[Finding]:
    """One note for each Application of Argo CD that lacks the option, on the first of its parents and permit templates."""
    by_key: dict[Key, Parent] = {each.ref.key: each for each in subjects if each.kind.is_parent or each.kind in TEMPLATES}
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
