"""Names an object on the command line of kubectl and of `copyhold`."""

from copyhold.apis.meta import Key


def key_arguments(key: Key) -> list[str]:
    """The kind, the name and the namespace, unquoted."""
    kind = f"{key.kind}.{key.group}" if key.group else key.kind
    return [kind, key.name, *(["--namespace", key.namespace] if key.namespace else [])]
