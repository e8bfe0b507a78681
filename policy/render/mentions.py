"""Determines whether a group may have a target, from its text and without rendering it.

For example, a group with only a ConfigMap named `db-{{ tenant }}` may have the ConfigMap `db-solar`, and cannot have a Secret.
"""

import re
from enum import IntEnum

from copyhold.apis.intent import Group, Intent
from copyhold.apis.meta import Key, text_at
from copyhold.policy.tenancy import BY_NAMESPACE

_EXPRESSIONS = re.compile(r"\{[{%#](?:.*[}%#]\}|.*)", re.DOTALL)  # from the first to the last, which may be unclosed
_NAME = re.compile(r"""\bname["']?:[ \t]*["']?([\w.:-]*)(\{[{%])?""")  # the fixed start of a name, and `{{` if more follows


class Mention(IntEnum):
    """How clearly a group refers to a target."""

    NONE = 0  # it cannot render the target
    POSSIBLE = 1  # a template can render anything
    PATTERN = 2  # it has the kind, and a name or a selector that may match
    EXACT = 3


class Mentions:
    """The kinds and names in a group. Call it with the key of a target."""

    def __init__(self, group: Group) -> None:
        self._template = group.template
        self._names = set(_NAME.findall(group.template))
        self._open = bool(group.template or group.instance)  # it may render anything
        self._exact: set[tuple[str, str, str]] = set()  # kind, name and namespace: "" for any, and "/" for cluster-scoped
        self._patterns: set[tuple[str, str]] = set()  # kind and name, of which one is empty or has an expression

        for manifest in (*group.targets, *group.rendered):
            name = text_at(manifest, "metadata", "name")
            namespace = text_at(manifest, "metadata", "namespace")
            self._add(text_at(manifest, "kind"), name, namespace)
        for query in group.copies:
            self._add(query.kind, query.copy_name or query.name, "")

    def _add(self, kind: str, name: str, namespace: str) -> None:
        self._open |= kind.endswith("List")
        is_literal = kind and name and "{" not in kind + name
        if is_literal:
            self._exact.add((kind, name, "" if "{" in namespace else namespace))
            self._exact.add((kind, name, "/"))  # a cluster-scoped target ignores its namespace
        else:
            self._patterns.add((kind, name))

    def __call__(self, key: Key) -> Mention:
        """The clearest reference to this target."""
        if (key.kind, key.name, "") in self._exact or (key.kind, key.name, key.namespace or "/") in self._exact:
            return Mention.EXACT
        if any(_fits(kind, key.kind) and _fits(name, key.name) for kind, name in self._patterns):
            return Mention.PATTERN
        if key.kind in self._template and self._template_names(key.name):
            return Mention.PATTERN
        return Mention.POSSIBLE if self._open else Mention.NONE

    def _template_names(self, name: str) -> bool:
        """Whether the template has this name, or its start followed by an expression."""
        return any(name.startswith(text) if expression else name == text for text, expression in self._names)


def _may_name_namespace(group: Group, namespace: str) -> bool:
    """Whether the items of a group may have a target in this namespace, even if it is not their unit."""
    if group.for_each is None:
        return False
    has_list = any(text_at(target, "kind").endswith("List") for target in group.targets)
    stated = filter(None, (text_at(target, "metadata", "namespace") for target in group.targets))
    return has_list or "namespace" in group.template or any(_fits(text, namespace) for text in stated)


def unit_for(intent: Intent, key: Key) -> str:
    """The only unit that can render a target, or "" if any unit can."""
    if any(_may_name_namespace(group, key.namespace) for group in intent.groups):
        return ""
    return key.namespace if intent.scope.kind in BY_NAMESPACE else ""


def may_name_subject(group: Group, name: str) -> bool:
    """Whether a binding of the group may have a subject with this name."""
    if "subjects" in group.template or any(query.kind.endswith("Binding") for query in group.copies):
        return True
    for target in (*group.targets, *group.rendered):
        subjects = target.get("subjects") or []
        if not isinstance(subjects, list):  # an expression can give any subject
            return True
        if any(_fits(text_at(subject, "name"), name) for subject in subjects):
            return True
    return False


def _fits(template: str, text: str) -> bool:
    """Whether a string with expressions may render to this text. An empty string matches any text."""
    start, *rest = _EXPRESSIONS.split(template)
    if not rest:
        return template in ("", text)
    return text.startswith(start.strip()) and text.endswith(rest[-1].strip())
