"""Builds the export of a permit: a `List` of the permit and the ConfigMap with the public keys, which kubectl and jq can read."""

from copyhold.apis.meta import Manifest


def bundle(permit: Manifest, config_map: Manifest) -> Manifest:
    """The document that `permit export` prints and `permit verify` reads."""
    return {"apiVersion": "v1", "kind": "List", "items": [_without_managed_fields(permit), _without_managed_fields(config_map)]}


def _without_managed_fields(manifest: Manifest) -> Manifest:
    metadata = {key: value for key, value in manifest["metadata"].items() if key != "managedFields"}
    return manifest | {"metadata": metadata}
