"""Recognises empty placeholders for fields that a controller fills, such as `rules: []` in an aggregated ClusterRole.

Applying such a value would conflict with that controller forever. Only the fields in this table count. Elsewhere an empty value
has a meaning, such as `ingress: []` in a NetworkPolicy, and a change of it is drift.
"""

from collections.abc import Callable
from typing import Any

from copyhold.apis.meta import Manifest, Ref, text_at
from copyhold.apis.values import value_class

EVERY = "*"
"""In a path: each entry of a list."""

CA_BUNDLES = {
    ("admissionregistration.k8s.io", "MutatingWebhookConfiguration"): "webhooks/*/clientConfig/caBundle",
    ("admissionregistration.k8s.io", "ValidatingWebhookConfiguration"): "webhooks/*/clientConfig/caBundle",
    ("apiregistration.k8s.io", "APIService"): "spec/caBundle",
    ("apiextensions.k8s.io", "CustomResourceDefinition"): "spec/conversion/webhook/clientConfig/caBundle",
}
TLS_KEYS = ("ca.crt", "tls.crt", "tls.key")
INJECT_CA, INJECTED_KEY = "service.beta.openshift.io/inject-cabundle", "service-ca.crt"

_EMPTY: tuple[Any, ...] = ("", [], 0)
_NO_CERTIFICATE = ("", "Cg==")  # the base64 of a line break, which older scaffolding tools write


@value_class
class _Placeholder:
    path: str
    values: tuple[Any, ...] = _EMPTY
    when: Callable[[Manifest], bool] = lambda _manifest: True


def _is_token(secret: Manifest) -> bool:
    return secret.get("type") == "kubernetes.io/service-account-token"


def _is_injected(config_map: Manifest) -> bool:
    return text_at(config_map, "metadata", "annotations", INJECT_CA) == "true"


_PLACEHOLDERS: dict[tuple[str, str], tuple[_Placeholder, ...]] = {
    ("rbac.authorization.k8s.io", "ClusterRole"): (_Placeholder("rules", when=lambda role: bool(role.get("aggregationRule"))),),
    **{kind: (_Placeholder(path, _NO_CERTIFICATE),) for kind, path in CA_BUNDLES.items()},
    ("", "Service"): tuple(
        _Placeholder(f"spec/{field}") for field in ("clusterIP", "clusterIPs", "healthCheckNodePort", "ports/*/nodePort")
    ),
    ("", "PersistentVolumeClaim"): (_Placeholder("spec/volumeName"),),
    ("", "Pod"): (_Placeholder("spec/nodeName"),),
    ("", "Secret"): tuple(_Placeholder(f"data/{key}", when=_is_token) for key in ("token", "ca.crt", "namespace")),
    ("", "ConfigMap"): (_Placeholder(f"data/{INJECTED_KEY}", when=_is_injected),),
}


def without_placeholders(ref: Ref, manifest: Manifest) -> Manifest:
    """The manifest without its placeholders. The API server treats each of them like an absent field."""
    for one in _PLACEHOLDERS.get((ref.group, ref.kind), ()):
        if one.when(manifest):
            manifest = _without(manifest, one.path.split("/"), one.values)
    return manifest


def required_placeholders(ref: Ref, manifest: Manifest) -> tuple[str, ...]:
    """The placeholders that a create must include, as paths for `WriteOptions.ignore`: the empty keys of a TLS Secret."""
    if (ref.group, ref.kind, manifest.get("type")) != ("", "Secret", "kubernetes.io/tls"):
        return ()
    data = manifest.get("data") or {}
    return tuple(f'data["{key}"]' for key in TLS_KEYS if data.get(key) == "")


def _without(value: Any, path: list[str], empty: tuple[Any, ...]) -> Any:
    step, rest = path[0], path[1:]
    if step == EVERY:
        return [_without(entry, rest, empty) for entry in value] if isinstance(value, list) else value
    if not isinstance(value, dict) or step not in value:
        return value
    if rest:
        return value | {step: _without(value[step], rest, empty)}
    return {key: inner for key, inner in value.items() if key != step or inner not in empty}
