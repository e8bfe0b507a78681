"""Recognises Go template syntax (Helm, Capsule, Prometheus) in a Jinja2 template, and translates one action for a message."""

import re
from collections import deque

from copyhold.manager.render.names import Names, field

_ACTION = re.compile(r"\{\{-?\s*((?:(?!\{\{).){1,300}?)\s*-?\}\}", re.DOTALL)
_STRING = r'"(?:\\.|[^"\\])*"|`[^`]*`'
_TOKEN = re.compile(rf"{_STRING}|:=|[(),|]|[^\s(),|]+")
_KEYWORDS = r"(?:if|range|with|else|define|template|include|block)\s+[^\s(]|if \(|(?:else|end|range)$"
_GO = re.compile(rf'(?:^|[\s(|])\.(?!\d)|\$|^/\*|^(?:{_KEYWORDS})|\|\||(?:^|\|)\s*[A-Za-z]\w*\s+["\d]')
_PROMETHEUS = re.compile(r"\$(?:labels|value|externalLabels|externalURL)\b|\.(?:Common|Group)?Labels\b|\.(?:Alerts|Value)\b")
_HELM = re.compile(r"\.(?:Values|Chart|Release|Capabilities|Files|Template)\b|^(?:include|template|define|tpl)\s")
_VARIABLE = re.compile(r"\$?(\w*)((?:\.[A-Za-z_][\w-]*)*)")

FILTERS = {
    "toYaml": "toyaml",
    "toYAML": "toyaml",
    "toJSON": "tojson",
    "toLower": "lower",
    "toUpper": "upper",
    "to_nice_yaml": "toyaml",
    "toJson": "tojson",
    "to_nice_json": "tojson",
    "toPrettyJson": "tojson",
    "toRawJson": "tojson",
    "quote": "tojson",
    "squote": "tojson",
    "fromYaml": "fromyaml",
    "fromJson": "fromjson",
    "b64enc": "b64encode",
    "b64dec": "b64decode",
    "sha256": "sha256sum",
    "len": "length",
    "toString": "string",
    "atoi": "int",
    "uniq": "unique",
    "sortAlpha": "sort",
    "lowercase": "lower",
    "uppercase": "upper",
    **{name: name for name in ("default", "first", "int", "join", "last", "lower", "replace", "sha256sum", "trim", "upper")},
}
"""Functions of Helm and Ansible, and the filter that does the same."""

OTHERWISE = {
    "nindent": "`indent(N, true)` on a new line, or `tojson`, which needs no indentation",
    "trunc": "a slice such as `value[:63]`",
    "printf": "`'%s-%s' | format(a, b)`",
    "split": "`value.split(',')`",
    "splitList": "`value.split(',')`",
    "keys": "`value.keys()`",
    "hasKey": "`'key' in value`",
    "contains": "`'text' in value`",
    "hasPrefix": "`value.startswith('text')`",
    "hasSuffix": "`value.endswith('text')`",
    "trimPrefix": "`value.removeprefix('text')`",
    "trimSuffix": "`value.removesuffix('text')`",
    "ternary": "`a if condition else b`",
    "required": "the value alone, because a missing value is always an error",
    "lookup": "`context.resources` of the group",
    "randAlphaNum": "`random_string(N)`",
    "uuidv4": "`uuid4()`",
    "nil": "`none`",
    "null": "`none`",
}
"""The Jinja2 replacements for names that have no equivalent filter."""

CONVERTER = "If this is a placeholder of Capsule, convert the manifest with `copyhold import capsule`"
"""The remedy for `{{tenant.name}}` and `{{namespace}}`."""

_NOT_GO = "templates are Jinja2, not Go templates"
_GO_ENGINE = "Go syntax works only in the field `template` with `engine: gotemplate`, and not in permit templates"

_OPERATORS = {"eq": "==", "ne": "!=", "lt": "<", "le": "<=", "gt": ">", "ge": ">=", "and": "and", "or": "or", "add": "+"}
_BLOCK = re.compile(
    r"\{%[-+]?\s*(?:(?P<tag>if|for|endif|endfor)\b)(?:\s+(?:\w+\s*,\s*)?(?P<target>\w+)\s+in\b)?"
    r"|\{\{-?\s*(?P<word>if|range|with|end)\b(?:\s+(?:\$\w+\s*,\s*)?\$(?P<variable>\w+)\s*:=)?"
)
_END = re.compile(r"\{\{-?\s*end\s*-?\}\}")


