"""The CEL that lets a controller fill a placeholder (`policy/ssa/placeholders.py`) of a protected object.

Kubernetes fills the other placeholders itself, and protection never refuses its controllers.
"""

from copyhold.policy.ssa.placeholders import CA_BUNDLES, EVERY, INJECT_CA, INJECTED_KEY, TLS_KEYS

_BLANK = "oldObject.?data.orValue({{}})[?{}] == optional.of('')"
_IS_TLS = "request.kind.group == '' && request.kind.kind == 'Secret' && oldObject.?type == optional.of('kubernetes.io/tls')"
_IS_INJECTED = (
    f"request.kind.group == '' && request.kind.kind == 'ConfigMap' && variables.oldMarks[?'{INJECT_CA}'].orValue('') == 'true'"
)

BLANK_KEYS = (
    f"{_IS_TLS} ? {list(TLS_KEYS)}.filter(k, {_BLANK.format('k')}).map(k, '\".data.' + k + '\"').join(' ')"
    f" : {_IS_INJECTED} && !has(oldObject.data) ? '\".data\"' : ''"
)
"""The paths of the empty values that a parent owns until they are filled, written as in the annotation of merged lists."""


def only_placeholders(own_entries: str, created: str) -> str:
    """CEL: the update changes nothing but placeholders outside the metadata. Whether a parent has applied them is not checked."""
    owns_certificate = f"{own_entries}.exists(e, 'f:tls.crt' in e.fieldsV1[?'f:data'].orValue({{}}))"
    certificate = f"{_IS_TLS} && {created} && ({_BLANK.format(repr('tls.crt'))} || !{owns_certificate})"
    cases = [
        *(
            (f"request.kind.group == '{group}' && request.kind.kind == '{kind}'", path)
            for (group, kind), path in CA_BUNDLES.items()
        ),
        (_IS_INJECTED, f"data/{INJECTED_KEY}"),
        (certificate, f"data/{','.join(TLS_KEYS)}"),
    ]
    return " || ".join(f"({test} && {_same_except('object', 'oldObject', path.split('/'))})" for test, path in cases)


def _same_except(new: str, old: str, path: list[str]) -> str:
    """CEL: two values differ only at this path, whose last step may list several names. List entries have a `name`."""
    step, rest, at = path[0], path[1:], len(path)
    if step == EVERY:
        entries = f"{new}.all(n, {old}.exists(o, o.name == n.name && {_same_except('n', 'o', rest)}))"
        return f"{new}.map(n, n.name) == {old}.map(o, o.name) && {entries}"
    free = step.split(",") + (["metadata", "status"] if new == "object" else [])
    same = (
        f"{new}.all(f{at}, f{at} in {free} || (f{at} in {old} && {new}[f{at}] == {old}[f{at}]))"
        f" && {old}.all(f{at}, f{at} in {free} || f{at} in {new})"
    )
    if not rest:
        return same
    absent = "[]" if rest[0] == EVERY else "{}"
    return f"{same} && {_same_except(f'{new}.?{step}.orValue({absent})', f'{old}.?{step}.orValue({absent})', rest)}"
