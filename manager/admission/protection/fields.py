"""The variables that tell whose fields a request changes.

The API server updates managedFields before admission, and removes each changed field from the entries of the other field
managers. An update therefore keeps a parent's fields exactly if it keeps that parent's entry.

An entry may lose two kinds of field: a list of `mergeLists`, and an empty value that another controller fills.
"""

from copyhold.apis.copyhold.policy import LIST_DEPTH
from copyhold.apis.meta import LISTS_PREFIX
from copyhold.manager.admission.placeholders import BLANK_KEYS
from copyhold.manager.admission.protection.rule import cel
from copyhold.manager.admission.protection.shared import ENTRY_UID, NEW_ENTRIES, OLD_ENTRIES


def _contains(new: str, old: str, path: str = "''", depth: int = 0) -> str:
    """CEL: the field set `new` contains `old`, except for the quoted paths in the string `lists`. Both sets are at `path`.

    CEL has no recursion, so the expression repeats itself for each level down to `LIST_DEPTH`.
    """
    if depth == LIST_DEPTH:
        return "false"
    key = f"k{depth}"
    field_path = f"{path} + '.' + {key}.substring(2)"
    contains_below = _contains(f"{new}[?{key}].orValue({{}})", f"{old}[{key}]", field_path, depth + 1)
    return cel(f"""
        {old}.all({key},
            {new}[?{key}] == optional.of({old}[{key}])
            || ({key}.startsWith('f:') && (
                // The field is one of the exceptions.
                lists.contains('"' + {field_path} + '"')
                // An exception is below the field, and the rest is kept.
                || ({old}[{key}].size() > 0 && lists.contains('"' + {field_path} + '.') && {contains_below})
            ))
        )
    """)


_ENTRY_KEPT = cel(f"""
    // A macro over a list of one value binds that value to the name `lists`.
    [variables.oldMarks[?('{LISTS_PREFIX}' + {ENTRY_UID})].orValue('') + variables.blankKeys].all(lists,
        {NEW_ENTRIES}.exists(n,
            n == e
            || (
                lists != '' && n.manager == e.manager && n.operation == e.operation && n.apiVersion == e.apiVersion
                && {_contains("n.fieldsV1", "e.fieldsV1")}
            )
        )
    )
""")
"""The update keeps the entry `e`, except for the fields that it may lose."""

VARIABLES = {
    # The entries of all parents are exactly the same.
    "entriesKept": f"{NEW_ENTRIES} == {OLD_ENTRIES}",
    # The paths of the empty values that another controller may fill.
    "blankKeys": BLANK_KEYS,
    # The UIDs of the parents whose fields the request changes. A parent without an entry counts too.
    "changed": cel(f"""
        variables.parents.filter(uid,
            object == null
            || !{OLD_ENTRIES}.exists(e, {ENTRY_UID} == uid)
            || !{OLD_ENTRIES}.all(e, {ENTRY_UID} != uid || {_ENTRY_KEPT})
        )
    """),
}
