"""Says why a parent does not render an object, if its spec or a target in another namespace has that kind and name."""

from collections.abc import Iterable

from copyhold.apis.intent import Group
from copyhold.apis.meta import Key, split_api_version, text_at
from copyhold.apis.problems import Invalid
from copyhold.apis.record import Record
from copyhold.policy.findings.coverage import Coverage, Service
from copyhold.policy.kube.conditions import ready_of


def absence(key: Key, found: Coverage, records: Iterable[Record]) -> str:
    """Why this parent does not render the object. Empty if nothing connects the two."""
    parent = found.parent
    try:
        naming = [group for group in parent.intent().groups if _names(group, key)]
    except Invalid:  # `found` has the error
        naming = []
    if not naming and not any(record.key._replace(namespace=key.namespace) == key for record in records):
        return ""

    causes = [cause for group, cause in found.excluded if group in naming or not naming]
    if found.service is Service.NOT_SELECTED:
        return f"{parent} does not select the namespace: {'; '.join(dict.fromkeys(filter(None, (found.cause, *causes))))}"
    if causes and len(causes) >= len(naming):
        return f"{parent} selects the namespace only with other groups: {'; '.join(dict.fromkeys(causes))}"
    if found.service is Service.UNKNOWN:
        return f"{parent} was not checked: {found.cause}"
    return f"{parent} does not render it here: {found.cause or ready_of(parent.status).get('message', '')}"


def _names(group: Group, key: Key) -> bool:
    named = [(query.api_version, query.kind, query.copy_name or query.name) for query in group.copies]
    named += [(text_at(each, "apiVersion"), text_at(each, "kind"), text_at(each, "metadata", "name")) for each in group.targets]
    return any((split_api_version(version)[0], kind, name) == (key.group, key.kind, key.name) for version, kind, name in named)