class _Untranslatable(Exception):
    """The action has no simple Jinja2 form."""


def advice(source: str, line: int, names: Names, literal: str) -> str:
    """Return advice on the Go action in this line of a template, or "" if there is none. `literal` is the fallback advice."""
    found = _action_in(source, line)
    if found is None:
        return ""
    action = found[1]
    if "||" in action or "request.object" in action:
        return "templates are Jinja2, not JMESPath: write `{{ namespace.metadata.labels['example.com/key'] | default('x') }}`"
    if _PROMETHEUS.search(action):
        return f"{_NOT_GO}, and this looks like a template for Prometheus or Alertmanager: {literal}"
    return f"{_translation(found, names, literal)}; {_GO_ENGINE}"


def line_of_end(source: str) -> int:
    """The line of the first `{{ end }}`, or 0. Jinja2 reads it as a variable, and then misses the end of a block."""
    found = _END.search(source)
    return 0 if found is None else source.count("\n", 0, found.start()) + 1


def _translation(found: re.Match[str], names: Names, literal: str) -> str:
    action, variables = found[1], ", ".join(names.variables)
    if _HELM.search(action):
        return f"{_NOT_GO}, and Helm's values and includes do not exist here: use {variables}; {literal}"
    translator = _Translator(names, _open_blocks(found.string[: found.start()]))
    try:
        written = translator.statement(action)
    except _Untranslatable, IndexError:  # IndexError: the action ends too early
        if function := next((word for word in _TOKEN.findall(action) if word in OTHERWISE), None):
            return f"{_NOT_GO}: in place of `{function}`, use {OTHERWISE[function]}"
        return f"{_NOT_GO}: write `{{{{ a.b | filter(argument) }}}}`, `{{% if a %}}` and `{{% for x in a %}}`; {literal}"
    # A comment or a raw string is not repeated, because only double quotes are masked in a group with a Secret.
    shown = "" if "`" in action or action.startswith("/*") else f" in place of `{found[0]}`"
    if not translator.unknown:
        return f"{_NOT_GO}: write `{written}`{shown}"
    if names.params is None:
        return f"{_NOT_GO}, and `.{translator.unknown[0]}` does not exist here: the variables are {variables}; {literal}"
    return (
        f"{_NOT_GO}: write `{written}`{shown}, and add `{translator.unknown[0]}` to the properties in spec.paramSchema; {literal}"
    )


def _action_in(source: str, line: int) -> re.Match[str] | None:
    start = sum(len(text) + 1 for text in source.split("\n")[: max(line - 1, 0)])
    end = (source + "\n").find("\n", start)
    for found in _ACTION.finditer(source, start, end + 300):
        action = found[1]
        called = re.match(r"(\w+)\s+[\w(]", action)
        is_call = called is not None and called[1] in {*FILTERS, *OTHERWISE, *_OPERATORS, "index"}
        if found.start() < end and (is_call or _GO.search(re.sub(rf"{_STRING}|'[^']*'", '""', action))):
            return found
    return None


def _open_blocks(before: str) -> list[str]:
    """For each block that is open after this text, in either syntax: the variable of its loop, or "" for an `if`."""
    blocks: list[str] = []
    for found in _BLOCK.finditer(before):
        word = found["tag"] or found["word"]
        if word.startswith("end"):
            del blocks[-1:]
        else:
            blocks.append("" if word == "if" else found["target"] or found["variable"] or "item")
    return blocks


