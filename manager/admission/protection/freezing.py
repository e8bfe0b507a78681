"""The rule `freeze`. A user could otherwise block the parent without changing any of its fields."""

from copyhold.manager.admission.policies import IS_MANAGER, IS_RESTRICTED, MAY_DELETE_RECORDS, MAY_WRITE_RECORDS
from copyhold.manager.admission.protection.rule import Check, cel
from copyhold.manager.admission.restores import NAMES_NEW_RESTORE

_DATA_KIB = 512
_ANNOTATIONS_KIB = 128
_METADATA_KIB = 128
"""Half of each limit of the API server stays free for the parents. The three add up to half of etcd's limit for an object."""

_METADATA = ("generateName", "labels", "finalizers", "ownerReferences", "managedFields")
"""The fields of the metadata that a user may write, and whose size the API server does not limit."""


def _bytes_in(entries: str) -> str:
    """CEL: the size of the keys and values of an optional map. `size()` of a string would count characters."""
    return f"{entries}.orValue({{}}).map(k, k.size() + bytes({entries}.value()[k]).size()).sum()"


def _data_size(thing: str) -> str:
    """CEL: the size of the decoded data. The `data` of a Secret and the `binaryData` of a ConfigMap are in base64."""
    data, binary_data = _bytes_in(f"{thing}.?data"), _bytes_in(f"{thing}.?binaryData")
    return f"({data} * (request.kind.kind == 'Secret' ? 3 : 4) + {binary_data} * 3) / 4"


def _metadata_size(thing: str) -> str:
    """CEL: the size of `_METADATA` as text. CEL has no recursion, so only `format` can measure the nested managedFields."""
    values = ", ".join(f"dyn({thing}.metadata.?{name}.orValue(''))" for name in _METADATA)
    return f"bytes('{'%s' * len(_METADATA)}'.format([{values}])).size()"


_HAS_DATA = "request.kind.group == '' && request.kind.kind in ['ConfigMap', 'Secret']"

_BECOMES_IMMUTABLE = f"({_HAS_DATA} && object.?immutable.orValue(false) && !oldObject.?immutable.orValue(false))"

_FILLS_DATA = cel(f"""
    (
        {_HAS_DATA} && (object.?data != oldObject.?data || object.?binaryData != oldObject.?binaryData)
        && [{_data_size("object")}].exists(total,
            total > {_DATA_KIB * 1024} && total > {_data_size("oldObject")}
        )
    )
""")
"""The data grows, and is then beyond its limit."""

_FILLS_ANNOTATIONS = cel(f"""
    (
        object.metadata.?annotations != oldObject.metadata.?annotations
        && [{_bytes_in("object.metadata.?annotations")}].exists(total,
            total > {_ANNOTATIONS_KIB * 1024} && total > {_bytes_in("oldObject.metadata.?annotations")}
        )
    )
""")
"""The annotations grow, and are then beyond their limit."""

_FILLS_METADATA = cel(f"""
    [{_metadata_size("object")}].exists(total,
        total > {_METADATA_KIB * 1024} && total > {_metadata_size("oldObject")}
    )
""")
"""The other metadata grows, and is then beyond its limit."""

FREEZE = Check(
    allows=cel(f"""
        variables.ending || !variables.wasHeld || object == null
        // The rule applies only to a bound user, and to a local parent on an object that the platform protects.
        || ({IS_MANAGER} ? !{IS_RESTRICTED} || variables.guards.size() == 0 : variables.binding.size() == 0)
        || !(
            {_BECOMES_IMMUTABLE}
            || (
                ({_FILLS_DATA} || {_FILLS_ANNOTATIONS} || {_FILLS_METADATA})
                // An administrator may restore a large object.
                && !(!{IS_MANAGER} && {NAMES_NEW_RESTORE} && {MAY_WRITE_RECORDS})
            )
        )
        // A local parent does not bind an administrator.
        || (!{IS_MANAGER} && variables.platform.size() == 0 && {MAY_DELETE_RECORDS})
    """),
    message="the object is protected, and its parent could not update it if it were immutable or full",
    explain=cel(f"""
        variables.what + ' is protected by ' + variables.holder + (
            {_BECOMES_IMMUTABLE}
            ? ', which could not update an immutable object: leave the field immutable unset'
            : ', which needs space for its own changes: keep the '
                + (
                    {_FILLS_DATA} ? 'data within {_DATA_KIB}'
                    : {_FILLS_ANNOTATIONS} ? 'annotations within {_ANNOTATIONS_KIB}'
                    : '{", ".join(_METADATA[:-1])} and {_METADATA[-1]} together within {_METADATA_KIB}'
                )
                + ' KiB, or use another object'
        )
    """),
)
