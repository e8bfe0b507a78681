"""Recognises Go template syntax (Helm, Capsule, Prometheus) in a Jinja2 template, and translates one action for a message."""

import re
from collections import deque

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
"""What to use for names that no filter replaces."""

CONVERTER = "If this is a placeholder of Capsule, convert the manifest with `copyhold import capsule`"
"""The remedy for `{{tenant.name}}` and `{{namespace}}`."""

_NOT_GO = "templates are Jinja2, not Go templates"
_GO_ENGINE = "Go syntax works only in the field `template` with `engine: gotemplate`, and not in permit templates"

_OPERATORS = {"eq": "==", "ne": "!=", "lt": "<", "le": "<=", "gt": ">", "ge": ">=", "and": "and", "or": "or", "add": "+"}
_STATEMENTS = {"end": "{% endif %}` or `{% endfor %}", "else": "{% else %}", "range": "{% for item in items %}"}


class _Untranslatable(Exception):
    """The action has no simple Jinja2 form."""


def advice(source: str, line: int, variables: frozenset[str], literal: str) -> str:
    """What to do about the Go action in this line of a template, or "" if it has none. `literal` is the fallback remedy."""
    action = _action_in(source, line)
    if action is None:
        return ""
    if "||" in action or "request.object" in action:
        return "templates are Jinja2, not JMESPath: write `{{ namespace.metadata.labels['example.com/key'] | default('x') }}`"
    if _PROMETHEUS.search(action):
        return f"{_NOT_GO}, and this looks like a template for Prometheus or Alertmanager: {literal}"
    return f"{_translation(action, variables, literal)}; {_GO_ENGINE}"


def _translation(action: str, variables: frozenset[str], literal: str) -> str:
    if _HELM.search(action):
        return f"{_NOT_GO}, and Helm's values and includes do not exist here: use {', '.join(sorted(variables))}; {literal}"
    try:
        written = _statement(action)
    except (_Untranslatable, IndexError):  # IndexError: the action ends too early
        if function := next((word for word in _TOKEN.findall(action) if word in OTHERWISE), None):
            return f"{_NOT_GO}: in place of `{function}`, use {OTHERWISE[function]}"
        return f"{_NOT_GO}: write `{{{{ a.b | filter(argument) }}}}`, `{{% if a %}}` and `{{% for x in a %}}`; {literal}"
    roots = set(re.findall(r"(?<![\w)\]])\$?\.(\w+)", re.sub(_STRING, "", action)))
    return f"{_NOT_GO}: write `{written}`" + (f"; {literal}" if roots - variables else "")


def _action_in(source: str, line: int) -> str | None:
    start = sum(len(text) + 1 for text in source.split("\n")[: max(line - 1, 0)])
    end = (source + "\n").find("\n", start)
    for found in _ACTION.finditer(source, start, end + 300):
        action = found[1]
        called = re.match(r"(\w+)\s+[\w(]", action)
        is_call = called is not None and called[1] in {*FILTERS, *OTHERWISE, *_OPERATORS, "index"}
        if found.start() < end and (is_call or _GO.search(re.sub(rf"{_STRING}|'[^']*'", '""', action))):
            return action
    return None


def _statement(action: str) -> str:
    if action.startswith("/*"):
        return "{# comment #}"
    if action in _STATEMENTS:
        return _STATEMENTS[action]
    action = re.sub(r"\btoYaml\b(.*?)\s*\|\s*n?indent \d+", r"toJson\1", action)  # JSON is YAML that needs no indentation
    keyword = re.match(r"(?:(if|else if|range|with)\s+)?(?:(?:\$(\w+)\s*,\s*)?\$(\w+)\s*:=\s*)?", action)
    assert keyword is not None  # noqa: S101 - the pattern matches the empty string
    word, key, name = keyword.groups()
    tokens = deque(_TOKEN.findall(action[keyword.end() :]))
    value = _pipeline(tokens)
    if tokens:
        raise _Untranslatable
    forms = {
        "if": f"{{% if {value} %}}",
        "else if": f"{{% elif {value} %}}",
        "with": f"{{% with {name or 'item'} = {value} %}}",
        "range": f"{{% for {key}, {name} in {value}.items() %}}" if key else f"{{% for {name or 'item'} in {value} %}}",
    }
    return forms.get(word) or (f"{{% set {name} = {value} %}}" if name else f"{{{{ {value} }}}}")


def _pipeline(tokens: deque[str]) -> str:
    value = _command(tokens, [])
    while tokens and tokens[0] == "|":
        tokens.popleft()
        value = _command(tokens, [value])
    return value


def _command(tokens: deque[str], piped: list[str]) -> str:
    """One stage of a pipeline. In Go, the piped value is the last argument."""
    is_call = bool(piped) or (tokens[0].isidentifier() and len(tokens) > 1 and tokens[1] not in ("|", ")"))
    function = tokens.popleft() if is_call else ""
    values = []
    while tokens and tokens[0] not in ("|", ")"):
        values.append(_operand(tokens))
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


def _operand(tokens: deque[str]) -> str:
    token = tokens.popleft()
    if token == "(":  # noqa: S105 - a token of the syntax
        inner = _pipeline(tokens)
        tokens.popleft()
        fields = _fields(tokens.popleft()) if tokens and tokens[0].startswith(".") and " " not in inner else ""
        return f"({inner})" if " " in inner else inner + fields
    if token[0] in '"`':
        return f'"{token[1:-1]}"'
    variable = _VARIABLE.fullmatch(token)
    if variable is None or token == "$":  # noqa: S105 - a token of the syntax
        raise _Untranslatable
    path = (variable[1] + _fields(variable[2])).removeprefix(".")
    return re.sub(
        r"^(tenant|namespace|parent)\.(?i:(name|labels|annotations))\b", lambda m: f"{m[1]}.metadata.{m[2].lower()}", path
    )


def _fields(text: str) -> str:
    return "".join(f"['{name}']" if "-" in name else f".{name}" for name in text.split(".")[1:])