class _Translator:
    """Translates one action. `unknown` collects the fields of Go's root that the group does not have."""

    def __init__(self, names: Names, blocks: list[str]) -> None:
        self._names, self._blocks = names, blocks
        self.unknown: list[str] = []

    def statement(self, action: str) -> str:
        end = "{% endfor %}" if any(self._blocks[-1:]) else "{% endif %}"
        if fixed := {"end": end, "else": "{% else %}", "range": "{% for item in items %}"}.get(action):
            return fixed
        if action.startswith("/*"):
            return "{# comment #}"
        action = re.sub(
            r"\bto(?:Yaml|YAML)\b(.*?)\s*\|\s*n?indent \d+", r"toJson\1", action
        )  # JSON is YAML that needs no indentation
        keyword = re.match(r"(?:(if|else if|range|with)\s+)?(?:(?:\$(\w+)\s*,\s*)?\$(\w+)\s*:=\s*)?", action)
        assert keyword is not None  # noqa: S101 - the pattern matches the empty string
        word, key, name = keyword.groups()
        tokens = deque(_TOKEN.findall(action[keyword.end() :]))
        value, item = self._pipeline(tokens), name or "item"
        if tokens:
            raise _Untranslatable
        forms = {
            "if": f"{{% if {value} %}}",
            "else if": f"{{% elif {value} %}}",
            "with": f"{{% for {item} in [{value}] if {item} %}}",  # Jinja2's `with` tests nothing, and has no `else`
            "range": f"{{% for {key}, {item} in {value}.items() %}}" if key else f"{{% for {item} in {value} %}}",
        }
        return forms.get(word) or (f"{{% set {name} = {value} %}}" if name else f"{{{{ {value} }}}}")

    def _pipeline(self, tokens: deque[str]) -> str:
        value = self._command(tokens, [])
        while tokens and tokens[0] == "|":
            tokens.popleft()
            value = self._command(tokens, [value])
        return value

    def _command(self, tokens: deque[str], piped: list[str]) -> str:
        """One stage of a pipeline. In Go, the piped value is the last argument."""
        is_call = bool(piped) or (tokens[0].isidentifier() and len(tokens) > 1 and tokens[1] not in ("|", ")"))
        function = tokens.popleft() if is_call else ""
        values = []
        while tokens and tokens[0] not in ("|", ")"):
            values.append(self._operand(tokens))
        values += piped
        if function in FILTERS:
            *arguments, subject = values or [""]
            return f"{subject} | {FILTERS[function]}" + (f"({', '.join(arguments)})" if arguments else "")
        if function in ("index", "get"):
            return values[0] + "".join(f"[{key.replace(chr(34), chr(39))}]" for key in values[1:])
        if function in _OPERATORS and len(values) == 2:
            return f" {_OPERATORS[function]} ".join(values)
        if function == "printf":
            return f"{values[0]} | format({', '.join(values[1:])})"
        if function not in ("", "not") or len(values) != 1:
            raise _Untranslatable
        return f"{function} {values[0]}".lstrip()

    def _operand(self, tokens: deque[str]) -> str:
        token = tokens.popleft()
        if token == "(":  # noqa: S105 - a token of the syntax
            inner = self._pipeline(tokens)
            tokens.popleft()
            chained = tokens.popleft().split(".")[1:] if tokens and tokens[0].startswith(".") and " " not in inner else []
            return f"({inner})" if " " in inner else inner + "".join(map(field, chained))
        if token[0] in '"`':
            return f'"{token[1:-1]}"'
        dot = next(filter(None, reversed(self._blocks)), "")
        variable = _VARIABLE.fullmatch(f"{dot}{token}".removesuffix(".") if token[0] == "." else token)
        if variable is None or not (variable[1] or variable[2]):
            raise _Untranslatable
        fields = variable[2].split(".")[1:]
        root, *fields = [variable[1], *fields] if variable[1] else self._from_root(*fields)
        return re.sub(
            r"^(tenant|namespace|parent)\.(?i:(name|labels|annotations))\b",
            lambda found: f"{found[1]}.metadata.{found[2].lower()}",
            root + "".join(map(field, fields)),
        )

    def _from_root(self, name: str, *rest: str) -> list[str]:
        """The variable and the fields for a path from Go's root, where Capsule also has the parameters and the indexes."""
        if variable := self._names.variable_with(name):
            return [variable, name, *rest]
        if (name, *rest[:1]) == ("context", "resources"):
            return [name, *rest[1:]]
        if name == "replications":
            return ["parent", *rest]
        if name in self._names.variables:
            return [name, *rest]
        self.unknown.append(name)
        return ["params", name, *rest]
